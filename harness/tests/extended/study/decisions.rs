//! Tests that a decision uses every run that bears on it, and names its assumptions.

use super::Results;

const HEADER: &str = "nemeses = ['none']\nworkload.rate = 30";
const THREE_REGIONS: &str = "regions = { a = {}, b = {}, c = {} }
    round_trip = { a = { b = '10ms', c = '10ms' }, b.c = '10ms' }";

/// Returns the status and the evidence of each requirement for one design.
fn cells(results: &Results, system: &str) -> Vec<String> {
    let decision = results.of_kind("decision").find(|decision| decision["system"] == system);
    let cells = decision.and_then(|decision| decision["results"].as_array()).expect("the design has a decision");
    cells.iter().map(|cell| format!("{}: {}", cell["status"], cell["evidence"]).replace('"', "")).collect()
}

fn count_runs(results: &Results, system: &str, scenario: &str) -> usize {
    let runs = std::fs::read_to_string(results.dir.path().join("out/compare-runs/runs.csv")).expect("the file exists");
    let rows = runs.lines().map(|line| line.split(',').collect::<Vec<_>>());
    rows.filter(|row| row[0] == system && row[2] == scenario).count()
}

#[test]
fn a_design_without_reads_does_not_survive_and_timestamps_need_clocks() {
    let system = "quorum:r=all:w=1:versions=timestamp";
    let study = format!(
        "systems = ['{system}']\nseeds = 1\n{THREE_REGIONS}\nrequire = {{ survives = 'node-loss', rto = '1h' }}"
    );
    let results = Results::of_study(&format!("{HEADER}\n{study}"), 1);
    assert_eq!(cells(&results, system), ["missed: no reads"; 2]);

    let study = "systems = ['crdt', 'quorum']\nnodes = 3\nseeds = 2\nrequire.lost_writes = 0";
    let results = Results::of_study(&format!("{HEADER}\n{study}"), 0);
    assert_eq!(cells(&results, "crdt"), ["missed: by host loss, races, clock skew"]);
    assert_eq!(cells(&results, "quorum"), ["met: guaranteed"]);
}

#[test]
fn only_an_undecided_failover_is_repeated() {
    let study = format!("systems = ['raft', 'redis']\n{THREE_REGIONS}\nrequire.rto = '2s'");
    let results = Results::of_study(&format!("{HEADER}\n{study}"), 0);
    assert_eq!(["raft", "redis"].map(|system| count_runs(&results, system, "failover")), [19, 0]);
    assert_eq!(count_runs(&results, "raft", "no-faults"), 4);
    assert!(results.figure("raft", "", "rto") >= results.figure("raft", "", "downtime").max(300.0));
}

#[test]
fn the_sync_time_is_named_until_the_study_sets_it() {
    let study =
        format!("{HEADER}\nsystems = ['redis']\nnodes = 1\nround_trip.local = '2ms'\nrequire.write_p50 = '7ms'");
    let default_disks = Results::of_study(&study, 1);
    assert!(cells(&default_disks, "redis")[0].ends_with("with 6 ms syncs"));
    assert_eq!(default_disks.of_kind("decision").next().unwrap()["repair"], "fsync=everysec");
    let fast_disks = Results::of_study(&format!("disk_sync = '1ms'\n{study}"), 0);
    let [slow_ms, fast_ms] = [default_disks, fast_disks].map(|results| results.figure("redis", "", "write_p50"));
    assert!((slow_ms - fast_ms - 5.0).abs() < 0.5, "{slow_ms} and {fast_ms}");
}

#[test]
fn regional_quorums_wait_for_the_regions_of_the_study() {
    let [local, each] = ["local", "each"].map(|w| format!("quorum:r=local:w={w}:versions=timestamp"));
    let study = format!(
        "systems = ['{local}', '{each}']\nseeds = 1\nregions = {{ a.nodes = 2, b = {{}} }}\nround_trip.a.b = '40ms'
        require.survives = 'region-loss'"
    );
    let results = Results::of_study(&format!("{HEADER}\n{study}"), 0);
    // A local quorum in `a` needs both hosts, but survives the loss of the whole region.
    assert!(results.figure(&local, "", "downtime").is_infinite());
    // A client needs 2 ms to its node, and a sync takes 6 ms.
    for (system, region, expected_ms) in
        [(&local, "a", 10.0), (&local, "b", 8.0), (&each, "a", 48.0), (&each, "b", 48.0)]
    {
        let ms = results.figure(system, region, "write_p50");
        assert!((0.0..=2.0).contains(&(ms - expected_ms)), "{system} in {region}: {ms}");
    }
    assert_eq!([cells(&results, &local), cells(&results, &each)], [["met: no pause"], ["missed: no writes"]]);
}

#[test]
fn asynchronous_replication_misses_an_rpo_of_zero_even_between_close_zones() {
    // With these times, replication takes exactly as long as the acknowledgment.
    let study = "systems = ['redis-failover:wait=0']
        disk_sync = '1ms'
        regions = { a = {}, b = {}, c = {} }
        round_trip = { a = { b = '2ms', c = '2ms' }, b.c = '2ms' }
        require = { rpo = 0, during.region-isolation.rpo = '1min' }";
    let results = Results::of_study(&format!("{HEADER}\nseeds = 1\n{study}"), 1);

    let cells = cells(&results, "redis-failover:wait=0");
    assert!(cells[0].starts_with("missed"), "{cells:?}");
    assert_eq!(cells[1], "missed: unbounded", "an isolated primary acknowledges writes until the partition ends");
}

#[test]
fn fresh_reads_state_what_they_rest_on() {
    let systems = ["quorum:read-repair=off", "raft:reads=lease", "raft"];
    let study = format!(
        "systems = {systems:?}\nnodes = 3\nseeds = 1\nrequire = {{ missed_own_writes = 0, read_p50 = '10ms' }}"
    );
    let results = Results::of_study(&format!("{HEADER}\nround_trip.local = '2ms'\n{study}"), 0);
    let own_writes = systems.map(|system| cells(&results, system).remove(0));
    assert_eq!(own_writes, ["met: none in 19 placements", "met: guaranteed if clocks agree", "met: guaranteed"]);
    assert!(cells(&results, "raft")[1].ends_with("with 6 ms syncs"), "a read through the log syncs");
}

#[test]
fn a_race_for_an_alias_is_not_blamed_on_a_power_loss() {
    let study = "systems = ['crdt']\nnodes = 3\nseeds = 1\nrequire.survives = 'power-loss'";
    let results = Results::with_arguments(study, "--study study.toml", 0);
    assert_eq!(cells(&results, "crdt"), ["met: guaranteed"]);
}
