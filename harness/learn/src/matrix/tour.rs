//! The examples with which the gallery starts: the anomalies of ping-pong and the shorteners, in teaching order.

use netsplit_campaign::specification::cell::Cell;

/// An example, and what it teaches.
pub(super) struct Stop {
    pub(super) system: &'static str,
    pub(super) anomaly: &'static str,
    pub(super) lesson: &'static str,
    /// The model, the workload and the nemesis that show an anomaly which the design allows. The matrix finds the others.
    search: Option<[&'static str; 3]>,
}

pub(super) const STOPS: [Stop; 10] = [
    Stop {
        system: "ping-pong",
        anomaly: "below-lower-bound",
        lesson: "A count lags behind, because replication takes time",
        search: Some(["linearizable", "ping", "partition"]),
    },
    Stop {
        system: "ping-pong-volatile",
        anomaly: "below-lower-bound",
        lesson: "A crash erases a count that is only in memory",
        search: None,
    },
    Stop {
        system: "redis-everysec",
        anomaly: "stale-read",
        lesson: "A power loss erases a write that is not synced",
        search: None,
    },
    Stop {
        system: "redis-failover",
        anomaly: "lost",
        lesson: "A failover discards a write that is not replicated",
        search: None,
    },
    Stop {
        system: "quorum-weak",
        anomaly: "stale-read",
        lesson: "A request misses a write if the quorums do not overlap",
        search: None,
    },
    Stop { system: "quorum-lww", anomaly: "stale-read", lesson: "A fast clock lets an older write win", search: None },
    Stop {
        system: "quorum-serves-empty",
        anomaly: "incomplete-refill",
        lesson: "A replaced host must be refilled before it serves",
        search: None,
    },
    Stop {
        system: "crdt",
        anomaly: "stale-read",
        lesson: "A read is stale until the gossip arrives",
        search: Some(["linearizable", "retarget", "partition,crash"]),
    },
    Stop {
        system: "crdt",
        anomaly: "lost-update",
        lesson: "Two nodes give the same alias away",
        search: Some(["linearizable", "claim", "partition"]),
    },
    Stop {
        system: "crdt",
        anomaly: "lost",
        lesson: "Last write wins loses a write under clock skew",
        search: Some(["durable", "retarget", "skew"]),
    },
];

impl Stop {
    /// Returns the runs in which to look for an allowed anomaly.
    pub(super) fn cell(&self) -> Option<Cell> {
        let [model, workload, nemesis] = self.search?;
        Some(Cell::new(&format!("{}@{model}", self.system), workload, nemesis))
    }
}
