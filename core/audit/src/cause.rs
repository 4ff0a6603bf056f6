//! The causes that a run can show, each declared once.

use crate::Level;

macro_rules! causes {
    ($($name:ident: $level:ident, $id:literal, $lesson:literal, $title:literal;)*) => {
        /// Why something went wrong in a run. Findings of equal severity are listed in this order.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Cause { $(#[doc = $title] $name),* }

        #[allow(missing_docs)]
        impl Cause {
            pub fn with_id(id: &str) -> Option<Cause> {
                [$(Cause::$name),*].into_iter().find(|cause| cause.id() == id)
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
    MaxClients: Flaw, "maxclients", "configuration", "A node refuses connections";
    PodNotReady: Flaw, "pod-not-ready", "maintenance", "A pod does not become ready";
    WritesFail: Flaw, "writes-fail", "application", "Writes fail before any failure";
    Degraded: Flaw, "degraded", "one-shard-down", "The setup is already degraded";
    NoReplica: Flaw, "no-replica", "one-shard-down", "A master has no replica";
    NoPromotion: Flaw, "no-promotion", "need-a-cluster", "Nothing promotes a replica";
    TooFewMasters: Flaw, "too-few-masters", "two-masters-gone", "Too few masters are left for an election";
    FailoverForbidden: Flaw, "failover-forbidden", "failover", "Replicas may not fail over";
    PriorityZero: Flaw, "priority-zero", "sentinel", "No replica may be promoted";
    NoEligibleReplica: Flaw, "no-eligible-replica", "stale-replica", "No replica is fit for promotion";
    Quorum: Flaw, "sentinel-quorum", "sentinel-quorum", "The Sentinels do not reach their quorum";
    Majority: Flaw, "sentinel-majority", "sentinel-two", "Too few Sentinels are left for an election";
    FailoverFails: Flaw, "failover-fails", "sentinel", "The failover does not complete";
    SharedFate: Flaw, "shard-in-one-place", "one-shard-down", "A master fails together with its replicas";
    VotersTogether: Flaw, "majority-in-one-place", "two-masters-gone", "One host or zone holds too many votes";
    MasterAuth: Flaw, "masterauth", "master-replica", "A replica cannot authenticate";
    SyncFails: Flaw, "sync-fails", "master-replica", "A replica cannot load its master's data";
    OomKill: Flaw, "oom-kill", "save-on-replica", "The OOM killer ends a server or its child";
    FailedFork: Flaw, "failed-fork", "save-on-replica", "The kernel refuses a fork or an allocation";
    LivenessKill: Flaw, "liveness-kill", "loading", "A health check restarts a working server";
    SyncLoop: Flaw, "sync-loop", "master-replica", "A full sync never finishes";
    StopTimeout: Flaw, "stop-timeout", "snapshots", "The stop timeout cuts off the final save";
    ForkPause: Flaw, "fork-pause", "save-on-replica", "A fork causes a failover";
    LongLoad: Flaw, "long-load", "loading", "A restarted master loads instead of failing over";
    SmallBacklog: Flaw, "small-backlog", "master-replica", "The backlog is too small for a short break";
    HangingResolver: Flaw, "hanging-resolver", "sentinel", "A hanging resolver blocks the failover";
    SentinelAuth: Flaw, "sentinel-auth", "sentinel", "A Sentinel cannot authenticate";
    SentinelRejected: Flaw, "sentinel-rejected", "sentinel", "A server rejects a Sentinel's commands";
    ClientAuth: Flaw, "client-auth", "master-replica", "Clients cannot authenticate";
    MasterRefuses: Flaw, "master-refuses-writes", "configuration", "The new master refuses writes";
    Unreadable: Flaw, "unreadable", "configuration", "Acknowledged writes cannot be read";
    Eviction: Flaw, "eviction", "memory-full", "The new master evicts most keys";
    DoesNotStart: Flaw, "does-not-start", "configuration", "A node does not start again";
    RoleReturns: Flaw, "role-returns", "sentinel", "A promoted replica restarts as a replica";
    UnsavedVitalConfig: Flaw, "unsaved-vital-config", "configuration", "A restart changes the configuration of logins, roles or durability";
    UnsavedConfig: Flaw, "unsaved-config", "configuration", "A restart changes the configuration";
    EphemeralData: Flaw, "ephemeral-data", "empty-master", "A pod's data is not on a persistent volume";
    StaleAddress: Flaw, "stale-address", "announced-address", "Nodes keep the old IP addresses of pods";
    NoHandover: Flaw, "no-handover", "maintenance", "A master's pod stops without a handover";
    HandoverSync: Flaw, "handover-sync", "maintenance", "A full sync after a handover blocks writes";
    MixedService: Flaw, "mixed-service", "master-replica", "A Service sends writes to replicas";
    EarlyReadiness: Flaw, "early-readiness", "maintenance", "A pod is ready before it has synced";
    SigtermIgnored: Flaw, "sigterm-ignored", "snapshots", "SIGTERM does not reach the server";
    NoBudget: Flaw, "no-budget", "maintenance", "A drain evicts too many pods at once";
    DrainBlocked: Flaw, "drain-blocked", "maintenance", "A disruption budget blocks a drain";
    PodPending: Flaw, "pod-pending", "maintenance", "A drain leaves a pod without a machine";
    NoPersistence: Flaw, "no-persistence", "empty-master", "A master restarts empty";
    SnapshotsOnly: Flaw, "snapshots-only", "snapshots", "A restart loses all writes since the last snapshot";
    NoFsync: Flaw, "no-fsync", "append-only", "A power loss discards unsynced writes";
    OtherFiles: Flaw, "wrong-files", "both-files", "A node restarts from files without its data";
    StalePromotion: Flaw, "stale-promotion", "stale-replica", "A replica with old data is promoted";
    SplitBrain: Flaw, "split-brain", "sentinel-split", "An isolated master keeps accepting writes";
    MinReplicas: Flaw, "min-replicas", "wrong-side", "One failure blocks a master's writes";
    SlowDetection: Flaw, "slow-detection", "failover", "A failure is detected too late";
    LongOutage: Flaw, "long-outage", "failover", "Writes resume only after a long time";
    IdleTimeout: Flaw, "idle-timeout", "master-replica", "Replication times out while idle";
    NoRecovery: Flaw, "no-recovery", "master-replica", "Redundancy does not return";
    UnexplainedOutage: Flaw, "unexplained-outage", "application", "Writes fail for an unknown reason";
    UnexplainedLoss: Flaw, "unexplained-loss", "lost-in-failover", "Data is lost for another reason";
    MaxOutage: Limit, "max-outage", "failover", "An outage exceeds your limit";
    MaxLost: Limit, "max-lost", "lost-in-failover", "More writes are lost than your limit allows";
    Failover: Inherent, "failover", "failover", "A failover interrupts writes";
    ElectionRetry: Inherent, "election-retry", "failover", "A tied election delays the failover";
    Restart: Inherent, "restart", "maintenance", "A restart interrupts writes";
    Handover: Inherent, "handover", "maintenance", "A handover interrupts writes";
    Stall: Inherent, "stall", "save-on-replica", "Writes stall briefly";
    AsyncReplication: Inherent, "async-replication", "lost-in-failover", "A failover loses the last writes";
    MinorityWindow: Inherent, "minority-window", "wrong-side", "An isolated master accepts writes for a while";
    FsyncWindow: Inherent, "fsync-window", "append-only", "A crash loses the writes since the last fsync";
    FullDisk: Inherent, "full-disk", "full-disk", "A full disk stops writes";
    NewId: Inherent, "new-node-id", "forget-one", "A node with an empty disk must be added again";
    DoubleFailure: Inherent, "double-failure", "two-masters-gone", "Two failures exceed the redundancy";
}
