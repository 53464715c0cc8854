//! Sends concurrent writes for one link, while the messages between the nodes overtake each other.

use super::links::Link;
use super::timeline::{Design, REQUEST_MS, SLOW_REQUEST_MS, Timeline};

pub(super) fn plan(timeline: &mut Timeline<'_>) {
    if timeline.design == Design::SingleNode {
        race_threads(timeline, 8);
        return;
    }

    timeline.latencies_ms = &[5, 5, 5, 5, 15, 45];

    for roles @ [a, ..] in timeline.rotations() {
        // The node's name makes versions unique among nodes, but not among the threads of one node.
        let links: [Link; 5] = Link::replicated(timeline, a);
        for (link, writers) in links.iter().zip([roles, [a; 3]].into_iter().cycle().skip(1)) {
            race(timeline, link, writers, Link::update);
        }

        for writers in [roles, [a; 3]] {
            race_for_alias(timeline, writers);
        }
    }

    if timeline.design == Design::Gossip {
        update_in_quick_succession(timeline);
    }
}

/// Races on one node, first undisturbed. Stalled threads then widen any short gap between two critical sections.
pub(super) fn race_threads(timeline: &mut Timeline<'_>, rounds: usize) {
    let writers @ [node, ..] = timeline.roles;
    for round in 0..rounds {
        let [link] = Link::replicated(timeline, node);
        let races = |timeline: &mut _| {
            race(timeline, &link, writers, Link::update);
            for _ in 0..3 {
                race_for_alias(timeline, writers);
            }
        };

        if round == 0 {
            races(timeline);
        } else {
            let stalls = timeline.stall_threads(node);
            timeline.during(stalls, races);
        }
    }
}

fn race_for_alias(timeline: &mut Timeline<'_>, writers: [&str; 3]) {
    if timeline.has_aliases() {
        let alias = Link::unused_alias(timeline);
        race(timeline, &alias, writers, Link::claim);
    }
}

fn race(timeline: &mut Timeline<'_>, link: &Link, writers: [&str; 3], write: fn(&Link, &mut Timeline<'_>, &str)) {
    for node in writers {
        write(link, timeline, node);
    }

    // Replicas that converge are compared by the final reads.
    if timeline.design == Design::Gossip {
        timeline.wait(REQUEST_MS);
        return;
    }

    timeline.wait_up_to(60);
    link.read(timeline, writers[1]);
    timeline.wait(SLOW_REQUEST_MS);

    link.read_everywhere(timeline);
    timeline.wait(REQUEST_MS);
}

/// A coarse clock gives these updates the same timestamp.
fn update_in_quick_succession(timeline: &mut Timeline<'_>) {
    let links: [Link; 3] = Link::replicated(timeline, timeline.roles[0]);
    for _ in 0..4 {
        for (link, node) in links.iter().zip(timeline.roles) {
            link.update(timeline, node);
        }
        timeline.wait(60);
    }
}
