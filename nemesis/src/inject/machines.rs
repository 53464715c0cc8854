//! The machines that faults are done to, as the nemesis sees them.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_runtime::node::clock::Clock;
use netsplit_runtime::node::disk::SimulatedDisk;
use netsplit_runtime::node::pause::PauseGate;

/// What is under a host's process, and outlives it.
#[derive(Clone, Debug, Default)]
pub struct Machine {
    /// Its disk.
    pub disk: SimulatedDisk,
    /// Its wall clock.
    pub clock: Clock,
    /// What stops and continues its process.
    pub pause_gate: PauseGate,
    /// The threads of its program, if it has more than one.
    pub threads: Threads,
}

/// The threads of a real program; clones are the same. Whoever runs them looks here between two steps.
#[derive(Clone, Debug, Default)]
pub struct Threads(Rc<Cell<Option<u32>>>, Rc<Cell<u64>>);

impl Threads {
    /// Lets them run in the order of this number, or in the usual one.
    pub fn set_order(&self, seed: Option<u32>) {
        self.0.set(seed);
    }

    /// The order in which they are to run, if it is not the usual one.
    pub fn current_order(&self) -> Option<u32> {
        self.0.get()
    }

    /// Some were held up so many times.
    pub fn record_stalls(&self, count: u64) {
        self.1.set(self.1.get() + count);
    }

    /// How often they were held up since the last call.
    pub fn take_stalls(&self) -> u64 {
        self.1.take()
    }
}

/// The machines of a run.
pub trait Machines {
    /// The machine of this host; `None` if the host is not the system's.
    fn machine(&self, host: &str) -> Option<&Machine>;
    /// The conditions on all links.
    fn link_conditions(&self) -> &LinkConditions;
    /// The node that says that it leads.
    fn leader(&self) -> Option<String>;
    /// The process on `host` is dead; the machine's memory and disk are as they were.
    fn crashed(&mut self, host: &str);
    /// What the machine's disk has not synced is gone, but for so many thousandths of each file's unsynced bytes, from their
    /// beginning. Returns how many bytes are gone.
    fn lost_power(&mut self, host: &str, torn_permille: u16) -> u64;
    /// All that the machine's disk held is gone. Returns how many bytes that were.
    fn forgot(&mut self, host: &str) -> u64;
    /// Flips one bit of what the machine's disk holds, at this thousandth of all its bytes; `false` if it holds nothing.
    fn flip_bit(&mut self, host: &str, at_permille: u16, bit: u8) -> bool {
        self.machine(host).is_some_and(|machine| machine.disk.flip_bit(at_permille, bit))
    }
    /// A cut between `a` and `b` that lost messages is over. Connections that stood across it are dead, and their hosts find out now.
    fn reconnected(&mut self, _a: &str, _b: &str) {}
    /// The link from one host to another is narrow no more: what queued on it leaves now, and takes `delay` longer than usual.
    fn widened(&mut self, _from: &str, _to: &str, _delay: Duration) {}
}
