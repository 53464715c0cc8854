//! Versions, which put all writes to a link in a strict total order.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::annotations::storage::{self, StoredValue};
use crate::node::Node;
use crate::node::clock::Clock;
use crate::node::journal::JournalError;

/// The version of a write. Versions are compared field by field, in declaration order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Version {
    /// How often the link has been deleted or created again. A delete thus wins over every update that did not see it.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(super) generation: u64,
    /// One more than the highest time that the writer saw, or the writer's wall-clock time.
    pub(super) time: u64,
    /// The node that made the write. This breaks ties between nodes that saw the same version.
    pub(super) writer: Arc<str>,
    /// The writer's incarnation number. This breaks ties across a crash, in which the node forgets the versions that it
    /// saw.
    pub(super) incarnation: u64,
    /// The write's sequence number within the incarnation. This breaks ties between concurrent writes on one node.
    pub(super) sequence: u64,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(number: &u64) -> bool {
    *number == 0
}

impl Version {
    /// Returns the part of the version that the invariants compare.
    pub(super) fn rank(&self) -> (u64, u64) {
        (self.generation, self.time)
    }
}

/// The target of a link, with its version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Versioned {
    pub(super) version: Version,
    /// The target, or `None` in the *tombstone* of a deleted link. Without it, an older copy would bring the link back.
    pub(super) url: Option<String>,
}

impl Versioned {
    /// Describes the value for run reports.
    pub(super) fn describe(&self, source: VersionSource) -> StoredValue {
        let Version { time, writer, .. } = &self.version;
        let mut value = StoredValue::new(self.url.as_deref().unwrap_or("a deletion"));
        value.version = Some(match source {
            VersionSource::Counter => storage::Version::Counter(*time, Some(writer.clone())),
            VersionSource::CounterOnly => storage::Version::Counter(*time, None),
            _ if *time == FIRST_TIME => return value,
            VersionSource::WallClock | VersionSource::WallClockWithoutRead => {
                storage::Version::Timestamp(Duration::from_nanos(*time))
            }
        });
        value
    }
}

/// The source of a version's time component.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum VersionSource {
    /// A Lamport-style counter that is one more than the highest version seen.
    Counter,
    /// The wall clock, which is not guaranteed to be accurate.
    WallClock,
    /// The wall clock. An update does not read the link first, so it takes one round trip.
    WallClockWithoutRead,
    /// The counter without any tiebreaker, so writers that saw the same version generate equal versions.
    CounterOnly,
}

/// The counter of a create, which also replaces its timestamp.
const FIRST_TIME: u64 = 1;

/// Generates the versions for one incarnation of a node. Clones share the sequence counter.
#[derive(Clone, Debug)]
pub(super) struct VersionGenerator {
    node_id: Arc<str>,
    incarnation: u64,
    next_sequence: Arc<AtomicU64>,
    source: VersionSource,
    clock: Clock,
}

impl VersionGenerator {
    /// Starts a new incarnation of `node`. The incarnation number is made durable before any version uses it, so
    /// versions are never reused.
    pub(super) async fn begin_incarnation(
        node: &Node,
        source: VersionSource,
    ) -> Result<VersionGenerator, JournalError> {
        let incarnation = node.begin_incarnation("incarnation").await?;
        let (node_id, clock) = (node.id.clone(), node.clock.clone());
        Ok(VersionGenerator { node_id, incarnation, next_sequence: Arc::default(), source, clock })
    }

    pub(super) fn has_restarted(&self) -> bool {
        self.incarnation > 1
    }

    /// Returns the first version of a generation: that of a create or a delete, which has read `latest_version`. It is lower
    /// than that of any update in the generation, because another create may have begun the generation already.
    pub(super) fn first_version(&self, latest_version: Option<&Version>) -> Version {
        let version = self.next_version(None);
        match latest_version {
            None => Version { time: FIRST_TIME, ..version },
            // An update that reads nothing cannot know the generation, so only the clocks order these writes.
            Some(_) if self.source == VersionSource::WallClockWithoutRead => version,
            Some(latest) => Version { generation: latest.generation + 1, time: FIRST_TIME, ..version },
        }
    }

    /// Returns the version for a new write. `latest_version` is the highest version that the writer has read.
    pub(super) fn next_version(&self, latest_version: Option<&Version>) -> Version {
        let time = match self.source {
            VersionSource::Counter | VersionSource::CounterOnly => {
                latest_version.map_or(0, |latest_version| latest_version.time) + 1
            }
            // Trade-off in `quorum-lww`.
            VersionSource::WallClock | VersionSource::WallClockWithoutRead => {
                // Trade-off in `quorum-sloppy-lww`.
                u64::try_from(self.clock.now().as_nanos()).unwrap_or(u64::MAX)
            }
        };
        let generation = latest_version.map_or(0, |latest_version| latest_version.generation);
        // Deliberate bug in `quorum-tied`.
        if self.source == VersionSource::CounterOnly {
            return Version { generation, time, writer: "".into(), incarnation: 0, sequence: 0 };
        }
        let sequence = self.next_sequence.fetch_add(1, Ordering::Relaxed);
        Version { generation, time, writer: self.node_id.clone(), incarnation: self.incarnation, sequence }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::{Version, VersionGenerator, VersionSource};
    use crate::node::disk::SimulatedDisk;
    use crate::test_cluster::standalone_node;

    /// Returns the version generator for a new incarnation of a node on this disk.
    fn start_incarnation(name: &str, disk: &SimulatedDisk) -> VersionGenerator {
        VersionGenerator::begin_incarnation(&standalone_node(name, disk), VersionSource::Counter)
            .now_or_never()
            .expect("the simulated disk completes immediately")
            .unwrap()
    }

    #[test]
    fn new_versions_are_unique_and_exceed_the_observed_version() {
        let (n1_disk, n2_disk) = (SimulatedDisk::default(), SimulatedDisk::default());
        let observed_version = start_incarnation("n9", &SimulatedDisk::default()).next_version(None);
        let mut versions: Vec<Version> = Vec::new();
        for generator in
            [start_incarnation("n1", &n1_disk), start_incarnation("n1", &n1_disk), start_incarnation("n2", &n2_disk)]
        {
            versions.extend([
                generator.next_version(Some(&observed_version)),
                generator.next_version(Some(&observed_version)),
                generator.clone().next_version(Some(&observed_version)),
            ]);
            // A power loss must not roll back an incarnation number that has been used.
            n1_disk.lose_unsynced();
            n2_disk.lose_unsynced();
        }
        assert!(versions.iter().all(|version| *version > observed_version));
        for (index, version) in versions.iter().enumerate() {
            assert!(!versions[..index].contains(version), "duplicate version {version:?}");
        }
    }

    #[test]
    fn the_counter_takes_precedence_over_the_node_name() {
        let (n1_generator, n9_generator) =
            (start_incarnation("n1", &SimulatedDisk::default()), start_incarnation("n9", &SimulatedDisk::default()));
        let first_version = n9_generator.next_version(None);
        assert!(n1_generator.next_version(Some(&first_version)) > first_version);
    }
}
