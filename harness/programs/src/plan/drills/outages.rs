//! Takes each node away for long enough to check the availability of each kind of request.

use netsplit_core::plan::limits::MIN_FAILURES;
use netsplit_nemesis::Fault;

use super::links::Link;
use super::timeline::{Design, Timeline, isolate, targets};

/// The availability checker gives the nodes one request timeout to react to the start and the end of a fault.
pub(super) const REACTION_MS: u64 = 1050;

/// The gap between two requests to a node. It leaves time for a server that handles one write at a time.
const GAP_MS: u64 = 300;

const OUTAGE_MS: u64 = REACTION_MS + 3 * GAP_MS * MIN_FAILURES as u64;

pub(super) fn plan(timeline: &mut Timeline<'_>) {
    let [a, b, c] = timeline.roles;
    let links: [Link; 3] = Link::replicated(timeline, a);

    // A crashed peer refuses connections, whereas an isolated peer lets them time out.
    timeline.during(Fault::Crash { hosts: targets(&[a]) }, |timeline| send_load(timeline, &links, &[b, c]));
    timeline.wait_for_startup(&[a]);

    for (index, nodes) in timeline.rotations().into_iter().enumerate() {
        if index > 0 {
            wait_after_partition(timeline, OUTAGE_MS);
        }

        let serving_nodes = if timeline.design == Design::Gossip { &nodes[..] } else { &nodes[1..] };
        timeline.during(isolate(nodes[0]), |timeline| send_load(timeline, &links, serving_nodes));
    }
}

/// Waits until the checker no longer excuses failures. TCP can stay silent for as long as the partition lasted.
pub(super) fn wait_after_partition(timeline: &mut Timeline<'_>, partition_ms: u64) {
    timeline.wait(partition_ms + REACTION_MS);
}

fn send_load(timeline: &mut Timeline<'_>, links: &[Link], nodes: &[&str]) {
    timeline.wait(REACTION_MS);

    for _ in 0..MIN_FAILURES {
        for request in [Link::update, Link::read] {
            for (link, node) in links.iter().zip(nodes) {
                request(link, timeline, node);
            }
            timeline.wait(GAP_MS);
        }

        for node in nodes {
            Link::unused(timeline).create(timeline, node);
        }
        timeline.wait(GAP_MS);
    }
}
