// Mistakes in a test fail it or get a warning, and the message names their cause.
import assert from "node:assert/strict";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { createClient } from "redis";
import { Vitrine } from "vitrine";
import { captureWarnings, testFile } from "./support.mjs";

const SINGLE = { shards: 0, replicas: 0, time: "simulated" };
const quiet = (client) => client.on("error", () => {});
const messageOf = (body) => Vitrine.test(SINGLE, body)().then(() => assert.fail("the test passed"), (error) => error.message);

test("a test that is awaited or returned runs in every time mode", async () => {
  for (const time of ["real", "manual", "simulated"]) {
    await assert.rejects(async () => Vitrine.test({ ...SINGLE, time }, () => assert.fail("the body ran")), /the body ran/);
  }
});

test("a test with real time can still be called after it was awaited", async () => {
  const run = await Vitrine.test({ ...SINGLE, time: "real" }, (_, context) => context);
  assert.equal(await run("context"), "context");
});

test("an undefined invariant and a generator are refused", () => {
  assert.throws(() => Vitrine.search({}, () => {}, () => true, undefined), { name: "TypeError", message: /invariant 2 is undefined/ });
  for (const method of ["test", "search"]) assert.throws(() => Vitrine[method]({}, async function* () {}), /never run a generator/);
});

test("a body that expects a `done` callback fails, unless its caller passes one", async () => {
  assert.match(await messageOf((servers, done) => void setTimeout(done, 3000)), /no `done` callback/);
  assert.match(await messageOf(async function ({ url }, callback) { setTimeout(callback, 3000, url); }), /no `done` callback/);
  assert.equal(await Vitrine.test(SINGLE, (servers, done) => done())(() => "called"), "called");

  const vitestContext = Object.assign(() => {}, { task: {} });
  await assert.rejects(async () => Vitrine.test(SINGLE, (servers, done) => done())(vitestContext), /no `done` callback/);
});

test("an assertion after a call that nobody awaits fails the test", async () => {
  const { code, printed } = await testFile("unawaited", `
    for (const time of ["simulated", "real", "manual"]) test(time, Vitrine.test({ shards: 0, replicas: 0, time, listen: false }, async (servers) => {
      const redis = new Redis(servers.url).on("error", () => {});
      await redis.set("color", "blue");
      ["color"].forEach(async (key) => assert.equal(await redis.get(key), "red", "asserted in " + time));
    }));`);
  assert.equal(code, 1, printed);
  for (const time of ["simulated", "real", "manual"]) assert.match(printed, new RegExp(`asserted in ${time}`));
});

test("only a call that stays unanswered gets a warning", async (t) => {
  const warnings = captureWarnings(t);
  await Vitrine.test(SINGLE, ({ url }) => void new Redis(url).set("color", "blue"));
  assert.equal(warnings(), "");
  await Vitrine.test(SINGLE, ({ url }) => void new Redis(url).blpop("jobs", 0));
  assert.match(warnings(), /BLPOP was unanswered \(mistakes\.test\.mjs:\d+/);
});

test("a timer whose assertion never runs gets a warning", async (t) => {
  const warnings = captureWarnings(t);
  await Vitrine.test(SINGLE, async () => {
    clearTimeout(setTimeout(() => assert.fail("too slow"), 1000));
    setTimeout(() => {}, 1000);
    setTimeout(() => assert.ok(Date.now() > 0), 10);
    await sleep(20);
  });
  assert.equal(warnings(), "");
  await Vitrine.test(SINGLE, () => void setTimeout(() => assert.fail("never runs"), 1000));
  assert.match(warnings(), /a timer with an assertion/);
});

test("a busy loop fails the test, even if its error is caught", async () => {
  const message = await messageOf(() => {
    assert.throws(() => {
      for (const end = Date.now() + 100; Date.now() < end; );
    });
  });
  assert.match(message, /keeps reading the clock.*pause\("app/);
});

test("code that an earlier test left running cannot reach the next servers", async (t) => {
  const warnings = captureWarnings(t);
  let wake;
  await Vitrine.test(SINGLE, ({ url }) => {
    new Redis(url).set("early", 1);
    new Promise((done) => (wake = done)).then(() => new Redis(url).set("late", 1));
  });
  await Vitrine.test(SINGLE, async (servers) => {
    wake();
    await sleep(60_000);
    assert.equal(await servers.command("redis", "DBSIZE"), 0);
  });
  assert.match(warnings(), /A client of a test that has ended/);
});

test("a client that is disconnecting when its test fails cannot reach the next servers", async (t) => {
  captureWarnings(t);
  let redis;
  t.after(() => redis.disconnect());
  // ioredis rejects the call and closes its socket in the same tick, and then reconnects.
  const withoutPassword = Vitrine.test({ ...SINGLE, conf: "requirepass secret" }, ({ url }) => (redis = quiet(new Redis(url))).ping());
  await assert.rejects(withoutPassword(), /NOAUTH/);

  await Vitrine.test(SINGLE, async (servers) => {
    while (redis.status !== "connecting" && redis.status !== "ready") await sleep(10);
    await sleep(1000);
    assert.doesNotMatch(await servers.command("redis", "INFO commandstats"), /cmdstat_(hello|info)/);
  });
});

test("a client that keeps retrying after its test or search has failed lets the process exit", async () => {
  const { code, printed } = await testFile("retrying", `
    const conf = "requirepass secret";
    const monitored = { sentinels: 3, conf: conf + "\\nmasterauth secret\\nsentinel auth-pass mymaster secret", time: "simulated" };
    const ping = (client) => client.on("error", () => {}).ping();
    test("Sentinel", Vitrine.test(monitored, ({ sentinels }) => ping(new Redis({ sentinels, name: "mymaster" }))));
    test("Cluster", Vitrine.test({ replicas: 0, conf, time: "simulated" }, ({ url }) => new Promise((_, fail) => new Redis.Cluster([url]).on("error", fail))));
    test("search", Vitrine.search({ shards: 0, replicas: 0, conf }, ({ url }) => ping(new Redis(url))));
  `);
  assert.equal(code, 1, printed);
  assert.match(printed, /NOAUTH.*Failed to refresh slots cache.*NOAUTH/s);
});

test("a client that tests share reconnects, with a warning", async (t) => {
  const warnings = captureWarnings(t);
  let redis;
  const increment = Vitrine.test(SINGLE, ({ url }) => (redis ??= quiet(new Redis(url))).incr("count"));
  assert.deepEqual([await increment(), await increment()], [1, 1]);
  assert.match(warnings(), /used after its servers were closed/);
});

test("a hook can quit a client after its test", async () => {
  for (const connect of [(url) => new Redis(url), (url) => createClient({ url }).connect()]) {
    for (const tls of [false, true]) {
      let redis;
      await Vitrine.test({ ...SINGLE, tls }, async ({ url }) => (redis = await connect(url)).ping());
      assert.equal(await redis.quit(), "OK");
    }
  }
});

test("a typo is not blamed on a missing client", async () => {
  assert.doesNotMatch(await messageOf((servers) => servers.kill("master")), /GLIDE/);
  assert.match(await messageOf(() => assert.fail("no reply")), /GLIDE/);
});

test("a failed call is named by line and file", async () => {
  assert.match(await messageOf(({ url }) => new Redis(url).call("NOPE")), /last call that failed is `NOPE` at line \d+ of mistakes\.test\.mjs/);
});
