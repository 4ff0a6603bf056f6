//! The causes that a run can show, each declared once.
//!
//! Each row of the table has a variant, its severity, the stable ID that reports show, the lesson that
//! explains it, and its title. An `Error` is a flaw of the setup, a `Limit` is an exceeded threshold of the
//! user's, and a `Note` is something that any Redis suffers.

use vitrine_experiment::health::{Kind, Problem};
use vitrine_report::Level;
use vitrine_report::audit::Finding;

macro_rules! causes {
    ($($name:ident: $level:ident, $id:literal, $lesson:literal, $title:literal;)*) => {
        /// Why something went wrong in a run. Findings of equal severity are listed in this order.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Cause { $(#[doc = $title] $name),* }

        #[allow(missing_docs)]
        impl Cause {
            pub const ALL: &[Cause] = &[$(Cause::$name),*];

            pub fn with_id(id: &str) -> Option<Cause> {
                Cause::ALL.iter().copied().find(|cause| cause.id() == id)
            }

            pub fn level(self) -> Level {
                match self { $(Cause::$name => Level::$level),* }
            }

            pub fn id(self) -> &'static str {
                match self { $(Cause::$name => $id),* }
            }

            pub fn lesson(self) -> &'static str {
                match self { $(Cause::$name => $lesson),* }
            }

            pub fn title(self) -> &'static str {
                match self { $(Cause::$name => $title),* }
            }
        }
    };
}

causes! {
    MaxClients: Error, "maxclients", "configuration", "A node refuses connections";
    PodNotReady: Error, "pod-not-ready", "maintenance", "A pod does not become ready";
    WritesFail: Error, "writes-fail", "application", "Writes fail before any failure";
    Degraded: Error, "degraded", "one-shard-down", "The setup is already degraded";
    NoReplica: Error, "no-replica", "one-shard-down", "A master has no replica";
    NoPromotion: Error, "no-promotion", "need-a-cluster", "Nothing promotes a replica";
    TooFewMasters: Error, "too-few-masters", "two-masters-gone", "Too few masters are left for an election";
    FailoverForbidden: Error, "failover-forbidden", "failover", "Replicas may not fail over";
    PriorityZero: Error, "priority-zero", "sentinel", "No replica may be promoted";
    NoEligibleReplica: Error, "no-eligible-replica", "stale-replica", "No replica is fit for promotion";
    Quorum: Error, "sentinel-quorum", "sentinel-quorum", "The Sentinels do not reach their quorum";
    Majority: Error, "sentinel-majority", "sentinel-two", "Too few Sentinels are left for an election";
    FailoverFails: Error, "failover-fails", "sentinel", "The failover does not complete";
    SharedFate: Error, "shard-in-one-place", "one-shard-down", "A master fails together with its replicas";
    VotersTogether: Error, "majority-in-one-place", "two-masters-gone", "One host or zone holds too many votes";
    MasterAuth: Error, "masterauth", "master-replica", "A replica cannot authenticate";
    SyncFails: Error, "sync-fails", "master-replica", "A replica cannot load its master's data";
    OomKill: Error, "oom-kill", "save-on-replica", "The OOM killer ends a server or its child";
    FailedFork: Error, "failed-fork", "save-on-replica", "The kernel refuses a fork or an allocation";
    LivenessKill: Error, "liveness-kill", "loading", "A health check restarts a working server";
    SyncLoop: Error, "sync-loop", "master-replica", "A full sync never finishes";
    StopTimeout: Error, "stop-timeout", "snapshots", "The stop timeout cuts off the final save";
    ForkPause: Error, "fork-pause", "save-on-replica", "A fork causes a failover";
    LongLoad: Error, "long-load", "loading", "A restarted master loads instead of failing over";
    SmallBacklog: Error, "small-backlog", "master-replica", "The backlog is too small for a short break";
    HangingResolver: Error, "hanging-resolver", "sentinel", "A hanging resolver blocks the failover";
    SentinelAuth: Error, "sentinel-auth", "sentinel", "A Sentinel cannot authenticate";
    SentinelRejected: Error, "sentinel-rejected", "sentinel", "A server rejects a Sentinel's commands";
    ClientAuth: Error, "client-auth", "master-replica", "Clients cannot authenticate";
    MasterRefuses: Error, "master-refuses-writes", "configuration", "The new master refuses writes";
    Unreadable: Error, "unreadable", "configuration", "Acknowledged writes cannot be read";
    Eviction: Error, "eviction", "memory-full", "The new master evicts most keys";
    DoesNotStart: Error, "does-not-start", "configuration", "A node does not start";
    RoleReturns: Error, "role-returns", "sentinel", "A promoted replica restarts as a replica";
    UnsavedVitalConfig: Error, "unsaved-vital-config", "configuration", "A restart changes the configuration of logins, roles or durability";
    UnsavedConfig: Error, "unsaved-config", "configuration", "A restart changes the configuration";
    EphemeralData: Error, "ephemeral-data", "empty-master", "The data is not on a persistent volume";
    StaleAddress: Error, "stale-address", "announced-address", "Nodes keep the old IP addresses of pods";
    NoHandover: Error, "no-handover", "maintenance", "A master's pod stops without a handover";
    HandoverSync: Error, "handover-sync", "maintenance", "A full sync after a handover blocks writes";
    MixedService: Error, "mixed-service", "master-replica", "A Service sends writes to replicas";
    SplitService: Error, "split-service", "need-a-cluster", "One address leads to separate datasets";
    DeadService: Error, "dead-service", "configuration", "A Service reaches no server";
    SharedClaim: Error, "shared-claim", "maintenance", "A rollout starts a second server on the same volume";
    NoRestart: Error, "no-restart", "maintenance", "A container stays down after a reboot";
    NoEviction: Error, "no-eviction", "memory-full", "A full cache refuses writes";
    DurableEviction: Error, "durable-eviction", "memory-full", "A server evicts data that must be kept";
    SmallVolume: Error, "small-volume", "full-disk", "The data does not fit on its volume";
    EarlyReadiness: Error, "early-readiness", "maintenance", "A pod is ready before it has synced";
    SigtermIgnored: Error, "sigterm-ignored", "snapshots", "SIGTERM does not reach the server";
    NoBudget: Error, "no-budget", "maintenance", "A drain evicts too many pods at once";
    DrainBlocked: Error, "drain-blocked", "maintenance", "A disruption budget blocks a drain";
    PodPending: Error, "pod-pending", "maintenance", "A drain leaves a pod without a machine";
    NoPersistence: Error, "no-persistence", "empty-master", "A master restarts empty";
    SnapshotsOnly: Error, "snapshots-only", "snapshots", "A restart loses all writes since the last snapshot";
    NoFsync: Error, "no-fsync", "append-only", "A power loss discards unsynced writes";
    SkippedTransactions: Error, "aof-default-user", "append-only", "A restart drops the transactions in the AOF";
    OtherFiles: Error, "wrong-files", "both-files", "A node restarts from files without its data";
    StalePromotion: Error, "stale-promotion", "stale-replica", "A replica with old data is promoted";
    SplitBrain: Error, "split-brain", "sentinel-split", "An isolated master keeps accepting writes";
    MinReplicas: Error, "min-replicas", "wrong-side", "One failure blocks a master's writes";
    SlowDetection: Error, "slow-detection", "failover", "A failure is detected too late";
    LongOutage: Error, "long-outage", "failover", "Writes resume only after a long time";
    IdleTimeout: Error, "idle-timeout", "master-replica", "Replication times out while idle";
    NoRecovery: Error, "no-recovery", "master-replica", "Redundancy does not return";
    UnexplainedOutage: Error, "unexplained-outage", "application", "Writes fail for an unknown reason";
    UnexplainedLoss: Error, "unexplained-loss", "lost-in-failover", "A failure loses data";
    MaxOutage: Limit, "max-outage", "failover", "An outage exceeds your limit";
    MaxLost: Limit, "max-lost", "lost-in-failover", "More writes are lost than your limit allows";
    Failover: Note, "failover", "failover", "A failover interrupts writes";
    ElectionRetry: Note, "election-retry", "failover", "A tied election delays the failover";
    Restart: Note, "restart", "maintenance", "A restart interrupts writes";
    Handover: Note, "handover", "maintenance", "A handover interrupts writes";
    Stall: Note, "stall", "save-on-replica", "Writes stall briefly";
    AsyncReplication: Note, "async-replication", "lost-in-failover", "A failover loses the last writes";
    MinorityWindow: Note, "minority-window", "wrong-side", "An isolated master accepts writes for a while";
    FsyncWindow: Note, "fsync-window", "append-only", "A crash loses the writes since the last fsync";
    FullDisk: Note, "full-disk", "full-disk", "A full disk stops writes";
    FullMemory: Note, "full-memory", "memory-full", "Full memory stops writes";
    NewId: Note, "new-node-id", "forget-one", "A node with an empty disk must be added again";
    DoubleFailure: Note, "double-failure", "two-masters-gone", "Two failures exceed the redundancy";
}

impl Cause {
    /// Returns its finding, without cells, a scenario or a fix.
    pub fn finding(self, why: String, effect: String) -> Finding {
        Finding {
            id: self.id().into(),
            level: self.level(),
            title: self.title().into(),
            cause: why,
            effect,
            cells: Vec::new(),
            scenario: String::new(),
            lesson: self.lesson().into(),
            fix: None,
            accepted: None,
            location: None,
        }
    }

    /// Returns the cause of a node's problem.
    pub fn of(problem: &Problem) -> Cause {
        match problem.kind {
            Kind::ExitedWithError | Kind::RefusedToStart => Cause::DoesNotStart,
            Kind::MasterAuth => Cause::MasterAuth,
            Kind::SyncFails => Cause::SyncFails,
            Kind::OrderRejected | Kind::ProtectedMode => Cause::SentinelRejected,
            Kind::SentinelAuth => Cause::SentinelAuth,
            Kind::PodNotReady => Cause::PodNotReady,
            _ => Cause::NoRecovery,
        }
    }
}
