// The Sentinel clients of ioredis and node-redis through a failover.
import assert from "node:assert/strict";
import test from "node:test";
import Redis from "ioredis";
import { createSentinel } from "redis";
import { Vitrine } from "vitrine";

const clients = {
  ioredis: (servers) => new Redis(servers.ioredis()).on("error", () => {}),
  "node-redis": (servers) => createSentinel(servers.nodeRedis()).on("error", () => {}).connect(),
};

for (const [name, connect] of Object.entries(clients)) {
  for (const listen of [true, false]) {
    const options = { replicas: 2, sentinels: 3, listen, timeout: 30_000 };
    test(`${name} finds the new master, ${listen ? "with" : "without"} ports`, Vitrine.test(options, async (servers) => {
      const redis = await connect(servers);
      await redis.set("color", "blue");
      await servers.kill("master");
      await servers.until("sentinels replaced master");
      while ((await redis.set("size", "large").catch(() => {})) !== "OK") await new Promise((done) => setTimeout(done, 10));
      assert.equal(await redis.get("color"), "blue");
      assert.equal(await servers.command(servers.owner("size"), "GET size"), "large");
      await servers.until("lost 0");
    }));
  }
}

test("lines for Sentinels reach the Sentinels, and the others the servers", async () => {
  const conf = { maxmemory: "3mb", "sentinel down-after-milliseconds mymaster": 1234 };
  const servers = await Vitrine.sentinel({ replicas: 1, sentinels: 5, quorum: 2, conf });
  assert.deepEqual(servers.sentinels.map(({ name }) => name), ["S1", "S2", "S3", "S4", "S5"]);
  assert.match((await servers.command("S5", "SENTINEL MASTER mymaster")).join(" "), /down-after-milliseconds 1234 .* quorum 2 /);
  assert.deepEqual(await servers.command("cluster", "CONFIG GET maxmemory"), ["maxmemory", "3145728"]);
  await servers.close();
});
