//! Decides whether the deliberate bug of a buggy variant caused a violation.
//!
//! The *control* of a variant is the system that has the fix for its bug. A bug is confirmed if all of these hold:
//!
//! 1. The recording has the events that the bug needs, such as a failover.
//! 2. The same plan does not cause the violation on the control.
//! 3. The violation remains without the faults that could cause it on their own. A control with a different design or
//!    timing may survive such faults for reasons that are unrelated to the bug.
//!
//! A control can be a buggy variant too. If it has the same violation, its bug is tested next.

use netsplit_checker::{Evidence, History, Value, Verdict};
use netsplit_core::judge::claims::is_trade_off;
use netsplit_core::system_name::SystemName;
use netsplit_runtime::catalog::{Catalog, DeliberateBug};
use netsplit_runtime::system::System;
use netsplit_runtime::system::parameters::Parameters;

use super::context::{ReportContext, is_ok};
use super::counterexample::{find_violation, has_failover};
use super::{failure_modes, step_conditions, unclaimed_faults};
use crate::judge::{CheckerResult, Overall, check_run};
use crate::plan::case::Case;
use crate::simulate;

/// The role of a deliberate bug in a violation.
#[derive(Clone)]
pub(crate) enum Attribution {
    /// The bug of this system caused the violation. The system is the variant or one of its controls.
    Confirmed(&'static System, &'static DeliberateBug),
    /// The bug needs a failover, and no failover preceded the violation.
    NoFailover,
    /// This control has no deliberate bug, and also fails.
    ControlFails(&'static System),
    /// The violation needs faults of these families, which can cause it without the bug.
    NeedsFaults(Vec<&'static str>),
    /// An experiment could not be run, or its checker could not decide.
    Untested,
}

impl Attribution {
    /// Runs the experiments. Returns `None` if there is no counterexample, or if the system has no deliberate bug.
    pub(crate) fn for_run(context: &ReportContext<'_>) -> Option<Attribution> {
        // Parameters share the flaw of their preset, but it cannot excuse breaking a guarantee that they still make.
        let is_allowed = context.exceeds_guarantee();
        let preset = if is_allowed || context.is_outside_guarantees() { preset_with_same_flaw(context) } else { None };
        let system = preset.unwrap_or(context.case.system);
        if is_allowed && !is_trade_off(system.name) {
            return None;
        }

        let bug =
            DeliberateBug::for_system(system.name).filter(|_| system.claims.iter().any(|claim| claim.weakened))?;
        let (_, evidence) = context.counterexample()?;
        Some(test_bug(context, evidence, system, bug).unwrap_or(Attribution::Untested))
    }
}

/// Tests the bug of `system`, on which the violation occurs. Returns `None` if an experiment has no result.
fn test_bug(
    context: &ReportContext<'_>,
    evidence: &Evidence,
    system: &'static System,
    bug: &'static DeliberateBug,
) -> Option<Attribution> {
    let failure = system.story.failures.first()?;
    if failure.steps.iter().any(|step| step_conditions::needs_failover(step)) && !has_failover(context) {
        return Some(Attribution::NoFailover);
    }
    let control = context.case.on_variant(failure.variant?).ok()?;
    match (rerun(context, evidence, &control)?, DeliberateBug::for_system(control.system.name)) {
        (Rerun::FailsAlike, Some(shared_bug)) => return test_bug(context, evidence, control.system, shared_bug),
        (Rerun::FailsAlike | Rerun::FailsOtherwise, None) => return Some(Attribution::ControlFails(control.system)),
        (Rerun::FailsOtherwise, Some(_)) | (Rerun::Passes, _) => {}
    }
    let families = unclaimed_faults::suspect_families(context, &control);
    if !families.is_empty() {
        let mut case = context.case.clone();
        case.plan
            .schedule
            .retain(|step| !families.iter().any(|family| unclaimed_faults::has_effect_of(&step.fault, family)));
        let needs_faults = match rerun(context, evidence, &case)? {
            Rerun::FailsAlike => false,
            // Removing faults shifts the operations, so another violation usually counts. It does not count if the
            // control may have passed only because its design rejects duplicates.
            Rerun::FailsOtherwise => unclaimed_faults::has_unclaimed_duplication(context),
            Rerun::Passes => true,
        };
        if needs_faults {
            return Some(Attribution::NeedsFaults(families));
        }
    }
    Some(Attribution::Confirmed(system, bug))
}

/// The result of an experiment.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Rerun {
    FailsAlike,
    FailsOtherwise,
    Passes,
}

/// Runs `case` and looks for the violation in `evidence`. Returns `None` if the run has no verdict.
fn rerun(context: &ReportContext<'_>, evidence: &Evidence, case: &Case) -> Option<Rerun> {
    let recording = simulate::run(case).ok()?;
    // A control may claim a different consistency model, but both runs must pass the same checkers.
    let results = check_run(&Case { system: context.case.system, ..case.clone() }, &recording);
    let values = written_values(&context.recording.history, evidence);
    // Operation indices differ between runs, but written values are unique.
    let is_same_violation = |other: &Evidence| {
        other.anomaly == evidence.anomaly
            && other.key == evidence.key
            && written_values(&recording.history, other) == values
    };
    if results.evidence().any(|(_, other)| is_same_violation(other)) {
        return Some(Rerun::FailsAlike);
    }
    let is_no_longer_acknowledged = |value: &&Value| {
        is_acknowledged(&context.recording.history, value) && !is_acknowledged(&recording.history, value)
    };
    let (checker, _) = context.counterexample()?;
    let is_accepted =
        |result: &CheckerResult| result.checker == checker && result.verdict == Verdict::Valid { vacuous: None };
    match results.overall {
        // Another checker may have lost its operations to shrinking.
        Overall::Unknown if results.verdicts.iter().any(is_accepted) => Some(Rerun::Passes),
        // The nodes' invariants are checked throughout the run, so they need no operations.
        Overall::Unknown if find_violation(context, evidence).is_some() => Some(Rerun::Passes),
        Overall::Invalid => Some(Rerun::FailsOtherwise),
        Overall::Valid | Overall::Vacuous => Some(Rerun::Passes),
        // A run that never acknowledged the write cannot lose it, even if the checker has no read to decide with.
        Overall::Unknown if values.iter().any(is_no_longer_acknowledged) => Some(Rerun::Passes),
        // Without its final reads, a run cannot reveal a lost write.
        Overall::Unknown | Overall::Liveness => None,
    }
}

fn is_acknowledged(history: &History, value: &Value) -> bool {
    let operations = history.operations().unwrap_or_default();
    let mut writes = operations.iter().filter(|operation| operation.f() != "read");
    writes.any(|write| write.invocation.value == *value && is_ok(write))
}

/// Returns the arguments of the writes in `evidence`, in sorted order.
fn written_values<'h>(history: &'h History, evidence: &Evidence) -> Vec<&'h Value> {
    let invocations = evidence.operations.iter().filter_map(|&index| history.events.get(usize::try_from(index).ok()?));
    let mut values: Vec<&Value> = invocations.filter(|event| &*event.f != "read").map(|event| &event.value).collect();
    values.sort();
    values
}

/// Returns the preset that has the flaw of the run's parameters. If only the parameters of a preset are given, it is that
/// preset. Otherwise, the parameters must have a single failure mode that can explain the run, and a preset must have its remedy.
fn preset_with_same_flaw(context: &ReportContext<'_>) -> Option<&'static System> {
    let case = context.case;
    let design = case.registry.design(SystemName::parse(case.system.name).base)?;
    let given = case.registry.variant(case.system.name, None).ok()?.parameters;
    let is_given =
        |preset: &Parameters| design.parameters.iter().all(|parameter| preset.get(parameter) == given.get(parameter));
    if let Some((name, _)) = design.presets.iter().find(|(_, preset)| is_given(preset)) {
        return case.registry.system(name).ok();
    }

    let (_, evidence) = context.counterexample().filter(|_| !given.is_empty())?;
    let causes = failure_modes::possible_causes(context, case.system.story.explanations(&evidence.anomaly));
    let [only_cause] = causes.as_slice() else { return None };
    let names = design.presets.iter().map(|(name, _)| *name).chain([design.system]);
    let has_remedy = |preset: &&System| {
        preset.story.failures.first().is_some_and(|failure| failure.remedy == only_cause.failure.remedy)
    };
    let preset = names.filter_map(|name| case.registry.system(name).ok()).find(has_remedy);

    // Parameters can also select the code of a variant that is not a preset, and then they share its failure mode.
    let mut variants = Catalog::linked().bugs.iter().filter_map(|bug| case.registry.system(bug.system).ok());
    preset.or_else(|| variants.find(|variant| variant.story.failures.first() == Some(only_cause.failure)))
}
