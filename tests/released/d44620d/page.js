// Calls every method in docs/SCRIPTING.md of release d44620d. The test evaluates this function in the page, with the text of shared.link.
async (link) => {
  const same = (what, actual, expected) => {
    const [is, should] = [JSON.stringify(actual), JSON.stringify(expected)];
    if (is !== should) throw new Error(`${what}: ${is}, and the release has ${should}`);
  };
  const has = (what, object, names) => same(`missing in ${what}`, names.split(" ").filter((name) => !(name in object)), []);
  const matches = (what, text, pattern) => pattern.test(text) || same(what, text.slice(0, 200), String(pattern));
  const rejects = async (what, promise) => same(`${what} rejects`, await promise.then(() => false, (why) => why instanceof Error), true);
  const nowUs = async () => (await vitrine.time()).nowUs;

  async function commands() {
    await vitrine.ready();
    await vitrine.reset({ seed: 7 });
    same("ready()", typeof (await vitrine.ready()), "number");
    await vitrine.speed(2);
    const time = await vitrine.time();
    has("time()", time, "nowUs playing speed seed steps");
    same("speed and seed", [time.speed, time.seed], [2, "0x00000007"]);
    same("SET", await vitrine.command("cluster", "SET color blue"), "OK");
    same("MGET", await vitrine.command("A1", ["MGET", "color", "{color}none"]), ["blue", null]);
    same("SETBIT", await vitrine.command("cluster", "SETBIT bits 0 1"), 0);
    same("binary reply", (await vitrine.command("cluster", "GET bits")) instanceof Uint8Array, true);
    await rejects("an error reply", vitrine.command("A1", "INCR color"));
    same("WAIT", await vitrine.command("A1", "WAIT 1 0"), 1);
  }

  async function saving() {
    const report = await vitrine.checkRunbook("redis-cli -p 7001 PING", { pace: "script" });
    has("checkRunbook()", report, "ok complete verdict headline findings lines afterwards clients scenario noScenario");
    has("a runbook's line", report.lines[0], "line text state atUs replies changes clients");
    has("a runbook's clients", report.clients, "operations errors longestWaitUs lost");
    const saved = await vitrine.realServers({ address: "127.0.0.1", firstPort: 7101, password: "secret" });
    has("realServers()", saved, "zip versions remarks");
    same("the zip's signature", [...saved.zip.subarray(0, 2)], [0x50, 0x4b]);
    matches("file()", new TextDecoder().decode(await vitrine.file("A1", "cluster-node-1.conf")), /myself,master/);
    same("trace()", typeof JSON.parse((await vitrine.trace(60)).split("\n")[0]), "object");
    matches("picture()", await vitrine.picture(), /<svg/);
  }

  async function time() {
    await vitrine.pause();
    const { playing, steps } = await vitrine.time();
    await vitrine.step();
    same("pause() and step()", [playing, (await vitrine.time()).steps], [false, steps + 1]);
    const untilUs = (await nowUs()) + 1e6;
    await vitrine.run({ untilUs });
    await vitrine.run({ forUs: 1e6 });
    same("run()", await nowUs(), untilUs + 1e6);
  }

  async function failover() {
    await vitrine.line(`code app ${JSON.stringify('console.log("hello")')}`);
    await vitrine.line("code app stop");
    await vitrine.line("workload shop rate 20");
    await vitrine.line("crash A1 keeping torn");
    await vitrine.run({ forUs: 20e6 });
    await vitrine.line("partition B2 | B1 for 15s");
    const node = await vitrine.node("A2");
    has("node()", node, "name id addr process role master replicaOf keys offset lagBytes link epochConfig epochCurrent clusterOk disk candidate isolated");
    same("the new master", [node.role, node.epochConfig], ["master", 7]);
    same("nodes()", (await vitrine.nodes()).map(({ name }) => name), ["A1", "B1", "C1", "A2", "B2", "C2"]);
    const cluster = await vitrine.cluster();
    has("cluster()", cluster, "ok slotsOk slotsAssigned epoch claims beliefs groups cuts faults zones zoneLosses rivalMasters remark nodes");
    has("a fault", cluster.faults.at(-1), "text icon nodes sinceUs untilUs line undo sides");
    has("ledger()", await vitrine.ledger(), "safe atRisk lost pending cause ops p99Us");
    for (const kind of ["safe", "at-risk", "lost"]) same(`ledger("${kind}")`, Array.isArray(await vitrine.ledger(kind)), true);
  }

  async function scenarios() {
    matches("traceHash()", await vitrine.traceHash(), /^[0-9a-f]{16}$/);
    matches("scenario()", await vitrine.scenario(), /^vitrine 1\n.*crash A1/s);
    matches("scenario(true)", await vitrine.scenario(true), /#s=/);
    matches("scenario(false, true)", await vitrine.scenario(false, true), /^vitrine 1\n/);
    matches("lesson()", await vitrine.lesson(), /crash A1/);
    matches("runScenario()", await vitrine.runScenario(link), /^[0-9a-f]{16}$/);
    await rejects("a failed expectation", vitrine.runScenario("vitrine 1\nexpect role A1 replica"));
    await vitrine.open(link);
    same("open() waits", (await vitrine.time()).playing, false);
    await vitrine.run();
    same("run() resumes", (await vitrine.time()).playing, true);
  }

  for (const part of [commands, saving, time, failover, scenarios]) await part();
  // Calling it would stop the engine. Other tests do that.
  same("panicEngine", typeof vitrine.panicEngine, "function");
  return "passed";
}
