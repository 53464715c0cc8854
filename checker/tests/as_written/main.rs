//! Histories as Jepsen, Maelstrom, spreadsheets and scripts write them: each is judged as it is meant, or refused with the
//! reason, and never read as something else.

mod formats;
mod logs;
mod order;
mod outcomes;
mod request_matching;
mod responses;
mod tables;
mod tuples;

use netsplit_checker::formats::Imported;
use netsplit_checker::judge::{judge, needs_pairs, remarks};
use netsplit_checker::models::Options;
use netsplit_checker::{Verdict, lint};

/// What `netsplit check` would say of `bytes`, and then every remark: `valid`, `invalid: stale-read`, `refused: line 2: …`.
fn check_output(model: &str, init: Option<&str>, bytes: &[u8]) -> String {
    let imported: Imported = match netsplit_checker::formats::read(bytes, None) {
        Ok(imported) => imported,
        Err(error) => return format!("refused: {error}"),
    };
    let errors = imported.lint().errors;
    let validation_error =
        if needs_pairs(model) { errors.first().cloned() } else { lint::first_mismatched_completion(&imported.history) };
    if let Some(validation_error) = validation_error {
        return format!("refused: {validation_error}");
    }
    let options = Options { final_from: imported.final_from, ..Options::default() };
    let result = judge(model, init, &imported.history, options).expect("a known model");
    let verdict = match result.verdict {
        Verdict::VALID => "valid".to_owned(),
        Verdict::Valid { .. } => "vacuous".to_owned(),
        Verdict::Unknown(cause) => format!("unknown: {cause}"),
        Verdict::Invalid(evidence) => format!("invalid: {}", evidence[0].anomaly),
    };
    let remarks = imported.warnings.iter().cloned().chain(remarks(model, init, &imported.history));
    std::iter::once(verdict).chain(remarks).collect::<Vec<_>>().join("; ")
}

/// Asserts how what is [`check_output`] begins, and a word that is in the rest.
fn check(model: &str, text: &str, expected_prefix: &str, expected_substring: &str) {
    let output = check_output(model, None, text.as_bytes());
    assert!(output.starts_with(expected_prefix) && output.contains(expected_substring), "{model}: {output}\n{text}");
}

/// Jepsen's maps of events written `process type f value`, one after another.
fn edn(events: &str) -> String {
    let event = |event: &str| {
        let mut fields = event.trim().splitn(4, ' ');
        let mut next = || fields.next().unwrap_or("nil");
        format!("{{:process {}, :type :{}, :f :{}, :value {}}}\n", next(), next(), next(), next())
    };
    events.split(';').map(event).collect()
}
