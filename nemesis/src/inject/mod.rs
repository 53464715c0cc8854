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
use state::{ActiveFault, State};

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
    pub fn is_trigger_met(&self, step: &Step) -> bool {
        if step.fault.targets().iter().any(Target::is_message_endpoint) {
            return self.machines.link_conditions().traffic().least_targeted_message().is_some();
        }
        let targets_next_leader = step.fault.targets().contains(&Target::NextLeader);
        let has_active_fault = |host: &String| self.state.faults.values().any(|fault| fault.hosts.contains(host));
        let hosts = step.fault.resolve_targets(self.machines.leader().as_deref());
        hosts.iter().any(|host| self.is_syncing(host) && !(targets_next_leader && has_active_fault(host)))
    }

    /// Time passes: the messages that were under way have arrived.
    pub fn clear_in_flight(&self) {
        self.machines.link_conditions().traffic().reset_recent_messages();
    }

    fn is_syncing(&self, host: &str) -> bool {
        self.machines.machine(host).is_some_and(|machine| machine.disk.is_syncing())
    }

    /// `step` begins at `now_ms`: finds out whom it hits. Returns their names.
    pub fn resolve_targets(&mut self, step: &Step, now_ms: u64) -> Vec<String> {
        let mut message = None;
        if step.fault.targets().iter().any(Target::is_message_endpoint) {
            let traffic = self.machines.link_conditions().traffic();
            message = traffic.least_targeted_message();
            traffic.mark_targeted();
        }
        let hosts = step.fault.resolve_targets_with_message(self.machines.leader().as_deref(), message.as_ref());
        self.impacts.record_start(step.id, now_ms, hosts.clone());
        hosts
    }

    /// Whether `step` was aimed.
    pub fn has_begun(&self, step: &Step) -> bool {
        self.impacts.get(step.id).begun_ms.is_some()
    }

    /// The hosts that `step` was aimed at.
    pub fn resolved_targets(&self, step: &Step) -> Vec<String> {
        self.impacts.get(step.id).hosts
    }

    /// Puts `step` in force, after [`Injector::resolve_targets`]: once, or at the beginning of every pulse.
    pub fn begin(&mut self, sim: &mut Sim<'_>, step: &Step) {
        let hosts = self.impacts.get(step.id).hosts;
        let was_down = self.state.down_hosts();
        let fault = ActiveFault::new(step, hosts, sim.elapsed(), self.machines.link_conditions());
        self.state.faults.insert(step.id, fault);
        self.stop_processes(sim, step, &was_down);
        self.apply_state(sim, step.id);
    }

    /// Heals `step`, except for what another fault in force still breaks.
    pub fn heal(&mut self, sim: &mut Sim<'_>, step: &Step) {
        let was_down = self.state.down_hosts();
        let active_fault = self.state.faults.get(&step.id).cloned();
        let Some(active_fault) = active_fault else { return };
        self.record_impact(&active_fault);
        self.state.faults.remove(&step.id);
        self.apply_state_for(sim, &active_fault);
        self.restart(sim, &was_down);
    }

    /// The process on `host` ended by itself: it is down until [`Injector::revive`].
    pub fn mark_exited(&mut self, sim: &mut Sim<'_>, host: &str) {
        let was_down = self.state.down_hosts();
        self.state.exited.insert(host.to_owned());
        if !was_down.contains(host) {
            self.kill(sim, host, false);
        }
    }

    /// The machine `host` dies and never comes back.
    pub fn kill_permanently(&mut self, sim: &mut Sim<'_>, host: &str) {
        let was_down = self.state.down_hosts();
        self.state.dead.insert(host.to_owned());
        if !was_down.contains(host) {
            self.kill(sim, host, true);
        }
    }

    /// Starts what ended by itself again, unless a fault holds it down.
    pub fn revive(&mut self, sim: &mut Sim<'_>, host: &str) {
        let was_down = self.state.down_hosts();
        self.state.exited.remove(host);
        self.restart(sim, &was_down);
    }

    /// Stops the processes that `step` stops, and takes what it takes from their disks.
    fn stop_processes(&mut self, sim: &mut Sim<'_>, step: &Step, was_down: &BTreeSet<String>) {
        if !step.fault.stops_processes() {
            return;
        }
        let is_silent = step.fault.class() == FaultClass::PowerOff;
        for host in self.impacts.get(step.id).hosts {
            self.impacts.add_count(step.id, "syncs interrupted", u64::from(self.is_syncing(&host)));
            if !was_down.contains(&host) {
                self.kill(sim, &host, is_silent);
            }
            match step.fault {
                Fault::PowerLoss { torn_permille, .. } => {
                    let lost_bytes = self.machines.lost_power(&host, torn_permille);
                    self.impacts.add_count(step.id, "unsynced bytes lost", lost_bytes);
                }
                Fault::Amnesia { .. } => {
                    let lost_bytes = self.machines.forgot(&host);
                    self.impacts.add_count(step.id, "bytes lost", lost_bytes);
                }
                Fault::FlipBit { at_permille, bit, .. } => {
                    let flipped = self.machines.flip_bit(&host, at_permille, bit);
                    self.impacts.add_count(step.id, "bits flipped", u64::from(flipped));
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
        let peers: Vec<String> = self.cluster.hosts_with_clients().into_iter().filter(|peer| peer != host).collect();
        if silently {
            for peer in &peers {
                self.links.silence(sim, host, peer);
            }
        }
        sim.crash(host);
        self.machines.crashed(host);
        if silently {
            for peer in &peers {
                self.links.unsilence(sim, host, peer);
            }
        }
    }

    /// Starts the processes that were down and that nothing holds down any more.
    fn restart(&mut self, sim: &mut Sim<'_>, was_down: &BTreeSet<String>) {
        for host in was_down.difference(&self.state.down_hosts()) {
            // A process that ended by itself shut its gate behind it.
            if let Some(machine) = self.machines.machine(host)
                && !self.state.is_paused(host)
            {
                machine.pause_gate.resume();
            }
            sim.bounce(host.as_str());
        }
    }

    /// Brings all that the fault `id` touches in line with the state.
    fn apply_state(&mut self, sim: &Sim<'_>, id: u32) {
        if let Some(active_fault) = self.state.faults.get(&id).cloned() {
            self.apply_state_for(sim, &active_fault);
        }
    }

    fn apply_state_for(&mut self, sim: &Sim<'_>, active_fault: &ActiveFault) {
        let all_hosts = self.cluster.hosts_with_clients();
        for (a, b) in active_fault.affected_links(&all_hosts) {
            if self.links.apply_state(sim, &self.state, &a, &b) {
                self.machines.reconnected(&a, &b);
            }
            for (from, to) in [(&a, &b), (&b, &a)] {
                let (passage, delay) = self.state.passage(from, to);
                self.machines.link_conditions().set_link_state(from, to, passage, delay);
                if active_fault.fault.affects_messages() {
                    let conditions = self.state.conditions(from, to);
                    self.machines.link_conditions().set(from, to, conditions);
                    if matches!(active_fault.fault, Fault::Throttle { .. }) && conditions.bytes_per_s.is_none() {
                        self.machines.widened(from, to, delay);
                    }
                }
            }
        }
        for host in &active_fault.hosts {
            let Some(machine) = self.machines.machine(host) else { continue };
            match active_fault.fault {
                Fault::Pause { .. } if self.state.is_paused(host) => machine.pause_gate.pause(),
                Fault::Pause { .. } => machine.pause_gate.resume(),
                Fault::Interleave { .. } => machine.threads.set_order(self.state.thread_order(host)),
                Fault::Skew { .. } => self.state.set_clock(host, &machine.clock, sim.elapsed()),
                Fault::Disk { .. } => machine.disk.set_fault(self.state.disk_faults(host)),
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
    fn record_impact(&mut self, fault: &ActiveFault) {
        let hits = fault.affected_message_count(self.machines.link_conditions());
        if let Some(label) = impact::message_fault_label(&fault.fault) {
            self.impacts.add_count(fault.id, label, hits);
        }
        if let Fault::Interleave { .. } = fault.fault {
            let machines = fault.hosts.iter().filter_map(|host| self.machines.machine(host));
            let stalls = machines.map(|machine| machine.threads.take_stalls()).sum();
            self.impacts.add_count(fault.id, "threads held up", stalls);
        }
        if let Fault::Disk { trouble, .. } = fault.fault {
            let affected_machines = fault.hosts.iter().filter_map(|host| self.machines.machine(host));
            let hits = affected_machines.map(|machine| machine.disk.take_faulted_op_count()).sum();
            self.impacts.add_count(fault.id, impact::disk_fault_label(trouble), hits);
        }
    }
}
