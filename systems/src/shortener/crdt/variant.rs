//! The settings in which the variants of `crdt` differ, and the start of a node.

use futures::future::try_join;

use super::store::Store;
use super::{CrdtLinks, gossip};
use crate::net::http;
use crate::node::{Node, NodeFuture, spawn};
use crate::shortener::api;

/// How a node combines a link from a peer with its local state.
#[derive(Clone, Copy, Debug)]
pub(super) enum MergeStrategy {
    /// Merges the peer's state with the local state.
    Merge,
    /// Overwrites the local state with the peer's state.
    Replace,
    /// Merges the states, but adds up their redirect counts.
    AddCounts,
    /// Keeps all targets of both states, including removed targets.
    KeepRemoved,
}

/// The settings that distinguish the variants.
#[derive(Clone, Copy, Debug)]
pub(super) struct VariantConfig {
    pub(super) merge_strategy: MergeStrategy,
    /// Whether a change is synced to disk before it is acknowledged.
    pub(super) sync_before_ack: bool,
    /// Whether a restored node avoids the incarnations that followed its backup.
    pub(super) skips_lost_incarnations: bool,
}

pub(super) const CORRECT_CONFIG: VariantConfig =
    VariantConfig { merge_strategy: MergeStrategy::Merge, sync_before_ack: true, skips_lost_incarnations: true };

pub(super) fn start(node: Node, config: VariantConfig) -> NodeFuture {
    Box::pin(async move {
        let store = Store::open(&node, config)?;
        let router = api::router(CrdtLinks { store: store.clone() });
        spawn(store.clone().compact_on_request());
        try_join(gossip::run(&node, store), http::serve(&node.net, router)).await.map(|_| ())
    })
}
