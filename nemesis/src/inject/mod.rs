//! Injects faults into a running simulation, and heals them.
//!
//! turmoil's primitives act on hosts and pairs of hosts and know nothing of one another. So the injector keeps the set of all
//! faults in force, works out what all of them together mean ([`state`]), and sets every link, process, clock and disk that a
//! fault touches to that whenever the fault comes or goes. A link that two cuts share heals with the later one.

mod impact;
mod links;
mod machines;
mod state;

use std::collections::{BTreeMap, BTreeSet};

use turmoil::Sim;

use crate::class::FaultClass;
use crate::{Cluster, Fault, Step, Target};
pub use impact::{FaultImpact, FaultImpacts};
use links::Links;
pub use machines::{Machine, Machines, Threads};
use state::{InForce, State};

#[doc(hidden)]
pub use crate::compat::inject_aliases::*;

/// Injects and heals the steps of a schedule, and knows which faults are in force.
pub struct Injector<M> {
    machines: M,
    cluster: Cluster,
    links: Links,
    state: State,
    impacts: FaultImpacts,
}

impl<M: Machines> Injector<M> {
    /// Nothing is broken. `latencies` are the plan's, in milliseconds, for every two hosts that have one; what the faults hit is
    /// noted in `impacts`.
    pub fn new(
        cluster: Cluster,
        latencies: BTreeMap<(String, String), u64>,
        machines: M,
        impacts: FaultImpacts,
    ) -> Injector<M> {
        Injector { machines, cluster, links: Links::new(latencies), state: State::default(), impacts }
    }

    /// Whether a host that `step` would hit now is in the middle of a sync; or whether there is a message under way that it aims at.
    pub fn meets_a_sync(&self, step: &Step) -> bool {
        if step.fault.targets().iter().any(Target::is_of_message) {
            return self.machines.link_conditions().traffic().seldom_hit().is_some();
        }
        let is_next = step.fault.targets().contains(&Target::NextLeader);
        let is_hit = |host: &String| self.state.faults.values().any(|fault| fault.hosts.contains(host));
        let hosts = step.fault.aimed_at(self.machines.leader().as_deref());
        hosts.iter().any(|host| self.is_syncing(host) && !(is_next && is_hit(host)))
    }

    /// Time passes: the messages that were under way have arrived.
    pub fn look_again(&self) {
        self.machines.link_conditions().traffic().look_again();
    }

    fn is_syncing(&self, host: &str) -> bool {
        self.machines.machine(host).is_some_and(|machine| machine.disk.is_syncing())
    }

    /// `step` begins at `now_ms`: finds out whom it hits. Returns their names.
    pub fn aim(&mut self, step: &Step, now_ms: u64) -> Vec<String> {
        let mut message = None;
        if step.fault.targets().iter().any(Target::is_of_message) {
            let traffic = self.machines.link_conditions().traffic();
            message = traffic.seldom_hit();
            traffic.hit();
        }
        let hosts = step.fault.aimed_between(self.machines.leader().as_deref(), message.as_ref());
        self.impacts.aimed(step.id, now_ms, hosts.clone());
        hosts
    }

    /// Whether `step` was aimed.
    pub fn has_begun(&self, step: &Step) -> bool {
        self.impacts.of(step.id).begun_ms.is_some()
    }

    /// The hosts that `step` was aimed at.
    pub fn aimed(&self, step: &Step) -> Vec<String> {
        self.impacts.of(step.id).hosts
    }

    /// Puts `step` in force, after [`Injector::aim`]: once, or at the beginning of every pulse.
    pub fn begin(&mut self, sim: &mut Sim<'_>, step: &Step) {
        let hosts = self.impacts.of(step.id).hosts;
        let was_down = self.state.down();
        let fault = InForce::new(step, hosts, sim.elapsed(), self.machines.link_conditions());
        self.state.faults.insert(step.id, fault);
        self.stop(sim, step, &was_down);
        self.settle(sim, step.id);
    }

    /// Heals `step`, except for what another fault in force still breaks.
    pub fn heal(&mut self, sim: &mut Sim<'_>, step: &Step) {
        let was_down = self.state.down();
        let touched = self.state.faults.get(&step.id).cloned();
        let Some(touched) = touched else { return };
        self.count(&touched);
        self.state.faults.remove(&step.id);
        self.settle_hosts(sim, &touched);
        self.restart(sim, &was_down);
    }

    /// The process on `host` ended by itself: it is down until [`Injector::revive`].
    pub fn exited(&mut self, sim: &mut Sim<'_>, host: &str) {
        let was_down = self.state.down();
        self.state.exited.insert(host.to_owned());
        if !was_down.contains(host) {
            self.kill(sim, host, false);
        }
    }

    /// The machine `host` dies and never comes back.
    pub fn bury(&mut self, sim: &mut Sim<'_>, host: &str) {
        let was_down = self.state.down();
        self.state.dead.insert(host.to_owned());
        if !was_down.contains(host) {
            self.kill(sim, host, true);
        }
    }

    /// Starts what ended by itself again, unless a fault holds it down.
    pub fn revive(&mut self, sim: &mut Sim<'_>, host: &str) {
        let was_down = self.state.down();
        self.state.exited.remove(host);
        self.restart(sim, &was_down);
    }

    /// Stops the processes that `step` stops, and takes what it takes from their disks.
    fn stop(&mut self, sim: &mut Sim<'_>, step: &Step, was_down: &BTreeSet<String>) {
        if !step.fault.stops_processes() {
            return;
        }
        let silent = step.fault.class() == FaultClass::PowerOff;
        for host in self.impacts.of(step.id).hosts {
            self.impacts.count(step.id, "syncs interrupted", u64::from(self.is_syncing(&host)));
            if !was_down.contains(&host) {
                self.kill(sim, &host, silent);
            }
            match step.fault {
                Fault::PowerLoss { torn_permille, .. } => {
                    let lost_bytes = self.machines.lost_power(&host, torn_permille);
                    self.impacts.count(step.id, "unsynced bytes lost", lost_bytes);
                }
                Fault::Amnesia { .. } => {
                    let lost_bytes = self.machines.forgot(&host);
                    self.impacts.count(step.id, "bytes lost", lost_bytes);
                }
                Fault::FlipBit { at_permille, bit, .. } => {
                    let flipped = self.machines.flip_bit(&host, at_permille, bit);
                    self.impacts.count(step.id, "bits flipped", u64::from(flipped));
                }
                // What only stops it, and what stops none.
                Fault::Crash { .. }
                | Fault::Pause { .. }
                | Fault::Interleave { .. }
                | Fault::Skew { .. }
                | Fault::Disk { .. }
                | Fault::Cut { .. }
                | Fault::CutLinks { .. }
                | Fault::Isolate { .. }
                | Fault::OneWay { .. }
                | Fault::Flap { .. }
                | Fault::Slow { .. }
                | Fault::Weather { .. }
                | Fault::Throttle { .. } => {}
            }
        }
    }

    /// A machine that dies is a crash that nobody hears of: the goodbye of the dying sockets is lost too.
    fn kill(&mut self, sim: &mut Sim<'_>, host: &str, silently: bool) {
        let others: Vec<String> = self.cluster.everyone().into_iter().filter(|other| other != host).collect();
        if silently {
            for other in &others {
                self.links.silence(sim, host, other);
            }
        }
        sim.crash(host);
        self.machines.crashed(host);
        if silently {
            for other in &others {
                self.links.hear(sim, host, other);
            }
        }
    }

    /// Starts the processes that were down and that nothing holds down any more.
    fn restart(&mut self, sim: &mut Sim<'_>, was_down: &BTreeSet<String>) {
        for host in was_down.difference(&self.state.down()) {
            // A process that ended by itself shut its gate behind it.
            if let Some(machine) = self.machines.machine(host)
                && !self.state.is_paused(host)
            {
                machine.pause_gate.open();
            }
            sim.bounce(host.as_str());
        }
    }

    /// Brings all that the fault `id` touches in line with the state.
    fn settle(&mut self, sim: &Sim<'_>, id: u32) {
        if let Some(touched) = self.state.faults.get(&id).cloned() {
            self.settle_hosts(sim, &touched);
        }
    }

    fn settle_hosts(&mut self, sim: &Sim<'_>, touched: &InForce) {
        let everyone = self.cluster.everyone();
        for (a, b) in touched.pairs(&everyone) {
            if self.links.settle(sim, &self.state, &a, &b) {
                self.machines.reconnected(&a, &b);
            }
            for (from, to) in [(&a, &b), (&b, &a)] {
                let (passage, delay) = self.state.passage(from, to);
                self.machines.link_conditions().set_passage(from, to, passage, delay);
                if touched.fault.hits_messages() {
                    let conditions = self.state.conditions(from, to);
                    self.machines.link_conditions().set(from, to, conditions);
                    if matches!(touched.fault, Fault::Throttle { .. }) && conditions.bytes_per_s.is_none() {
                        self.machines.widened(from, to, delay);
                    }
                }
            }
        }
        for host in &touched.hosts {
            let Some(machine) = self.machines.machine(host) else { continue };
            match touched.fault {
                Fault::Pause { .. } if self.state.is_paused(host) => machine.pause_gate.shut(),
                Fault::Pause { .. } => machine.pause_gate.open(),
                Fault::Interleave { .. } => machine.threads.order(self.state.thread_order(host)),
                Fault::Skew { .. } => self.state.set_clock(host, &machine.clock, sim.elapsed()),
                Fault::Disk { .. } => machine.disk.trouble(self.state.trouble(host)),
                // Links are settled above, and what stops processes acts once.
                Fault::Cut { .. }
                | Fault::CutLinks { .. }
                | Fault::Isolate { .. }
                | Fault::OneWay { .. }
                | Fault::Flap { .. }
                | Fault::Slow { .. }
                | Fault::Weather { .. }
                | Fault::Throttle { .. }
                | Fault::Crash { .. }
                | Fault::PowerLoss { .. }
                | Fault::Amnesia { .. }
                | Fault::FlipBit { .. } => {}
            }
        }
    }

    /// Notes what the fault hit while it was in force.
    fn count(&mut self, fault: &InForce) {
        let hits = fault.faults_since(self.machines.link_conditions());
        if let Some(word) = impact::word_of(&fault.fault) {
            self.impacts.count(fault.id, word, hits);
        }
        if let Fault::Interleave { .. } = fault.fault {
            let machines = fault.hosts.iter().filter_map(|host| self.machines.machine(host));
            let held = machines.map(|machine| machine.threads.take_held()).sum();
            self.impacts.count(fault.id, "threads held up", held);
        }
        if let Fault::Disk { trouble, .. } = fault.fault {
            let troubled = fault.hosts.iter().filter_map(|host| self.machines.machine(host));
            let hits = troubled.map(|machine| machine.disk.take_troubled()).sum();
            self.impacts.count(fault.id, impact::word_of_disk(trouble), hits);
        }
    }
}
