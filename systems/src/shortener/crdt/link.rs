//! A link as a CRDT: an observed-remove set of timestamped targets, plus a redirect counter.
//!
//! A write adds its target and removes the targets that it has observed, so concurrent targets coexist. The result is a
//! multi-value register in which the latest value wins.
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
    /// The concurrent targets, ordered by dot. The latest target wins.
    targets: BTreeSet<(Dot, String)>,
    redirects: GCounter,
}

impl Link {
    pub(super) fn version_vector(&self) -> &VersionVector {
        &self.seen
    }

    pub(super) fn redirect_count(&self) -> u64 {
        self.redirects.value()
    }

    /// Returns the URL of the winning target.
    pub(super) fn winning_url(&self) -> Option<&str> {
        self.targets.last().map(|(_, url)| url.as_str())
    }

    /// Returns the winning URL and its siblings without duplicates, or `None` if the link does not exist.
    pub(super) fn target(&self) -> Option<Target> {
        let url = self.winning_url()?.to_owned();
        let siblings: BTreeSet<&String> = self.targets.iter().map(|(_, url)| url).collect();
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
        value.version = self.targets.last().map(|(dot, _)| Version::Timestamp(dot.at.wall_time()));
        Some(value)
    }

    /// Adds a target and keeps the existing targets. Re-adding a target under a new dot protects it from deletes that
    /// observed only the old dot.
    pub(super) fn add_target(&mut self, dot: Dot, url: &str) {
        self.targets.retain(|(_, existing_url)| existing_url != url);
        self.insert_target(dot, url);
    }

    /// Replaces all targets that this replica has observed with a new target.
    pub(super) fn replace_targets(&mut self, dot: Dot, url: &str) {
        self.targets.clear();
        self.insert_target(dot, url);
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

    fn insert_target(&mut self, dot: Dot, url: &str) {
        self.targets.insert((dot.clone(), url.to_owned()));
        self.seen.observe(dot);
    }

    /// Merges `other` into this state. A target survives if both states have it, or if the state that lacks it has not
    /// observed it yet.
    pub(super) fn merge(&mut self, other: &Link) {
        self.targets.retain(|target| other.targets.contains(target) || !other.seen.covers(&target.0));
        let unseen_targets = other.targets.iter().filter(|(dot, _)| !self.seen.covers(dot));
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
        let url_bytes: usize = self.targets.iter().map(|(_, url)| url.len()).sum();
        url_bytes + 64 * (self.targets.len() + self.seen.iter().count() + 1)
    }
}
