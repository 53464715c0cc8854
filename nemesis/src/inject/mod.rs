//! Injects faults into a running simulation, and heals them.
//!
//! turmoil's primitives act on single hosts or pairs of hosts and do not compose. The injector therefore tracks all
//! active faults and computes their combined effect (see [`state`]). Whenever a fault starts or ends, the injector
//! reapplies the combined effect to every link, process, clock and disk that the fault touches. For example, a link
//! that is part of two partitions heals only when the later partition ends.

mod impact;
mod links;
mod machines;
mod programs;
mod state;

use std::collections::{BTreeMap, BTreeSet};

use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_runtime::node::process::Process;
use turmoil::Sim;

use crate::class::FaultClass;
use crate::{Cluster, Fault, Step, Target};
pub use impact::{FaultImpact, FaultImpacts};
use links::Links;
pub use links::VaryingLink;
pub use machines::{Machine, Machines, ProgramFaultEvent, ThreadControl};
pub use programs::OVERRUN_LABEL;
use state::{ActiveFault, FaultState};

/// Injects and heals the steps of a schedule, and tracks the active faults.
pub struct Injector<M> {
    machines: M,
    cluster: Cluster,
    links: Links,
    state: FaultState,
    impacts: FaultImpacts,
    /// The IDs of the steps that are active beyond their scheduled end.
    extended_steps: BTreeSet<u32>,
}

impl<M: Machines> Injector<M> {
    /// Creates an injector with no active faults. `base_latencies_ms` holds the plan's base latency for each link, in
    /// milliseconds. The effects of faults are recorded in `impacts`.
    pub fn new(
        cluster: Cluster,
        base_latencies_ms: BTreeMap<(String, String), u64>,
        machines: M,
        impacts: FaultImpacts,
    ) -> Injector<M> {
        let links = Links::new(base_latencies_ms);
        Injector { machines, cluster, links, state: FaultState::default(), impacts, extended_steps: BTreeSet::new() }
    }

    /// Returns the network conditions of all links.
    pub fn link_conditions(&self) -> &LinkConditions {
        self.machines.link_conditions()
    }

    /// Returns the record of the effects that the faults have had.
    pub fn impacts(&self) -> &FaultImpacts {
        &self.impacts
    }

    /// Replaces the base latency of a link. The extra latency of the active faults still applies.
    pub fn set_base_latency(&mut self, sim: &Sim<'_>, link: &VaryingLink, latency_ms: u64) {
        self.links.set_base_latency(sim, link, latency_ms);
    }

    /// Returns `true` if the trigger of a `mid_sync` step is met: either a target host is in the middle of a sync, or
    /// the step targets a message and a suitable message is in flight.
    pub fn is_trigger_met(&self, step: &Step) -> bool {
        if step.fault.targets().iter().any(Target::is_message_endpoint) {
            return self.machines.link_conditions().traffic().least_targeted_message().is_some();
        }
        let targets_next_leader = step.fault.targets().contains(&Target::NextLeader);
        let has_active_fault = |host: &String| self.state.faults.values().any(|fault| fault.hosts.contains(host));
        let hosts = step.fault.resolve_targets(self.machines.leader().as_deref());
        hosts.iter().any(|host| self.is_syncing(host) && !(targets_next_leader && has_active_fault(host)))
    }

    /// Forgets the messages that were in flight. Call this when time advances, because those messages have been
    /// delivered.
    pub fn clear_in_flight(&self) {
        self.machines.link_conditions().traffic().reset_recent_messages();
    }

    fn is_syncing(&self, host: &str) -> bool {
        self.machines.machine(host).is_some_and(|machine| machine.disk.is_syncing())
    }

    /// Resolves the targets of `step` and records that it began at `now_ms`. Returns the names of the target hosts.
    pub fn resolve_targets(&mut self, step: &Step, now_ms: u64) -> Vec<String> {
        let mut message_endpoints = None;
        if step.fault.targets().iter().any(Target::is_message_endpoint) {
            let traffic = self.machines.link_conditions().traffic();
            message_endpoints = traffic.least_targeted_message();
            traffic.mark_targeted();
        }
        let hosts =
            step.fault.resolve_targets_with_message(self.machines.leader().as_deref(), message_endpoints.as_ref());
        self.impacts.record_start(step.id, now_ms, hosts.clone());
        hosts
    }

    /// Returns the hosts that the targets of `step` were resolved to.
    pub fn resolved_targets(&self, step: &Step) -> Vec<String> {
        self.impacts.get(step.id).hosts
    }

    /// Activates `step`. Call this after [`Injector::resolve_targets`], either once or at the start of every pulse.
    pub fn begin(&mut self, sim: &mut Sim<'_>, step: &Step) {
        let hosts = self.impacts.get(step.id).hosts;
        let previously_down_hosts = self.state.down_hosts();
        let fault = ActiveFault::new(step, hosts, sim.elapsed(), self.machines.link_conditions());
        self.state.faults.insert(step.id, fault.clone());
        if step.fault.acts_on_program() {
            self.machines.begin_program_fault(step, &fault.hosts);
            return self.poll_program_faults(sim);
        }
        if step.fault.class() == FaultClass::Restore {
            fault.hosts.iter().for_each(|host| self.machines.back_up(host));
        }
        self.stop_processes(sim, step, &previously_down_hosts);
        self.update_affected_links_and_hosts(sim, &fault);
    }

    /// Heals `step`. Effects that another active fault also causes remain in place.
    pub fn heal(&mut self, sim: &mut Sim<'_>, step: &Step) {
        if step.fault.acts_on_program() {
            self.end_program_fault(sim, step);
        }
        if step.fault.class() == FaultClass::Restore {
            self.restore_disks(sim, step);
        }
        let previously_down_hosts = self.state.down_hosts();
        let Some(active_fault) = self.state.faults.remove(&step.id) else { return };
        self.record_impact(&active_fault);
        self.update_affected_links_and_hosts(sim, &active_fault);
        self.restart_recovered_hosts(sim, &previously_down_hosts);
        if active_fault.fault.class() == FaultClass::PowerOff {
            active_fault.hosts.iter().for_each(|host| self.update_kernel(sim, host));
        }
    }

    /// Returns `true` if `step` has been activated and not healed.
    pub fn is_active(&self, step: &Step) -> bool {
        self.state.faults.contains_key(&step.id)
    }

    /// Kills the processes on `hosts`, and erases their disks. They restart when `step` is healed.
    pub fn erase_disks(&mut self, sim: &mut Sim<'_>, step: &Step, hosts: &[String]) {
        for host in hosts {
            self.take_down(sim, step.id, host.clone());
            self.impacts.add_count(step.id, "bytes lost", self.machines.forgot(host));
        }
    }

    /// Kills the processes of a `restore` step, and gives their hosts the copied disks.
    fn restore_disks(&mut self, sim: &mut Sim<'_>, step: &Step) {
        for host in self.resolved_targets(step) {
            self.take_down(sim, step.id, host.clone());
            self.machines.restore(&host);
            self.impacts.add_count(step.id, "disks restored", 1);
        }
    }

    /// Records that the process on `host` exited on its own. The process stays down until [`Injector::restart_exited`]
    /// is called.
    pub fn mark_exited(&mut self, sim: &mut Sim<'_>, host: &str) {
        let previously_down_hosts = self.state.down_hosts();
        self.state.exited_hosts.insert(host.to_owned());
        if !previously_down_hosts.contains(host) {
            self.kill(sim, host, false);
        }
    }

    /// Shuts down the machine `host` permanently.
    pub fn kill_permanently(&mut self, sim: &mut Sim<'_>, host: &str) {
        let previously_down_hosts = self.state.down_hosts();
        self.state.dead_hosts.insert(host.to_owned());
        if !previously_down_hosts.contains(host) {
            self.kill(sim, host, true);
        }
        self.update_kernel(sim, host);
    }

    /// Restarts a process that exited on its own, unless an active fault keeps it down.
    pub fn restart_exited(&mut self, sim: &mut Sim<'_>, host: &str) {
        let previously_down_hosts = self.state.down_hosts();
        self.state.exited_hosts.remove(host);
        self.restart_recovered_hosts(sim, &previously_down_hosts);
    }

    /// Stops the processes that `step` targets, and applies any data loss or corruption to their disks.
    fn stop_processes(&mut self, sim: &mut Sim<'_>, step: &Step, previously_down_hosts: &BTreeSet<String>) {
        if !step.fault.stops_processes() {
            return;
        }
        let is_power_off = step.fault.class() == FaultClass::PowerOff;
        for host in self.impacts.get(step.id).hosts {
            self.impacts.add_count(step.id, "syncs interrupted", u64::from(self.is_syncing(&host)));
            if !previously_down_hosts.contains(&host) {
                self.kill(sim, &host, is_power_off);
            }
            self.update_kernel(sim, &host);
            match step.fault {
                Fault::PowerLoss { torn_permille, .. } => {
                    let lost_bytes = self.machines.lost_power(&host, torn_permille);
                    self.impacts.add_count(step.id, "unsynced bytes lost", lost_bytes);
                }
                Fault::Amnesia { .. } | Fault::Replace { .. } => {
                    let lost_bytes = self.machines.forgot(&host);
                    self.impacts.add_count(step.id, "bytes lost", lost_bytes);
                }
                Fault::FlipBit { at_permille, bit, .. } => {
                    let is_flipped = self.machines.flip_bit(&host, at_permille, bit);
                    self.impacts.add_count(step.id, "bits flipped", u64::from(is_flipped));
                }
                // These faults do not change the disk's contents.
                _ => {}
            }
        }
    }

    /// Kills the process on `host`. If `silently` is `true`, the messages that close its sockets are lost, so peers are
    /// not notified, as when a machine dies.
    fn kill(&mut self, sim: &mut Sim<'_>, host: &str, silently: bool) {
        let mut silenced_peers = self.cluster.hosts_with_clients();
        silenced_peers.retain(|peer| silently && peer != host);
        for peer in &silenced_peers {
            self.links.suppress_delivery(sim, host, peer);
        }
        if let Some(process) = Process::on_host(host) {
            process.begin_crash();
        }
        if let Some(kernel) = self.machines.link_conditions().kernel(host) {
            kernel.kill_process();
        }
        sim.crash(host);
        self.machines.crashed(host);
        for peer in &silenced_peers {
            self.links.restore_delivery(sim, host, peer);
        }
        self.update_kernel(sim, host);
    }

    /// Stops the kernel of `host` if the machine has no power, and otherwise keeps it running without the process.
    fn update_kernel(&self, sim: &mut Sim<'_>, host: &str) {
        let Some(kernel) = self.machines.link_conditions().kernel(host) else { return };
        if self.state.is_powered_off(host) {
            kernel.lose_power();
            sim.crash(host);
        } else if !sim.is_host_running(host) {
            sim.bounce(host);
        }
    }

    /// Restarts the processes in `previously_down_hosts` that no longer have a reason to be down.
    fn restart_recovered_hosts(&mut self, sim: &mut Sim<'_>, previously_down_hosts: &BTreeSet<String>) {
        for host in previously_down_hosts.difference(&self.state.down_hosts()) {
            // A process that exited on its own left its pause gate closed.
            if let Some(machine) = self.machines.machine(host)
                && !self.state.is_paused(host)
            {
                machine.pause_gate.resume();
            }
            if let Some(kernel) = self.machines.link_conditions().kernel(host) {
                kernel.allow_process();
            }
            sim.bounce(host.as_str());
        }
    }

    fn update_affected_links_and_hosts(&mut self, sim: &Sim<'_>, active_fault: &ActiveFault) {
        let all_hosts = self.cluster.hosts_with_clients();
        for (host_a, host_b) in active_fault.affected_links(&all_hosts) {
            self.links.apply_state(sim, &self.state, &host_a, &host_b);
            for (from, to) in [(&host_a, &host_b), (&host_b, &host_a)] {
                let (delivery_state, delay) = self.state.packet_delivery(from, to);
                self.machines.link_conditions().set_link_state(from, to, delivery_state, delay);
                self.machines.link_conditions().record_passage(from, to, delivery_state, sim.elapsed());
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
                Fault::Interleave { .. } => machine.threads.set_order_seed(self.state.thread_order_seed(host)),
                Fault::Skew { .. } => self.state.set_clock(host, &machine.clock, sim.elapsed()),
                Fault::Disk { .. } => machine.disk.set_fault(self.state.disk_faults(host)),
                // Link faults were applied above. Faults that stop processes act only once, when they begin.
                _ => {}
            }
        }
    }

    /// Records the effects that the fault had while it was active.
    fn record_impact(&mut self, fault: &ActiveFault) {
        let machines = fault.hosts.iter().filter_map(|host| self.machines.machine(host));
        let (label, count) = match fault.fault {
            Fault::Interleave { .. } => {
                ("threads held up", machines.map(|machine| machine.threads.take_stalls()).sum())
            }
            Fault::Disk { trouble, .. } => {
                (impact::disk_fault_label(trouble), machines.map(|machine| machine.disk.take_faulted_op_count()).sum())
            }
            _ => {
                let Some(label) = impact::message_fault_label(&fault.fault) else { return };
                (label, fault.affected_message_count(self.machines.link_conditions()))
            }
        };
        self.impacts.add_count(fault.id, label, count);
    }
}
