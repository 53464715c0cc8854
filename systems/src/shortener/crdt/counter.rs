//! A grow-only counter (G-Counter). Each actor increments its own entry, and the value is the sum of all entries.
//!
//! Source: Shapiro, Preguiça, Baquero and Zawirski, "A comprehensive study of Convergent and Commutative Replicated
//! Data Types" (2011), specification 6.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::version::Actor;

/// A grow-only counter that stores each actor's number of increments.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct GCounter(BTreeMap<Actor, u64>);

impl GCounter {
    pub(super) fn increment(&mut self, actor: Actor) {
        *self.0.entry(actor).or_default() += 1;
    }

    pub(super) fn value(&self) -> u64 {
        self.0.values().fold(0, |sum, count| sum.saturating_add(*count))
    }

    /// Returns each actor's node and count, for run reports.
    pub(super) fn shares(&self) -> Vec<(String, u64)> {
        self.0.iter().map(|(actor, count)| (actor.node().to_owned(), *count)).collect()
    }

    /// Merges `other` by taking each actor's higher count, which is the more recent count.
    pub(super) fn merge(&mut self, other: &GCounter) {
        for (actor, &count) in &other.0 {
            let local_count = self.0.entry(actor.clone()).or_default();
            *local_count = count.max(*local_count);
        }
    }

    /// Returns the sum of both counters. This is not a valid merge because it is not idempotent: merging a counter
    /// twice counts it twice.
    pub(super) fn sum_with(&self, other: &GCounter) -> GCounter {
        let mut sum = self.clone();
        for (actor, count) in &other.0 {
            let local_count = sum.0.entry(actor.clone()).or_default();
            *local_count = local_count.saturating_add(*count);
        }
        sum
    }
}
