//! Interrupts writes halfway. The timing of a server's messages is unknown, so several requests start one after
//! another shortly before a partition, and the partition hits each request in a different step.

use netsplit_nemesis::{Delay, Fault, MessageFault};
use rand::RngExt;

use super::links::Link;
use super::timeline::{REQUEST_MS, SLOW_REQUEST_MS, Timeline, isolate, slow_disks, targets};

/// The one-way latency of the interrupted messages, and the gap between two requests. A step takes twice as long.
const LATENCY_MS: u64 = 25;

/// Enough requests to cover two round trips and a handshake.
type Links = [Link; 5];

/// TCP retransmits after 0.2, 0.6, 1.4 and 3 s. After this time, a lost message stays lost for over a second.
const BACKOFF_MS: u64 = 1550;

/// This time outlasts the first retransmission, but ends before a retry after the starter's timeout needs the link.
const REPLY_LOSS_MS: u64 = 265;

pub(super) fn plan_partial_writes(timeline: &mut Timeline<'_>) {
    timeline.latencies_ms = &[LATENCY_MS];

    // A node may store its own copy before or after its peers do, so the only copy can be at either end.
    let [first, second, third] = timeline.rotations();
    read_partial_write(timeline, first, first[0], first[0], Link::read);
    read_partial_write(timeline, second, second[1], second[0], Link::read);
    read_partial_write(timeline, third, third[0], third[1], Link::read);
    read_partial_write(timeline, first, first[1], first[1], Link::read);

    // Creating a link that exists returns its URL, so that request needs a write-back too.
    read_partial_write(timeline, second, second[1], second[1], Link::create);

    // All of those updates may fail, and a run without a successful update is inconclusive.
    timeline.wait(BACKOFF_MS);
    let [link] = Link::replicated(timeline, first[1]);
    for node in first {
        link.update(timeline, node);
        timeline.wait(SLOW_REQUEST_MS);
    }
}

/// Leaves writes only on `holder`, reads them from a majority with `holder`, and then from the majority without it.
fn read_partial_write(
    timeline: &mut Timeline<'_>,
    roles: [&str; 3],
    writer: &str,
    reader: &str,
    first_read: fn(&Link, &mut Timeline<'_>, &str),
) {
    let [holder, peer, outsider] = roles;
    let links: Links = Link::replicated(timeline, writer);

    // A slow sync and a power loss destroy a write-back that the read did not wait for.
    let loses_write_back = reader == holder;

    timeline.during(isolate(outsider), |timeline| {
        stagger(timeline, &links, |link, timeline| link.update(timeline, writer));
        timeline.during(timeline.drop_messages_to(peer), |timeline| timeline.wait(BACKOFF_MS));

        let read_links = |timeline: &mut Timeline<'_>| {
            for link in &links {
                first_read(link, timeline, reader);
            }
            timeline.wait(2 * REQUEST_MS);
        };
        if loses_write_back {
            timeline.during(slow_disks(&[peer]), read_links);
        } else {
            read_links(timeline);
        }
    });

    timeline.during(isolate(holder), |timeline| {
        if loses_write_back {
            timeline.restart(&[peer], 0);
        }
        stagger(timeline, &links, |link, timeline| link.read(timeline, outsider));
        timeline.wait(SLOW_REQUEST_MS);
    });
}

pub(super) fn plan_lost_replies(timeline: &mut Timeline<'_>) {
    let [first, second, _] = timeline.rotations();
    overwrite_before_retry(timeline, first);
    overwrite_before_retry(timeline, second);
    contend_on_lossy_links(timeline);
}

/// Another client reads and replaces a write whose reply was lost. A retry would bring the old value back.
fn overwrite_before_retry(timeline: &mut Timeline<'_>, [a, b, c]: [&str; 3]) {
    let links: Links = Link::replicated(timeline, a);

    timeline.during(Fault::Slow { hosts: targets(&[a]), delay: Delay::Constant(LATENCY_MS - 5) }, |timeline| {
        stagger(timeline, &links, |link, timeline| link.update(timeline, a));
        // The requests of the clients are slow too.
        timeline.wait(LATENCY_MS);

        timeline.during(timeline.drop_messages_to(a), |timeline| {
            timeline.wait(LATENCY_MS);
            for link in &links {
                link.read(timeline, b);
            }
            timeline.wait(4 * LATENCY_MS);

            for link in &links {
                link.update(timeline, c);
            }
            timeline.wait(REPLY_LOSS_MS - 5 * LATENCY_MS);
        });
        timeline.wait(2 * SLOW_REQUEST_MS);
    });

    stagger(timeline, &links, |link, timeline| link.read(timeline, b));
    timeline.wait(REQUEST_MS);
}

/// Random requests look for the mistakes that no planned sequence anticipates.
fn contend_on_lossy_links(timeline: &mut Timeline<'_>) {
    let nodes @ [a, ..] = timeline.roles;
    let [link] = Link::replicated(timeline, a);

    let loss = Fault::Weather { hosts: targets(&[a]), mishap: MessageFault::Loss, permille: 200 };
    timeline.during(loss, |timeline| {
        for _ in 0..45 {
            let node = nodes[timeline.rng.random_range(0..nodes.len())];
            if timeline.rng.random_ratio(1, 3) {
                link.update(timeline, node);
            } else {
                link.read(timeline, node);
            }
            timeline.wait_up_to(100);
        }
        timeline.wait(REQUEST_MS);
    });
}

fn stagger(timeline: &mut Timeline<'_>, links: &Links, send: impl Fn(&Link, &mut Timeline<'_>)) {
    for link in links {
        send(link, timeline);
        timeline.wait(LATENCY_MS);
    }
    timeline.wait(LATENCY_MS / 2);
    timeline.wait_up_to(LATENCY_MS / 2);
}
