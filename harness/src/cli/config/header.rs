//! Describes the runs of a command before they start. Two runs with the same header have the same plan.

use std::ops::Range;

use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, default_mix};
use netsplit_core::report::formatting::format_list;
use netsplit_programs::config_types::ProgramConfig;
use sha2::{Digest, Sha256};

use super::PlanSource;
use super::ignored::PLAN_FLAGS;
use crate::cli::run::{format_scenario, format_size};

impl PlanSource {
    /// Returns a line such as `redis · register · partition+crash · seed 0`, and a line about the seed's choices.
    pub(in crate::cli) fn header(&self, first_case: &Case, seeds: &Range<u64>) -> Vec<String> {
        let is_single = seeds.end - seeds.start == 1;
        let choices = self.choices_of_seed(first_case, !is_single);
        let is_varied = |flag: &str| !is_single && choices.iter().any(|(name, _)| *name == flag);

        let size = if is_varied("--nodes") { String::new() } else { format_size(first_case) };
        let workload = &first_case.plan.workload;
        let faults = first_case.nemeses_and_thresholds().replace(',', "+");
        let scenario = match (is_varied("--nodes"), is_varied("--workload"), is_varied("--nemesis")) {
            (true, true, _) => "size, workload and faults vary by seed".to_owned(),
            (true, ..) => format!("{workload} · size and faults vary by seed"),
            (_, true, true) => "workload and faults vary by seed".to_owned(),
            (_, true, _) => format!("workload varies by seed · {faults}"),
            (.., true) => format!("{workload} · faults vary by seed"),
            _ if is_single => format!("{workload} · {faults}"),
            _ => format_scenario(first_case),
        };
        let mut parts = vec![format!("{}{size}", first_case.system.name), scenario];
        if self.manual_schedule.is_some() {
            let faults =
                serde_json::to_vec(&(&first_case.schedule, &first_case.syncs_ms)).expect("a plan is plain data");
            parts[1] = format!("{} {}", parts[1], hex::encode(&Sha256::digest(faults)[..3]));
        }
        parts.push(if is_single { format!("seed {}", seeds.start) } else { format!("seeds {seeds:?}") });

        // In a range, each run of a real program prints its own load.
        if is_single || first_case.program_config().is_none() {
            let mut config =
                Config { nodes: Config::default_nodes(&self.registry), ..self.config_for_seed(seeds.start) };
            for flag in PLAN_FLAGS.iter().filter(|flag| is_varied(flag.name)) {
                (flag.reset)(&mut config);
            }
            parts.extend(config.non_default_flags(&self.registry).strip_prefix(' ').map(str::to_owned));
        }

        let (names, flags): (Vec<_>, Vec<_>) =
            choices.iter().map(|(name, value)| (format!("`{name}`"), format!("{name} {value}"))).unzip();
        let note = if is_single {
            format!("The seed chose these flags: `{}`", flags.join(" "))
        } else {
            format!("To hold the seed's choices fixed, use {}.", format_list(&names))
        };
        if choices.is_empty() { vec![parts.join(" · ")] } else { vec![parts.join(" · "), note] }
    }

    /// Returns each flag whose value depends on the seed, with its value in `case`. One seed omits the usual load.
    fn choices_of_seed(&self, case: &Case, is_range: bool) -> Vec<(&'static str, String)> {
        let config = self.config_for_seed(case.seed);
        let is_example = default_mix::example_duration(&self.registry, self.system.name, case.seed).is_some();
        let has_default_faults = self.given.nemesis.is_none();
        let has_varied_duration = is_example && has_default_faults && self.given.time_limit.is_none();
        let has_varied_load = has_default_faults && case.settings().varies_default_mix;
        let usual = Config::default();

        let choices = [
            (self.has_varied_workload(), "--workload", config.workload),
            (has_default_faults, "--nemesis", case.nemeses_and_thresholds().replace(',', "+")),
            (self.has_varied_nodes(), "--nodes", config.nodes.to_string()),
            (has_varied_duration, "--duration", format!("{}s", config.time_limit.as_secs())),
            (
                has_varied_load && self.given.clients.is_none() && (is_range || config.clients != usual.clients),
                "--clients",
                config.clients.to_string(),
            ),
            (
                has_varied_load && self.given.rate.is_none() && (is_range || config.rate != usual.rate),
                "--rate",
                config.rate.to_string(),
            ),
        ];
        choices.into_iter().filter(|(is_chosen, ..)| *is_chosen).map(|(_, flag, value)| (flag, value)).collect()
    }
}
