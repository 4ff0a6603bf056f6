// One run of a search: the workload under a schedule, the recovery, and the invariant.

import { runInThisContext } from "node:vm";
import type { Connections } from "./connections.js";
import { placeOf } from "./errors.js";
import { type Schedule, type Sent, parseFault } from "./schedules.js";
import { type Servers, milliseconds } from "./servers.js";
import type { SimulatedTime } from "./simulated-time.js";
import { NEVER_TRACED } from "./trace.js";
import type { Testbed } from "./vitrine-engine.js";

/** Servers with simulated time, and what a search needs of their insides. */
export interface Rig<S extends Servers> {
  servers: S;
  /** @internal Users do not have the engine's types. */
  engine: Testbed;
  time: SimulatedTime;
  connections: Connections;
}

export interface Checks<S, T> {
  workload(servers: S): Promise<T> | T;
  invariant: ((servers: S, result: T) => unknown) | undefined;
}

export interface Failure {
  phase: "workload" | "invariant";
  error: unknown;
  /** The same for failures that probably have the same cause. */
  signature: string;
}

export interface Outcome {
  /** The faults that began. The others were due after the workload, or did not apply, such as killing a dead server. */
  injected: string[];
  /** Why the first of the others was refused. */
  refusal: string | undefined;
  /** How long the workload took, in milliseconds. */
  durationMs: number;
  /** The commands that the workload sent. Only a run without faults records them. */
  sent: Sent[];
  failure: Failure | undefined;
  /** The trace hash at the end of the run. */
  hash: string;
}

/** How long the workload and the invariant may take after all faults have ended, beyond their usual time, in simulated milliseconds. */
const PATIENCE_MS = 120_000;
const RECOVERY_SECONDS_MAX = 120;
const STABLE_SECONDS = 3;
const CRASHES = ["uncaughtException", "unhandledRejection"] as const;

/** Takes over the errors that would end a real process, which the runner would otherwise report without the schedule. Returns the undo. */
function catchCrashes(onError: (error: unknown) => void): () => void {
  // Jest gives a test a copy of `process`, which gets no events.
  const real: NodeJS.EventEmitter = runInThisContext("process");
  const listeners = CRASHES.map((event) => [event, real.rawListeners(event)] as const);
  for (const event of CRASHES) real.removeAllListeners(event).on(event, onError);
  return () => {
    for (const [event, before] of listeners) {
      real.off(event, onError);
      for (const listener of before) real.on(event, listener as () => void);
    }
  };
}

/** The different names of the application's commands in what a client sends. */
function commandsIn(bytes: Uint8Array): string[] {
  const requests = Buffer.from(bytes).toString("latin1").matchAll(/(?:^|\r\n)\*\d+\r\n\$\d+\r\n(\w+)/g);
  return [...new Set(Array.from(requests, ([, name]) => name!.toLowerCase()))].filter((name) => !NEVER_TRACED.test(name));
}

/** When a fault ends, in milliseconds after the start of the workload. */
function endOf(fault: string): number {
  const { time, line } = parseFault(fault);
  return milliseconds(time) + milliseconds(/\bfor\s+(\S+)\s*$/.exec(line)?.[1] ?? 0);
}

/** Runs a schedule on fresh servers. `usualMs` is how long the workload takes without faults, if that is known. */
export async function runTrial<S extends Servers, T>(rig: Rig<S>, schedule: Schedule, checks: Checks<S, T>, usualMs?: number): Promise<Outcome> {
  const { servers, time, connections } = rig;
  const outcome: Outcome = { injected: [], refusal: undefined, durationMs: 0, sent: [], failure: undefined, hash: "" };
  const startMs = servers.now;
  const lastEnd = (faults: string[]) => startMs + Math.max(0, ...faults.map(endOf));
  let fail: (error: unknown) => void;
  const crashed = new Promise<never>((_, reject) => (fail = time.onError = reject));
  let phase: Failure["phase"] = "workload";

  async function within<R>(deadlineMs: number, work: () => Promise<R> | R): Promise<R> {
    const message = `The ${phase} did not finish, although all faults had ended ${PATIENCE_MS / 60_000} minutes earlier. A call may wait forever.`;
    const cancel = usualMs === undefined ? undefined : time.at(deadlineMs + 2 * usualMs + PATIENCE_MS, () => fail(new Error(message)));
    try {
      return await Promise.race([crashed, (async () => work())()]);
    } finally {
      cancel?.();
    }
  }

  const inject = (fault: string) =>
    time.line(parseFault(fault).line, false).then(
      () => outcome.injected.push(fault),
      (why: Error) => (outcome.refusal ??= why.message),
    );
  const cancels = schedule.faults.map((fault) => time.at(startMs + milliseconds(parseFault(fault).time), () => void inject(fault)));
  if (usualMs === undefined) {
    connections.onSend = (server, bytes) => outcome.sent.push(...commandsIn(bytes).map((command) => ({ atMs: servers.now - startMs, server, command })));
  }
  const release = catchCrashes(fail!);
  time.abandonsCalls = true;
  try {
    const result = await within(lastEnd(schedule.faults), () => checks.workload(servers));
    for (const cancel of cancels) cancel();
    [outcome.durationMs, connections.onSend] = [servers.now - startMs, () => {}];
    const { hasAnswer, lastError } = connections.calls;
    if (usualMs === undefined && !hasAnswer && lastError) throw new Error(`Every call of the workload has failed: ${lastError}`);
    await Promise.race([crashed, recover(rig, lastEnd(outcome.injected))]);
    phase = "invariant";
    const verdict = await within(servers.now, () => time.awaitingItsCalls(() => checks.invariant?.(servers, result)));
    if (verdict === false) throw new Error("The invariant returned false.");
    // An assertion that the invariant has not awaited, as in `forEach(async …)`, can still fail.
    await Promise.race([crashed, time.line("run for 1s", false)]);
  } catch (error) {
    const { name, stack } = (error ?? {}) as Error;
    const place = placeOf(stack);
    outcome.failure = { phase, error, signature: [phase, name, place?.file, place?.line].join(" ") };
  } finally {
    release();
  }
  return { ...outcome, hash: servers.traceHash() };
}

/** Lets the faults run to their end, because a failover may still follow from them. Then waits for the servers to recover. */
async function recover({ servers, time }: Rig<Servers>, faultsEndMs: number): Promise<void> {
  await time.line(`run for ${Math.ceil(Math.max(faultsEndMs - servers.now, 0))}ms`, false);
  await time.line("heal", false);
  // Servers that do not recover are for the invariant to judge.
  const holds = (condition: string) => time.line(`expect ${condition}`, false).then(() => true, () => false);
  const shards = shardsOf(servers);
  const data = shards.flat();
  for (let [second, stableSeconds] = [0, 0]; second < RECOVERY_SECONDS_MAX && stableSeconds < STABLE_SECONDS; second++) {
    await time.line("run for 1s", false);
    const roles = await Promise.all(data.map((name) => holds(`role ${name} master`)));
    const masters = data.filter((_, index) => roles[index]);
    // A replaced master still serves its old data until it learns that it is a replica.
    const isSettled = masters.length === shards.length && (servers.sentinels.length === 0 || (await holds(`sentinels say ${masters[0]}`)));
    stableSeconds = isSettled && (await holds("whole")) ? stableSeconds + 1 : 0;
  }
}

/** The names of each initial master and its replicas. In a cluster, they begin with the same letters. */
function shardsOf({ nodes, sentinels }: Servers): string[][] {
  const shards = new Map<string, string[]>();
  for (const { name } of nodes.filter((node) => !sentinels.includes(node))) {
    const letters = /^([A-Z]+)\d+$/.exec(name)?.[1] ?? "";
    shards.set(letters, [...(shards.get(letters) ?? []), name]);
  }
  return [...shards.values()];
}
