//! Tests importing histories as Jepsen, Maelstrom, spreadsheets and scripts write them. Each history must be
//! interpreted as intended or rejected with a reason. It must never be silently misread.

mod assumptions;
mod damaged_rows;
mod final_reads;
mod formats;
mod logs;
mod never_returned;
mod order;
mod outcomes;
mod request_matching;
mod responses;
mod rounded_times;
mod tables;
mod timeouts;
mod tuples;
mod unreadable;

use netsplit_checker::Verdict;
use netsplit_checker::formats::Imported;
use netsplit_checker::history::lint;
use netsplit_checker::judge::{Interpretation, requires_paired_events};
use netsplit_checker::linearizable::Options;

/// Returns the result that `netsplit check` would report for `bytes`, followed by all warnings. Examples are `valid`,
/// `invalid: stale-read` and `refused: line 2: …`.
fn check_output(model: &str, init: Option<&str>, bytes: &[u8]) -> String {
    let imported: Imported = match netsplit_checker::formats::read(bytes, None) {
        Ok(imported) => imported,
        Err(error) => return format!("refused: {error}"),
    };
    let errors = imported.lint().errors;
    let validation_error = if requires_paired_events(model) {
        errors.first().cloned()
    } else {
        lint::first_mismatched_completion(&imported.history)
    };
    if let Some(validation_error) = validation_error {
        return format!("refused: {validation_error}");
    }
    let options = Options { final_from: imported.final_from, ..Options::default() };
    let interpretation = Interpretation::new(model, init, &imported.history);
    let result = interpretation.judge(options).expect("a known model");
    let assumptions = interpretation.assumptions(&result.verdict, options);
    let verdict = match result.verdict {
        Verdict::VALID => "valid".to_owned(),
        Verdict::Valid { .. } => "vacuous".to_owned(),
        Verdict::Unknown(cause) => format!("unknown: {cause}"),
        Verdict::Invalid(evidence) => format!("invalid: {}", evidence[0].anomaly),
    };
    let remarks = imported.warnings.iter().cloned().chain(assumptions.iter().map(ToString::to_string));
    std::iter::once(verdict).chain(remarks).collect::<Vec<_>>().join("; ")
}

/// Asserts that the output of [`check_output`] starts with `expected_prefix` and contains `expected_substring`.
fn assert_check_output(model: &str, text: &str, expected_prefix: &str, expected_substring: &str) {
    let output = check_output(model, None, text.as_bytes());
    assert!(output.starts_with(expected_prefix) && output.contains(expected_substring), "{model}: {output}\n{text}");
}

/// Converts semicolon-separated operations of the form `f argument -> result` to a sequential history. Without a
/// result, an operation returns its argument.
fn sequential_history(operations: &str) -> String {
    let to_events = |operation: &str| {
        let (request, result) = operation.split_once(" -> ").map_or((operation, None), |(a, b)| (a, Some(b)));
        let (f, argument) = request.split_once(' ').unwrap_or((request, "nil"));
        format!("0 invoke {f} {argument};0 ok {f} {}", result.unwrap_or(argument))
    };
    edn_history(&operations.split("; ").map(to_events).collect::<Vec<_>>().join(";"))
}

/// Converts semicolon-separated events of the form `process type f value` to Jepsen's EDN maps.
fn edn_history(events: &str) -> String {
    let format_event = |format_event: &str| {
        let mut fields = format_event.trim().splitn(4, ' ');
        let mut next_field = || fields.next().unwrap_or("nil");
        format!(
            "{{:process {}, :type :{}, :f :{}, :value {}}}\n",
            next_field(),
            next_field(),
            next_field(),
            next_field()
        )
    };
    events.split(';').map(format_event).collect()
}
