//! Runs the user's command on a node of a run that has stopped.
//!
//! The simulation is not stepped again, so no client, check, fault or restart happens. The programs must still serve
//! the command, so they keep running under these rules, which change as little of their state as possible:
//!
//! - Every other node is frozen, together with the packets that it has in flight.
//! - A frozen node resumes when it is sent a request, or any data from a node of the same service.
//! - All nodes resume once the command has waited for [`MAX_FROZEN_WAIT`], because it may depend on a frozen node.
//! - Simulated time is paused while the command only waits for input. Otherwise it advances at most as fast as real
//!   time.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::recording::{format_timestamp, log_capture};
use netsplit_processes::{Cluster, ConsoleState, Engine, Error, FileLayer, Packet, PacketKind, Program};

use super::engine::{ProgramNode, Programs, ProgramsState};
use super::slowdown::SlowdownMonitor;
use crate::config_types::ProgramConfig;
use crate::config_types::application::database_client;
use crate::simulate::debug::DebugError;

/// The simulated time for which the command can wait without input or output before all nodes resume.
const MAX_FROZEN_WAIT: Duration = Duration::from_secs(1);

/// The nodes that are frozen during a session. There are none at any other time.
#[derive(Default)]
pub(super) struct FrozenNodes {
    addresses: BTreeSet<Ipv4Addr>,
    /// The packets that running nodes have sent since the last step.
    contacts: Vec<Contact>,
}

struct Contact {
    from: Ipv4Addr,
    to: Ipv4Addr,
    /// Whether the sender opened the connection.
    is_request: bool,
}

impl FrozenNodes {
    /// Returns whether the node at `address` is frozen.
    pub(super) fn contains(&self, address: Ipv4Addr) -> bool {
        self.addresses.contains(&address)
    }

    /// Records a packet, which may make its receiver resume.
    pub(super) fn record_packet(&mut self, packet: &Packet<'_>) {
        let (from, to) = (*packet.from.ip(), *packet.to.ip());
        if !self.addresses.is_empty()
            && !self.contains(from)
            && (packet.kind == PacketKind::Open || !packet.bytes.is_empty())
        {
            self.contacts.push(Contact { from, to, is_request: packet.kind != PacketKind::Segment { dialled: false } });
        }
    }
}

impl Programs {
    /// Returns the host directories that store the files of the node at `node_index`.
    pub(crate) fn file_layers(&self, node_index: usize) -> Vec<FileLayer> {
        let ProgramsState { engine, nodes, .. } = &*self.0.borrow();
        match engine {
            Cluster::Virtual(engine) => engine.file_layers(nodes[node_index].id),
            Cluster::Real(_) => {
                vec![FileLayer { name: "node".into(), host_dir: engine.node_dir(nodes[node_index].id).into() }]
            }
        }
    }

    /// Runs `argv`, or a shell if `argv` is empty, on `node`. Returns the exit code as a shell would report it.
    pub(crate) fn run_session(&self, case: &Case, node: &str, argv: &[String]) -> Result<u8, DebugError> {
        let node_index = self.find_node_index(node);
        let node_index = node_index.ok_or_else(|| DebugError::Usage(format!("{node} does not run a real program")))?;
        let (id, mut now) = {
            let state = &mut *self.0.borrow_mut();
            state.start_session(case, node_index, argv)?;
            (state.nodes[node_index].id, state.engine.now())
        };
        let (tick, mut waited) = (case.tick(), Duration::ZERO);
        loop {
            log_capture::set_time_between_steps(now);
            self.advance_to(now).map_err(DebugError::Failed)?;
            let state = &mut *self.0.borrow_mut();
            // Time is slow on purpose, so it must not be reported.
            state.pace_monitor = SlowdownMonitor::new();
            state.resume_needed_nodes(case, waited >= MAX_FROZEN_WAIT);
            let console_state = state.session_engine()?.relay_console(id, tick);
            match console_state.map_err(|error| DebugError::Failed(error.to_string()))? {
                ConsoleState::Exited(status) => {
                    return Ok(u8::try_from(if status < 0 { 128 - status } else { status }).unwrap_or(u8::MAX));
                }
                ConsoleState::Active | ConsoleState::NeedsInput => waited = Duration::ZERO,
                ConsoleState::NeedsInputOrTime => now += tick,
                ConsoleState::NeedsTime => (now, waited) = (now + tick, waited + tick),
            }
        }
    }
}

impl ProgramsState {
    fn session_engine(&mut self) -> Result<&mut Engine, DebugError> {
        match &mut self.engine {
            Cluster::Virtual(engine) => Ok(engine),
            Cluster::Real(_) => Err(DebugError::Usage("a command cannot join a real-time run".into())),
        }
    }

    /// Starts the command, and freezes the other nodes.
    fn start_session(&mut self, case: &Case, node_index: usize, argv: &[String]) -> Result<(), DebugError> {
        let ProgramNode { id, is_preparing, start_count, .. } = self.nodes[node_index];
        let name = self.nodes[node_index].name.clone();
        if is_preparing || !self.session_engine()?.is_running(id) {
            let state = if start_count == 0 || is_preparing { "has not started yet" } else { "is down" };
            return Err(DebugError::Usage(format!(
                "{name} {state} at {}; choose another time or node, or use --out DIR to get its files",
                format_timestamp(self.engine.now())
            )));
        }
        let program = self.session_program(case, node_index, argv);
        self.session_engine()?.open_console(id, &program).map_err(|error| match error {
            Error::NotStarted { program, error } => DebugError::Usage(format!(
                "cannot run `{program}` on {name}: {error}; install the program on this machine, or pass its full path"
            )),
            error => DebugError::Failed(error.to_string()),
        })?;
        for node in self.nodes.iter().filter(|node| node.id != id && !node.machine.is_paused) {
            self.engine.pause(node.id);
            self.links.frozen_nodes.addresses.insert(node.address);
        }
        // A fault may have paused the node, which would pause the command too.
        self.engine.resume(id);
        Ok(())
    }

    fn session_program(&mut self, case: &Case, node_index: usize, argv: &[String]) -> Program {
        let node = &self.nodes[node_index];
        let bash = node.program.with_command("bash", ["--norc"]).env("PS1", r"\h:\w\$ ");
        let program = match argv.split_first() {
            Some((path, arguments)) => node.program.with_command(path, arguments),
            None if self.engine.find_program(node.id, &bash).is_some() => bash,
            None => node.program.with_command("/bin/sh", [""; 0]),
        };
        let program = std::env::var_os("TERM").into_iter().fold(program, |program, term| program.env("TERM", term));
        let variables =
            case.program_config().map(|cluster| database_client::variables(cluster, &case.nodes, &node.name));
        let mut defaults = variables.unwrap_or_default();
        defaults.retain(|(name, _)| program.variable(name).is_none());
        defaults.into_iter().fold(program, |program, (name, value)| program.env(name, value))
    }

    /// Resumes the frozen nodes that have been contacted, or all nodes. Clients and checks always stay frozen.
    fn resume_needed_nodes(&mut self, case: &Case, resumes_all: bool) {
        let contacts = std::mem::take(&mut self.links.frozen_nodes.contacts);
        let node_at = |address| self.transport.node_at(address);
        let service_of = |name: &str| case.program_config()?.service_name_of(name);
        let hosts = case.cluster().hosts();
        for node in self.nodes.iter().filter(|node| hosts.contains(&node.name)) {
            let needs_node = |contact: &Contact| {
                let is_peer = node_at(contact.from)
                    .is_some_and(|sender| service_of(&self.nodes[sender.0].name) == service_of(&node.name));
                node_at(contact.to) == Some(node.id) && (contact.is_request || is_peer)
            };
            if (resumes_all || contacts.iter().any(needs_node))
                && self.links.frozen_nodes.addresses.remove(&node.address)
            {
                self.engine.resume(node.id);
            }
        }
    }
}
