//! Names the design to choose, what it gives up, why the runner-up lost, and the keys of the study that could change the choice.

use std::collections::BTreeMap;

use super::decision::Decision;
use super::finding::{Assumption, Status};
use super::ranking::{Candidate, Risk, rank};
use crate::report::formatting::format_list;
use crate::table::Scorecard;
use crate::table::figures::MEAN_LATENCY;
use crate::wording::figure_text::format_value;
use crate::wording::{costs, terms};

/// The most designs that a sentence lists by name.
const MAX_NAMES: usize = 3;

impl Candidate<'_> {
    /// Returns whether more seeds could settle every requirement that the design is not known to meet.
    fn lacks_only_samples(&self) -> bool {
        self.decision.findings.iter().all(|finding| !finding.open_sources.is_empty())
    }

    /// Returns whether every requirement that the design does not meet depends on `assumption`.
    fn fails_only_by(&self, assumption: &Assumption) -> bool {
        let findings = &self.decision.findings;
        !findings.is_empty() && findings.iter().all(|finding| finding.assumption.as_ref() == Some(assumption))
    }
}

/// States the result in a few paragraphs. The first one is the answer.
pub fn recommend(cards: &[Scorecard], decisions: &[Decision]) -> Vec<String> {
    let candidates = rank(cards, decisions);
    let select = |is_selected: &dyn Fn(&Candidate<'_>) -> bool| -> Vec<Candidate<'_>> {
        candidates.iter().copied().filter(is_selected).collect()
    };
    let qualified = select(&|candidate| candidate.decision.status == Status::Met);
    let mut paragraphs = match qualified.first() {
        Some(winner) => describe_choice(winner, candidates.get(1)),
        None => vec![describe_no_choice(&candidates)],
    };
    for Decision { system, repair, .. } in decisions {
        paragraphs.extend(
            repair.iter().map(|repair| {
                format!("With `{repair}`, {system} missed no requirement. Add that design to the study.")
            }),
        );
    }

    let undecided = select(&|candidate| candidate.decision.status == Status::TooClose);
    let (needs_seeds, needs_longer_runs) = undecided.into_iter().partition(Candidate::lacks_only_samples);
    let advice = [
        (needs_seeds, "It is too close to call for {}. Try more `--seeds`."),
        (needs_longer_runs, "The runs are too short to decide for {}."),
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
    let mut results = qualified.iter().flat_map(|candidate| &candidate.decision.results);
    if results.any(|result| result.assumption == Some(Assumption::FailoverDelay)) {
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

fn describe_choice(winner: &Candidate<'_>, runner_up: Option<&Candidate<'_>>) -> Vec<String> {
    let conditions: Vec<String> = winner.conditions().iter().map(|condition| format!(" {condition}")).collect();
    let caveat = match unproven_requirements(winner) {
        Some(requirements) => format!(", but it does not guarantee {requirements}"),
        None => String::new(),
    };
    let mut paragraphs =
        vec![format!("Choose {}. It meets all requirements{}{caveat}.", winner.card.label, conditions.join(" and"))];

    let mut costs = Vec::new();
    for result in &winner.decision.results {
        if let Some(situation) = &result.exceeded_in {
            costs.push(format!("exceeds {} {}", result.requirement, terms::during(winner.card, situation)));
        }
    }
    costs.extend(costs::of_design(winner.card));
    paragraphs.push(if costs.is_empty() {
        "It showed no weakness.".to_owned()
    } else {
        format!("In return, it {}.", format_list(&costs))
    });
    paragraphs
        .extend(runner_up.map(|other| format!("The runner-up, {}, {}.", other.card.label, why_it_lost(other, winner))));
    paragraphs
}

fn unproven_requirements(design: &Candidate<'_>) -> Option<String> {
    let unproven = design.decision.results.iter().filter(|result| result.is_unproven);
    let requirements: Vec<&str> = unproven.map(|result| result.requirement.as_str()).collect();
    (!requirements.is_empty()).then(|| format_list(&requirements))
}

fn why_it_lost(loser: &Candidate<'_>, winner: &Candidate<'_>) -> String {
    let Decision { status, findings, .. } = loser.decision;
    if *status != Status::Met {
        let worst: Vec<&str> =
            findings.iter().filter(|finding| finding.status == *status).map(|finding| &*finding.requirement).collect();
        let verb = if *status == Status::Missed { "misses" } else { "is not known to meet" };
        return format!("{verb} {}", format_list(&worst));
    }

    let [latency, winning_latency] = [loser, winner].map(|design| format_value(&MEAN_LATENCY, design.latency_ms()));
    let further_risk = if loser.risk() > winner.risk() { loser.risk() } else { Risk::None };
    match further_risk {
        Risk::Broken => "breaks its own guarantee".to_owned(),
        Risk::Unproven => format!("does not guarantee {}", unproven_requirements(loser).unwrap_or_default()),
        Risk::Conditional => format!("qualifies with a condition ({})", loser.conditions().join(" and ")),
        Risk::None if latency != winning_latency && loser.latency_ms() > winner.latency_ms() => {
            format!("also qualifies, but its mean latency is {latency} instead of {winning_latency}")
        }
        Risk::None if winner.card.is_linearizable() && !loser.card.is_linearizable() => {
            "also qualifies at a similar latency, but is not linearizable".to_owned()
        }
        Risk::None => "also qualifies, and is about as fast".to_owned(),
    }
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

    // Designs can miss different requirements, and only the user knows which to relax.
    let mut near_misses: BTreeMap<&str, Vec<Candidate<'_>>> = BTreeMap::new();
    for candidate in candidates.iter().filter(|_| candidates.len() > 1) {
        if let [miss] = &candidate.decision.findings[..] {
            near_misses.entry(&miss.requirement).or_default().push(*candidate);
        }
    }

    let mut sentences = vec!["No design meets all requirements.".to_owned()];
    for (requirement, designs) in near_misses {
        let verb = if designs.len() == 1 { "misses" } else { "miss" };
        sentences.push(format!("{} {verb} only {requirement}.", list(&designs)));
    }
    sentences.join(" ")
}
