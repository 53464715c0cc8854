//! Describes the fix for a failure, and its result on the same run. The report does not recommend a variant that also
//! fails.

use netsplit_core::judge::claims::is_trade_off;
use netsplit_runtime::system::description::FailureMode;

use super::formatting;
use crate::facts::context::ReportContext;
use crate::facts::failure_modes::deliberate_bug;
use crate::facts::fix_result::{FixResult, cached_fix_result, correct_implementation, fixed_variant};
use crate::judge::Overall;

/// Returns the `Fix` line: the fix, the implementation that has it, and the result of this run on that implementation.
pub(crate) fn fix_line(context: &ReportContext<'_>, failure: &FailureMode) -> String {
    let fix = failure.remedy;
    let Some(variant) = fixed_variant(context, failure) else { return fix.to_owned() };
    let correct_variant = correct_implementation(context, variant);
    let is_bug = deliberate_bug(context).is_some_and(|bug| !is_trade_off(bug.system));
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

/// Returns a sentence about the repeated run.
pub(crate) fn describe_fix_result(context: &ReportContext<'_>, fix_result: &FixResult) -> String {
    let FixResult { variant, .. } = fix_result;
    let faults_suffix = if context.case.schedule.is_empty() { "" } else { " and faults" };
    let operations = fix_result.history.operations().unwrap_or_default();
    let response_of = |index: u64| {
        let response = formatting::format_response(operations.iter().find(|operation| operation.index() == index)?)?;
        Some(formatting::truncate(&response))
    };
    let response_clause = match (fix_result.unacknowledged_op, fix_result.changed_op.and_then(response_of)) {
        (Some((index, repeated_index)), _) => {
            format!(", but #{index} is not acknowledged there ({})", response_of(repeated_index).unwrap_or_default())
        }
        (None, Some(response)) => format!(", and the operation returns {response}"),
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
