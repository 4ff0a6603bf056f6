//! Situations and their headlines, written as `[alarm] rest | cause`. A `*` stands for any text.

use super::*;
use crate::storage::records::Stored;
use crate::testing::text_of;
use vitrine_protocol::lesson::text::Lesson;
use vitrine_protocol::lesson::{Learn, LessonState};
use vitrine_protocol::questions::fault_summary::SpanKind;

/// After its lines, a setup has this headline.
struct Situation {
    setup: &'static str,
    /// Separated by semicolons. `reload` restores the servers from their files, as the browser does.
    lines: &'static str,
    headline: &'static str,
}

/// At the end of a step, counted from 1, a lesson has this headline.
struct LessonStep {
    lesson: &'static str,
    step: u32,
    headline: &'static str,
}

const MASTERS: &str = "cluster shards 3 replicas 0 timeout 2s\nformed";
const DURABLE: &str = "cluster shards 3 replicas 1 timeout 2s\nformed\nconf all add \"appendonly yes\"";

const SITUATIONS: &[Situation] = &[
    Situation {
        setup: CLUSTER,
        lines: "cut A1 A2; A1> SET color 1; run for 100ms; crash A1; run for 9s; heal; run for 12s; B1> SET name 1 PX 100; run for 3s",
        headline: "The key name expired on B1. | *",
    },
    // An older loss stays on the time bar.
    Situation {
        setup: CLUSTER,
        lines: "cut A1 A2; A1> SET color 1; crash A1; run for 12s; heal; run for 20s; B1> GET color",
        headline: "MOVED: B1 redirected GET to A2. | *",
    },
    Situation {
        setup: CLUSTER,
        lines: "cut A1 A2; A1> SET color 1; crash A1; run for 12s; heal; run for 20s; kill B2",
        headline: "B2 was killed. | *",
    },
    Situation {
        setup: CLUSTER,
        lines: "workload shop rate 50 reads 0%; run for 1s; partition A1 | A2 B1 B2 C1 C2 for 8s; run for 20s; \
                kill B2; run for 5s",
        headline: "No request failed. No write was lost this time. | B2 was killed. *",
    },
    // A loss that follows the last command is not hidden by a notice.
    Situation {
        setup: PAIR,
        lines: "A2> REPLICAOF NO ONE; kill A2 for 1s; run for 9s; A2> REPLICAOF NO ONE; A2> SET a 1; A1> SET b 1 EX 8; \
                A2> REPLICAOF 10.0.0.1 7001; run for 9s",
        headline: "[1 acknowledged write is lost.]*",
    },
    // A whole shard has failed.
    Situation {
        setup: DURABLE,
        lines: "workload shop rate 200 reads 0%; crash A1; run for 12500ms; crash A2; run for 9s",
        headline: "[* lost.] The cluster is down. | A2 lost power. * With cluster-require-full-coverage yes, *",
    },
    Situation {
        setup: MASTERS,
        lines: "each> CONFIG SET cluster-require-full-coverage no; workload shop rate 200 reads 100%; crash A1; run for 9s",
        headline: "[A1's shard is unavailable.] * | * All clients wait for that shard, so the others get no requests.",
    },
    // A subscriber loses its connection.
    Situation { setup: SINGLE, lines: "reset A1 *", headline: "A1's connections were reset. | *" },
    Situation {
        setup: SINGLE,
        lines: "reset A1 *; A1> PUBLISH news one",
        headline: "PUBLISH reached no subscriber on A1. | Redis does not store messages, *",
    },
    Situation {
        setup: CLUSTER,
        lines: "B1> SUBSCRIBE news; A1> PUBLISH news one",
        headline: "No load is running. |",
    },
    // A TTL runs out while its server is down.
    Situation {
        setup: SINGLE,
        lines: "A1> SET a 1 EX 5; run for 2s; kill A1; run for 9s; start A1; run for 2s",
        headline: "The key a expired while A1 was down. | *",
    },
    Situation {
        setup: "nodes A1",
        lines: "A1> SET a 1 EX 5; A1> SAVE; kill A1; run for 9s; start A1; run for 2s",
        headline: "The key a expired while A1 was down. | *",
    },
    Situation {
        setup: "nodes A1",
        lines: "A1> SET a 1 EX 5; kill A1; run for 9s; start A1; run for 2s",
        headline: "*A1 restarted empty. | *",
    },
    Situation {
        setup: SINGLE,
        lines: "A1> SET a 1 EX 5; kill A1 for 1s; run for 9s",
        headline: "The key a expired on A1. | *",
    },
    Situation {
        setup: "nodes A1",
        lines: "A1> SET a 1 EX 5; A1> SET b 1; kill A1 for 9s; run for 11s",
        headline: "[* lost.] A1 restarted empty. | *",
    },
    Situation {
        setup: PAIR,
        lines: "A1> CONFIG SET min-replicas-to-write 1 min-replicas-max-lag 1; partition A2; run for 4s; A1> SET a 1",
        headline: "[A1 refuses writes: NOREPLICAS.] | * respond: the network is partitioned.",
    },
    Situation {
        setup: CLUSTER,
        lines: "workload shop rate 50 reads 0%; run for 1s",
        headline: "No errors. * writes acknowledged. |",
    },
    Situation {
        setup: CLUSTER,
        lines: "crash A1",
        headline: "[A1's shard is unavailable.] | A1 lost power.",
    },
    // Nobody votes in a takeover.
    Situation {
        setup: CLUSTER,
        lines: "crash A1; A2> CLUSTER FAILOVER TAKEOVER; run for 9s",
        headline: "A1 lost power. A2 took over. | No load is running.",
    },
    Situation {
        setup: CLUSTER,
        lines: "crash A2; run for 4s",
        headline: "A2 lost power. | No load is running.",
    },
    Situation {
        setup: CLUSTER,
        lines: "blackout",
        headline: "[The cluster is down.] | All 6 nodes lost power.",
    },
    Situation {
        setup: CLUSTER,
        lines: "blackout A1 B1; run for 6s",
        headline: "[The cluster is down.] | A1 and B1 lost power. * no majority. Clients get CLUSTERDOWN.",
    },
    Situation {
        setup: MASTERS,
        lines: "each> CONFIG SET cluster-require-full-coverage no; kill A1; run for 6s",
        headline: "[A1's shard is unavailable.] | A1 was killed. No failover of A1: there is no replica.",
    },
    Situation {
        setup: CLUSTER,
        lines: "partition A1; A2> CLUSTER FAILOVER TAKEOVER; run for 1s",
        headline: "[Split brain: A1 and A2 both accept writes.] | The network is partitioned. A2 took over.*",
    },
    Situation {
        setup: CLUSTER,
        lines: "workload shop rate 50 reads 0%; run for 1s; latency A1 A2 200ms; run for 2s",
        headline: "A2 lags behind A1. | *",
    },
    Situation {
        setup: CLUSTER,
        lines: "workload shop rate 50 reads 0%; run for 1s; cut A1 A2; run for 1s",
        headline: "[Acknowledged writes are at risk.] | *",
    },
    Situation {
        setup: CLUSTER,
        lines: "B1> GET color",
        headline: "MOVED: B1 redirected GET to A1. | The key's hash slot belongs to A1.",
    },
    Situation {
        setup: SENTINELS,
        lines: "blackout A1 S1 S2; run for 7s",
        headline: "[A1 is down.] | A1, S1 and S2 lost power. No failover of A1: there is no quorum.",
    },
    Situation {
        setup: PAIR,
        lines: "A2> SET a 1; run for 5s",
        headline: "[A2 refuses writes: READONLY.] | A2 is a replica. Writes must go to its master, A1.",
    },
    Situation {
        setup: PAIR,
        lines: "A2> SET a 1; A1> SET a 1; run for 3s",
        headline: "No load is running. |",
    },
    Situation {
        setup: SINGLE,
        lines: "A1> CONFIG SET min-replicas-to-write 1; A1> SET a 1",
        headline: "[A1 refuses writes: NOREPLICAS.] | A1 has min-replicas-to-write 1, and too few *",
    },
    Situation {
        setup: SINGLE,
        lines: "A1> CONFIG SET maxmemory 1; A1> SET a 1",
        headline: "[A1 refuses writes: OOM.] | A1 has reached maxmemory *",
    },
    Situation {
        setup: SINGLE,
        lines: "A1> CONFIG SET maxmemory 1; A1> SET a 1; A1> CONFIG SET maxmemory 0",
        headline: "No load is running. |",
    },
    Situation {
        setup: SINGLE,
        lines: "crash A1; start A1; run for 1s; workload shop rate 50 reads 0%; run for 1s; \
                A1> CONFIG SET maxmemory 1; run for 2s",
        headline: "[A1 refuses writes: OOM.] * errors. | A1 has reached maxmemory * evicts no keys.",
    },
    Situation {
        setup: SINGLE,
        lines: "crash A1; start A1; run for 1s; workload shop rate 50 reads 0%; run for 1s; \
                A1> CONFIG SET maxmemory 1; run for 2s; A1> CONFIG SET maxmemory 0; run for 2s",
        headline: "Requests are served normally again. | Earlier: * errors. The first error was “OOM”.",
    },
    Situation {
        setup: SINGLE,
        lines: "A1> MSET a 1 b 2; A1> CONFIG SET maxmemory-policy allkeys-lru maxmemory 1",
        headline: "A1 evicted 2 keys. | * allkeys-lru deletes the least recently used keys to make room.",
    },
    Situation {
        setup: SINGLE,
        lines: "A1> SET a 1 EX 1; run for 2s",
        headline: "The key a expired on A1. | *",
    },
    Situation {
        setup: SINGLE,
        lines: "clock-jump A1 +1h; A1> SET a 1 EX 1; run for 2s",
        headline: "The key a expired on A1. | Redis deletes a key when its TTL runs out.",
    },
    Situation {
        setup: "nodes A1\nconf A1 add \"enable-debug-command yes\"",
        lines: "workload shop rate 50 reads 0%; run for 1s; A1> DEBUG SLEEP 1; run for 3s",
        headline: "[DEBUG SLEEP blocked A1 for 1.0 s.] *",
    },
    Situation {
        setup: SINGLE,
        lines: "A1> CONFIG SET hz 20; restart A1; run for 2s",
        headline: "A1's restart reset hz to 10. | *",
    },
    Situation {
        setup: "nodes A1\nconf A1 add \"masterauth one\"",
        lines: "A1> CONFIG SET masterauth two; restart A1; run for 2s",
        headline: "A1's restart reset masterauth. | *",
    },
    Situation {
        setup: "nodes A1",
        lines: "A1> SET a 1; kill A1 for 1s; run for 2s",
        headline: "[1 acknowledged write is lost.] A1 restarted empty. | *",
    },
    Situation {
        setup: "nodes A1\nconf A1 add \"masterauth one\"",
        lines: "A1> CONFIG SET masterauth two; A1> CONFIG SET masteraut* x; restart A1; run for 2s",
        headline: "A1 is running again, and loaded 0 keys. | A1 was restarted. *",
    },
    Situation {
        setup: PAIR,
        lines: "restart A2 conf \"requirepass one two\"; run for 2s",
        headline: "[A2 refused to start.] | * logged: wrong number of arguments.",
    },
    Situation {
        setup: SINGLE,
        lines: "upload A1 acl text \"user ann on +secret\"; restart A1 conf \"aclfile acl\"; run for 2s",
        headline: "[A1 is down.] | * Error in applying operation.",
    },
    Situation {
        setup: PAIR,
        lines: "workload shop rate 50 reads 0%; kill A2; run for 2s; A1> ACL SETUSER default -set; run for 2s",
        headline: "[* errors.] | The first error was “NOPERM”.",
    },
    Situation {
        setup: PAIR,
        lines: "workload shop rate 50 reads 0%; A2> CONFIG SET masterauth one; kill A1 for 2s; run for 9s",
        headline: "[*] A2 cannot sync with A1. | The sync fails because *",
    },
    Situation {
        setup: SINGLE,
        lines: "A1> CONFIG SET maxclients 3; workload shop rate 50 reads 0%; run for 3s",
        headline: "[A1 refuses new connections.]* | A1 has reached maxclients (3).",
    },
    Situation {
        setup: PAIR,
        lines: "remove-node A1; run for 2s",
        headline: "[A1 is down.] | A1 was removed.",
    },
    Situation {
        setup: PAIR,
        lines: "A2> REPLICAOF NO ONE; remove-node A1; run for 2s",
        headline: "A1 was removed. | *",
    },
    Situation {
        setup: SENTINELS,
        lines: "workload shop rate 50 reads 0%; kill S1; kill S2; run for 2s",
        headline: "Too few Sentinels are left for a failover. | S1 and S2 have stopped. *",
    },
    Situation {
        setup: SENTINELS,
        lines: "blackout A1 A2; start A2; run for 2s",
        headline: "[A1 is down.] | A1 lost power. A2 had not synced since its restart.",
    },
    Situation {
        setup: "nodes A1\nversion redis-7.2\nconf A1 add \"appendonly yes\"",
        lines: "fsync-lies A1; A1> SET a 1; A1> WAITAOF 1 0 0; run for 2s",
        headline: "WAITAOF confirmed * | A1's disk only pretends to fsync, *",
    },
    Situation {
        setup: PAIR,
        lines: "A1> SET a 1 EX 600; clock-jump A2 +1h",
        headline: "A2 treats a as expired. | A2's clock is ahead of A1's, *",
    },
    Situation {
        setup: "nodes A1",
        lines: "kill A1; upload A1 dump.rdb keys \"9 string\"; delete-file A1 dump.rdb; start A1; run for 1s",
        headline: "A1 is running again, and loaded 0 keys. | A1 was killed. *",
    },
    Situation {
        setup: "nodes A1 A2\nconf A2 add \"replicaof 10.0.0.1 7001\"",
        lines: "kill A2; upload A2 dump.rdb keys \"9 string\"; start A2; run for 9s",
        headline: "The fault is over. | A2 was killed. *",
    },
    Situation {
        setup: MASTERS,
        lines: "each> CONFIG SET cluster-allow-reads-when-down yes; kill A1; run for 6s",
        headline: "[The cluster is down.] | * Writes get CLUSTERDOWN, but * still serve reads.",
    },
    Situation {
        setup: SINGLE,
        lines: "A1> SET a 1 EX 99; A1> CONFIG SET maxmemory-policy volatile-lru maxmemory 1",
        headline: "A1 evicted 1 key. | * keys with a TTL to make room.",
    },
    Situation {
        setup: "nodes A1\nhost A1 memory 16MB",
        lines: "workload shop rate 50 reads 0% values 256KiB; run for 3s",
        headline: "[* lost.] A1 is down. | A1 *. A1 had its data only in memory *",
    },
    // After a reload.
    Situation {
        setup: CLUSTER,
        lines: "reload; run for 9s; blackout A1 B1; run for 6s",
        headline: "[The cluster is down.] | A1 and B1 lost power. *",
    },
    Situation {
        setup: CLUSTER,
        lines: "reload; run for 9s; partition A1; A2> CLUSTER FAILOVER TAKEOVER; run for 1s",
        headline: "[Split brain: A1 and A2 both accept writes.] | *",
    },
    Situation {
        setup: CLUSTER,
        lines: "A2> CLUSTER FAILOVER; run for 40s; reload; run for 9s; partition A2; A1> CLUSTER FAILOVER TAKEOVER; run for 1s",
        headline: "[Split brain: A2 and A1 both accept writes.] | *",
    },
    Situation {
        setup: MASTERS,
        lines: "kill A1; wipe A1; reload; run for 12s",
        headline: "[5,461 slots are unserved.] | No running node has the ID that owns 5,461 slots.",
    },
    Situation {
        setup: MASTERS,
        lines: "each> CLUSTER DELSLOTS 0; run for 40s; reload; run for 12s",
        headline: "[The cluster is down.] | 1 slot has no master. *",
    },
    Situation {
        setup: SENTINELS,
        lines: "kill A1; run for 9s; reload; run for 2s",
        headline: "[Split brain: A1 and A2 both accept writes.] | *",
    },
    Situation {
        setup: "nodes replica2\nconf all \"port 6379\"",
        lines: "kill replica2",
        headline: "[The master, replica2, is down.] | replica2 was killed.",
    },
    Situation {
        setup: PAIR,
        lines: "reload; run for 9s; kill A1",
        headline: "[A1 is down.] | A1 was killed.",
    },
    Situation {
        setup: "nodes A1",
        lines: "kill A1; upload A1 dump.rdb text nonsense!; reload; run for 12s",
        headline: "[A1 *] | * does not recognize its data file*",
    },
    // A stalled disk.
    Situation {
        setup: SINGLE,
        lines: "disk-stall A1; run for 2s",
        headline: "A1's disk has stalled. | A1 still responds, but its next write to the AOF will block it.",
    },
    Situation {
        setup: SINGLE,
        lines: "disk-stall A1; A1> SET a 1; run for 2s",
        headline: "[A1 is not responding.] | A1 is waiting for its disk, which has stalled.",
    },
    Situation {
        setup: SINGLE,
        lines: "disk-stall A1 for 1s; A1> SET a 1; run for 3s",
        headline: "No acknowledged write was lost. | Earlier fault: *",
    },
    Situation {
        setup: PAIR,
        lines: "disk-stall A2; A1> SET a 1; run for 2s",
        headline: "A2 is not responding. | A2 is waiting for its disk, which has stalled.",
    },
    Situation {
        setup: DURABLE,
        lines: "disk-stall A1; A1> SET color 1; run for 9s",
        headline: "A1 is not responding. | * stalled. A2 took over.",
    },
    // One long wait is a stall, and many short ones are not.
    Situation {
        setup: SINGLE,
        lines: "workload app clients 1 rate 20 timeout 9s; run for 1s; pause A1 for 3s; run for 3500ms",
        headline: "[Requests stalled for 3.0 s.]*",
    },
    Situation {
        setup: SINGLE,
        lines: "workload app clients 5 rate 2 timeout 9s; run for 1s; latency app A1 400ms for 4s; run for 5s",
        headline: "[Requests were slow for * s.]*",
    },
    // Commands that hold up other clients.
    Situation {
        setup: "nodes A1\nfile A1 dump.rdb keys \"1 set items 200000 value 8B\"",
        lines: "A1> EVAL \"redis.call('RENAME', redis.call('RANDOMKEY'), 'big')\" 0; A1> DEL big; run for 2s",
        headline: "[DEL big blocked A1 for * ms.] | Redis executes one command at a time*",
    },
    Situation {
        setup: SINGLE,
        lines: "A1> CLIENT PAUSE 5000; run for 2s",
        headline: "[A1 has paused all commands.] | *CLIENT PAUSE*",
    },
    Situation {
        setup: SINGLE,
        lines: "workload shop rate 50 reads 0%; A1> CLIENT PAUSE 5000 WRITE; run for 2s",
        headline: "[A1 has paused writes.] * | *CLIENT UNPAUSE.",
    },
    Situation {
        setup: SINGLE,
        lines: "A1> CLIENT PAUSE 1000; run for 2s",
        headline: "No load is running. |",
    },
    Situation {
        setup: PAIR,
        lines: "A1> CLIENT PAUSE 1; pause A2; A1> SET a 1; A1> FAILOVER; run for 1s",
        headline: "[Acknowledged writes are at risk.] | *",
    },
    // A replica is detached on purpose, or promoted because its master has failed.
    Situation {
        setup: PAIR,
        lines: "A2> REPLICAOF NO ONE; run for 2s",
        headline: "A2 no longer replicates A1. | *",
    },
    Situation {
        setup: PAIR,
        lines: "workload shop rate 50 reads 0%; run for 1s; A2> REPLICAOF NO ONE; A2> SET a 1; run for 2s",
        headline: "A2 no longer replicates A1. | *",
    },
    Situation {
        setup: PAIR,
        lines: "A2> REPLICAOF NO ONE; A1> SET a 1; run for 70s",
        headline: "No load is running. |",
    },
    Situation {
        setup: PAIR,
        lines: "A2> REPLICAOF NO ONE; A1> REPLICAOF 10.0.0.2 7002; run for 2s",
        headline: "A2 took over from A1 in a manual failover. | *",
    },
    Situation {
        setup: PAIR,
        lines: "kill A1; A2> REPLICAOF NO ONE; start A1; run for 2s",
        headline: "[Split brain: A1 and A2 both accept writes.] | *",
    },
    Situation {
        setup: PAIR,
        lines: "cut A1 A2; A2> REPLICAOF NO ONE; run for 2s",
        headline: "[Split brain: A1 and A2 both accept writes.] | *",
    },
    // A fault is over, although another is not.
    Situation {
        setup: PAIR,
        lines: "slow-cpu A2 2x; disk-slow A1 2x for 1s; run for 2s",
        headline: "Earlier fault: A1's disk *",
    },
    Situation {
        setup: PAIR,
        lines: "partition A1 for 1s; run for 3s",
        headline: "The fault is over. | The network was partitioned. There was no failover. *",
    },
    // WAIT is judged by the count that it asked for.
    Situation {
        setup: SINGLE,
        lines: "A1> SET a 1; A1> WAIT 0 100",
        headline: "WAIT returned 0 after *: no replica confirmed this client's writes. |",
    },
    Situation {
        setup: PAIR,
        lines: "A1> SET a 1; A1> WAIT 2 100; run for 1s",
        headline: "WAIT timed out: 1 replica confirmed, and it asked for 2. | WAIT returned 1 after *",
    },
    // The extent of an outage.
    Situation {
        setup: CLUSTER,
        lines: "workload shop rate 50 reads 0% timeout 200ms retries 0; run for 1s; crash A1; run for 2s",
        headline: "[A1's shard is unavailable.] * outage, * errors. | *",
    },
    Situation {
        setup: CLUSTER,
        lines: "blackout A1 B1",
        headline: "[10,923 slots are unserved.] | A1 and B1 lost power.",
    },
    Situation {
        setup: CLUSTER,
        lines: "workload shop rate 50 reads 100% timeout 6s; run for 1s; crash A1; run for 30s",
        headline: "[*] | * A2 took over. Clients recovered * after the failover.",
    },
];

const LESSON_STEPS: &[LessonStep] = &[
    LessonStep { lesson: "replica-expiry", step: 2, headline: "[A1 is down.] | A1 was killed." },
    LessonStep { lesson: "replica-expiry", step: 3, headline: "* but A2 still stores it. | *" },
    LessonStep {
        lesson: "one-shard-down",
        step: 1,
        headline: "[The cluster is down.] | B1 lost power. * no replica. With cluster-require-full-coverage yes*",
    },
    LessonStep {
        lesson: "no-lost-write",
        step: 1,
        headline: "No request failed. No acknowledged write was lost. | * A2 had already taken over from A1 with CLUSTER FAILOVER.",
    },
    LessonStep {
        lesson: "restore",
        step: 1,
        headline: "[The server B1 overwrote the backup.] It restarted with 0 keys. | *",
    },
    LessonStep {
        lesson: "clock-jump",
        step: 1,
        headline: "[The key session:1 expired early.] | A1's clock jumped *",
    },
    LessonStep {
        lesson: "sentinel-split",
        step: 1,
        headline: "[Split brain: A1 and A2 both accept writes.] | The network is partitioned. A2 took over. * until a Sentinel *",
    },
    LessonStep {
        lesson: "welcome",
        step: 3,
        headline: "A2 took over. * | A1 lost power. A majority of the 3 masters elected A2. *",
    },
    LessonStep {
        lesson: "need-a-cluster",
        step: 2,
        headline: "* A2 took over in a manual failover. | Without Sentinel * REPLICAOF NO ONE *",
    },
    LessonStep {
        lesson: "sentinel",
        step: 2,
        headline: "* | A majority of the 3 Sentinels elected S*, which chose A3: it had the lowest replica-priority.",
    },
    LessonStep {
        lesson: "cluster-or-sentinel",
        step: 2,
        headline: "* M2 took over from M1, and A2 from A1. | * 3 Sentinels elected * 3 masters elected A2.",
    },
    LessonStep {
        lesson: "full-disk",
        step: 1,
        headline: "[A1 refuses writes: MISCONF.] * | A1 cannot append to its AOF: No space left on device.*",
    },
    LessonStep {
        lesson: "hot-slot",
        step: 1,
        headline: "[A1 is overloaded.] Requests wait for up to * | * while B1 and C1 are almost idle.",
    },
    LessonStep {
        lesson: "code-lock",
        step: 2,
        headline: "[1 acknowledged write is lost.] Two clients got the same lock, “lock:job”. | * A2 took over.",
    },
    // Earlier steps had their own outages and losses.
    LessonStep {
        lesson: "code-lock",
        step: 3,
        headline: "WAIT timed out earlier, and succeeds again. | It returned 0 after *",
    },
    LessonStep {
        lesson: "sentinel-two",
        step: 5,
        headline: "A1 took over. No acknowledged write was lost. | A2 and S2 lost power. A majority * was eligible.",
    },
    LessonStep { lesson: "application", step: 4, headline: "[* outage, * new errors.] *" },
    LessonStep {
        lesson: "sentinel-two",
        step: 4,
        headline: "A1 is back, as a replica of A2. | A1 and S1 lost power. A2 took over.*",
    },
    LessonStep {
        lesson: "code-timeouts",
        step: 3,
        headline: "[Retries caused * duplicate writes.] * outage, * errors. | The client retried HINCRBY, *",
    },
    LessonStep {
        lesson: "code-failover",
        step: 3,
        headline: "[* acknowledged writes are lost.] * | A2 replied OK * A1 took over.",
    },
    LessonStep {
        lesson: "replica-reads",
        step: 3,
        headline: "[Stale read: A2 returned an old value.] | GET color missed a write * nothing gets through *",
    },
    // A step's own result replaces that of an earlier step.
    LessonStep {
        lesson: "backup",
        step: 5,
        headline: "A1 loaded * keys from the backup. | * The restore undid 1 later write.",
    },
    LessonStep {
        lesson: "append-only",
        step: 5,
        headline: "*No write was lost this time.* | *A1 was killed. * lost earlier.",
    },
    // The released lessons on data types repair a loss in their last step.
    LessonStep {
        lesson: "../../tests/stored/b17a129/lessons/hashes",
        step: 4,
        headline: "No write was lost this time. | A1 was killed. * 1 write was lost earlier.",
    },
    LessonStep {
        lesson: "../../tests/stored/b17a129/lessons/sets",
        step: 4,
        headline: "A1 executed SADD on the key votes:search. | *",
    },
    LessonStep { lesson: "flapping-link", step: 2, headline: "A2 caught up with a partial resync. | *" },
    LessonStep {
        lesson: "flapping-link",
        step: 3,
        headline: "No request failed. * | The network was partitioned. This fault caused no resync.",
    },
    LessonStep {
        lesson: "full-disk",
        step: 2,
        headline: "Requests are served normally again. | Earlier: * outage, * errors.",
    },
    LessonStep {
        lesson: "sentinel-split",
        step: 3,
        headline: "min-replicas-to-write is now 1 on A1, A2 and A3. | CONFIG REWRITE saved it *",
    },
    LessonStep {
        lesson: "code-failover",
        step: 4,
        headline: "WAIT timed out earlier, and succeeds again. | *",
    },
    LessonStep {
        lesson: "failover",
        step: 1,
        headline: "The fault is over. | A1 was paused. There was no failover.",
    },
    LessonStep { lesson: "failover", step: 3, headline: "A1 is back, as a replica of A2. | *" },
    LessonStep { lesson: "both-files", step: 2, headline: "A1 is running again, and loaded 1 key. | *" },
    LessonStep { lesson: "replica-expiry", step: 4, headline: "The key session:2 expired on A2. | *" },
    // The step's first action loses the writes, so they are not history.
    LessonStep {
        lesson: "lost-in-failover",
        step: 1,
        headline: "[* acknowledged writes are lost.] * | A1 replied OK *",
    },
    // A step without an action keeps the headline of the step before it.
    LessonStep { lesson: "gossip", step: 4, headline: "D1 is in sync with A1. |" },
    // Steps without a fault.
    LessonStep {
        lesson: "master-replica",
        step: 2,
        headline: "redisslave1 cannot sync with redismaster. | * sent no masterauth*",
    },
    LessonStep { lesson: "master-replica", step: 3, headline: "redisslave1 is in sync with redismaster. |" },
    LessonStep { lesson: "append-only", step: 2, headline: "A1 rewrote the AOF. | *" },
    LessonStep {
        lesson: "maintenance",
        step: 4,
        headline: "No request failed. No acknowledged write was lost. | *",
    },
    LessonStep { lesson: "waitaof", step: 1, headline: "WAITAOF timed out after * | *" },
    LessonStep {
        lesson: "forget-one",
        step: 2,
        headline: "All other nodes have forgotten A3. | A3 is still running, *",
    },
    LessonStep { lesson: "forget-one", step: 3, headline: "All 7 nodes now know each other. | *" },
    LessonStep { lesson: "create", step: 2, headline: "redis-cli --cluster reported an error. |" },
    LessonStep { lesson: "slots", step: 3, headline: "redis-cli --cluster has finished. |" },
    LessonStep {
        lesson: "configuration",
        step: 4,
        headline: "redis-cli could not connect to *:6379. | *refused*",
    },
    // A replica is cut off.
    LessonStep { lesson: "replica-reads", step: 4, headline: "* | * This fault caused no resync." },
    LessonStep { lesson: "stale-replica", step: 1, headline: "A2's replication link is down. | *" },
    LessonStep {
        lesson: "sentinel-quorum",
        step: 1,
        headline: "No failover of A1: there is no majority. | * itself included.",
    },
];

fn headline(engine: &mut Engine) -> String {
    let FaultSummary { harm, title, cause, .. } = told(engine, Experience).unwrap();
    let alarm = if harm.is_empty() { harm } else { format!("[{harm}]") };
    Vec::from_iter(format!("{alarm} {title} | {cause}").split_whitespace()).join(" ")
}

fn fits(text: &str, pattern: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('*') else { return text == pattern };
    text.strip_prefix(start)
        .is_some_and(|text| (0..=text.len()).filter_map(|at| text.get(at..)).any(|end| fits(end, rest)))
}

fn reloaded(engine: &Engine) -> Engine {
    let images = engine.world().durable_images();
    Engine::of_stored(&Stored { meta: engine.meta(), images, ..Stored::default() }).unwrap()
}

fn played(setup: &str, lines: &str) -> Engine {
    let mut engine = world(setup, 8000);
    for text in lines.split("; ") {
        match text {
            "reload" => engine = reloaded(&engine),
            _ => whole(&mut engine, text).unwrap_or_else(|why| panic!("{text}: {why}")),
        }
        let next_ms = engine.now_us() / 1000 + 50;
        run_to(&mut engine, next_ms);
    }
    engine
}

/// Does a lesson as a learner would, until `stops` returns true or the lesson ends.
fn learn(name: &str, mut stops: impl FnMut(&mut Engine, &LessonState) -> bool) -> Engine {
    let lesson = Lesson::parse(&text_of(name)).unwrap();
    let mut engine = Engine::of_lesson(lesson.clone(), 0).unwrap();
    while engine.lesson_setup_result().is_none() {
        engine.advance_in_background();
    }

    for _ in 0..20_000 {
        let state = engine.lesson_state().unwrap();
        if stops(&mut engine, &state) || (state.done && state.step as usize + 1 == lesson.steps.len()) {
            return engine;
        }
        let action = lesson.next(&state).filter(|_| !state.busy);
        let is_instant = matches!(action, Some(Learn::Next | Learn::Answer { .. }));
        if let Some(what) = action {
            engine.handle(ToEngine::Learn { id: 1, what });
            while engine.is_fast_forwarding() {
                engine.advance(&|| 0.0, 1.0);
            }
        }
        if !is_instant {
            let next_ms = engine.now_us() / 1000 + 20;
            run_to(&mut engine, next_ms);
        }
        engine.update_lesson();
        engine.take_out();
    }
    panic!("{name} does not end: {:?}", engine.lesson_state());
}

#[test]
fn each_situation_has_its_headline_also_after_a_rewind() {
    let mut wrong = Vec::new();
    for situation in SITUATIONS {
        let mut engine = played(situation.setup, situation.lines);
        let text = headline(&mut engine);
        if !fits(&text, situation.headline) {
            wrong.push(format!("{}\n    {text}", situation.lines));
        }

        let now_us = engine.now_us();
        run_for(&mut engine, 1);
        whole(&mut engine, &format!("goto {now_us}us")).unwrap();
        assert_eq!(headline(&mut engine), text);
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn a_selected_command_has_its_own_headline() {
    let loss = "cut A1 A2; A1> SET color 1; crash A1; run for 12s; heal; run for 20s";
    for (command, expected) in [
        ("A2> SET color 2", "A2 executed SET on the key color. | A2 has 1 key."),
        ("A2> PING", "A2 replied to PING. |"),
        ("A2> CONFIG SET hz 20", "hz is now 20 on A2. |"),
        ("A2> SET color", "A2 replied to SET with an error. |"),
    ] {
        let mut engine = played(CLUSTER, &format!("{loss}; {command}; run for 1s"));
        assert!(headline(&mut engine).starts_with("[1 acknowledged write is lost.]"), "{command}");

        let terminal = crate::memory::symptoms::Symptoms::at(engine.world()).typed.unwrap().terminal;
        let (replied_us, _) =
            engine.world().calls(terminal).unwrap().calls().next_back().unwrap().end.clone().unwrap();
        whole(&mut engine, &format!("goto {replied_us}us")).unwrap();
        assert_eq!(headline(&mut engine), expected);
    }
}

#[test]
fn the_time_bar_counts_the_losses_of_each_episode() {
    let fault = "kill A1 for 1s; run for 3s";
    let mut engine =
        played("nodes A1", &format!("A1> SET a 1; A1> SET b 1; {fault}; A1> SET c 1; {fault}; {fault}"));

    let track = told(&mut engine, Experience).unwrap().track;
    let labels = Vec::from_iter(track.iter().filter(|it| it.kind == SpanKind::Loss).map(|it| &it.text));
    assert_eq!(labels, ["2 lost writes", "1 lost write"]);
}

#[test]
fn each_lesson_step_has_its_headline() {
    let mut wrong = Vec::new();
    for expected in vitrine_launch::sample(LESSON_STEPS, 6) {
        let mut engine = learn(expected.lesson, |_, state| state.done && state.step + 1 == expected.step);
        let text = headline(&mut engine);
        if !fits(&text, expected.headline) {
            wrong.push(format!("{}: {text}", expected.lesson));
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn a_harmless_power_loss_after_a_lossy_one_says_so() {
    let mut engine = learn("append-only", |_, state| state.done && state.step == 3);
    run_for(&mut engine, 3);

    let text = headline(&mut engine);
    assert!(fits(&text, "No write was lost this time. * | A1 lost power. * lost earlier."), "{text}");
}

#[test]
fn an_open_question_gets_at_most_the_symptom() {
    for (lesson, expected) in [
        ("full-disk", "[Redis refuses writes.] |"),
        ("hot-slot", "[Requests are slow.] |"),
        ("half-reshard", "|"),
    ] {
        assert_eq!(headline(&mut learn(lesson, |_, state| state.question.is_some())), expected);
    }
}

#[test]
fn a_healthy_reshard_or_handover_is_never_an_alarm() {
    for (command, end) in [
        ("move-slots 0-40 to B1", "Resharding: B1 now has *"),
        ("A2> CLUSTER FAILOVER", "No request failed.*"),
    ] {
        let mut engine = played(CLUSTER, "workload shop rate 50; run for 1s");
        whole(&mut engine, command).unwrap();
        for _ in 0..300 {
            let next_ms = engine.now_us() / 1000 + 1;
            run_to(&mut engine, next_ms);
            assert_eq!(told(&mut engine, Experience).unwrap().harm, "", "{command}");
        }

        run_for(&mut engine, 7);
        let text = headline(&mut engine);
        assert!(fits(&text, end), "{text}");
    }
}

#[test]
fn a_healthy_reload_is_no_news() {
    for setup in [DURABLE, PAIR, SENTINELS, "nodes A1 B1\nconf all add \"cluster-enabled yes\""] {
        let mut engine = played(setup, "A1> SET color 1; run for 2s; reload");
        for _ in 0..120 {
            assert_eq!(headline(&mut engine), "No load is running. |", "{setup}");
            let next_ms = engine.now_us() / 1000 + 100;
            run_to(&mut engine, next_ms);
        }
    }
}

#[test]
fn the_time_bar_has_the_numbers_of_the_headline() {
    let mut engine =
        played(DURABLE, "workload shop rate 100 reads 0%; run for 1500ms; blackout for 2s; run for 15s");
    assert!(engine.world().ledger_counts().unwrap().losses.len() > 1);
    let outcome = told(&mut engine, Experience).unwrap();
    let label = |kind| &*outcome.track.iter().rfind(|span| span.kind == kind).unwrap().text;

    assert_eq!(outcome.harm, format!("{} acknowledged writes are lost.", outcome.lost));
    assert_eq!(label(SpanKind::Loss), format!("{} lost writes", outcome.lost));
    assert!(outcome.title.starts_with(label(SpanKind::Outage)), "{outcome:?}");
    assert_eq!(label(SpanKind::Fault), "All 6 nodes lost power");
    assert!(outcome.cause.starts_with("A1, B1 and C1 replied OK and lost power"), "{outcome:?}");
}

/// Otherwise the page would need code that loads on demand before the cluster serves.
#[test]
fn a_first_visit_has_no_symptoms() {
    let mut engine = crate::testing::formed();
    crate::engine::testing::ask(&mut engine, 1, None, "SET name vitrine").unwrap();
    run_for(&mut engine, 10);
    assert!(crate::memory::symptoms::Symptoms::at(engine.world()).is_quiet());
}
