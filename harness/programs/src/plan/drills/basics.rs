//! Sends one request at a time to a healthy link shortener.

use super::links::Link;
use super::timeline::{REQUEST_MS, Timeline};

pub(super) fn plan(timeline: &mut Timeline<'_>) {
    create_update_and_create_again(timeline);
    update_many_times(timeline);
}

/// Every node reads the link in each of its states, which fills any cache.
fn create_update_and_create_again(timeline: &mut Timeline<'_>) {
    let [a, b, _] = timeline.roles;
    let link = Link::unused(timeline);

    link.update(timeline, a);
    check_replicas(timeline, &link);

    link.create(timeline, a);
    check_replicas(timeline, &link);

    link.create(timeline, b);
    timeline.wait(REQUEST_MS);
    link.update(timeline, b);
    check_replicas(timeline, &link);

    link.create(timeline, b);
    check_replicas(timeline, &link);
}

/// The version gains a digit, which breaks a comparison of strings. It also outgrows the counters of the other nodes.
fn update_many_times(timeline: &mut Timeline<'_>) {
    let [a, _, c] = timeline.roles;
    let [link] = Link::replicated(timeline, a);

    for _ in 0..12 {
        link.update(timeline, a);
        timeline.wait(REQUEST_MS / 2);
    }
    check_replicas(timeline, &link);

    link.update(timeline, c);
    check_replicas(timeline, &link);
}

fn check_replicas(timeline: &mut Timeline<'_>, link: &Link) {
    timeline.wait_for_replication();
    link.read_everywhere(timeline);
    timeline.wait(REQUEST_MS);
}
