//! The hosts of a run in which some hosts run real programs. The other hosts behave as in a simulated run.

use std::time::Duration;

use netsplit_core::simulate::RunState;
use netsplit_nemesis::Step;
use netsplit_nemesis::inject::{Machine, Machines, ProgramFaultEvent};
use netsplit_runtime::net::conditions::LinkConditions;
use netsplit_runtime::node::REDIS_HOST;
use turmoil::Sim;

use super::leader::LeaderTracker;
use super::processes::Programs;
use crate::config_types::ProgramConfig;

/// Passes each fault to the host's program if it has one, and otherwise to its simulated machine.
#[derive(Clone)]
pub(super) struct ProgramHosts {
    pub(super) state: RunState,
    /// This is `None` if a replay inspects a run that has only Rust nodes.
    pub(super) programs: Option<Programs>,
    pub(super) leader_tracker: LeaderTracker,
}

impl ProgramHosts {
    /// Registers every host with the simulation.
    pub(super) fn start(&self, sim: &mut Sim<'_>) {
        let RunState { case, hosts, .. } = &self.state;

        if case.system.redis.is_some() && !self.try_start_program(sim, REDIS_HOST) {
            hosts.start_redis(sim, case);
        }
        if let Some(protocol) = case.node_kind().message_protocol() {
            protocol.start_services(sim, case.seed, &|name| hosts.net(name));
        }
        for name in &case.nodes {
            if !self.try_start_program(sim, name) {
                hosts.start_node(sim, case, name);
            }
        }
    }

    /// Returns `false` if the host does not run a real program.
    fn try_start_program(&self, sim: &mut Sim<'_>, host: &str) -> bool {
        let Some((programs, node_index)) = self.find_program(host) else { return false };
        let programs = programs.clone();
        let net = self.state.hosts.net(host);
        let start_reason = self.state.hosts.start_reason_of(host);

        self.state.hosts.start_process(sim, host, move || {
            programs.set_start_reason(node_index, start_reason());
            Box::pin(programs.clone().run_node(node_index, net.clone()))
        });
        true
    }

    /// Returns the programs, unless the connections between the nodes belong to simulated kernels, as those from Rust nodes
    /// to a real Redis do.
    fn connection_owner(&self) -> Option<&Programs> {
        self.programs.as_ref().filter(|_| self.state.case.program_config().is_some())
    }

    /// Returns the programs and the node index of `host`, if the host runs a real program.
    fn find_program(&self, host: &str) -> Option<(&Programs, usize)> {
        let programs = self.programs.as_ref()?;
        Some((programs, programs.find_node_index(host)?))
    }
}

impl Machines for ProgramHosts {
    fn machine(&self, host: &str) -> Option<&Machine> {
        self.state.hosts.machine(host)
    }

    fn link_conditions(&self) -> &LinkConditions {
        self.state.hosts.link_conditions()
    }

    fn leader(&self) -> Option<String> {
        let RunState { case, hosts, progress, .. } = &self.state;
        if !case.settings().infers_leader {
            hosts.leader()
        } else if case.system.leads {
            self.leader_tracker.likely_leader()
        } else {
            progress.last_writer()
        }
    }

    fn crashed(&mut self, host: &str) {
        match self.find_program(host) {
            Some((programs, node_index)) => programs.kill(node_index),
            None => self.state.hosts.crashed(host),
        }
    }

    fn lost_power(&mut self, host: &str, torn_permille: u16) -> u64 {
        match self.find_program(host) {
            Some((programs, node_index)) => programs.lose_power(node_index, torn_permille),
            None => self.state.hosts.lost_power(host, torn_permille),
        }
    }

    fn forgot(&mut self, host: &str) -> u64 {
        match self.find_program(host) {
            Some((programs, node_index)) => programs.wipe_disk(node_index),
            None => self.state.hosts.forgot(host),
        }
    }

    fn back_up(&mut self, host: &str) {
        match self.find_program(host) {
            Some((programs, node_index)) => programs.back_up_disk(node_index),
            None => self.state.hosts.back_up(host),
        }
    }

    fn restore(&mut self, host: &str) {
        match self.find_program(host) {
            Some((programs, node_index)) => programs.restore_disk(node_index),
            None => self.state.hosts.restore(host),
        }
    }

    fn flip_bit(&mut self, host: &str, at_permille: u16, bit: u8) -> bool {
        match self.find_program(host) {
            Some((programs, node_index)) => programs.flip_bit(node_index, at_permille, bit),
            None => self.state.hosts.flip_bit(host, at_permille, bit),
        }
    }

    fn widened(&mut self, from: &str, to: &str, delay: Duration) {
        if let Some(programs) = &self.programs {
            programs.flush_throttled_link(from, to, delay);
        }
    }

    fn begin_program_fault(&mut self, step: &Step, hosts: &[String]) {
        match self.connection_owner() {
            Some(programs) => programs.begin_fault(step, hosts),
            None => self.state.hosts.begin_program_fault(step, hosts),
        }
    }

    fn end_program_fault(&mut self, step_id: u32) {
        match self.connection_owner() {
            Some(programs) => programs.end_fault(step_id),
            None => self.state.hosts.end_program_fault(step_id),
        }
    }

    fn is_shutting_down(&self, step_id: u32) -> bool {
        match self.connection_owner() {
            Some(programs) => programs.is_shutting_down(step_id),
            None => self.state.hosts.is_shutting_down(step_id),
        }
    }

    fn poll_program_faults(&mut self) -> Vec<ProgramFaultEvent> {
        match self.connection_owner() {
            Some(programs) => programs.poll_faults(),
            None => self.state.hosts.poll_program_faults(),
        }
    }
}
