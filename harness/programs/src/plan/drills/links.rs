//! The requests that the drills send to a link shortener.

use std::cell::Cell;

use netsplit_runtime::clients::shortener::short_code;
use netsplit_workloads::Op;
use netsplit_workloads::retarget::initial_url;

use super::timeline::{SLOW_REQUEST_MS, Timeline, isolate};

/// The unit in which a power loss keeps or discards data.
const SECTOR_BYTES: usize = 512;

/// A link or an alias, which may not exist yet.
pub(super) struct Link {
    code: String,
    initial_url: String,
    write_count: Cell<u8>,
}

impl Link {
    pub(super) fn unused(timeline: &mut Timeline<'_>) -> Link {
        let initial_url = initial_url(timeline.unique_number());
        Link { code: short_code(&initial_url), initial_url, write_count: Cell::new(0) }
    }

    pub(super) fn unused_alias(timeline: &mut Timeline<'_>) -> Link {
        let number = timeline.unique_number();
        Link { code: format!("a{number}"), initial_url: initial_url(number), write_count: Cell::new(0) }
    }

    /// Creates links at `node`, and waits until every node should have them.
    pub(super) fn replicated<const N: usize>(timeline: &mut Timeline<'_>, node: &str) -> [Link; N] {
        let links = std::array::from_fn(|_| Link::unused(timeline));
        for link in &links {
            link.create(timeline, node);
            timeline.wait(150);
        }

        timeline.wait_for_replication();
        links
    }

    pub(super) fn create(&self, timeline: &mut Timeline<'_>, node: &str) {
        timeline.send(node, Op::on(&self.code, "create", &[&self.initial_url]));
    }

    pub(super) fn read(&self, timeline: &mut Timeline<'_>, node: &str) {
        timeline.send(node, Op::on(&self.code, "read", &[]));
    }

    pub(super) fn claim(&self, timeline: &mut Timeline<'_>, node: &str) {
        timeline.send(node, Op::on(&self.code, "claim", &[&self.unique_url()]));
    }

    pub(super) fn update(&self, timeline: &mut Timeline<'_>, node: &str) {
        timeline.send(node, Op::on(&self.code, "write", &[&self.unique_url()]));
    }

    /// Sends an update whose record is too long for one sector, so that a power loss can tear it.
    pub(super) fn update_with_long_url(&self, timeline: &mut Timeline<'_>, node: &str) {
        let url = format!("{}/{}", self.unique_url(), "x".repeat(SECTOR_BYTES));
        timeline.send(node, Op::on(&self.code, "write", &[&url]));
    }

    /// Sends an update whose URL contains characters that a log format might use to separate its fields.
    pub(super) fn update_with_punctuation(&self, timeline: &mut Timeline<'_>, node: &str) {
        let url = format!("{}?q=a,b;c", self.unique_url());
        timeline.send(node, Op::on(&self.code, "write", &[&url]));
    }

    /// Reads at all nodes at once, so that no read can repair a disagreement before the other reads see it.
    pub(super) fn read_everywhere(&self, timeline: &mut Timeline<'_>) {
        let mut nodes = timeline.roles.to_vec();
        nodes.dedup();
        for node in nodes {
            self.read(timeline, node);
        }
    }

    /// Reads at both nodes of each majority in turn.
    pub(super) fn read_from_each_majority(&self, timeline: &mut Timeline<'_>) {
        for [a, b, c] in timeline.rotations() {
            timeline.during(isolate(c), |timeline| {
                self.read(timeline, a);
                self.read(timeline, b);
                timeline.wait(SLOW_REQUEST_MS);
            });
        }
    }

    /// Later URLs start with earlier letters. Otherwise a tie that the URLs break would hide a wrong version.
    fn unique_url(&self) -> String {
        let count = self.write_count.replace(self.write_count.get() + 1);
        let letter = char::from(b'z' - count % 26);
        format!("{}/{letter}{}", self.initial_url, count + 1)
    }
}
