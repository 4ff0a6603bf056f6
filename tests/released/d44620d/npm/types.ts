// The declarations of release d44620d. Today's must be usable wherever these were. Only type-checked.
//
// Methods are written as properties, because TypeScript compares only their parameters strictly.
import type * as today from "vitrine";
import { Vitrine } from "vitrine";

type Time = "real" | "manual";
type Word = string | number | Uint8Array;
type Words = (string | number)[];
type Source = string | URL | ArrayBuffer | ArrayBufferView<ArrayBuffer>;
type Reply = string | number | boolean | null | Uint8Array | Error | Reply[] | Map<Reply, Reply>;
type More = Record<string, unknown>;
type Address = { name: string; host: string; port: number };
type Client = { connected: () => void; received: (bytes: Uint8Array) => void; ended: (code: string) => void };
type Connection = { send: (bytes: Uint8Array) => void; close: () => void };

type Options = { seed?: number; conf?: string | Record<string, string | number>; port?: number; time?: Time; now?: Date | number; listen?: boolean };
type ReplicatedOptions = Options & { replicas?: number };
type ClusterOptions = ReplicatedOptions & { shards?: number };
type SentinelOptions = ReplicatedOptions & { sentinels?: number; quorum?: number };
type TestOptions = ClusterOptions & SentinelOptions & { timeout?: number };

type Socket = { reconnectStrategy: (retries: number, cause: Error) => number | false };
interface NodeRedisOptions {
  rootNodes: { url: string }[];
  url: string;
  socket: Socket;
  defaults: { socket: Socket };
  topologyRefreshOnReconnectionAttemptStrategy: number;
  name: string;
  sentinelRootNodes: { host: string; port: number }[];
  nodeClientOptions: { socket: Socket };
  sentinelClientOptions: { socket: Socket };
}

type Verb =
  | "blackout" | "crash" | "kill" | "overload" | "pause" | "readdress" | "restart" | "resume" | "shutdown" | "slowCpu" | "start"
  | "wipe" | "writeConf" | "bandwidth" | "cut" | "delay" | "double" | "drop" | "duplicate" | "hold" | "latency" | "loss"
  | "partition" | "reorder" | "reset" | "copy" | "deleteFile" | "diskErrors" | "diskFull" | "diskReadonly" | "diskSlow"
  | "diskStall" | "diskSync" | "flipBits" | "fsyncLies" | "loseRenames" | "upload" | "clockFreeze" | "clockJump" | "clockRate"
  | "end" | "heal" | "workload";

interface Instance extends Record<Verb, (...words: Words) => Promise<string>> {
  nodes: Address[];
  sentinels: Address[];
  now: number;
  closed: boolean;
  node: (name: string) => Address;
  owner: (key: Word) => string;
  replicaOf: (master: string) => string;
  losses: () => { lost: number; losses: string[] };
  line: (text: string) => Promise<string>;
  until: (condition: string) => Promise<void>;
  run: (time: string | number) => Promise<void>;
  command: (server: string, command: string | readonly Word[], ...more: Word[]) => Promise<Reply>;
  scenario: () => string;
  link: () => string;
  connect: (server: string, client: Client) => Connection;
  listening: () => Set<string>;
  explained: (error: unknown) => unknown;
  explanation: (place?: string, message?: string) => string;
  ioredis: (server?: string | More, more?: More) => any;
  nodeRedis: (server?: string | More, more?: More) => NodeRedisOptions;
  close: () => Promise<void>;
  [Symbol.asyncDispose]: () => Promise<void>;
}

/** `Instance` with the parameters of today's methods checked strictly, which a comparison with a class does not do. */
type Strict<T> = { [Name in keyof T]: T[Name] extends (...args: infer Args) => infer Result ? (...args: Args) => Result : T[Name] };
export const instance = (servers: Strict<Vitrine>): Instance => servers;
export const base = (servers: Strict<today.Servers>): Omit<Instance, "ioredis" | "nodeRedis"> => servers;

export const statics = {
  load: (engine?: Source): Promise<void> => Vitrine.load(engine),
  start: (shards: number, replicas: number, options: SentinelOptions): Promise<Vitrine> => Vitrine.start(shards, replicas, options),
  cluster: (options?: ClusterOptions): Promise<Vitrine> => Vitrine.cluster(options),
  replicated: (options?: ReplicatedOptions): Promise<Vitrine> => Vitrine.replicated(options),
  sentinel: (options?: SentinelOptions): Promise<Vitrine> => Vitrine.sentinel(options),
  server: (options?: Options): Promise<Vitrine> => Vitrine.server(options),
  test: <T>(options: TestOptions, body: (cluster: Vitrine, context: any) => Promise<T> | T): (() => Promise<T>) => Vitrine.test(options, body),
};

/** Compiles if a value of the first type is still a value of the second, and the second still has each of its properties. */
type Accepted<Released extends Today, Today, _Keys extends keyof Today> = Released;
export type Inputs = [
  Accepted<Options, today.Options, keyof Options>,
  Accepted<ReplicatedOptions, today.ReplicatedOptions, keyof ReplicatedOptions>,
  Accepted<ClusterOptions, today.ClusterOptions, keyof ClusterOptions>,
  Accepted<SentinelOptions, today.SentinelOptions, keyof SentinelOptions>,
  Accepted<TestOptions, today.TestOptions, keyof TestOptions>,
  Accepted<Client, today.Client, keyof Client>,
  Accepted<Address, today.Address, keyof Address>,
  Accepted<Time, today.Time, never>,
  Accepted<Word, today.Word, never>,
  Accepted<Words, today.Words, never>,
  Accepted<Source, today.Source, never>,
];
export const outputs = (values: [today.Reply, today.Connection, today.NodeRedisOptions]): [Reply, Connection, NodeRedisOptions] => values;
