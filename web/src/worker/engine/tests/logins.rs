//! A cluster with an `aclfile`: the page's buttons log in, and the terminal says how to.

use super::begin::started;
use super::files::{bring, open};
use super::rehearsal::holds;
use super::*;
use crate::panels::nodes::join::Join;
use crate::protocol::model::Logins;
use vitrine_core::sim::scenario::Scenario;
use vitrine_core::sim::setup::CONF_PATH;

const NAMED: &str =
    "user shop on >ShopSecret ~shop:* +@all -@dangerous\nuser admin on >AdminSecret ~* &* +@all\n";

/// Three masters, opened from files with named users and these rules for the default user.
fn opened(default: &str) -> Engine {
    let text = "vitrine 1\nnodes A1 B1 C1\nconf all add \"cluster-enabled yes\"\nshard A1\nshard B1\nshard C1\nformed\n\
                expect whole within 60s\nrun for 1s\n";
    let (world, outcome) = Scenario::parse(text).unwrap().run(u64::MAX).unwrap();
    assert!(outcome.is_ok(), "{outcome:?}");
    let mut files = Vec::new();
    for (node, mut image) in world.durable_images() {
        image.get_mut(CONF_PATH).unwrap().extend(b"\naclfile users.acl\n");
        image.insert("users.acl".into(), format!("user default {default}\n{NAMED}").into_bytes());
        files.extend(
            image
                .into_iter()
                .map(|(path, bytes)| (format!("{node}/{}", path.trim_start_matches("/etc/")), bytes)),
        );
    }
    let files: Vec<(&str, &[u8])> = files.iter().map(|(path, bytes)| (path.as_str(), &bytes[..])).collect();
    let mut engine = open(&mut bring(&files).0).unwrap();
    started(&mut engine);
    engine
}

#[test]
fn a_shard_joins_where_the_default_user_is_off() {
    let mut engine = opened("off");
    holds(&mut engine, "whole");
    let (cluster, logins) = (engine.state().cluster, engine.boot().logins());
    let then = Join::Shard { slots: false }.lines(&cluster, &["D1".into(), "D2".into()], &logins);
    line(&mut engine, &format!("add-node D1 like A1\nadd-node D2 like A1\n{}", then.join("\n"))).unwrap();
    holds(&mut engine, "role D2 replica");
}

#[test]
fn a_join_that_is_refused_says_what_to_do() {
    let mut engine = opened("off");
    let then = Join::Shard { slots: false }.lines(
        &engine.state().cluster,
        &["D1".into()],
        &Logins::with_password("wrong"),
    );
    line(&mut engine, &format!("add-node D1 like A1\n{}", then.join("\n").replace("60s", "1s"))).unwrap();
    pass(&mut engine, 2_000_000);
    let said = printed(&mut engine).join("\n");
    assert!(said.contains("--user NAME -a PASSWORD") && said.contains(":remove-node"), "{said}");
}

#[test]
fn the_slot_map_logs_in() {
    for default in ["off", "on >DefaultSecret ~* &* +@all"] {
        let mut engine = opened(default);
        holds(&mut engine, "whole");
        engine.handle(ToEngine::Edit { id: 1, line: "move-slots 0-1 to B1".into() });
        pass(&mut engine, 1_000_000);
        assert_eq!(engine.world().slot_move().unwrap().ended, Some(Ok(())), "{default}");
    }
}

#[test]
fn the_terminal_names_the_user_and_no_password() {
    let said = printed(&mut opened("off")).join("\n");
    assert!(said.contains("AUTH admin PASSWORD") && !said.contains("Secret"), "{said}");
}

#[test]
fn the_terminal_says_that_a_redirect_needs_a_new_login() {
    let mut engine = opened("on >DefaultSecret ~* &* +@all");
    holds(&mut engine, "whole");
    printed(&mut engine);
    let mut typed = |line: &str| {
        engine.handle(ToEngine::Type { tab: 0, line: line.into() });
        pass(&mut engine, 100_000);
        printed(&mut engine).join("\n")
    };
    assert!(!typed("GET a").contains("again"));
    typed("AUTH DefaultSecret");
    let said = typed("GET a");
    assert!(said.contains("NOAUTH") && said.contains("Type AUTH again"), "{said}");
    typed("AUTH DefaultSecret");
    assert!(typed("GET a").contains("(nil)"));
}

#[test]
fn the_operations_of_a_node_log_in() {
    use crate::panels::faults::menu::items::Todo;
    let mut engine = opened("off");
    holds(&mut engine, "whole");
    line(&mut engine, "add-node D1 like A1").unwrap();
    for (lines, then) in [
        ("A1> redis-cli --cluster add-node $addr(D1) $addr(A1)", "known D1 3"),
        ("A1> CLUSTER FORGET $id(D1)\nB1> CLUSTER FORGET $id(D1)", "known D1 1"),
    ] {
        pass(&mut engine, 1_000_000);
        let Todo::Line(lines) = Todo::Line(lines.into()).logged_in(Some(&engine.boot())) else { panic!() };
        line(&mut engine, &lines).unwrap();
        holds(&mut engine, then);
    }
}

#[test]
fn a_server_follows_with_the_user_of_the_replicas() {
    let users = format!("user default off\nuser copy on >CopySecret +psync +replconf +ping\n{NAMED}");
    let conf =
        b"port 6379\naclfile users.acl\nmasteruser copy\nmasterauth CopySecret\nrepl-diskless-sync-delay 0\n";
    let mut engine =
        open(&mut bring(&[("cache/redis.conf", conf), ("cache/users.acl", users.as_bytes())]).0).unwrap();
    started(&mut engine);
    let (cluster, logins) = (engine.state().cluster, engine.boot().logins());
    let how = Join::Replicas(cluster.nodes[0].name.clone());
    assert!(
        how.obstacle(&cluster, &logins).is_none()
            && how.obstacle(&cluster, &Logins { is_needed: true, ..Logins::default() }).is_some()
    );
    line(
        &mut engine,
        &format!("add-node new\nrun for 1s\n{}", how.lines(&cluster, &["new".into()], &logins).join("\n")),
    )
    .unwrap();
    holds(&mut engine, "link new up");
    holds(&mut engine, "config new masteruser copy");
}
