//! `runs.csv`, which has one row for each run of a campaign or of a range of seeds.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use netsplit_checker::data::DataType;
use netsplit_core::judge::assessment::Assessment;
use netsplit_core::notice;
use netsplit_core::output_dir::{self, Conflict};
use netsplit_core::registry::WORKLOADS;
use netsplit_core::report::table::{Table, format_or_empty};
use netsplit_runtime::system::Offer;
use netsplit_workloads::Workload;

use crate::Result;
use crate::execution::directory::{JOURNAL_FILE, RUNS_FILE};
use crate::execution::journal;
use crate::execution::record::{AssessedRecord, RunOutcome, RunSummary};
use crate::specification::cell::Cell;

const COLUMNS: [&str; 16] = [
    "system",
    "workload",
    "nemesis",
    "seed",
    "verdict",
    "guarantees",
    "anomalies",
    "stale_reads",
    "lost_writes",
    "operations",
    "ok",
    "faults",
    "faults_hit",
    "messages",
    "simulated_ms",
    "digest",
];

/// The rows of [`RUNS_FILE`].
#[derive(Debug)]
pub struct RunsTable(Table);

impl Default for RunsTable {
    fn default() -> RunsTable {
        RunsTable(Table::new(&COLUMNS))
    }
}

impl RunsTable {
    /// Lists the runs of the campaign in `dir`, without those of the canary.
    pub(crate) fn from_journal(dir: &Path) -> Result<RunsTable> {
        let mut table = RunsTable::default();
        for entry in journal::assessed_records(&dir.join(JOURNAL_FILE))? {
            let AssessedRecord { record, assessment, .. } = entry?;
            if !record.canary {
                table.add(&record.cell, record.seed, &record.ended, &assessment.unwrap_or_default());
            }
        }
        Ok(table)
    }

    /// Adds a run. A figure that the run did not measure stays empty.
    pub fn add(&mut self, cell: &Cell, seed: u64, outcome: &RunOutcome, assessment: &Assessment) {
        let mut row = vec![
            cell.system_name().to_owned(),
            cell.workload.clone(),
            cell.nemesis.replace(',', "+"),
            seed.to_string(),
        ];
        match outcome {
            RunOutcome::Judged(summary) => row.extend(result_cells(&cell.workload, summary, assessment)),
            unfinished => row.extend(unfinished.failure_kind().map(str::to_owned)),
        }

        row.resize(COLUMNS.len(), String::new());
        self.0.rows.push(row);
    }

    /// Returns the rows with their headings.
    pub fn as_table(&self) -> &Table {
        &self.0
    }

    /// Writes the file in `dir`, and returns whether it did. A user's file of that name is kept, with a warning.
    pub fn write(self, dir: &Path) -> io::Result<bool> {
        match output_dir::write_file(&dir.join(RUNS_FILE), self.0.csv()) {
            Err(error) if Conflict::find(&error).is_some() => {
                notice::emit(&format!("warning: the table of runs was not written: {error}"));
                Ok(false)
            }
            result => result.map(|()| true),
        }
    }
}

fn result_cells(workload: &str, summary: &RunSummary, assessment: &Assessment) -> [String; 12] {
    let anomalies: BTreeSet<&str> = summary.found.iter().map(|finding| finding.anomaly.as_str()).collect();
    let counts = assessment.counts.as_ref();
    let write_counts = counts.filter(|counts| counts.runs_with_counted_writes > 0);
    // The clients of a lock read only at the end.
    let reading_workload =
        WORKLOADS.iter().find(|known| known.name == workload && !known.needs.contains(&Offer::Locks));
    let data_type = reading_workload.and_then(Workload::data_type);
    let has_versions = matches!(data_type, Some(DataType::Register | DataType::Counter));
    let read_counts = write_counts.filter(|counts| has_versions || counts.stale_reads > 0);
    [
        summary.overall.label().to_owned(),
        assessment.guarantees().join("; "),
        Vec::from_iter(anomalies).join("; "),
        format_or_empty(read_counts.map(|counts| counts.stale_reads)),
        format_or_empty(assessment.lost_write_count()),
        summary.operations.to_string(),
        summary.answered.to_string(),
        summary.faults.to_string(),
        summary.effective.to_string(),
        summary.messages.to_string(),
        summary.simulated_ms.to_string(),
        summary.digest.clone(),
    ]
}
