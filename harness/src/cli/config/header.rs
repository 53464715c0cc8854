//! Describes the runs of a command before they start. Two runs with the same header have the same plan.

use std::ops::Range;

use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Setting, default_mix};
use netsplit_core::report::formatting::format_list;
use sha2::{Digest, Sha256};

use super::PlanSource;
use crate::cli::run::{format_scenario, format_size};

impl PlanSource {
    /// Returns a line such as `redis · register · partition+crash · seed 0`, and a line about the seed's choices.
    pub(in crate::cli) fn header(&self, first_case: &Case, seeds: &Range<u64>) -> Vec<String> {
        let is_single = seeds.end - seeds.start == 1;
        let choices = self.choices_of_seed(first_case);
        let is_varied = |setting| !is_single && choices.contains(&setting);

        let size = if is_varied(Setting::Nodes) { String::new() } else { format_size(first_case) };
        let workload = &first_case.plan.workload;
        let faults = first_case.nemeses_and_thresholds().replace(',', "+");
        let scenario = match (is_varied(Setting::Nodes), is_varied(Setting::Workload), is_varied(Setting::Nemesis)) {
            (true, true, _) => "size, workload and faults vary by seed".to_owned(),
            (true, ..) => format!("{workload} · size and faults vary by seed"),
            (_, true, true) => "workload and faults vary by seed".to_owned(),
            (_, true, _) => format!("workload varies by seed · {faults}"),
            (.., true) => format!("{workload} · faults vary by seed"),
            _ if is_single => format!("{workload} · {faults}"),
            _ => format_scenario(first_case),
        };
        let mut parts = vec![format!("{}{size}", first_case.system.name), scenario];
        if self.config.schedule.is_some() {
            let faults =
                serde_json::to_vec(&(&first_case.schedule, &first_case.syncs_ms)).expect("a plan is plain data");
            parts[1] = format!("{} {}", parts[1], hex::encode(&Sha256::digest(faults)[..3]));
        }
        parts.push(if is_single { format!("seed {}", seeds.start) } else { format!("seeds {seeds:?}") });

        let config = if is_single { self.config_for_seed(seeds.start) } else { self.config.clone() };
        // The size is already part of the line.
        let flags = config.leaving_to_seed([Setting::Nodes]).non_default_flags(&self.registry);
        parts.extend(flags.strip_prefix(' ').map(str::to_owned));

        let note = if is_single { self.describe_choices(first_case, choices) } else { describe_fixing(&choices) };
        std::iter::once(parts.join(" · ")).chain(note).collect()
    }

    /// Returns whether the workload or the faults depend on the seed.
    pub(in crate::cli) fn varies_scenario(&self, case: &Case) -> bool {
        self.depends_on_seed(Setting::Workload, case) || self.depends_on_seed(Setting::Nemesis, case)
    }

    /// Returns the settings that the header attributes to the seed.
    fn choices_of_seed(&self, case: &Case) -> Vec<Setting> {
        self.config.left_to_seed.iter().copied().filter(|setting| self.depends_on_seed(*setting, case)).collect()
    }

    /// Returns whether the seeds choose among several values of the default mix.
    fn depends_on_seed(&self, setting: Setting, case: &Case) -> bool {
        let registry = &self.registry;
        let has_default_faults = self.config.is_left_to_seed(Setting::Nemesis);
        self.config.is_left_to_seed(setting)
            && match setting {
                Setting::Workload => {
                    default_mix::workload_rotation(registry, case.system, !has_default_faults).len() > 1
                }
                Setting::Nemesis => true,
                Setting::Nodes => default_mix::example_nodes(registry, case.system.name, 0).is_some(),
                Setting::Duration => {
                    has_default_faults && default_mix::example_duration(registry, case.system.name, 0).is_some()
                }
                Setting::Clients | Setting::Rate => has_default_faults && case.settings().varies_default_mix,
            }
    }

    /// Lists the `choices` of one seed as flags, apart from the usual load.
    fn describe_choices(&self, case: &Case, mut choices: Vec<Setting>) -> Option<String> {
        let config = Config { nemesis: case.nemeses_and_thresholds(), ..self.config_for_seed(case.seed) };
        let usual_load = [Setting::Clients, Setting::Rate].map(|setting| Config::default().flag(setting));
        choices.retain(|setting| !usual_load.contains(&config.flag(*setting)));

        let flags: Vec<String> = choices.iter().map(|setting| config.flag(*setting)).collect();
        (!flags.is_empty()).then(|| format!("The seed chose these flags: `{}`", flags.join(" ")))
    }
}

/// Names the flags that hold the `choices` of a range of seeds fixed.
fn describe_fixing(choices: &[Setting]) -> Option<String> {
    let names: Vec<String> = choices.iter().map(|setting| format!("`{}`", setting.flag())).collect();
    (!names.is_empty()).then(|| format!("To hold the seed's choices fixed, use {}.", format_list(&names)))
}
