use super::*;
use crate::cluster_snapshot::Gatherer;
use crate::engine::testing::line;
use crate::memory::elections::ELECTIONS_MAX;
use crate::memory::elections::record::FACTS_MAX;
use crate::testing::{hash, run_to, world};
use vitrine_core::event::{Event, Opinion};
use vitrine_core::sim::sweep::RandomTest;
use vitrine_core::sim::trace::{TRACE_RECORDS_MAX, TraceClass, TraceFilter, TraceKind};
use vitrine_protocol::questions::stage::failover::{MessageKind, Moment};
use vitrine_report::NodeId;

const CLUSTER: &str = "seed 7\ncluster shards 3 replicas 1 timeout 2s";
const SERVERS: &str = "nodes A1 A2\nconf all \"port 6379\\nrepl-diskless-sync-delay 0\"\nconf A2 add \"replicaof 10.0.0.1 6379\"";

fn cluster(lines: &str, at_ms: u64) -> Engine {
    world(&format!("{CLUSTER}\n{lines}"), at_ms)
}

fn sentinels(quorum: u32, lines: &str, at_ms: u64) -> Engine {
    let sentinels =
        format!("sentinels S1 S2 S3 of mymaster quorum {quorum} down-after 2s failover-timeout 10s");
    world(&format!("{SERVERS}\n{sentinels}\n{lines}"), at_ms)
}

fn shown(engine: &Engine) -> Chart {
    Failovers::default().answer(engine).unwrap()
}

#[track_caller]
fn says(engine: &Engine, title: &str, detail: &str) -> Chart {
    let chart = shown(engine);
    let steps: Vec<&String> = chart.steps.iter().map(|step| &step.sentence).collect();
    let verdict = &chart.verdict;
    assert!(
        verdict.title.contains(title) && verdict.detail.contains(detail),
        "{verdict:?} {steps:?} {:?}",
        chart.recent
    );
    chart
}

fn count(chart: &Chart, kind: MessageKind) -> usize {
    chart.messages.iter().filter(|message| message.kind == kind).count()
}

#[test]
fn the_verdict_explains_an_outage_that_outlasts_the_failover() {
    let engine = cluster("at 15s workload shop rate 50 timeout 6s\nat 20s crash A1", 50_000);
    says(&engine, "A2 replaced A1 after", "Clients needed another ");
    assert!(!shown(&cluster("at 20s crash A1", 50_000)).verdict.detail.contains("Clients"));
}

#[test]
fn a_partition_is_described_in_words() {
    let chart = shown(&cluster("at 20s partition A1", 30_000));
    assert_eq!(chart.lanes[0].bars[0].label.long, "running (at the start: the network is partitioned)");
}

#[test]
fn a_failover_fills_in_stays_and_is_the_same_after_a_rewind() {
    let mut engine = cluster("at 20s crash A1\nat 40s start A1", 19_000);
    says(&engine, "No election yet", "CLUSTER FAILOVER");

    run_to(&mut engine, 21_500);
    let before = hash(&mut engine);
    let waiting = says(&engine, "Waiting for A1", "cluster-node-timeout 2000");
    assert_eq!(waiting.phases[0].duration_us, Some(1_500_000));
    assert_eq!(hash(&mut engine), before);

    run_to(&mut engine, 30_000);
    let done = says(&engine, "A2 replaced A1 after", "");
    assert!(done.phases.iter().all(|it| it.progress == Progress::Done && it.duration_us.is_some()));
    assert_eq!(count(&done, MessageKind::Vote), 2);
    run_to(&mut engine, 60_000);
    assert_eq!(shown(&engine), done);

    line(&mut engine, "goto 21500ms").unwrap();
    assert_eq!(shown(&engine), waiting);
    run_to(&mut engine, 30_000);
    assert_eq!(shown(&engine), done);
}

#[test]
fn a_master_that_only_replicas_remember_does_not_flood_the_history() {
    let forget = "at 30s B1> CLUSTER FORGET $id(A1)\nat 30s C1> CLUSTER FORGET $id(A1)";
    assert_eq!(shown(&cluster(&format!("at 20s blackout A1 A2\n{forget}"), 50_000)).recent.len(), 1);
}

#[test]
fn an_open_phase_shows_a_changed_setting() {
    let engine = cluster(
        "at 20s crash A1\nat 21s B1> CONFIG SET cluster-node-timeout 9000\nat 21s C1> CONFIG SET cluster-node-timeout 9000",
        25_000,
    );
    says(&engine, "Waiting for A1", "cluster-node-timeout 9000");
}

#[test]
fn a_partition_is_one_failover_although_the_minority_suspects_everyone() {
    let mut engine = cluster("at 20s partition A1 | A2 B1 B2 C1 C2", 20_100);
    says(&engine, "Waiting for A1", "");
    run_to(&mut engine, 40_000);
    assert_eq!(says(&engine, "A2 replaced A1", "").recent.len(), 1);
}

#[test]
fn a_cluster_says_why_there_is_no_failover() {
    says(&cluster("at 20s crash A1\nat 20s crash B1", 30_000), "there is no majority", "2 of 3 masters");
    says(&cluster("at 20s blackout A1 B1 C1", 30_000), "there is no majority", "2 of 3 masters");
    says(
        &cluster("at 19s blackout A2 B1 C1\nat 20s kill A1", 30_000),
        "any master: there is no majority",
        "2 of 3 masters",
    );
    says(&cluster("at 19s kill A2\nat 20s crash A1", 30_000), "there is no replica", "A2 was killed");
    says(&cluster("at 20s partition A1 A2 | B1 B2 C1 C2", 30_000), "FAIL has not reached its replica", "");
    says(&cluster("at 20s pause A1 for 1s", 30_000), "A1 came back", "cluster-node-timeout 2000");
}

#[test]
fn a_stale_replica_is_named_unless_a_question_is_open() {
    let conf = "conf all add \"cluster-replica-validity-factor 1\\nrepl-timeout 10\"";
    let mut engine = cluster(
        &format!("{conf}\nat 10s cut A1 A2\nat 60s crash A1\nat 71s A2> CLUSTER FAILOVER FORCE"),
        70_000,
    );
    let stuck = says(&engine, "its replica is stale", "cluster-replica-validity-factor 1");
    let hidden = Failovers { hides_verdict: true, selected: None }.answer(&engine).unwrap();
    assert!(!hidden.verdict.is_blocked && !format!("{hidden:?}").contains("stale"));

    run_to(&mut engine, 75_000);
    says(&engine, "A2 replaced A1", "FORCE");
    let earlier = Failovers { hides_verdict: false, selected: stuck.id }.answer(&engine).unwrap();
    assert_eq!(earlier.verdict.detail, "A2 was too stale to ask for votes.");
}

#[test]
fn two_shards_can_split_the_vote() {
    // Each candidate reaches a different voter first, and needs all three.
    let slow = "at 19s latency A2 C1 900ms\nat 19s latency B2 D1 900ms\nat 19s latency A2 B2 900ms";
    let is_split = |seed| {
        let lines = format!(
            "seed {seed}\ncluster shards 5 replicas 1 timeout 5s\n{slow}\nat 20s kill A1\nat 20s kill B1"
        );
        shown(&world(&lines, 35_000)).verdict.title.contains("the vote was split")
    };
    assert!((1..10).any(is_split));
}

#[test]
fn manual_failovers_have_their_own_phases() {
    let chart = says(&cluster("at 20s A2> CLUSTER FAILOVER", 25_000), "A2 replaced A1", "paused writes");
    assert!(chart.phases.iter().all(|it| it.duration_us.is_some()));
    assert_eq!([MessageKind::PauseRequest, MessageKind::Offset].map(|it| count(&chart, it)), [1, 1]);

    says(&cluster("at 20s A2> CLUSTER FAILOVER TAKEOVER", 25_000), "A2 replaced A1", "without a vote");
    says(&cluster("at 20s cut A1 A2\nat 20s A2> CLUSTER FAILOVER", 30_000), "was aborted", "reply from A1");
    let forced =
        says(&sentinels(2, "at 20s S1> SENTINEL FAILOVER mymaster", 40_000), "A2 replaced A1", "neither");
    assert_eq!(forced.recent.len(), 1);
    assert!(forced.verdict.title.starts_with("Manual failover: A2 replaced A1 in "), "{:?}", forced.verdict);
}

#[test]
fn sentinels_elect_a_leader_that_promotes_a_replica() {
    let mut engine = sentinels(2, "at 20s crash A1", 21_000);
    says(&engine, "Waiting for A1", "down-after-milliseconds 2000");

    run_to(&mut engine, 60_000);
    let chart = says(&engine, "A2 replaced A1", "");
    assert!(count(&chart, MessageKind::Vote) >= 1);
    assert_eq!([MessageKind::Promotion, MessageKind::Announcement].map(|it| count(&chart, it)), [1, 2]);
}

#[test]
fn sentinels_say_why_there_is_no_failover() {
    let alone = "at 15s kill S2\nat 15s kill S3\nat 20s crash A1";
    says(&sentinels(2, alone, 30_000), "there is no quorum", "the quorum is 2");
    says(&sentinels(1, alone, 30_000), "there is no majority", "2 of all 3");
    says(&sentinels(2, "at 15s kill A2\nat 20s crash A1", 40_000), "no replica can take over", "A2");
    says(&sentinels(2, "at 20s pause A1 for 1s", 30_000), "A1 came back", "");

    let slow = "at 15s latency S1 S2 800ms\nat 15s latency S1 S3 800ms\nat 15s latency S2 S3 800ms";
    says(&sentinels(1, &format!("{slow}\nat 20s kill A1"), 28_000), "the vote was split", "");
}

#[test]
fn a_master_that_stops_after_a_failed_election_gets_a_new_chart() {
    // S1 is a quorum by itself, but no majority. It asks for votes from 22 s to 32 s, and again from 42 s.
    for stop_s in [28, 37] {
        let lines = format!("at 20s partition S1 | A1 A2 S2 S3\nat {stop_s}s kill A1");
        let engine = sentinels(1, &lines, 100_000);
        let chart = says(&engine, "A2 replaced A1 after", "");
        assert_eq!(chart.recent.len(), 2);
        let wait_us = chart.phases[0].duration_us.unwrap();
        assert!((1_000_000..3_200_000).contains(&wait_us), "{wait_us}");

        let earlier = Failovers { selected: Some(chart.recent[1].id), hides_verdict: false };
        assert_eq!(earlier.answer(&engine).unwrap().verdict.title, "No failover while A1 was running.");
    }
}

#[test]
fn records_and_lanes_are_bounded() {
    let engine = sentinels(1, "at 15s kill S2\nat 15s kill S3\nat 20s crash A1", 2_000_000);
    assert_eq!(Memory::of(engine.world()).elections.all()[0].facts.len(), FACTS_MAX);
    assert!(says(&engine, "there is no majority", "").is_abridged);

    let pauses: Vec<String> = (10..30).map(|at| format!("at {at}s pause A1 for 300ms")).collect();
    assert_eq!(shown(&cluster(&pauses.join("\n"), 31_000)).recent.len(), ELECTIONS_MAX);

    let chart = says(
        &world("cluster shards 20 replicas 1 timeout 2s\nat 12s crash A1", 20_000),
        "A2 replaced A1",
        "",
    );
    assert_eq!(chart.lanes.len(), lanes::LANES_MAX);
    assert!(chart.steps.iter().any(|step| step.sentence.ends_with("it has 11 and needs 11.")));
}

/// What an event of the trace means for a failover, with its epoch.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Sign {
    Suspicion,
    Agreement,
    Request(u64),
    Vote(u64),
    Receipt,
    Leadership,
    Promotion(u64),
}

struct Traced {
    node: NodeId,
    at_us: u64,
    sign: Sign,
    /// The candidate of a vote, or the voter of a receipt.
    other: Option<NodeId>,
}

fn traced(world: &World, node: NodeId, at_us: u64, event: &Event) -> Option<Traced> {
    let found = |sign, other| Some(Traced { node, at_us, sign, other });
    match event {
        Event::Opinion { opinion: Opinion::Suspected, .. } => found(Sign::Suspicion, None),
        Event::Opinion { opinion: Opinion::Failed, .. } => found(Sign::Agreement, None),
        Event::Candidate { epoch, .. } => found(Sign::Request(*epoch), None),
        Event::Voted { epoch, candidate } => found(Sign::Vote(*epoch), world.node_of_id(candidate)),
        Event::VoteReceived { voter, .. } => found(Sign::Receipt, world.node_of_id(voter)),
        Event::Promoted { epoch } => found(Sign::Promotion(*epoch), None),
        Event::Sentinel(event) => match &*event.kind {
            "+sdown" => found(Sign::Suspicion, None),
            "+odown" => found(Sign::Agreement, None),
            "+try-failover" => found(Sign::Request(event.epoch), None),
            "+elected-leader" => found(Sign::Leadership, None),
            "+promoted-slave" => found(Sign::Promotion(event.epoch), None),
            "+vote-for-leader" => {
                let (id, epoch) = event.text.split_once(' ')?;
                let candidate =
                    world.sentinels().find(|&it| world.sentinel_view(it).is_some_and(|view| view.id == id));
                found(Sign::Vote(epoch.parse().ok()?), candidate)
            }
            _ => None,
        },
        _ => None,
    }
}

/// Compares the chart of a completed failover with the trace. Returns the number of votes compared.
fn compare(world: &World, election: &Election, trace: &[Traced], context: &str) -> usize {
    let chart = chart(world, Failovers { selected: Some(election.id), hides_verdict: false });
    let is_at = |it: &Traced, moment: Moment| it.at_us == moment.at_us && it.node == u32::from(moment.node);

    // The durations add up to the times of the events that end the phases.
    let mut end_us = election.began_us;
    for phase in chart.phases.iter().take_while(|phase| phase.duration_us.is_some()) {
        end_us += phase.duration_us.unwrap();
        let ends_phase = |it: &Traced| match &*phase.title.short {
            "Wait" => it.sign == Sign::Suspicion,
            "Agree" => it.sign == Sign::Agreement,
            "Delay" => matches!(it.sign, Sign::Request(_)),
            "Elect" => it.sign == Sign::Leadership,
            _ => matches!(it.sign, Sign::Promotion(_)),
        };
        if ["Wait", "Agree", "Delay", "Elect", "Vote", "Promote"].contains(&&*phase.title.short)
            && phase.duration_us > Some(0)
        {
            assert!(trace.iter().any(|it| it.at_us == end_us && ends_phase(it)), "{context}: {phase:?}");
        }
    }

    // Each vote that is drawn was cast.
    for vote in chart.messages.iter().filter(|it| it.kind == MessageKind::Vote) {
        let is_for_candidate = |it: &Traced| {
            matches!(it.sign, Sign::Vote(_)) && it.other.is_none_or(|node| node == u32::from(vote.to.node))
        };
        assert!(trace.iter().any(|it| is_at(it, vote.from) && is_for_candidate(it)), "{context}: {vote:?}");
        let is_received = trace.iter().any(|it| is_at(it, vote.to) && it.sign == Sign::Receipt);
        assert!(is_received || election.target.has_sentinels, "{context}: {vote:?}");
    }

    // Each vote for the winner is a step.
    let promoted_us = election.end.unwrap().at_us;
    let promotion = trace.iter().find(|it| it.at_us == promoted_us && matches!(it.sign, Sign::Promotion(_)));
    let Some(&Traced { node: winner, sign: Sign::Promotion(epoch), .. }) = promotion else {
        panic!("{context}: no promotion")
    };
    let mut compared = 0;
    for vote in trace.iter().filter(|it| it.sign == Sign::Vote(epoch) && it.other == Some(winner)) {
        let is_hidden =
            chart.hidden_nodes > 0 && chart.lanes.iter().all(|it| u32::from(it.node) != vote.node);
        if (election.began_us..=promoted_us).contains(&vote.at_us)
            && !is_hidden
            && election.trigger != Trigger::SentinelForced
        {
            let name = if vote.node == winner { "itself" } else { world.name_of_host(winner) };
            let sentence = format!("{} votes for {name} in epoch {epoch}.", world.name_of_host(vote.node));
            assert!(
                chart.steps.iter().any(|it| is_at(vote, it.moment) && it.sentence == sentence),
                "{context}: {sentence}"
            );
            compared += 1;
        }
    }
    compared
}

#[test]
fn votes_and_times_equal_the_trace_in_sweep_seeds() {
    let seeds: usize = std::env::var("VITRINE_SEEDS").map_or(30, |count| count.parse().unwrap());
    let mut in_clusters = 0;
    let mut by_sentinels = 0;
    let mut votes = 0;
    for seed in (0..seeds as u64).map(|at| at % 5 * 10_000_000 + at / 5) {
        let case = RandomTest::draw(seed, 1);
        let mut world = World::new(case.setup.clone()).unwrap();
        let classes = [TraceClass::Opinion, TraceClass::Vote, TraceClass::Role];
        world.listen_to(TRACE_RECORDS_MAX, TraceFilter::of(&classes));
        let gatherer = Gatherer::new(world.deployment());
        Memory::attach(&mut world, gatherer);
        case.play(&mut world, |world| _ = chart(world, Failovers::default()));

        let events = world.trace().records_after(0).filter_map(|record| match &record.what {
            TraceKind::Node { node, event } => traced(&world, *node, record.at_us, event),
            _ => None,
        });
        let trace: Vec<Traced> = events.collect();
        let elections = Memory::of(&world).elections.all();
        for election in elections.iter().filter(|it| it.winner().is_some()) {
            votes += compare(&world, election, &trace, &format!("seed {seed}, failover {}", election.id));
            by_sentinels += usize::from(election.target.has_sentinels);
            in_clusters += usize::from(!election.target.has_sentinels);
        }

        // No promotion is missing, unless its record was dropped.
        for promotion in trace.iter().filter(|it| matches!(it.sign, Sign::Promotion(_))) {
            let mut facts = elections.iter().flat_map(|it| &it.facts);
            let is_recorded = facts.any(|it| {
                it.at_us == promotion.at_us && matches!(it.kind, Kind::Promoted | Kind::Confirms { .. })
            });
            assert!(is_recorded || elections.len() == ELECTIONS_MAX, "seed {seed} at {} µs", promotion.at_us);
        }
    }

    println!("compared {in_clusters} failovers in clusters, {by_sentinels} by Sentinels, and {votes} votes");
    assert!(in_clusters.min(by_sentinels) >= seeds / 5 && votes >= seeds);
}

#[test]
fn the_chart_does_not_depend_on_the_log_level() {
    let charts = |level: &str| {
        let level = format!("conf all add \"loglevel {level}\"");
        [
            shown(&cluster(&format!("{level}\nat 20s crash A1"), 30_000)),
            shown(&cluster(&format!("{level}\nat 20s A2> CLUSTER FAILOVER"), 22_000)),
            shown(&cluster(&format!("{level}\nat 20s A2> CLUSTER FAILOVER TAKEOVER"), 22_000)),
        ]
    };
    assert_eq!(charts("warning"), charts("notice"));
}
