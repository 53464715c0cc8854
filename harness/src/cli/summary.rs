//! The summary at the end of `netsplit run`: verdict counts, and the findings, each illustrated by its shrunk run.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use netsplit_checker::Evidence;
use serde_json::json;

use super::output::{self, print_important, print_info};
use super::run::FinishedRun;
use super::smallest::ShrunkRun;
use super::{print_evidence, print_steps, run_path};
use crate::capsule;
use crate::cluster::NO_REPLAY_REASON;
use crate::judge::{CheckerResult, Overall};
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::report::Report;
use crate::rerun_command::Launcher;

/// The results of a batch, for printing the final summary.
pub(super) struct Summary<'a> {
    /// The runs that finished.
    pub(super) finished: &'a [FinishedRun],
    /// The number of seeds that could not run.
    pub(super) failures: usize,
    /// The seeds that were skipped because of an interrupt.
    pub(super) skipped_seeds: &'a Range<u64>,
    /// The number of runs that were requested.
    pub(super) total: u64,
    /// The shrunk failures, most severe first.
    pub(super) shrunk_runs: &'a [ShrunkRun],
}

impl Summary<'_> {
    /// Prints the summary.
    pub(super) fn print(&self) {
        self.print_counts();
        // Show the first run with the most severe verdict. `max_by_key` returns the last maximum, so iterate in
        // reverse.
        let Some(worst_run) = self.finished.iter().rev().max_by_key(|run| run.results.overall) else { return };
        for CheckerResult { checker, verdict } in &worst_run.results.verdicts {
            if let netsplit_checker::Verdict::Unknown(cause) = verdict {
                print_info(&format!("the {checker} checker could not decide: {cause}"));
            }
        }
        let (smallest, other_failures) = self.shrunk_runs.split_at(self.shrunk_runs.len().min(1));
        let dir = smallest.first().map_or(&worst_run.dir, |smallest| &smallest.dir);
        if let Some(smallest) = smallest.first() {
            print_failure(smallest);
        } else if let Some(trial) = &worst_run.trial {
            print_important(&format!("seed {}:", worst_run.case.seed));
            print_summary(trial, trial.results.evidence().next().map(|(_, evidence)| evidence));
        }
        if let Some(hint) = worst_run.hint {
            print_info(&format!("hint    {hint}"));
        }
        print_info(&format!("report  {}", dir.join("report.html").display()));
        print_info(&format!("replay  {}", replay_command(&worst_run.case, dir)));
        if let Some(smallest) = smallest.first() {
            let original_run = self.finished.iter().find(|run| run.case.seed == smallest.shrunk.trial.case.seed);
            if let Some(original_run) = original_run {
                print_info(&format!("full    {} (before shrinking)", original_run.dir.join("report.html").display()));
            }
        }
        for other in other_failures {
            let (signature, report) = (&other.shrunk.signature, other.dir.join("report.html"));
            print_info(&format!("also    {signature}: {}", report.display()));
        }
        if worst_run.results.evidence().next().is_some() {
            print_next_steps(worst_run, smallest.first());
        }
    }

    fn print_counts(&self) {
        let count = |overall| self.finished.iter().filter(|run| run.results.overall == overall).count();
        let all_verdicts = [Overall::Invalid, Overall::Liveness, Overall::Unknown, Overall::Vacuous, Overall::Valid];
        // `Unknown` and `Vacuous` share a label, so they are counted together.
        let by_label = all_verdicts.chunk_by(|a, b| a.label() == b.label());
        let totals = by_label.map(|group| (group.iter().copied().map(count).sum::<usize>(), group[0].label()));
        let mut counts: Vec<String> =
            totals.filter(|(runs, _)| *runs > 0).map(|(runs, label)| format!("{runs} {label}")).collect();
        let skipped_count = self.skipped_seeds.end - self.skipped_seeds.start;
        counts.extend((self.failures > 0).then(|| format!("{} could not run", self.failures)));
        counts.extend((skipped_count > 0).then(|| format!("{skipped_count} skipped")));
        let verdicts: BTreeMap<&str, usize> =
            all_verdicts.iter().map(|verdict| (verdict.as_str(), count(*verdict))).collect();
        let shrunk: Vec<_> = self.shrunk_runs.iter().map(ShrunkRun::to_json).collect();
        let document = json!({
            "runs": self.total, "verdicts": verdicts, "not_run": self.failures, "missing": skipped_count, "shrunk": shrunk,
        });
        output::emit_json("runs", &document);
        print_info("");
        print_info(&format!("{}: {}", crate::report::count(self.total, "run"), counts.join(", ")));
    }
}

/// Prints a shrunk failure with its symptom, cause and fix.
fn print_failure(ShrunkRun { original_size: before, shrunk, .. }: &ShrunkRun) {
    let after = crate::shrink::Size::from_plan(&shrunk.trial.case);
    let change = after.describe_change_from(before).map(|change| format!(", shrunk {change}")).unwrap_or_default();
    print_important(&format!("{}{change}:", shrunk.signature));
    print_summary(&shrunk.trial, shrunk.trial.results.evidence_of(&shrunk.signature));
}

/// Prints the top of the report. The checker's raw evidence follows only with `--verbose`.
pub(super) fn print_summary(Trial { case, recording, results }: &Trial, evidence: Option<&Evidence>) {
    let report = Report { case, recording, results, replay: "", frequency: None };
    print_important(&report.heading());
    report.summary().iter().for_each(|(label, line)| output::print_labeled(label, line));
    match evidence {
        Some(evidence) if output::is_verbose() => print_evidence(evidence),
        // The steps of a crash or a protocol error quote the program's output, which the summary does not include.
        Some(evidence) if evidence.operations.is_empty() && case.settings().has_unstructured_logs => {
            print_steps(evidence);
        }
        _ => {}
    }
}

fn replay_command(case: &Case, dir: &Path) -> String {
    if case.is_nondeterministic() {
        return format!("not available: {NO_REPLAY_REASON}");
    }
    Launcher::current().replay_command(&dir.join("capsule.json"))
}

/// Suggests the commands to run next.
fn print_next_steps(worst_run: &FinishedRun, smallest: Option<&ShrunkRun>) {
    // Without an argument, these commands use the latest run or its shrunk version.
    let is_default_dir = worst_run.dir.parent() == Some(Path::new(run_path::DEFAULT_RUNS_DIR));
    let is_latest = is_default_dir && capsule::point_latest(&worst_run.dir).is_ok();
    let dir = smallest.map_or(&worst_run.dir, |smallest| &smallest.dir);
    let run_arg = if is_latest { String::new() } else { format!(" {}", dir.display()) };
    let caller = Launcher::current();
    print_info(&format!(
        "next    {}  # print the report in the terminal",
        caller.command(&format!("explain{run_arg}"))
    ));
    let shrink_hint = match smallest {
        Some(smallest) if smallest.shrunk.is_minimal => return,
        Some(_) => "continue shrinking",
        None => "reduce the run to a minimal example",
    };
    if !worst_run.case.is_nondeterministic() {
        print_info(&format!("        {}   # {shrink_hint}", caller.command(&format!("shrink{run_arg}"))));
    }
}
