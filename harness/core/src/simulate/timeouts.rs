//! When a server reacts, as a run without faults and without requests shows it: by its heartbeats, and by its timers.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_nemesis::NONE;
use netsplit_runtime::net::message_log::{MessageEvent, MessageLog};

use crate::plan::case::Case;
use crate::plan::{Config, Plan};
use crate::registry::Registry;

/// For so long it is watched once it is ready: three heartbeats of the slowest usual kind.
const WATCHED: Duration = Duration::from_secs(7);

/// What follows another message so soon belongs to the same heartbeat. Periods are rounded to this, too.
const BEAT_MS: u64 = 50;

/// Failure detectors mostly wait for about so many heartbeats.
const MISSED: [u32; 2] = [4, 10];

/// So many timers count: those that are set most often.
const TIMERS: usize = 3;

/// The likely timeouts of the first system of `registry`, the shortest first. None if it can't be run: its first seed then says why.
pub fn observed(registry: &Registry) -> Vec<Duration> {
    let Some(case) = idle(registry) else { return Vec::new() };
    let Ok(recording) = super::run(&case) else { return Vec::new() };
    let mut timers = Vec::from_iter(&recording.timers);
    timers.sort_by_key(|(_, count)| Reverse(**count));
    let timers = timers.into_iter().take(TIMERS).map(|(timer, _)| *timer);
    let beat = heartbeat(&recording.record, case.start_ms);
    let all: BTreeSet<Duration> =
        beat.into_iter().flat_map(|beat| MISSED.map(|count| count * beat)).chain(timers).collect();
    all.into_iter().collect()
}

fn idle(registry: &Registry) -> Option<Case> {
    let config = Config { nemesis: NONE.name.into(), time_limit: WATCHED, ..Config::first_of(registry)? };
    let case = Case::draw(0, &config, registry).ok()?;
    case.with(Plan { scripts: vec![Vec::new()], finale: Vec::new(), quiet_ms: 0, ..case.plan.clone() }).ok()
}

/// The median time between two messages since `from_ms`, on the link where that is shortest.
fn heartbeat(record: &MessageLog, from_ms: u64) -> Option<Duration> {
    let mut links: BTreeMap<(u16, u16), Vec<u64>> = BTreeMap::new();
    for message in record.messages.iter().filter(|message| message.what == MessageEvent::Send) {
        let (at_ms, beats) = (message.time_ns / 1_000_000, links.entry((message.from, message.to)).or_default());
        if at_ms >= beats.last().map_or(from_ms, |last_ms| last_ms + BEAT_MS) {
            beats.push(at_ms);
        }
    }
    let median_ms = |beats: &Vec<u64>| {
        let mut gaps: Vec<u64> = beats.windows(2).map(|two| two[1] - two[0]).collect();
        gaps.sort_unstable();
        (gaps.len() > 1).then(|| gaps[gaps.len() / 2])
    };
    links.values().filter_map(median_ms).min().map(|ms| Duration::from_millis((ms + BEAT_MS / 2) / BEAT_MS * BEAT_MS))
}
