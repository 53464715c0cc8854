//! Reconstructs the command line that generates a run's plan, optionally for a different system or different seeds.

use std::time::Duration;

use crate::deployment::RunSelection;
use crate::plan::case::Case;
use crate::plan::default_mix::{Given, choose_config, default_load};
use crate::plan::{Config, LinkLatency};
use crate::rerun_command::Launcher;

/// How closely a reconstructed command matches the reported run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CommandMatch {
    /// The command has the same settings as the run, apart from the requested system and seeds.
    Exact,
    /// The command has only the same workload and fault families. The plan was shrunk or written by hand, so no command
    /// generates it.
    Approximate,
}

/// Returns the command that generates this plan from `config`, with `system` and `seeds` substituted. Without a config,
/// returns a command for similar plans.
///
/// Returns `None` if the plan, which is untrusted input, names nemeses that no command accepts.
pub(crate) fn reconstruct_command(
    case: &Case,
    config: Option<&Config>,
    system: &str,
    seeds: &str,
) -> Option<(CommandMatch, String)> {
    let nemeses = case.registry.parse_nemesis_list(&case.nemesis).ok()?;
    let nemesis_list = nemeses.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join("+");
    let command_match = if config.is_some() { CommandMatch::Exact } else { CommandMatch::Approximate };
    let run_size = config.map(|config| (config.time_limit, config.rate, config.clients));
    let node_kind = case.node_kind();
    let selection = RunSelection { load_params: run_size, nemesis: &nemesis_list, seeds };
    if let Some(command_line) = node_kind.message_protocol().and_then(|protocol| protocol.command_line(&selection)) {
        return Some((command_match, command_line));
    }
    let flags = config.map_or_default(|config| config.non_default_flags(&case.registry));
    let command =
        format!("run {} --workload {} --nemesis {nemesis_list}{flags}", case.system_flags(system), case.workload.name);
    Some((command_match, Launcher::for_system(system).run_command(&command, seeds)))
}

/// Infers the config from which the plan was generated. Returns `None` if no candidate config regenerates the same
/// plan.
pub(super) fn infer_config(case: &Case) -> Option<Config> {
    let length_ms = case.length_ms.checked_sub(case.start_ms).filter(|length_ms| *length_ms > 0)?;
    let (gap_count, active_ms) = measure_load(case);
    let rate_for = |gap_count: u64| u32::try_from((gap_count * 1000 + active_ms / 2) / active_ms.max(1)).ok();
    let config = Config {
        system: case.plan.system.clone(),
        model: case.model,
        workload: case.workload.name.into(),
        nemesis: case.nemesis.clone(),
        nodes: case.deployment.count_scalable_nodes(&case.nodes),
        clients: case.scripts.len(),
        time_limit: Duration::from_millis(length_ms),
        rate: rate_for(gap_count)?,
        redis: case.redis,
        beyond: false,
        core: !case.dead.is_empty(),
        latency: infer_latency(case),
    };

    let (_, seed_rate) = default_load(&case.registry, case.system, case.seed, &case.nemesis);
    let chosen_rate = choose_config(&case.registry, case.system, case.seed, &Given::default(), &config).rate;
    let average_rate = u32::try_from(case.scripts.iter().flatten().count() as u64 * 1000 / length_ms).ok()?;
    // Gaps between operations are rounded to whole microseconds, so the plan may have one more operation than the rate
    // implies.
    let lower_rate = rate_for(gap_count.saturating_sub(1))?;
    let rates = [Config::default().rate, seed_rate, chosen_rate, average_rate, config.rate, lower_rate];

    let with_rates = |beyond| rates.map(|rate| Config { rate, beyond, ..config.clone() });
    [false, !case.swarm.is_empty()].into_iter().flat_map(with_rates).find(|config| {
        Case::generate(case.seed, config, &case.registry).is_ok_and(|generated_case| generated_case.plan == case.plan)
    })
}

/// Returns the number of gaps between consecutive operations and their total length in milliseconds. Long gaps are
/// excluded, because clients may pause from time to time.
fn measure_load(case: &Case) -> (u64, u64) {
    let mut times: Vec<u64> = case.scripts.iter().flatten().map(|planned| planned.at_ms).collect();
    times.sort_unstable();
    let mut gaps: Vec<u64> = times.windows(2).map(|pair| pair[1] - pair[0]).collect();
    gaps.sort_unstable();
    let max_gap_ms = gaps.get(gaps.len() / 2).map_or(0, |median| 4 * median + 1);
    gaps.retain(|gap| *gap <= max_gap_ms);
    (gaps.len() as u64, gaps.iter().sum())
}

/// Returns the default latency range if it covers all links. Otherwise, returns the narrowest range that covers all
/// links.
fn infer_latency(case: &Case) -> LinkLatency {
    let default_range = LinkLatency::default();
    let latencies_ms = || case.latencies.iter().map(|link| link.ms);
    let Some((least_ms, most_ms)) = latencies_ms().min().zip(latencies_ms().max()) else { return default_range };
    if least_ms >= default_range.least_ms && most_ms <= default_range.most_ms {
        default_range
    } else {
        LinkLatency { least_ms, most_ms }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::Registry;

    fn command_for(case: &Case) -> Option<(CommandMatch, String)> {
        reconstruct_command(case, infer_config(case).as_ref(), "redis", "4")
    }

    #[test]
    fn command_is_exact_for_a_generated_plan_and_approximate_for_an_edited_plan() {
        for (workload, nemesis, stops_nodes, seconds) in [
            ("register", "partition", false, 3),
            ("retarget", "swarm", true, 3),
            ("register", "partition,lull", false, 5),
        ] {
            let time_limit = Duration::from_secs(seconds);
            let config = Config {
                workload: workload.into(),
                nemesis: nemesis.into(),
                time_limit,
                core: stops_nodes,
                ..Config::default()
            };
            let mut case = Case::generate(4, &config, &Registry::builtin()).unwrap();
            let (command_match, command_line) = command_for(&case).unwrap();
            assert_eq!(command_match, CommandMatch::Exact);
            assert!(
                command_line.contains(&format!("--duration {seconds}s"))
                    && command_line.contains("--core") == stops_nodes,
                "{command_line}"
            );
            assert!(
                !command_line.contains("--nodes") && !command_line.contains("--rate"),
                "default options must be omitted: {command_line}"
            );
            case.plan.scripts[0].pop();
            let nemesis = nemesis.replace(',', "+");
            let expected = format!("netsplit run redis --workload {workload} --nemesis {nemesis} --seed 4");
            assert_eq!(command_for(&case), Some((CommandMatch::Approximate, expected)));
        }
    }
}
