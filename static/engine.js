// Starts the engine in the Web Worker. The page sends the compiled program as a message (static/boot.js); its script is loaded meanwhile. A
// failure to load is posted to the page as a plain string (web/src/browser/worker_handle.rs), because the page does not hear of an unhandled rejection
// in a worker.
function fatal(cause) { self.postMessage(String(cause && cause.stack ? cause.message || cause : cause)); }
self.addEventListener("unhandledrejection", (e) => fatal(e.reason));
// Tells the program that it is the page's worker: the npm package runs the same program in workers of others.
self.vitrineEngine = true;
const loaded = import(new URL(self.location.href).searchParams.get("app"));

/** A port on which the program asks what the visitor's code does next (web/code). Each request gets one reply, in order. */
function codePort(page) {
  const { port1, port2 } = new MessageChannel();
  let supervisor = null;
  port1.onmessage = async ({ data }) => {
    supervisor ??= import("./code-runner.js").then(({ supervise }) => supervise(page), () => null);
    const text = "The files that run your code could not be loaded. The connection is down, or the server has a newer version. Reload the page.";
    const reply = await (await supervisor)?.ask(data);
    port1.postMessage(reply ?? JSON.stringify({ key: JSON.parse(data).key, answer: `error 0 0 "${text}"` }));
  };
  return port2;
}

/** The time between two collections of garbage, in milliseconds. */
const COLLECT_EVERY_MS = 1000;

/** Has Chromium collect the garbage of messages and storage requests, in the way of `collectWhileChanging` in static/boot.js. */
function collectWhileAsked() {
  let dueMs = COLLECT_EVERY_MS;
  self.addEventListener("message", ({ timeStamp }) => {
    if (timeStamp < dueMs) return;
    dueMs = timeStamp + COLLECT_EVERY_MS;
    try {
      new ArrayBuffer(128 << 20);
    } catch {
      // Chromium has collected before it refuses.
    }
  });
}

/** Sets up the loader of a program that was split into parts (xtask/split). */
function useParts(parts) {
  parts.onDownload = (isBlocked) => self.postMessage(isBlocked);
  parts.onFailure = (error) => {
    self.postMessage({ missingPart: error.message });
    fatal(error);
    // The program was interrupted in the middle of a call, so nothing may run or be stored after it.
    self.close();
  };
}

// static/boot.js sends this once the cluster serves, and again to retry. The program must not see it, because it reads every message as its protocol.
self.addEventListener("message", (event) => {
  if (event.data !== "prefetch") return;
  event.stopImmediatePropagation();
  loaded.then(({ parts }) => parts?.prefetch(), () => {});
});

self.addEventListener("message", async function start({ data: program, ports }) {
  if (!(program instanceof WebAssembly.Module)) return;
  self.removeEventListener("message", start);
  self.codePort = codePort(ports[0]);
  try {
    const { default: init, parts } = await loaded;
    if (parts) useParts(parts);
    await init({ module_or_path: program });
    if (navigator.userAgent.includes("Chrome/")) collectWhileAsked();
  } catch (cause) {
    fatal(cause);
  }
});
