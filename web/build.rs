//! The build script of both WebAssembly programs: the page and, through `web/worker/Cargo.toml`, the engine.
//!
//! xtask/split needs the linker's symbols and relocations to move static data. Only release builds are split.

fn main() {
    // Without such a line, cargo runs the script again after every change in the package.
    println!("cargo::rerun-if-changed=Cargo.toml");
    let is = |name, wanted| std::env::var(name).is_ok_and(|value| value == wanted);
    if is("CARGO_CFG_TARGET_ARCH", "wasm32") && is("PROFILE", "release") {
        println!("cargo::rustc-link-arg-bins=--emit-relocs");
    }
}
