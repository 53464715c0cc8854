//! `crdt`: every node has a copy of all links, answers from it, and tells the others afterwards. Copies that have seen the
//! same changes are the same, in whatever order they saw them.
//!
//! | part | what it is |
//! |---|---|
//! | [`clock`] | hybrid logical clocks, which decide who wins |
//! | [`version`] | names of changes, and version vectors |
//! | [`counter`], [`link`] | the replicated data types |
//! | [`replica`], [`store`] | one node's copy, and how it survives |
//! | [`gossip`] | how copies learn of one another's changes |
//! | [`weakened`] | variants that leave a rule out |
//!
//! Source: Shapiro, Preguiça, Baquero and Zawirski, "Conflict-free Replicated Data Types" (SSS 2011). The types are our own:
//! those of the `crdts` crate hold what they defer in hash maps with structures as keys, which have no JSON form and no
//! order that two runs would share.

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

/// The system: every live node answers, and all agree in the end.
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

/// What becomes of a link that a peer sends.
#[derive(Clone, Copy, Debug)]
enum MergeStrategy {
    /// It is merged with the own state.
    Merge,
    /// It takes the place of the own state.
    Replace,
    /// It is merged, but the redirects of both are added up.
    AddCounts,
    /// All targets of both stay, whatever was removed.
    KeepRemoved,
}

/// What sets one variant apart from another.
#[derive(Clone, Copy, Debug)]
struct Rules {
    merge_strategy: MergeStrategy,
    /// Whether a change is on the disk before it is answered.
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

/// Links that this node has a copy of.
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

    /// Counts a redirect, so it is a write too.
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
