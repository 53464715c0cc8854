//! Adds up the runs in the journal, and computes a campaign's outcome from the totals.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use netsplit_programs::diagnosis::checks::goals::Goals;

use super::finding::{Finding, FirstRun};
use super::outcome::{
    CanaryOutcome, CellOutcome, DeterminismCheck, KnownBugs, MissingParts, Outcome, SCHEMA, UnfinishedRuns,
};
use super::tally::Tally;
use crate::execution::journal::{self, JournalError};
use crate::execution::record::{RunOutcome, RunRecord};
use crate::specification::canary::{self, CanaryResult};
use crate::specification::spec::{Cell, Spec};
use crate::{commits, date};

/// The value of the `what` field, which identifies the file type of `results.json`.
const FILE_TYPE: &str = "netsplit campaign results";

/// The limits on the guesses in the results. A journal may be a download.
const MAX_GUESSES: usize = 50;
const MAX_GUESS_CHARS: usize = 1000;

/// The maximum number of nondeterministic runs that the results list.
const MAX_LISTED_MISMATCHES: usize = 10;

/// Totals accumulated over all runs in the journal.
#[derive(Default)]
struct Totals {
    /// The run counts for each cell.
    cells: BTreeMap<Cell, Tally>,
    canary: CanaryResult,
    determinism: DeterminismCheck,
    /// The runs without a verdict, grouped by system name and kind of failure.
    unfinished_groups: BTreeMap<(String, &'static str), UnfinishedRuns>,
    goals: Goals,
    guesses: BTreeSet<String>,
}

impl Outcome {
    /// Computes the results from the journal at `journal_path` and the findings collected from its runs.
    pub fn from_journal(
        spec: &Spec,
        journal_path: &Path,
        findings: Vec<Finding>,
        known_bugs: KnownBugs,
        gaps: MissingParts,
    ) -> Result<Outcome, JournalError> {
        let mut totals = Totals::default();
        for record in journal::records(journal_path)? {
            totals.add(spec, record?);
        }

        let cell = |cell: &Cell| {
            let tally = totals.cells.get(cell).copied().unwrap_or_default();
            CellOutcome {
                cell: cell.clone(),
                runs: tally,
                bound: tally.failure_rate_bound().filter(|_| tally.conclusive_runs() > 0),
            }
        };
        let cells: Vec<CellOutcome> = spec.cells.iter().map(cell).collect();
        let mut total_tally = Tally::default();
        for cell in &cells {
            total_tally.add(&cell.runs);
        }

        let CanaryResult { runs: canary_runs, shown } = totals.canary;
        let (least, most) = canary::expected_range(canary_runs);
        let canary = CanaryOutcome { runs: canary_runs, shown, least, most, alive: totals.canary.passed() };

        // A campaign with a time budget is expected to stop early, so its remaining runs do not count as missing.
        let planned_runs = spec.shard_scenario_runs().filter(|_| spec.budget_seconds.is_none());
        let mut cut_short = gaps.cut_short;
        if planned_runs == Some(total_tally.runs()) && canary_runs < spec.shard_canary_runs() {
            cut_short.push(format!("the canary completed {canary_runs} of {} runs", spec.shard_canary_runs()));
        }

        let mut outcome = Outcome {
            what: FILE_TYPE.into(),
            schema: SCHEMA,
            campaign: spec.to_stored(),
            verdict: String::new(),
            exit_code: 0,
            reasons: Vec::new(),
            runs: total_tally,
            cells,
            canary,
            again: totals.determinism,
            accepted: known_bugs
                .accepted
                .iter()
                .map(|known_issue| known_issue.evaluate(&findings, &date::today()))
                .collect(),
            findings,
            unfinished: totals.unfinished_groups.into_values().collect(),
            regressions: known_bugs.regressions,
            date: date::today(),
            commit: commits::current_commit(Path::new(".")),
            since: None,
            nights: Vec::new(),
            missing: planned_runs.map_or(0, |planned_runs| planned_runs.saturating_sub(total_tally.runs())),
            missing_shards: gaps.shards,
            cut_short,
            never_observed: if spec.shard.is_partial() { Vec::new() } else { totals.goals.missed() },
            guesses: totals.guesses.iter().take(MAX_GUESSES).cloned().collect(),
        };
        super::verdict::set_verdict(&mut outcome);
        Ok(outcome)
    }
}

impl Totals {
    fn add(&mut self, spec: &Spec, record: RunRecord) {
        let RunRecord { number, canary: is_canary, cell, seed, ended: outcome } = record;
        let run_id = FirstRun { number, cell: cell.clone(), seed };
        if let Some(kind) = outcome.failure_kind() {
            let run_params = if is_canary { canary::run_params(seed) } else { spec.run_params(&cell, seed) };
            let new_group = || UnfinishedRuns {
                kind: kind.into(),
                runs: 0,
                first: run_id.clone(),
                why: outcome.to_string(),
                command: run_params.rerun_command(),
            };
            self.unfinished_groups.entry((cell.system.clone(), kind)).or_insert_with(new_group).runs += 1;
        }
        if is_canary {
            self.canary.runs += 1;
        } else {
            self.cells.entry(cell).or_default().add_run(&outcome);
        }
        let RunOutcome::Judged(summary) = outcome else { return };
        if is_canary && summary.found.iter().any(|finding| canary::is_canary_anomaly(&finding.anomaly)) {
            self.canary.shown += 1;
        }
        if spec.cluster.is_some() && !is_canary {
            self.goals.merge(&summary.sometimes);
        } else if !is_canary {
            self.goals.merge(&summary.sometimes.qualified_by(run_id.cell.system_name()));
        }
        self.guesses.extend(summary.guesses.iter().map(|guess| crate::untrusted::sanitize(guess, MAX_GUESS_CHARS)));
        self.determinism.runs += u64::from(summary.again.is_some());
        if summary.has_digest_mismatch() {
            self.determinism.differing += 1;
            if self.determinism.differ.len() < MAX_LISTED_MISMATCHES {
                self.determinism.differ.push(run_id);
            }
        }
    }
}
