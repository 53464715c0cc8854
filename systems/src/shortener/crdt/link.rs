//! A link as a CRDT: an observed-remove set of timestamped targets, plus a redirect counter.
//!
//! A write adds its target and removes the targets that it has observed, so concurrent targets coexist. The result is a
//! multi-value register in which the latest update wins. A create or a claim only gives a link its initial target, so
//! it loses to every update. Otherwise, a node that has missed some updates could undo them by creating the link again.
//!
//! A link exists as long as it has a target, so the set of all links is also an observed-remove set. A delete removes
//! only the targets that it has observed, and a concurrent create wins. The version vector `seen` distinguishes removed
//! targets from targets that have not arrived yet, so no tombstones are needed.
//!
//! Sources: Bieniusa et al., "An Optimized Conflict-free Replicated Set" (2012); Almeida, Shoker and Baquero, "Delta
//! State Replicated Data Types" (2018), section 7.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::counter::GCounter;
use super::version::{Dot, VersionVector};
use crate::annotations::storage::{StoredValue, Version};
use crate::shortener::{Target, describe_link};

/// The state of a link. Every update grows the state monotonically, and replicas are combined with [`Link::merge`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Link {
    /// The version vector of the changes that this state includes.
    seen: VersionVector,
    /// The concurrent targets, ordered by dot.
    targets: BTreeSet<Entry>,
    redirects: GCounter,
}

/// A target, and the change that wrote it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Entry(Dot, String, #[serde(default, skip_serializing_if = "Rank::is_update")] Rank);

/// The higher rank wins among concurrent targets, whatever their timestamps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Rank {
    Initial,
    #[default]
    Update,
}

impl Rank {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    fn is_update(&self) -> bool {
        *self == Rank::Update
    }
}

impl Link {
    pub(super) fn version_vector(&self) -> &VersionVector {
        &self.seen
    }

    pub(super) fn redirect_count(&self) -> u64 {
        self.redirects.value()
    }

    fn winner(&self) -> Option<&Entry> {
        self.targets.iter().max_by_key(|Entry(dot, _, rank)| (rank, dot))
    }

    /// Returns the URL of the winning target.
    pub(super) fn winning_url(&self) -> Option<&str> {
        self.winner().map(|Entry(_, url, _)| url.as_str())
    }

    /// Returns the winning URL and its siblings without duplicates, or `None` if the link does not exist.
    pub(super) fn target(&self) -> Option<Target> {
        let url = self.winning_url()?.to_owned();
        let siblings: BTreeSet<&String> = self.targets.iter().map(|Entry(_, url, _)| url).collect();
        let siblings = siblings.into_iter().filter(|sibling| **sibling != url).cloned().collect();
        Some(Target { url, siblings })
    }

    /// Describes the winning URL, its siblings and the redirect count for run reports. Returns `None` if the link does
    /// not exist.
    pub(super) fn describe(&self) -> Option<StoredValue> {
        let Target { url, siblings } = self.target()?;
        let mut value = describe_link(&url, self.redirect_count());
        value.siblings = siblings;
        value.visits_by_node = self.redirects.shares();
        value.version = self.winner().map(|Entry(dot, ..)| Version::Timestamp(dot.at.wall_time()));
        Some(value)
    }

    /// Adds a target and keeps the existing targets. Re-adding a target under a new dot protects it from deletes that
    /// observed only the old dot.
    pub(super) fn add_target(&mut self, dot: Dot, url: &str, rank: Rank) {
        self.targets.retain(|Entry(_, existing_url, existing_rank)| existing_url != url || *existing_rank > rank);
        self.targets.insert(Entry(dot.clone(), url.to_owned(), rank));
        self.seen.observe(dot);
    }

    /// Replaces all targets that this replica has observed with a new target.
    pub(super) fn replace_targets(&mut self, dot: Dot, url: &str) {
        self.targets.clear();
        self.add_target(dot, url, Rank::Update);
    }

    /// Removes all targets that this replica has observed.
    pub(super) fn clear_targets(&mut self, dot: Dot) {
        self.targets.clear();
        self.seen.observe(dot);
    }

    /// Counts a redirect.
    pub(super) fn count_redirect(&mut self, dot: Dot) {
        self.redirects.increment(dot.by.clone());
        self.seen.observe(dot);
    }

    /// Merges `other` into this state. A target survives if both states have it, or if the state that lacks it has not
    /// observed it yet.
    pub(super) fn merge(&mut self, other: &Link) {
        self.targets.retain(|target| other.targets.contains(target) || !other.seen.covers(&target.0));
        let unseen_targets = other.targets.iter().filter(|Entry(dot, ..)| !self.seen.covers(dot));
        self.targets.extend(unseen_targets.cloned());
        self.seen.merge(&other.seen);
        self.redirects.merge(&other.redirects);
    }

    /// Returns whether this state has seen every change in `other`, so that a merge would have no effect.
    pub(super) fn includes(&self, other: &Link) -> bool {
        self.seen.includes(&other.seen)
    }

    /// Returns the merge of both states.
    pub(super) fn merged_with(&self, other: &Link) -> Link {
        let mut merged_link = self.clone();
        merged_link.merge(other);
        merged_link
    }

    /// Merges both states but adds up the redirect counts. This is the deliberate bug in `crdt-sum`.
    pub(super) fn merged_adding_counts(&self, other: &Link) -> Link {
        let mut merged_link = self.merged_with(other);
        merged_link.redirects = self.redirects.sum_with(&other.redirects);
        merged_link
    }

    /// Merges both states but keeps every target that either state has, even if the other removed it. This is the
    /// deliberate bug in `crdt-resurrects`.
    pub(super) fn merged_keeping_removed(&self, other: &Link) -> Link {
        let mut merged_link = self.merged_with(other);
        merged_link.targets.extend(self.targets.union(&other.targets).cloned());
        merged_link
    }

    /// Returns the approximate size of this link in a message, in bytes.
    pub(super) fn size_bytes(&self) -> usize {
        let url_bytes: usize = self.targets.iter().map(|Entry(_, url, _)| url.len()).sum();
        url_bytes + 64 * (self.targets.len() + self.seen.iter().count() + 1)
    }
}
