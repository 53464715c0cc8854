//! Infers a server's timeouts from the heartbeats and timers that it uses in an idle, fault-free run.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Plan};
use netsplit_core::registry::Registry;
use netsplit_core::simulate::Recording;
use netsplit_nemesis::NONE;
use netsplit_runtime::net::message_log::{MessageEvent, MessageLog};

use super::startup_probe;
use crate::config_types::{ProgramCluster, ProgramConfig, Timeout};

/// The time for which the server is observed after it is ready. It covers three heartbeats at the slowest common rate.
const OBSERVATION_TIME: Duration = Duration::from_secs(7);

/// The window within which consecutive messages count as one heartbeat. Heartbeat periods are also rounded to this
/// value.
const HEARTBEAT_RESOLUTION_MS: u64 = 50;

/// The numbers of missed heartbeats after which failure detectors typically time out.
const MISSED_HEARTBEAT_COUNTS: [u32; 2] = [4, 10];

/// The number of timer durations that are considered, starting with the most frequently set.
const MAX_TIMERS: usize = 3;

/// Returns the registry's config with its likely timeouts and its measured startup time. Returns `None` if the system
/// cannot run, in which case its first real run reports the error.
pub fn observe(registry: &Registry) -> Option<ProgramCluster> {
    let (case, recording, _) = startup_probe::run_and_observe(&idle_case(registry, OBSERVATION_TIME)?).ok()?;
    let timeouts = Some(infer_timeouts(&case, &recording).into_iter().map(Timeout).collect());
    Some(ProgramCluster { timeouts, ..case.program_config()?.clone() })
}

/// Like [`observe`], but only measures the startup time.
pub fn measure_startup(registry: &Registry) -> Option<ProgramCluster> {
    startup_probe::run_and_observe(&idle_case(registry, Duration::from_millis(100))?).ok()?.0.program_config().cloned()
}

/// Returns the likely timeouts of the system in an idle run, in ascending order.
fn infer_timeouts(case: &Case, recording: &Recording) -> Vec<Duration> {
    let timers = most_frequent_timers(&recording.timers);
    let period = heartbeat_period(&recording.record, case.start_ms);
    let timeouts: BTreeSet<Duration> = period
        .into_iter()
        .flat_map(|period| MISSED_HEARTBEAT_COUNTS.map(|count| count * period))
        .chain(timers)
        .collect();
    timeouts.into_iter().collect()
}

/// Returns the durations of the timers that were set most often.
pub(super) fn most_frequent_timers(timer_counts: &BTreeMap<Duration, u64>) -> Vec<Duration> {
    let mut timers = Vec::from_iter(timer_counts);
    timers.sort_by_key(|(_, count)| Reverse(**count));
    timers.into_iter().take(MAX_TIMERS).map(|(timer, _)| *timer).collect()
}

fn idle_case(registry: &Registry, time_limit: Duration) -> Option<Case> {
    let config = Config { nemesis: NONE.name.into(), time_limit, ..Config::for_first_system(registry)? };
    let case = Case::generate(0, &config, registry).ok()?;
    case.with_plan(Plan {
        scripts: vec![Vec::new()],
        finale: Vec::new(),
        quiet_phase: Vec::new(),
        quiet_ms: 0,
        ..case.plan.clone()
    })
    .ok()
}

/// Returns the heartbeat period: the smallest median interval between messages on any link, counting from `from_ms`.
fn heartbeat_period(message_log: &MessageLog, from_ms: u64) -> Option<Duration> {
    let mut heartbeat_times_by_link: BTreeMap<(u16, u16), Vec<u64>> = BTreeMap::new();
    for message in message_log.messages.iter().filter(|message| message.what == MessageEvent::Send) {
        let (at_ms, heartbeat_times_ms) =
            (message.time_ns / 1_000_000, heartbeat_times_by_link.entry((message.from, message.to)).or_default());
        if at_ms >= heartbeat_times_ms.last().map_or(from_ms, |last_ms| last_ms + HEARTBEAT_RESOLUTION_MS) {
            heartbeat_times_ms.push(at_ms);
        }
    }
    let median_gap_ms = |heartbeat_times_ms: &Vec<u64>| {
        let mut gaps_ms: Vec<u64> = heartbeat_times_ms.windows(2).map(|pair| pair[1] - pair[0]).collect();
        gaps_ms.sort_unstable();
        (gaps_ms.len() > 1).then(|| gaps_ms[gaps_ms.len() / 2])
    };
    heartbeat_times_by_link.values().filter_map(median_gap_ms).min().map(|ms| {
        Duration::from_millis((ms + HEARTBEAT_RESOLUTION_MS / 2) / HEARTBEAT_RESOLUTION_MS * HEARTBEAT_RESOLUTION_MS)
    })
}
