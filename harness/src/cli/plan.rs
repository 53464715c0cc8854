//! `netsplit plan`: prints the plan for a seed without running it.

use netsplit_core::plan::case::Case;
use netsplit_core::plan::schedule::{self, ScheduleFile};
use netsplit_core::registry::Registry;
use netsplit_core::text::format_count;
use netsplit_core::untrusted::escape_for_terminal;

use super::Result;
use super::config::PlanArguments;
use super::output::{is_json, print, print_json};

/// Arguments of `plan`.
#[derive(clap::Args)]
#[command(after_help = "Example:
  Save a schedule to a file that you can edit, and then run the schedule:
    netsplit plan raft --nemesis partition --seed 3 > faults.toml
    netsplit run raft --schedule faults.toml --seed 3")]
pub(super) struct Arguments {
    #[command(flatten)]
    plan: PlanArguments,
    /// The seed that determines the faults and operations
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// Print the complete plan as JSON, including client operations and link latencies
    #[arg(long)]
    json: bool,
}

/// Prints the faults as a schedule file for `netsplit run --schedule`, or the complete plan with `--json`.
pub(super) fn plan(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let source = arguments.plan.plan_source(registry)?;
    let case = source.generate_case(arguments.seed)?;
    source.warn_about_ignored_flags(&case, arguments.seed..arguments.seed.saturating_add(1));

    if is_json() {
        print_json(&serde_json::to_string(&case.plan).expect("plans serialize to JSON"));
    } else if arguments.json {
        print_json(&serde_json::to_string_pretty(&case.plan).expect("plans serialize to JSON"));
    } else {
        print(&escape_for_terminal(&schedule_header(&case, &source.schedule_command(&case))));
        let manual_schedule = ScheduleFile { schedule: case.schedule.clone(), syncs_ms: case.syncs_ms.clone() };
        print(schedule::write(&manual_schedule).trim_end());
    }
    Ok(0)
}

/// Returns the comment lines at the top of a schedule file, which describe the rest of the plan.
fn schedule_header(case: &Case, command: &str) -> String {
    let operation_count: usize = case.scripts.iter().map(Vec::len).sum();
    let duration = humantime::format_duration(case.main_phase().end);
    format!(
        "# {} ({}, seed {}) for {}, with {operation_count} `{}` operations in {duration}\n\
         # hosts: {}\n\
         # Save this schedule to a file, edit it, and run it with:\n\
         # {command}\n",
        format_count(case.schedule.len(), "fault"),
        case.nemeses_and_thresholds().replace(',', "+"),
        case.seed,
        case.system.name,
        case.workload.name,
        case.cluster().hosts().join(", "),
    )
}
