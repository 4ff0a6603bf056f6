//! The stage in words: its headline, and what a screen reader says of it.

use super::Props;
use vitrine_collections::OrdSet;
use vitrine_protocol::model::{Cluster, NodeIndex, Phase, Process, SLOTS, Watchers};
use vitrine_protocol::shared::join_names::spell;
use vitrine_protocol::shared::words;

/// The headline: what the cluster as a whole is like, a remark, and whether it is bad news.
pub fn headline(props: &Props) -> (String, String, bool) {
    let c = &props.cluster;
    let nodes = words::count(c.present().count(), "node", "nodes");
    if props.stopped.is_some() {
        return ("The engine stopped".into(), String::new(), true);
    }
    if let Phase::Starting { what } = &props.phase {
        return (what.clone(), String::new(), false);
    }
    let down = c.present().filter(|(_, n)| !n.process.is_up() && n.process != Process::Paused).count();
    let paused = c.nodes.iter().filter(|n| n.process == Process::Paused).count();
    let mut aside = vec![nodes];
    if down > 0 {
        aside.push(format!("{down} down"));
    }
    if paused > 0 {
        aside.push(format!("{paused} paused"));
    }
    if !c.rival_masters.is_empty() {
        return (format!("{} masters accept writes", c.rival_masters.len()), aside.join(", "), true);
    }
    if c.groups.len() > 1 {
        let sizes: Vec<String> = c.groups.iter().map(|g| words::count(g.len(), "node", "nodes")).collect();
        return ("Network partition".into(), sizes.join(" and "), true);
    }
    if c.has_sentinels() {
        let watched = super::sentinel::words::headline(c);
        if c.is_outside() {
            return watched;
        }
        aside = vec![watched.0];
    } else if down == 0 && paused == 0 && !c.is_outside() {
        let shards = c.claims.iter().filter(|k| k.accepted).map(|k| k.node).collect::<OrdSet<_>>();
        aside.push(words::count(shards.len(), "shard", "shards"));
    }
    if c.is_outside() {
        let text = match c.nodes.iter().filter(|n| n.master && n.process.is_up()).count() {
            masters @ 2.. => format!("No cluster: {masters} separate masters"),
            _ if !c.present().any(|(_, n)| n.is_replica()) => "No cluster".into(),
            0 => "No cluster: replicas without a master".into(),
            _ => "No cluster: a master and its replicas".into(),
        };
        return (text, aside.join(", "), down > 0);
    }
    let served = c.slots_served();
    if served < SLOTS {
        let gone = u64::from(SLOTS - served);
        let text = if c.ok { "unserved" } else { "unserved: cluster down" };
        if down + paused > 0 && c.beliefs.doubts().next().is_none() {
            aside.push("not detected yet".to_owned());
        }
        return (format!("{} {text}", words::amount(gone, "slot", "slots")), aside.join(", "), true);
    }
    if !c.ok {
        return ("Cluster down".into(), aside.join(", "), true);
    }
    ("Cluster ok".into(), aside.join(", "), false)
}

/// The news in everyday words, for a stage without numbers, and whether it is bad. There is none while all is well.
pub fn news(c: &Cluster) -> Option<(String, bool)> {
    let Some(fault) = c.faults.iter().max_by_key(|fault| fault.since_us) else {
        return (!c.ok && c.slots_assigned > 0).then(|| ("The cluster is down".to_owned(), true));
    };
    let heir = |&node: &NodeIndex| {
        let old = c.nodes.get(usize::from(node)).filter(|old| old.master)?;
        if c.is_with_sentinels(old) {
            let all = Watchers::of(c).filter(|all| all.first.1.config_epoch > 0)?;
            return all.first.1.master.filter(|&new| new != node).map(|new| &c.nodes[usize::from(new)]);
        }
        let others = c.claims.iter().filter(|claim| claim.accepted && claim.served && claim.node != node);
        others.map(|claim| &c.nodes[usize::from(claim.node)]).find(|new| new.shard == old.shard)
    };
    let dark: Vec<String> =
        c.nodes.iter().filter(|n| n.process == Process::Crashed).map(|n| n.name.clone()).collect();
    Some(match fault.nodes.iter().find_map(heir) {
        Some(heir) => (format!("{} has taken over", heir.name), false),
        None if dark.len() > 1 && fault.text.contains(" lost power") => {
            let who =
                if dark.len() > 3 { words::count(dark.len(), "server", "servers") } else { spell(&dark) };
            (format!("{who} lost power"), true)
        }
        // What follows a semicolon is for those who know more.
        None => (fault.text.split(';').next()?.to_owned(), true),
    })
}

/// Returns a headline that begins with the number of lost writes.
pub fn with_losses(said: Option<(String, String, bool)>, lost: u64) -> (String, String, bool) {
    let lost = format!("{} lost", words::amount(lost, "write", "writes"));
    match said {
        Some((headline, aside, _)) => (format!("{lost} · {headline}"), aside, true),
        None => (lost, String::new(), true),
    }
}

/// What the drawing cannot show, for the lower edge of the stage. Commands stand between backticks.
pub fn remark(c: &Cluster) -> Option<String> {
    if c.rival_masters.is_empty() {
        return c.remark.clone();
    }
    let names: Vec<String> = c.rival_masters.iter().map(|&n| c.nodes[usize::from(n)].name.clone()).collect();
    if c.has_sentinels() {
        return Some(format!(
            "Split brain: {} each accept writes. Neither receives the other's writes.",
            spell(&names)
        ));
    }
    Some(format!(
        "Split brain: {} each accept writes, and outside a cluster nothing prevents it. `REPLICAOF` ends \
         it, discarding data that only the new replica has.",
        spell(&names)
    ))
}

/// The stage in one sentence, for a screen reader.
pub fn spoken_summary(what: &str, c: &Cluster) -> String {
    let masters = c.present().filter(|(_, n)| n.master).count();
    let down: Vec<&str> =
        c.present().filter(|(_, n)| !n.process.is_up()).map(|(_, n)| n.name.as_str()).collect();
    let down = if down.is_empty() { String::new() } else { format!(" Down: {}.", down.join(", ")) };
    format!(
        "{what}: {}, {}, {} of {} slots served.{down}",
        words::amount(c.present().count() as u64, "node", "nodes"),
        words::amount(masters as u64, "master", "masters"),
        words::thousands(c.slots_served().into()),
        words::thousands(SLOTS.into())
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_news_is_the_fault_and_then_who_has_taken_over() {
        use vitrine_session::testing::{formed, typed};
        let mut engine = formed();
        let mut after = |lines: &[&str]| {
            typed(&mut engine, lines);
            news(&vitrine_session::memory::Memory::cluster(engine.world()))
        };
        assert_eq!(after(&["PING"; 140]), None);
        assert_eq!(after(&[":crash A1"]), Some(("A1 lost power".into(), true)));
        assert_eq!(after(&["PING"; 240]), Some(("A2 has taken over".into(), false)));
    }

    #[test]
    fn one_node_is_spoken_of_in_the_singular() {
        let mut c = Cluster::six();
        c.nodes.truncate(1);
        c.claims.truncate(1);
        let spoken = spoken_summary("Ring", &c);
        assert!(spoken.starts_with("Ring: 1 node, 1 master, "), "{spoken}");
    }

    #[test]
    fn the_news_of_a_blackout_names_each_server() {
        use vitrine_session::testing::{formed, typed};
        let mut engine = formed();
        typed(&mut engine, &[":blackout A1 B1"]);
        let said = news(&vitrine_session::memory::Memory::cluster(engine.world()));
        assert_eq!(said, Some(("A1 and B1 lost power".into(), true)));
    }
}
