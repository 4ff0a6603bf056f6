//! What "Why?" and the diagram say in each kind of situation.

use crate::panels::stage::headline::remark;
use vitrine_protocol::model::{LaneState, TapeItem, TapeMark};
use vitrine_protocol::questions::why::{Because, Fact, Why};
use vitrine_protocol::{FromWorker, ToEngine};
use vitrine_session::engine::Engine;
use vitrine_session::memory::Memory;
use vitrine_session::testing::told;

const SIX: &str = "cluster shards 3 replicas 1 timeout 5s\nformed";
const PAIR: &str = "nodes M R\nconf R add \"replicaof 10.0.0.1 7001\"";

struct Run(Engine);

impl Run {
    /// A simulation in which the replicas have their masters' data.
    fn of(head: &str) -> Run {
        let mut run = Run(Engine::open_paused(&format!("vitrine 1\n{head}\n")).unwrap());
        run.pass(12_000);
        run
    }

    fn pass(&mut self, ms: u64) -> &mut Run {
        self.0.handle(ToEngine::RunUntil { id: 0, until_us: ms * 1000, relative: true });
        while self.0.advance(&|| 0.0, 1.0) {}
        self
    }

    fn line(&mut self, line: &str) -> &mut Run {
        self.0.handle(ToEngine::Line { id: 1, line: line.into() });
        self
    }

    /// Runs until a node finds the cluster ok or down; returns the milliseconds that it took.
    fn until_ok(&mut self, node: &str, ok: bool) -> u64 {
        let mut is_so = || self.pass(10).0.world().node(node).unwrap().cluster().unwrap().is_ok() == ok;
        (1..3000).find(|_| is_so()).expect("the state changes") * 10
    }

    #[track_caller]
    fn says(&mut self, fact: Fact, node: &str, parts: &[&str]) -> Because {
        let because = told(&mut self.0, Why { fact, node: node.into(), at_us: None }).unwrap();
        has(&because.answer, parts);
        because
    }

    fn remark(&self) -> String {
        remark(&Memory::cluster(self.0.world())).unwrap_or_default()
    }

    /// How the timeline draws a node now.
    fn lane(&self, name: &str) -> LaneState {
        let index = self.0.world().node_index(name).unwrap();
        let state = |item: &TapeItem| match *item {
            TapeItem::Lane { node, state, .. } if u32::from(node) == index => Some(state),
            _ => None,
        };
        Memory::of(self.0.world()).tape_after(0).filter_map(state).last().unwrap()
    }

    fn marks(&self) -> Vec<(Option<u16>, u64, TapeMark, String)> {
        let mark = |item: &TapeItem| match item.clone() {
            TapeItem::Mark { node, at_us, mark, text } => Some((node, at_us, mark, text)),
            TapeItem::Lane { .. } => None,
        };
        Memory::of(self.0.world()).tape_after(0).filter_map(mark).collect()
    }
}

#[track_caller]
fn has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.replace('\u{a0}', " ").contains(part), "no {part:?} in {text:?}");
    }
}

#[test]
fn cluster_down_names_the_rule_the_cause_and_the_end() {
    let mut run = Run::of(SIX);
    run.line("crash C2").line("crash A1").pass(100);
    run.says(Fact::State, "B1", &["every slot has a master", "will consider the cluster down in about"]);
    run.says(Fact::Link, "A2", &["(A1 lost power)", "`repl-timeout 60`", "A2 will be a master in about"]);
    run.until_ok("B1", false);
    let rule = "Slots 0 to 5460 have no master (A1 lost power), and `cluster-require-full-coverage yes`";
    let because = run.says(Fact::State, "B1", &[rule, "A2 can be elected in about"]);
    let direct: Vec<_> = because.causes.iter().filter(|cause| cause.depth == 1).collect();
    assert!(
        direct[0].text.contains("A1") && direct.iter().all(|cause| !cause.text.contains("C2 as failed")),
        "{direct:#?}"
    );
    let promised: f64 = because.answer.rsplit([' ', '\u{a0}']).nth(1).unwrap().parse().unwrap();
    assert!((run.until_ok("B1", true) as f64 - promised * 1000.0).abs() <= 100.0);
    let mut asked = 0;
    for (node, at_us, mark, _) in run.marks() {
        if matches!(mark, TapeMark::Ballot | TapeMark::Vote) {
            let node = run.0.world().name_of_host(node.unwrap().into()).to_owned();
            let because = told(&mut run.0, Why { fact: Fact::Vote, node, at_us: Some(at_us) }).unwrap();
            has(&because.answer, &["because A1 is flagged FAIL"]);
            asked += 1;
        }
    }
    assert_eq!(asked, 3, "A2 asks, and B1 and C1 vote");
}

#[test]
fn a_cluster_that_stays_down_says_what_it_needs() {
    let cases: [(&[&str], &[&str]); 6] = [
        (&["crash A1", "crash A2"], &["No replica can take over, so A1 must come back."]),
        (&["crash A1", "crash C1"], &["from A1 and C1", "1 of 3 masters", "TAKEOVER"]),
        (&["partition B1 | A1 C1 A2 B2 C2 for 20s"], &["1 of 3 masters", "B1 will serve again in about"]),
        (
            &["A2> CONFIG SET cluster-replica-no-failover yes", "crash A1"],
            &["`cluster-replica-no-failover yes`"],
        ),
        (&["B1> CLUSTER DELSLOTS 6000"], &["Slot 6000 has no master", "ADDSLOTS"]),
        (
            &["B1> CONFIG SET cluster-require-full-coverage no", "crash A1", "crash A2"],
            &["`cluster-require-full-coverage no`"],
        ),
    ];
    for (lines, parts) in cases {
        let mut run = Run::of(SIX);
        for line in lines {
            run.line(line).pass(10);
        }
        run.pass(12_000).says(Fact::State, "B1", parts);
    }
}

#[test]
fn a_removed_node_is_not_asked_to_come_back() {
    let mut run = Run::of(SIX);
    run.line("remove-node A2").line("remove-node A1").pass(12_000);
    run.says(Fact::State, "B1", &["from the removed A1", "ADDSLOTS"]);
    run.says(Fact::Process, "A1", &["cannot start again", "`:add-node A1`"]);
}

#[test]
fn a_role_is_explained_by_the_present_process() {
    let mut run = Run::of(SIX);
    run.line("crash A1").pass(12_000).says(
        Fact::Role,
        "A2",
        &["elected it for epoch 4 after A1 was flagged FAIL"],
    );
    run.line("start A1").pass(8000).says(Fact::Role, "A1", &["replica of A2", "now belong to A2"]);
    for (node, named) in [("A1", "nodes.conf named that master"), ("A2", "nodes.conf named no master")] {
        // A master's shutdown waits for a replica's full sync.
        let since_us = run.pass(8000).0.now_us();
        let causes = run.line(&format!("restart {node}")).pass(1500).says(Fact::Role, node, &[named]).causes;
        assert!(
            causes[0].text.contains("started") && causes.iter().all(|c| c.at_us >= since_us),
            "{causes:#?}"
        );
    }
    assert_eq!(run.says(Fact::State, "A2", &["has just started", "will serve again"]).causes, []);
    run.line("B2> CLUSTER FAILOVER TAKEOVER").pass(100).says(Fact::Role, "B2", &["without a vote"]);
    run.line("C2> CLUSTER REPLICATE $id(B2)").pass(100).says(
        Fact::Role,
        "C2",
        &["it received `CLUSTER REPLICATE`"],
    );
}

#[test]
fn suspicion_and_processes_are_explained_while_they_last() {
    let mut run = Run::of(SIX);
    run.line("cut A1 B2").pass(9000).says(
        Fact::Failing,
        "B2",
        &["A1 got no reply", "nothing gets through", "PFAIL"],
    );
    run.line("heal").line("pause B2 for 15s").pass(12_000);
    run.says(
        Fact::Failing,
        "B2",
        &["`cluster-node-timeout 5000` (B2 was paused)", "will clear the flag in about"],
    );
    run.says(Fact::Process, "B2", &["will run again in about 3 s"]);
    assert_eq!(run.pass(9000).says(Fact::Failing, "B2", &["No node suspects B2"]).causes, []);
    run.says(Fact::Process, "B2", &["has been running"]);
    run.line("kill B2").pass(10).says(Fact::Role, "B2", &["was killed", "`:start B2`"]);
}

#[test]
fn a_link_is_explained() {
    let mut run = Run::of(PAIR);
    run.says(Fact::Link, "R", &["has synced with M"]);
    run.says(Fact::Link, "M", &["has no master"]);
    run.says(Fact::State, "M", &["`cluster-enabled no`"]);
    run.says(Fact::Role, "R", &["redis.conf named that master"]);
    run.line("kill M").pass(100).says(Fact::Link, "R", &["cannot reach M (M was killed)"]);
    run.line("start M").pass(2000).says(
        Fact::Link,
        "R",
        &["`repl-diskless-sync-delay 5`", "will be up in about"],
    );
    run.line("M> CONFIG SET requirepass x").line("restart R").pass(3000).says(Fact::Link, "R", &["NOAUTH"]);
}

#[test]
fn two_masters_of_the_same_data_get_a_warning() {
    assert_eq!(Run::of("nodes cache sessions").remark(), "");
    let mut run = Run::of(PAIR);
    assert_eq!(run.remark(), "");
    assert_eq!(run.line("kill M").line("R> REPLICAOF NO ONE").pass(100).remark(), "");
    run.says(Fact::Role, "R", &["because `REPLICAOF NO ONE`"]);
    has(&run.line("start M").pass(1000).remark(), &["M and R each accept writes"]);
    assert_eq!(run.line("M> CONFIG SET min-replicas-to-write 1").pass(100).remark(), "");
}

/// Fails over to A2 and back to A1, then requests another failover on A2 `ms` after its first.
fn second_failover_after(ms: u64) -> Run {
    let mut run = Run::of(SIX);
    assert_eq!(run.line("A2> CLUSTER FAILOVER").pass(4000).remark(), "");
    assert_eq!(run.line("A1> CLUSTER FAILOVER").pass(ms - 4000).remark(), "");
    run.line("A2> CLUSTER FAILOVER");
    run
}

#[test]
fn a_slow_second_failover_is_explained_everywhere() {
    let rule = "at most one election in 20 s, even if it won the last one";
    let mut run = second_failover_after(17_650);
    has(
        &run.pass(1000).remark(),
        &["A2's failover is waiting", rule, "The next attempt can begin at 00:32.0"],
    );
    assert_eq!(Memory::cluster(run.0.world()).nodes[3].candidate, None, "its old election is not drawn");
    let on_stage = run.remark();
    run.0.release(u64::MAX);
    let in_tab = |message: &FromWorker| matches!(message, FromWorker::Terminal { tab: 4, entries, .. } if entries.iter().any(|e| e.text == on_stage));
    assert_eq!(run.0.take_out().iter().filter(|message| in_tab(message)).count(), 1);
    run.says(Fact::Role, "A2", &[rule, "in about 1.4 s"]);
    has(&run.pass(3000).remark(), &["A2's failover took 2.4 s", rule]);
    run.says(Fact::Role, "A2", &["after `CLUSTER FAILOVER`", "took 2.4 s"]);
    assert!(run.marks().iter().any(|(.., text)| text.contains("failover took")));
    assert_eq!(run.pass(10_000).remark(), "");
}

#[test]
fn other_manual_failovers_that_wait_or_fail_are_explained() {
    has(&second_failover_after(11_000).pass(6000).remark(), &["aborted after 5", "one election in 20 s"]);
    let mut run = second_failover_after(8000);
    has(&run.pass(4000).remark(), &["does not last"]);
    run.says(Fact::Role, "A2", &["is a replica of A1"]);

    let mut run = Run::of(SIX);
    run.line("A2> CLUSTER FAILOVER").pass(60).line("A1> CLUSTER FAILOVER");
    has(&run.pass(6000).remark(), &["A1's failover was aborted", "ignores the request"]);
    run.line("B1> SET c 1").line("kill B2").line("start B2").pass(3000).line("B2> CLUSTER FAILOVER");
    has(&run.pass(4000).remark(), &["B2's failover took", "`repl-diskless-sync-delay 5`"]);
}

#[test]
fn an_election_that_is_given_up_ends_on_the_tape() {
    let mut run = Run::of(SIX);
    run.line("pause B1").line("pause C1").line("A2> CLUSTER FAILOVER FORCE");
    assert_eq!(run.pass(2000).lane("A2"), LaneState::Election);
    assert_eq!(run.pass(4000).lane("A2"), LaneState::Replica);
}

#[test]
fn the_tape_shows_no_suspicion_that_nobody_has() {
    let mut run = Run::of(SIX);
    assert_eq!(run.line("crash A2").pass(12_000).lane("A2"), LaneState::Fail);
    for node in ["A1", "B1", "C1", "B2", "C2"] {
        run.line(&format!("crash {node}"));
    }
    run.pass(100).says(Fact::Failing, "A2", &["No node suspects A2"]);
    assert_eq!(run.lane("A2"), LaneState::Down);
}

#[test]
fn a_node_that_answers_reads_is_not_said_to_refuse_every_key() {
    let mut run = Run::of(SIX);
    run.line("B1> CONFIG SET cluster-allow-reads-when-down yes").pass(10);
    run.line("crash A1").line("crash C1").pass(12_000);
    run.says(Fact::State, "B1", &["refuses every write", "still serves reads"]);
}

#[test]
fn nodes_of_a_cluster_that_still_read_their_files_are_no_rivals() {
    let mut run = Run(Engine::open_paused(&format!("vitrine 1\n{SIX}\n")).unwrap());
    for _ in 0..10 {
        assert!(!run.remark().contains("each accept writes"));
        run.pass(1);
    }
}
