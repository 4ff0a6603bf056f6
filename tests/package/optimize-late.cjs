// Preloaded into every Node.js process of these tests. With V8's default budget, optimizing the engine costs a short test more than it saves.
require("node:v8").setFlagsFromString("--wasm-tiering-budget=500000000");
