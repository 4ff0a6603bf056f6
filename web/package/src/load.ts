// The engine for Node.js.

import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { initSync } from "./vitrine-engine.js";

let isLoaded = false;

/** Returns the engine's program. */
export function readEngine() {
  return brotliDecompressSync(readFileSync(new URL("../esm/vitrine-engine_bg.wasm.br", import.meta.url)));
}

/** Loads the engine, once. */
export function load(): void {
  if (isLoaded) return;
  initSync({ module: readEngine() });
  isLoaded = true;
}
