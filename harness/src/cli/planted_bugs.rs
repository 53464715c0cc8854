//! `netsplit planted-bugs`: runs each buggy variant and its correct implementation with many seeds.

mod check;

use std::ops::Range;
use std::path::{Path, PathBuf};

use indicatif::ProgressBar;
use netsplit_campaign::SweepError;
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_core::registry::Registry;
use netsplit_core::report::table::Table;
use netsplit_learn::planted_bugs::bugs::{BUGS, Bug};
use netsplit_learn::planted_bugs::{self, SignaturesByCell, describe};

use super::arguments::{JobsArgument, SeedArguments, SystemArguments, with_default};
use super::output::{emit_json_rows, print_info, print_verbatim};
use super::progress_bar::with_bar;
use super::{CliError, Result, interrupt, prepare_output_dir, saved_results, write_file};

const EXAMPLES: &str = "Examples:
  Test each buggy variant with 12 seeds, without shrinking failures:
    netsplit planted-bugs --quick

  Regenerate the results table, results/zoo.md (takes an hour or more):
    netsplit planted-bugs

  Regenerate only the table rows for one variant:
    netsplit planted-bugs redis-everysec --out results

  Verify that results/zoo.csv is up to date:
    netsplit planted-bugs --check

A buggy variant is an example system with one deliberate bug. This command runs the same seeds against each \
variant and against the correct version of that system. The variant must fail, and the correct version must pass.

Exit codes:
  0    every bug was found, with no false positives
  1    a bug was missed, a correct implementation failed, or --check found
       that the saved results are out of date
  64   usage error
  70   internal error
  130  interrupted";

/// The name of the CSV results file in the output directory.
const CSV_FILE: &str = "zoo.csv";

const PAGE_FILE: &str = "zoo.md";

const MAX_SEEDS: u64 = 1_000_000;

/// Arguments of `planted-bugs`.
#[derive(Clone, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("names", |names| names.help("Buggy variants to run [default: all]")))]
#[command(mut_arg("seeds", with_default("0..500; 0..12 with --quick")))]
pub(super) struct Arguments {
    #[command(flatten)]
    seeds: SeedArguments,
    /// Run fewer seeds and skip shrinking
    #[arg(long)]
    quick: bool,
    #[command(flatten)]
    bugs: SystemArguments,
    #[command(flatten)]
    jobs: JobsArgument,
    /// Verify the saved results without writing any files. For each bug, the first seed that fails and the anomaly that
    /// is reported must match the entry in zoo.csv
    #[arg(long, conflicts_with_all = ["seeds", "seed", "quick"])]
    check: bool,
    /// Output directory for zoo.md and zoo.csv [default: results; results/quick with --quick; results/partial if a
    /// partial experiment would replace saved rows]
    #[arg(short, long, alias = "output", value_name = "DIR")]
    out: Option<PathBuf>,
}

impl Arguments {
    fn seeds(&self) -> Range<u64> {
        self.seeds.given().unwrap_or(if self.quick { 0..12 } else { 0..500 })
    }

    /// Moves an experiment with selected variants or seeds to its own directory, if it would replace reference results.
    fn sparing_saved_rows(&self, bugs: &[Bug]) -> Arguments {
        let is_partial = !self.bugs.names().is_empty() || self.seeds.given().is_some();
        let has_row = |table: Table| table.rows().any(|row| bugs.iter().any(|bug| describe::is_row_for(row, bug)));
        if is_partial && !self.quick && self.out.is_none() && has_row(self.read_saved_table()) {
            return Arguments { out: Some(saved_results::partial_results_dir()), ..self.clone() };
        }
        self.clone()
    }

    fn read_saved_table(&self) -> Table {
        let text = std::fs::read_to_string(self.out_dir().join(CSV_FILE)).ok();
        text.and_then(|text| Table::from_csv(&text).ok()).unwrap_or_else(describe::empty_table)
    }

    fn out_dir(&self) -> &Path {
        self.out.as_deref().unwrap_or(Path::new(if self.quick { "results/quick" } else { "results" }))
    }
}

/// Tests the buggy variants one at a time. Each row is saved as soon as it is complete, because a full run takes an
/// hour or more and may be interrupted.
pub(super) fn planted_bugs(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    arguments.seeds.validate(MAX_SEEDS)?;
    let selected_bugs = select_bugs(&arguments.bugs.names())?;
    interrupt::install_handlers("stopping after the current runs; completed rows are saved");
    if arguments.check {
        return check::check(arguments, &selected_bugs, registry);
    }

    let arguments = &arguments.sparing_saved_rows(&selected_bugs);
    prepare_output_dir(arguments.out_dir(), &[CSV_FILE, PAGE_FILE])?;
    let mut available_bugs = Vec::new();
    let mut skip_reasons = Vec::new();
    for bug in selected_bugs {
        match bug.check_registered(registry) {
            Ok(()) => available_bugs.push(bug),
            Err(error) => skip_reasons.push(format!("{}: {}", bug.system, error.short_message())),
        }
    }

    let saved_table = arguments.read_saved_table();
    let (mut signature_cache, mut new_rows) = (SignaturesByCell::new(), describe::empty_table());
    with_bar(arguments.jobs.count(), |jobs, bar| {
        for bug in &available_bugs {
            let row = test_bug(bug, &mut signature_cache, arguments, registry, jobs, bar);
            new_rows.rows.push(row.map_err(|jobs_error| {
                to_cli_error(jobs_error, new_rows.rows.len(), available_bugs.len(), arguments.out_dir())
            })?);
            let table = describe::merge_tables(&saved_table, &new_rows);
            write_file(&arguments.out_dir().join(CSV_FILE), &table.csv())?;
            write_file(&arguments.out_dir().join(PAGE_FILE), &describe::render_markdown(&table, &skip_reasons))?;
        }
        Ok::<_, CliError>(())
    })?;
    print_summary(&new_rows, &skip_reasons, arguments.out_dir());
    Ok(u8::from(new_rows.rows.is_empty() || new_rows.rows().any(|row| row.text("right") != "true")))
}

/// Returns the bugs with the given names, or all bugs if `names` is empty.
fn select_bugs(names: &[String]) -> Result<Vec<Bug>> {
    let mut known_names: Vec<&str> = BUGS.iter().map(|bug| bug.system).collect();
    known_names.dedup();
    if let Some(name) = names.iter().find(|name| !known_names.contains(&name.as_str())) {
        let name = name.escape_debug();
        return Err(CliError::usage(format!(
            "unknown buggy variant `{name}`; expected one of: {}",
            known_names.join(", ")
        )));
    }
    let is_selected = |bug: &&Bug| names.is_empty() || names.iter().any(|name| name == bug.system);
    Ok(BUGS.iter().filter(is_selected).copied().collect())
}

/// Searches for one bug, prints the result, and returns the bug's table row.
fn test_bug(
    bug: &Bug,
    signature_cache: &mut SignaturesByCell,
    arguments: &Arguments,
    registry: &Registry,
    jobs: &Jobs<'_>,
    bar: &ProgressBar,
) -> Result<Vec<String>, JobsError<SweepError>> {
    let bug_result = planted_bugs::test_seeds(*bug, arguments.seeds(), signature_cache, registry, jobs)?;
    bar.suspend(|| print_info(&describe::progress_line(&bug_result)));
    let counterexample = if arguments.quick {
        None
    } else {
        planted_bugs::shrink_example(&bug_result, registry, &interrupt::stop_requested)?
    };
    // Discard the row after an interrupt, because the counterexample may not be fully shrunk.
    if interrupt::stop_requested() {
        Err(JobsError::Stopped { done: 0, all: 1 })
    } else {
        Ok(describe::data_row(&bug_result, counterexample))
    }
}

fn to_cli_error(error: JobsError<SweepError>, completed_bugs: usize, total_bugs: usize, out_dir: &Path) -> CliError {
    let JobsError::Stopped { .. } = error else { return error.into() };
    CliError::interrupted(format!(
        "interrupted after {completed_bugs} of {total_bugs} bugs; the completed rows are in {}",
        out_dir.join(CSV_FILE).display()
    ))
}

fn print_summary(new_rows: &Table, skip_reasons: &[String], out_dir: &Path) {
    emit_json_rows("zoo", new_rows);
    print_info("");
    print_verbatim(describe::short_table(new_rows).to_plain_text().trim_end());
    print_info("");
    for line in describe::summary_lines(new_rows) {
        print_info(&line);
    }
    for reason in skip_reasons {
        print_info(&format!("not run: {reason}"));
    }
    print_info(&format!("table   {}", out_dir.join(PAGE_FILE).display()));
}
