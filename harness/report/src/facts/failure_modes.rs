//! Selects the failure mode from a system's description that explains a run. It may need only faults that occurred.

use std::collections::BTreeSet;

use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::system::LossReason;
use netsplit_runtime::system::description::FailureMode;

use super::account::is_lost_write;
use super::attribution::Attribution;
use super::context::ReportContext;
use super::counterexample::{counted_loss, has_failover};
use super::unclaimed_faults::DUPLICATION_FAMILY;
use super::{step_conditions, unclaimed_faults};
use crate::judge::Overall;

/// A failure mode of the system that explains the run's result.
pub(crate) struct Cause {
    /// The failure mode from the system's description.
    pub(crate) failure: &'static FailureMode,
    /// The steps of the failure mode, without references to faults that did not occur in this run.
    pub(crate) steps: Vec<String>,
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
    if has_failover(context) {
        injected_families.insert(step_conditions::FAILOVER);
    }
    if context.exceeds_guarantee() {
        injected_families.insert(step_conditions::ALLOWED);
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
    let anomaly = match counted_loss(context, evidence).and_then(|loss| loss.reason) {
        Some(LossReason::AliasRace) => "lost-update",
        Some(LossReason::DeleteRace) => "lost-delete",
        // A replication delay does not explain a write that is lost.
        _ if is_lost_write(context, evidence) => "lost",
        _ => &evidence.anomaly,
    };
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
