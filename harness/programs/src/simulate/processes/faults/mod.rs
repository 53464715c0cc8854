//! Applies the faults that act on individual connections, requests and processes of real programs.
//!
//! | Module | Purpose |
//! |---|---|
//! | `connections` | Resets connections, or silently drops their packets |
//! | `calls` | Fails one request or response |
//! | `requests` | Finds the requests in a connection's bytes |
//! | `responses` | Tracks whether the server has responded to all requests |
//! | `error_responses` | Builds the errors that servers and proxies send |
//! | `call_counts` | Counts the kinds of calls in a run |
//! | `request_names` | Names HTTP, Redis and SQL requests |
//! | `processes` | Stops programs gracefully, and kills child processes |
//! | `commands` | Runs the fault commands of the config |
//! | `addresses` | Makes host name lookups fail, and gives nodes new addresses |

mod addresses;
mod call_counts;
mod calls;
mod commands;
mod connections;
mod error_responses;
mod processes;
mod request_names;
mod requests;
mod responses;

use std::collections::BTreeMap;
use std::net::SocketAddrV4;

use netsplit_core::plan::{CLIENTS, Plan};
use netsplit_nemesis::inject::ProgramFaultEvent;
use netsplit_nemesis::{Fault, Step};
use netsplit_processes::{Event, OpenConnection};

use super::engine::{Programs, ProgramsState};
use crate::config_types::application::calls::ObservedCall;
use crate::config_types::application::command::UserCommand;
use crate::config_types::{Mounts, ProgramCluster, ProgramConfig};
use crate::exec::COMMAND_HOST;
use crate::simulate::run::Purpose;

/// The state of the faults that this module applies. The maps of active faults are keyed by step ID.
#[derive(Default)]
pub(super) struct ProgramFaults {
    /// The config, which defines stop signals, versions and fault commands.
    cluster: Option<ProgramCluster>,
    /// The directory of the config file, as the nodes see it.
    project_dir: String,
    /// The results that the injector has not collected yet.
    events: Vec<ProgramFaultEvent>,
    connections: BTreeMap<u32, connections::ConnectionFault>,
    calls: calls::CallFaults,
    processes: processes::ProcessFaults,
    commands: commands::CommandFaults,
    addresses: addresses::AddressFaults,
}

impl ProgramFaults {
    /// Creates the state for a run of `plan`, with no active faults.
    pub(super) fn new(plan: &Plan, mounts: &Mounts, purpose: Purpose) -> ProgramFaults {
        let project_dir = plan.program_config().map(|cluster| mounts.path_in_node(cluster.config_dir()));
        ProgramFaults {
            cluster: plan.program_config().cloned(),
            project_dir: project_dir.unwrap_or_default().display().to_string(),
            calls: calls::CallFaults::new(plan, purpose),
            ..ProgramFaults::default()
        }
    }

    /// Returns the calls of the main phase, which only a probe counts.
    pub(super) fn take_counted_calls(&mut self, plan: &Plan) -> Vec<ObservedCall> {
        self.calls.counts.take().map_or_default(|counts| counts.into_calls(plan))
    }

    /// Replaces the placeholder `{here}` with the project directory.
    fn expand(&self, text: &str) -> String {
        text.replace("{here}", &self.project_dir)
    }

    /// Returns the words of a command from the config, with `{here}` replaced.
    fn expand_command(&self, command: &UserCommand) -> Vec<String> {
        command.argv().iter().map(|word| self.expand(word)).collect()
    }

    /// Counts one effect of a step.
    fn count_effect(&mut self, step_id: u32, label: &'static str) {
        self.events.push(ProgramFaultEvent::Effect { step_id, label });
    }

    /// Makes the injector kill the processes on `host` and restart them after the step.
    fn take_down(&mut self, step_id: u32, host: &str) {
        self.events.push(ProgramFaultEvent::Down { step_id, host: host.to_owned() });
    }
}

impl Programs {
    /// Starts the fault of `step` on the nodes called `hosts`.
    pub(crate) fn begin_fault(&self, step: &Step, hosts: &[String]) {
        let state = &mut *self.0.borrow_mut();
        let targets = state.node_indexes(|name| hosts.iter().any(|host| host == name));
        let named_peers = step.fault.peers();
        let peers = state.node_indexes(|name| named_peers.is_empty() || named_peers.iter().any(|peer| peer == name));
        let link = NodeSets { targets, peers };
        match &step.fault {
            Fault::Reset { connection, .. } => state.begin_connection_fault(step.id, link, *connection, false),
            Fault::BlackHole { connection, .. } => state.begin_connection_fault(step.id, link, *connection, true),
            Fault::Call { request, nth, on, effect, .. } => {
                state.faults.calls.begin(step.id, link, request, *nth, (*on, *effect));
            }
            Fault::Stop { grace_ms, version, new_address, .. } => {
                let restart = processes::Restart { version: version.clone(), has_new_address: *new_address };
                link.targets.iter().for_each(|&node_index| state.begin_stop(step.id, node_index, *grace_ms, &restart));
            }
            Fault::KillChild { child, .. } => {
                link.targets.iter().for_each(|&node_index| state.kill_child(step.id, node_index, *child));
            }
            Fault::Exec { command, .. } => state.faults.begin_command(step.id, hosts, command),
            Fault::Dns { .. } => state.begin_dns_failure(step.id, link.targets),
            // The injector applies these faults.
            _ => {}
        }
    }

    /// Ends the fault of a step.
    pub(crate) fn end_fault(&self, step_id: u32) {
        let state = &mut *self.0.borrow_mut();
        state.end_connection_fault(step_id);
        state.end_call_fault(step_id);
        state.end_stop(step_id);
        state.end_dns_failure(step_id);
        state.faults.end_command(step_id);
    }

    /// Advances the active faults, and returns their results since the previous call.
    pub(crate) fn poll_faults(&self) -> Vec<ProgramFaultEvent> {
        let state = &mut *self.0.borrow_mut();
        state.poll_connection_faults();
        state.poll_call_faults();
        state.poll_stops();
        state.faults.poll_commands();
        std::mem::take(&mut state.faults.events)
    }
}

/// The nodes at the two ends of the connections that a fault can affect, as node indexes.
struct NodeSets {
    targets: Vec<usize>,
    peers: Vec<usize>,
}

impl NodeSets {
    /// Returns whether the first node is a target and the second node is a peer.
    fn contains(&self, target_index: usize, peer_index: usize) -> bool {
        self.targets.contains(&target_index) && self.peers.contains(&peer_index)
    }
}

impl ProgramsState {
    /// Passes an event of a program through the active faults. Returns `None` if a fault has consumed the event.
    pub(super) fn filter_event(&mut self, event: Event) -> Option<Event> {
        let is_consumed = match &event {
            Event::Sent { end, bytes } => self.intercept_call(*end, bytes),
            Event::Exited { node, status } => self.intercept_exit(node.0, *status),
            Event::Dials { .. } => return self.route_dial(event),
            _ => false,
        };
        (!is_consumed).then_some(event)
    }

    /// Returns the indexes of the nodes whose names match `is_selected`.
    fn node_indexes(&self, is_selected: impl Fn(&str) -> bool) -> Vec<usize> {
        let nodes = self.nodes.iter().enumerate();
        nodes.filter(|(_, node)| is_node(&node.name) && is_selected(&node.name)).map(|(index, _)| index).collect()
    }

    /// Returns the index of the node that has the socket address `address`.
    fn node_at(&self, address: SocketAddrV4) -> Option<usize> {
        self.transport.node_at(*address.ip()).map(|node| node.0).filter(|index| is_node(&self.nodes[*index].name))
    }

    /// Returns the indexes of a connection's caller and server, if both are nodes.
    fn nodes_of(&self, connection: &OpenConnection) -> Option<(usize, usize)> {
        self.node_at(connection.caller_address).zip(self.node_at(connection.server_address))
    }
}

/// Returns whether a host belongs to the system under test. The other hosts run client programs and commands.
pub(super) fn is_node(host: &str) -> bool {
    ![CLIENTS, COMMAND_HOST].contains(&host)
}
