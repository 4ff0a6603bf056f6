// The calls and options in the tables of docs/TESTING.md of release d44620d.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import test from "node:test";
import Redis from "ioredis";
import { createClient, createCluster } from "redis";
import { Vitrine } from "vitrine";

const names = (addresses) => addresses.map(({ name }) => name);

test("a cluster reports a lost write and shares its run", async (t) => {
  const cluster = await Vitrine.cluster({ shards: 3, replicas: 1, seed: 7, conf: { appendonly: "no" }, listen: false });
  t.after(() => cluster.close());
  assert.deepEqual(names(cluster.nodes), ["A1", "B1", "C1", "A2", "B2", "C2"]);
  assert.deepEqual([cluster.owner("color"), cluster.replicaOf("A1")], ["A1", "A2"]);
  await cluster.partition("A1 | A2 for 60s");
  assert.equal(await cluster.command("A1", "SET", "color", "light blue"), "OK");
  assert.equal(await cluster.command("cluster", "GET color"), "light blue");
  await cluster.crash("A1");
  await cluster.until("role A2 master");
  const { lost, losses } = cluster.losses();
  assert.deepEqual([lost, losses.length], [1, 1]);
  await assert.rejects(cluster.line("expect lost 0"));
  assert.match(cluster.scenario(), /^vitrine 1\n.*crash A1/s);
  assert.match(cluster.link(), /#s=/);
});

test("manual time passes only on request, also through require()", async (t) => {
  const now = new Date("2030-01-01T00:00:00Z");
  const server = await createRequire(import.meta.url)("vitrine").Vitrine.server({ time: "manual", now, conf: "maxmemory 3mb" });
  t.after(() => server.close());
  assert.ok(Math.abs((await server.command("redis", "TIME"))[0] - now / 1000) < 60);
  assert.deepEqual(await server.command("redis", "CONFIG GET maxmemory"), ["maxmemory", "3145728"]);
  await server.command("redis", "SET session 1 EX 15");
  await server.run("14s");
  assert.equal(await server.command("redis", "EXISTS session"), 1);
  await server.run("1s");
  assert.equal(await server.command("redis", "EXISTS session"), 0);
});

test("both clients reach a master and its replica", Vitrine.test({ shards: 0, replicas: 1, timeout: 60_000 }, async (servers) => {
  assert.deepEqual(names(servers.nodes), ["master", "replica1"]);
  const master = await createClient(servers.nodeRedis("master")).on("error", () => {}).connect();
  await master.set("color", "blue");
  assert.equal(await master.sendCommand(["WAIT", "1", "0"]), 1);
  assert.equal(await new Redis(servers.ioredis("replica1")).on("error", () => {}).get("color"), "blue");
}));

test("node-redis reaches a cluster", Vitrine.test({ shards: 3, replicas: 0 }, async (cluster) => {
  const redis = await createCluster(cluster.nodeRedis({ reconnectStrategy: 50 })).on("error", () => {}).connect();
  await redis.set("color", "blue");
  assert.equal(await cluster.command("A1", "GET color"), "blue");
}));

test("Sentinels replace a master", async (t) => {
  const servers = await Vitrine.sentinel({ replicas: 2, sentinels: 3, quorum: 2 });
  t.after(() => servers.close());
  assert.deepEqual(names(servers.sentinels), ["S1", "S2", "S3"]);
  await servers.kill("master");
  await servers.until("sentinels replaced master");
  const redis = new Redis(servers.ioredis()).on("error", () => {});
  assert.equal(await redis.set("color", "blue"), "OK");
  redis.disconnect();
});

test("replicated() starts the replicas", async (t) => {
  const servers = await Vitrine.replicated({ replicas: 2, listen: false });
  t.after(() => servers.close());
  assert.deepEqual(names(servers.nodes), ["master", "replica1", "replica2"]);
});
