//! Selects a campaign's scenarios: every compatible combination of system, workload and nemesis for which the system
//! claims a guarantee.

use netsplit_core::model::Model;
use netsplit_core::selection::shortest_name;
use netsplit_core::system_name::with_model;
use netsplit_runtime::system::System;

use super::cell::Cell;
use crate::plan::{LinkLatency, default_mix};
use crate::registry::{Registry, UnknownNameError};

/// The user's selection of systems, workloads and nemeses. An empty list selects the defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScenarioSelection {
    /// The systems to test. Defaults to all systems except the buggy variants.
    pub systems: Vec<String>,
    /// The workloads to run. Defaults to all workloads that each system supports.
    pub workloads: Vec<String>,
    /// The nemeses to use. Each entry is a list of names joined by `+` or commas. Defaults to
    /// [`default_mix::campaign_nemeses`].
    pub nemeses: Vec<String>,
    /// Whether to include scenarios for which the system claims no guarantee.
    pub beyond: bool,
}

/// The scenarios that a selection expands to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SelectedScenarios {
    /// The scenarios to run.
    pub cells: Vec<Cell>,
    /// A message for each skipped scenario, with the reason.
    pub left_out: Vec<String>,
}

impl ScenarioSelection {
    /// Expands the selection to all compatible scenarios, for clusters of `nodes` nodes that are checked against `model`.
    /// Fails if a name is not registered.
    pub(crate) fn expand(
        &self,
        registry: &Registry,
        nodes: Option<usize>,
        model: Option<Model>,
    ) -> Result<SelectedScenarios, UnknownNameError> {
        let requested_workloads: Vec<_> =
            self.workloads.iter().map(|name| registry.workload(name.trim())).collect::<Result<_, _>>()?;
        let requested_nemeses: Vec<String> =
            self.nemeses.iter().map(|names| registry.normalize_nemeses(names)).collect::<Result<_, _>>()?;
        let is_correct = |system: &&&System| !system.claims.iter().any(|claim| claim.weakened);
        let names: Vec<&str> = if self.systems.is_empty() {
            registry.systems().iter().filter(is_correct).map(|system| system.name).collect()
        } else {
            self.systems.iter().map(|name| name.trim()).collect()
        };

        let mut scenarios = SelectedScenarios::default();
        for name in names {
            let short_name = shortest_name(registry, name, LinkLatency::default())?;
            let variant = registry.variant(&short_name, None)?;
            let system = registry.variant(&short_name, variant.node_count().or(nodes))?.system;
            let model = model.or(registry.implied_model(variant.system));
            let is_included = |nemesis: &str| self.includes(system, nemesis, registry);

            let mut nemeses = requested_nemeses.clone();
            if nemeses.is_empty() {
                nemeses = default_mix::default_campaign_nemeses(registry, system);
                nemeses.retain(|nemesis| is_included(nemesis));
            }

            let mut workloads = requested_workloads.clone();
            if workloads.is_empty() {
                workloads = default_mix::workloads_for_model(registry, system, model);
            }
            if workloads.is_empty() || nemeses.is_empty() {
                scenarios.left_out.push(format!("no default workload or fault applies to `{name}`"));
            }

            for workload in workloads {
                if let Err(error) = registry.check_supported(workload, system) {
                    scenarios.left_out.push(error.to_string());
                    continue;
                }
                if let Some(model) = model.filter(|model| !model.is_refutable_by(workload)) {
                    scenarios.left_out.push(default_mix::describe_untestable_model(registry, system, workload, model));
                    continue;
                }
                for nemesis in &nemeses {
                    let cell = Cell::new(&with_model(&short_name, model), workload.name, nemesis);
                    scenarios.add(cell, is_included(nemesis) || self.beyond);
                }
            }
        }
        Ok(scenarios)
    }

    /// Returns whether `system` runs under `faults` without `--unclaimed-faults`. A system that the user names gets the
    /// faults of `netsplit run`. The default systems must all pass, so they get only the faults that they claim.
    fn includes(&self, system: &System, faults: &str, registry: &Registry) -> bool {
        let nemeses = registry.parse_nemesis_list(faults).unwrap_or_default();
        if !self.systems.is_empty() || registry.own_systems().any(|own| own.name == system.name) {
            return default_mix::allows_nemeses(registry, system, &nemeses);
        }

        let families: Vec<&str> = nemeses.into_iter().flat_map(|nemesis| nemesis.families).copied().collect();
        system.claim_under(&families).is_some()
    }
}

impl SelectedScenarios {
    fn add(&mut self, cell: Cell, should_run: bool) {
        if !should_run {
            let system = cell.system_name();
            self.left_out.push(format!(
                "{cell}: `{system}` makes no guarantee under these faults; add --unclaimed-faults to run it anyway"
            ));
        } else if !self.cells.contains(&cell) {
            // A duplicate scenario runs only once, so that its seeds are not counted twice.
            self.cells.push(cell);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn string_vec(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn defaults_to_all_correct_systems_and_their_workloads() {
        let scenarios =
            ScenarioSelection::default().expand(&Registry::builtin(), None, None).expect("the defaults are valid");
        let count_for = |system: &str| scenarios.cells.iter().filter(|cell| cell.system == system).count();
        assert!(
            count_for("redis") > 2 && count_for("raft") > 2 && count_for("ping-pong") == 2 * 6,
            "{:?}",
            scenarios.cells
        );
        assert_eq!((count_for("redis-everysec"), scenarios.left_out.len()), (0, 0));
        for system in ["redis", "raft"] {
            let count_under = |nemesis: &str| {
                scenarios.cells.iter().filter(|cell| cell.system == system && cell.nemesis == nemesis).count()
            };
            let extra_nemesis = if system == "raft" { "depose,thresholds" } else { "partition,disk-speeds,thresholds" };
            assert_eq!(
                count_under("swarm"),
                count_under(extra_nemesis),
                "{system} also runs under faults that swarm does not generate"
            );
        }
        assert!(scenarios.cells.iter().all(|cell| cell.workload != "set-rmw"));
    }

    #[test]
    fn skips_and_reports_unsupported_or_unclaimed_scenarios() {
        let selection = ScenarioSelection {
            systems: string_vec(&["quorum", "redis"]),
            workloads: string_vec(&["register", "set"]),
            nemeses: string_vec(&["crash+partition", "amnesia"]),
            beyond: false,
        };
        let scenarios = selection.expand(&Registry::builtin(), None, None).expect("the names are known");
        let cells: Vec<String> = scenarios.cells.iter().map(ToString::to_string).collect();
        assert!(cells.contains(&"redis/register/crash+partition".to_owned()), "{cells:?}");
        let skip_messages = scenarios.left_out.join("\n");
        assert!(
            skip_messages.contains("redis/set/amnesia: `redis` makes no guarantee under these faults"),
            "{skip_messages}"
        );
        assert!(skip_messages.contains("workload `register` needs"), "{skip_messages}");
        let with_unclaimed = ScenarioSelection { beyond: true, ..selection }
            .expand(&Registry::builtin(), None, None)
            .expect("the names are known");
        assert!(with_unclaimed.cells.len() > scenarios.cells.len());
    }

    #[test]
    fn suggests_a_spelling_for_an_unknown_name() {
        let error_for = |selection: ScenarioSelection| {
            selection.expand(&Registry::builtin(), None, None).expect_err("the name is not registered").to_string()
        };
        assert!(
            error_for(ScenarioSelection { systems: string_vec(&["rafd"]), ..ScenarioSelection::default() })
                .contains("did you mean `raft`")
        );
        assert!(
            error_for(ScenarioSelection { nemeses: string_vec(&["crash+crsh"]), ..ScenarioSelection::default() })
                .contains("`crash`")
        );
    }
}
