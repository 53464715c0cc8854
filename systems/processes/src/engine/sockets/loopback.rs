//! Connections within a node: no link carries them, and no fault hits them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::Call;
use crate::engine::connections::State;
use crate::engine::descriptors::Kind;
use crate::engine::direct::{LOOKS, OTHERS, READS};
use crate::error::Error;
use crate::event::{End, Event, Refusal};
use crate::program::NodeId;

/// How long a segment takes where nobody looks for it: programs that answer one another for ever would else stop the time.
const LATENCY: Duration = Duration::from_micros(20);

/// Linux asks so often whether a listener has room, each time after twice the time.
const TRIES: u32 = 7;

/// What an end of a connection sends to the other one.
#[derive(Debug)]
pub(crate) enum Segment {
    Bytes(Vec<u8>),
    /// No more will come.
    Finish,
    Reset,
}

/// What is on its way within nodes.
#[derive(Debug, Default)]
pub(crate) struct Loopback {
    coming: BTreeMap<(Duration, u64), Passing>,
    sent: u64,
    /// Those whose programs have ever used it.
    nodes: BTreeSet<NodeId>,
    /// Those whose programs may have sent something on it since it was last collected.
    touched: BTreeSet<NodeId>,
}

#[derive(Debug)]
enum Passing {
    /// This end wants to be connected, and was refused for want of room so many times.
    Opens(End, u32),
    Segment {
        from: End,
        to: End,
        segment: Segment,
    },
}

impl Loopback {
    fn post(&mut self, at: Duration, passing: Passing) {
        self.sent += 1;
        self.coming.insert((at, self.sent), passing);
    }

    /// A program opens a connection to its own node.
    pub(crate) fn open(&mut self, now: Duration, node: NodeId, end: End) {
        self.nodes.insert(node);
        self.post(now + LATENCY, Passing::Opens(end, 0));
    }

    /// When the next segment arrives.
    pub(crate) fn next(&self) -> Option<Duration> {
        self.coming.first_key_value().map(|(&(time, _), _)| time)
    }

    /// Whether something may be on its way between programs of this node.
    pub(crate) fn is_busy(&self, node: NodeId) -> bool {
        self.nodes.contains(&node) && (self.touched.contains(&node) || !self.coming.is_empty())
    }

    /// All that programs have sent is on its way.
    pub(crate) fn is_collected(&mut self) {
        self.touched.clear();
    }

    /// A node has no connections any more.
    pub(crate) fn lose(&mut self, node: NodeId) {
        self.nodes.remove(&node);
    }
}

impl Engine {
    /// Whether this is an end of a connection between programs of one node.
    pub(crate) fn stays(&self, inode: u64) -> bool {
        self.sockets.connection(inode).is_some_and(|connection| connection.stays)
    }

    /// A program calls the system: others on its node may find more than before.
    pub(crate) fn may_touch_loopback(&mut self, call: &Call) {
        if !self.sockets.loopback.nodes.contains(&call.node) {
            return;
        }
        let touches = match call.number {
            S::futex | S::nanosleep | S::clock_nanosleep | S::sched_yield => false,
            number if LOOKS.contains(&number) => false,
            S::close => self.may_touch(call),
            number if READS.contains(&number) || OTHERS.contains(&number) => self.may_touch(call),
            _ => true,
        };
        if touches {
            self.sockets.loopback.touched.insert(call.node);
        }
    }

    fn may_touch(&self, call: &Call) -> bool {
        let known = self.tasks.processes[&call.process].descriptors.get(&call.int(0));
        known.is_none_or(|known| known.kind == Kind::Socket && (call.number == S::close || self.stays(known.inode)))
    }

    /// A program did something on its end: its peer on the same node learns it, or the caller.
    pub(crate) fn sends(&mut self, end: End, neighbour: Option<End>, segment: Segment) {
        if let Some(to) = neighbour {
            return self.sockets.loopback.post(self.time.now() + LATENCY, Passing::Segment { from: end, to, segment });
        }
        self.events.push(match segment {
            Segment::Bytes(bytes) => Event::Sent { end, bytes },
            Segment::Finish => Event::Finished { end },
            Segment::Reset => Event::Reset { end },
        });
    }

    /// A program looks without waiting: what others on its node have sent before is there, as the kernel has it. Says whether there may be
    /// anything.
    pub(crate) fn settle_loopback(&mut self, call: &Call) -> Result<bool, Error> {
        if !self.sockets.loopback.is_busy(call.node) {
            return Ok(false);
        }
        self.sockets.caller = Some(*call);
        self.collect_sent()?;
        while self.arrive_within(self.time.now() + LATENCY)? {
            self.collect_sent()?;
        }
        self.sockets.caller = None;
        Ok(true)
    }

    /// Brings what arrives within nodes until a time. Says whether there was anything.
    pub(crate) fn arrive_within(&mut self, until: Duration) -> Result<bool, Error> {
        let mut arrived = false;
        while self.sockets.loopback.next().is_some_and(|next| next <= until) {
            arrived = true;
            match self.sockets.loopback.coming.pop_first().expect("the queue is not empty").1 {
                Passing::Opens(end, tries) => self.opens_within(end, tries)?,
                Passing::Segment { from, to, segment: Segment::Bytes(bytes) } => {
                    if !self.takes(to, &bytes) {
                        self.reset(from)?;
                    }
                }
                Passing::Segment { to, segment: Segment::Finish, .. } => self.finish(to),
                Passing::Segment { to, segment: Segment::Reset, .. } => self.reset(to)?,
            }
        }
        Ok(arrived)
    }

    fn opens_within(&mut self, end: End, tries: u32) -> Result<(), Error> {
        let Some(connection) = self.sockets.ends.get(&end) else { return Ok(()) };
        if !matches!(connection.state, State::Dials(_)) {
            return Ok(());
        }
        match self.dial_at(connection.node, connection.remote, connection.local) {
            Ok(peer) => {
                for (one, other) in [(end, peer), (peer, end)] {
                    let one = self.sockets.ends.entry(one);
                    one.and_modify(|one| (one.peer, one.stays) = (Some(other), true));
                }
                self.connected(end)
            }
            Err(Refusal::TimedOut) if tries < TRIES => {
                let again = self.time.now() + Duration::from_secs(1 << tries);
                self.sockets.loopback.post(again, Passing::Opens(end, tries + 1));
                Ok(())
            }
            Err(why) => {
                self.refuse(end, why);
                Ok(())
            }
        }
    }
}
