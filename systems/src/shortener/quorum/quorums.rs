//! The sets of replicas that a request can wait for, and whether two such sets must share a replica.
//!
//! Source: the consistency levels `LOCAL_QUORUM` and `EACH_QUORUM` of Apache Cassandra, whose data centers are the
//! regions here.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::node::{Node, majority};

/// A rule for the replicas that a request waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum QuorumRule {
    /// This many replicas, in any regions.
    Any(usize),
    /// A majority of the coordinator's region.
    Local,
    /// A majority of each region.
    Each,
}

impl QuorumRule {
    /// Returns whether every quorum of this rule shares a replica with every quorum of `other`, whichever nodes
    /// coordinate the two requests.
    pub(super) fn overlaps(self, other: QuorumRule, region_sizes: &[usize]) -> bool {
        match (self, other) {
            // The replicas can be anywhere, so they avoid the other quorum if enough replicas are outside it.
            (QuorumRule::Any(count), rule) | (rule, QuorumRule::Any(count)) => {
                count + rule.min_size(region_sizes) > region_sizes.iter().sum()
            }
            (QuorumRule::Local, QuorumRule::Local) => region_sizes.len() == 1,
            (QuorumRule::Each, _) | (_, QuorumRule::Each) => true,
        }
    }

    pub(super) fn min_size(self, region_sizes: &[usize]) -> usize {
        let majorities = region_sizes.iter().copied().map(majority);
        match self {
            QuorumRule::Any(count) => count,
            QuorumRule::Local => majorities.min().expect("a cluster has a region"),
            QuorumRule::Each => majorities.sum(),
        }
    }
}

/// A [`QuorumRule`] as one coordinator applies it. A request needs enough replies from every group.
#[derive(Clone, Debug)]
pub(super) struct Quorum {
    groups: Vec<Group>,
}

#[derive(Clone, Debug)]
struct Group {
    members: Vec<Arc<str>>,
    needed: usize,
}

impl Quorum {
    /// Applies `rule` to the requests that `coordinator` receives. The regions take the nodes in the order of their
    /// numbers.
    pub(super) fn new(rule: QuorumRule, coordinator: &Node, region_sizes: &[usize]) -> Quorum {
        let mut nodes = Vec::from_iter(coordinator.lifecycle.founders().members.clone());
        // In alphabetical order, `n10` precedes `n2`.
        nodes.sort_by_key(|node| node.len());
        if let QuorumRule::Any(needed) = rule {
            return Quorum { groups: vec![Group { members: nodes, needed }] };
        }

        let mut nodes = nodes.into_iter();
        let regions = region_sizes
            .iter()
            .map(|&size| Group { members: nodes.by_ref().take(size).collect(), needed: majority(size) });
        let is_required = |region: &Group| rule == QuorumRule::Each || region.members.contains(&coordinator.id);
        Quorum { groups: regions.filter(is_required).collect() }
    }

    /// Returns the quorum of a cluster that has been resized, which is a majority of each of these sets of members.
    pub(super) fn majorities<'m>(member_sets: impl Iterator<Item = &'m BTreeSet<Arc<str>>>) -> Quorum {
        let to_group =
            |members: &BTreeSet<_>| Group { members: Vec::from_iter(members.clone()), needed: majority(members.len()) };
        Quorum { groups: member_sets.map(to_group).collect() }
    }

    /// Returns whether a reply from `replica` can count.
    pub(super) fn includes(&self, replica: &Arc<str>) -> bool {
        self.groups.iter().any(|group| group.members.contains(replica))
    }

    /// Returns the number of replies that a request needs.
    pub(super) fn size(&self) -> usize {
        self.groups.iter().map(|group| group.needed).sum()
    }

    /// Returns how many of the needed replies these distinct replicas provide.
    pub(super) fn count(&self, replicas: &[Arc<str>]) -> usize {
        let members_among = |group: &Group| replicas.iter().filter(|replica| group.members.contains(replica)).count();
        self.groups.iter().map(|group| members_among(group).min(group.needed)).sum()
    }

    /// Returns whether these distinct replicas form a quorum.
    pub(super) fn is_met_by(&self, replicas: &[Arc<str>]) -> bool {
        // Trade-off in `quorum-weak`.
        self.count(replicas) == self.size()
    }
}
