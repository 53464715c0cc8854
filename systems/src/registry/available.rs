//! An always-available registry built on a roster. Each node responds from its local view, and a name conflict is
//! resolved when the two holders' nodes see each other.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::try_join;

use super::{NameRegistry, RegistrationOutcome, api};
use crate::membership::HEARTBEAT_TIMEOUT;
use crate::membership::roster::{DeadNodePolicy, Roster, RosterRequest, RosterResponse};
use crate::net::call::Unavailable;
use crate::net::http;
use crate::net::peers;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeFuture, spawn};
use crate::system::bugs::{Flaw, Trigger, source_file};
use crate::system::description::SystemDescription;
use crate::system::{Offer, System, claims, fixed_in};

/// The available registry. Each name has a single holder soon after the network heals.
pub const REGISTRY: System = System {
    name: "registry",
    about: "global process registry that stays available and resolves name conflicts after a partition heals",
    gives_up: "unique names: each side of a partition can register the same name",
    source: "Erlang/OTP, global: registration with conflict resolution; Gilbert & Lynch 2002",
    offers: &[Offer::Names],
    redis: None,
    leads: false,
    claims: claims::EVENTUAL,
    story: SystemDescription {
        mechanism: "A node registers a name for a local process if it knows of no other holder, and then broadcasts \
                    the registration. When two holders discover each other, the holder on the node whose name sorts \
                    first keeps the name. The other holder is stopped.",
        failures: &[fixed_in(
            "registry-raft",
            &["two-holders"],
            "Register names through consensus, so that a majority agrees on each holder.",
            "The minority side of a partition cannot register or call names. A name stays reserved while its \
             node is down.",
        )],
    },
    start: |node| start(node, ConflictPolicy::Resolved),
};

/// A buggy variant that never resolves name conflicts.
pub const REGISTRY_UNRESOLVED: System = System {
    name: "registry-unresolved",
    about: "`registry` without conflict resolution: two processes with the same name both keep it",
    gives_up: "convergence: a name conflict is never resolved",
    claims: claims::WEAKENED_EVENTUAL,
    story: SystemDescription {
        mechanism: "A node registers a name for a local process if it knows of no other holder, and then broadcasts \
                    the registration. Nodes never check for conflicting registrations.",
        failures: &[fixed_in(
            "registry",
            &["divergence"],
            "Check for conflicts whenever a node connects or broadcasts its names, and stop all holders but \
             one.",
            "The stopped processes lose their state.",
        )],
    },
    start: |node| start(node, ConflictPolicy::Ignored),
    ..REGISTRY
};

pub(crate) const REGISTRY_UNRESOLVED_FLAW: Flaw = Flaw::bug(
    &REGISTRY_UNRESOLVED,
    "registry",
    "name conflicts are never resolved",
    source_file!("registry/available.rs"),
    &[Trigger::new("names", "partition", &["divergence"])],
);

/// The policy for two processes that hold the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ConflictPolicy {
    /// The holder on the node whose name sorts first keeps the name, and the other holder is stopped.
    Resolved,
    /// Both holders keep the name.
    Ignored,
}

/// A node's local processes, keyed by registered name.
type LocalProcesses = BTreeMap<String, String>;

/// A handle to one node's registry. Clones share the same state.
#[derive(Clone, Debug)]
struct Registry {
    roster: Roster<LocalProcesses>,
    state_log: StateLog,
}

impl Registry {
    /// Returns the node and process that hold `name` in this node's view. A local process takes precedence, followed by
    /// the node whose name sorts first.
    fn find_holder(&self, name: &str) -> Option<(Arc<str>, String)> {
        if let Some(local_process) = self.roster.with_local(|local_process| local_process.get(name).cloned()) {
            return Some((self.roster.node_id.clone(), local_process));
        }
        let lookup_on_peer =
            |(node, mut peer_processes): (Arc<str>, LocalProcesses)| Some((node, peer_processes.remove(name)?));
        self.roster.visible_peer_states().into_iter().find_map(lookup_on_peer)
    }

    /// Stops each local process whose name is also held on a node that sorts before this node. The check repeats
    /// whenever the roster changes.
    async fn resolve_conflicts(self) {
        let mut roster_changes = self.roster.subscribe();
        loop {
            roster_changes.changed().await;
            let earlier_peers =
                self.roster.visible_peer_states().into_iter().filter(|(node, _)| *node < self.roster.node_id);
            let names_held_by_peers: Vec<String> =
                earlier_peers.flat_map(|(_, peer_state)| peer_state.into_keys()).collect();
            let lost_names: Vec<String> = self
                .roster
                .with_local(|local| names_held_by_peers.into_iter().filter(|name| local.contains_key(name)).collect());
            if !lost_names.is_empty() {
                tracing::info!("stops local processes that lost a name conflict");
                self.roster.update_local(|local| local.retain(|name, _| !lost_names.contains(name)));
                for name in &lost_names {
                    self.state_log.record_value(name, None);
                }
            }
        }
    }
}

impl NameRegistry for Registry {
    async fn register(&self, name: &str, process: &str) -> Result<RegistrationOutcome, Unavailable> {
        if let Some((_, holder)) = self.find_holder(name) {
            return Ok(RegistrationOutcome::AlreadyHeld(holder));
        }

        let peers: Vec<Arc<str>> = self.roster.visible_peer_states().into_iter().map(|(peer, _)| peer).collect();
        let view = if peers.is_empty() { "no other node".to_owned() } else { peers.join(", ") };
        let decision = format!("saw the registrations of {view}, found no holder, and gave the name to \"{process}\"");
        self.state_log.report_decision(Some(name), decision);
        self.roster.update_local(|local| local.insert(name.to_owned(), process.to_owned()));
        self.state_log.record_value(name, Some(process.to_owned()));
        Ok(RegistrationOutcome::Granted)
    }

    async fn call(&self, name: &str) -> Result<Option<String>, Unavailable> {
        let Some((node, process)) = self.find_holder(name) else { return Ok(None) };
        if node == self.roster.node_id {
            return Ok(Some(process));
        }
        match self
            .roster
            .peers
            .request(&node, RosterRequest::Call(name.to_owned()), HEARTBEAT_TIMEOUT * self.roster.peers.timeout_scale())
            .await
        {
            Ok(RosterResponse::Called(Some(process))) => Ok(Some(process)),
            response => Err(Unavailable::NoEffect(format!("{process} at {node} can't be called: {response:?}"))),
        }
    }
}

fn start(node: Node, conflict_policy: ConflictPolicy) -> NodeFuture {
    Box::pin(async move {
        let state_log = node.state_log();
        let registry = Registry { roster: Roster::start(&node, DeadNodePolicy::Remove).await?, state_log };
        // Deliberate bug in `registry-unresolved`.
        if conflict_policy == ConflictPolicy::Resolved {
            spawn(registry.clone().resolve_conflicts());
        }
        let handler_registry = registry.clone();
        let handler = move |sender: Arc<str>, request: RosterRequest<LocalProcesses>| {
            let response = match request {
                RosterRequest::Call(name) => {
                    RosterResponse::Called(handler_registry.roster.with_local(|local| local.get(&name).cloned()))
                }
                request => handler_registry.roster.handle_request(sender, request),
            };
            async move { response }
        };
        try_join(peers::serve(&node, handler), http::serve(&node.net, api::router(registry))).await.map(|_| ())
    })
}
