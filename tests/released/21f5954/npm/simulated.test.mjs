// Simulated time, server versions and the fault search in release 21f5954.
import assert from "node:assert/strict";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import Redis from "ioredis";
import { Vitrine } from "vitrine";

const SERVER = { shards: 0, replicas: 0 };
const connect = (servers) => new Redis(servers.ioredis({ commandTimeout: 1000 })).on("error", () => {});

test("timers, clocks and random numbers follow the simulation", async () => {
  const run = Vitrine.test({ ...SERVER, time: "simulated", version: "valkey-9", seed: 7 }, async (servers) => {
    const redis = connect(servers);
    assert.match(await redis.info("server"), /valkey_version:9/);
    await redis.set("color", "blue", "EX", 60);
    const before = Date.now();
    await sleep(61_000);
    assert.deepEqual([Math.round((Date.now() - before) / 1000), new Date().getUTCFullYear(), await redis.get("color")], [61, 2023, null]);
    await servers.waitFor("1s");
    await servers.waitUntil("lost 0");
    return [servers.traceHash(), Math.random(), crypto.randomUUID()];
  });
  assert.deepEqual(await run(), await run());
});

async function chargeWithRetries(servers) {
  const redis = connect(servers);
  for (let order = 0; order < 10; order++) {
    while (await redis.incr("charged").then(() => false, () => true)) await sleep(500);
    await sleep(200);
  }
  return 10;
}

const chargedOnce = async (servers, orders) => Number(await servers.command(servers.nodes[0].name, "GET charged")) <= orders;

test("a search that passes returns a summary", async () => {
  const faults = ["kill", "crash", "pause", "isolate", "split", "lag", "app-cut", "app-latency", "app-reset"];
  const summary = await Vitrine.search({ shards: 0, replicas: 1, schedules: 3, maxFaults: 2, seed: 2, faults }, chargeWithRetries);
  assert.deepEqual([summary.schedules, typeof summary.faults], [3, "number"]);
});

test("a search finds a double charge, and prints how to replay it", async () => {
  const error = await Vitrine.search({ ...SERVER, faults: ["app-cut", "app-reset"] }, chargeWithRetries, chargedOnce)().catch((why) => why);
  const [, seed, faults] = /replay: \{ seed: (\d+), faults: (\[.*\]) \}/.exec(error.message);
  const replay = { seed: Number(seed), faults: JSON.parse(faults) };
  await assert.rejects(Vitrine.search({ ...SERVER, replay }, chargeWithRetries, chargedOnce), /invariant/);
});
