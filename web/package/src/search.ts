// The fault search: runs a workload under many schedules, and shrinks the first one that fails. See docs/FAULT-SEARCH.md.

import { simulatedTests } from "./driver.js";
import { Caller, addTo, isError } from "./errors.js";
import { type SearchOptions, checkSearch } from "./search-options.js";
import { runnerOf, runsWhenAwaited, watchJest } from "./runners.js";
import { FAULT_KINDS, type Schedule, type Sent } from "./schedules.js";
import type { Servers } from "./servers.js";
import { type Checks, type Failure, type Outcome, type Rig, runTrial } from "./trial.js";
import { Schedules } from "./vitrine-engine.js";

const SHRINK_RUNS_MAX = 40;
/** A search gives up if fewer than one in this many schedules injects a fault. */
const DRAWS_PER_SCHEDULE_MAX = 10;
const UNREPEATABLE =
  "So `replay` may pass although the bug remains. The test depends on real time or on state that outlives a run, such as a counter or the random pool of nanoid.";

/** What a search has done if it found no failure. */
export interface SearchSummary {
  /** The number of schedules in which at least one fault began during the workload. */
  schedules: number;
  /** The number of faults that began. */
  faults: number;
}

/** A test function for any runner. Awaiting it runs it too. */
export type Search = (() => Promise<SearchSummary>) & PromiseLike<SearchSummary>;

class Searcher<S extends Servers, T> {
  /** The schedules that have passed. */
  readonly summary: SearchSummary = { schedules: 0, faults: 0 };
  /** The smallest failing schedule so far. */
  smallest: { schedule: Schedule; failure: Failure; hash: string } | undefined;
  #rig: Rig<S> | undefined;
  #usualMs: number | undefined;
  #isAborted = false;

  constructor(
    readonly start: (seed: number) => Promise<Rig<S>>,
    readonly options: SearchOptions,
    readonly checks: Checks<S, T>,
    readonly test: string,
  ) {}

  /** Stops the search, and restores the real clock. */
  abort(): void {
    this.#isAborted = true;
    void this.#rig?.servers.close();
  }

  async run(): Promise<SearchSummary> {
    const seed = this.options.replay?.seed ?? this.options.seed ?? 1;
    const sent = await this.#survey(seed);
    if (this.options.replay) return this.#replay(this.options.replay);
    const { schedules: count = 100 } = this.options;
    const schedules = await this.#schedules(seed, sent);
    if (schedules) await this.#explore(schedules, count).finally(() => schedules.free());
    if (this.smallest) throw await this.#counterexample();
    if (this.summary.schedules < count) {
      throw new Error(`Only ${this.summary.schedules} of ${count} schedules injected a fault. Choose 'faults' that apply to these servers.`);
    }
    return this.summary;
  }

  /** Runs a schedule. `inspect` can look at the servers before they close. */
  async #trial(schedule: Schedule, inspect?: (servers: S, outcome: Outcome) => void): Promise<Outcome> {
    const rig = (this.#rig = await this.start(schedule.seed));
    try {
      // A search that has timed out must not continue behind the next test.
      if (this.#isAborted) return await new Promise(() => void rig.servers.close());
      const outcome = await runTrial(rig, schedule, this.checks, this.#usualMs);
      inspect?.(rig.servers, outcome);
      return outcome;
    } finally {
      await rig.servers.close();
    }
  }

  /** Runs the workload without faults, to learn how long it takes and which servers it uses. */
  async #survey(seed: number): Promise<Sent[]> {
    let sentinels: string[] = [];
    const { failure, sent: all, durationMs } = await this.#trial({ seed, faults: [] }, (servers, outcome) => {
      sentinels = servers.sentinels.map(({ name }) => name);
      if (outcome.failure) this.#explain(servers, outcome.failure, `The ${outcome.failure.phase} fails without any fault, with seed ${seed}.`);
    });
    if (failure) throw failure.error;
    const sent = all.filter(({ server }) => !sentinels.includes(server));
    if (sent.length === 0) {
      throw new Error("The workload sent nothing to these servers. Connect a client inside it, with `ioredis()` or `nodeRedis()`, and await its calls.");
    }
    this.#usualMs = durationMs;
    return sent;
  }

  /** Returns nothing if none of the chosen faults applies. It asks fresh servers, because the workload may have changed their roles. */
  async #schedules(seed: number, all: Sent[]): Promise<Schedules | undefined> {
    const { faults = FAULT_KINDS, maxFaults = 4 } = this.options;
    const commands = [...new Set(all.map(({ command }) => command))];
    const sent = commands.map((name) => all.filter(({ command }) => command === name).map(({ atMs, server }) => [atMs, server]));
    const { servers, engine } = await this.start(seed);
    try {
      return Schedules.of(engine, { seed, faults, maxFaults, sent, durationMs: this.#usualMs });
    } finally {
      await servers.close();
    }
  }

  /** Runs schedules until `count` have passed, or until one has failed and is shrunk. */
  async #explore(schedules: Schedules, count: number): Promise<void> {
    for (let runsLeft = count * DRAWS_PER_SCHEDULE_MAX; runsLeft > 0 && this.summary.schedules < count; runsLeft--) {
      const schedule = schedules.draw() as Schedule | undefined;
      if (!schedule) return;
      const { failure, injected, hash } = await this.#trial(schedule);
      if (failure && failure.signature === (this.smallest?.failure ?? failure).signature) {
        if (!this.smallest) runsLeft = SHRINK_RUNS_MAX;
        // A fault that was refused or came too late leaves no trace.
        this.smallest = { schedule: { ...schedule, faults: injected }, failure, hash };
        schedules.failed(injected);
      } else if (!this.smallest && injected.length > 0) {
        this.summary.schedules++;
        this.summary.faults += injected.length;
      }
    }
  }

  async #counterexample(): Promise<unknown> {
    const { schedule, failure, hash } = this.smallest!;
    const found = `Schedule ${this.summary.schedules + 1} failed. ${describe(schedule, failure)}`;
    const again = await this.#trial(schedule, (servers, outcome) => {
      if (outcome.failure) this.#explain(servers, outcome.failure, outcome.hash === hash ? found : `${found}\nA second run differed. ${UNREPEATABLE}`);
    });
    if (again.failure) return again.failure.error;
    return addTo(asError(failure.error), () => `${found}\nIt passed when it ran again. ${UNREPEATABLE}`);
  }

  async #replay(schedule: Schedule): Promise<SearchSummary> {
    const { failure, injected, refusal } = await this.#trial(schedule, (servers, outcome) => {
      if (outcome.failure) this.#explain(servers, outcome.failure, describe(schedule, outcome.failure));
    });
    if (failure) throw failure.error;
    const missing = schedule.faults.find((fault) => !injected.includes(fault));
    if (missing) throw new Error(`The fault '${missing}' was not injected: ${refusal ?? "the workload had already finished"}.`);
    return { schedules: 1, faults: injected.length };
  }

  #explain(servers: S, failure: Failure, text: string): void {
    // An expectation that failed has its explanation already, which lacks the name of the test.
    const error = (failure.error = asError(failure.error));
    const own = error.message.split("\n\n")[0]!;
    const addition = error.message.includes("To see this run") ? text : `${text}\n${servers.explanation(servers.placeOf(error), own, this.test)}`;
    addTo(error, () => addition, true);
  }
}

const asError = (thrown: unknown) => (isError(thrown) ? thrown : new Error(String(thrown)));

function describe({ seed, faults }: Schedule, { phase }: Failure): string {
  const cause = faults.length === 0 ? "without any fault" : `and ${faults.length === 1 ? "this fault" : "these faults"}:`;
  return [
    `The ${phase} fails with seed ${seed} ${cause}`,
    ...faults.map((fault) => `  ${fault}`),
    `To run only this schedule, add the option: replay: { seed: ${seed}, faults: ${JSON.stringify(faults)} }`,
  ].join("\n");
}

/** Makes the test function of a search. `start` starts servers with simulated time. */
export function search<S extends Servers, T>(start: (seed: number) => Promise<Rig<S>>, options: SearchOptions, checks: Checks<S, T>): Search {
  checkSearch(options, checks);
  const caller = new Caller();
  watchJest();
  // No parameter is named, because Jest and Mocha would pass a callback for it.
  async function test(this: unknown): Promise<SearchSummary> {
    const runner = runnerOf(this, arguments[0], options.timeout);
    const searcher = new Searcher(start, options, checks, runner.test);
    let stopWatching: (() => void) | undefined;
    const timedOut = new Promise<never>((_, fail) => {
      stopWatching = runner.onTimeout((message) => {
        searcher.abort();
        const { smallest, summary } = searcher;
        const progress = smallest
          ? `It was shrinking this failure: ${asError(smallest.failure.error).message}\n${describe(smallest.schedule, smallest.failure)}`
          : `${summary.schedules} schedules had passed. Raise the test's timeout, or lower 'schedules'.`;
        const error = caller.error(`${message} ${progress}`);
        fail(error);
        return error;
      });
    });
    timedOut.catch(() => {});
    return simulatedTests.add(() => Promise.race([timedOut, searcher.run()])).finally(stopWatching);
  }
  return runsWhenAwaited(test);
}
