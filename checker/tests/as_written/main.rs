//! Tests importing histories as Jepsen, Maelstrom, spreadsheets and scripts write them. Each history must be
//! interpreted as intended or rejected with a reason. It must never be silently misread.

mod damaged_rows;
mod final_reads;
mod formats;
mod logs;
mod never_returned;
mod order;
mod outcomes;
mod questions;
mod request_matching;
mod responses;
mod rounded_times;
mod syntax;
mod tables;
mod timeouts;
mod tuples;
mod unknown_fields;
mod unreadable;

use netsplit_checker::Verdict;
use netsplit_checker::formats::{FormatError, Limits, Reading, Records, Source};
use netsplit_checker::judge::readings::{Readings, Verdicts};
use netsplit_checker::judge::{Judgement, requires_paired_events};
use netsplit_checker::linearizable::Options;

/// A verdict and the remarks about it.
struct Output(Judgement, Vec<String>);

impl Verdicts for Output {
    fn verdicts_mut(&mut self) -> Vec<&mut Verdict> {
        self.0.verdicts_mut()
    }
}

fn read(bytes: &[u8], stated: Reading) -> Result<Readings, FormatError> {
    Readings::new(Source::new(Records::parse(bytes, None, Limits::default())?, stated))
}

/// Returns the result that `netsplit check` would report for `bytes`, followed by the reading and the remarks. Examples
/// are `valid`, `invalid: stale-read` and `refused: line 2: …`.
fn check_output(model: &str, init: Option<&str>, bytes: &[u8]) -> String {
    check_with_reading(model, Reading::of_init(init), bytes)
}

/// Like [`check_output`], with the settings of `--field`.
fn check_with_fields(model: &str, fields: &[&str], text: &str) -> String {
    let merge = |reading: Reading, setting: &&str| reading.merged(&setting.parse().expect("a valid setting"));
    check_with_reading(model, fields.iter().fold(Reading::default(), merge), text.as_bytes())
}

fn check_with_reading(model: &str, stated: Reading, bytes: &[u8]) -> String {
    let readings = match read(bytes, stated) {
        Ok(readings) => readings,
        Err(error) => return format!("refused: {error}"),
    };
    if let Some(defect) = readings.first().find_defect(requires_paired_events(model)) {
        return format!("refused: {defect}");
    }

    let decision = readings.decide(model, None, |interpretation| {
        interpretation.judge(Options::default()).map(|judgement| {
            let remarks = interpretation.remarks(&judgement.verdict).iter().map(ToString::to_string).collect();
            Output(judgement, remarks)
        })
    });
    let decision = decision.expect("a known model");
    let Output(judgement, remarks) = decision.result;
    let verdict = match judgement.verdict {
        Verdict::VALID => "valid".to_owned(),
        Verdict::Valid { .. } => "vacuous".to_owned(),
        Verdict::Unknown(cause) => format!("unknown: {cause}"),
        Verdict::Invalid(evidence) => format!("invalid: {}", evidence[0].anomaly),
    };
    [verdict].into_iter().chain(decision.description).chain(remarks).collect::<Vec<_>>().join("; ")
}

/// Asserts that the verdict is a question, and that the options in it give the verdicts that it says they give.
#[track_caller]
fn assert_question(model: &str, text: &str, expected_option: &str) {
    let output = check_with_fields(model, &[], text);
    let answers = output.split("; ").find_map(|part| part.strip_prefix("the result is "));
    let answers = answers.filter(|answers| answers.contains(expected_option));
    for answer in answers.unwrap_or_else(|| panic!("{model}: {output}\n{text}")).split(", and ") {
        let (verdict, options) = answer.split_once(" with --").expect("an answer has options");
        let to_setting =
            |option: &str| option.replacen("field ", "", 1).replacen("init ", "init=", 1).replace('\'', "");
        let settings: Vec<String> = options.split(" --").map(to_setting).collect();

        let settled = check_with_fields(model, &settings.iter().map(String::as_str).collect::<Vec<_>>(), text);
        let is_other_question = settled.contains("the result is") && !settled.contains(options);
        let verdict = if verdict == "inconclusive" { "vacuous" } else { verdict };
        assert!(settled.starts_with(verdict) || is_other_question, "{model}, {options}: {settled}\n{text}");
    }
}

/// Asserts that the output of [`check_output`] starts with `expected_prefix` and contains `expected_substring`.
#[track_caller]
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
