//! The interface through which the nemesis injects faults into machines.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_runtime::node::clock::Clock;
use netsplit_runtime::node::disk::SimulatedDisk;
use netsplit_runtime::node::pause::PauseGate;

use crate::Step;

/// The parts of a host that outlive its process.
#[derive(Clone, Debug, Default)]
pub struct Machine {
    /// The host's disk.
    pub disk: SimulatedDisk,
    /// The host's wall clock.
    pub clock: Clock,
    /// The gate that pauses and resumes the host's process.
    pub pause_gate: PauseGate,
    /// The thread scheduling controls, for a multithreaded program.
    pub threads: ThreadControl,
}

/// Controls the thread scheduling of a real program. The scheduler reads this state between simulation steps. Clones
/// share the same state.
#[derive(Clone, Debug, Default)]
pub struct ThreadControl(Rc<Cell<Option<u32>>>, Rc<Cell<u64>>);

impl ThreadControl {
    /// Sets the seed for the thread order, or restores the default order if `seed` is `None`.
    pub fn set_order_seed(&self, seed: Option<u32>) {
        self.0.set(seed);
    }

    /// Returns the seed for the thread order, or `None` for the default order.
    pub fn order_seed(&self) -> Option<u32> {
        self.0.get()
    }

    /// Adds `count` to the count of thread stalls.
    pub fn record_stalls(&self, count: u64) {
        self.1.set(self.1.get() + count);
    }

    /// Returns the number of thread stalls since the previous call.
    pub fn take_stalls(&self) -> u64 {
        self.1.take()
    }
}

/// A result of a program fault that the injector must act on.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ProgramFaultEvent {
    /// The fault had an effect.
    Effect {
        /// The ID of the fault's step.
        step_id: u32,
        /// The label under which the effect is counted.
        label: &'static str,
    },
    /// The processes on a host must be killed. They restart when the step ends, or now if it has already ended.
    Down {
        /// The ID of the fault's step.
        step_id: u32,
        /// The name of the host.
        host: String,
    },
}

/// The machines of a run, as seen by the injector.
pub trait Machines {
    /// Returns the machine of `host`, or `None` if the host is not part of the system under test.
    fn machine(&self, host: &str) -> Option<&Machine>;
    /// Returns the network conditions of all links.
    fn link_conditions(&self) -> &LinkConditions;
    /// Returns the node that currently claims to be the leader.
    fn leader(&self) -> Option<String>;
    /// Called after the process on `host` is killed. The machine's memory and disk are unchanged.
    fn crashed(&mut self, host: &str);
    /// Discards the unsynced data on the host's disk, except for the first `torn_permille` thousandths of each file's
    /// unsynced bytes. Returns the number of bytes lost.
    fn lost_power(&mut self, host: &str, torn_permille: u16) -> u64;
    /// Erases the host's disk. Returns the number of bytes lost.
    fn forgot(&mut self, host: &str) -> u64;
    /// Copies the host's disk.
    fn back_up(&mut self, _host: &str) {}
    /// Replaces the host's disk with its last copy.
    fn restore(&mut self, _host: &str) {}
    /// Flips one bit on the host's disk, at the position `at_permille` thousandths into its data. Returns `false` if
    /// the disk is empty.
    fn flip_bit(&mut self, host: &str, at_permille: u16, bit: u8) -> bool {
        self.machine(host).is_some_and(|machine| machine.disk.flip_bit(at_permille, bit))
    }
    /// Called when the bandwidth limit from one host to another is lifted. Queued messages are sent now, with `_delay`
    /// of extra latency.
    fn widened(&mut self, _from: &str, _to: &str, _delay: Duration) {}
    /// Starts a fault that acts on a program or on its connections. `_hosts` are the resolved targets.
    fn begin_program_fault(&mut self, _step: &Step, _hosts: &[String]) {}
    /// Ends a fault that [`Machines::begin_program_fault`] started.
    fn end_program_fault(&mut self, _step_id: u32) {}
    /// Returns whether a program that the step has signaled is still shutting down.
    fn is_shutting_down(&self, _step_id: u32) -> bool {
        false
    }
    /// Advances the program faults, and returns their results since the previous call.
    fn poll_program_faults(&mut self) -> Vec<ProgramFaultEvent> {
        Vec::new()
    }
}
