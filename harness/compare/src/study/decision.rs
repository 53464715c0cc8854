//! Decides which designs meet the requirements of a study.

use std::collections::BTreeSet;

use serde::Serialize;

use super::evaluation::{evaluate_aliases, evaluate_consistency};
use super::failures::{evaluate_everywhere, evaluate_isolation, evaluate_named, evaluate_survival};
use super::finding::{RequirementResult, Status};
use super::ranking::rank;
use super::requirement::{Condition, Requirement};
use crate::inputs::Situation;
use crate::table::Scorecard;
use crate::table::figures::{DOWNTIME, Figure, READS_SERVED, RTO, Source};
use crate::table::situations::SituationRow;

/// The result for one design.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Decision {
    /// The label of the design.
    pub system: String,
    /// The worst status of any requirement.
    pub status: Status,
    /// The requirements that the design is not known to meet.
    pub findings: Vec<RequirementResult>,
    /// The result of every requirement, in the order of the study.
    pub results: Vec<RequirementResult>,
    /// Whether this is the recommended design.
    pub chosen: bool,
    /// A parameter with which the design missed no requirement, such as `wait=1`.
    pub repair: Option<String>,
}

impl Decision {
    pub(super) fn new(card: &Scorecard, requirements: &[Requirement]) -> Decision {
        let survivals =
            requirements.iter().filter(|requirement| !matches!(requirement.condition, Condition::During(..)));
        let required: Vec<Situation> = survivals.filter_map(Requirement::situation).collect();

        let to_finding = |Requirement { text, condition }: &Requirement| {
            let finding =
                evaluate(card, condition, &required).unwrap_or_else(|| RequirementResult::new(Status::NotMeasured, ""));
            RequirementResult { requirement: text.clone(), ..finding }
        };
        let results: Vec<RequirementResult> = requirements.iter().map(to_finding).collect();
        Decision {
            system: card.label.clone(),
            status: results.iter().map(|result| result.status).max().unwrap_or(Status::Met),
            findings: results.iter().filter(|result| result.status != Status::Met).cloned().collect(),
            results,
            chosen: false,
            repair: None,
        }
    }

    pub(super) fn misses(&self) -> impl Iterator<Item = &RequirementResult> {
        self.findings.iter().filter(|finding| finding.status == Status::Missed)
    }

    /// Returns whether the design could qualify with more seeds, without relying on an anomaly merely not occurring.
    pub(super) fn is_promising(&self) -> bool {
        self.status <= Status::TooClose && !self.results.iter().any(|result| result.is_unproven)
    }
}

/// Returns `None` if the requirement cannot be evaluated. The design must survive the `required` situations.
fn evaluate(card: &Scorecard, condition: &Condition, required: &[Situation]) -> Option<RequirementResult> {
    match condition {
        Condition::Limit(limit) => evaluate_everywhere(card, *limit, required),
        Condition::During(situation, limit) => evaluate_named(card, situation, *limit),
        Condition::Consistency(level) => evaluate_consistency(card, *level),
        Condition::UniqueAliases => evaluate_aliases(card),
        Condition::Survives(situation) => evaluate_survival(card, situation),
        Condition::SurvivesIsolation => evaluate_isolation(card),
    }
}

/// Returns one decision for each design, or nothing if there are no requirements.
pub fn decide(cards: &[Scorecard], requirements: &[Requirement]) -> Vec<Decision> {
    if requirements.is_empty() {
        return Vec::new();
    }

    let mut decisions: Vec<Decision> = cards.iter().map(|card| Decision::new(card, requirements)).collect();
    if let Some(best) = rank(cards, &decisions).first().map(|candidate| candidate.index) {
        decisions[best].chosen = decisions[best].status == Status::Met;
    }
    decisions
}

/// Returns the runs of which more could change the answer about a design. One clearly missed requirement settles it.
pub(super) fn open_sources(card: &Scorecard, requirements: &[Requirement]) -> BTreeSet<Source> {
    // One seed says little about the user's own faults, but the runs of a real program are expensive.
    let is_named = |row: &&SituationRow| matches!(row.situation, Situation::Nemesis(_) | Situation::Schedule(_));
    let mut sources: BTreeSet<Source> = card
        .situations
        .iter()
        .filter(is_named)
        .filter(|_| !card.is_real)
        .map(|row| row.source(&READS_SERVED))
        .collect();

    if requirements.is_empty() {
        // A single failover says little about the worst one, but a real program needs several seconds for each.
        let pauses = [(DOWNTIME, Source::HostFailovers), (RTO, Source::RegionFailovers)].into_iter();
        let has_failover = |figure: &Figure| card.value(figure).is_some_and(|ms| ms > 0.0 && ms.is_finite());
        sources.extend(pauses.filter(|(figure, _)| has_failover(figure) && !card.is_real).map(|(_, source)| source));
        return sources;
    }
    let results = Decision::new(card, requirements).results;
    if results.iter().any(|result| result.status == Status::Missed && result.open_sources.is_empty()) {
        return BTreeSet::new();
    }
    sources.extend(results.into_iter().flat_map(|result| result.open_sources));
    sources
}

/// Returns 0 if a design meets all requirements or there are none, 1 if every design misses one, and otherwise 2.
pub fn exit_code(decisions: &[Decision]) -> u8 {
    match decisions.iter().map(|decision| decision.status).min() {
        None | Some(Status::Met) => 0,
        Some(Status::Missed) => 1,
        Some(_) => 2,
    }
}
