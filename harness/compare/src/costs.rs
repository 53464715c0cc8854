//! Measures the costs of a design or a server: hosts, write downtime when a host fails, and write latency over a WAN.

use std::ops::Range;
use std::time::Duration;

use netsplit_checker::{History, Outcome};
use netsplit_nemesis::{Fault, NONE, Step, Target};

use crate::plan::case::Case;
use crate::plan::{BadConfig, Config, LinkLatency, MANUAL_NEMESIS, Plan};
use crate::registry::Registry;
use crate::simulate;

/// Explains the three figures of [`measure_cells`] to a reader of the results.
pub(crate) const METHOD_DESCRIPTION: &str = "Hosts counts every host in the run, including Sentinels and application nodes. Write \
    downtime is the longest time without an acknowledged write while one host is powered off for 15 seconds. Each host \
    is powered off in a separate run, and the worst result is shown. WAN write latency is the median in a run without \
    faults in which every message takes 40 ms, including messages to and from clients.";

/// Explains [`Downtime`] to a reader of the results.
pub(crate) const DOWNTIME_METHOD: &str = "The longest time without an acknowledged write while one host is powered off. \
    Each host is powered off in a separate run, and the worst result is shown.";

/// The column headings for [`measure_cells`].
pub(crate) const HEADINGS: [&str; 3] = ["Hosts", "Write downtime on node failure", "WAN write latency"];

/// The unmeasured fault-free period at the start of each run. It is halved for short failures.
const WARM_UP_MS: u64 = 3000;

/// How long the failed host stays powered off in the matrix and in the table of servers.
const POWER_OFF_DURATION: Duration = Duration::from_secs(15);

/// The one-way latency of a WAN link.
const WAN_LATENCY_MS: u64 = 40;

/// The shortest measurable downtime. Writes arrive at random times, so shorter gaps also occur in normal operation.
const MIN_MEASURABLE_DOWNTIME: Duration = Duration::from_millis(500);

/// The interruption of writes while a host was powered off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Downtime {
    /// The longest gap between acknowledged writes.
    pub(crate) longest_gap: Duration,
    /// How long the host was powered off.
    pub(crate) power_off_duration: Duration,
}

impl Downtime {
    /// Returns whether writes did not resume while the host was off.
    pub(crate) fn lasts_until_restart(self) -> bool {
        self.longest_gap + MIN_MEASURABLE_DOWNTIME > self.power_off_duration
    }

    /// Formats the downtime for a reader.
    pub(crate) fn label(self) -> String {
        self.format_with_labels("< 0.5 s", "until restart")
    }

    /// Formats the downtime as the `outage` column of `servers.csv` stores it.
    fn to_stored(self) -> String {
        self.format_with_labels(STORED_BRIEF, STORED_UNTIL_RESTART)
    }

    /// Parses the `outage` column of `servers.csv`.
    pub(crate) fn from_stored(cell: &str) -> Option<Downtime> {
        let gap = match cell {
            STORED_BRIEF => Duration::ZERO,
            STORED_UNTIL_RESTART => POWER_OFF_DURATION,
            _ => Duration::try_from_secs_f64(cell.strip_suffix(" s")?.parse().ok()?).ok()?,
        };
        Some(Downtime { longest_gap: gap.min(POWER_OFF_DURATION), power_off_duration: POWER_OFF_DURATION })
    }

    fn format_with_labels(self, brief_label: &str, until_restart_label: &str) -> String {
        match self.longest_gap {
            gap if gap < MIN_MEASURABLE_DOWNTIME => brief_label.to_owned(),
            _ if self.lasts_until_restart() => until_restart_label.to_owned(),
            gap => format!("{:.1} s", gap.as_secs_f64()),
        }
    }
}

/// The value of the `outage` column for a downtime that is too short to measure.
const STORED_BRIEF: &str = "under 0.5 s";
/// The value of the `outage` column if writes did not resume while the host was off.
const STORED_UNTIL_RESTART: &str = "all 15 s";

/// The costs of one system. A field is `None` if the runs could not measure it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Costs {
    pub(crate) host_count: Option<usize>,
    pub(crate) downtime: Option<Downtime>,
    pub(crate) wan_write_ms: Option<u64>,
}

impl Costs {
    /// Measures a system with its default number of nodes.
    pub(crate) fn measure(system: &str, registry: &Registry) -> Costs {
        let base_config =
            Config { system: system.to_owned(), nodes: Config::default_nodes(registry), ..Config::default() };
        let failure_cases = plan_host_failures(&base_config, POWER_OFF_DURATION, registry).unwrap_or_default();
        let downtimes = failure_cases.iter().map(|case| compute_downtime(case, &simulate::run(case).ok()?.history));
        let latency = LinkLatency { least_ms: WAN_LATENCY_MS, most_ms: WAN_LATENCY_MS };
        let wan_case = plan_write_only_run(&Config { latency, ..base_config.clone() }, 2 * WARM_UP_MS, registry).ok();
        Costs {
            host_count: Some(failure_cases.len()).filter(|hosts| *hosts > 0),
            downtime: downtimes.collect::<Option<Vec<_>>>().and_then(|measured| measured.into_iter().max()),
            wan_write_ms: wan_case.and_then(|case| median_write_ms(&case)),
        }
    }
}

/// Measures a system and formats the figures for `servers.csv`.
pub(crate) fn measure_cells(system: &str, registry: &Registry) -> [String; 3] {
    let Costs { host_count: hosts, downtime, wan_write_ms } = Costs::measure(system, registry);
    [hosts.map(|hosts| hosts.to_string()), downtime.map(Downtime::to_stored), wan_write_ms.map(|ms| format!("{ms} ms"))]
        .map(|cell| cell.unwrap_or_else(|| "–".to_owned()))
}

/// Plans a run without faults in which clients only write, about twenty times a second.
fn plan_write_only_run(base_config: &Config, length_ms: u64, registry: &Registry) -> Result<Case, BadConfig> {
    let system = registry.system(&base_config.system)?;
    let set_workload =
        registry.workload("set").ok().filter(|set_workload| registry.check_supported(set_workload, system).is_ok());
    let config = Config {
        workload: set_workload
            .or_else(|| registry.first_supported_workload(system))
            .map_or("set", |workload| workload.name)
            .to_owned(),
        nemesis: NONE.name.to_owned(),
        time_limit: Duration::from_millis(length_ms),
        rate: if set_workload.is_some() { 20 } else { 40 },
        ..base_config.clone()
    };
    let case = Case::generate(0, &config, registry)?;
    let mut plan = Plan { finale: Vec::new(), quiet_ms: 0, ..case.plan.clone() };
    plan.scripts.iter_mut().for_each(|script| script.retain(|planned_op| !(case.workload.pure)(&planned_op.op)));
    case.with_plan(plan)
}

/// Plans one run for each host, in which that host is powered off for `length`.
///
/// Returns no runs if the system does not support power loss.
pub(crate) fn plan_host_failures(
    base_config: &Config,
    length: Duration,
    registry: &Registry,
) -> Result<Vec<Case>, BadConfig> {
    if registry.deployment().unsupported_reason("power-loss").is_some() {
        return Ok(Vec::new());
    }
    let warm_up_ms = if length < POWER_OFF_DURATION { WARM_UP_MS / 2 } else { WARM_UP_MS };
    let length_ms = u64::try_from(length.as_millis()).unwrap_or(u64::MAX);
    let fault_free_case = plan_write_only_run(base_config, warm_up_ms.saturating_add(length_ms), registry)?;
    fault_free_case.cluster().hosts().iter().map(|host| plan_host_failure(&fault_free_case, host, length_ms)).collect()
}

/// Powers off `host` for the last `duration_ms` of the run.
fn plan_host_failure(fault_free_case: &Case, host: &str, duration_ms: u64) -> Result<Case, BadConfig> {
    let fault = Fault::PowerLoss { hosts: vec![Target::Host(host.to_owned())], torn_permille: 0 };
    let step =
        Step { id: 0, at_ms: fault_free_case.length_ms - duration_ms, lasts_ms: duration_ms, mid_sync: false, fault };
    let mut plan = Plan { schedule: vec![step], nemesis: MANUAL_NEMESIS.to_owned(), ..fault_free_case.plan.clone() };
    // Clients avoid the failed host, as they would behind a load balancer, so their timeouts do not count as downtime.
    let other_nodes = fault_free_case.finale_nodes.iter().filter(|node| *node != host).cycle();
    for (planned_op, other_node) in
        plan.scripts.iter_mut().flatten().filter(|planned_op| planned_op.node == host).zip(other_nodes)
    {
        planned_op.node.clone_from(other_node);
    }
    fault_free_case.with_plan(plan)
}

/// Returns the downtime in a run that [`plan_host_failures`] planned, or `None` if no write succeeded before the
/// failure.
pub(crate) fn compute_downtime(plan: &Plan, history: &History) -> Option<Downtime> {
    let &Step { at_ms: failure_ms, lasts_ms, .. } = plan.schedule.first()?;
    let mut ack_times_ms: Vec<u64> =
        acknowledged_intervals(history).map(|write| write.end.clamp(failure_ms, plan.length_ms)).collect();
    ack_times_ms.push(plan.length_ms);
    ack_times_ms.sort_unstable();
    let longest_gap_ms =
        ack_times_ms.windows(2).map(|pair| pair[1] - pair[0]).max().filter(|_| ack_times_ms[0] == failure_ms)?;
    Some(Downtime {
        longest_gap: Duration::from_millis(longest_gap_ms),
        power_off_duration: Duration::from_millis(lasts_ms),
    })
}

fn median_write_ms(case: &Case) -> Option<u64> {
    let history = simulate::run(case).ok()?.history;
    let measured_writes = acknowledged_intervals(&history).filter(|write| write.start >= case.start_ms + WARM_UP_MS);
    let mut latencies: Vec<u64> = measured_writes.map(|write| write.end - write.start).collect();
    latencies.sort_unstable();
    latencies.get(latencies.len() / 2).copied()
}

/// Returns the start and end of each acknowledged operation, in milliseconds.
fn acknowledged_intervals(history: &History) -> impl Iterator<Item = Range<u64>> {
    let to_ms = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    let successful_writes =
        history.operations().into_iter().flatten().filter(|write| matches!(write.outcome(), Outcome::Ok(_)));
    successful_writes.filter_map(move |write| Some(to_ms(write.invocation.time)..to_ms(write.completion?.time)))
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
        let round_trip_ms = 2 * WAN_LATENCY_MS;
        assert!(
            parse_ms(&crdt[2]) >= round_trip_ms && parse_ms(&raft[2]) >= parse_ms(&crdt[2]) + round_trip_ms,
            "{raft:?} {crdt:?}"
        );
    }

    #[test]
    fn a_stored_downtime_keeps_its_label() {
        for (ms, label) in [(120, "< 0.5 s"), (3200, "3.2 s"), (14_900, "until restart")] {
            let stored_cell =
                Downtime { longest_gap: Duration::from_millis(ms), power_off_duration: POWER_OFF_DURATION }.to_stored();
            assert_eq!(Downtime::from_stored(&stored_cell).map(Downtime::label).as_deref(), Some(label));
        }
        assert_eq!(Downtime::from_stored("–"), None);
    }
}
