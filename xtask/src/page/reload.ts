// Reloads the page of `cargo xtask serve --dev` when its index.html names another build. No other page has this script.
// It is served without being compiled, so it must have no type annotations.
const POLL_INTERVAL_MS = 300;
const build = document.querySelector("script[data-build]")?.getAttribute("data-build");

async function poll() {
  try {
    const html = await (await fetch("index.html", { cache: "no-store" })).text();
    const served = /data-build="(\d+)"/.exec(html)?.[1];
    if (served && served !== build) return location.reload();
  } catch {
    // The server is stopped. The page reloads when it is back.
  }
  setTimeout(poll, POLL_INTERVAL_MS);
}

poll();
export {};
