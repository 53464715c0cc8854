//! Starts a node: recovers its replica, and connects the register to its peers and to the HTTP API.

use netsplit_runtime::system::parameters::Parameters;

use super::coordinator::Coordinator;
use super::envelope::Envelope;
use super::hints::HintStore;
use super::message::Request;
use super::parameters;
use super::quorums::QuorumRule;
use super::register::Register;
use super::replica::{self, Replica};
use super::server::Server;
use super::transfer::Transfer;
use super::variant::VariantConfig;
use super::version::VersionGenerator;
use super::view::{DurableView, View};
use crate::node::fail_stop::FailStop;
use crate::node::{Node, NodeFuture, spawn};
use crate::servers::serve;
use crate::shortener::api;

/// Starts a node with these parameters. The defaults are the ABD algorithm as published.
pub(super) fn start(node: Node, parameters: Parameters) -> NodeFuture {
    start_altered(node, parameters, |_| ())
}

/// Like [`start`], but `alter` introduces a bug that no parameter can express.
pub(super) fn start_altered(node: Node, parameters: Parameters, alter: impl FnOnce(&mut VariantConfig)) -> NodeFuture {
    let region_sizes = parameters::region_sizes(parameters, node.lifecycle.founders().members.len());
    let mut variant = VariantConfig::new(parameters, &region_sizes);
    alter(&mut variant);

    Box::pin(async move {
        let version_generator = VersionGenerator::begin_incarnation(&node, variant.version_source).await?;
        if let (QuorumRule::Any(read_size), QuorumRule::Any(write_size)) = (variant.read_quorum, variant.write_quorum) {
            node.board.report_quorum_sizes(read_size, write_size);
        }

        let fail_stop = FailStop::new();
        let state_log = node.state_log();
        let replica = Replica::open(&node.disk, variant.sync_before_ack, fail_stop.clone())?
            .with_state_log(state_log, variant.version_source);
        match variant.sync_interval {
            Some(interval) => spawn(replica.clone().sync_periodically(interval)),
            None => node.board.check_recovered(&node.id, replica::LINK_VERSION_LABEL, |code| replica.rank(code)),
        }

        let view = DurableView::open(&node.disk)?;
        view.merge(&View::of_member(node.lifecycle.member()))?;
        view.merge(&View::of_list(&node.lifecycle.members()))?;
        let server = Server::new(replica.clone(), view);

        let uses_hints = variant.hinted_handoff.is_some();
        let hints = if uses_hints { Some(HintStore::open(&node, &replica, fail_stop.clone())?) } else { None };
        let coordinator = Coordinator::new(&node, server.clone(), hints.clone(), variant, &region_sizes);
        if let Some(policy) = variant.hinted_handoff {
            coordinator.start_handoff(policy);
        }
        if uses_hints && version_generator.has_restarted() {
            coordinator.announce_restart();
        }

        Transfer { node: node.clone(), server: server.clone(), coordinator: coordinator.clone(), variant }.start();

        let links = Register { coordinator, version_generator, variant };
        let peers = node.peers.clone();
        let handler = async move |_, request: Envelope<Request>| {
            if let (Request::Restarted, Some(hints)) = (&request.message, &hints) {
                hints.resend_all(&peers, &replica);
            }
            server.handle(request).await
        };
        fail_stop.run_until_disk_failure(serve(&node, api::router(links), handler)).await
    })
}
