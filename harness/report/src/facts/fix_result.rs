//! Verifies a fix by repeating a small run on the variant that has it.

use netsplit_checker::{History, Operation};
use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::system::System;
use netsplit_runtime::system::description::FailureMode;

use super::context::{ReportContext, is_ok};
use crate::judge::{Overall, check_run};
use crate::simulate;

/// The maximum number of operations in a run that is repeated on the fixed variant. For a larger run, the report only
/// prints the command, so that report generation stays fast.
const MAX_RERUN_OPERATIONS: usize = 60;

/// The maximum number of variants between a buggy variant and its correct implementation.
const MAX_FIX_CHAIN_LENGTH: usize = 4;

/// The result of repeating a run on the variant that has the fix.
pub struct FixResult {
    pub(crate) variant: &'static str,
    /// The verdict of the repeated run.
    pub(crate) verdict: Overall,
    /// The history of the repeated run.
    pub(crate) history: History,
    /// The anomalous operation's index in that history, if it succeeded there with a different response.
    pub(crate) changed_op: Option<u64>,
    /// A counterexample operation that succeeded in the original run but not on the variant, with its index in both
    /// histories. This matters because a system can avoid a violation by not responding.
    pub(crate) unacknowledged_op: Option<(u64, u64)>,
}

impl FixResult {
    pub(crate) fn is_pass(&self) -> bool {
        matches!(self.verdict, Overall::Valid | Overall::Vacuous)
    }
}

/// Returns the name of the variant that has the fix. Returns `None` if there is no such variant, or if it cannot run
/// the workload.
pub(crate) fn fixed_variant(context: &ReportContext<'_>, failure: &FailureMode) -> Option<&'static str> {
    let has_workload = |system: &System| context.case.workload.needs.iter().all(|need| system.offers.contains(need));
    let is_usable = |name: &&str| {
        context.case.has_variant(name) && context.case.registry.system(name).ok().is_none_or(has_workload)
    };
    failure.variant.filter(is_usable)
}

/// Returns the result of running the same operations and faults on the fixed variant. The result is computed once per
/// report.
pub(crate) fn cached_fix_result<'s>(context: &'s ReportContext<'_>, failure: &FailureMode) -> Option<&'s FixResult> {
    context.fix_result.get_or_init(|| run_on_fixed_variant(context, failure)).as_ref()
}

fn run_on_fixed_variant(context: &ReportContext<'_>, failure: &FailureMode) -> Option<FixResult> {
    let variant = fixed_variant(context, failure)?;
    if context.operations.len() > MAX_RERUN_OPERATIONS {
        return None;
    }
    let case = context.case.on_variant(variant).ok()?;
    let recording = simulate::run(&case).ok()?;
    let results = check_run(&case, &recording);
    // If no operation succeeded, the absence of a violation is not evidence that the fix works.
    if case.settings().may_be_misconfigured && results.stats.overall.ok == 0 {
        return None;
    }
    let operations = recording.history.operations().ok()?;
    let counterexample = context.counterexample().map(|(_, evidence)| evidence);
    let culprit = counterexample.and_then(|evidence| context.operation(evidence.culprit?));
    let changed_op = culprit.and_then(|culprit| {
        let repeated_operation = find_matching_operation(context, culprit, &operations)?;
        // If operations take longer on the variant, the original response may be correct there. Reporting it would
        // suggest that the fix failed.
        (is_ok(repeated_operation) && repeated_operation.outcome() != culprit.outcome())
            .then(|| repeated_operation.index())
    });
    let counterexample_operations =
        counterexample.iter().flat_map(|evidence| &evidence.operations).filter_map(|&index| context.operation(index));
    let unacknowledged_op = counterexample_operations.filter(|operation| is_ok(operation)).find_map(|operation| {
        let repeated_operation = find_matching_operation(context, operation, &operations)
            .filter(|repeated_operation| !is_ok(repeated_operation))?;
        Some((operation.index(), repeated_operation.index()))
    });
    Some(FixResult { variant, verdict: results.overall, history: recording.history, changed_op, unacknowledged_op })
}

/// Finds the operation in `candidates` that corresponds to `original`. `candidates` comes from another run of the same
/// plan.
fn find_matching_operation<'o, 'h>(
    context: &ReportContext<'_>,
    original: &Operation<'_>,
    candidates: &'o [Operation<'h>],
) -> Option<&'o Operation<'h>> {
    let is_final_read = |operation: &Operation<'_>| operation.invocation.time >= context.heal_time();
    // After an operation with an unknown outcome, a client continues under a new process ID.
    let client_index = |operation: &Operation<'_>| operation.process().checked_rem(context.case.scripts.len() as u64);
    let is_same_request = |other: &&Operation<'_>| {
        let (other_invocation, original_invocation) = (other.invocation, original.invocation);
        // A final read is retried until it succeeds.
        let has_same_origin = if is_final_read(original) {
            is_final_read(other) && other_invocation.node == original_invocation.node && is_ok(other)
        } else {
            !is_final_read(other) && client_index(other) == client_index(original)
        };
        has_same_origin
            && other_invocation.f == original_invocation.f
            && other_invocation.key == original_invocation.key
            && other_invocation.value == original_invocation.value
    };
    let occurrence_index =
        context.operations.iter().filter(is_same_request).position(|other| other.index() == original.index())?;
    candidates.iter().filter(|other| is_same_request(other)).nth(occurrence_index)
}

/// Follows the fixes from `variant` until it reaches a system without a deliberate bug.
pub(crate) fn correct_implementation(context: &ReportContext<'_>, variant: &'static str) -> &'static str {
    let next_fixed_variant = |name: &&'static str| {
        DeliberateBug::for_system(name)?;
        context.case.registry.system(name).ok()?.story.failures.first()?.variant
    };
    std::iter::successors(Some(variant), next_fixed_variant).take(MAX_FIX_CHAIN_LENGTH).last().unwrap_or(variant)
}
