//! The messages between ping-pong nodes.

use serde::{Deserialize, Serialize};

use super::consumer::Counts;
use crate::membership::Heartbeat;

/// A request from one node to another.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Request {
    /// A heartbeat.
    Beat(Heartbeat),
    /// Announces the number of pings that the sender's producer has sent.
    Count(u64),
    /// Queries the ping count of the receiver's producer.
    AskCount,
    /// Queries the total of the receiver's consumer.
    AskTotal,
    /// Queries the receiver's count of every producer.
    AskAllCounts,
    /// Gives the receiver the counts of a node that leaves, which it must keep on its disk.
    HandOver(Counts),
}

/// The response to a [`Request`].
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Reply {
    /// The response to a heartbeat.
    Beat(Heartbeat),
    /// The receiver recorded the announced count.
    Noted,
    /// The receiver could not record the announced count because of a disk error.
    Refused,
    /// The requested ping count or total.
    Number(u64),
    /// The count of every producer.
    AllCounts(Counts),
}
