//! Describes where a supervised child process ran, based on the changes that the nodes reported.

use std::time::Duration;

use netsplit_runtime::annotations::{PlacementChange, PlacementEvent};

use super::formatting;
use super::step::Step;
use crate::report::facts::context::ReportContext;
use crate::report::facts::message_trace::downtimes;

/// The maximum number of events to describe.
const MAX_EVENTS: usize = 4;

/// Fault families under which a node stops only if the nemesis stops it.
const PREDICTABLE_FAMILIES: &[&str] = &["partition", "one-way", "flapping", "slow", "pause", "crash", "power-loss"];

/// Describes where the child process of the counterexample ran. Other workloads have no such process.
pub(crate) fn describe_placement(context: &ReportContext<'_>) -> Vec<Step> {
    let Some((_, evidence)) = context.counterexample() else { return Vec::new() };
    let child = evidence.key.trim_matches('"');
    let end = context.culprit_end_time();
    let placements = &context.annotations().placements;
    let events: Vec<_> = placements.iter().filter(|event| event.child == child && event.at <= end).cloned().collect();
    let lost_write = context.missed_write(evidence).filter(|_| evidence.anomaly == "lost");
    let write_time = lost_write.map(|write| context.end_time(write));
    let is_predictable = context.case.schedule.iter().all(|step| PREDICTABLE_FAMILIES.contains(&step.fault.family()));
    let stayed_up = |node: &str, from: Duration, to: Duration| {
        is_predictable && !downtimes(context, node).any(|(_, period)| (from..=to).contains(&period.start))
    };
    describe_events(&events, child, write_time, stayed_up)
}

/// Describes the events around `write_time`, or the last events if no write was lost. `stayed_up` returns whether a
/// node is known to have run without interruption between two times.
fn describe_events(
    events: &[PlacementEvent],
    child: &str,
    write_time: Option<Duration>,
    stayed_up: impl Fn(&str, Duration, Duration) -> bool,
) -> Vec<Step> {
    let describe = |(position, event): (usize, &PlacementEvent)| {
        let node = &event.node;
        let is_running = |peer: &str| {
            let latest = events[..position].iter().rfind(|earlier| &*earlier.node == peer);
            latest.is_some_and(|last| {
                !matches!(last.change, PlacementChange::Stopped) && stayed_up(peer, last.at, event.at)
            })
        };
        let has_stopped = |peer: &str| {
            let next = events[position..].iter().find(|later| &*later.node == peer);
            next.is_some_and(|next| next.change == PlacementChange::Stopped)
        };
        let clause = match &event.change {
            PlacementChange::Started => format!("{node} started process \"{child}\""),
            PlacementChange::Restarted(peer) if is_running(peer) => format!(
                "{node} considered {peer} down and started a second instance of \"{child}\", although {peer} was \
                 still running the process"
            ),
            PlacementChange::Restarted(peer) => format!("{node} considered {peer} down and restarted \"{child}\""),
            PlacementChange::Moved(peer) => format!("{node} took over process \"{child}\" from {peer}"),
            PlacementChange::Conflicted(peer) if !has_stopped(peer) => {
                format!(
                    "{peer} sent its state to {node}, which already ran \"{child}\", and kept its own instance running"
                )
            }
            PlacementChange::Conflicted(peer) => {
                format!("{peer} handed off its instance to {node}, which already ran \"{child}\"")
            }
            PlacementChange::Stopped => return None,
        };
        Some(Step::on_host(event.at, node, format!("At {}, {clause}.", formatting::format_timestamp(event.at))))
    };
    let sentences: Vec<Step> = events.iter().enumerate().filter_map(describe).collect();
    // The last two events before a write show the instances that may have received it.
    let first = match write_time {
        Some(write_time) => sentences.partition_point(|step| step.at <= write_time).saturating_sub(2),
        None => sentences.len().saturating_sub(MAX_EVENTS),
    };
    sentences.into_iter().skip(first).take(MAX_EVENTS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn describe(stayed_up: bool) -> String {
        let events = [
            (20, "n1", PlacementChange::Started),
            (165, "n2", PlacementChange::Moved("n1".into())),
            (180, "n1", PlacementChange::Stopped),
            (2420, "n1", PlacementChange::Restarted("n2".into())),
            (2665, "n2", PlacementChange::Conflicted("n1".into())),
            (2680, "n1", PlacementChange::Stopped),
        ]
        .map(|(at_ms, node, change)| PlacementEvent {
            at: Duration::from_millis(at_ms),
            node: node.into(),
            child: "c2".into(),
            change,
        });
        let sentences = describe_events(&events, "c2", Some(Duration::from_millis(2585)), |_, _, _| stayed_up);
        sentences.into_iter().map(|step| step.text).collect::<Vec<_>>().join(" ")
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
