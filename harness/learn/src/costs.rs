//! Measures the costs of a real server for `servers.csv`: hosts, write downtime when a host fails, and write latency
//! over a WAN.

use std::time::Duration;

use crate::measure::metrics::outage::{self, Downtime, RESOLUTION};
use crate::measure::metrics::served_at;
use crate::measure::scenario::{Run, Scenario, keep_only_writes, write_only_rate, write_only_workload};
use crate::measure::statistics::percentile;
use crate::measure::{ComparedSystem, Settings};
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

/// The unmeasured period at the start of the run that measures latency.
const WARM_UP: Duration = Duration::from_secs(3);

/// How long the failed host stays powered off.
const POWER_OFF_DURATION: Duration = Duration::from_secs(15);

/// The one-way latency of a WAN link.
pub(crate) const WAN_LATENCY: LinkLatency = LinkLatency { least_ms: 40, most_ms: 40 };

/// The value of the `outage` column for a downtime that is too short to measure.
const STORED_BRIEF: &str = "under 0.5 s";
/// The value of the `outage` column if writes did not resume while the host was off.
const STORED_UNTIL_RESTART: &str = "all 15 s";

/// Formats the longest time without an acknowledged write for the `outage` column.
fn store_downtime(longest_gap: Duration) -> String {
    match Downtime::from_gap(longest_gap, POWER_OFF_DURATION) {
        Downtime::UntilRestart => STORED_UNTIL_RESTART.to_owned(),
        _ if longest_gap < RESOLUTION => STORED_BRIEF.to_owned(),
        downtime => downtime.label(),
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
    let server =
        ComparedSystem { label: system.to_owned(), system: registry.system(system).ok()?, registry: registry.clone() };
    let latency = LinkLatency::default();
    let settings = Settings { duration: 2 * POWER_OFF_DURATION, latency, ..Settings::default() };
    let workload = write_only_workload(&server);
    let run_of = |scenario| Run::new(scenario, workload, 0, 0);
    let wan_config = Config {
        latency: WAN_LATENCY,
        time_limit: 2 * WARM_UP,
        rate: write_only_rate(workload),
        ..run_of(Scenario::NoFaults).config(&server, &settings)
    };
    let mut wan_case = Case::generate(0, &wan_config, registry).ok()?;
    keep_only_writes(&mut wan_case);
    let failures = Scenario::fallible_hosts(&wan_case).into_iter().map(|host| Scenario::WriteOutage { host });
    let gaps: Option<Vec<Duration>> =
        failures.map(|failure| longest_gap(&run_of(failure).plan(&server, &settings).ok()?)).collect();
    Some([
        Some(wan_case.cluster().hosts().len().to_string()),
        gaps.into_iter().flatten().max().map(store_downtime),
        median_latency(&wan_case).map(|latency| format!("{} ms", latency.as_millis())),
    ])
}

fn longest_gap(case: &Case) -> Option<Duration> {
    let history = simulate::run(case).ok()?.history;
    let failure = Duration::from_millis(case.schedule[0].at_ms)..Duration::from_millis(case.length_ms);
    Some(outage::measure(&history.operations().ok()?, &failure)?.longest_gap)
}

fn median_latency(case: &Case) -> Option<Duration> {
    let history = simulate::run(case).ok()?.history;
    let mut writes = history.operations().ok()?;
    writes.retain(|write| write.invocation.time >= Duration::from_millis(case.start_ms) + WARM_UP);
    let mut latencies: Vec<Duration> =
        writes.iter().filter_map(|write| served_at(write)?.checked_sub(write.invocation.time)).collect();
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
