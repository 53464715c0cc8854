//! `netsplit plan`: shows what a run would do.

use super::Failure;
use super::config::PlanArguments;
use super::output::{is_json, print, print_json};
use crate::plan::case::Case;
use crate::plan::schedule::{self, ByHand};
use crate::registry::Registry;
use crate::report::count;
use crate::untrusted::escaped;

/// Arguments of `plan`.
#[derive(clap::Args)]
pub(super) struct Arguments {
    #[command(flatten)]
    plan: PlanArguments,
    /// The seed
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// Print the whole plan, operations and latencies included
    #[arg(long)]
    json: bool,
}

/// Without `--json` what is printed is a schedule file: the faults, for `netsplit run --schedule`.
pub(super) fn plan(arguments: &Arguments, registry: &Registry) -> Result<u8, Failure> {
    let source = arguments.plan.source(registry)?;
    let case = source.case(arguments.seed).map_err(Failure::wrong_use)?;
    if is_json() {
        print_json(&serde_json::to_string(&case.plan).expect("a plan has a JSON form"));
    } else if arguments.json {
        print_json(&serde_json::to_string_pretty(&case.plan).expect("a plan has a JSON form"));
    } else {
        print(&escaped(&heading(&case, &source.by_hand(&case))));
        let by_hand = ByHand { schedule: case.schedule.clone(), syncs_ms: case.syncs_ms.clone() };
        print(schedule::write(&by_hand).trim_end());
    }
    Ok(0)
}

/// What a schedule does not hold, as comments.
fn heading(case: &Case, command: &str) -> String {
    let operations: usize = case.scripts.iter().map(Vec::len).sum();
    let length = humantime::format_duration(std::time::Duration::from_millis(case.length_ms));
    format!(
        "# {} ({}, seed {}) for {} under {operations} operations of `{}` in {length}\n\
         # hosts: {}\n\
         # keep this in a file, change it, and run it:\n\
         # {command}\n",
        count(case.schedule.len(), "fault"),
        case.nemesis,
        case.seed,
        case.system.name,
        case.workload.name,
        case.cluster().hosts().join(", "),
    )
}
