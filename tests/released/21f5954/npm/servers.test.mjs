// What release 21f5954 added to `vitrine servers`. VITRINE_SERVERS names the native program to test instead.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import test from "node:test";
import { CLI } from "../../d44620d/npm/support.mjs";

const [program, ...first] = process.env.VITRINE_SERVERS ? [process.env.VITRINE_SERVERS] : [process.execPath, CLI, "servers"];

test("--compatibility, version and wait", { timeout: 60_000 }, async (t) => {
  const child = spawn(program, [...first, "--compatibility", "redis-7.2"], { stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => child.kill());
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const next = async () => JSON.parse((await lines.next()).value);
  const line = (text) => (child.stdin.write(`${text}\n`), next());
  assert.equal((await next()).ready, true);
  assert.equal((await line("version A2")).result, "redis-7.2");
  for (const text of ["wait for 10ms", "wait until role A1 master", "restart A2 as valkey-9", "run for 2s"]) assert.ok((await line(text)).ok, text);
  assert.equal((await line("version A2")).result, "valkey-9");
});
