// Redis servers for a test, in its own process: what a test calls, in Node.js and in browsers alike.

/// <reference lib="esnext.disposable" preserve="true" />

import type { Testbed } from "./vitrine-engine.js";
import { Caller, addTo, placeOf } from "./errors.js";
import { Lines, type Words } from "./lines.js";
import { type ClusterOptions, type Options, type ReplicatedOptions, type SentinelOptions, type TestOptions, type Time, type Version, check } from "./options.js";
import { type Runner, runnerOf, watchJest } from "./runners.js";
import { clearTimeout, performance, setTimeout, soon } from "./timers.js";

/** A server's name and address. */
export interface Address {
  /** Its name in commands: `A1`. */
  name: string;
  host: string;
  port: number;
}

/** The reply to a Redis command: bytes that are not UTF-8 are a `Uint8Array`. */
export type Reply = string | number | boolean | null | Uint8Array | Error | Reply[] | Map<Reply, Reply>;

/** The client side of a connection. */
export interface Client {
  /** The server has accepted the connection. */
  connected(): void;
  received(bytes: Uint8Array): void;
  /** The connection closed: with this error code, or without one if the server closed it. */
  ended(code: string): void;
}

/** A client connection. */
export interface Connection {
  send(bytes: Uint8Array): void;
  close(): void;
}

interface Pipe {
  client: Client;
  isConnected: boolean;
}

/** How far the servers may get ahead of the test's time for a reply, in milliseconds. */
const AHEAD_MS = 10;
/** How long a reply may take while time stands still, in the servers' milliseconds. */
const MANUAL_REPLY_MS = 10_000;
/** How much time passes between two looks at the clients while a line is carried out, in milliseconds. It doubles while they are idle. */
const SLICE_MS = 50;
const LONG_SLICE_MS = 60_000;
/** How often the servers' time catches up with the test's, in milliseconds. */
const TICK_MS = 5;
/** How long the servers keep the event loop from its other work, about, in milliseconds. */
const TURN_EVERY_MS = 20;
/** After a longer pause time just goes on: a debugger held the test. */
const CATCH_UP_MS = 2000;

/** Time in words, as the language for scenarios has it, in milliseconds. */
function milliseconds(time: string | number): number {
  if (typeof time === "number" && time >= 0 && time < Infinity) return time;
  const [, amount, unit] = /^\s*(\d+(?:\.\d+)?)\s*(us|ms|s|m|h|d)\s*$/.exec(String(time)) ?? [];
  if (!unit) throw new Error(`'${time}' is not a valid duration. Use 500 for milliseconds, or "15s", "200ms", "2m".`);
  const units = { us: 0.001, ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
  return Number(amount) * units[unit as keyof typeof units];
}

/** An argument of a Redis command. */
export type Word = string | number | Uint8Array;

/** A key or a name as text. The engine must get nothing else. */
function textOf(word: Word, example: string): string {
  if (word instanceof Uint8Array) return new TextDecoder().decode(word);
  if (typeof word !== "string" && typeof word !== "number") throw new TypeError(`Expected a string, as in ${example}.`);
  return String(word);
}

/** The words of a Redis command: `"SET a 1"` is split at spaces; an array is used as is. */
function commandWords(command: string | readonly Word[], more: Word[]): Uint8Array[] {
  if (typeof command !== "string" && !Array.isArray(command)) throw new TypeError('Pass a server name and a command: command("cluster", "GET color").');
  const words: readonly Word[] = typeof command === "string" ? command.split(" ").filter((word) => word !== "") : command;
  return [...words, ...more].map((word) => (word instanceof Uint8Array ? word : new TextEncoder().encode(String(word))));
}

/** The location of the engine's WebAssembly module, or its bytes. */
export type Source = string | URL | ArrayBuffer | ArrayBufferView<ArrayBuffer>;

/** What starts servers: the class of Node.js, or that of browsers. */
interface Starter<S> {
  start(shards: number, replicas: number, options: SentinelOptions): Promise<S>;
}

function startCluster<S>(starter: Starter<S>, options: ClusterOptions): Promise<S> {
  return starter.start(options.shards ?? 3, options.replicas ?? 1, options);
}

function startSentinels<S>(starter: Starter<S>, options: SentinelOptions): Promise<S> {
  return starter.start(0, options.replicas ?? 2, { ...options, sentinels: options.sentinels ?? 3 });
}

/** A set of running servers. */
export class Servers extends Lines {
  /** All servers, in the order of their ports. Pass this to a client library as the cluster's seed nodes. */
  readonly nodes: Address[];
  readonly #engine: Testbed;
  readonly #isReal: boolean;
  readonly #pipes = new Map<number, Pipe>();
  /** The test's time at which the servers' began, in milliseconds. */
  #beganMs: number;
  #timer: unknown;
  /** When the event loop last had a turn because of these servers. */
  #turnMs = performance.now();
  /** Whether a client has sent or received something since the last slice of a line. */
  #isActive = false;
  /** The name of the test that has these servers, if it is known. */
  #test = "";
  /** The last call of the test. */
  #caller: Caller | undefined;
  #closed: Promise<void> | undefined;
  #isDue = false;
  #isClosed = false;
  /** What was asked for last: lines are carried out one after the other. */
  #last: Promise<unknown> = Promise.resolve();

  /** Starts a Redis Cluster. By default it has masters A1, B1, C1 and replicas A2, B2, C2. */
  static async cluster<S>(this: Starter<S>, options: ClusterOptions = {}): Promise<S> {
    check("Vitrine.cluster", options, ["shards", "replicas"]);
    return await startCluster(this, options);
  }

  /** Starts a master with replicas: `master`, `replica1`, … */
  static async replicated<S>(this: Starter<S>, options: ReplicatedOptions = {}): Promise<S> {
    check("Vitrine.replicated", options, ["replicas"]);
    return await this.start(0, options.replicas ?? 1, options);
  }

  /** Starts a Sentinel setup. By default: `master`, `replica1`, `replica2`, and Sentinels `S1`, `S2`, `S3` that monitor `mymaster`. */
  static async sentinel<S>(this: Starter<S>, options: SentinelOptions = {}): Promise<S> {
    check("Vitrine.sentinel", options, ["replicas", "sentinels", "quorum"]);
    return await startSentinels(this, options);
  }

  /** Starts one server, named `redis`. */
  static async server<S>(this: Starter<S>, options: Options = {}): Promise<S> {
    check("Vitrine.server", options, []);
    return await this.start(0, 0, options);
  }

  /**
   * Creates a test with its own cluster, for any test framework. If the test fails or times out, the error says what is wrong with the
   * servers and how to see the run on the page. The cluster is closed afterwards, and so are clients that are still open.
   *
   * `test("a key survives", Vitrine.test({ shards: 3 }, async (cluster) => { … }))`
   */
  static test<S extends Servers, T>(
    this: Starter<S>,
    options: TestOptions,
    body: (cluster: S, context: any) => Promise<T> | T,
  ): () => Promise<T> {
    check("Vitrine.test", options, ["shards", "replicas", "sentinels", "quorum", "timeout"]);
    const [starter, caller] = [this, new Caller()];
    watchJest();
    // No parameter is named, because Jest and Mocha would take it for a wish to get a callback.
    return async function (this: unknown) {
      const context: unknown = arguments[0];
      const runner = runnerOf(this, context, options.timeout);
      const start = options.sentinels || options.quorum ? startSentinels : startCluster;
      const cluster = await start(starter, options).catch((error: unknown) => {
        runner.cancel();
        throw error;
      });
      [cluster.#test, cluster.#caller] = [runner.test, caller];
      return cluster.#runTest(runner, () => body(cluster, context));
    };
  }

  async #runTest<T>(runner: Runner, body: () => Promise<T> | T): Promise<T> {
    let stopWatching = () => {};
    const timedOut = new Promise<never>((_, fail) => {
      stopWatching = runner.onTimeout((message) => {
        const error = this.#explained(this.#caller!.error(message), "after ") as Error;
        fail(error);
        return error;
      });
    });
    try {
      return await Promise.race([timedOut, this.asTest(async () => body())]);
    } catch (error) {
      throw this.explained(error);
    } finally {
      stopWatching();
      await this.close();
    }
  }

  constructor(engine: Testbed, time: Time = "real") {
    super();
    this.#engine = engine;
    this.#isReal = time === "real";
    this.#beganMs = performance.now() - engine.nowMs();
    this.nodes = engine.addresses().map(({ name, host, port }: Address) => ({ name, host, port }));
    this.#tick();
  }

  /** The Sentinels among `nodes`. */
  get sentinels(): Address[] {
    // The 19th shard of a cluster has such names too.
    return this.nodes[0]?.name === "master" ? this.nodes.filter(({ name }) => /^S\d+$/.test(name)) : [];
  }

  /** The address of a server, by its name. */
  node(name: string): Address {
    const found = this.nodes.find((node) => node.name.toLowerCase() === textOf(name, 'node("A1")').toLowerCase());
    if (!found) throw new Error(`There is no server '${name}'. The servers are ${this.nodes.map((node) => node.name).join(", ")}.`);
    return found;
  }

  /** The name of the master that serves a key now: `cluster.owner("color")` is `"A1"`. */
  owner(key: Word): string {
    return this.#now((engine) => engine.owner(textOf(key, 'owner("color")')));
  }

  /** The name of a master's first running replica: `cluster.replicaOf("A1")` is `"A2"`. */
  replicaOf(master: string): string {
    return this.#now((engine) => engine.replicaOf(textOf(master, 'replicaOf("A1")')));
  }

  /** Returns how many acknowledged writes are lost, and a sentence for each cause. That includes writes that only a replaced or failed master has. */
  losses(): { lost: number; losses: string[] } {
    const [lost, losses] = this.#now((engine) => engine.losses());
    return { lost: Number(lost), losses };
  }

  /** The virtual time since the servers started, in milliseconds. */
  get now(): number {
    return this.#running().nowMs();
  }

  /**
   * Executes a scenario command (docs/SCENARIO.md), and advances time as needed. Returns the output of redis-cli,
   * if it is a redis-cli command: `await cluster.line("A1> CLUSTER INFO")`.
   */
  line(text: string): Promise<string> {
    return this.#carryOut(text, false);
  }

  /** Advances time until a condition holds: `await cluster.until("role A2 master")`. docs/SCENARIO.md lists the conditions under `expect`. */
  async until(condition: string): Promise<void> {
    if (arguments.length > 1) throw new TypeError('`until` takes one string. Put the timeout in it: until("cluster ok within 5s").');
    await this.#carryOut(condition, true);
  }

  /** Advances time as fast as possible: `await cluster.run("15s")`, or a number of milliseconds. A key with `EX 15` has then expired. */
  run(time: string | number): Promise<void> {
    return this.#carryOut(`run for ${Math.round(milliseconds(time) * 1000)}us`, false).then(() => {});
  }

  /**
   * Runs a Redis command on a server, or on `"cluster"`, where it follows redirections or goes to the Sentinels' master. An error reply rejects.
   *
   * `await cluster.command("cluster", "SET color blue")`, or `command("cluster", "SET", "color", "light blue")` for arguments with spaces.
   */
  command(server: string, command: string | readonly Word[], ...more: Word[]): Promise<Reply> {
    return this.#next(async () => {
      const words = commandWords(command, more);
      await this.#letOthersRun(false);
      this.#answer();
      try {
        return this.#running().command(server === "cluster" ? undefined : this.node(server).name, words) as Reply;
      } finally {
        this.#beganMs = performance.now() - this.#engine.nowMs();
        this.changed();
        this.#answer();
      }
    });
  }

  /** The run so far as a scenario: text that replays deterministically. */
  scenario(): string {
    return this.#running().scenario();
  }

  /** The run so far as a URL fragment that opens it on the page: `#s=…`. Fails if the run is too long for a link. */
  link(): string {
    return this.#running().link();
  }

  /** Connects a client to a server. */
  connect(server: string, client: Client): Connection {
    const socket = this.#running().connect(this.node(server).name);
    const pipe: Pipe = { client, isConnected: false };
    this.#pipes.set(socket, pipe);
    (this.#timer as { ref?: () => void } | undefined)?.ref?.();
    this.#work();
    const isOpen = () => !this.#isClosed && this.#pipes.get(socket) === pipe;
    return {
      send: (bytes) => {
        if (!isOpen()) return;
        this.#engine.send(socket, bytes);
        this.#work();
      },
      close: () => {
        if (!isOpen()) return;
        this.#pipes.delete(socket);
        this.#engine.close(socket);
        this.#work();
      },
    };
  }

  /** The names of the servers that accept connections. */
  listening(): Set<string> {
    const addresses: { name: string; up: boolean }[] = this.#running().addresses();
    return new Set(addresses.filter(({ up }) => up).map(({ name }) => name));
  }

  /** Adds to an error what is wrong with the servers, and how to replay the run. */
  explained(error: unknown): unknown {
    return this.#explained(error, "");
  }

  #explained(error: unknown, relation: string): unknown {
    if (this.#isClosed) return error;
    return addTo(error, (message, stack) => {
      const place = placeOf(stack);
      const where = place ? relation + this.showPlace(place) : "";
      return this.explanation(where, message);
    });
  }

  /** What is wrong with the servers, and how to see the run on the page with this place and message. */
  explanation(place = "", message = ""): string {
    const findings = this.#running().findings();
    try {
      const [form, run] = this.#running().failedRun(this.#test || "without a name", place, message);
      const way = form === "link" ? `start \`npx --no-install vitrine\`, and open\n${run}` : this.wayToFile(run!);
      return [...findings, `To see this run up to this point: ${way}`].join("\n");
    } catch (why) {
      return [...findings, `This run cannot be shown: ${(why as Error).message}.`].join("\n");
    }
  }

  /** How to see a run that is too long for a link. */
  protected wayToFile(_scenario: string): string {
    throw new Error("it is too long for a link, and a browser cannot write files; `scenario()` returns its text");
  }

  /** Formats a file and line for display. */
  protected showPlace({ file, line }: { file: string; line: number }): string {
    return `${file.split("/").pop()}:${line}`;
  }

  /** Runs the body of a test. */
  protected asTest<T>(body: () => Promise<T>): Promise<T> {
    return body();
  }

  /** Whether `close` was called. */
  get closed(): boolean {
    return this.#isClosed;
  }

  /** Stops the servers and closes all connections to them. */
  close(): Promise<void> {
    return (this.#closed ??= this.tearDown());
  }

  protected async tearDown(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await this.#last;
    const pipes = [...this.#pipes.values()];
    this.#pipes.clear();
    this.#engine.free();
    for (const { client } of pipes) client.ended("");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** What may have changed which servers listen: for who listens on their behalf. */
  protected changed(): void {}

  #running(): Testbed {
    if (this.#isClosed) throw new Error("These servers are closed.");
    return this.#engine;
  }

  /** Asks the engine at once. An error names the caller. */
  #now<T>(ask: (engine: Testbed) => T): T {
    const caller = (this.#caller = new Caller());
    try {
      return ask(this.#running());
    } catch (error) {
      throw caller.adopt(error);
    }
  }

  /** Does something once everything before it is done. An error names the caller, and an expectation that does not hold is explained. */
  #next<T>(work: () => Promise<T>): Promise<T> {
    const caller = (this.#caller = new Caller());
    const result = this.#last.then(work).catch((cause: unknown) => {
      const error = caller.adopt(cause);
      throw error instanceof Error && error.message.startsWith("expect ") ? this.explained(error) : error;
    });
    this.#last = result.then(
      () => {},
      () => {},
    );
    // Its own promise, so that a failure which nobody awaits is reported.
    return result.then((value) => value);
  }

  #carryOut(text: string, isCondition: boolean): Promise<string> {
    return this.#next(async () => {
      // What clients have sent comes before the line.
      this.#answer();
      this.#running().begin(textOf(text, 'line("kill A1")'), isCondition);
      for (let sliceMs = SLICE_MS; ; sliceMs = this.#isActive ? SLICE_MS : Math.min(2 * sliceMs, LONG_SLICE_MS)) {
        this.#isActive = false;
        const engine = this.#running();
        try {
          const said = engine.goOn(sliceMs);
          if (said === undefined) continue;
          // What the line has set off, such as the end of the connections to a killed server.
          engine.answer(AHEAD_MS);
          return said;
        } finally {
          await this.#pause();
        }
      }
    });
  }

  /** Hands on what clients are to hear, and lets them answer. */
  async #pause(): Promise<void> {
    this.#beganMs = performance.now() - this.#running().nowMs();
    this.changed();
    this.#handOn();
    await this.#letOthersRun(this.#pipes.size > 0);
  }

  /** Gives the event loop a turn, at least now and then. Else a test that asks the servers in a loop would never run out of time. */
  async #letOthersRun(atOnce: boolean): Promise<void> {
    if (!atOnce && performance.now() - this.#turnMs < TURN_EVERY_MS) return;
    await new Promise<void>((done) => soon(done));
    this.#turnMs = performance.now();
  }

  /** Has the servers work on what was sent, after everything that is sent now. */
  #work(): void {
    this.#isActive = true;
    if (this.#isDue) return;
    this.#isDue = true;
    soon(() => {
      this.#isDue = false;
      if (!this.#isClosed) this.#answer();
    });
  }

  /** Lets pass the moment that replies take. */
  #answer(): void {
    this.#catchUp();
    const engine = this.#running();
    const aheadMs = engine.nowMs() - (performance.now() - this.#beganMs);
    engine.answer(this.#isReal ? Math.max(AHEAD_MS - aheadMs, 0) : MANUAL_REPLY_MS);
    this.#handOn();
  }

  #handOn(): void {
    for (const [socket, pipe] of this.#pipes) {
      if (!pipe.isConnected && this.#engine.isConnected(socket)) {
        pipe.isConnected = true;
        pipe.client.connected();
      }
      if (this.#isClosed) return;
      if (!this.#engine.hasNews(socket)) continue;
      this.#isActive = true;
      const [bytes, code] = [this.#engine.receive(socket), this.#engine.ended(socket)];
      if (bytes.length > 0) pipe.client.received(bytes);
      if (code === undefined || this.#isClosed || this.#pipes.get(socket) !== pipe) continue;
      this.#pipes.delete(socket);
      this.#engine.close(socket);
      // A client that sees its connection end must not find the port of a server that has ended still open.
      this.changed();
      pipe.client.ended(code);
    }
  }

  /** In real time, lets the time pass that has passed for the test. */
  #catchUp(): void {
    if (!this.#isReal) return;
    const behindMs = performance.now() - this.#beganMs - this.#running().nowMs();
    if (behindMs > CATCH_UP_MS) this.#beganMs += behindMs - CATCH_UP_MS;
    if (behindMs > 0) this.#engine.runFor(Math.min(behindMs, CATCH_UP_MS));
  }

  #tick(): void {
    if (!this.#isReal) return;
    this.#timer = setTimeout(() => {
      if (this.#isClosed) return;
      this.#catchUp();
      this.#handOn();
      this.changed();
      if (!this.#isClosed) this.#tick();
    }, TICK_MS);
    // As with a real server, connected clients keep Node.js running, and servers alone do not.
    if (this.#pipes.size === 0) (this.#timer as { unref?: () => void }).unref?.();
  }
}

export type { ClusterOptions, Options, ReplicatedOptions, SentinelOptions, TestOptions, Time, Version, Words };
