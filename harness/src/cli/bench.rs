//! `netsplit bench`: measures simulation speed on this machine, breaks down the CPU time, and shows how it scales with
//! cluster size.

use netsplit_core::plan::Config;
use netsplit_core::registry::Registry;
use netsplit_core::report::table::Table;
use netsplit_learn::speed::SpeedStats;

use super::config::first_system_config;
use super::output::{emit_json_rows, print_info};
use super::{CliError, Result};

/// Arguments of `bench`.
#[derive(clap::Args)]
#[command(after_help = "Example:\n  netsplit bench --nodes 5,25 --runs 20")]
pub(super) struct Arguments {
    /// Cluster sizes to measure, separated by commas
    #[arg(long, value_delimiter = ',', default_value = "3,5,9,25")]
    nodes: Vec<usize>,
    /// Number of runs per cluster size. The runs execute one at a time, with seeds 0, 1, 2 and so on
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    runs: u32,
}

/// The terminal labels of [`COLUMNS`].
const LABELS: [&str; 11] = [
    "nodes",
    "CPU time per run (ms)",
    "CPU time relative to 5 nodes",
    "simulated seconds per CPU second",
    "runs per CPU minute",
    "operations per CPU second",
    "messages per CPU second",
    "checker operations per CPU second",
    "CPU in simulator overhead (%)",
    "CPU in other simulation work (%)",
    "CPU in planning and checking (%)",
];

/// The field names of `--format json`, which scripts depend on.
const COLUMNS: [&str; 11] = [
    "nodes",
    "CPU ms a run",
    "times that of 5",
    "simulated s per CPU s",
    "runs per CPU min",
    "operations per CPU s",
    "messages per CPU s",
    "judged operations per CPU s",
    "idle ticks %",
    "the rest of simulating %",
    "drawing and judging %",
];

/// Benchmarks the first registered system with the default settings at each cluster size.
pub(super) fn bench(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let config = first_system_config(registry)?;
    let measure = |node_count: usize, run_count: u32| {
        SpeedStats::measure(&Config { nodes: node_count, ..config.clone() }, run_count, registry)
            .map_err(CliError::usage)
    };
    for &nodes in &arguments.nodes {
        Config { nodes, ..config.clone() }.validate(registry)?;
    }

    // Do a warm-up run, because the first run in a process includes one-time initialization.
    let default_nodes = config.nodes;
    measure(default_nodes, 1)?;
    let baseline = measure(default_nodes, arguments.runs)?;
    let mut table = Table::new(&COLUMNS);
    for node_count in &arguments.nodes {
        let speed = if *node_count == default_nodes { baseline } else { measure(*node_count, arguments.runs)? };
        table.rows.push(format_row(*node_count, &speed, &baseline));
    }
    print_info(&format!(
        "system {}, faults {}, runs per cluster size: {}",
        config.system,
        config.nemesis.replace(',', "+"),
        arguments.runs
    ));
    for row in &table.rows {
        print_info("");
        for (name, value) in LABELS.iter().zip(row) {
            print_info(&format!("  {name:<34}{value:>10}"));
        }
    }
    print_info("");
    print_info("Simulator overhead is the CPU time needed to simulate the same hosts while they are idle.");
    emit_json_rows("bench", &table);
    Ok(0)
}

fn format_row(node_count: usize, speed: &SpeedStats, baseline: &SpeedStats) -> Vec<String> {
    let (cpu_secs, percent) = (speed.total_cpu_time().as_secs_f64(), |percent: f64| format!("{:.0}", 100.0 * percent));
    let idle_secs = speed.idle.as_secs_f64().min(speed.simulating.as_secs_f64());
    #[expect(clippy::cast_precision_loss, reason = "the counts are small enough for an f64")]
    let rate = |count: u64, seconds: f64| format!("{:.0}", count as f64 / seconds);
    vec![
        node_count.to_string(),
        format!("{:.1}", 1000.0 * speed.cpu_seconds_per_run()),
        format!("{:.2}", speed.cpu_seconds_per_run() / baseline.cpu_seconds_per_run()),
        format!("{:.0}", speed.simulated.as_secs_f64() / cpu_secs),
        format!("{:.0}", 60.0 / speed.cpu_seconds_per_run()),
        rate(speed.operations, cpu_secs),
        rate(speed.messages, cpu_secs),
        rate(speed.operations, speed.judging.as_secs_f64()),
        percent(idle_secs / cpu_secs),
        percent((speed.simulating.as_secs_f64() - idle_secs) / cpu_secs),
        percent((speed.drawing + speed.judging).as_secs_f64() / cpu_secs),
    ]
}
