//! The settings in which the variants of `ping-pong` differ, and the start of a node.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::middleware::from_fn;
use rand::RngExt;

use super::consumer::Consumer;
use super::message::{Reply, Request};
use super::producer::Producer;
use super::{PING_COUNT_LABEL, PingPongNode, api};
use crate::membership::Membership;
use crate::net::peers::Peers;
use crate::node::lifecycle::StartReason;
use crate::node::{Node, NodeFuture, spawn};
use crate::servers::serve;

/// Selects which components persist their counts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Durability {
    pub(super) persist_producer: bool,
    pub(super) persist_consumer: bool,
}

pub(super) fn start(mut node: Node, durability: Durability) -> NodeFuture {
    Box::pin(async move {
        let seed_node = node.lifecycle.founders().members.first().expect("a cluster has a member").clone();
        let (members, events) = Membership::new(node.id.clone(), node.rng.random(), seed_node);
        let members = members.among_members(node.lifecycle.clone());
        let pinger = PingPongNode {
            node_id: node.id.clone(),
            producer: Producer::open(&node.disk, durability.persist_producer)?,
            consumer: Consumer::open(&node.disk, durability.persist_consumer)?.reporting_to(node.state_log()),
            members,
            peers: Peers::new(&node),
            monitor: node.board.clone(),
            lifecycle: node.lifecycle.clone(),
            is_catching_up: Arc::default(),
        };

        node.board.check_recovered(&node.id, PING_COUNT_LABEL, |_| Some((pinger.producer.count(), 0)));
        // A starting consumer needs the count of every producer, including the local producer.
        pinger.consumer.record_count_in(pinger.producer.place(), &pinger.node_id, pinger.producer.count()).await?;

        let to_heartbeat = |reply| if let Reply::Beat(heartbeat) = reply { Some(heartbeat) } else { None };
        spawn(pinger.members.clone().run_heartbeats_over(pinger.peers.clone(), Request::Beat, to_heartbeat));
        spawn(pinger.clone().handle_membership_events(events));

        take_part_in_operations(&pinger);

        let router = api::router(pinger.clone()).layer(from_fn(api::outlive_client));
        serve(&node, router, async move |from, request| pinger.handle_request(from, request).await).await
    })
}

fn take_part_in_operations(pinger: &PingPongNode) {
    let lifecycle = &pinger.lifecycle;
    if lifecycle.start_reason() != StartReason::Ordinary {
        let pinger = pinger.clone();
        pinger.is_catching_up.store(true, Ordering::Relaxed);
        lifecycle.ready_after(async move {
            pinger.catch_up(&pinger.lifecycle.members()).await;
            pinger.is_catching_up.store(false, Ordering::Relaxed);
        });
    }

    let pinger = pinger.clone();
    lifecycle.on_members(async move |list| pinger.follow_members(list).await);
}
