//! Orders the designs of a study from the best choice to the worst.

use super::decision::Decision;
use super::finding::{Assumption, Status};
use crate::table::Scorecard;
use crate::table::figures::MEAN_LATENCY;
use crate::table::scorecard::Guarantee;

/// A linearizable design is preferred to a weaker one if its mean latency is at most this many times as high.
const SIMILAR_LATENCY: f64 = 1.1;

/// How much a user must take on trust, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Risk {
    None,
    /// A requirement is met only under a stated condition.
    Conditional,
    /// A forbidden anomaly was not seen, but no guarantee rules it out.
    Unproven,
    /// The design violates its own guarantee.
    Broken,
}

#[derive(Clone, Copy)]
pub(super) struct Candidate<'a> {
    /// The position of the design in the study.
    pub(super) index: usize,
    pub(super) card: &'a Scorecard,
    pub(super) decision: &'a Decision,
}

impl Candidate<'_> {
    pub(super) fn conditions(&self) -> Vec<&str> {
        let mut conditions: Vec<&str> = Vec::new();
        for result in &self.decision.results {
            if let Some(Assumption::Condition(condition)) = &result.assumption {
                conditions.push(condition);
            }
        }
        conditions.sort_unstable();
        conditions.dedup();
        conditions
    }

    pub(super) fn risk(&self) -> Risk {
        if matches!(self.card.guarantee, Guarantee::Refuted { .. } | Guarantee::KnownBug) {
            Risk::Broken
        } else if self.decision.results.iter().any(|result| result.is_unproven) {
            Risk::Unproven
        } else if self.conditions().is_empty() {
            Risk::None
        } else {
            Risk::Conditional
        }
    }

    pub(super) fn latency_ms(&self) -> f64 {
        self.card.value(&MEAN_LATENCY).unwrap_or(f64::INFINITY)
    }

    fn class(&self) -> (Status, usize, Risk) {
        (self.decision.status, self.decision.misses().count(), self.risk())
    }

    fn weighted_latency_ms(&self) -> f64 {
        if self.card.is_linearizable() { self.latency_ms() } else { SIMILAR_LATENCY * self.latency_ms() }
    }
}

/// Returns the designs with the best first. Latency decides only between designs with the same risk.
pub(super) fn rank<'a>(cards: &'a [Scorecard], decisions: &'a [Decision]) -> Vec<Candidate<'a>> {
    let to_candidate = |(index, (card, decision))| Candidate { index, card, decision };
    let mut candidates: Vec<Candidate<'_>> = cards.iter().zip(decisions).enumerate().map(to_candidate).collect();
    candidates
        .sort_by(|a, b| a.class().cmp(&b.class()).then(a.weighted_latency_ms().total_cmp(&b.weighted_latency_ms())));
    candidates
}
