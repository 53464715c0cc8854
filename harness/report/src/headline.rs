//! The title of a report, its Observed line, and the result of each checker.

use std::time::Duration;

use netsplit_checker::{Evidence, Verdict};

use super::story::Story;
use super::{anomaly, words};
use crate::judge::{Judged, Overall};
use crate::recording::Stuck;

/// The page's name.
pub(super) fn title(story: &Story<'_>) -> String {
    format!("{}: {}", story.results.overall.label(), story.run())
}

/// Returns the heading of the report, such as `Lost write: redis-failover dropped an acknowledged write`.
pub(super) fn heading(story: &Story<'_>) -> String {
    let results = story.results;
    let found = match (results.overall, story.witness()) {
        (Overall::Invalid, Some((_, evidence))) => return anomaly::title(story, evidence),
        (Overall::Invalid, None) => "violation".to_owned(),
        (Overall::Liveness, _) => format!("{} failed to recover", words::count(results.stuck.len(), "node")),
        (Overall::Valid, _) => "no violation found".to_owned(),
        (Overall::Vacuous, _) => "inconclusive (vacuous run)".to_owned(),
        (Overall::Unknown, _) => "inconclusive (checker could not decide)".to_owned(),
    };
    let families = if story.is_broken() { story.case.present_families() } else { story.families() };
    let families: Vec<String> = families.into_iter().map(words::clipped).collect();
    let under = if families.iter().all(|family| family == "none") {
        "without any fault".to_owned()
    } else {
        format!("under {}", words::listed(&families.into_iter().filter(|it| it != "none").collect::<Vec<_>>()))
    };
    format!("{}: {found} {under}", story.case.system.name)
}

/// The verdict as a badge says it: what a system does under faults that it does not promise to live with breaks no promise.
pub(super) fn badge(story: &Story<'_>) -> (&'static str, String) {
    let overall = story.results.overall;
    if story.is_broken() && story.is_beyond() {
        return ("beyond", format!("{}, outside its guarantees", overall.label()));
    }
    (overall.word(), overall.label().to_owned())
}

/// What was seen.
pub(super) fn seen(story: &Story<'_>) -> String {
    let results = story.results;
    match results.overall {
        Overall::Invalid => match story.witness() {
            Some((_, evidence)) => finding(story, evidence),
            None => "A guarantee was violated".to_owned(),
        },
        Overall::Liveness => {
            let stuck = words::count(results.stuck.len(), "node");
            if results.effects.is_empty() {
                format!("{stuck} did not respond to the final reads, although no fault was injected")
            } else {
                let within = words::about(story.case.time_to_come_back());
                format!("{stuck} failed to recover within {within} after all faults were healed")
            }
        }
        Overall::Unknown => "A checker could not decide whether the guarantee holds".to_owned(),
        Overall::Vacuous => {
            "No violation was found, but the run was vacuous: it could not have revealed a violation".to_owned()
        }
        Overall::Valid => {
            let hits = results.effects.iter().filter(|effect| effect.is_effective()).count();
            let through = match hits {
                0 => String::new(),
                hits => format!(" under {}", words::count(hits, "effective fault")),
            };
            format!("No violation was found in {}{through}", words::count(story.operations.len(), "operation"))
        }
    }
}

/// Describes a violation in complete sentences, without the final period.
pub(super) fn finding(story: &Story<'_>, evidence: &Evidence) -> String {
    anomaly::description(story, evidence)
}

/// Why the verdict is what it is, checker by checker and node by node.
pub(super) fn because(story: &Story<'_>) -> Vec<String> {
    let results = story.results;
    let mut because: Vec<String> = results.verdicts.iter().map(verdict).collect();
    let is_told = |reason: &&String| {
        let of_checker = |judged: &Judged| match &judged.verdict {
            Verdict::Valid { vacuous: Some(vacuous) } => {
                *reason == vacuous || **reason == format!("{}: {vacuous}", judged.checker)
            }
            _ => false,
        };
        results.verdicts.iter().any(of_checker)
    };
    let passes = results.overall != Overall::Invalid;
    let others = results.vacuous.iter().filter(|reason| passes && !is_told(reason));
    because.extend(others.map(|reason| format!("The run is inconclusive: {reason}.")));
    because.extend(results.stuck.iter().take(50).map(stuck));
    because.extend(story.case.slow_disks().filter(|_| !results.stuck.is_empty()).map(|disks| slow(&disks, story)));
    because
}

/// What no heal ends, where nodes did not come back.
fn slow(disks: &str, story: &Story<'_>) -> String {
    let leads =
        ". A leader that waits for its disk sends its heartbeats late, so it can lose its leadership repeatedly";
    let leads = if story.case.system.leads { leads } else { "" };
    format!("Slow disks are never healed: {disks} until the end of the run{leads}.")
}

/// A checker's answer in a few words.
fn verdict(judged: &Judged) -> String {
    let description = match &judged.verdict {
        Verdict::Valid { vacuous: None } => "valid".to_owned(),
        Verdict::Valid { vacuous: Some(reason) } => format!("inconclusive, because {reason}"),
        Verdict::Unknown(cause) => format!("inconclusive, because it could not decide: {cause}"),
        Verdict::Invalid(evidence) => {
            let mut kinds: Vec<String> = Vec::new();
            for evidence in evidence {
                let kind = words::clipped(&evidence.anomaly);
                if !kinds.contains(&kind) && kinds.len() < 6 {
                    kinds.push(kind);
                }
            }
            format!("invalid, {} ({})", words::count(evidence.len(), "violation"), words::listed(&kinds))
        }
    };
    format!("Checker {}: {description}.", judged.checker)
}

/// Room for the end of a process: what it was asked last, and why it ended.
pub(super) const LONGEST_REASON: usize = 300;

fn stuck(stuck: &Stuck) -> String {
    let last = stuck.last_answer_ms.map_or_else(
        || "It never responded".to_owned(),
        |ms| format!("It last responded at {}", words::at(Duration::from_millis(ms))),
    );
    let reason = words::clipped_to(stuck.reason.trim_end(), LONGEST_REASON);
    format!(
        "Node {} failed to recover: it did not complete the final reads. {last}. The last request failed: {reason}.",
        stuck.node
    )
}
