//! Histories as Jepsen, Maelstrom, spreadsheets and scripts write them: each is judged as it is meant, or refused with the
//! reason, and never read as something else.

mod answers;
mod endings;
mod formats;
mod logs;
mod order;
mod responses;
mod tables;
mod tuples;

use netsplit_checker::formats::Imported;
use netsplit_checker::judge::{judge, needs_pairs, remarks};
use netsplit_checker::models::Options;
use netsplit_checker::{Verdict, lint};

/// What `netsplit check` would say of `bytes`, and then every remark: `valid`, `invalid: stale-read`, `refused: line 2: …`.
fn said(model: &str, init: Option<&str>, bytes: &[u8]) -> String {
    let read: Imported = match netsplit_checker::formats::read(bytes, None) {
        Ok(read) => read,
        Err(error) => return format!("refused: {error}"),
    };
    let errors = read.lint().errors;
    let flaw = if needs_pairs(model) { errors.first().cloned() } else { lint::first_other_answer(&read.history) };
    if let Some(flaw) = flaw {
        return format!("refused: {flaw}");
    }
    let options = Options { final_from: read.final_from, ..Options::default() };
    let judged = judge(model, init, &read.history, options).expect("a known model");
    let verdict = match judged.verdict {
        Verdict::VALID => "valid".to_owned(),
        Verdict::Valid { .. } => "vacuous".to_owned(),
        Verdict::Unknown(cause) => format!("unknown: {cause}"),
        Verdict::Invalid(evidence) => format!("invalid: {}", evidence[0].anomaly),
    };
    let remarks = read.warnings.iter().cloned().chain(remarks(model, init, &read.history));
    std::iter::once(verdict).chain(remarks).collect::<Vec<_>>().join("; ")
}

/// Asserts how what is [`said`] begins, and a word that is in the rest.
fn check(model: &str, text: &str, begins: &str, holds: &str) {
    let said = said(model, None, text.as_bytes());
    assert!(said.starts_with(begins) && said.contains(holds), "{model}: {said}\n{text}");
}

/// Jepsen's maps of events written `process type f value`, one after another.
fn edn(events: &str) -> String {
    let event = |event: &str| {
        let mut words = event.trim().splitn(4, ' ');
        let mut next = || words.next().unwrap_or("nil");
        format!("{{:process {}, :type :{}, :f :{}, :value {}}}\n", next(), next(), next(), next())
    };
    events.split(';').map(event).collect()
}
