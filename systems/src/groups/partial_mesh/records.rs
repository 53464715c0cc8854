//! One node's view of every node's members and liveness. A node is considered alive while its gossiped heartbeat
//! counter keeps increasing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

/// A node's members are hidden if its heartbeat counter has not increased for this long. The timeout allows for
/// heartbeats that travel several hops.
const HEARTBEAT_TIMEOUT: Duration = Duration::from_millis(700);

/// The versioned list of local members that a node publishes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct MembershipRecord {
    /// The node's incarnation and the number of membership changes in that incarnation.
    version: (u64, u64),
    /// The node's members, keyed by group name.
    members: BTreeMap<String, BTreeSet<String>>,
}

impl MembershipRecord {
    /// Returns the node's members in `group`, or `None` if the record has no entry for the group.
    pub(super) fn members(&self, group: &str) -> Option<&BTreeSet<String>> {
        self.members.get(group)
    }
}

/// The latest known record version and heartbeat counter of each node.
pub(super) type GossipDigest = BTreeMap<Arc<str>, ((u64, u64), u64)>;

/// The latest known record of each node, keyed by node ID.
#[derive(Debug)]
pub(super) struct RecordTable {
    entries: BTreeMap<Arc<str>, NodeEntry>,
    heartbeat_timeout: Duration,
}

#[derive(Debug)]
struct NodeEntry {
    record: MembershipRecord,
    heartbeat_count: u64,
    /// The time at which `heartbeat_count` last increased or the record was replaced.
    last_updated: Instant,
}

impl RecordTable {
    /// Creates the records of a newly started node, which knows only about itself.
    pub(super) fn new(local_id: &Arc<str>, incarnation: u64, timeout_scale: u32) -> RecordTable {
        let record = MembershipRecord { version: (incarnation, 0), ..MembershipRecord::default() };
        let entries = BTreeMap::from([(
            local_id.clone(),
            NodeEntry { record, heartbeat_count: 0, last_updated: Instant::now() },
        )]);
        RecordTable { entries, heartbeat_timeout: HEARTBEAT_TIMEOUT * timeout_scale }
    }

    /// Returns the number of known nodes.
    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Increments the local node's heartbeat counter.
    pub(super) fn increment_heartbeat(&mut self, local_id: &Arc<str>) {
        let local_entry = self.entries.get_mut(local_id).expect("a node knows itself");
        (local_entry.heartbeat_count, local_entry.last_updated) = (local_entry.heartbeat_count + 1, Instant::now());
    }

    /// Applies `change` to the local members of `group`. Returns the closure's result and the new record.
    pub(super) fn update_members<R>(
        &mut self,
        local_id: &Arc<str>,
        group: &str,
        change: impl FnOnce(&mut BTreeSet<String>) -> R,
    ) -> (R, MembershipRecord) {
        let local_record = &mut self.entries.get_mut(local_id).expect("a node knows itself").record;
        local_record.version.1 += 1;
        let result = change(local_record.members.entry(group.to_owned()).or_default());
        (result, local_record.clone())
    }

    pub(super) fn digest(&self) -> GossipDigest {
        self.entries.iter().map(|(node, entry)| (node.clone(), (entry.record.version, entry.heartbeat_count))).collect()
    }

    /// Returns the records that are missing from the peer's digest or are newer than the digest's version.
    pub(super) fn newer_than(&self, peer_digest: &GossipDigest) -> Vec<(Arc<str>, MembershipRecord)> {
        let is_newer = |node: &Arc<str>, entry: &NodeEntry| {
            peer_digest.get(node).is_none_or(|(version, _)| *version < entry.record.version)
        };
        let newer_entries = self.entries.iter().filter(|(node, entry)| is_newer(node, entry));
        newer_entries.map(|(node, entry)| (node.clone(), entry.record.clone())).collect()
    }

    /// Stores `record` if it is newer than the known record for `node`. Returns `true` if the record was stored.
    pub(super) fn merge_record(&mut self, node: &Arc<str>, record: MembershipRecord) -> bool {
        let entry = self.entries.get(node);
        if entry.is_some_and(|entry| entry.record.version >= record.version) {
            return false;
        }
        // The heartbeat counter restarts at zero in each incarnation.
        let same_incarnation_entry = entry.filter(|entry| entry.record.version.0 == record.version.0);
        let heartbeat_count = same_incarnation_entry.map_or(0, |entry| entry.heartbeat_count);
        self.entries.insert(node.clone(), NodeEntry { record, heartbeat_count, last_updated: Instant::now() });
        true
    }

    /// Adopts any higher heartbeat counters from a peer's digest. Counters from a different incarnation are ignored.
    pub(super) fn merge_heartbeats(&mut self, peer_digest: &GossipDigest) {
        for (node, ((incarnation, _), heartbeat_count)) in peer_digest {
            let same_incarnation_entry =
                self.entries.get_mut(node).filter(|entry| entry.record.version.0 == *incarnation);
            if let Some(entry) = same_incarnation_entry.filter(|entry| entry.heartbeat_count < *heartbeat_count) {
                (entry.heartbeat_count, entry.last_updated) = (*heartbeat_count, Instant::now());
            }
        }
    }

    /// Returns the nodes in `all_peers` that have no recent heartbeat.
    pub(super) fn silent_peers(&self, all_peers: &[Arc<str>]) -> Vec<Arc<str>> {
        all_peers
            .iter()
            .filter(|node| !self.entries.get(*node).is_some_and(|entry| entry.is_alive(self.heartbeat_timeout)))
            .cloned()
            .collect()
    }

    /// Returns the members of `group` on all live nodes.
    pub(super) fn members(&self, local_id: &Arc<str>, group: &str) -> BTreeSet<String> {
        let live_entries =
            self.entries.iter().filter(|(node, entry)| *node == local_id || entry.is_alive(self.heartbeat_timeout));
        live_entries.filter_map(|(_, entry)| entry.record.members(group)).flatten().cloned().collect()
    }
}

impl NodeEntry {
    fn is_alive(&self, timeout: Duration) -> bool {
        self.last_updated.elapsed() <= timeout
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn records_with_member(local_id: &Arc<str>, incarnation: u64, member: &str) -> RecordTable {
        let mut records = RecordTable::new(local_id, incarnation, 1);
        records.update_members(local_id, "g", |members| members.insert(member.to_owned()));
        records.increment_heartbeat(local_id);
        records
    }

    fn sync_from(local_records: &mut RecordTable, remote_records: &RecordTable) {
        for (node, record) in remote_records.newer_than(&local_records.digest()) {
            local_records.merge_record(&node, record);
        }
        local_records.merge_heartbeats(&remote_records.digest());
    }

    #[tokio::test(start_paused = true)]
    async fn lists_members_only_for_the_latest_incarnation_of_a_live_node() {
        let [node_a, node_b]: [Arc<str>; 2] = ["a", "b"].map(Arc::from);
        let (mut local_records, mut remote_records) =
            (RecordTable::new(&node_a, 1, 1), records_with_member(&node_b, 1, "m1"));
        let listed_members = |records: &RecordTable| records.members(&node_a, "g").into_iter().collect::<Vec<String>>();
        sync_from(&mut local_records, &remote_records);
        assert_eq!(listed_members(&local_records), ["m1"]);
        tokio::time::advance(HEARTBEAT_TIMEOUT * 2).await;
        sync_from(&mut local_records, &remote_records);
        assert_eq!(listed_members(&local_records), [""; 0], "the heartbeat counter has not increased");
        remote_records.increment_heartbeat(&node_b);
        sync_from(&mut local_records, &remote_records);
        assert_eq!(listed_members(&local_records), ["m1"]);
        let old_incarnation_records = remote_records;
        sync_from(&mut local_records, &records_with_member(&node_b, 2, "m2"));
        sync_from(&mut local_records, &old_incarnation_records);
        assert_eq!(listed_members(&local_records), ["m2"]);
    }
}
