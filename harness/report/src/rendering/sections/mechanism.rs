//! The report section that explains how the system's design led to the failure, using only faults that occurred in the
//! run.

use std::collections::BTreeSet;

use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::system::description::FailureMode;

use crate::facts::attribution::Attribution;
use crate::facts::context::ReportContext;
use crate::facts::step_conditions;
use crate::facts::unclaimed_faults::{self, DUPLICATION_FAMILY};
use crate::judge::Overall;
use crate::rendering::document::{Block, Section};
use crate::sentences::anomaly::is_stale_at_every_node;
use crate::sentences::{fixes, protocol_trace};

/// A failure mode of the system that explains the run's result.
pub(crate) struct Cause {
    /// The failure mode from the system's description.
    pub(crate) failure: &'static FailureMode,
    /// The steps of the failure mode, without references to faults that did not occur in this run.
    pub(crate) steps: Vec<String>,
}

/// Returns the section, or `None` if the system does not describe its design.
pub(crate) fn section(context: &ReportContext<'_>) -> Option<Section> {
    let system = context.case.system;
    let description = &system.story;
    if description.mechanism.is_empty() {
        return None;
    }
    let mut blocks = vec![Block::Text(description.mechanism.to_owned())];
    let counterexample = context.counterexample();
    match (find_cause(context), counterexample) {
        (Some(cause), _) => {
            blocks.push(Block::Text(
                "This failure typically occurs as follows. The details of this run may differ.".to_owned(),
            ));
            blocks.push(Block::Steps(cause.steps));
            blocks.push(Block::Subsection("How to fix it".to_owned(), fixes::blocks(context, cause.failure)));
        }
        (None, None) => return Some(design_section(context, blocks)),
        (None, Some(_)) if context.attribution().is_some() => {
            blocks.extend(context.attribution().map(|attribution| Block::Text(attribution.describe(context))));
            let fix = failure_of_bug(context).map(|failure| fixes::blocks(context, failure));
            blocks.extend(fix.map(|fix| Block::Subsection("How to fix it".to_owned(), fix)));
        }
        (None, Some(_)) if context.exceeds_guarantee() => {}
        (None, Some((_, evidence))) => blocks.push(Block::Note(format!(
            "No known failure mode of {} explains `{}` with the faults of this run. This may be a bug in the \
             system or in netsplit.",
            system.name, evidence.anomaly
        ))),
    }
    Some(Section::new("mechanism", "Why this design fails", blocks))
}

/// Returns the first failure mode that requires only faults that occurred in the run.
pub(crate) fn find_cause(context: &ReportContext<'_>) -> Option<Cause> {
    possible_causes(context, candidate_failures(context)).into_iter().next()
}

/// Returns those of `failures` that require only faults that occurred in the run.
pub(crate) fn possible_causes(
    context: &ReportContext<'_>,
    failures: impl IntoIterator<Item = &'static FailureMode>,
) -> Vec<Cause> {
    let mut injected_families: BTreeSet<&str> = context.case.schedule.iter().map(|step| step.fault.family()).collect();
    if !context.case.dead.is_empty() {
        injected_families.insert("crash");
    }
    if context.case.schedule.iter().any(|step| unclaimed_faults::has_effect_of(&step.fault, DUPLICATION_FAMILY)) {
        injected_families.insert(DUPLICATION_FAMILY);
    }
    if protocol_trace::has_failover(context) {
        injected_families.insert(step_conditions::FAILOVER);
    }

    let select_step = |step: &&str| step_conditions::select_alternative(step, &injected_families).map(str::to_owned);
    let to_cause = |failure: &'static FailureMode| {
        Some(Cause { failure, steps: failure.steps.iter().map(select_step).collect::<Option<Vec<String>>>()? })
    };
    failures.into_iter().filter_map(to_cause).collect()
}

/// Returns the deliberate bug that is confirmed as the cause of the violation.
pub(crate) fn deliberate_bug(context: &ReportContext<'_>) -> Option<&'static DeliberateBug> {
    let Attribution::Confirmed(_, bug) = context.attribution()? else { return None };
    Some(bug)
}

/// Returns the main failure mode of the confirmed bug. Its fix applies even if its steps mention other faults.
pub(crate) fn failure_of_bug(context: &ReportContext<'_>) -> Option<&'static FailureMode> {
    let Attribution::Confirmed(system, _) = context.attribution()? else { return None };
    system.story.failures.first()
}

/// Returns the candidate failure modes, most likely first.
fn candidate_failures(context: &ReportContext<'_>) -> Vec<&'static FailureMode> {
    let generic_failures = unclaimed_faults::matching_failures(context);
    let Some((_, evidence)) = context.counterexample() else {
        // No guarantee was violated, but nodes may still have failed to recover.
        return if context.results.overall == Overall::Liveness { generic_failures } else { Vec::new() };
    };
    // A write that no node returns in the end is lost, so a replication delay does not explain it.
    let anomaly = if is_stale_at_every_node(context, evidence) { "lost" } else { &evidence.anomaly };
    let duplication_failures = unclaimed_faults::duplication_failure(context).into_iter();
    let system = match context.attribution() {
        // The failure modes of a buggy variant describe its bug, which an allowed anomaly does not need.
        None if context.exceeds_guarantee() && context.case.applicable_claim().weakened => return Vec::new(),
        None => context.case.system,
        // The steps of a preset may name its own values of the parameters.
        Some(Attribution::Confirmed(system, _)) => {
            let own_version = |failure: &'static FailureMode| {
                let own_failures = context.case.system.story.failures;
                own_failures.iter().find(|own| own.remedy == failure.remedy).unwrap_or(failure)
            };
            return system.story.explanations(anomaly).map(own_version).collect();
        }
        Some(Attribution::ControlFails(control)) => control,
        Some(Attribution::NoFailover | Attribution::NeedsFaults(_) | Attribution::Untested) => {
            return duplication_failures.chain(generic_failures).collect();
        }
    };
    let system_failures = system.story.explanations(anomaly);
    // For a system with a known weakness but no control, the weakness is more likely than a generic failure mode.
    if system.claims.iter().any(|claim| claim.weakened) {
        duplication_failures.chain(system_failures).chain(generic_failures).collect()
    } else {
        duplication_failures.chain(generic_failures).chain(system_failures).collect()
    }
}

/// Builds the section for a run without a counterexample. The section explains how the system works.
fn design_section(context: &ReportContext<'_>, mut blocks: Vec<Block>) -> Section {
    let is_buggy = context.case.applicable_claim().weakened;
    let guarantee_held = context.results.overall == Overall::Valid && !is_buggy;
    let title = if guarantee_held { "Why the guarantee held" } else { "How the system works" };
    if is_buggy {
        blocks.push(Block::Text("This variant can violate the guarantee, but it did not with this seed.".to_owned()));
    }
    blocks.push(Block::Text(format!("Trade-off: this design gives up {}.", context.case.system.gives_up)));
    Section::new("mechanism", title, blocks)
}
