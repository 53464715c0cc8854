//! The summary at the end of `netsplit run`: verdict counts, and the findings, each illustrated by its shrunk run.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;

use netsplit_checker::{Evidence, Verdict};
use netsplit_core::capsule;
use netsplit_core::judge::assessment::Assessment;
use netsplit_core::judge::decide::Untested;
use netsplit_core::judge::{CheckerResult, Overall};
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::report::{Report, assessment_text, format_count};
use netsplit_core::rerun_command::Launcher;
use netsplit_nemesis::NONE;
use netsplit_programs::config_types::NO_REPLAY_REASON;
use netsplit_programs::diagnosis::guesses;
use netsplit_programs::diagnosis::violation_time::ViolationTime;
use serde_json::json;

use super::auto_shrink::ShrunkRun;
use super::output::{self, print_important, print_info, print_verbatim};
use super::run::FinishedRun;
use super::{print_evidence, print_steps, run_path};

/// All verdicts, starting with the most severe.
const VERDICTS: [Overall; 5] =
    [Overall::Invalid, Overall::Liveness, Overall::Unknown, Overall::Vacuous, Overall::Valid];

/// The results of a batch, for printing the final summary.
pub(super) struct Summary<'a> {
    /// The runs that finished.
    pub(super) finished_runs: &'a [FinishedRun],
    /// The number of seeds that could not run.
    pub(super) error_count: usize,
    /// The seeds that were skipped because of an interrupt or `--fail-fast`.
    pub(super) skipped_seeds: &'a Range<u64>,
    /// The number of runs that were requested.
    pub(super) requested_runs: u64,
    /// The shrunk failures, most severe first.
    pub(super) shrunk_runs: &'a [ShrunkRun],
}

impl Summary<'_> {
    /// Returns the first run with the most severe verdict.
    fn worst_run(&self) -> Option<&FinishedRun> {
        // `max_by_key` returns the last maximum.
        self.finished_runs.iter().rev().max_by_key(|run| run.results.overall)
    }

    /// Returns the directory of the run whose report the summary links to.
    pub(super) fn shown_dir(&self) -> Option<&Path> {
        Some(self.shrunk_runs.first().map_or(&self.worst_run()?.dir, |failure| &failure.dir))
    }

    /// Prints the number of runs with each verdict, and the verdict of the batch.
    pub(super) fn print_verdict(&self) {
        self.print_counts();
        if let Some(worst_run) = self.worst_run() {
            self.print_assessment(worst_run);
        }
    }

    /// Prints any failure of the worst run, and where its files are.
    pub(super) fn print_worst_run(&self) {
        let Some((worst_run, dir)) = self.worst_run().zip(self.shown_dir()) else { return };
        for CheckerResult { checker, verdict } in &worst_run.results.verdicts {
            if let Verdict::Unknown(cause) = verdict {
                print_info(&format!("the {checker} checker could not decide: {cause}"));
            }
        }
        let primary_failure = self.shrunk_runs.first();
        if let Some(primary_failure) = primary_failure {
            print_failure(primary_failure);
        } else if let Some(trial) = &worst_run.failure {
            print_important(&format!("seed {}:\n", worst_run.case.seed));
            print_summary(trial, trial.results.evidence().next().map(|(_, evidence)| evidence));
        }
        let worst_trial = worst_run.failure.as_ref();
        let shown_trial = primary_failure.map(|failure| &failure.shrunk.trial).or(worst_trial);
        self.print_other_guesses(shown_trial);
        if shown_trial.is_some() {
            print_info("");
        }
        if let Some(hint) = worst_run.notes.hint {
            print_info(&format!("hint    {hint}"));
        }
        print_verbatim(&format!("report  {}", dir.join("report.html").display()));
        print_verbatim(&format!("replay  {}", replay_command(&worst_run.case, dir)));
        if let Some(trial) = shown_trial {
            print_debug_command(trial, dir);
        }
        if let Some(ShrunkRun { shrunk, .. }) = primary_failure
            && let Some(original_run) = self.finished_runs.iter().find(|run| run.case.seed == shrunk.trial.case.seed)
        {
            print_verbatim(&format!("full    {} (before shrinking)", original_run.dir.join("report.html").display()));
        }
        for ShrunkRun { shrunk, dir, .. } in self.shrunk_runs.iter().skip(1) {
            print_verbatim(&format!("also    {}: {}", shrunk.signature, dir.join("report.html").display()));
        }
        if worst_run.results.evidence().next().is_some() {
            print_next_steps(worst_run, primary_failure);
        }
    }

    /// Prints each guess of the batch once, except for those in the summary of `shown_trial`.
    fn print_other_guesses(&self, shown_trial: Option<&Trial>) {
        let shown = shown_trial.map_or_default(|trial| guesses::describe_all(&trial.recording));
        let all: BTreeSet<&String> = self.finished_runs.iter().flat_map(|run| &run.notes.guesses).collect();
        for guess in all.into_iter().filter(|guess| !shown.contains(guess)) {
            print_important(&format!("guess   {guess}."));
        }
    }

    fn count_runs(&self, verdict: Overall) -> usize {
        self.finished_runs.iter().filter(|run| run.results.overall == verdict).count()
    }

    fn skipped_count(&self) -> u64 {
        self.skipped_seeds.end - self.skipped_seeds.start
    }

    fn print_counts(&self) {
        let count_runs = |verdict| self.count_runs(verdict);
        // `Unknown` and `Vacuous` share a label, so they are counted together.
        let verdict_groups = VERDICTS.chunk_by(|a, b| a.label() == b.label());
        let totals =
            verdict_groups.map(|group| (group.iter().copied().map(count_runs).sum::<usize>(), group[0].label()));
        let mut count_texts: Vec<String> = totals
            .filter(|(run_count, _)| *run_count > 0)
            .map(|(run_count, label)| format!("{run_count} {label}"))
            .collect();
        let skipped_count = self.skipped_count();
        count_texts.extend((self.error_count > 0).then(|| format!("{} could not run", self.error_count)));
        count_texts.extend((skipped_count > 0).then(|| format!("{skipped_count} skipped")));
        if self.requested_runs > 1 || self.finished_runs.is_empty() {
            print_info("");
            print_info(&format!("{}: {}", format_count(self.requested_runs, "run"), count_texts.join(", ")));
        }
    }

    /// Prints the summary as a JSON document, if that is the output format.
    pub(super) fn emit_json(&self) {
        let verdict_counts: BTreeMap<&str, usize> =
            VERDICTS.iter().map(|verdict| (verdict.as_str(), self.count_runs(*verdict))).collect();
        let shrunk_json: Vec<_> = self.shrunk_runs.iter().map(ShrunkRun::to_json).collect();
        let assessment = self.assessment();
        let document = json!({
            "runs": self.requested_runs, "verdicts": verdict_counts, "not_run": self.error_count,
            "missing": self.skipped_count(), "shrunk": shrunk_json,
            "guarantees": assessment.guarantees(), "assessment": assessment,
        });
        output::emit_json("runs", &document);
    }

    fn assessment(&self) -> Assessment {
        let mut total = Assessment::default();
        self.finished_runs.iter().for_each(|run| total.add(&run.assessment));
        total
    }

    /// Prints the assessment of the runs, and then the verdict of the batch, which is that of `worst_run`.
    fn print_assessment(&self, worst_run: &FinishedRun) {
        let assessment = self.assessment();
        let mut rows = assessment_text::rows(&assessment);

        // The header names the nemeses, and one nemesis can inject several kinds of faults.
        let names = worst_run.case.nemeses_and_thresholds();
        let nemeses = names.split(',').filter(|name| *name != NONE.name);
        let is_obvious = nemeses.map(str::to_owned).collect::<BTreeSet<_>>() == assessment.faults;
        if assessment.runs > 1 || !is_obvious || assessment_text::has_only_mild_faults(&assessment) {
            rows.push(("Faults".to_owned(), assessment_text::faults(&assessment)));
        }
        if !assessment.faults.is_empty() {
            let pause = self.finished_runs.iter().map(|run| run.longest_pause).max().unwrap_or_default();
            let text = if pause.is_zero() { "none".to_owned() } else { format!("{:.2} s", pause.as_secs_f64()) };
            rows.push(("Longest pause".to_owned(), text));
        }
        print_rows(&rows);

        print_info("");
        let overall = worst_run.results.overall;
        let is_complete = self.error_count == 0 && self.skipped_seeds.is_empty();
        if assessment.porcupine.disagreed == 0 && (is_complete || overall != Overall::Valid) {
            output::print_verdict(overall, &assessment_text::verdict(&assessment, overall));
        }

        warn_of_omissions(&assessment.untested);
        if let Some(sentence) = assessment_text::excluded_faults(&assessment) {
            print_info(&sentence);
        }
        if overall == Overall::Valid {
            assessment_text::suggestions(&assessment).into_iter().for_each(print_info);
        }
        print_info("");
    }
}

/// Warns about the gaps in the evidence of a pass, even with `--quiet`.
pub(super) fn warn_of_omissions(untested: &Untested) {
    if let Some(sentence) = assessment_text::untested(untested) {
        print_important(&format!("warning: {sentence}"));
    }
}

/// Prints labels and results in two columns, after a blank line.
pub(super) fn print_rows(rows: &[(String, String)]) {
    let Some(width) = rows.iter().map(|(label, _)| label.chars().count()).max() else { return };

    print_info("");
    for (label, result) in rows {
        print_info(&format!("  {label:<width$}   {result}"));
    }
}

/// Prints a shrunk failure with its symptom, cause and fix.
fn print_failure(ShrunkRun { original_size, shrunk, .. }: &ShrunkRun) {
    let size_after = netsplit_core::shrink::Size::from_plan(&shrunk.trial.case);
    let size_change =
        size_after.describe_change_from(original_size).map_or_default(|size_change| format!(", shrunk {size_change}"));
    print_important(&format!("Seed {}{size_change} (signature {}):\n", shrunk.trial.case.seed, shrunk.signature));
    print_summary(&shrunk.trial, shrunk.trial.results.evidence_of(&shrunk.signature));
}

/// Prints the top of the report. The checker's raw evidence follows only with `--verbose`.
pub(super) fn print_summary(trial: &Trial, evidence: Option<&Evidence>) {
    let report = Report::new(trial);
    output::print_title(trial.results.overall, &report.heading());
    for (label, line) in &report.summary() {
        output::print_labeled(label, line);
    }
    match evidence {
        Some(evidence) if output::is_verbose() => print_evidence(evidence),
        // The steps of a crash or a protocol error quote the program's output, which the summary does not include.
        Some(evidence) if evidence.operations.is_empty() && trial.case.settings().has_unstructured_logs => {
            print_steps(evidence);
        }
        _ => {}
    }
}

/// Prints the command that opens the failure of the run in `dir`, if the run has a failure.
pub(super) fn print_debug_command(Trial { case, recording, results, .. }: &Trial, dir: &Path) {
    let flags = ViolationTime::replay_flags(case, recording, results);
    if let Some(command) = flags.and_then(|flags| Launcher::current().debug_command(&dir.join("capsule.json"), &flags))
    {
        print_verbatim(&format!("debug   {command}"));
    }
}

fn replay_command(case: &Case, dir: &Path) -> String {
    if case.is_nondeterministic() {
        return format!("not available: {NO_REPLAY_REASON}");
    }
    Launcher::current().replay_command(&dir.join("capsule.json"))
}

/// Suggests the commands to run next.
fn print_next_steps(worst_run: &FinishedRun, shrunk_run: Option<&ShrunkRun>) {
    // Without an argument, these commands use the latest run or its shrunk version.
    let is_default_dir = worst_run.dir.parent() == Some(Path::new(run_path::DEFAULT_RUNS_DIR));
    let is_latest = is_default_dir && capsule::update_latest_link(&worst_run.dir).is_ok();
    let dir = shrunk_run.map_or(&worst_run.dir, |shrunk_run| &shrunk_run.dir);
    let run_arg = if is_latest { String::new() } else { format!(" {}", dir.display()) };
    let launcher = Launcher::current();
    print_verbatim(&format!(
        "next    {}  # print the report in the terminal",
        launcher.command(&format!("explain{run_arg}"))
    ));
    let shrink_hint = match shrunk_run {
        Some(shrunk_run) if shrunk_run.shrunk.is_minimal => return,
        Some(_) => "continue shrinking",
        None => "reduce the run to a minimal example",
    };
    if !worst_run.case.is_nondeterministic() {
        print_verbatim(&format!("        {}   # {shrink_hint}", launcher.command(&format!("shrink{run_arg}"))));
    }
}
