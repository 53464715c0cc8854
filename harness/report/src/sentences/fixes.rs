//! Describes the fix for a failure and its cost, and verifies the fix.
//!
//! If the run is small enough, it is repeated on the variant that has the fix. The report does not recommend a variant
//! that also fails.

use netsplit_checker::Operation;
use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::system::description::FailureMode;

use super::formatting;
use crate::facts::classification::AnomalyClass;
use crate::facts::context::ReportContext;
use crate::facts::plan_command::{CommandMatch, reconstruct_command};
use crate::judge::{Overall, check_run};
use crate::rendering::document::Block;
use crate::simulate;

/// The maximum number of operations in a run that is repeated on the fixed variant. For a larger run, the report only
/// prints the command, so that report generation stays fast.
const MAX_RERUN_OPERATIONS: usize = 60;

/// The maximum number of variants between a buggy variant and its correct implementation.
const MAX_FIX_CHAIN_LENGTH: usize = 4;

const NOT_TESTED_MESSAGE: &str = "This fix was not tested on this run.";

/// The result of repeating a run on the variant that has the fix.
pub struct FixResult {
    variant: &'static str,
    /// The verdict of the repeated run.
    verdict: Overall,
    /// The variant's response to the anomalous operation, if the operation succeeded there with a different response.
    changed_response: Option<String>,
    /// The index and error of a counterexample operation that succeeded in the original run but not on the variant.
    /// This matters because a system can avoid a violation by not responding.
    unacknowledged_op: Option<(u64, String)>,
}

impl FixResult {
    fn is_pass(&self) -> bool {
        matches!(self.verdict, Overall::Valid | Overall::Vacuous)
    }
}

/// Returns the name of the variant that has the fix. Returns `None` if there is no such variant or it is not
/// registered.
fn fixed_variant(context: &ReportContext<'_>, failure: &FailureMode) -> Option<&'static str> {
    failure.variant.filter(|name| context.case.has_variant(name))
}

/// Returns the result of running the same operations and faults on the fixed variant. The result is computed once per
/// report.
fn cached_fix_result<'s>(context: &'s ReportContext<'_>, failure: &FailureMode) -> Option<&'s FixResult> {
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
    let response = culprit.and_then(|culprit| {
        let repeated_operation = find_matching_operation(context, culprit, &operations)
            .filter(|repeated_operation| formatting::is_ok(repeated_operation))?;
        // If operations take longer on the variant, the original response may be correct there. Reporting it would
        // suggest that the fix failed.
        formatting::format_response(repeated_operation)
            .filter(|response| Some(response) != formatting::format_response(culprit).as_ref())
    });
    let counterexample_operations =
        counterexample.iter().flat_map(|evidence| &evidence.operations).filter_map(|&index| context.operation(index));
    let unacknowledged =
        counterexample_operations.filter(|operation| formatting::is_ok(operation)).find_map(|operation| {
            let repeated_operation = find_matching_operation(context, operation, &operations)
                .filter(|repeated_operation| !formatting::is_ok(repeated_operation))?;
            Some((operation.index(), formatting::format_response(repeated_operation).unwrap_or_default()))
        });
    Some(FixResult { variant, verdict: results.overall, changed_response: response, unacknowledged_op: unacknowledged })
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
            is_final_read(other) && other_invocation.node == original_invocation.node && formatting::is_ok(other)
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

/// Returns the `Fix` line: the fix, the implementation that has it, and the result of this run on that implementation.
pub(crate) fn fix_line(context: &ReportContext<'_>, failure: &FailureMode) -> String {
    let fix = failure.remedy;
    let Some(variant) = fixed_variant(context, failure) else { return fix.to_owned() };
    let correct_variant = correct_implementation(context, variant);
    let is_bug = crate::rendering::sections::mechanism::deliberate_bug(context)
        .is_some_and(|bug| AnomalyClass::of_variant(bug.system) == AnomalyClass::Bug);
    if correct_variant != variant {
        return format!("{fix} See {variant} for this fix, and {correct_variant} for the full guarantee.");
    }
    let subject =
        if is_bug { format!("The correct implementation, {variant},") } else { format!("The variant {variant}") };
    let inputs_phrase =
        if context.case.schedule.is_empty() { "the same operations" } else { "the same operations and faults" };
    let result_clause = match cached_fix_result(context, failure) {
        None => String::new(),
        Some(FixResult { verdict: Overall::Unknown, .. }) => {
            format!(". With {inputs_phrase}, it shows no violation, but its run is inconclusive")
        }
        Some(fix_result) if !fix_result.is_pass() => format!(", but it does not pass with {inputs_phrase}"),
        Some(FixResult { unacknowledged_op: Some((index, _)), .. }) => {
            format!(" and passes with {inputs_phrase}, although #{index} does not succeed there")
        }
        Some(_) => format!(" and passes with {inputs_phrase}"),
    };
    format!("{fix} {subject} has this fix{result_clause}.")
}

/// Follows the fixes from `variant` until it reaches a system without a deliberate bug.
fn correct_implementation(context: &ReportContext<'_>, variant: &'static str) -> &'static str {
    let next_fixed_variant = |name: &&'static str| {
        DeliberateBug::for_system(name)?;
        context.case.registry.system(name).ok()?.story.failures.first()?.variant
    };
    std::iter::successors(Some(variant), next_fixed_variant).take(MAX_FIX_CHAIN_LENGTH).last().unwrap_or(variant)
}

fn describe_fix_result(context: &ReportContext<'_>, fix_result: &FixResult) -> String {
    let FixResult { variant, .. } = fix_result;
    let faults_suffix = if context.case.schedule.is_empty() { "" } else { " and faults" };
    let response_clause = match (&fix_result.unacknowledged_op, &fix_result.changed_response) {
        (Some((index, error)), _) => {
            format!(", but #{index} is not acknowledged there ({})", formatting::truncate(error))
        }
        (None, Some(changed_response)) => {
            format!(", and the operation returns {}", formatting::truncate(changed_response))
        }
        (None, None) => String::new(),
    };
    if fix_result.is_pass() {
        format!(
            "On {variant}, which has this fix, the same operations{faults_suffix} cause no violation{response_clause}."
        )
    } else if fix_result.verdict == Overall::Unknown {
        format!("On {variant}, which has this fix, a run with the same operations{faults_suffix} is inconclusive.")
    } else {
        format!(
            "This fix is not enough here. On {variant}, which has the fix, the same operations{faults_suffix} also \
             cause a violation."
        )
    }
}

/// Returns the blocks that describe the fix, its cost, and the command that runs the fixed variant.
pub(crate) fn blocks(context: &ReportContext<'_>, failure: &FailureMode) -> Vec<Block> {
    let mut blocks = vec![Block::Text(failure.remedy.to_owned()), Block::Text(format!("Cost: {}", failure.cost))];
    let Some(variant) = fixed_variant(context, failure) else {
        blocks.push(Block::Text(NOT_TESTED_MESSAGE.to_owned()));
        return blocks;
    };
    let fix_result = cached_fix_result(context, failure);
    let fix_passed_or_untested = fix_result.is_none_or(FixResult::is_pass);
    blocks.push(Block::Text(
        fix_result.map_or_else(|| NOT_TESTED_MESSAGE.to_owned(), |fix_result| describe_fix_result(context, fix_result)),
    ));
    let seed = context.case.seed.to_string();
    if let Some((command_match, command)) =
        reconstruct_command(context.case, variant, &seed).filter(|_| fix_passed_or_untested)
    {
        let command_intro = match command_match {
            CommandMatch::Exact => "To run it with the same seed",
            CommandMatch::Approximate => "To run a full test of it with the same fault families",
        };
        blocks.push(Block::Text(format!("The variant {variant} has this fix. {command_intro}:")));
        blocks.push(Block::Command(command));
    }
    blocks
}
