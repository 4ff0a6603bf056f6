//! Kubernetes manifests as input.

use crate::{folder, vitrine};

fn pod(script: &str) -> String {
    format!(
        "apiVersion: v1\nkind: Pod\nmetadata: {{name: redis}}\nspec:\n  containers:\n  - name: redis\n    image: redis\n    \
         command: [sh, -c, '{script}']\n"
    )
}

#[test]
fn a_scenario_cannot_pass_over_what_its_pods_skip() {
    let scenario = |head: &str| {
        let manifest = pod("python3 tune.py; redis-server");
        format!("vitrine 1\nkubernetes <<END\n{head}{manifest}END\nexpect process redis running within 1m\n")
    };
    let (open, accepted) = (scenario(""), scenario("# vitrine: accept gaps\n"));
    let files = folder(&[("open.vitrine", open.as_bytes()), ("accepted.vitrine", accepted.as_bytes())]);
    vitrine(&files, "run open.vitrine").expect(2, "python3");
    vitrine(&files, "run accepted.vitrine").expect(0, "1 expectation passed");
    vitrine(&files, "run accepted.vitrine --compatibility redis-8").expect(2, "versions of their images");
}

#[test]
fn a_report_has_no_password_of_a_manifest() {
    let manifest = pod("exec redis-server --requirepass Zq9secret");
    let runbook = b"redis-cli -h redis -a Zq9secret --no-auth-warning echo Zq9secret\n";
    let files = folder(&[("pod.yaml", manifest.as_bytes()), ("echo.sh", runbook)]);
    let ran = vitrine(&files, "check echo.sh --on pod.yaml --runs 1 --no-audit --format json");
    assert!(ran.stdout.contains("redis (a server)") && !ran.stdout.contains("Zq9"), "{ran:?}");
}

#[test]
fn a_missing_config_map_is_the_reason_even_beside_its_files() {
    let manifest = pod("sh /conf/start.sh") + "  volumes: [{name: conf, configMap: {name: scripts}}]\n";
    let conf = b"port 26379\nsentinel monitor shop redis-0.redis 6379 2\n";
    let files = folder(&[("k8s/pod.yaml", manifest.as_bytes()), ("k8s/sentinel.conf", conf)]);
    vitrine(&files, "audit k8s")
        .expect(2, "k8s: Cannot open k8s/pod.yaml. The Pod `redis` needs the ConfigMap `scripts`");
}

#[test]
fn a_folder_with_a_chart_says_how_to_render_it() {
    let files = folder(&[("cache/Chart.yaml", b"apiVersion: v2\nname: cache\n")]);
    vitrine(&files, "audit cache").expect(2, "Pass the output of `helm template RELEASE cache");
}
