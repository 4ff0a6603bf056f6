//! What can block or limit Redis on Kubernetes is evaluated, or prevents a pass.

use crate::discovery::{AUDIT, repository};
use crate::lint::{check, fails, passes, pod, stateful_set, web_pod};
use crate::vitrine;

fn object(api: &str, kind: &str, namespace: &str, spec: &str) -> String {
    format!(
        "apiVersion: {api}\nkind: {kind}\nmetadata: {{name: rules, namespace: {namespace}}}\nspec: {spec}\n"
    )
}

fn admitting(peer: &str) -> String {
    let spec = format!("{{podSelector: {{matchLabels: {{app: redis}}}}, ingress: [{{from: [{peer}]}}]}}");
    object("networking.k8s.io/v1", "NetworkPolicy", "shop", &spec)
}

fn by_label(label: &str) -> String {
    admitting(&format!("{{namespaceSelector: {{matchLabels: {{{label}}}}}}}"))
}

#[test]
fn a_policy_admits_only_the_namespaces_that_it_selects() {
    let (server, app) = (stateful_set(""), pod("REDIS_HOST: redis"));
    let namespace = |team| {
        format!("---\napiVersion: v1\nkind: Namespace\nmetadata: {{name: shop, labels: {{team: {team}}}}}\n")
    };

    for allowing in [by_label("kubernetes.io/metadata.name: shop"), by_label("team: a") + &namespace("a")] {
        passes(&[("db.yaml", &server), ("app.yaml", &app), ("policy.yaml", &allowing)]);
    }
    for blocking in [by_label("kubernetes.io/metadata.name: web"), by_label("team: a") + &namespace("b")] {
        fails(
            &[("db.yaml", &server), ("app.yaml", &app), ("policy.yaml", &blocking)],
            "app-address app.yaml:4",
        );
    }
    for undecided in [by_label("team: a"), admitting("{ipBlock: {cidr: 10.0.0.0/8}}")] {
        let files = [("db.yaml", &server[..]), ("app.yaml", &app), ("policy.yaml", &undecided)];
        check(&files, "--allow-missing", 2, &["uncertain-policy app.yaml:4"]);
    }
}

#[test]
fn a_replica_must_be_in_a_namespace_that_the_policy_selects() {
    let replica = stateful_set("--replicaof, redis.shop, '6379'")
        .replace("name: redis, namespace", "name: copy, namespace")
        .replace("app: redis", "app: copy")
        .replace("serviceName: redis", "serviceName: copy");
    let servers = format!("{}---\n{replica}", stateful_set(""));

    let policy = by_label("kubernetes.io/metadata.name: web");
    fails(&[("db.yaml", &servers), ("policy.yaml", &policy)], "unreachable-peer policy.yaml:4");
    check(
        &[("db.yaml", &servers), ("policy.yaml", &by_label("team: a"))],
        "",
        2,
        &["uncertain-policy policy.yaml:4"],
    );
}

#[test]
fn a_field_that_is_not_evaluated_is_named() {
    let audit =
        |rules: &str| vitrine(repository(&[("db.yaml", &stateful_set("")), ("rules.yaml", rules)]), AUDIT);
    for (api, kind, spec, field) in [
        ("v1", "ResourceQuota", "{hard: {limits.memory: 1Gi}}", "`hard.limits.memory`"),
        ("v1", "LimitRange", "{limits: [{type: Pod, max: {memory: 1Mi}}]}", "`limits.type`"),
        (
            "v1",
            "LimitRange",
            "{limits: [{type: Container, maxLimitRequestRatio: {cpu: 2}}]}",
            "`limits.maxLimitRequestRatio`",
        ),
        (
            "networking.k8s.io/v1",
            "NetworkPolicy",
            "{podSelector: {}, ingress: [{form: []}]}",
            "`ingress.form`",
        ),
        ("cilium.io/v2", "CiliumNetworkPolicy", "{endpointSelector: {}, ingress: [{}]}", "`ingress`"),
        ("security.istio.io/v1", "PeerAuthentication", "{mtls: {mode: STRICT}}", "`mtls.mode`"),
        ("security.istio.io/v1", "AuthorizationPolicy", "{}", "`rules`"),
    ] {
        audit(&object(api, kind, "shop", spec))
            .expect(2, "unknown[unevaluated-restriction]")
            .expect(2, field);
        audit(&object(api, kind, "other", spec)).expect(0, "PASSED");
    }

    for (api, kind, spec) in [
        ("v1", "LimitRange", "{limits: [{type: Container, defaultRequest: {cpu: 100m}}]}"),
        (
            "cilium.io/v2",
            "CiliumNetworkPolicy",
            "{endpointSelector: {matchLabels: {app: web}}, ingress: [{}]}",
        ),
        ("security.istio.io/v1", "PeerAuthentication", "{mtls: {mode: PERMISSIVE}}"),
    ] {
        audit(&object(api, kind, "shop", spec)).expect(0, "PASSED");
    }
}

#[test]
fn an_address_must_name_the_namespace_that_the_kustomization_sets() {
    let without_namespace = |text: String| text.replace(", namespace: shop", "");
    let audit = |namespace: &str| {
        let files = [
            ("db.yaml", without_namespace(stateful_set(""))),
            (
                "app.yaml",
                without_namespace(web_pod(&format!("REDIS_HOST: redis.{namespace}.svc.cluster.local"))),
            ),
            ("kustomization.yaml", "namespace: shop\nresources: [db.yaml, app.yaml]\n".into()),
        ];
        vitrine(repository(&files.each_ref().map(|(path, text)| (*path, &text[..]))), AUDIT)
    };
    audit("shop").expect(0, "PASSED");
    audit("other").expect(2, "unknown[uncertain-address]");
}

#[test]
fn a_folder_does_not_pass_on_the_configuration_of_a_skipped_workload() {
    let generator =
        "namePrefix: a-\nresources: [db.yaml]\nconfigMapGenerator: [{name: redis, files: [redis.conf]}]\n";
    let files = [
        ("db.yaml", &stateful_set("")[..]),
        ("kustomization.yaml", generator),
        ("redis.conf", "appendonly yes\n"),
    ];
    vitrine(repository(&files), &format!("{AUDIT} .")).expect(2, "unknown[unrendered-template]");
}

#[test]
fn egress_to_its_own_namespace_does_not_reach_dns() {
    let audit = |namespaces: &str| {
        let selector = format!("{{key: kubernetes.io/metadata.name, operator: In, values: [{namespaces}]}}");
        let spec = format!(
            "{{podSelector: {{}}, policyTypes: [Egress], egress: [{{to: [{{namespaceSelector: {{matchExpressions: [{selector}]}}}}]}}]}}"
        );
        let policy = object("networking.k8s.io/v1", "NetworkPolicy", "shop", &spec);
        let files = [
            ("db.yaml", &stateful_set("")[..]),
            ("app.yaml", &pod("REDIS_HOST: redis")),
            ("policy.yaml", &policy),
        ];
        vitrine(repository(&files), AUDIT)
    };
    audit("shop").expect(1, "blocks DNS");
    audit("shop, kube-system").expect(0, "PASSED");
}

#[test]
fn an_undecided_policy_hides_no_error() {
    let (server, app) =
        (stateful_set("--requirepass, Zq9right"), pod("REDIS_URL: 'redis://:Zq9wrong@redis'"));
    let files = [("db.yaml", &server[..]), ("app.yaml", &app), ("policy.yaml", &by_label("team: a"))];
    check(&files, "", 1, &["app-login app.yaml:4", "uncertain-policy app.yaml:4"]);
}

#[test]
fn an_overlay_is_a_gap_only_if_it_can_affect_the_servers_or_their_clients() {
    const BASE: &str = "resources: [../base]\n";
    let audit = |app: &str, overlay: &str| {
        let files = [
            ("db/db.yaml", &stateful_set("")[..]),
            ("db/kustomization.yaml", "resources: [db.yaml]\n"),
            ("base/app.yaml", app),
            ("base/kustomization.yaml", "resources: [app.yaml]\n"),
            ("moved/kustomization.yaml", "kind: Component\nnamespace: prod\n"),
            ("prod/kustomization.yaml", overlay),
        ];
        vitrine(repository(&files), &format!("{AUDIT} ."))
    };
    let (unrelated, client) = (pod("MODE: fast"), pod("REDIS_HOST: redis"));
    let moving = format!("{BASE}namespace: prod\n");

    audit(&unrelated, &moving).expect(0, "PASSED");
    audit(&client, &format!("{BASE}images: [{{name: shop, newTag: v2}}]\n")).expect(0, "PASSED");

    for (app, overlay) in [
        (&client, &moving[..]),
        (&client, "resources: [../base]\ncomponents: [../moved]\n"),
        (&unrelated, "resources: [../base, ../db]\n"),
        (&unrelated, "resources: [../base, ../absent]\n"),
        (&unrelated, "resources: ['https://example.org/more.yaml']\n"),
        (&unrelated, "resources: [../base]\nhelmCharts: [{name: store}]\n"),
        (&unrelated, "resources: [../base]\nconfigMapGenerator: [{name: app, literals: [REDIS_HOST=x]}]\n"),
    ] {
        audit(app, overlay).expect(2, "unknown[partial-setup]");
    }
}

#[test]
fn a_limit_range_in_an_unknown_namespace_matters_only_if_it_would_change_the_pod() {
    let audit = |resources: &str, bounds: &str| {
        let server = stateful_set("--maxmemory, 64mb") + &format!("        resources: {{{resources}}}\n");
        let range = object("v1", "LimitRange", "''", &format!("{{limits: [{{type: Container, {bounds}}}]}}"));
        vitrine(repository(&[("db.yaml", &server), ("rules.yaml", &range)]), AUDIT)
    };
    let (limited, default) = ("limits: {memory: 256Mi}", "default: {memory: 32Mi}");

    audit(limited, default).expect(0, "PASSED");
    audit("", default).expect(2, "do not show whether it is in the servers' namespace");
    audit(limited, "max: {memory: 32Mi}").expect(2, "may reject");
}

#[test]
fn the_advice_has_every_missing_rule_with_its_namespace() {
    let closed = |namespace| {
        let spec = "{podSelector: {}, policyTypes: [Ingress, Egress]}";
        object("networking.k8s.io/v1", "NetworkPolicy", namespace, spec)
    };
    let app = pod("REDIS_HOST: redis.shop").replace("namespace: shop", "namespace: web");
    let policies = format!("{}---\n{}", closed("shop"), closed("web"));
    vitrine(
        repository(&[("db.yaml", &stateful_set("")), ("app.yaml", &app), ("policy.yaml", &policies)]),
        AUDIT,
    )
    .expect(1, "an `ingress` rule for the connection (`rules` in the namespace `shop`)")
    .expect(1, "an `egress` rule for the connection (`rules` in the namespace `web`)")
    .expect(1, "an `egress` rule for UDP port 53 (`rules` in the namespace `web`)");
}
