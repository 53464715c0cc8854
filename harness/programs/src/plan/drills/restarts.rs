//! Cuts the power after writes, during writes and during recovery, and updates the same links again after the restart.

use super::links::Link;
use super::timeline::{Design, Interruptions, REQUEST_MS, SLOW_REQUEST_MS, Timeline, isolate, slow_disks};
use super::{partitions, races};

pub(super) fn plan(timeline: &mut Timeline<'_>) {
    match timeline.design {
        Design::SingleNode => {
            // The order of concurrent writes in the log must be the order that the clients saw.
            races::race_threads(timeline, 4);
            update_across_restart(timeline);
            interrupt_sync(timeline);
            tear_last_record(timeline);
        }
        Design::SharedStore => update_across_restart(timeline),
        Design::Quorum => {
            forget_own_write(timeline);
            restart_smallest_majority(timeline);
        }
        Design::Gossip => {
            forget_own_write(timeline);
            restart_before_replication(timeline);
        }
    }
}

pub(super) fn plan_rewrites(timeline: &mut Timeline<'_>) {
    interrupt_recovery(timeline);
    crash_between_file_operations(timeline);
}

/// Raises the version of `link` above any counter that starts again from zero.
fn update_repeatedly(timeline: &mut Timeline<'_>, link: &Link, node: &str) {
    for _ in 0..4 {
        link.update(timeline, node);
        timeline.wait(REQUEST_MS);
    }
}

fn update_across_restart(timeline: &mut Timeline<'_>) {
    let [a, b, c] = timeline.roles;
    let [kept, updated] = Link::replicated(timeline, a);
    update_repeatedly(timeline, &updated, a);
    update_repeatedly(timeline, &kept, b);

    // A later sync would hide a missing one. Here a create is the last write, and elsewhere an update is.
    Link::unused(timeline).create(timeline, a);
    timeline.wait(REQUEST_MS / 4);

    // A node that keeps running must reconnect to a shared store.
    let mut hosts = timeline.hosts();
    hosts.retain(|host| *host == a || ![b, c].contains(host));
    timeline.restart(&hosts, 0);

    kept.create(timeline, a);
    updated.update(timeline, a);
    timeline.wait(REQUEST_MS);
    updated.read_everywhere(timeline);
    timeline.wait(REQUEST_MS);
}

/// A node that rewrites its log at startup must keep the old log until the new log is durable.
fn interrupt_recovery(timeline: &mut Timeline<'_>) {
    let [node, ..] = timeline.roles;
    let [link] = Link::replicated(timeline, node);
    update_repeatedly(timeline, &link, node);
    link.update_with_punctuation(timeline, node);
    timeline.wait(REQUEST_MS);

    timeline.restart_and_interrupt_recovery(node, Interruptions { power_losses: 3, crashes: 3 });
    link.read(timeline, node);
    timeline.wait(REQUEST_MS);
}

/// No client may learn of a write whose sync has not finished.
fn interrupt_sync(timeline: &mut Timeline<'_>) {
    let [node, ..] = timeline.roles;
    let [updated] = Link::replicated(timeline, node);
    let created = Link::unused(timeline);

    timeline.during(slow_disks(&[node]), |timeline| {
        updated.update(timeline, node);
        timeline.wait(REQUEST_MS);
        updated.read(timeline, node);
        timeline.wait(REQUEST_MS);

        created.create(timeline, node);
        timeline.wait(REQUEST_MS);
        created.read(timeline, node);
        timeline.wait(REQUEST_MS);
    });
    timeline.restart(&[node], 0);
}

/// Half of a record must neither prevent the start nor damage the record that is appended next.
fn tear_last_record(timeline: &mut Timeline<'_>) {
    let [node, ..] = timeline.roles;
    let [torn, next] = Link::replicated(timeline, node);

    timeline.during(slow_disks(&[node]), |timeline| {
        torn.update_with_long_url(timeline, node);
        timeline.wait(REQUEST_MS);
    });
    timeline.restart(&[node], 500);

    next.update(timeline, node);
    timeline.wait(REQUEST_MS);
    timeline.restart(&[node], 0);
}

/// A crash keeps the unsynced steps of a write, such as a removed file or a leftover temporary file.
fn crash_between_file_operations(timeline: &mut Timeline<'_>) {
    let [node, ..] = timeline.roles;
    let [link] = Link::replicated(timeline, node);

    for _ in 0..2 {
        timeline.crash_during_write(node, |timeline| link.update(timeline, node));
    }
}

/// A node may send a write to a peer and then lose its own copy. Its next write must not reuse that version. Each
/// write is the first one since the node started, so a counter in memory does not distinguish them.
fn forget_own_write(timeline: &mut Timeline<'_>) {
    let [a, b, c] = timeline.roles;
    let [link] = Link::replicated(timeline, b);

    timeline.during(isolate(c), |timeline| {
        timeline.during(slow_disks(&[a]), |timeline| {
            link.update(timeline, a);
            timeline.wait(SLOW_REQUEST_MS);
        });
    });
    timeline.during(isolate(b), |timeline| {
        timeline.restart(&[a], 0);
        link.update(timeline, a);
        timeline.wait(SLOW_REQUEST_MS);
    });

    if timeline.design == Design::Quorum {
        link.read_from_each_majority(timeline);
    }
}

/// Writes reach only `b` and `c`. After a restart of all nodes, each of the two must prevail over `a` on its own.
fn restart_smallest_majority(timeline: &mut Timeline<'_>) {
    let [a, b, c] = timeline.roles;
    let [updated, reordered, at_writer, at_peer, unsynced] = Link::replicated(timeline, b);
    at_peer.update(timeline, a);
    update_repeatedly(timeline, &updated, b);
    partitions::deliver_old_write_late(timeline, &reordered);

    timeline.during(isolate(a), |timeline| {
        for link in [&at_writer, &at_peer] {
            link.update(timeline, b);
            timeline.wait(SLOW_REQUEST_MS);
        }
        timeline.during(slow_disks(&[c]), |timeline| {
            unsynced.update(timeline, b);
            timeline.wait(SLOW_REQUEST_MS);
        });
        timeline.cut_power(&[a, b], 0);
        timeline.restart_and_interrupt_recovery(c, Interruptions { power_losses: 2, crashes: 2 });
        timeline.wait_for_startup(&[a, b]);
    });

    timeline.during(isolate(b), |timeline| {
        for (link, node) in [(&reordered, a), (&at_peer, a), (&unsynced, c)] {
            link.read(timeline, node);
        }
        timeline.wait(SLOW_REQUEST_MS);
    });
    timeline.during(isolate(c), |timeline| {
        at_writer.read(timeline, a);
        updated.update(timeline, b);
        timeline.wait(SLOW_REQUEST_MS);
    });

    updated.read_everywhere(timeline);
    timeline.wait(SLOW_REQUEST_MS);
}

/// An isolated node restarts, so only its disk has its versions and the writes that it has yet to send.
fn restart_before_replication(timeline: &mut Timeline<'_>) {
    let [a, b, _] = timeline.roles;
    let [updated, unsent, received] = Link::replicated(timeline, a);
    received.update(timeline, b);
    update_repeatedly(timeline, &updated, a);
    timeline.wait_for_replication();

    timeline.during(isolate(a), |timeline| {
        Link::unused(timeline).create(timeline, a);
        update_repeatedly(timeline, &unsent, a);
        timeline.during(slow_disks(&[a]), |timeline| {
            unsent.update(timeline, a);
            timeline.wait(2 * REQUEST_MS);
        });
        timeline.restart(&[a], 0);

        updated.update(timeline, a);
        timeline.wait(SLOW_REQUEST_MS);
        timeline.restart_and_interrupt_recovery(a, Interruptions { power_losses: 2, crashes: 2 });
    });
}
