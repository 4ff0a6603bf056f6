import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import { fileURLToPath } from "node:url";

const manifest = new URL("../../../../package.json", import.meta.url);

/** The script that `npx vitrine` runs. */
export const CLI = fileURLToPath(new URL(JSON.parse(readFileSync(manifest, "utf8")).bin.vitrine, manifest));

/** Returns a free port. It is below the ephemeral ports, because a server also holds the port that is 10,000 higher. */
export async function freePort() {
  for (;;) {
    const port = 11_000 + Math.floor(Math.random() * 4000);
    const probe = createServer().listen(port, "127.0.0.1");
    if (await once(probe, "listening").catch(() => false)) {
      await once(probe.close(), "close");
      return port;
    }
  }
}
