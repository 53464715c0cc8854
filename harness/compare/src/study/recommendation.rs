//! Names the design to choose, and the keys of the study that could change the choice.

use super::decision::{Decision, Status};
use super::evaluation::Assumption;
use crate::measure::Scorecard;
use crate::measure::figure_text::format_value;
use crate::measure::figures::MEAN_LATENCY;
use crate::measure::scorecard::Guarantee;
use crate::report::formatting::format_list;

/// A linearizable design is preferred to a weaker one if its mean latency is at most this many times as high.
const SIMILAR_LATENCY: f64 = 1.1;

/// The most designs that a sentence lists by name.
const MAX_NAMES: usize = 3;

#[derive(Clone, Copy)]
struct Candidate<'a> {
    card: &'a Scorecard,
    decision: &'a Decision,
}

impl Candidate<'_> {
    fn conditions(&self) -> Vec<&str> {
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

    /// Orders the designs that meet the requirements by how much a user must take on trust.
    fn risk(&self) -> (bool, bool) {
        let is_broken = matches!(self.card.guarantee, Guarantee::Refuted { .. } | Guarantee::KnownBug);
        (is_broken, !self.conditions().is_empty())
    }

    fn latency_ms(&self) -> f64 {
        self.card.value(&MEAN_LATENCY).unwrap_or(f64::INFINITY)
    }

    fn relies_on(&self, assumption: &Assumption, is_met: bool) -> bool {
        let mut results = self.decision.results.iter();
        results.any(|result| result.assumption.as_ref() == Some(assumption) && (result.status == Status::Met) == is_met)
    }

    /// Returns whether every requirement that the design does not meet depends on `assumption`.
    fn fails_only_by(&self, assumption: &Assumption) -> bool {
        let findings = &self.decision.findings;
        !findings.is_empty() && findings.iter().all(|finding| finding.assumption.as_ref() == Some(assumption))
    }
}

/// States the result in a few paragraphs. The first one is the answer.
pub fn recommend(cards: &[Scorecard], decisions: &[Decision]) -> Vec<String> {
    let candidates: Vec<Candidate<'_>> =
        cards.iter().zip(decisions).map(|(card, decision)| Candidate { card, decision }).collect();
    let select = |is_selected: &dyn Fn(&Candidate<'_>) -> bool| -> Vec<Candidate<'_>> {
        candidates.iter().copied().filter(is_selected).collect()
    };
    let qualified = select(&|candidate| candidate.decision.status == Status::Met);
    let mut paragraphs =
        vec![if qualified.is_empty() { describe_no_choice(&candidates) } else { describe_choice(&qualified) }];

    let advice = [
        (select(&|candidate| candidate.decision.status == Status::TooClose), "It is too close to call for {}."),
        (
            select(&|candidate| candidate.fails_only_by(&Assumption::DiskSync)),
            "Set `disk_sync` if your disks are faster, because {} could then qualify.",
        ),
        (
            select(&|candidate| candidate.fails_only_by(&Assumption::Rounding)),
            "The simulation rounds every message and sync up to whole milliseconds, which overstates the latency of {}.",
        ),
        (
            select(&|candidate| candidate.fails_only_by(&Assumption::Leader)),
            "The latency of {} depends on the region of its leader. For raft, the parameter `region` chooses it.",
        ),
    ];
    for (designs, sentence) in advice.iter().filter(|(designs, _)| !designs.is_empty()) {
        paragraphs.push(sentence.replace("{}", &list(designs)));
    }
    if qualified.iter().any(|candidate| candidate.relies_on(&Assumption::FailoverDelay, true)) {
        paragraphs.push("Clients leave a failed node at once here. Set `failover_delay` if yours do not.".to_owned());
    }
    paragraphs
}

fn list(designs: &[Candidate<'_>]) -> String {
    if designs.len() > MAX_NAMES {
        return format!("{} designs", designs.len());
    }
    format_list(&designs.iter().map(|design| design.card.label.as_str()).collect::<Vec<_>>())
}

fn describe_choice(qualified: &[Candidate<'_>]) -> String {
    let least_risk = qualified.iter().map(Candidate::risk).min();
    let mut safest: Vec<Candidate<'_>> =
        qualified.iter().copied().filter(|design| Some(design.risk()) == least_risk).collect();
    safest.sort_by(|a, b| a.latency_ms().total_cmp(&b.latency_ms()));
    let fastest = safest[0];
    let is_similar = |design: &&Candidate<'_>| design.latency_ms() <= SIMILAR_LATENCY * fastest.latency_ms();
    let choice = *safest.iter().filter(is_similar).find(|design| design.card.is_linearizable()).unwrap_or(&fastest);

    let conditions: String =
        choice.conditions().iter().map(|condition| [" ", condition].concat()).collect::<Vec<_>>().join(" and");
    let answer = format!("Choose {}. It meets all requirements{conditions}.", choice.card.label);
    let others: Vec<Candidate<'_>> =
        qualified.iter().copied().filter(|design| design.card.label != choice.card.label).collect();
    let latency = format_value(&MEAN_LATENCY, choice.latency_ms());
    let reason = if others.is_empty() {
        return answer;
    } else if others.iter().all(|other| other.latency_ms() > choice.latency_ms()) {
        format!("the choice has the lowest mean latency ({latency})")
    } else if others.iter().all(|other| other.risk() > choice.risk()) {
        "only with a condition or a broken guarantee".to_owned()
    } else if choice.card.label != fastest.card.label {
        "the choice is linearizable at a similar latency".to_owned()
    } else {
        format!("none is faster ({latency} on average) without a further risk")
    };
    format!("{answer} So {} {}, but {reason}.", if others.len() == 1 { "does" } else { "do" }, list(&others))
}

fn describe_no_choice(candidates: &[Candidate<'_>]) -> String {
    if let Some(open) = candidates
        .iter()
        .min_by_key(|design| design.decision.status)
        .filter(|best| best.decision.status != Status::Missed)
    {
        let is_unmeasured = open.decision.status == Status::NotMeasured;
        let reason = if is_unmeasured { ", because a figure could not be measured" } else { "" };
        return format!("No design is known to meet all requirements{reason}.");
    }
    let misses = |design: &Candidate<'_>| -> Vec<String> {
        design.decision.findings.iter().map(|finding| finding.requirement.clone()).collect()
    };
    let closest: Vec<Candidate<'_>> = candidates.iter().copied().filter(|design| misses(design).len() == 1).collect();
    match closest[..] {
        [design] if candidates.len() > 1 => {
            format!("No design meets all requirements. {} misses only {}.", design.card.label, misses(&design)[0])
        }
        _ => "No design meets all requirements.".to_owned(),
    }
}
