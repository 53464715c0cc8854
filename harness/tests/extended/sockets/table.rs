//! The behavior of a client's socket while its server or the network fails. All times are in milliseconds.

use super::probe::Call::{self, Connect, Flood, Read, Send, Shutdown};
use super::probe::Request::{Close, Echo, Ignore, StopReading};
use Fault::{DropBoth, DropRequests, DropResponses, Kill, Loss, Pause, PowerLoss};

/// A failure of the server or of the link to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    Kill,
    PowerLoss,
    Pause,
    DropBoth,
    DropRequests,
    DropResponses,
    /// Each packet is lost with this chance, in thousandths.
    Loss(u16),
}

/// The time at which every fault begins.
pub(super) const FAULT_MS: u64 = 1000;

/// One experiment.
pub(super) struct Row {
    pub(super) name: &'static str,
    /// The fault, and the time at which it heals or the server restarts.
    pub(super) fault: Option<(Fault, u64)>,
    /// The earliest time of each call, the call and its outcome. A call that is pending at `limit_ms` `blocks`.
    pub(super) calls: &'static [(u64, Call, &'static str)],
    /// The time at which the last call returns.
    pub(super) end_ms: u64,
    /// The allowed difference from `end_ms`, for the noise of a machine and the rounding of Linux's timers. It is at most
    /// half the retransmission interval at that time, so that another schedule fails.
    pub(super) tolerance_ms: u64,
}

impl Row {
    /// Returns the time at which the probe stops.
    pub(super) fn limit_ms(&self) -> u64 {
        let blocks = self.calls.last().is_some_and(|(_, _, outcome)| *outcome == "blocks");
        if blocks { self.end_ms } else { self.end_ms + self.tolerance_ms + 1000 }
    }

    const fn within(self, tolerance_ms: u64) -> Row {
        Row { tolerance_ms, ..self }
    }
}

const fn row(name: &'static str, fault: Option<(Fault, u64)>, calls: &'static [(u64, Call, &str)], end_ms: u64) -> Row {
    Row { name, fault, calls, end_ms, tolerance_ms: 200 }
}

const OPEN: (u64, Call, &str) = (0, Connect, "ok");

/// A request that is sent during the fault, and its response.
const ECHO: &[(u64, Call, &str)] = &[OPEN, (1100, Send(Echo), "ok"), (0, Read, "ok")];

#[rustfmt::skip]
pub(super) const ROWS: &[Row] = &[
    // Without a fault
    row("close by the server", None, &[OPEN, (0, Send(Close), "ok"), (0, Read, "end")], 0),
    row("half-close", None, &[OPEN, (0, Send(Echo), "ok"), (0, Shutdown, "ok"), (0, Read, "ok"), (0, Read, "end")], 0),
    row("write after a shutdown", None, &[OPEN, (0, Shutdown, "ok"), (0, Send(Echo), "broken pipe")], 0),
    row("write after a close", None, &[OPEN, (0, Send(Close), "ok"), (500, Send(Echo), "ok"), (900, Send(Echo), "broken pipe")], 900),

    // A killed process
    row("connect after a kill", Some((Kill, 9000)), &[(1500, Connect, "connection refused")], 1500),
    row("read during a kill", Some((Kill, 9000)), &[OPEN, (0, Send(Ignore), "ok"), (0, Read, "end")], 1000),
    row("kill with unread data", Some((Kill, 9000)),
        &[OPEN, (0, Send(StopReading), "ok"), (500, Send(Echo), "ok"), (0, Read, "connection reset"), (0, Read, "end"), (0, Send(Echo), "broken pipe")], 1000),
    row("read of data from before a kill", Some((Kill, 9000)), &[OPEN, (0, Send(Echo), "ok"), (1500, Read, "ok"), (0, Read, "end")], 1500),
    row("write after a kill", Some((Kill, 9000)), &[OPEN, (1500, Send(Echo), "ok"), (2000, Send(Echo), "broken pipe")], 2000),
    row("connect after a restart", Some((Kill, 1500)), &[(2500, Connect, "ok"), (0, Send(Echo), "ok"), (0, Read, "ok")], 2500),

    // A machine without power
    row("connect without power", Some((PowerLoss, 9000)), &[(1500, Connect, "blocks")], 5000),
    row("connect until the power returns", Some((PowerLoss, 3000)), &[(1500, Connect, "ok")], 3500),
    row("read across a reboot", Some((PowerLoss, 2000)), &[OPEN, (0, Send(Ignore), "ok"), (0, Read, "blocks")], 5000),
    row("write across a reboot", Some((PowerLoss, 2600)), &[OPEN, (1500, Send(Echo), "ok"), (0, Read, "connection reset")], 3050).within(400),
    row("write after a reboot", Some((PowerLoss, 1500)), &[OPEN, (3000, Send(Echo), "ok"), (0, Read, "connection reset")], 3000),
    row("close across a reboot", Some((PowerLoss, 2600)), &[OPEN, (1500, Shutdown, "ok"), (0, Read, "connection reset")], 3050).within(400),

    // A paused process
    row("connect during a pause", Some((Pause, 3000)), &[(1500, Connect, "ok"), (0, Send(Echo), "ok")], 1500),
    row("read during a pause", Some((Pause, 3000)), ECHO, 3000),
    row("close during a pause", Some((Pause, 3000)), &[OPEN, (1500, Shutdown, "ok"), (0, Read, "end")], 3000),
    row("full buffers during a pause", Some((Pause, 9000)), &[OPEN, (1500, Flood, "blocks")], 4000),
    row("full buffers after a pause", Some((Pause, 3000)), &[OPEN, (1500, Flood, "ok")], 3400).within(400),

    // Partitions
    row("connect across a short partition", Some((DropBoth, 1300)), &[(1100, Connect, "ok")], 2100),
    row("connect at the last linear timeout", Some((DropBoth, 5600)), &[(1100, Connect, "ok")], 6100).within(400),
    row("connect at the first doubled timeout", Some((DropBoth, 6700)), &[(1100, Connect, "ok")], 8100).within(400),
    row("connect across a long partition", Some((DropBoth, 9000)), &[(1100, Connect, "ok")], 12_100).within(800),
    row("connect across an endless partition", Some((DropBoth, 200_000)), &[(1100, Connect, "timed out")], 132_100).within(8000),
    row("write across a short partition", Some((DropBoth, 1200)), ECHO, 1350),
    row("write across a long partition", Some((DropBoth, 6000)), ECHO, 7600).within(800),
    row("idle across a partition", Some((DropBoth, 3000)), &[OPEN, (3500, Send(Echo), "ok"), (0, Read, "ok")], 3500),
    row("write during the backoff", Some((DropBoth, 4900)), &[OPEN, (1100, Send(Ignore), "ok"), (5200, Send(Echo), "ok"), (0, Read, "ok")], 7600).within(800),
    row("close across a partition", Some((DropBoth, 2200)), &[OPEN, (1100, Shutdown, "ok"), (0, Read, "end")], 2700).within(400),

    // One-way partitions
    row("connect while requests are dropped", Some((DropRequests, 1600)), &[(1100, Connect, "ok")], 2100),
    row("connect while responses are dropped", Some((DropResponses, 1600)), &[(1100, Connect, "ok")], 2100),
    row("connect while responses stay dropped", Some((DropResponses, 4600)), &[(1100, Connect, "ok")], 5100).within(400),
    row("write while requests are dropped", Some((DropRequests, 2200)), ECHO, 2700).within(400),
    row("write while responses are dropped", Some((DropResponses, 2200)), ECHO, 2700).within(400),

    // Packet loss
    row("connect while all packets are lost", Some((Loss(1000), 9000)), &[(1500, Connect, "blocks")], 5000),
    row("write while all packets are lost", Some((Loss(1000), 9000)), &[OPEN, (1100, Send(Echo), "ok"), (0, Read, "blocks")], 5000),
    row("write until the loss ends", Some((Loss(1000), 2200)), ECHO, 2700).within(400),
    row("connect until the loss ends", Some((Loss(1000), 1600)), &[(1100, Connect, "ok")], 2100),
    row("writes while some packets are lost", Some((Loss(300), 2200)),
        &[OPEN, (1100, Send(Echo), "ok"), (0, Read, "ok"), (0, Send(Echo), "ok"), (0, Read, "ok"), (8000, Send(Echo), "ok"), (0, Read, "ok")], 8000),
];
