// Test frameworks replace these while a test runs with a false clock. The servers go by the real one.

export const setTimeout: (work: () => void, ms: number) => unknown = globalThis.setTimeout.bind(globalThis);
export const clearTimeout = globalThis.clearTimeout.bind(globalThis) as (timer: unknown) => void;
export const performance: { now(): number } = { now: globalThis.performance.now.bind(globalThis.performance) };
export const soon: (work: () => void) => void = globalThis.setImmediate ?? ((work) => setTimeout(work, 0));
