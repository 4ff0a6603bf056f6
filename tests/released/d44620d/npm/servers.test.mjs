// The options and answers of `vitrine servers` in release d44620d. VITRINE_SERVERS names the native program to test instead.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import test from "node:test";
import { CLI, freePort } from "./support.mjs";

const [program, ...first] = process.env.VITRINE_SERVERS ? [process.env.VITRINE_SERVERS] : [process.execPath, CLI, "servers"];
const LIMIT = { timeout: 60_000 };

async function start(t, ...args) {
  const child = spawn(program, [...first, ...args], { stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => child.kill());
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const next = async () => JSON.parse((await lines.next()).value);
  return { ready: await next(), line: (text) => (child.stdin.write(`${text}\n`), next()) };
}

test("a cluster takes lines on its input and by POST", LIMIT, async (t) => {
  const conf = ["--conf", "maxmemory 3mb", "--conf", "appendonly no"];
  const { ready, line } = await start(t, "--shards", "3", "--replicas", "1", "--seed", "5", "--time", "manual", ...conf);
  assert.deepEqual([ready.ready, ready.nodes.length, ready.nodes[0].name, ready.nodes[0].host], [true, 6, "A1", "127.0.0.1"]);
  const { ok, result, lost, losses } = await line("owner color");
  assert.deepEqual([ok, result, lost, losses], [true, "A1", 0, []]);
  assert.equal((await line("replica A1")).result, "A2");
  assert.match((await line("A1> CONFIG GET maxmemory")).result, /3145728/);
  const refused = await line("until role A2 master within 1s");
  assert.deepEqual([refused.ok, typeof refused.error], [false, "string"]);
  for (const text of ["kill A1", "run for 5s", "until role A2 master", "explain"]) assert.ok((await line(text)).ok, text);
  const post = (body) => fetch(ready.http, { method: "POST", body });
  assert.equal((await (await post("owner color")).json()).result, "A2");
  assert.equal((await post("until role B2 master within 1s")).status, 422);
});

test("--sentinels starts Sentinels", LIMIT, async (t) => {
  const { ready } = await start(t, "--sentinels", "3", "--time", "real");
  assert.deepEqual(ready.nodes.map(({ name }) => name), ["master", "replica1", "replica2", "S1", "S2", "S3"]);
});

test("--port sets the first port", LIMIT, async (t) => {
  const port = await freePort();
  const { ready } = await start(t, "--shards", "0", "--replicas", "0", "--port", String(port));
  assert.deepEqual(ready.nodes.map((node) => node.port), [port]);
});

test("--help and -h list the options", () => {
  for (const option of ["--help", "-h"]) assert.match(String(execFileSync(program, [...first, option])), /--shards/);
});
