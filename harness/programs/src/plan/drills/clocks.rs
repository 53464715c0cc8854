//! Updates links while one node's wall clock is wrong, and again after the clock has been corrected.

use netsplit_nemesis::{Fault, Skew};

use super::links::Link;
use super::timeline::{REQUEST_MS, Timeline, targets};

/// The skew outlasts the run, so the other clocks never catch up.
const SKEW_MS: i64 = 10 * 60 * 1000;

pub(super) fn plan(timeline: &mut Timeline<'_>) {
    let [a, b, _] = timeline.roles;
    let links @ [same_writer, other_writer] = &Link::replicated(timeline, b);

    timeline.during(Fault::Skew { hosts: targets(&[a]), clock: Skew::Jump(SKEW_MS) }, |timeline| {
        for link in links {
            link.update(timeline, a);
        }
        timeline.wait_for_replication();

        other_writer.read(timeline, b);
        timeline.wait(REQUEST_MS);
        other_writer.update(timeline, b);
        timeline.wait(REQUEST_MS);
    });

    same_writer.update(timeline, a);
    timeline.wait(REQUEST_MS);

    for link in links {
        link.read(timeline, b);
    }
    timeline.wait(REQUEST_MS);
}
