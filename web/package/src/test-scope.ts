// Keeps the code that a test with simulated time leaves running away from the next test's servers, which have the same names and ports.
//
// A test's scope is its async context: its body, and all that the body has started.

import { AsyncLocalStorage, createHook } from "node:async_hooks";

export interface TestScope {
  hasEnded(): boolean;
  /** Called when code of the ended test tries to connect. */
  onLateConnect(): void;
}

export const testScope = new AsyncLocalStorage<TestScope>();

/** Returns the scope of the running code if its test has ended. */
export function endedScope(): TestScope | undefined {
  const scope = testScope.getStore();
  return scope?.hasEnded() ? scope : undefined;
}

/** The scopes whose code has tried to connect after their test had ended. */
const withLateClient = new WeakSet<TestScope>();

/** A hook slows every promise down, so this one is enabled only once there is a late client. */
const unrefLateTimers = createHook({
  init(_id, type, _trigger, resource) {
    const scope = type === "Timeout" && testScope.getStore();
    // The timer is still being constructed.
    if (scope && withLateClient.has(scope)) queueMicrotask(() => (resource as NodeJS.Timeout).unref());
  },
});

/**
 * Returns true if the running code, which is about to connect, belongs to a test that has ended. From then on, that test's new timers do not
 * keep the process running, because Cluster and Sentinel clients retry forever even if their sockets stay silent.
 */
export function noteLateClient(): boolean {
  const scope = endedScope();
  if (!scope) return false;

  withLateClient.add(scope);
  unrefLateTimers.enable();
  scope.onLateConnect();
  return true;
}

/**
 * Makes a socket's callback run in the current test's scope, until that test ends. The simulator calls it from outside any scope, so a
 * reconnect that it starts would otherwise belong to no test.
 */
export function keepingScope<Args extends unknown[]>(callback: (...args: Args) => void): (...args: Args) => void {
  const scope = testScope.getStore();
  if (!scope) return callback;
  return (...args) => (scope.hasEnded() ? callback(...args) : testScope.run(scope, callback, ...args));
}
