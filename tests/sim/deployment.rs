//! A deployment and its stored form.

use vitrine_core::sim::model::{Deployment, Gap, GapKind, Platform, Restored, Storage};
use vitrine_core::sim::{Scenario, Setup};
use vitrine_core::version::Version;

pub fn released_setups() -> impl Iterator<Item = Setup> {
    [
        "comments",
        "cost-model-1",
        "every-start",
        "gaps-and-labels",
        "kubernetes",
        "machines",
        "sentinel",
        "versions",
    ]
    .into_iter()
    .map(|name| {
        let path = format!("{}/tests/stored/21f5954/runs/{name}.vitrine", env!("CARGO_MANIFEST_DIR"));
        Scenario::parse(&std::fs::read_to_string(path).unwrap()).unwrap().setup
    })
}

#[test]
fn an_unchanged_deployment_keeps_its_bytes() {
    for setup in released_setups() {
        let again = Deployment::of(&setup).to_setup();
        assert_eq!(again, setup);
    }
}

#[test]
fn a_changed_deployment_keeps_its_other_fields() {
    for setup in released_setups() {
        let mut changed = Deployment::of(&setup);
        changed.nodes.iter_mut().for_each(|node| node.release = Some("Redis 5.0".into()));
        changed.gaps.open.push(Gap::new(GapKind::Rejected, "Line 99."));
        let again = Deployment::of(&changed.to_setup());
        assert_eq!((again.platform, again.accepts_gaps), (changed.platform, changed.accepts_gaps));
        assert!(changed.gaps.open.iter().all(|gap| again.gaps.open.contains(gap)));
        assert_eq!(again.gaps.has_guessed_settings, changed.gaps.has_guessed_settings);
        for (a, b) in again.nodes.into_iter().zip(changed.nodes) {
            // A comment needs a line end before it.
            assert!(a.conf.lines().eq(b.conf.lines()));
            assert!(b.restored.iter().all(|it| a.restored.contains(it)));
            assert_eq!(
                (a.program, a.version, a.release, a.machine, a.container),
                (b.program, b.version, b.release, b.machine, b.container)
            );
        }
    }
}

#[test]
fn a_world_has_the_comments_of_first_and_added_nodes_as_fields() {
    let text = "vitrine 1\nversion redis-8\nnodes one\nconf one <<END\nport 7001\n# mine\n# Compose image: redis:7.4\n\
        # Container configuration: volume /data/redis.conf\n# vitrine: at every start: this file\nEND\n\
        add-node two as valkey-9 conf \"port 7002\\n# vitrine: gap: No file.\"\nremove-node two\n";
    let (world, outcome) = Scenario::parse(text).unwrap().run(100_000).unwrap();
    assert!(outcome.is_ok(), "{outcome:?}");
    let Deployment { nodes, platform, gaps, .. } = world.deployment();
    assert_eq!((&*nodes[0].conf, platform), ("port 7001\n# mine\n", &Platform::Compose));
    assert_eq!(nodes[0].container.conf.as_ref().unwrap().storage, Storage::Volume);
    assert_eq!(nodes[0].restored, [Restored::WholeFile]);
    assert_eq!([nodes[0].version, nodes[1].version], [Version::Redis8, Version::Valkey9].map(Some));
    assert_eq!(gaps.open, [Gap::omitted("No file.")]);
}
