//! The `crdt` system. Every node stores a replica of all links, serves requests from it, and shares changes
//! asynchronously. Replicas that have seen the same changes are equal, regardless of the order of the changes.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`clock`] | Hybrid logical clocks, which decide which concurrent write wins |
//! | [`version`] | Change IDs (dots) and version vectors |
//! | [`counter`], [`link`] | The replicated data types |
//! | [`replica`], [`store`] | A node's replica and its persistence |
//! | [`gossip`] | Anti-entropy between replicas |
//! | [`weakened`] | Buggy variants |
//!
//! Source: Shapiro, Preguiça, Baquero and Zawirski, "Conflict-free Replicated Data Types" (SSS 2011).
//!
//! This module does not use the `crdts` crate. That crate keeps deferred operations in hash maps with struct keys,
//! which cannot be serialized as JSON and have a nondeterministic order.

mod clock;
mod counter;
mod gossip;
#[cfg(test)]
mod laws;
mod link;
mod replica;
mod store;
mod version;
pub mod weakened;

use async_trait::async_trait;
use futures::future::try_join;

use super::{Links, Target, Unavailable, WriteResult, api};
use crate::net::http;
use crate::node::{Node, NodeFuture};
use crate::system::description::{Failure, SystemDescription};
use crate::system::{Claim, Level, MINIMUM, Offer, System};
use store::Store;

/// The CRDT-based link shortener. Every live node serves requests, and all nodes eventually converge.
pub const CRDT: System = System {
    name: "crdt",
    about: "link shortener on conflict-free replicated data types (CRDTs), synchronized by gossip",
    gives_up: "fresh reads and unique aliases: concurrent claims all succeed, and the losers are kept as siblings",
    source: "Shapiro et al., Conflict-free Replicated Data Types (SSS 2011); Kulkarni et al., HLC (OPODIS 2014)",
    offers: &[Offer::Links, Offer::Retarget, Offer::Claim, Offer::Siblings, Offer::Delete, Offer::Count],
    redis: None,
    leads: false,
    claims: &[Claim { level: Level::Eventual, under: MINIMUM, weakened: false }],
    story: SystemDescription {
        mechanism: "Every node stores all links and serves requests from its local replica. A node syncs each change \
                    to disk before acknowledging it, and pulls missing changes from its peers (anti-entropy). Merging \
                    gives the same result in any order. Among concurrent updates, the highest hybrid logical clock \
                    timestamp wins, and the other updates are kept as siblings.",
        failures: &[Failure {
            anomalies: &["stale-read", "non-linearizable"],
            steps: &[
                "One node applies a write to its local replica and acknowledges it.",
                "[if partition] Another node has not yet pulled the write, or is partitioned. It returns the old URL. \
                 [else] Another node has not yet pulled the write. It returns the old URL.",
            ],
            remedy: "Use a majority quorum for every read and write.",
            variant: Some("quorum"),
            cost: "At least one round trip per request, and no service on the minority side of a partition.",
        }],
    },
    start: |node| start(node, CORRECT_RULES),
};

/// How a node combines a link from a peer with its local state.
#[derive(Clone, Copy, Debug)]
enum MergeStrategy {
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
struct Rules {
    merge_strategy: MergeStrategy,
    /// Whether a change is synced to disk before it is acknowledged.
    sync_before_ack: bool,
}

const CORRECT_RULES: Rules = Rules { merge_strategy: MergeStrategy::Merge, sync_before_ack: true };

fn start(node: Node, rules: Rules) -> NodeFuture {
    Box::pin(async move {
        let store = Store::open(&node, rules)?;
        let router = api::router(CrdtLinks(store.clone()));
        try_join(gossip::run(&node, store), http::serve(&node.net, router)).await.map(|_| ())
    })
}

/// Serves links from this node's local replica.
struct CrdtLinks(Store);

#[async_trait]
impl Links for CrdtLinks {
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        let create = self.0.update(code, |link, dot| match link.winner() {
            Some(current) if current != url => Err(refused(current)),
            _ => {
                link.add(dot, url);
                Ok(WriteResult::Done)
            }
        });
        create.await
    }

    /// Following a link increments its redirect count, so it is also a write.
    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        let follow = self.0.update(code, |link, dot| match link.target() {
            None => Err(None),
            target => {
                link.count_redirect(dot);
                Ok(target)
            }
        });
        follow.await
    }

    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        Ok(self.0.link(code).target())
    }

    async fn claim(&self, alias: &str, url: &str) -> Result<WriteResult, Unavailable> {
        let claim = self.0.update(alias, |link, dot| {
            if let Some(current) = link.winner() {
                return Err(refused(current));
            }
            link.add(dot, url);
            Ok(WriteResult::Done)
        });
        claim.await
    }

    async fn retarget(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        let retarget = self.0.update(code, |link, dot| {
            link.winner().ok_or(WriteResult::Absent)?;
            link.put(dot, url);
            Ok(WriteResult::Done)
        });
        retarget.await
    }

    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        Ok(self.0.link(code).redirects())
    }

    async fn delete(&self, code: &str) -> Result<WriteResult, Unavailable> {
        let delete = self.0.update(code, |link, dot| {
            link.winner().ok_or(WriteResult::Absent)?;
            link.clear(dot);
            Ok(WriteResult::Done)
        });
        delete.await
    }
}

fn refused(current: &str) -> WriteResult {
    WriteResult::Refused(Some(current.to_owned()))
}
