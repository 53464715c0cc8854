//! The parameter types of the faults that act on machines and links.

use serde::{Deserialize, Serialize};

/// How a partition treats messages that are sent across it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum CutKind {
    /// Messages are held and delivered after the partition heals, as TCP does during a short outage.
    Stall,
    /// Packets are dropped. TCP retransmits them until the partition heals or the connection times out.
    Drop,
}

/// A type of clock skew.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Skew {
    /// The clock is set ahead by this many milliseconds, or back if the value is negative.
    Jump(i64),
    /// The clock gains this many microseconds per second, or loses them if the value is negative.
    Drift(i64),
    /// The clock alternates between an offset and the correct time. The fields are the offset and the period, both in
    /// milliseconds.
    Strobe(i64, u64),
}

/// The extra one-way latency of a slow link, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Delay {
    /// A fixed delay.
    Constant(u64),
    /// A delay chosen uniformly between the two bounds, and resampled periodically.
    Uniform(u64, u64),
    /// An exponentially distributed delay with this mean, resampled periodically.
    Exponential(u64),
}

/// A fault that the network applies to individual messages (see `netsplit_runtime::net::conditions`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MessageFault {
    /// The message is dropped.
    Loss,
    /// The message is delivered twice.
    Duplication,
    /// The message is overtaken by the next message.
    Reordering,
    /// One bit of the message is flipped.
    Corruption,
    /// The message is delivered after many messages that were sent later.
    Delay,
    /// The message is delivered normally, and delivered again much later.
    Echo,
}

/// A type of disk fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DiskFaultKind {
    /// The disk has no free space.
    Full,
    /// Every sync fails.
    SyncFails,
    /// Every sync reports success without persisting any data.
    SyncLies,
    /// Every sync takes this many milliseconds.
    Slow(u64),
}
