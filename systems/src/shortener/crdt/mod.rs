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
//! | `handover` | Catching up after a join or a new disk, and handing over before leaving |
//! | `variant` | The settings of the variants, and the start of a node |
//! | `parameters` | The gossip interval |
//! | [`buggy`] | Buggy variants |
//! | `catalog` | The guarantees, and the text for listings and reports |
//!
//! Source: Shapiro, Preguiça, Baquero and Zawirski, "Conflict-free Replicated Data Types" (SSS 2011).
//!
//! This module does not use the `crdts` crate. That crate keeps deferred operations in hash maps with struct keys,
//! which cannot be serialized as JSON and have a nondeterministic order.

mod activity;
pub mod buggy;
mod catalog;
mod clock;
mod counter;
mod gossip;
mod handover;
mod link;
#[cfg(test)]
mod merge_tests;
pub(crate) mod parameters;
mod replica;
mod store;
mod variant;
mod version;

use async_trait::async_trait;

use super::{Links, Target, Unavailable, WriteResult};
pub use catalog::CRDT;
use link::Rank;
use store::Store;

netsplit_runtime::hooks_of!("crdt");

/// Serves links from this node's local replica.
struct CrdtLinks {
    store: Store,
}

#[async_trait]
impl Links for CrdtLinks {
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        let pending_update = self.store.update(code, |link, dot| match link.winning_url() {
            Some(current_url) if current_url != url => Err(refused(current_url)),
            _ => {
                link.add_target(dot, url, Rank::Initial);
                Ok(WriteResult::Done)
            }
        });
        pending_update.await
    }

    /// Following a link increments its redirect count, so it is also a write.
    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        let pending_update = self.store.update(code, |link, dot| match link.target() {
            None => Err(None),
            target => {
                link.count_redirect(dot);
                Ok(target)
            }
        });
        pending_update.await
    }

    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        Ok(self.store.link(code).target())
    }

    async fn claim(&self, alias: &str, url: &str) -> Result<WriteResult, Unavailable> {
        let pending_update = self.store.update(alias, |link, dot| {
            if let Some(current_url) = link.winning_url() {
                return Err(refused(current_url));
            }
            link.add_target(dot, url, Rank::Initial);
            Ok(WriteResult::Done)
        });
        pending_update.await
    }

    async fn retarget(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        let pending_update = self.store.update(code, |link, dot| {
            link.winning_url().ok_or(WriteResult::Absent)?;
            link.replace_targets(dot, url);
            Ok(WriteResult::Done)
        });
        pending_update.await
    }

    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        Ok(self.store.link(code).redirect_count())
    }

    async fn delete(&self, code: &str) -> Result<WriteResult, Unavailable> {
        let pending_update = self.store.update(code, |link, dot| {
            link.winning_url().ok_or(WriteResult::Absent)?;
            link.clear_targets(dot);
            Ok(WriteResult::Done)
        });
        pending_update.await
    }

    /// The comparison is local. That is safe, because a delete leaves every target that its node has not seen.
    async fn compare_and_delete(&self, code: &str, expected_url: &str) -> Result<WriteResult, Unavailable> {
        let pending_update = self.store.update(code, |link, dot| {
            if link.winning_url() != Some(expected_url) {
                return Err(WriteResult::Refused(link.winning_url().map(str::to_owned)));
            }
            link.clear_targets(dot);
            Ok(WriteResult::Done)
        });
        pending_update.await
    }
}

fn refused(current_url: &str) -> WriteResult {
    WriteResult::Refused(Some(current_url.to_owned()))
}
