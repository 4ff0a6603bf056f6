//! What docs/TESTING.md added for Rust, and a link in the format of the release.

use redis::Commands;
use std::error::Error;
use std::time::Duration;
use vitrine_core::sim::Scenario;
use vitrine_core::sim::testbed::{Options, Servers, Shape};
use vitrine_core::version::Version;

#[test]
fn a_key_survives_its_master_on_another_version() -> Result<(), Box<dyn Error>> {
    let cluster = Servers::new(&Options::new(Shape::of(3, 1)).with_version(Version::Valkey9))?;
    let mut redis = cluster.connect();
    let _: () = redis.set("color", "blue")?;
    let owner = cluster.owner("color")?;
    let replica = cluster.replica_of(&owner)?;
    cluster.line(&format!("kill {owner}"))?;
    cluster.until(&format!("owner color {replica}"))?;
    cluster.until("cluster ok")?;
    assert_eq!(redis.get("color"), Ok("blue".to_owned()));
    cluster.until("lost 0")?;
    cluster.until(&format!("version {replica} valkey-9"))?;
    Ok(())
}

#[test]
fn timeouts_and_sleep_take_virtual_time() -> Result<(), Box<dyn Error>> {
    let server = Servers::new(&Options::new(Shape::Single))?;
    let mut redis = server.connect().with_response_timeout(Duration::from_secs(2));
    let start = server.now();
    assert!(redis.blpop::<_, ()>("jobs", 0.0).unwrap_err().is_timeout());
    server.sleep(Duration::from_secs(3));
    assert_eq!((server.now() - start).as_secs(), 5);
    Ok(())
}

#[test]
fn a_link_replays_its_run() {
    let link = include_str!("../../../released/21f5954/shared.link");
    let (world, outcome) = Scenario::from_link(link.trim()).unwrap().scenario.run(1_000_000).unwrap();
    assert!(outcome.is_ok(), "{outcome:?}");
    assert_eq!(world.hash(), 0x439503bde6de1b95);
}
