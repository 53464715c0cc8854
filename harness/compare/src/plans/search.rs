//! Plans the runs that search for anomalies. Their workloads and faults are the defaults of `netsplit run`.

use netsplit_workloads::quiet::covers_whole_api;

use super::{Run, Scenario};
use crate::inputs::ComparedSystem;
use crate::plan::case::Case;
use crate::plan::default_mix::{choose_workload_and_nemeses, default_duration, default_load, workload_rotation};
use crate::plan::{BadConfig, Config};

/// The number of default runs in each repetition of an experiment.
const RUNS_PER_SEED: usize = 2;

/// Returns the default runs of repetition `seed`. One of them sends every request, if the system has such a workload.
pub(crate) fn runs(ComparedSystem { system, registry, .. }: &ComparedSystem, seed: u64) -> Vec<Run> {
    let rotation = workload_rotation(registry, system, false);
    let seeds = |is_whole_api: bool| {
        let all_seeds = (0..).zip(rotation.iter().cycle());
        all_seeds.filter(move |(_, workload)| covers_whole_api(workload.name) == is_whole_api).map(|(seed, _)| seed)
    };

    let has = |is_whole_api: bool| rotation.iter().any(|workload| covers_whole_api(workload.name) == is_whole_api);
    let kinds: Vec<bool> = [false, true].into_iter().filter(|kind| has(*kind)).collect();
    let count = RUNS_PER_SEED / kinds.len().max(1);
    let skipped = count * usize::try_from(seed).unwrap_or(0);

    let to_run = |plan_seed| {
        let (workload, nemeses) = choose_workload_and_nemeses(registry, system, plan_seed, (None, None));
        Run::new(Scenario::Search { nemesis: nemeses.replace(',', "+"), is_attack: false }, &workload, seed, plan_seed)
    };
    kinds.into_iter().flat_map(|kind| seeds(kind).skip(skipped).take(count)).map(to_run).collect()
}

/// Generates a run with the workload, the faults and the cluster size of `config`. Only an attack has the default length.
pub(super) fn plan(
    ComparedSystem { system, registry, .. }: &ComparedSystem,
    seed: u64,
    config: Config,
    is_attack: bool,
) -> Result<Case, BadConfig> {
    let nemeses = config.nemesis.replace('+', ",");
    let (clients, rate) = default_load(registry, system, seed, &nemeses);
    let time_limit = if is_attack { default_duration(registry, system, seed, &nemeses) } else { config.time_limit };

    Case::generate(seed, &Config { clients, rate, time_limit, latency: Config::default().latency, ..config }, registry)
}
