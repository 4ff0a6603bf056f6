// What servers can be asked for, and the refusal of everything else.

/**
 * How the servers' time goes.
 *
 * - `"real"`: as the test's. Lines and conditions that need more time are carried out as fast as possible.
 * - `"manual"`: it stands still but for the moment that a reply takes, until the test lets it pass with `run`, `until` or a line.
 */
export type Time = "real" | "manual";

/** What all servers have. */
export interface Options {
  /** Everything random follows from it. 1 if none is given. */
  seed?: number;
  /**
   * Directives of redis.conf for all servers: as a text, or as names with their values. All else is as in redis-server, except for
   * `repl-diskless-sync-delay 0`, and in a cluster `appendonly yes` and `cluster-node-timeout 5000`.
   */
  conf?: string | Record<string, string | number>;
  /** The port of the first server; each further one has the next. Without it, the first free ones from 7001 on. */
  port?: number;
  /** See `Time`. `"real"` if nothing is said. */
  time?: Time;
  /** What the servers' clocks show at the beginning. Now, or with `time: "manual"` always the same instant of 2023. */
  now?: Date | number;
  /** Whether the servers also listen on 127.0.0.1. Only Node.js can do that, and does it if nothing is said. */
  listen?: boolean;
}

/** A cluster. */
export interface ClusterOptions extends Options {
  /** How many masters: 3 if nothing is said. */
  shards?: number;
  /** How many replicas each has: 1 if nothing is said. */
  replicas?: number;
}

/** A master with replicas. */
export interface ReplicatedOptions extends Options {
  /** How many replicas: 1 if nothing is said. */
  replicas?: number;
}

/** A master with replicas and Sentinels. Lines of `conf` that begin with `sentinel` are for the Sentinels. */
export interface SentinelOptions extends Options {
  /** How many replicas: 2 if nothing is said. */
  replicas?: number;
  /** How many Sentinels: 3 if nothing is said. */
  sentinels?: number;
  /** How many of them must agree that the master is down: a majority if nothing is said. */
  quorum?: number;
}

/** A test with a cluster, or with Sentinels if it names `sentinels`. */
export interface TestOptions extends ClusterOptions, SentinelOptions {
  /** After so many milliseconds the test fails, and says what it waited for. node:test, Vitest, Jest and Mocha need none: their own limit does that. */
  timeout?: number;
}

/** What an option takes, in words, and the check of it. */
type Rule = [takes: string, fits: (value: unknown) => boolean];

const whole = (least: number, most: number): Rule => [
  `a whole number from ${least} to ${most}`,
  (value) => Number.isInteger(value) && (value as number) >= least && (value as number) <= most,
];

const isDirective = (value: unknown) => typeof value === "string" || typeof value === "number";

const RULES: Record<keyof TestOptions, Rule> = {
  seed: whole(0, 2 ** 32 - 1),
  conf: [
    'lines of redis.conf, or an object of texts and numbers such as { appendonly: "yes" }',
    (value) => typeof value === "string" || (typeof value === "object" && !Array.isArray(value) && Object.values(value!).every(isDirective)),
  ],
  port: whole(1, 65_535),
  time: ['"real" or "manual"', (value) => value === "real" || value === "manual"],
  now: ["a Date, or milliseconds since 1970", (value) => typeof value !== "string" && Number(value) >= 0],
  listen: ["true or false", (value) => typeof value === "boolean"],
  shards: whole(0, 4096),
  replicas: whole(0, 4095),
  sentinels: whole(1, 100),
  quorum: whole(1, 100),
  timeout: ["milliseconds", (value) => typeof value === "number" && value > 0],
};

/** Refuses options that `call` does not have, and values that they cannot have. `more` are those that it has beyond `Options`. */
export function check(call: string, options: unknown, more: (keyof TestOptions)[]): void {
  if (typeof options !== "object" || options === null) throw new TypeError(`${call} takes an object of options first, such as {}.`);
  const known: string[] = [...more, "seed", "conf", "port", "time", "now", "listen"];
  for (const [name, value] of Object.entries(options)) {
    if (!known.includes(name)) {
      throw new TypeError(`${call} has no option '${name}'. It has ${known.join(", ")}. Directives of redis.conf go into 'conf'.`);
    }
    const [takes, fits] = RULES[name as keyof TestOptions];
    if (value != null && !fits(value)) throw new TypeError(`${call}: '${name}' is ${takes}, not ${JSON.stringify(value)}.`);
  }
  const { shards, sentinels, quorum } = options as TestOptions;
  if (shards && (sentinels || quorum)) throw new TypeError("A cluster needs no Sentinels: leave out 'shards', or 'sentinels' and 'quorum'.");
}

function confText(conf: Options["conf"]): string {
  if (typeof conf !== "object" || conf === null) return conf ?? "";
  return Object.entries(conf).map(([name, value]) => `${name} ${value === "" ? '""' : value}\n`).join("");
}

/** What the servers are made of, for the engine. */
export function engineOptions(shards: number, replicas: number, options: SentinelOptions, firstPort: number): object {
  const now = options.now ?? (options.time === "manual" ? 1_700_000_000_000 : Date.now());
  const conf = confText(options.conf);
  const sentinels = options.sentinels ?? 0;
  const quorum = options.quorum ?? Math.floor(sentinels / 2) + 1;
  return { shards, replicas, sentinels, quorum, seed: options.seed ?? 1, firstPort, conf, wallMs: Number(now) };
}
