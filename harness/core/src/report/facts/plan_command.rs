//! Builds the command line that generates a run's plan, optionally for a different system or different seeds.

use crate::deployment::RunSelection;
use crate::plan::case::Case;
use crate::plan::{Config, to_millis};
use crate::rerun_command::Launcher;

/// How closely a command matches the reported run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CommandMatch {
    /// The command has the same settings as the run, apart from the requested system and seeds.
    Exact,
    /// The command generates other plans with the same workload and nemeses, because the plan was shrunk or edited, or
    /// does not have its settings.
    Approximate,
}

impl CommandMatch {
    /// Compares the plan with the one that its settings generate. Another version of netsplit can also generate another
    /// plan from the same seed.
    pub(super) fn of(case: &Case) -> CommandMatch {
        let config = case.config.as_ref().filter(|config| has_size_of(case, config));
        let generated = config.map(|config| Case::generate(case.seed, config, &case.registry));
        match generated {
            Some(Ok(generated)) if generated.plan == case.plan => CommandMatch::Exact,
            _ => CommandMatch::Approximate,
        }
    }
}

/// Returns whether `config` asks for about as much as `case` has. A small capsule must not make its report generate a
/// huge plan.
fn has_size_of(case: &Case, config: &Config) -> bool {
    /// Idle periods remove operations, and some workloads ignore the rate.
    const MAX_EXTRA_OPERATIONS: u64 = 100_000;

    let length_ms = to_millis(config.time_limit);
    let operation_count = u64::from(config.rate).saturating_mul(length_ms) / 1000;
    operation_count <= 2 * case.scripted_op_count() as u64 + MAX_EXTRA_OPERATIONS
}

/// Returns the command with the settings of `case`, on `system` and with `seeds`.
///
/// Returns `None` if the plan, which is untrusted input, names nemeses that no command accepts.
pub(super) fn command_line(case: &Case, system: &str, seeds: &str) -> Option<String> {
    let nemesis_list = case.registry.normalize_nemeses(&case.nemeses_and_thresholds()).ok()?.replace(',', "+");
    let config = case.config.as_ref();

    let load_params = config.map(|config| (config.time_limit, config.rate, config.clients));
    let selection = RunSelection { load_params, nemesis: &nemesis_list, seeds };
    if let Some(command) = case.node_kind().message_protocol().and_then(|protocol| protocol.command_line(&selection)) {
        return Some(command);
    }

    let flags = config.map_or_default(|config| config.non_default_flags(&case.registry));
    let command =
        format!("run {} --workload {} --nemesis {nemesis_list}{flags}", case.system_flags(system), case.workload.name);
    Some(Launcher::for_system(system).run_command(&command, seeds))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::plan::LinkLatency;
    use crate::registry::Registry;

    fn command_for(case: &Case) -> Option<(CommandMatch, String)> {
        Some((CommandMatch::of(case), command_line(case, "redis", "4")?))
    }

    #[test]
    fn the_settings_in_a_capsule_are_untrusted() {
        let config = Config { time_limit: Duration::from_secs(1), ..Config::default() };
        let mut case = Case::generate(4, &config, &Registry::builtin()).unwrap();

        let huge = Config { rate: 100_000, time_limit: Duration::from_secs(20), ..config.clone() };
        assert!(has_size_of(&case, &config) && !has_size_of(&case, &huge));

        case.plan.config = Some(Config { latency: LinkLatency { least_ms: 50, most_ms: 5 }, ..config });
        assert_eq!(CommandMatch::of(&case), CommandMatch::Approximate);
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
            let (command_match, command) = command_for(&case).unwrap();
            assert_eq!(command_match, CommandMatch::Exact);
            assert!(
                command.contains(&format!("--duration {seconds}s")) && command.contains("--core") == stops_nodes,
                "{command}"
            );
            assert!(
                !command.contains("--nodes") && !command.contains("--rate"),
                "default options must be omitted: {command}"
            );
            case.plan.scripts[0].pop();
            assert_eq!(command_for(&case), Some((CommandMatch::Approximate, command)));

            case.plan.config = None;
            let nemesis = nemesis.replace(',', "+");
            let expected = format!("netsplit run redis --workload {workload} --nemesis {nemesis} --seed 4");
            assert_eq!(command_for(&case), Some((CommandMatch::Approximate, expected)));
        }
    }
}
