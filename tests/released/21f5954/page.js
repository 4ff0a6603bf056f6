// Calls what release 21f5954 added to docs/SCRIPTING.md. The test evaluates this function in the page, with the text of shared.link.
async (link) => {
  const same = (what, actual, expected) => {
    const [is, should] = [JSON.stringify(actual), JSON.stringify(expected)];
    if (is !== should) throw new Error(`${what}: ${is}, and the release has ${should}`);
  };
  const has = (what, object, names) => same(`missing in ${what}`, names.split(" ").filter((name) => !(name in object)), []);
  const matches = (what, text, pattern) => pattern.test(text) || same(what, text.slice(0, 200), String(pattern));
  const rejects = async (what, promise) => same(`${what} rejects`, await promise.then(() => false, (why) => why instanceof Error), true);
  const PODS = `vitrine 1
kubernetes <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kv}
spec:
  serviceName: kv
  selector: {matchLabels: {app: kv}}
  template:
    metadata: {labels: {app: kv}}
    spec:
      containers: [{name: kv, image: "valkey/valkey:9"}]
END
`;

  async function play(scenario) {
    await vitrine.open(scenario);
    await vitrine.run({ forUs: 10e6 });
    await vitrine.run();
    await vitrine.ready();
  }

  matches("runScenario()", await vitrine.runScenario(link), /^[0-9a-f]{16}$/);

  await play(PODS);
  has("cluster().kubernetes", (await vitrine.cluster()).kubernetes, "machines pods workloads gaps");
  matches("kubectl()", await vitrine.kubectl("get pods"), /kv-0 +1\/1 +Running/);
  await rejects("a failed kubectl", vitrine.kubectl("get pod absent"));
  has("checkRunbook()", await vitrine.checkRunbook("kubectl exec kv-0 -- valkey-cli PING", { pace: "script", runs: 1 }), "commands needs");

  const report = await vitrine.audit({ seeds: 1, pairs: false, fixes: false, maxOutageUs: 15e6, maxLost: 500 });
  has("audit()", report, "ok verdict headline targets cells findings notTried remarks");
  same("the audit of a pod without a volume", report.ok, false);
  // The next release's script expects the default cluster in the store.
  await vitrine.reset();
  await vitrine.ready();
  return "passed";
}
