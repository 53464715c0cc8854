//! The drills for a counter of pings.

use netsplit_core::plan::limits::MIN_FAILURES;
use netsplit_nemesis::{Delay, Fault, Skew};
use netsplit_workloads::Op;

use super::outages::{REACTION_MS, wait_after_partition};
use super::timeline::{
    Design, GOSSIP_MS, Interruptions, REQUEST_MS, SLOW_REQUEST_MS, Timeline, isolate, slow_disks, stall_link, targets,
};

pub(super) fn plan_races(timeline: &mut Timeline<'_>) {
    let [node, ..] = timeline.roles;
    send_bursts(timeline, node, 5);

    for _ in 0..8 {
        let stalls = timeline.stall_threads(node);
        timeline.during(stalls, |timeline| {
            for _ in 0..5 {
                for _ in 0..6 {
                    ping(timeline, node);
                }
                timeline.wait(SLOW_REQUEST_MS);
            }
        });
    }
}

pub(super) fn plan_partitions(timeline: &mut Timeline<'_>) {
    let [a, b, c] = timeline.roles;
    isolate_each_node(timeline);

    // `c` learns new counts through `b`, and then receives the old counts of `a`.
    timeline.during(stall_link(a, c), |timeline| ping_and_watch(timeline, a, c, 8));
    ping_and_watch(timeline, a, c, 4);

    // Newer messages overtake a delayed message. The odd delay lets it arrive between two rounds of gossip.
    let delay = Fault::Slow { hosts: targets(&[b]), delay: Delay::Constant(1630) };
    timeline.during(delay, |timeline| ping_and_watch(timeline, a, a, 4));
    ping_and_watch(timeline, a, b, 8);

    // A sender that gets no reply sends the same pings again.
    timeline.during(timeline.drop_messages_to(b), |timeline| {
        for _ in 0..7 {
            ping(timeline, a);
            ping(timeline, b);
            timeline.wait(REQUEST_MS);
        }
    });
    ping_and_watch(timeline, a, b, 6);

    // No ping follows this partition, so only background replication can repair it.
    timeline.during(isolate(c), |timeline| {
        ping_and_watch(timeline, c, a, 4);
        ping_and_watch(timeline, a, c, 4);
        timeline.wait(2 * GOSSIP_MS);
    });
}

pub(super) fn plan_restarts(timeline: &mut Timeline<'_>) {
    let [a, b, c] = timeline.roles;
    if timeline.design == Design::SingleNode {
        // The interrupted pings below may count, so they would hide the loss of only a few pings.
        send_bursts(timeline, a, 5);
        timeline.restart_and_interrupt_recovery(a, Interruptions { power_losses: 2, crashes: 2 });

        ping_across_restart(timeline, a);
        for _ in 0..3 {
            timeline.crash_during_write(a, |timeline| ping(timeline, a));
        }
        return;
    }

    // A count with a later timestamp is not always the higher count.
    timeline.during(Fault::Skew { hosts: targets(&[a]), clock: Skew::Jump(600_000) }, |timeline| {
        for node in [a, b, c] {
            send_bursts(timeline, node, 2);
        }
        timeline.wait_for_replication();
    });

    // The node cannot get its count back from a peer. It must later relearn counts that no longer change.
    timeline.during(isolate(a), |timeline| ping_across_restart(timeline, a));
    timeline.wait_for_replication();

    timeline.during(isolate(b), |timeline| {
        send_bursts(timeline, b, 1);
        timeline.restart_and_interrupt_recovery(b, Interruptions { power_losses: 1, crashes: 0 });
    });
}

fn isolate_each_node(timeline: &mut Timeline<'_>) {
    for [isolated, ..] in timeline.rotations() {
        timeline.during(isolate(isolated), |timeline| {
            timeline.wait(REACTION_MS);
            for _ in 0..MIN_FAILURES {
                for [node, peer, _] in timeline.rotations() {
                    ping(timeline, node);
                    read(timeline, node, if node == isolated { peer } else { isolated });
                }
                timeline.wait(REQUEST_MS);
            }
        });

        wait_after_partition(timeline, REACTION_MS + REQUEST_MS * MIN_FAILURES as u64);
    }
}

/// Cuts the power during a sync. The node must not have acknowledged that ping.
fn ping_across_restart(timeline: &mut Timeline<'_>, node: &str) {
    send_bursts(timeline, node, 1);
    timeline.during(slow_disks(&[node]), |timeline| ping_and_watch(timeline, node, node, 1));
    timeline.restart(&[node], 500);
    ping_and_watch(timeline, node, node, 3);
}

fn send_bursts(timeline: &mut Timeline<'_>, node: &str, count: usize) {
    for _ in 0..count {
        read(timeline, node, node);
        for _ in 0..4 {
            ping(timeline, node);
        }
        timeline.wait_up_to(20);
        read(timeline, node, node);
        timeline.wait(2 * REQUEST_MS);
    }
}

/// Reads often, because the next message repairs a count that has decreased.
fn ping_and_watch(timeline: &mut Timeline<'_>, producer: &str, consumer: &str, count: usize) {
    for _ in 0..count {
        ping(timeline, producer);
        for _ in 0..2 {
            timeline.wait(REQUEST_MS / 2);
            read(timeline, consumer, producer);
        }
    }
}

fn ping(timeline: &mut Timeline<'_>, node: &str) {
    timeline.send(node, Op::on(node, "add", &[]));
}

fn read(timeline: &mut Timeline<'_>, consumer: &str, producer: &str) {
    timeline.send(consumer, Op::on(producer, "read", &[]));
}
