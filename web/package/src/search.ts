// The fault search: runs the schedules that the engine's `Explorer` chooses, and throws its report. See docs/FAULT-SEARCH.md.

import { simulatedTests } from "./driver.js";
import { Caller, addTo } from "./errors.js";
import { load } from "./load.js";
import { type SearchOptions, checkSearch, explorerSettings } from "./search-options.js";
import { type TestFunction, runnerOf, runsWhenAwaited, watchJest } from "./runners.js";
import type { Schedule } from "./schedules.js";
import type { Servers } from "./servers.js";
import { testScope } from "./test-scope.js";
import { type Checks, type Rig, type Test, Trial } from "./trial.js";
import { Explorer } from "./vitrine-engine.js";

/** What a search has done if it found no unexpected failure. */
export interface SearchSummary {
  /** The number of schedules in which at least one fault began during the workload. */
  schedules: number;
  /** The number of faults that began. */
  faults: number;
  /** For each ID in the option `expected`, the number of runs in which it occurred. */
  expected?: Record<string, number>;
}

/** An entry of `failures` in the error of a search. */
export interface SearchFailure {
  /** For the option `expected`. */
  id: string;
  message: string;
  /** Its shrunk schedule, for the option `replay`. */
  replay: Schedule;
}

/** A test function for any runner. Awaiting it runs it too. */
export type Search = TestFunction<SearchSummary> & PromiseLike<SearchSummary>;

type Finding = SearchFailure & { errorIndex: number | undefined; isFinal: boolean };

class Searcher<S extends Servers, T> {
  #explorer: Explorer | undefined;
  #rig: Rig<S> | undefined;
  #isAborted = false;
  /** For each finding, what the user's code threw, and how to see the run. */
  readonly #examples: { error: Error | undefined; link: string }[] = [];

  constructor(
    readonly start: (seed: number) => Promise<Rig<S>>,
    readonly test: Test<S, T>,
    readonly name: string,
    readonly caller: Caller,
  ) {}

  /** Stops the search, and restores the real clock. Returns its results so far. */
  abort(): string {
    this.#isAborted = true;
    this.#rig?.servers.close().catch(() => {});
    const advice = "Raise the test's timeout, or lower 'schedules'.";
    if (this.#explorer && this.#examples.length > 0) return `${advice}\n\n${this.#report(this.#explorer)}`;
    return `${this.#explorer?.counts()[0] ?? 0} schedules had passed. ${advice}`;
  }

  async run(): Promise<SearchSummary> {
    load();
    const explorer = (this.#explorer = new Explorer(explorerSettings(this.test.options)));
    try {
      for (let schedule: Schedule | undefined; (schedule = explorer.nextSchedule()); ) {
        while (!(await this.#trial(explorer, schedule)));
      }
      if (this.#examples.length > 0) throw this.#error(explorer);
      explorer.checkCoverage();
      return this.#summary(explorer);
    } finally {
      this.#explorer = undefined;
      explorer.free();
    }
  }

  /** Returns false if the schedule must run again. */
  async #trial(explorer: Explorer, schedule: Schedule): Promise<boolean> {
    const rig = (this.#rig = await this.start(schedule.seed));
    const { servers, engine } = rig;
    try {
      // A search that has timed out must not continue behind the next test.
      if (this.#isAborted) return await new Promise(() => void servers.close());
      const trial = new Trial(rig, explorer, this.test);
      await trial.run(schedule);
      if (trial.mustRepeat) return false;
      for (const index of explorer.finishRun(engine, trial.injected, [...trial.sent.values()], trial.durationMs)) {
        const { errorIndex, isFinal, message } = explorer.finding(index) as Finding;
        const error = trial.errors[errorIndex ?? -1];
        this.#examples[index] = { error, link: isFinal ? servers.wayToRun(error ? servers.placeOf(error) : "", message, this.name) : "" };
      }
      const missing = this.test.options.replay && this.#examples.length === 0 && schedule.faults.find((fault) => !trial.injected.includes(fault));
      if (missing) throw new Error(`The fault '${missing}' was not injected: ${trial.refusal ?? "the workload had already finished"}.`);
      return true;
    } finally {
      await servers.close();
    }
  }

  #report(explorer: Explorer): string {
    return explorer.report(this.#examples.map(({ link }) => link));
  }

  /** The first failure's own error carries the report, so that a runner shows its stack and its diff. */
  #error(explorer: Explorer): Error {
    const order = [...explorer.order()];
    const failures = order.map((index) => explorer.finding(index) as Finding).map(({ id, message, replay }) => ({ id, message, replay }));
    const own = this.#examples[order[0]!]!.error;
    const error = own && Object.isExtensible(own) ? own : this.caller.error(failures[0]!.message);
    addTo(error, () => this.#report(explorer), true);
    return Object.defineProperty(error, "failures", { value: failures, configurable: true });
  }

  #summary(explorer: Explorer): SearchSummary {
    const [schedules = 0, faults = 0, ...runs] = explorer.counts();
    const { expected, replay } = this.test.options;
    if (!expected) return { schedules, faults };
    for (const id of expected.filter((_, index) => runs[index] === 0 && !replay)) {
      process.stderr.write(`Vitrine warning: the expected failure "${id}" did not occur. If it is fixed, remove it from 'expected'.\n`);
    }
    return { schedules, faults, expected: Object.fromEntries(expected.map((id, index) => [id, runs[index]!])) };
  }
}

/** Makes the test function of a search. `start` starts servers with simulated time. */
export function search<S extends Servers, T>(start: (seed: number) => Promise<Rig<S>>, options: SearchOptions, checks: Checks<S, T>): Search {
  checkSearch(options, checks);
  const caller = new Caller();
  watchJest();
  // No parameter is named, because Jest and Mocha would pass a callback for it.
  async function test(this: unknown): Promise<SearchSummary> {
    const runner = runnerOf(this, arguments[0], options.timeout);
    const searcher = new Searcher(start, { ...checks, options, usualMs: new Map(), assertionsReturnNothing: false }, runner.test, caller);
    let stopWatching: (() => void) | undefined;
    const timedOut = new Promise<never>((_, fail) => {
      stopWatching = runner.onTimeout((message) => {
        const error = caller.error(`${message} ${searcher.abort()}`);
        fail(error);
        return error;
      });
    });
    timedOut.catch(() => {});

    // A workload need not close its clients, so a late one gets no warning.
    let hasEnded = false;
    const scope = { hasEnded: () => hasEnded, onLateConnect() {} };
    const run = () => Promise.race([timedOut, testScope.run(scope, () => searcher.run())]).finally(() => (hasEnded = true));
    return simulatedTests.add(run).finally(stopWatching);
  }
  return runsWhenAwaited(test, (summary) => summary);
}
