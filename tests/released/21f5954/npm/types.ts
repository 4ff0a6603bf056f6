// The declarations that release 21f5954 added. Today's must be usable wherever these were. Only type-checked.
import type * as today from "vitrine";
import { Vitrine } from "vitrine";

type Version = "redis-7.0" | "redis-7.2" | "redis-8" | "valkey-9";
type FaultKind = "kill" | "crash" | "pause" | "isolate" | "split" | "lag" | "app-cut" | "app-latency" | "app-reset";
type Schedule = { seed: number; faults: string[] };
type Options = { version?: Version; time?: "real" | "manual" | "simulated" };
type Counts = Partial<Record<"seed" | "port" | "shards" | "replicas" | "sentinels" | "quorum" | "timeout" | "schedules" | "maxFaults", number>>;
type SearchOptions = Counts & {
  version?: Version;
  conf?: string | Record<string, string | number>;
  now?: Date | number;
  faults?: readonly FaultKind[];
  replay?: Schedule;
};
type SearchSummary = { schedules: number; faults: number };
type Search = (() => Promise<SearchSummary>) & PromiseLike<SearchSummary>;

export const instance = (servers: today.Servers) => ({
  onWarning: (handler: (text: string) => void) => (servers.onWarning = handler),
  waitUntil: (condition: string): Promise<void> => servers.waitUntil(condition),
  waitFor: (time: string | number): Promise<void> => servers.waitFor(time),
  traceHash: (): string => servers.traceHash(),
  explanation: (place?: string, message?: string, test?: string): string => servers.explanation(place, message, test),
});

export const search = <T>(
  options: SearchOptions,
  workload: (cluster: Vitrine) => Promise<T> | T,
  invariant?: (cluster: Vitrine, result: T) => unknown,
): Search => Vitrine.search(options, workload, invariant);

/** Compiles if a value of the first type is still a value of the second, and the second still has each of its properties. */
type Accepted<Released extends Today, Today, _Keys extends keyof Today> = Released;
export type Inputs = [
  Accepted<Options, today.Options, keyof Options>,
  Accepted<SearchOptions, today.SearchOptions, keyof SearchOptions>,
  Accepted<Schedule, today.Schedule, keyof Schedule>,
  Accepted<Version, today.Version, never>,
  Accepted<FaultKind, today.FaultKind, never>,
];
export const outputs = (values: [today.Search, today.SearchSummary]): [Search, SearchSummary] => values;
