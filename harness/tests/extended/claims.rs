//! Tests that each system meets its claimed guarantees under each fault family, and that each buggy variant is caught
//! with its expected anomaly. The systems come from the registry.
//!
//! Most claims get two runs. With `NETSPLIT_CLAIM_SEEDS`, each gets that many seeds, and at least one for every workload.
//! `NETSPLIT_CLAIM_SYSTEMS` selects the systems, for example `redis,raft` (default: all).

use std::time::Duration;

use netsplit::judge::{Overall, Results, check_run};
use netsplit::plan::Config;
use netsplit::registry::Registry;
use netsplit::simulate;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::default_mix;
use netsplit_core::report::table::Table;
use netsplit_learn::planted_bugs::bugs::{BUGS, Bug};
use netsplit_learn::planted_bugs::describe::is_row_for;
use netsplit_systems::system::System;

use crate::generate_builtin_case;

#[test]
fn every_claimed_guarantee_holds() {
    let registry = Registry::builtin();
    let mut claims = Vec::new();
    for &system in registry.systems().iter().filter(|system| is_selected(system.name)) {
        let families = claimed_nemeses(&registry, system);
        claims.extend(families.iter().enumerate().map(|(turn, family)| (system, *family, turn, families.len())));
    }
    assert!(claims.len() >= if selected_systems().is_some() { 1 } else { 50 }, "only {} claims", claims.len());
    check_in_parallel(&claims, |&(system, family, turn, turn_count)| check_claim(system, family, turn, turn_count));
}

/// Returns the nemeses of the families under which `system` claims a guarantee.
fn claimed_nemeses(registry: &Registry, system: &System) -> Vec<&'static str> {
    let is_claimed = |family: &str| system.claim_under(&[family]).is_some_and(|claim| !claim.weakened);
    let families = registry.nemeses().iter().map(|nemesis| nemesis.name);
    let mut nemeses: Vec<_> = families.filter(|family| is_claimed(family)).collect();
    nemeses.retain(|nemesis| *nemesis != "command" || !registry.hooks(system).actions.is_empty());
    if is_claimed("connection") {
        nemeses.extend(["reset", "black-hole"]);
    }
    nemeses
}

/// Returns whether the faults of `nemesis` can have an effect on `system`.
fn can_observe(system: &System, nemesis: &str) -> bool {
    match nemesis {
        // `redis` communicates only over TCP, which hides both faults.
        "duplication" | "reordering" => system.name != "redis",
        // These systems keep all of their state in memory.
        "slow-disk" => !matches!(system.name, "mailbox" | "registry" | "groups" | "groups-partial-mesh"),
        _ => true,
    }
}

#[test]
fn a_redis_that_always_syncs_keeps_every_write_after_a_power_loss() {
    for seed in 0..3 {
        let results = run_and_check(&generate_case("redis", "set", "power-loss", seed));
        assert_eq!(results.overall, Overall::Valid, "seed {seed}");
    }
}

#[test]
fn a_ring_answers_a_compare_and_set_that_its_owner_retries() {
    let config = Config { system: "redis-ring".into(), nemesis: "none".into(), nodes: 3, ..Config::default() };
    assert_eq!(run_and_check(&generate_builtin_case(54, &config)).overall, Overall::Valid);
}

/// Returns the seed that `results/zoo.csv` lists as the first one that shows `bug`.
fn known_failing_seed(bug: &Bug) -> Option<u64> {
    let table = Table::from_csv(include_str!("../../../results/zoo.csv")).expect("netsplit wrote the table");
    let row = table.rows().find(|row| is_row_for(*row, bug))?;
    row.text("first_seed").parse().ok()
}

#[test]
fn every_buggy_variant_is_caught_with_its_expected_anomaly() {
    let bugs: Vec<&Bug> = BUGS.iter().filter(|bug| is_selected(bug.system)).collect();
    check_in_parallel(&bugs, |bug| {
        let Bug { system, workload, nemesis, anomalies, .. } = bug;
        let advice = format!("if the runs changed on purpose, run `netsplit planted-bugs {system}`");
        let seed = known_failing_seed(bug).ok_or_else(|| format!("{system} has no known failing seed; {advice}"))?;
        let [cell, _] = bug.cells();
        let results = run_and_check(&generate_case(&cell.system, workload, nemesis, seed));
        if results.evidence().any(|(_, evidence)| anomalies.contains(&evidence.anomaly.as_str())) {
            return Ok(());
        }
        let command = repro_command(&cell.system, workload, nemesis, &seed.to_string());
        Err(format!("{system} was not caught by `{command}`; {advice}"))
    });
}

/// Checks the claim of `system` under `nemesis`. Each seed has its own workload. The `turn_count` claims of a system take
/// turns with the seeds, so that together they cover its workloads. A run in which no fault had an effect proves nothing,
/// so more seeds are tried until one run is valid. If the system cannot observe the faults, no run may be valid.
fn check_claim(system: &System, nemesis: &str, turn: usize, turn_count: usize) -> Result<(), String> {
    let registry = Registry::builtin();
    let workloads = default_mix::rotated_workloads(&registry, system);
    let max_runs = seed_count().unwrap_or(3).max(workloads.len());
    let min_runs = if seed_count().is_some() { max_runs } else { workloads.len().div_ceil(turn_count).max(2) };
    let mut runs: Vec<_> = (0..).zip(workloads.iter().cycle()).take(max_runs).collect();
    runs.rotate_left(turn * min_runs % max_runs);

    let mut has_valid_run = false;
    for (index, (seed, workload)) in runs.into_iter().enumerate() {
        let results = run_and_check(&generate_case(system.name, workload.name, nemesis, seed));
        if !matches!(results.overall, Overall::Valid | Overall::Vacuous) {
            let command = repro_command(system.name, workload.name, nemesis, &seed.to_string());
            return Err(format!("{}: {command}", results.overall.as_str()));
        }
        has_valid_run |= results.overall == Overall::Valid;
        if has_valid_run && index + 1 >= min_runs {
            break;
        }
    }

    match (can_observe(system, nemesis), has_valid_run) {
        (true, false) => Err(format!("{} under {nemesis}: no fault hit anything", system.name)),
        (false, true) => Err(format!("{} under {nemesis}: a fault had an effect; update `can_observe`", system.name)),
        _ => Ok(()),
    }
}

pub(crate) fn generate_case(system: &str, workload: &str, nemesis: &str, seed: u64) -> Case {
    let config = Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: nemesis.into(),
        time_limit: TIME_LIMIT,
        ..Config::default()
    };
    generate_builtin_case(seed, &config)
}

fn run_and_check(case: &Case) -> Results {
    check_run(case, &simulate::run(case).expect("embedded Redis needs no setup"))
}

fn seed_count() -> Option<usize> {
    let seeds = std::env::var("NETSPLIT_CLAIM_SEEDS").ok()?;
    Some(seeds.parse().expect("NETSPLIT_CLAIM_SEEDS is a number"))
}

fn is_selected(system: &str) -> bool {
    selected_systems().is_none_or(|selection| selection.split(',').any(|name| name == system))
}

fn selected_systems() -> Option<String> {
    std::env::var("NETSPLIT_CLAIM_SYSTEMS").ok()
}

/// The duration of each run, which is long enough for several faults. A longer run would add more links, and the final
/// reads of `set` take time proportional to the number of links.
const TIME_LIMIT: Duration = Duration::from_secs(15);

fn repro_command(system: &str, workload: &str, nemesis: &str, seed: &str) -> String {
    let nemesis = nemesis.replace(',', "+");
    format!("netsplit run {system} --workload {workload} --nemesis {nemesis} --time-limit 15s --seed {seed}")
}

/// Calls `work` on every item, using one thread per core. Panics with all of the errors if any call fails.
pub(crate) fn check_in_parallel<T: Sync>(items: &[T], work: impl Fn(&T) -> Result<(), String> + Sync) {
    let core_count = std::thread::available_parallelism().map_or(1, usize::from);
    let run_shard = |shard_index: usize| {
        items.iter().skip(shard_index).step_by(core_count).filter_map(|item| work(item).err()).collect::<Vec<String>>()
    };
    let errors: Vec<String> = std::thread::scope(|scope| {
        let run_shard = &run_shard;
        let handles: Vec<_> = (0..core_count).map(|shard_index| scope.spawn(move || run_shard(shard_index))).collect();
        handles.into_iter().flat_map(|handle| handle.join().expect("no worker thread panicked")).collect()
    });
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}
