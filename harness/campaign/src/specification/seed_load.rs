//! Gives each seed the size that `netsplit run` uses: the clients, the rate and the duration of an application, and the
//! number of nodes of an example system.
//!
//! The campaign stores 0 for each value that the user did not set. A plan never accepts 0, so the marker cannot be
//! confused with a value in an older `campaign.json`.

use netsplit_core::plan::{Config, Setting};
use netsplit_programs::ProgramRegistry;
use netsplit_programs::config_types::ProgramCluster;

use super::cell::{RunParams, RunSize};
use crate::registry::Registry;

/// Returns whether the default load and duration of a campaign for `cluster` depend on the seed.
pub(crate) fn applies_to(cluster: &ProgramCluster) -> bool {
    !cluster.application.actions.is_empty() || cluster.application.recovery.is_some()
}

/// Returns the size of the run, with the choice of its seed in place of each 0.
pub(crate) fn resolve(params: &RunParams) -> RunSize {
    let mut config = params.config();
    if config.nodes == 0 {
        config.nodes = Config::default().nodes;
        config.left_to_seed.insert(Setting::Nodes);
    }

    let application = params.cluster.as_ref().filter(|cluster| applies_to(cluster));
    if application.is_some() {
        config.left_to_seed.extend((config.clients == 0).then_some(Setting::Clients));
        config.left_to_seed.extend(config.time_limit.is_zero().then_some(Setting::Duration));
        config.left_to_seed.extend((config.rate == 0).then_some(Setting::Rate));
    }
    RunSize::from(&config.for_seed(params.seed, &Registry::builtin().with_optional_cluster(application)))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::time::Duration;

    use netsplit_programs::config_types::application::topology::Topology;

    use super::*;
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
        let spec = build_spec(CampaignOptions::default(), &registry);
        let open = [Setting::Workload, Setting::Nemesis, Setting::Duration, Setting::Clients, Setting::Rate];
        let config = Config::for_first_system(&registry).unwrap().leaving_to_seed(open);
        for seed in 0..12 {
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
