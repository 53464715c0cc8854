//! Fault families. A system states its guarantees in terms of the families that it tolerates.

use serde::Deserialize;
use serde::de::value::{Error, StrDeserializer};

/// A fault family.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Family {
    /// Network partitions in both directions.
    Partition,
    /// Partitions in one direction.
    OneWay,
    /// Partitions that repeatedly start and heal.
    Flapping,
    /// Process crashes.
    Crash,
    /// Power loss, which discards unsynced writes.
    PowerLoss,
    /// Unannounced loss of a whole disk.
    Amnesia,
    /// Replacements of hosts with empty hosts.
    Replace,
    /// Restarts from a backup.
    Restore,
    /// Nodes that leave and join the cluster.
    Resize,
    /// Paused processes.
    Pause,
    /// Changes to the thread schedule.
    Interleave,
    /// Clock skew.
    Skew,
    /// High latency or low bandwidth.
    Slow,
    /// Lost messages.
    Loss,
    /// Duplicated messages.
    Duplication,
    /// Reordered or late messages.
    Reordering,
    /// Corrupted messages.
    Corruption,
    /// Full disks.
    DiskFull,
    /// Syncs that fail.
    FailedSync,
    /// Syncs that report success without persisting anything.
    LyingSync,
    /// Slow syncs.
    SlowDisk,
    /// Flipped bits on disk.
    BitFlip,
    /// Connections that are reset or silently dropped while both ends keep running.
    Connection,
    /// Graceful stops.
    Stop,
    /// The death of one child process.
    KillChild,
    /// Individual requests or responses that fail.
    Call,
    /// Crashes of a caller during a specific call.
    CallCrash,
    /// Commands that the config defines as faults.
    Command,
    /// Restarts into another version.
    Upgrade,
    /// Failed host name lookups.
    Dns,
    /// Restarts at a new IP address.
    NewAddress,
}

impl Family {
    /// Returns the family with this name, or `None` if there is no such family.
    pub fn from_name(name: &str) -> Option<Family> {
        Family::deserialize(StrDeserializer::<Error>::new(name)).ok()
    }

    /// Returns the name that claims and histories use, which is the variant's name in kebab case.
    pub fn name(self) -> &'static str {
        match self {
            Family::Partition => "partition",
            Family::OneWay => "one-way",
            Family::Flapping => "flapping",
            Family::Crash => "crash",
            Family::PowerLoss => "power-loss",
            Family::Amnesia => "amnesia",
            Family::Replace => "replace",
            Family::Restore => "restore",
            Family::Resize => "resize",
            Family::Pause => "pause",
            Family::Interleave => "interleave",
            Family::Skew => "skew",
            Family::Slow => "slow",
            Family::Loss => "loss",
            Family::Duplication => "duplication",
            Family::Reordering => "reordering",
            Family::Corruption => "corruption",
            Family::DiskFull => "disk-full",
            Family::FailedSync => "failed-sync",
            Family::LyingSync => "lying-sync",
            Family::SlowDisk => "slow-disk",
            Family::BitFlip => "bit-flip",
            Family::Connection => "connection",
            Family::Stop => "stop",
            Family::KillChild => "kill-child",
            Family::Call => "call",
            Family::CallCrash => "call-crash",
            Family::Command => "command",
            Family::Upgrade => "upgrade",
            Family::Dns => "dns",
            Family::NewAddress => "new-address",
        }
    }

    /// The families of the steps that an operator performs.
    pub const OPERATIONS: [Family; 4] = [Family::Replace, Family::Resize, Family::Restore, Family::Stop];

    /// Returns whether `name` is the name of one of the [`Family::OPERATIONS`].
    pub fn is_operation(name: &str) -> bool {
        Family::from_name(name).is_some_and(|family| Family::OPERATIONS.contains(&family))
    }

    /// The families whose faults exist only for real programs.
    pub const PROGRAM_ONLY: [Family; 7] = [
        Family::KillChild,
        Family::Call,
        Family::CallCrash,
        Family::Command,
        Family::Upgrade,
        Family::Dns,
        Family::NewAddress,
    ];

    /// Returns whether `name` is the name of one of the [`Family::PROGRAM_ONLY`] families.
    pub fn is_program_only(name: &str) -> bool {
        Family::from_name(name).is_some_and(|family| Family::PROGRAM_ONLY.contains(&family))
    }

    /// Returns whether the family `name` kills every process of a node, whatever the kind of node.
    pub fn kills_nodes(name: &str) -> bool {
        Family::from_name(name).is_some_and(|family| {
            matches!(family, Family::Crash | Family::PowerLoss | Family::Amnesia | Family::Replace)
        })
    }

    /// Returns whether a claim covers the family `name` because it covers other families, so that a list can omit it.
    pub fn is_implied(name: &str) -> bool {
        [Family::Connection, Family::Stop].map(Family::name).contains(&name) || Family::is_program_only(name)
    }
}

#[cfg(test)]
mod tests {
    use super::Family;

    #[test]
    fn the_families_of_every_nemesis_round_trip_through_their_names() {
        for name in
            crate::tests::ALL_NEMESES.iter().flat_map(|nemesis| nemesis.families).filter(|name| **name != "none")
        {
            assert_eq!(Family::from_name(name).map(Family::name), Some(*name));
            assert_eq!(Family::is_program_only(name), Family::PROGRAM_ONLY.map(Family::name).contains(name), "{name}");
        }
        assert_eq!(Family::from_name("none"), None);
    }
}
