// How long a test waits for its servers. After `cargo xtask package`: node tests/package/speed.mjs
import { Vitrine } from "../../package/esm/node.js";

const rounds = 10;
const medians = new Map();

async function measure(what, work) {
  const begin = performance.now();
  const result = await work();
  medians.set(what, [...(medians.get(what) ?? []), performance.now() - begin]);
  return result;
}

await measure("the module is loaded", () => Vitrine.load());
for (let round = 0; round < rounds; round++) {
  const cluster = await measure(round === 0 ? "the first cluster of six is ready" : "another one is ready", () => Vitrine.cluster({ seed: round }));
  await measure("its master fails, and the replica takes over", async () => {
    await cluster.crash("A1");
    await cluster.until("role A2 master");
  });
  await cluster.close();
}
const idle = { connected() {}, received() {}, ended() {} };
for (const [kind, time] of [["server", "24h"], ["cluster", "1h"]]) {
  const servers = await Vitrine[kind]({ time: "manual" });
  servers.connect(servers.nodes[0].name, idle);
  await measure(`${time} of a ${kind} with an idle client`, () => servers.run(time));
  await servers.close();
}
for (const [what, times] of medians) {
  const median = times.sort((a, b) => a - b)[times.length >> 1];
  console.log(`${what.padEnd(48)}${median.toFixed(0).padStart(5)} ms`);
}
