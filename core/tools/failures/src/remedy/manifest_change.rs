//! The changes that a remedy can make only to a Kubernetes manifest.

/// A change to all workloads that it fits.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Change {
    /// Adds a preStop hook that fails over to a replica.
    HandOver,
    /// Moves the data to a PersistentVolumeClaim.
    Claim,
    /// Makes the readiness probe check replication.
    SyncProbe,
    /// Raises `minReadySeconds`.
    MinReady,
    /// Starts the server with `exec`, so that it receives SIGTERM.
    Exec,
    /// Makes the liveness and startup probes accept LOADING and similar errors.
    AnyReplyProbe,
    /// Adds a postStart hook that sends `CLUSTER MEET`.
    MeetPeers,
    /// Sets `cluster-announce-ip` to the pod's address.
    AnnounceIp,
    /// Adds a required anti-affinity.
    RequireSpread,
    /// Turns a required anti-affinity into a preferred one.
    PreferSpread,
    /// Allows one eviction at a time with a PodDisruptionBudget.
    Budget,
    /// Raises `terminationGracePeriodSeconds`.
    Grace,
    /// Sets a Deployment's strategy to `Recreate`.
    Recreate,
}

impl Change {
    /// Describes the change, as a clause of the fix's title.
    pub(super) fn step(self) -> &'static str {
        match self {
            Change::HandOver => "hand over to a replica in a preStop hook",
            Change::Claim => "keep the data on a PersistentVolumeClaim",
            Change::SyncProbe => "let the readiness probe wait for the replica's sync",
            Change::MinReady => "give each new pod time to sync with `minReadySeconds`",
            Change::Exec => "start the server with `exec`",
            Change::AnyReplyProbe => "let the liveness and startup probes accept any reply, such as LOADING",
            Change::MeetPeers => "meet the other nodes at their current addresses after each start",
            Change::AnnounceIp => "announce the pod's IP address",
            Change::RequireSpread => "require a machine for each pod with anti-affinity",
            Change::PreferSpread => "make the anti-affinity a preference",
            Change::Budget => "allow one eviction at a time with a PodDisruptionBudget",
            Change::Recreate => "stop the old pod first with the strategy `Recreate`",
            Change::Grace => "give the servers time to save with `terminationGracePeriodSeconds`",
        }
    }

    /// Returns the drawback of the change that the audit's runs cannot measure, if it has one.
    pub fn cost(self) -> Option<&'static str> {
        Some(match self {
            Change::Claim => {
                "a volume whose size and class you must choose, and which a StatefulSet gets only if you recreate it"
            }
            Change::Recreate => "the server is down during each rollout",
            Change::RequireSpread => "you need a machine for each pod, and a spare one for a drain",
            Change::PreferSpread => "pods may share a machine, and stay there after the drain",
            Change::HandOver | Change::MinReady | Change::SyncProbe | Change::Budget => {
                "rollouts or drains take longer"
            }
            _ => return None,
        })
    }
}
