// Records the public API of vitrine-core as a Rust file that uses all of it. tests/released/README.md has the commands.

import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { Api, lastSegment, parentOf } from "./api.js";
import { type Crate, FORMAT_VERSION } from "./rustdoc.js";
import { Uses, hasPrivateFields, isNonExhaustive } from "./uses.js";

const RELEASES = "tests/released";
const USAGE = "usage: node target/record/main.js (COMMIT | --check) vitrine_core.json [the JSON of each crate that it re-exports]";

function fail(message: string): never {
  console.error(message);
  process.exit(1);
}

function load(file: string): Crate {
  if (!existsSync(file)) fail(`${file} does not exist. ${RELEASES}/README.md has the command that writes it.`);
  const crate: Crate = JSON.parse(readFileSync(file, "utf8"));
  if (crate.format_version !== FORMAT_VERSION) {
    fail(`${file} has format ${crate.format_version}, not ${FORMAT_VERSION}. Write it with Rust 1.95, or update ${RELEASES}/record/rustdoc.ts.`);
  }
  return crate;
}

/** Returns one `use` for each module, with every path that it exports. */
function imports(api: Api): string[] {
  const entries = [...api.exports.values()].flatMap((exported) =>
    exported.paths.map((path, at) => ({ path, isNamed: at === 0 && api.isImported(exported) })),
  );
  entries.push(...api.foreignExports.map((path) => ({ path, isNamed: false })));
  return [...new Set(entries.map(({ path }) => parentOf(path)))].sort().map((module) => {
    const own = entries.filter(({ path }) => parentOf(path) === module);
    const names = own.map(({ path, isNamed }) => lastSegment(path) + (isNamed ? "" : " as _"));
    return `use v::${module && `${module}::`}{${names.sort().join(", ")}};`;
  });
}

/** Returns the paths that the recorded releases import, or `undefined` before the first recording. */
function releasedPaths(): Set<string> | undefined {
  const files = readdirSync(RELEASES).map((folder) => `${RELEASES}/${folder}/api.rs`).filter(existsSync);
  const lines = files.flatMap((file) => [...readFileSync(file, "utf8").matchAll(/^use v::(.*)\{(.*)\};$/gm)]);
  const paths = lines.flatMap(([, module, names]) => names!.split(", ").map((name) => module + name.replace(" as _", "")));
  return files.length > 0 ? new Set(paths) : undefined;
}

/** Returns the new types that could not grow after a release. */
function newExhaustiveTypes(api: Api): string[] {
  const released = releasedPaths();
  const added = [...api.exports.values()].filter(({ paths }) => released && !paths.some((path) => released.has(path)));
  const exhaustive = added.filter(({ item }) => {
    const { struct, enum: enumeration } = item.inner;
    return !isNonExhaustive(item) && (enumeration !== undefined || (struct !== undefined && !hasPrivateFields(struct.kind)));
  });
  return exhaustive.map(({ paths }) => paths[0]!).sort();
}

function source(commit: string, api: Api, uses: Uses, gaps: string[]): string {
  const blocks = [...uses.lines].sort(([a], [b]) => (a < b ? -1 : 1)).map(([owner, lines]) => {
    // Only functions with the same name need a scope of their own.
    const names = lines.map((line) => /^(?:const )?fn (\w+)/.exec(line)?.[1]);
    const scoped = lines.map((line, at) => (names[at] && names.indexOf(names[at]) < at ? `{ ${line} }` : line));
    return `// ${owner}\nconst _: () = {\n${scoped.map((line) => `    ${line}\n`).join("")}};`;
  });
  return [
    `//! Uses all ${api.exports.size} public items of vitrine-core at ${commit}, with their fields, variants, methods and traits.`,
    "//!",
    "//! Generated: do not edit. An error here means that a change breaks programs written against that release.",
    "//! Undo the change, or add a new item beside the released one. See ../README.md.",
    "",
    `// Not checked (${gaps.length}):`,
    ...gaps.map((gap) => `// - ${gap}`),
    "",
    "use crate::{AutoTraits, has_type};",
    "use vitrine_core as v;",
    ...imports(api),
    "",
    ...blocks,
    "",
  ].join("\n");
}

const [commit, first, ...others] = process.argv.slice(2);
if (!commit || !first || !/^([0-9a-f]{7}|--check)$/.test(commit)) fail(USAGE);
const api = new Api([load(first), ...others.map(load)]);
if (api.foreignExports.some((path) => !path.includes("::"))) fail(`The JSON of a re-exported crate is missing.\n${USAGE}`);
const exhaustive = newExhaustiveTypes(api);
if (exhaustive.length > 0) {
  fail(`These new types need #[non_exhaustive], a private field or #[doc(hidden)]:\n${exhaustive.map((path) => `  ${path}`).join("\n")}`);
}
if (commit === "--check") {
  console.log("Every new public type can grow.");
} else {
  const uses = new Uses(api);
  const gaps = [...uses.gaps, ...api.gaps].sort();
  mkdirSync(`${RELEASES}/${commit}`, { recursive: true });
  writeFileSync(`${RELEASES}/${commit}/api.rs`, source(commit, api, uses, gaps));
  console.log(`Recorded ${api.exports.size} items. The top of ${RELEASES}/${commit}/api.rs lists ${gaps.length} gaps.`);
}
