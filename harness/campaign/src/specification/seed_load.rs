//! Gives each seed the size that `netsplit run` uses: the clients, the rate and the duration of an application, and the
//! number of nodes of an example system.
//!
//! The campaign stores 0 for each value that the user did not set. A plan never accepts 0, so the marker cannot be
//! confused with a value in an older `campaign.json`.

use netsplit_programs::config_types::ProgramCluster;

use super::cell::RunSize;
use crate::plan::default_mix;
use crate::registry::Registry;

/// Returns whether the default load and duration of a campaign for `cluster` depend on the seed.
pub(crate) fn applies_to(cluster: &ProgramCluster) -> bool {
    !cluster.application.actions.is_empty() || cluster.application.recovery.is_some()
}

/// Replaces each 0 in `size` with the default value for `seed`. The names in `nemeses` are separated by commas.
pub(crate) fn resolve(size: RunSize, cluster: &ProgramCluster, nemeses: &str, seed: u64) -> RunSize {
    let registry = Registry::builtin().with_cluster(cluster);
    let (clients, rate) = default_mix::default_load(&registry, cluster.system(), seed, nemeses);
    let length = default_mix::default_duration(&registry, cluster.system(), seed, nemeses);
    RunSize {
        clients: if size.clients == 0 { clients } else { size.clients },
        length_ms: if size.length_ms == 0 { RunSize::with_length(length).length_ms } else { size.length_ms },
        rate: if size.rate == 0 { rate } else { size.rate },
        ..size
    }
}

/// Replaces a node count of 0 with the default count of `system` for `seed`.
pub(crate) fn resolve_nodes(size: RunSize, system: &str, seed: u64) -> RunSize {
    if size.nodes > 0 {
        return size;
    }
    let nodes = default_mix::example_nodes(&Registry::builtin(), system, seed);
    RunSize { nodes: nodes.unwrap_or(RunSize::default().nodes), ..size }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::time::Duration;

    use netsplit_programs::config_types::application::topology::Topology;

    use super::*;
    use crate::plan::Config;
    use crate::plan::case::Case;
    use crate::specification::options::CampaignOptions;
    use crate::specification::shard::Shard;
    use crate::specification::spec::Spec;

    const CONFIG: &str = "command = ['sh']\nnodes = 1\nport = 8000\n[actions.buy]\npost = '/orders'\n";

    fn application_registry() -> Registry {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("netsplit.toml");
        std::fs::write(&path, CONFIG).unwrap();
        let mut cluster = netsplit_programs::config::read(&path).unwrap();
        cluster.application.topology = Some(Topology::default());
        Registry::builtin().with_cluster(&cluster)
    }

    fn build_spec(options: CampaignOptions, registry: &Registry) -> Spec {
        Spec::from_options(options, Shard::default(), registry).unwrap().0
    }

    #[test]
    fn an_application_gets_the_same_plans_as_in_a_single_run() {
        let registry = application_registry();
        let (spec, system) = (build_spec(CampaignOptions::default(), &registry), registry.systems()[0]);
        for seed in 0..12 {
            let (workload, nemesis) = default_mix::choose_workload_and_nemeses(&registry, system, seed, (None, None));
            let (clients, rate) = default_mix::default_load(&registry, system, seed, &nemesis);
            let config = Config {
                system: system.name.into(),
                nodes: Config::default_nodes(&registry),
                time_limit: default_mix::default_duration(&registry, system, seed, &nemesis),
                workload,
                nemesis,
                clients,
                rate,
                ..Config::default()
            };
            let case = spec.run_params(&spec.cells[0], seed).generate_case(&registry).unwrap();
            assert_eq!(case.plan, Case::generate(seed, &config, &registry).unwrap().plan, "seed {seed}");
        }
    }

    #[test]
    fn explicit_values_apply_to_every_seed() {
        let time_limit = Some(Duration::from_secs(40));
        let options = CampaignOptions { clients: Some(3), rate: Some(2), time_limit, ..CampaignOptions::default() };
        let spec = build_spec(options, &application_registry());
        for seed in 0..4 {
            let size = spec.run_params(&spec.cells[0], seed).size;
            assert_eq!((size.clients, size.length_ms, size.rate), (3, 40_000, 2));
        }
    }

    #[test]
    fn an_explicit_rate_of_zero_is_rejected() {
        let options = CampaignOptions { rate: Some(0), ..CampaignOptions::default() };
        let error = Spec::from_options(options, Shard::default(), &application_registry()).unwrap_err();
        assert!(error.to_string().contains("greater than 0"), "{error}");
    }

    #[test]
    fn the_cluster_size_varies_unless_the_user_chooses_it_or_the_faults() {
        let sizes = |system: &str, options: CampaignOptions| -> BTreeSet<usize> {
            let spec = build_spec(CampaignOptions { systems: vec![system.into()], ..options }, &Registry::builtin());
            (0..30).map(|seed| spec.run_params(&spec.cells[0], seed).size.nodes).collect()
        };
        let defaults = CampaignOptions::default;

        assert_eq!(sizes("quorum", defaults()), [3, 4, 5].into());
        assert_eq!(sizes("quorum:r=3:w=3", defaults()), [5].into());
        assert_eq!(sizes("quorum", CampaignOptions { nodes: Some(7), ..defaults() }), [7].into());
        assert_eq!(sizes("quorum", CampaignOptions { nemeses: vec!["swarm".into()], ..defaults() }), [5].into());
    }

    #[test]
    fn other_systems_keep_a_fixed_load() {
        let options = CampaignOptions { systems: vec!["redis".into()], ..CampaignOptions::default() };
        let size = build_spec(options, &Registry::builtin()).size;
        assert_eq!((size.clients, size.length_ms, size.rate), (10, 15_000, 70));
    }
}
