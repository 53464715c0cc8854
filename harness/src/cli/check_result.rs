//! The result of `netsplit check` for one model, under every reading of the file, and how it is printed.

use std::path::Path;

use netsplit_checker::history::HistorySize;
use netsplit_checker::judge::readings::{Readings, Verdicts};
use netsplit_checker::judge::{self, Interpretation, Judgement, Remark};
use netsplit_checker::{History, Verdict};
use netsplit_core::judge::decide::Untested;
use netsplit_core::judge::overall_verdict;
use netsplit_core::text::format_count;
use serde_json::json;

use super::Result;
use super::check::{CheckRequest, Notes};
use super::output::{self, print_important, print_info};
use super::summary::warn_of_omissions;

/// The maximum number of violations to print without `--verbose`.
const MAX_PRINTED_VIOLATIONS: usize = 5;

/// The verdicts on a history, and what is printed with them.
pub(super) struct CheckResult<T> {
    pub(super) verdicts: T,
    /// The gaps in the evidence for a pass.
    pub(super) untested: Untested,
    size: HistorySize,
    /// Whether the processes of the history are the clients of the file.
    has_clients: bool,
    remarks: Vec<Remark>,
    /// How the file was read.
    reading: Option<String>,
}

impl<T: Verdicts> Verdicts for CheckResult<T> {
    fn verdicts_mut(&mut self) -> Vec<&mut Verdict> {
        self.verdicts.verdicts_mut()
    }
}

impl<T: Verdicts> CheckResult<T> {
    pub(super) fn new(verdicts: T, untested: Untested, history: &History) -> CheckResult<T> {
        CheckResult { verdicts, untested, size: history.size(), has_clients: true, remarks: Vec::new(), reading: None }
    }

    /// Runs `check` on each reading of a file, and notes how the file was read.
    pub(super) fn decide(
        request: CheckRequest<'_>,
        readings: &Readings,
        model: &str,
        notes: &mut Notes,
        check: impl Fn(&Interpretation<'_>) -> Result<(T, Untested)>,
    ) -> Result<CheckResult<T>> {
        let decision = readings.decide(model, request.init(), |interpretation| -> Result<CheckResult<T>> {
            let (mut verdicts, untested) = check(interpretation)?;
            let remarks = interpretation.remarks(verdicts.verdicts_mut()[0]);
            Ok(CheckResult { remarks, ..CheckResult::new(verdicts, untested, interpretation.history()) })
        })?;
        let mut result = CheckResult {
            has_clients: readings.first().has_clients(),
            reading: decision.description,
            ..decision.result
        };

        result.reading.iter().for_each(|line| notes.add(line.clone()));
        if !matches!(result.verdicts_mut()[0], Verdict::Unknown(_)) {
            result.remarks.iter().for_each(|remark| notes.add(remark.to_string()));
        }
        Ok(result)
    }

    fn describe_size(&self) -> String {
        let HistorySize { operations, processes, keys } = self.size;
        let processes = match processes {
            _ if !self.has_clients => String::new(),
            1 => " by 1 process".to_owned(),
            _ => format!(" by {processes} processes"),
        };
        let keys = if keys > 1 { format!(" on {keys} keys") } else { String::new() };
        format!("{}{processes}{keys}", format_count(operations, "operation"))
    }
}

impl CheckResult<Judgement> {
    /// Prints the verdict and returns the exit code.
    pub(super) fn report(self, path: &Path, model: &str) -> u8 {
        let verdict = &self.verdicts.verdict;
        print_verdict(model, &self.verdicts, &self.describe_size());
        let untested = if verdict.is_invalid() || matches!(verdict, Verdict::Unknown(_)) {
            Untested::default()
        } else {
            self.untested
        };
        warn_of_omissions(&untested);

        let exit_code = overall_verdict(verdict).exit_code();
        let document = json!({
            "file": path,
            "model": model,
            "exit_code": exit_code,
            "verdict": verdict,
            "untested": untested,
            "reading": self.reading,
        });
        output::emit_json("verdict", &document);
        exit_code
    }

    /// Replaces the verdicts.
    pub(super) fn from_other<T>(other: CheckResult<T>, verdicts: Judgement) -> CheckResult<Judgement> {
        let CheckResult { untested, size, has_clients, remarks, reading, .. } = other;
        CheckResult { verdicts, untested, size, has_clients, remarks, reading }
    }
}

fn print_verdict(model: &str, judgement: &Judgement, size_text: &str) {
    match &judgement.verdict {
        Verdict::Valid { vacuous: None } => print_info(&format!("valid: {model} ({size_text})")),
        Verdict::Valid { vacuous: Some(reason) } => {
            print_info(&format!("inconclusive: {model}: the history is vacuous because {reason} ({size_text})"));
        }
        Verdict::Unknown(cause) => print_info(&format!("inconclusive: {model}: {cause} ({size_text})")),
        Verdict::Invalid(violations) => {
            print_important(&format!("invalid: violates {model} ({size_text})"));
            let limit = if output::is_verbose() { violations.len() } else { MAX_PRINTED_VIOLATIONS };
            violations.iter().take(limit).for_each(super::print_evidence);
            if violations.len() > limit {
                print_important(&format!(
                    "  and {} more violations; use --verbose to list them all",
                    violations.len() - limit
                ));
            }
        }
    }
    let strongest_levels = judge::strongest_levels(&judgement.proven);
    if !strongest_levels.is_empty() {
        print_info(&format!("strongest level that still holds: {}", strongest_levels.join(", ")));
    }
}
