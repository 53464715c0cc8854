//! The report section that explains how the system's design led to the failure, using only faults that occurred in the
//! run.

use std::collections::BTreeSet;

use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::system::description::Failure;

use super::document::{Block, Section};
use super::story::ReportContext;
use super::{fixes, step_conditions, unclaimed_faults};
use crate::judge::Overall;

/// A failure mode of the system that explains the run's result.
pub(super) struct Cause {
    /// The failure mode from the system's description.
    pub(super) failure: &'static Failure,
    /// The steps of the failure mode, without references to faults that did not occur in this run.
    pub(super) steps: Vec<String>,
}

/// Returns the section, or `None` if the system does not describe its design.
pub(super) fn section(story: &ReportContext<'_>) -> Option<Section> {
    let system = story.case.system;
    let description = &system.story;
    if description.mechanism.is_empty() {
        return None;
    }
    let mut blocks = vec![Block::Text(description.mechanism.to_owned())];
    let counterexample = story.counterexample();
    match (find_cause(story), counterexample) {
        (Some(cause), _) => {
            blocks.push(Block::Text(
                "This failure typically occurs as follows. The details of this run may differ.".to_owned(),
            ));
            blocks.push(Block::Steps(cause.steps));
            blocks.push(Block::Subsection("How to fix it".to_owned(), fixes::blocks(story, cause.failure)));
        }
        (None, None) => return Some(design_section(story, blocks)),
        (None, Some(_)) if deliberate_bug(story).is_some() => {
            let fix = description.failures.first().map(|failure| fixes::blocks(story, failure));
            blocks.extend(fix.map(|fix| Block::Subsection("How to fix it".to_owned(), fix)));
        }
        (None, Some((_, evidence))) => blocks.push(Block::Note(format!(
            "No known failure mode of {} explains `{}` with the faults of this run. This may be a bug in the \
             system or in netsplit.",
            system.name, evidence.anomaly
        ))),
    }
    Some(Section::new("mechanism", "Why this design fails", blocks))
}

/// Returns the first failure mode that requires only faults that occurred in the run.
pub(super) fn find_cause(story: &ReportContext<'_>) -> Option<Cause> {
    let mut injected_families: BTreeSet<&str> = story.case.schedule.iter().map(|step| step.fault.family()).collect();
    if !story.case.dead.is_empty() {
        injected_families.insert("crash");
    }
    candidate_failures(story).into_iter().find_map(|failure| {
        let steps =
            failure.steps.iter().map(|step| step_conditions::select(step, &injected_families).map(str::to_owned));
        Some(Cause { failure, steps: steps.collect::<Option<Vec<String>>>()? })
    })
}

/// Returns the deliberate bug if the system is a buggy variant and the run has a violation.
pub(super) fn deliberate_bug(story: &ReportContext<'_>) -> Option<&'static DeliberateBug> {
    let system = story.case.system;
    let is_buggy = system.claims.iter().any(|claim| claim.weakened);
    // Duplicated requests explain a violation without the bug.
    let applies =
        is_buggy && story.counterexample().is_some() && unclaimed_faults::duplication_failure(story).is_none();
    DeliberateBug::for_system(system.name).filter(|_| applies)
}

/// Returns the candidate failure modes, most likely first.
fn candidate_failures(story: &ReportContext<'_>) -> Vec<&'static Failure> {
    let generic_failures = unclaimed_faults::matching_failures(story);
    let Some((_, evidence)) = story.counterexample() else {
        // No guarantee was violated, but nodes may still have failed to recover.
        return if story.results.overall == Overall::Liveness { generic_failures } else { Vec::new() };
    };
    let system = story.case.system;
    let system_failures = system.story.explanations(&evidence.anomaly);
    let duplication_failures = unclaimed_faults::duplication_failure(story).into_iter();
    // For a buggy variant, the deliberate bug is a more likely cause than a generic failure mode.
    if system.claims.iter().any(|claim| claim.weakened) {
        duplication_failures.chain(system_failures).chain(generic_failures).collect()
    } else {
        duplication_failures.chain(generic_failures).chain(system_failures).collect()
    }
}

/// Builds the section for a run without a counterexample. The section explains how the system works.
fn design_section(story: &ReportContext<'_>, mut blocks: Vec<Block>) -> Section {
    let is_buggy = story.case.applicable_claim().weakened;
    let guarantee_held = story.results.overall == Overall::Valid && !is_buggy;
    let title = if guarantee_held { "Why the guarantee held" } else { "How the system works" };
    if is_buggy {
        blocks.push(Block::Text("This variant has a deliberate bug, but this seed did not trigger it.".to_owned()));
    }
    blocks.push(Block::Text(format!("Trade-off: this design gives up {}.", story.case.system.gives_up)));
    Section::new("mechanism", title, blocks)
}
