//! Builds the command line that reports print for regenerating a Maelstrom run.

use std::fmt::Write;
use std::time::Duration;

use clap::ValueEnum;

use super::Maelstrom;

/// Returns the command-line spelling of a flag value.
fn value_name(value: &impl ValueEnum) -> String {
    value.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
}

/// Returns the command that tests the program `argv` on `node_count` nodes with the given nemesis and seeds. `run_size`
/// holds the run length, request rate and number of clients, and is `None` for a shrunk plan.
pub(crate) fn build_command_line(
    options: &Maelstrom,
    argv: &[String],
    node_count: usize,
    run_size: Option<(Duration, u32, usize)>,
    (nemesis, seeds): (&str, &str),
) -> String {
    let (program, arguments) = argv.split_first().expect("a command starts with a program");
    let mut command_line = format!("netsplit maelstrom test -w {} --bin {program}", value_name(&options.workload));
    let defaults = Maelstrom::new(options.workload);
    let mut push_flag = |name: &str, value: String, is_default: bool| {
        if !is_default {
            write!(command_line, " --{name} {value}").expect("writing to a String cannot fail");
        }
    };
    push_flag("node-count", node_count.to_string(), node_count == 5);
    if let Some((time_limit, rate, client_count)) = run_size {
        push_flag("time-limit", time_limit.as_secs_f64().to_string(), time_limit.as_secs() == 60);
        push_flag("rate", rate.to_string(), rate == 5);
        push_flag("concurrency", client_count.to_string(), client_count == 2 * node_count);
    }
    push_flag("latency", options.latency_ms.to_string(), options.latency_ms == defaults.latency_ms);
    push_flag("latency-dist", value_name(&options.latency_dist), options.latency_dist == defaults.latency_dist);
    push_flag("topology", value_name(&options.topology), options.topology == defaults.topology);
    let availability = options.availability_ppm.map(|ppm| f64::from(ppm) / 1e6).unwrap_or_default();
    push_flag("availability", availability.to_string(), options.availability_ppm.is_none());
    let models = options.consistency_models.join(",");
    push_flag("consistency-models", models, options.consistency_models == defaults.consistency_models);
    push_flag("key-count", options.key_count.to_string(), options.key_count == defaults.key_count);
    push_flag("max-txn-length", options.max_txn_length.to_string(), options.max_txn_length == defaults.max_txn_length);
    let max_writes_per_key = options.max_writes_per_key;
    push_flag("max-writes-per-key", max_writes_per_key.to_string(), max_writes_per_key == defaults.max_writes_per_key);
    let interval_ms = options.nemesis_interval_ms;
    #[expect(clippy::cast_precision_loss, reason = "the interval is at most a few minutes")]
    push_flag(
        "nemesis-interval",
        (interval_ms as f64 / 1000.0).to_string(),
        interval_ms == defaults.nemesis_interval_ms,
    );
    push_flag("nemesis", nemesis.to_owned(), nemesis == "none");
    push_flag(if seeds.contains("..") { "seeds" } else { "seed" }, seeds.to_owned(), false);
    if !arguments.is_empty() {
        write!(command_line, " -- {}", arguments.join(" ")).expect("writing to a String cannot fail");
    }
    command_line
}
