//! The closing words of `run`: counts, and what was found, described by the smallest run that shows it.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use netsplit_checker::Evidence;
use serde_json::json;

use super::output::{self, say, say_finding};
use super::run::Finished;
use super::smallest::Smallest;
use super::{named_run, tell_evidence, tell_steps};
use crate::again::Caller;
use crate::capsule;
use crate::cluster::NO_REPLAY;
use crate::judge::{Judged, Overall};
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::report::Report;

/// What there is to say at the end.
pub(super) struct Summary<'a> {
    /// The runs that came to their end.
    pub(super) finished: &'a [Finished],
    /// How many did not.
    pub(super) failures: usize,
    /// Seeds that an interrupt left out.
    pub(super) undone: &'a Range<u64>,
    /// How many runs there were to be.
    pub(super) total: u64,
    /// What was found, cut down, the worst first.
    pub(super) smallest: &'a [Smallest],
}

impl Summary<'_> {
    /// Says it.
    pub(super) fn tell(&self) {
        self.counts();
        // The first of the worst.
        let Some(shown) = self.finished.iter().rev().max_by_key(|run| run.results.overall) else { return };
        for Judged { checker, verdict } in &shown.results.verdicts {
            if let netsplit_checker::Verdict::Unknown(cause) = verdict {
                say(&format!("the {checker} checker could not decide: {cause}"));
            }
        }
        let (smallest, others) = self.smallest.split_at(self.smallest.len().min(1));
        let folder = smallest.first().map_or(&shown.folder, |smallest| &smallest.folder);
        if let Some(smallest) = smallest.first() {
            story(smallest);
        } else if let Some(trial) = &shown.trial {
            say_finding(&format!("seed {}:", shown.case.seed));
            print_summary(trial, trial.results.evidence().next().map(|(_, evidence)| evidence));
        }
        if let Some(hint) = shown.hint {
            say(&format!("hint    {hint}"));
        }
        say(&format!("report  {}", folder.join("report.html").display()));
        say(&format!("replay  {}", replay(&shown.case, folder)));
        if let Some(smallest) = smallest.first() {
            let whole = self.finished.iter().find(|run| run.case.seed == smallest.shrunk.trial.case.seed);
            if let Some(whole) = whole {
                say(&format!("full    {} (before shrinking)", whole.folder.join("report.html").display()));
            }
        }
        for other in others {
            let (signature, report) = (&other.shrunk.signature, other.folder.join("report.html"));
            say(&format!("also    {signature}: {}", report.display()));
        }
        if shown.results.evidence().next().is_some() {
            next(shown, smallest.first());
        }
    }

    fn counts(&self) {
        let count = |overall| self.finished.iter().filter(|run| run.results.overall == overall).count();
        let words = [Overall::Invalid, Overall::Liveness, Overall::Unknown, Overall::Vacuous, Overall::Valid];
        // `Unknown` and `Vacuous` share a label, so they are counted together.
        let by_label = words.chunk_by(|a, b| a.label() == b.label());
        let totals = by_label.map(|group| (group.iter().copied().map(count).sum::<usize>(), group[0].label()));
        let mut counts: Vec<String> =
            totals.filter(|(runs, _)| *runs > 0).map(|(runs, label)| format!("{runs} {label}")).collect();
        let missing = self.undone.end - self.undone.start;
        counts.extend((self.failures > 0).then(|| format!("{} could not run", self.failures)));
        counts.extend((missing > 0).then(|| format!("{missing} skipped")));
        let verdicts: BTreeMap<&str, usize> = words.iter().map(|word| (word.word(), count(*word))).collect();
        let shrunk: Vec<_> = self.smallest.iter().map(Smallest::document).collect();
        let document = json!({
            "runs": self.total, "verdicts": verdicts, "not_run": self.failures, "missing": missing, "shrunk": shrunk,
        });
        output::tell("runs", &document);
        say("");
        say(&format!("{}: {}", crate::report::count(self.total, "run"), counts.join(", ")));
    }
}

/// What happened, why, and what cures it.
fn story(Smallest { before, shrunk, .. }: &Smallest) {
    let after = crate::shrink::Size::of(&shrunk.trial.case);
    let change = after.change_from(before).map(|change| format!(", shrunk {change}")).unwrap_or_default();
    say_finding(&format!("{}{change}:", shrunk.signature));
    print_summary(&shrunk.trial, shrunk.trial.results.evidence_of(&shrunk.signature));
}

/// Prints the top of the report. The checker's raw evidence follows only with `--verbose`.
pub(super) fn print_summary(Trial { case, recording, results }: &Trial, evidence: Option<&Evidence>) {
    let report = Report { case, recording, results, replay: "", frequency: None };
    say_finding(&report.heading());
    report.summary().iter().for_each(|(label, line)| output::say_named(label, line));
    match evidence {
        Some(evidence) if output::is_verbose() => tell_evidence(evidence),
        // The steps of a crash or a protocol error quote the program's output, which the summary does not include.
        Some(evidence) if evidence.operations.is_empty() && case.settings().has_unstructured_logs => {
            tell_steps(evidence);
        }
        _ => {}
    }
}

fn replay(case: &Case, folder: &Path) -> String {
    if case.cannot_repeat() {
        return format!("not available: {NO_REPLAY}");
    }
    Caller::here().replay(&folder.join("capsule.json"))
}

/// What to ask next.
fn next(shown: &Finished, smallest: Option<&Smallest>) {
    // These commands take the latest run where none is named, and what came of it.
    let is_usual = shown.folder.parent() == Some(Path::new(named_run::RUNS));
    let is_latest = is_usual && capsule::point_latest(&shown.folder).is_ok();
    let folder = smallest.map_or(&shown.folder, |smallest| &smallest.folder);
    let run = if is_latest { String::new() } else { format!(" {}", folder.display()) };
    let caller = Caller::here();
    say(&format!("next    {}  # print the report in the terminal", caller.command(&format!("explain{run}"))));
    let goes_on = match smallest {
        Some(smallest) if smallest.shrunk.is_minimal => return,
        Some(_) => "continue shrinking",
        None => "reduce the run to a minimal example",
    };
    if !shown.case.cannot_repeat() {
        say(&format!("        {}   # {goes_on}", caller.command(&format!("shrink{run}"))));
    }
}
