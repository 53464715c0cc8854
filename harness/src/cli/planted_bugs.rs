//! `netsplit planted-bugs`: every planted bug, and its right twin, over many seeds.

mod check;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use indicatif::ProgressBar;

use super::bar::with_bar;
use super::output::{self, say};
use super::{Failure, cores, interrupt, make_folder, unwritten};
use crate::registry::Registry;
use netsplit_campaign::NotRun;
use netsplit_campaign::jobs::{Halted, Jobs};
use netsplit_compare::planted_bugs::bugs::{BUGS, Bug};
use netsplit_compare::planted_bugs::describe;
use netsplit_compare::planted_bugs::{self, Runs};
use netsplit_report::table::Table;

const EXAMPLES: &str = "Examples:
  Test each buggy variant with 12 seeds, without shrinking failures:
    netsplit planted-bugs --quick

  Regenerate the results table, results/zoo.md (takes an hour or more):
    netsplit planted-bugs

  Regenerate only the table rows for one variant:
    netsplit planted-bugs --bugs redis-everysec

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

/// The table for other programs, in the folder that is named.
const TABLE: &str = "zoo.csv";

/// Arguments of `planted-bugs`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// Number of seeds to run for each buggy variant, starting at seed 0 [default: 500, or 12 with --quick]
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    seeds: Option<u64>,
    /// Run fewer seeds and skip shrinking
    #[arg(long)]
    quick: bool,
    /// Buggy variants to run, separated by commas. The saved results for the other variants are kept [default: all]
    #[arg(long, value_delimiter = ',')]
    bugs: Vec<String>,
    /// Number of parallel runs [default: the number of CPU cores]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Verify the saved results without writing any files. For each bug, the first seed that fails and the anomaly that
    /// is reported must match the entry in zoo.csv
    #[arg(long, conflicts_with_all = ["seeds", "quick"])]
    check: bool,
    /// Output directory for zoo.md and zoo.csv [default: results, or results/quick with --quick]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

impl Arguments {
    fn seeds(&self) -> u64 {
        self.seeds.unwrap_or(if self.quick { 12 } else { 500 })
    }

    fn out(&self) -> &Path {
        self.out.as_deref().unwrap_or(Path::new(if self.quick { "results/quick" } else { "results" }))
    }

    fn jobs(&self) -> usize {
        self.jobs.map_or_else(cores, usize::from)
    }
}

/// One bug after another, and its row is written as soon as it is known: the whole takes an hour or more, and an interrupt leaves
/// what is done.
pub(super) fn zoo(arguments: &Arguments, registry: &Registry) -> Result<u8, Failure> {
    let wanted = wanted(&arguments.bugs)?;
    interrupt::listen("stopping after the current runs; completed rows are saved");
    if arguments.check {
        return check::check(arguments, registry);
    }
    make_folder(arguments.out())?;
    let (present, absent): (Vec<Bug>, Vec<Bug>) = wanted.into_iter().partition(|bug| bug.known(registry).is_ok());
    let skipped: Vec<String> = absent.iter().filter_map(|bug| reason(bug, registry)).collect();
    let older = std::fs::read_to_string(arguments.out().join(TABLE)).ok().and_then(|text| Table::from_csv(&text).ok());
    let older = older.unwrap_or_else(describe::empty);
    let (mut runs, mut made) = (Runs::new(), describe::empty());
    with_bar(arguments.jobs(), |jobs, bar| {
        for bug in &present {
            let row = look_for(bug, &mut runs, arguments, registry, jobs, bar);
            made.rows.push(row.map_err(|halted| early(halted, made.rows.len(), present.len(), arguments.out()))?);
            let table = describe::renewed(&older, &made);
            write(&arguments.out().join(TABLE), &table.csv())?;
            write(&arguments.out().join("zoo.md"), &describe::markdown(&table, &skipped))?;
        }
        Ok::<_, Failure>(())
    })?;
    tell(&made, &skipped, arguments.out());
    Ok(u8::from(made.rows.is_empty() || made.rows().any(|row| row.text("right") != "true")))
}

/// The bugs of these names; all, if none is named.
fn wanted(names: &[String]) -> Result<Vec<Bug>, Failure> {
    let unknown = names.iter().find(|name| !BUGS.iter().any(|bug| bug.system == name.as_str()));
    if let Some(name) = unknown {
        let all: Vec<&str> = BUGS.iter().map(|bug| bug.system).collect();
        let name = name.escape_debug();
        return Err(Failure::wrong_use(format!("unknown buggy variant `{name}`; expected one of: {}", all.join(", "))));
    }
    let is_wanted = |bug: &&Bug| names.is_empty() || names.iter().any(|name| name == bug.system);
    Ok(BUGS.iter().filter(is_wanted).copied().collect())
}

fn reason(bug: &Bug, registry: &Registry) -> Option<String> {
    bug.known(registry).err().map(|unknown| format!("{}: {}", bug.system, unknown.what()))
}

/// The row of a bug, which is printed as soon as it is known.
fn look_for(
    bug: &Bug,
    runs: &mut Runs,
    arguments: &Arguments,
    registry: &Registry,
    jobs: &Jobs<'_>,
    bar: &ProgressBar,
) -> Result<Vec<String>, Halted<NotRun>> {
    let bug_result = planted_bugs::look_for(*bug, arguments.seeds(), runs, registry, jobs)?;
    bar.suspend(|| say(&describe::line(&bug_result)));
    let witness = if arguments.quick { None } else { planted_bugs::witness(&bug_result, registry, &interrupt::came)? };
    // a search that was stopped ends with a witness that is larger than it has to be
    if interrupt::came() { Err(Halted::Stopped { done: 0, all: 1 }) } else { Ok(describe::row(&bug_result, witness)) }
}

fn early(halted: Halted<NotRun>, done: usize, all: usize, out: &Path) -> Failure {
    let Halted::Stopped { .. } = halted else { return halted.into() };
    let table = out.join(TABLE);
    let message = format!("interrupted after {done} of {all} bugs; the completed rows are in {}", table.display());
    Failure { exit_code: interrupt::INTERRUPTED, message }
}

pub(super) fn write(path: &Path, text: &str) -> Result<(), Failure> {
    std::fs::write(path, text).map_err(|error| unwritten(path, &error))
}

/// The rows of a table, for a program: the columns of its CSV by their names.
pub(super) fn tell_rows(kind: &str, table: &Table) {
    for row in &table.rows {
        output::tell(kind, &table.head.iter().zip(row).collect::<BTreeMap<_, _>>());
    }
}

fn tell(made: &Table, skipped: &[String], out: &Path) {
    tell_rows("zoo", made);
    say("");
    say(describe::people(made).plain().trim_end());
    say("");
    for line in describe::summary(made) {
        say(&line);
    }
    for one in skipped {
        say(&format!("not run: {one}"));
    }
    say(&format!("table   {}", out.join("zoo.md").display()));
}
