//! Describes where a supervised child process ran, based on the log of the `supervisor` systems.

use std::time::Duration;

use super::context::ReportContext;
use super::formatting;
use crate::recording::log::{self, LogLine};

/// The maximum number of events to describe.
const MAX_EVENTS: usize = 4;

/// Fault families under which a node stops only if the nemesis stops it.
const PREDICTABLE_FAMILIES: &[&str] = &["partition", "one-way", "flapping", "slow", "pause", "crash", "power-loss"];

/// A change in where a child process runs.
#[derive(Clone, Copy)]
enum Change<'r> {
    /// The node started the child.
    Started,
    /// The node started the child because it considered the given node down.
    Restarted(&'r str),
    /// The node started the child with the state that the given node handed off.
    Moved(&'r str),
    /// The node was already running the child when the given node handed off its state.
    Conflicted(&'r str),
    /// The node stopped the child after a handoff.
    Stopped,
}

/// A change that `node` logged at time `at`.
struct ChildEvent<'r> {
    at: Duration,
    node: &'r str,
    change: Change<'r>,
}

/// Describes where the child process of the counterexample ran. Returns `None` for other workloads.
pub(super) fn describe_placement(context: &ReportContext<'_>) -> Option<String> {
    let (_, evidence) = context.counterexample().filter(|_| context.case.workload.name == "children")?;
    let child = evidence.key.trim_matches('"');
    let culprit = evidence.culprit.and_then(|index| context.operation(index));
    let end = culprit.map_or(context.end, |culprit| context.end_time(culprit));
    let lines = log::parse_lines(&context.recording.log).filter(|line| line.time <= end);
    let events: Vec<_> = lines.filter_map(|line| parse_event(&line, child)).collect();
    let lost_write = context.missed_write(evidence).filter(|_| evidence.anomaly == "lost");
    let write_time = lost_write.map(|write| context.end_time(write));
    let is_predictable = context.case.schedule.iter().all(|step| PREDICTABLE_FAMILIES.contains(&step.fault.family()));
    let stayed_up = |node: &str, from: Duration, to: Duration| {
        is_predictable && !context.stop_times(node).iter().any(|stop| (from..=to).contains(stop))
    };
    describe_events(&events, child, write_time, stayed_up)
}

fn parse_event<'r>(line: &LogLine<'r>, child: &str) -> Option<ChildEvent<'r>> {
    let words: Vec<&str> = line.text.split_whitespace().collect();
    let (name, change) = match words[..] {
        ["starts", name] => (name, Change::Started),
        ["starts", name, "because", "its", "node", peer, "is", "down"] => (name, Change::Restarted(peer)),
        ["starts", name, "with", "the", "state", "from", peer] => (name, Change::Moved(peer)),
        ["merges", name, "with", "the", "state", "from", peer] => (name, Change::Conflicted(peer)),
        ["hands", "off", name, "to", _, "and", "stops", "it"] => (name, Change::Stopped),
        _ => return None,
    };
    (name == child).then_some(ChildEvent { at: line.time, node: line.host, change })
}

/// Describes the events around `write_time`, or the last events if no write was lost. `stayed_up` returns whether a
/// node is known to have run without interruption between two times.
fn describe_events(
    events: &[ChildEvent<'_>],
    child: &str,
    write_time: Option<Duration>,
    stayed_up: impl Fn(&str, Duration, Duration) -> bool,
) -> Option<String> {
    let describe = |(position, event): (usize, &ChildEvent<'_>)| {
        let node = event.node;
        let is_running = |peer: &str| {
            let latest = events[..position].iter().rfind(|earlier| earlier.node == peer);
            latest.is_some_and(|last| !matches!(last.change, Change::Stopped) && stayed_up(peer, last.at, event.at))
        };
        let clause = match event.change {
            Change::Started => format!("{node} started process \"{child}\""),
            Change::Restarted(peer) if is_running(peer) => format!(
                "{node} considered {peer} down and started a second instance of \"{child}\", although {peer} was \
                 still running the process"
            ),
            Change::Restarted(peer) => format!("{node} considered {peer} down and restarted \"{child}\""),
            Change::Moved(peer) => format!("{node} took over process \"{child}\" from {peer}"),
            Change::Conflicted(peer) => {
                format!("{peer} handed off its instance to {node}, which already ran \"{child}\"")
            }
            Change::Stopped => return None,
        };
        Some((event.at, format!("At {}, {clause}.", formatting::format_timestamp(event.at))))
    };
    let sentences: Vec<(Duration, String)> = events.iter().enumerate().filter_map(describe).collect();
    // The last two events before a write show the instances that may have received it.
    let first = match write_time {
        Some(write_time) => sentences.partition_point(|(at, _)| *at <= write_time).saturating_sub(2),
        None => sentences.len().saturating_sub(MAX_EVENTS),
    };
    let mut shown: Vec<String> = sentences.iter().skip(first).take(MAX_EVENTS).map(|(_, text)| text.clone()).collect();
    if sentences.len() > first + MAX_EVENTS {
        shown.push("The log shows later starts or handoffs.".to_owned());
    }
    (!shown.is_empty()).then(|| shown.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOG: &str = "0.020s n1  INFO starts c2
        0.165s n2  INFO starts c2 with the state from n1
        0.180s n1  INFO hands off c2 to n2 and stops it
        1.000s n3  INFO starts c21
        2.420s n1  INFO starts c2 because its node n2 is down
        2.665s n2  INFO merges c2 with the state from n1";

    fn describe(stayed_up: bool) -> String {
        let events: Vec<_> = log::parse_lines(LOG).filter_map(|line| parse_event(&line, "c2")).collect();
        describe_events(&events, "c2", Some(Duration::from_millis(2585)), |_, _, _| stayed_up).unwrap()
    }

    #[test]
    fn describes_both_instances_and_the_handoff() {
        assert_eq!(
            describe(true),
            "At 0.165 s, n2 took over process \"c2\" from n1. At 2.420 s, n1 considered n2 down and started a \
             second instance of \"c2\", although n2 was still running the process. At 2.665 s, n1 handed off its \
             instance to n2, which already ran \"c2\"."
        );
    }

    #[test]
    fn a_restart_after_a_crash_is_not_a_second_instance() {
        assert!(describe(false).contains("At 2.420 s, n1 considered n2 down and restarted \"c2\"."));
    }
}
