//! The examples of the crate's front page and of docs/SCENARIO.md.

#[test]
fn the_front_page_example() -> Result<(), String> {
    use vitrine_core::sim::testbed::{Options, Shape, Testbed};

    let mut cluster = Testbed::new(&Options::new(Shape::Cluster { shards: 3, replicas: 1 }))?;
    cluster.command(None, &["SET", "color", "blue"])?;
    cluster.line("crash B1")?; // any line of docs/SCENARIO.md
    cluster.until("role B2 master")?; // some seconds for the cluster, and milliseconds for the test
    assert_eq!(cluster.command(None, &["GET", "color"])?.as_bytes(), Some(&b"blue"[..]));
    Ok(())
}

#[test]
fn the_scenario_example() {
    use vitrine_core::sim::Scenario;

    let text = r#"vitrine 1
expect formed within 30s
cluster> SET color blue
after 2s crash A1
expect role A2 master within 15s
A2> GET color
expect reply "\"blue\""
"#;
    let (world, outcome) = Scenario::parse(text).unwrap().run(10_000_000).unwrap();
    assert!(outcome.is_ok(), "{outcome:?}");
    assert!(world.now_us() > 2_000_000);
}
