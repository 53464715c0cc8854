//! The targets of a fault: a named host, the leader at the time the fault begins, or the sender or receiver of an
//! in-flight message.

use std::fmt;

use rand::seq::{IndexedRandom, SliceRandom};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use crate::Cluster;

/// The reserved host name for the current leader. No node can have this name.
pub const LEADER: &str = "leader";

/// The reserved host name for a leader that no active fault affects. No node can have this name.
pub const NEXT_LEADER: &str = "next-leader";

/// The reserved host name for the sender of an in-flight message. No node can have this name.
pub const SENDER: &str = "sender";
/// The reserved host name for the receiver of an in-flight message. No node can have this name.
pub const RECEIVER: &str = "receiver";

/// A host that a fault targets.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Target {
    /// The node that claims to be the leader when the fault begins. If no node does, the fault has no target.
    Leader,
    /// The successor of a deposed leader. A step that waits for a sync waits for a leader that no active fault affects.
    NextLeader,
    /// The node that has just sent a message of a type that faults have targeted less often than other types. If there
    /// is no such message, the fault has no target.
    Sender,
    /// The node that is about to receive the message described under `Sender`.
    Receiver,
    /// The host with this name.
    Host(String),
}

impl Target {
    /// Returns `true` if the target is the sender or receiver of an in-flight message.
    pub fn is_message_endpoint(&self) -> bool {
        matches!(self, Target::Sender | Target::Receiver)
    }
}

impl From<String> for Target {
    fn from(name: String) -> Target {
        match name.as_str() {
            LEADER => Target::Leader,
            NEXT_LEADER => Target::NextLeader,
            SENDER => Target::Sender,
            RECEIVER => Target::Receiver,
            _ => Target::Host(name),
        }
    }
}

impl From<Target> for String {
    fn from(target: Target) -> String {
        target.to_string()
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Target::Leader => LEADER,
            Target::NextLeader => NEXT_LEADER,
            Target::Sender => SENDER,
            Target::Receiver => RECEIVER,
            Target::Host(name) => name,
        })
    }
}

/// A rule for selecting the targets of a generated fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TargetSpec {
    /// One random node.
    OneNode,
    /// The largest minority of the nodes, but at least one node.
    Minority,
    /// Fewer than a third of the nodes, but at least one node. This is the number of failures that a Byzantine quorum
    /// tolerates.
    MinorityThird,
    /// The smallest majority of the nodes.
    Majority,
    /// Every node.
    AllNodes,
    /// The leader, or one random node if the system has no leader.
    Leader,
    /// Redis, or one random node if the system has no Redis.
    Redis,
    /// One random host, which may be Redis.
    AnyHost,
    /// Every host, including Redis.
    AllHosts,
}

impl TargetSpec {
    /// Selects the hosts at random, and returns them in cluster order.
    pub(crate) fn select(self, rng: &mut ChaCha8Rng, cluster: &Cluster) -> Vec<Target> {
        let node_count = cluster.nodes.len();
        let hosts = match self {
            TargetSpec::Minority => sample_hosts(rng, &cluster.nodes, (node_count.saturating_sub(1) / 2).max(1)),
            TargetSpec::MinorityThird => sample_hosts(rng, &cluster.nodes, (node_count.saturating_sub(1) / 3).max(1)),
            TargetSpec::Majority => sample_hosts(rng, &cluster.nodes, node_count / 2 + 1),
            TargetSpec::AllNodes => cluster.nodes.clone(),
            TargetSpec::Leader if cluster.leads => return vec![Target::Leader],
            TargetSpec::OneNode | TargetSpec::Leader => sample_hosts(rng, &cluster.nodes, 1),
            TargetSpec::Redis => {
                cluster.redis.clone().map_or_else(|| sample_hosts(rng, &cluster.nodes, 1), |redis| vec![redis])
            }
            TargetSpec::AnyHost => sample_hosts(rng, &cluster.hosts(), 1),
            TargetSpec::AllHosts => cluster.hosts(),
        };
        hosts.into_iter().map(Target::Host).collect()
    }

    /// Picks one of `specs` at random and selects its hosts.
    pub(crate) fn select_from_any(specs: &[TargetSpec], rng: &mut ChaCha8Rng, cluster: &Cluster) -> Vec<Target> {
        specs.choose(rng).expect("the list of targets is not empty").select(rng, cluster)
    }
}

/// Returns `count` randomly chosen hosts, in their original order.
pub fn sample_hosts(rng: &mut ChaCha8Rng, hosts: &[String], count: usize) -> Vec<String> {
    let mut indexes: Vec<usize> = (0..hosts.len()).collect();
    indexes.shuffle(rng);
    indexes.truncate(count);
    indexes.sort_unstable();
    indexes.into_iter().map(|index| hosts[index].clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::{cluster, rng};

    #[test]
    fn every_spec_selects_the_expected_number_of_hosts() {
        let selected_count = |spec: TargetSpec| spec.select(&mut rng(1), &cluster(5)).len();
        assert_eq!(
            [
                TargetSpec::OneNode,
                TargetSpec::Minority,
                TargetSpec::MinorityThird,
                TargetSpec::Majority,
                TargetSpec::AllNodes
            ]
            .map(selected_count),
            [1, 2, 1, 3, 5]
        );
        assert_eq!(selected_count(TargetSpec::AllHosts), 6, "five nodes and Redis");
        assert_eq!(TargetSpec::Redis.select(&mut rng(1), &cluster(3)), [Target::Host("redis".into())]);
        assert_eq!(TargetSpec::Leader.select(&mut rng(1), &cluster(3)), [Target::Leader]);
    }

    #[test]
    fn falls_back_to_a_random_node_without_a_leader_or_redis() {
        let cluster = Cluster { redis: None, leads: false, ..cluster(3) };
        for spec in [TargetSpec::Leader, TargetSpec::Redis] {
            let mut targets: Vec<Target> = (0..50).flat_map(|seed| spec.select(&mut rng(seed), &cluster)).collect();
            targets.sort();
            targets.dedup();
            assert_eq!(targets, ["n1", "n2", "n3"].map(|node| Target::Host(node.into())), "{spec:?}");
        }
    }

    #[test]
    fn targets_serialize_as_plain_strings() {
        let host = Target::Host("n1".into());
        let targets = vec![Target::Leader, Target::NextLeader, Target::Sender, Target::Receiver, host];
        let json = serde_json::to_string(&targets).expect("names serialize to JSON");
        assert_eq!(json, r#"["leader","next-leader","sender","receiver","n1"]"#);
        assert_eq!(serde_json::from_str::<Vec<Target>>(&json).expect("the history was just written"), targets);
    }
}
