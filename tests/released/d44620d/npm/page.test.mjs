// The options of `npx vitrine` in release d44620d.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import test from "node:test";
import { fileURLToPath } from "node:url";
import { CLI, freePort } from "./support.mjs";

const LIMIT = { timeout: 60_000 };
const beside = (path) => fileURLToPath(new URL(path, import.meta.url));

/** Starts the command, and returns the address that it prints. */
async function serve(t, ...args) {
  const port = await freePort();
  const child = spawn(process.execPath, [CLI, "--no-open", "--port", String(port), ...args], { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => child.kill());
  for await (const line of createInterface({ input: child.stdout })) {
    if (line.includes(`http://127.0.0.1:${port}/`)) return new URL(line.trim());
  }
  assert.fail("it printed no address");
}

test("--lesson serves the file", LIMIT, async (t) => {
  const lesson = beside("../lessons/welcome.md");
  const address = await serve(t, "--lesson", lesson);
  const served = await fetch(new URL(address.searchParams.get("lesson"), address));
  assert.equal(await served.text(), readFileSync(lesson, "utf8"));
});

test("a scenario file becomes a link", LIMIT, async (t) => {
  const address = await serve(t, beside("../shared.vitrine"));
  assert.match(address.hash, /^#s=/);
  assert.match(await (await fetch(address)).text(), /<title>/);
});

test("--help and -h list the options, and --lan is one", () => {
  // With --help it does not listen, and still refuses an unknown option.
  for (const option of ["--help", "-h"]) assert.match(String(execFileSync(process.execPath, [CLI, "--lan", option])), /--lan/);
});
