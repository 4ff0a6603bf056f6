// Keeps the code that a test with simulated time leaves running away from the next test's servers, which have the same names and ports.
//
// A test's scope is its async context: its body, and all that the body has started.

import { AsyncLocalStorage } from "node:async_hooks";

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

/**
 * Makes a socket's callback run in the current test's scope, until that test ends. The simulator calls it from outside any scope, so a
 * reconnect that it starts would otherwise belong to no test.
 */
export function keepingScope<Args extends unknown[]>(callback: (...args: Args) => void): (...args: Args) => void {
  const scope = testScope.getStore();
  if (!scope) return callback;
  return (...args) => (scope.hasEnded() ? callback(...args) : testScope.run(scope, callback, ...args));
}
