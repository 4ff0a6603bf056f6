// Clients that a test leaves open.
//
// A test that fails never reaches the line that closes its client. The client then tries to reconnect for ever, and so does what is built on
// it, such as a worker of a queue. Their timers would keep Node.js running. No library tells how to reach them, so the timers that a test has
// set are noted, and let go of when the test ends. They still fire as long as the process runs.

import { AsyncLocalStorage, createHook } from "node:async_hooks";

const current = new AsyncLocalStorage<Leftovers>();
const hook = createHook({
  init(_id, type, _trigger, resource) {
    if (type === "Timeout") current.getStore()?.note(resource as NodeJS.Timeout);
  },
});

/** So many timers are noted before those that are over are dropped. */
const NOTED_MAX = 10_000;

/** The timers of one test. */
export class Leftovers {
  #timers: WeakRef<NodeJS.Timeout>[] = [];
  #limit = NOTED_MAX;
  #isLetGo = false;

  /** Runs work whose timers, now and later, belong to the test. */
  run<T>(work: () => T): T {
    hook.enable();
    return current.run(this, work);
  }

  note(timer: NodeJS.Timeout): void {
    // The timer is still being made.
    if (this.#isLetGo) return queueMicrotask(() => timer.unref());
    if (this.#timers.push(new WeakRef(timer)) < this.#limit) return;
    this.#timers = this.#timers.filter((noted) => noted.deref() !== undefined);
    this.#limit = 2 * this.#timers.length + NOTED_MAX;
  }

  /** From now on no timer of the test keeps the process running. */
  letGo(): void {
    this.#isLetGo = true;
    for (const noted of this.#timers.splice(0)) noted.deref()?.unref();
  }
}
