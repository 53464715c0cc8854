//! Measures the costs of a real server for `servers.csv`: hosts, write downtime when a host fails, and write latency
//! over a WAN.

use std::time::Duration;

use netsplit_compare::metrics::served_at;
use netsplit_compare::metrics::stream::{Downtime, RESOLUTION};
use netsplit_compare::plans::requests::{DEFAULT_RATE, replace_compare_and_sets};
use netsplit_compare::plans::situations::{fallible_hosts, set_faults};
use netsplit_compare::statistics::percentile;
use netsplit_core::exhaustive::placements::power_loss;
use netsplit_workloads::set::SET;

use crate::plan::case::Case;
use crate::plan::{Config, LinkLatency};
use crate::registry::Registry;
use crate::simulate;

/// Explains the three figures of [`measure_cells`] to a reader of the results.
pub(crate) const METHOD_DESCRIPTION: &str = "Hosts counts every host in the run, including Sentinels and application nodes. Write \
    downtime is the longest time without an acknowledged write while one host is powered off for 15 seconds. Each host \
    is powered off in a separate run, and the worst result is shown. WAN write latency is the median in a run without \
    faults in which every message takes 40 ms, including messages to and from clients.";

/// The column headings for [`measure_cells`].
pub(crate) const HEADINGS: [&str; 3] = ["Hosts", "Write downtime on node failure", "WAN write latency"];

/// The period at the start of a run that is not measured.
const WARM_UP: Duration = Duration::from_secs(3);

/// How long the failed host stays powered off.
const POWER_OFF_MS: u64 = 15_000;

/// The one-way latency of a WAN link.
const WAN_LATENCY: LinkLatency = LinkLatency { least_ms: 40, most_ms: 40 };

/// The value of the `outage` column for a downtime that is too short to measure.
const STORED_BRIEF: &str = "under 0.5 s";
/// The value of the `outage` column if writes did not resume while the host was off.
const STORED_UNTIL_RESTART: &str = "all 15 s";

/// Formats the longest time without an acknowledged write for the `outage` column.
fn store_downtime(longest_gap: Duration) -> String {
    if longest_gap + RESOLUTION > Duration::from_millis(POWER_OFF_MS) {
        STORED_UNTIL_RESTART.to_owned()
    } else if longest_gap < RESOLUTION {
        STORED_BRIEF.to_owned()
    } else {
        Downtime::Recovered(longest_gap).label()
    }
}

/// Formats a cell of the `outage` column for a reader.
pub(crate) fn downtime_label(cell: &str) -> String {
    match cell {
        STORED_BRIEF => Downtime::Recovered(Duration::ZERO).label(),
        STORED_UNTIL_RESTART => Downtime::UntilRestart.label(),
        _ => cell.to_owned(),
    }
}

/// Measures a system with its default number of nodes, and formats the figures under [`HEADINGS`].
pub(crate) fn measure_cells(system: &str, registry: &Registry) -> [String; 3] {
    measure(system, registry).unwrap_or_default().map(|cell| cell.unwrap_or_else(|| "–".to_owned()))
}

fn measure(system: &str, registry: &Registry) -> Option<[Option<String>; 3]> {
    let wan_case = plan_writes(system, registry, WAN_LATENCY, WARM_UP)?;
    let local_case = plan_writes(system, registry, LinkLatency::default(), Duration::from_millis(POWER_OFF_MS))?;

    let gaps: Option<Vec<Duration>> =
        fallible_hosts(&local_case).iter().map(|host| longest_gap(&local_case, host)).collect();
    Some([
        Some(wan_case.cluster().hosts().len().to_string()),
        gaps.into_iter().flatten().max().map(store_downtime),
        median_latency(&wan_case).map(|latency| format!("{} ms", latency.as_millis())),
    ])
}

/// Plans a run without faults and without reads. A workload without writes keeps its requests.
fn plan_writes(system: &str, registry: &Registry, latency: LinkLatency, measured_time: Duration) -> Option<Case> {
    let system = registry.system(system).ok()?;
    let has_set = registry.workload(SET.name).is_ok_and(|workload| registry.check_supported(workload, system).is_ok());
    let config = Config {
        system: system.name.to_owned(),
        workload: if has_set { SET.name } else { registry.first_supported_workload(system)?.name }.to_owned(),
        nemesis: netsplit_nemesis::NONE.name.to_owned(),
        nodes: Config::default_nodes(registry),
        time_limit: WARM_UP + measured_time,
        // Half of the requests of another workload are reads.
        rate: if has_set { DEFAULT_RATE } else { 2 * DEFAULT_RATE },
        latency,
        ..Config::default()
    };

    let mut case = Case::generate(0, &config, registry).ok()?;
    let Case { plan, workload, .. } = &mut case;
    plan.clear_final_ops();
    plan.quiet_ms = 0;
    plan.retries_requests = false;
    if !plan.scripts.iter().flatten().all(|request| (workload.pure)(&request.op)) {
        plan.scripts.iter_mut().for_each(|script| script.retain(|request| !(workload.pure)(&request.op)));
    }
    Some(case)
}

/// Returns the longest time without an acknowledged write while `host` is off, or `None` if no write succeeded before.
fn longest_gap(case: &Case, host: &String) -> Option<Duration> {
    let mut case = case.clone();
    let at_ms = case.length_ms - case.start_ms - POWER_OFF_MS;
    set_faults(&mut case, vec![power_loss(std::slice::from_ref(host))], at_ms, POWER_OFF_MS);
    replace_compare_and_sets(&mut case);

    let other_nodes = case.plan.finale_nodes.iter().filter(|node| *node != host).cycle();
    for (request, node) in
        case.plan.scripts.iter_mut().flatten().filter(|request| request.node == *host).zip(other_nodes)
    {
        request.node.clone_from(node);
    }

    let [start, end] = [case.length_ms - POWER_OFF_MS, case.length_ms].map(Duration::from_millis);
    let history = simulate::run(&Case::from_plan(case.plan, &case.registry).ok()?).ok()?.history;
    let writes = history.operations().ok()?;
    let mut times: Vec<Duration> =
        writes.iter().filter_map(served_at).map(|time| time.clamp(start, end)).chain([end]).collect();
    times.sort_unstable();
    times.windows(2).map(|pair| pair[1].saturating_sub(pair[0])).max().filter(|_| times[0] == start)
}

fn median_latency(case: &Case) -> Option<Duration> {
    let history = simulate::run(case).ok()?.history;
    let mut writes = history.operations().ok()?;
    writes.retain(|write| write.invocation().time >= case.main_phase().start + WARM_UP);
    let mut latencies: Vec<Duration> =
        writes.iter().filter_map(|write| served_at(write)?.checked_sub(write.invocation().time)).collect();
    latencies.sort_unstable();
    percentile(&latencies, 50)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_single_redis_has_downtime_a_crdt_has_none_and_raft_needs_another_round_trip() {
        let [redis, raft, crdt] = ["redis", "raft", "crdt"].map(|system| measure_cells(system, &Registry::builtin()));
        assert_eq!(redis[..2], ["6", "all 15 s"]);
        assert_eq!(crdt[..2], ["5", "under 0.5 s"]);
        let parse_ms = |cell: &str| cell.trim_end_matches(" ms").parse::<u64>().expect("the latency was measured");
        let round_trip_ms = 2 * WAN_LATENCY.most_ms;
        assert!(
            parse_ms(&crdt[2]) >= round_trip_ms && parse_ms(&raft[2]) >= parse_ms(&crdt[2]) + round_trip_ms,
            "{raft:?} {crdt:?}"
        );
    }

    #[test]
    fn a_stored_downtime_keeps_its_label() {
        for (ms, label) in [(120, "< 0.5 s"), (3200, "3.2 s"), (14_900, "until restart")] {
            assert_eq!(downtime_label(&store_downtime(Duration::from_millis(ms))), label);
        }
        assert_eq!(downtime_label("–"), "–");
    }
}
