// Writes lessons/archive/DIGEST.md for each text that a lesson has now, or had in a release.
//
// The link to a course result names such a text by its digest. So the site has to keep it, or an update would make
// homework ungradable. core/playground/protocol/src/lesson/released.rs defines the digest.
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readFile, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";

/** The links of these releases always contain their lesson's text. */
const WITHOUT_COURSE_RESULTS = ["ae4e1d8", "d44620d", "21f5954", "4e898c8", "b17a129"];

function digest(text) {
  const lines = text.replaceAll("\r\n", "\n").replace(/(?<=[^\n])$/, "\n");
  return createHash("sha256").update(lines).digest("hex").slice(0, 32);
}

/** `root` is the repository, and `site` the folder that becomes dist/. */
export async function writeArchive(root, site) {
  const released = join(root, "tests/stored");
  const releases = (await readdir(released)).filter((name) => !WITHOUT_COURSE_RESULTS.includes(name));
  const folders = [join(root, "static/lessons"), ...releases.map((name) => join(released, name, "lessons"))];

  const archive = join(site, "lessons/archive");
  await mkdir(archive, { recursive: true });
  for (const folder of folders.filter((path) => existsSync(path))) {
    for (const name of (await readdir(folder)).filter((name) => /^[^.].*\.md$/.test(name) && name !== "README.md")) {
      const text = await readFile(join(folder, name), "utf8");
      await writeFile(join(archive, `${digest(text)}.md`), text);
    }
  }
}
