//! Builds the command line that reports print for regenerating a Maelstrom run.

use std::fmt::Write;

use clap::ValueEnum;
use netsplit_core::deployment::RunSelection;

use super::Maelstrom;

/// Returns the command-line spelling of a flag value.
fn value_name(value: &impl ValueEnum) -> String {
    value.to_possible_value().map_or_default(|value| value.get_name().to_owned())
}

/// Returns the name and the value of the flag for each option.
#[expect(clippy::cast_precision_loss, reason = "the interval is at most a few minutes")]
fn option_flags(options: &Maelstrom) -> [(&'static str, String); 9] {
    [
        ("latency", options.latency_ms.to_string()),
        ("latency-dist", value_name(&options.latency_dist)),
        ("topology", value_name(&options.topology)),
        ("availability", options.availability_ppm.map_or_default(|ppm| (f64::from(ppm) / 1e6).to_string())),
        ("consistency-models", options.consistency_models.join(",")),
        ("key-count", options.key_count.to_string()),
        ("max-txn-length", options.max_txn_length.to_string()),
        ("max-writes-per-key", options.max_writes_per_key.to_string()),
        ("nemesis-interval", (options.nemesis_interval_ms as f64 / 1000.0).to_string()),
    ]
}

/// Returns the command that tests the program `argv` on `node_count` nodes with the given nemesis and seeds. `run_size`
/// holds the run length, request rate and number of clients, and is `None` for a shrunk plan.
pub(crate) fn build_command_line(
    options: &Maelstrom,
    argv: &[String],
    node_count: usize,
    &RunSelection { load_params, nemesis, seeds }: &RunSelection<'_>,
) -> String {
    let (program, arguments) = argv.split_first().expect("a command starts with a program");
    let mut command_line = format!("netsplit maelstrom test -w {} --bin {program}", value_name(&options.workload));
    let mut push_flag = |name: &str, value: String, is_default: bool| {
        if !is_default {
            write!(command_line, " --{name} {value}").expect("writing to a String cannot fail");
        }
    };
    push_flag("node-count", node_count.to_string(), node_count == 5);
    if let Some((time_limit, rate, client_count)) = load_params {
        push_flag("time-limit", time_limit.as_secs_f64().to_string(), time_limit.as_secs() == 60);
        push_flag("rate", rate.to_string(), rate == 5);
        push_flag("concurrency", client_count.to_string(), client_count == 2 * node_count);
    }
    let defaults = option_flags(&Maelstrom::new(options.workload));
    for ((name, value), (_, default)) in option_flags(options).into_iter().zip(defaults) {
        let is_default = value == default;
        push_flag(name, value, is_default);
    }
    push_flag("nemesis", nemesis.to_owned(), nemesis == "none");
    push_flag(if seeds.contains("..") { "seeds" } else { "seed" }, seeds.to_owned(), false);
    if !arguments.is_empty() {
        write!(command_line, " -- {}", arguments.join(" ")).expect("writing to a String cannot fail");
    }
    command_line
}
