//! Decides which designs meet the requirements of a study.

use std::collections::BTreeSet;

use serde::Serialize;

use super::evaluation::{Assumption, Evaluation, evaluate};
use super::requirement::{Condition, Failure, Requirement};
use crate::measure::{Scorecard, Source};

/// How a design relates to a requirement or to all of them, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Status {
    /// The whole interval is within the limit.
    Met,
    /// The interval has the limit inside it.
    TooClose,
    /// The comparison has no such figure for the design.
    NotMeasured,
    /// The whole interval is beyond the limit, or a run showed a violation.
    Missed,
}

/// The result of one requirement for one design.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Finding {
    /// The requirement as the study states it.
    pub requirement: String,
    /// Whether the design meets the requirement.
    pub status: Status,
    /// The measured result, with any assumption that it depends on.
    pub evidence: String,
    #[serde(skip)]
    pub(super) assumption: Option<Assumption>,
    /// The runs of which more could change the status.
    #[serde(skip)]
    open_source: Option<Source>,
}

/// The result for one design.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Decision {
    /// The label of the design.
    pub system: String,
    /// The worst status of any requirement.
    pub status: Status,
    /// The requirements that the design is not known to meet.
    pub findings: Vec<Finding>,
    /// The result of every requirement, in the order of the study.
    pub results: Vec<Finding>,
}

impl Decision {
    fn new(card: &Scorecard, requirements: &[Requirement]) -> Decision {
        let must_survive_regions = requirements
            .iter()
            .any(|requirement| matches!(requirement.condition, Condition::Survives(Failure::RegionLoss)));
        let to_finding = |Requirement { text, condition }: &Requirement| {
            let Evaluation { status, evidence, assumption, open_source } =
                evaluate(card, *condition, must_survive_regions)
                    .unwrap_or_else(|| Evaluation::new(Status::NotMeasured, ""));
            Finding { requirement: text.clone(), status, evidence, assumption, open_source }
        };
        let results: Vec<Finding> = requirements.iter().map(to_finding).collect();
        Decision {
            system: card.label.clone(),
            status: results.iter().map(|result| result.status).max().unwrap_or(Status::Met),
            findings: results.iter().filter(|result| result.status != Status::Met).cloned().collect(),
            results,
        }
    }
}

/// Returns one decision for each design, or nothing if there are no requirements.
pub fn decide(cards: &[Scorecard], requirements: &[Requirement]) -> Vec<Decision> {
    cards.iter().filter(|_| !requirements.is_empty()).map(|card| Decision::new(card, requirements)).collect()
}

/// Returns the runs of which more could change the answer about a design. One clearly missed requirement settles it.
pub fn open_sources(card: &Scorecard, requirements: &[Requirement]) -> BTreeSet<Source> {
    if requirements.is_empty() {
        // A single failover says little about the worst one, but a real program needs several seconds for each.
        return [Source::HostFailovers, Source::RegionFailovers].into_iter().filter(|_| !card.is_real).collect();
    }
    let results = Decision::new(card, requirements).results;
    if results.iter().any(|result| result.status == Status::Missed && result.open_source.is_none()) {
        return BTreeSet::new();
    }
    results.iter().filter_map(|result| result.open_source).collect()
}

/// Returns 0 if a design meets all requirements or there are none, 1 if every design misses one, and otherwise 2.
pub fn exit_code(decisions: &[Decision]) -> u8 {
    match decisions.iter().map(|decision| decision.status).min() {
        None | Some(Status::Met) => 0,
        Some(Status::Missed) => 1,
        Some(_) => 2,
    }
}
