// The example in docs/TESTING.md of release d44620d.
import assert from "node:assert/strict";
import test from "node:test";
import Redis from "ioredis";
import { Vitrine } from "vitrine";

test("a key survives its master", Vitrine.test({ shards: 3, replicas: 1 }, async (cluster) => {
  const redis = new Redis.Cluster(cluster.nodes, cluster.ioredis());
  await redis.set("color", "blue");

  const owner = cluster.owner("color");
  const replica = cluster.replicaOf(owner);
  await cluster.kill(owner);
  await cluster.until(`owner color ${replica}`);

  assert.equal(await redis.get("color"), "blue");
  await cluster.heal();
  await cluster.until("whole");
  await cluster.until("lost 0");
}));
