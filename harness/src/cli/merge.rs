//! `netsplit merge`: combines the output directories of a campaign's shards into the output that a single machine would
//! have produced.

use std::path::PathBuf;

use super::arguments::JobsArgument;
use super::campaign::outputs::{self, ReportingOptions};
use super::campaign::regression_tests;
use super::{Result, interrupt};
use netsplit_campaign::merge;

const EXAMPLES: &str = "\
Example:
  Run each of these commands on a different machine:
    netsplit campaign nightly.toml --shard 1/2 --out shard-1
    netsplit campaign nightly.toml --shard 2/2 --out shard-2

  Copy both output directories to one machine, and merge them:
    netsplit merge shard-1 shard-2 --out nightly

The exit codes are the same as for `netsplit campaign`. \
If a shard is missing, the exit code is 2 (inconclusive) unless a more severe code applies.";

/// Arguments of `merge`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// Output directories of the shards
    #[arg(required = true, value_name = "DIR")]
    shards: Vec<PathBuf>,
    /// Output directory for the merged results
    #[arg(short, long, alias = "output", value_name = "DIR", default_value = "results/campaigns/merged")]
    out: PathBuf,
    /// File that lists known issues. A failure that matches a known issue does not fail the campaign [default:
    /// netsplit-accepted.toml, if it exists]
    #[arg(long, value_name = "FILE")]
    accepted: Option<PathBuf>,
    #[command(flatten)]
    jobs: JobsArgument,
    #[command(flatten)]
    telling: ReportingOptions,
}

pub(super) fn merge(arguments: &Arguments) -> Result<u8> {
    let out_dir = &arguments.out;
    let baseline = arguments.telling.resolve_baseline()?;
    interrupt::install_handlers("stopping and saving partial results");
    let jobs = interrupt::jobs(arguments.jobs.count());
    let outcome = merge::merge(
        &arguments.shards,
        out_dir,
        regression_tests::read_known_issues(arguments.accepted.as_deref())?,
        &baseline.dirs,
        &jobs,
        &mut outputs::print_event,
    )?;
    outputs::report_outcome(&outcome, out_dir, &arguments.telling)
}
