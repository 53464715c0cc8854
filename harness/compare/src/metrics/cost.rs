//! Counts the messages and the bytes that the hosts of a system exchange.

use netsplit_runtime::net::message_log::{MessageEvent, MessageLog};

use super::streams::after_warm_up;
use crate::inputs::regions::Placement;
use crate::plan::case::Case;

/// The traffic between the hosts after the warm-up of a run. It excludes the clients' requests and their responses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Cost {
    pub(crate) messages: u64,
    /// The payload of the messages from one region to another.
    pub(crate) cross_region_bytes: u64,
}

pub(crate) fn measure(case: &Case, log: &MessageLog, placement: &Placement) -> Cost {
    let period = after_warm_up(case);
    let regions: Vec<Option<usize>> = log.hosts.iter().map(|host| placement.region_of(host)).collect();
    let mut cost = Cost::default();
    for message in log.messages.iter().filter(|message| message.what == MessageEvent::Send) {
        let link = regions[usize::from(message.from)].zip(regions[usize::from(message.to)]);
        if let Some((from, to)) = link.filter(|_| period.contains(&message.time())) {
            cost.messages += 1;
            cost.cross_region_bytes += if from == to { 0 } else { u64::from(message.size_bytes) };
        }
    }
    cost
}
