//! Lets a node miss writes, and then makes the result depend on that node.

use super::links::Link;
use super::timeline::{Design, GOSSIP_MS, REQUEST_MS, SLOW_REQUEST_MS, Timeline, isolate, stall_link};

pub(super) fn plan(timeline: &mut Timeline<'_>) {
    if timeline.design == Design::Gossip {
        diverge(timeline);
        return;
    }

    use_stale_node(timeline);
    if timeline.design == Design::Quorum {
        let [a, b, _] = timeline.roles;
        let [link] = Link::replicated(timeline, a);
        deliver_old_write_late(timeline, &link);
        timeline.during(isolate(b), |timeline| {
            link.read(timeline, a);
            timeline.wait(SLOW_REQUEST_MS);
        });
    }
}

/// The node `c` gets each kind of request for a link that it is wrong about, first alone and then in a majority.
fn use_stale_node(timeline: &mut Timeline<'_>) {
    let [a, b, c] = timeline.roles;
    let [read_link, read_at_peer, updated_link, minority_link] = Link::replicated(timeline, c);
    let missed_links @ [missed_read, missed_update, missed_create] = &[(); 3].map(|()| Link::unused(timeline));
    read_link.read(timeline, c);
    timeline.wait(REQUEST_MS);

    timeline.during(isolate(c), |timeline| {
        for link in missed_links {
            link.create(timeline, a);
            timeline.wait(SLOW_REQUEST_MS);
        }
        for link in [&read_link, &read_at_peer, missed_create, &updated_link, &updated_link] {
            link.update(timeline, a);
            timeline.wait(SLOW_REQUEST_MS);
        }

        read_link.read(timeline, c);
        minority_link.update(timeline, c);
        timeline.wait(SLOW_REQUEST_MS);

        minority_link.read(timeline, b);
        missed_create.create(timeline, c);
        timeline.wait(SLOW_REQUEST_MS);
    });

    timeline.during(isolate(a), |timeline| {
        read_link.read(timeline, c);
        read_at_peer.read(timeline, b);
        updated_link.update(timeline, c);
        timeline.wait(SLOW_REQUEST_MS);

        missed_read.read(timeline, c);
        missed_update.update(timeline, c);
        timeline.wait(SLOW_REQUEST_MS);

        missed_create.create(timeline, c);
        updated_link.read(timeline, b);
        timeline.wait(SLOW_REQUEST_MS);
    });
    timeline.wait(SLOW_REQUEST_MS);
}

/// The third node receives an old write after a new write. Only the second node has the new write too, and it is
/// still isolated when this function ends.
pub(super) fn deliver_old_write_late(timeline: &mut Timeline<'_>, link: &Link) {
    let [a, b, c] = timeline.roles;

    // Only an open connection delivers a message whose sender has given up, and concurrent reads open several.
    for _ in 0..3 {
        link.read(timeline, a);
    }
    timeline.wait(2 * REQUEST_MS);

    timeline.during(stall_link(a, c), |timeline| {
        link.update(timeline, a);
        timeline.wait(SLOW_REQUEST_MS);

        timeline.during(isolate(a), |timeline| {
            link.update(timeline, b);
            timeline.wait(SLOW_REQUEST_MS);
        });
    });
    timeline.during(isolate(b), |timeline| timeline.wait(SLOW_REQUEST_MS));
}

/// Both sides of a partition write. No write follows the partition, so only background replication can repair it.
fn diverge(timeline: &mut Timeline<'_>) {
    let [a, b, c] = timeline.roles;
    let [tied, uneven, late] = Link::replicated(timeline, a);

    timeline.during(stall_link(a, c), |timeline| {
        for _ in 0..2 {
            late.update(timeline, a);
            timeline.wait(SLOW_REQUEST_MS);
        }
    });

    timeline.during(isolate(c), |timeline| {
        let created_twice = Link::unused(timeline);
        for node in [a, c] {
            tied.update(timeline, node);
            created_twice.create(timeline, node);
        }
        timeline.wait(SLOW_REQUEST_MS);

        created_twice.update(timeline, c);
        for node in [c, b, c, a, c, b] {
            uneven.update(timeline, node);
            Link::unused(timeline).create(timeline, node);
            timeline.wait(2 * REQUEST_MS);
        }

        // A limited number of retries runs out.
        timeline.wait(5 * GOSSIP_MS);
    });
}
