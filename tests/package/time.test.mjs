// Time that stands still.
import assert from "node:assert/strict";
import test from "node:test";
import Redis6 from "ioredis";
import Redis5 from "ioredis5";
import { Vitrine } from "vitrine";
import { soon } from "./support.mjs";

const MANUAL = { time: "manual" };
const SINGLE = { ...MANUAL, shards: 0, replicas: 0 };
const keys = Array.from({ length: 100 }, (_, i) => `key:${i}`);

for (const [name, Redis] of [["ioredis 5", Redis5], ["ioredis 6", Redis6]]) {
  test(`${name} gets every reply: alone, in a pipeline, in parallel`, Vitrine.test(SINGLE, async (server) => {
    const redis = new Redis(server.ioredis());
    assert.equal(await soon(redis.set("a", 1)), "OK");
    assert.equal((await soon(redis.pipeline(keys.map((key) => ["incr", key])).exec())).length, keys.length);
    assert.deepEqual(await soon(Promise.all(keys.map((key) => redis.incr(key)))), keys.map(() => 2));
    assert.ok(server.now < 100, `${server.now} ms have passed`);
  }));

  test(`${name} gets every reply of a cluster`, Vitrine.test(MANUAL, async (cluster) => {
    const redis = new Redis.Cluster(cluster.nodes, cluster.ioredis());
    assert.deepEqual(await soon(Promise.all(keys.map((key) => redis.incr(key)))), keys.map(() => 1));
    const one = new Redis(cluster.ioredis("A1"));
    assert.deepEqual(await soon(Promise.all([one.set("color", "blue"), one.wait(1, 0)])), ["OK", 1]);
    const subscriber = new Redis(cluster.ioredis("C2"));
    const heard = new Promise((done) => subscriber.on("message", (_, text) => done(text)));
    await subscriber.subscribe("news");
    await one.publish("news", "hello");
    assert.equal(await soon(heard), "hello");
  }));
}

test("replies that take long come too", Vitrine.test({ ...SINGLE, conf: "appendonly yes\nappendfsync always\nenable-debug-command yes" }, async (server) => {
  const redis = new Redis6(server.ioredis());
  assert.equal(await soon(redis.set("big", "x".repeat(20_000_000))), "OK");
  assert.equal((await soon(redis.get("big"))).length, 20_000_000);
  assert.equal(await soon(redis.save()), "OK");
  assert.equal(await soon(redis.debug("sleep", 1)), "OK");
  assert.equal(await soon(redis.debug("reload")), "OK");
  assert.equal(await soon(redis.eval("local n = 0 for i = 1, 5e6 do n = n + 1 end return n", 0)), 5e6);
}));

test("a command that blocks takes no time", Vitrine.test(SINGLE, async (server) => {
  const redis = new Redis6(server.ioredis());
  await redis.ping();
  const before = server.now;
  const popped = redis.blpop("jobs", 1);
  await new Promise((done) => setTimeout(done, 50));
  assert.ok(server.now - before < 1);
  await server.run("2s");
  assert.equal(await soon(popped), null);
}));

test("a key is gone after its time, and not before", Vitrine.test(SINGLE, async (server) => {
  for (const key of keys) {
    await server.command("redis", `SET ${key} 1 EX 5`);
    await server.run("5s");
    assert.equal(await server.command("redis", `GET ${key}`), null);
  }
  await server.command("redis", "SET a 1 EX 5");
  for (const time of ["1s", "1s", "1s", "1s", "998ms"]) await server.run(time);
  assert.equal(await server.command("redis", "GET a"), "1");
}));

test("a day with an idle client needs few turns of the event loop", Vitrine.test(SINGLE, async (server) => {
  const redis = new Redis6(server.ioredis());
  await redis.set("a", 1, "EX", 86_400);
  let [turns, isOver] = [0, false];
  const count = () => isOver || (turns++, setImmediate(count));
  count();
  await server.run("24h");
  isOver = true;
  assert.ok(turns < 2000, `${turns} turns`);
  assert.equal(await redis.get("a"), null);
}));
