//! The `quorum` system. Each link is a register that is replicated on all nodes, and any majority can serve it.
//!
//! Any two majorities overlap, so a read from a majority sees the latest write that reached a majority. Source: Attiya,
//! Bar-Noy and Dolev, "Sharing memory robustly in message-passing systems" (1995). For multiple writers, see Lynch and
//! Shvartsman, "Robust emulation of shared memory using dynamic quorum-acknowledged broadcasts" (1997).
//!
//! | Module | Purpose |
//! |---|---|
//! | `register` | The algorithm, in which reads and writes each have two phases |
//! | `version` | Versioned values and version generation |
//! | `replica` | A node's durable copy of every link |
//! | `coordinator` | Sends a request to all replicas and waits for a quorum |
//! | `message` | The requests to a replica, and its replies |
//! | `quorums` | The sets of replicas that a request can wait for |
//! | `view`, `envelope`, `server` | The member list and the crash vector, which every message carries |
//! | `transfer` | Copies the links to a replacement, and during a resize |
//! | `hints` | Hinted handoff |
//! | `variant`, `startup` | The settings of the variants, and the start of a node |
//! | `parameters` | The parameters, the presets and the guarantee that follows from them |
//! | [`buggy`], [`buggy_operations`] | Buggy variants |
//! | `catalog` | The guarantees, and the text for listings and reports |
//!
//! A register cannot provide consensus, so aliases and compare-and-set are not supported. Redirects are not counted,
//! because an increment also needs more than a register. A delete stores a tombstone, and concurrent deletes of one link can
//! all succeed.
//!
//! Creating a link is supported. Creates for the same code carry the same URL and the lowest possible version, so
//! repeated or delayed creates change nothing. If two *different* URLs have the same code, a later create is rejected.
//! Concurrent creates may both be acknowledged, and one of them wins.

pub mod buggy;
pub mod buggy_operations;
mod catalog;
mod coordinator;
mod envelope;
mod hints;
mod message;
pub(crate) mod parameters;
mod quorums;
mod register;
mod replica;
mod server;
mod startup;
mod transfer;
mod variant;
mod version;
mod view;

#[cfg(test)]
mod tests;

use async_trait::async_trait;

use super::{Links, Target, Unavailable, WriteResult};
pub use catalog::QUORUM;
use coordinator::NoQuorumError;
use register::Register;
use version::Versioned;

netsplit_runtime::hooks_of!("quorum");

#[async_trait]
impl Links for Register {
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        let tombstone = match self.read(code).await.map_err(no_effect_error)? {
            Some(Versioned { url: Some(current_url), .. }) if current_url == url => return Ok(WriteResult::Done),
            Some(Versioned { url: Some(current_url), .. }) => return Ok(WriteResult::Refused(Some(current_url))),
            tombstone => tombstone.map(|tombstone| tombstone.version),
        };
        self.begin_generation(code, Some(url), tombstone.as_ref()).await.map_err(unknown_outcome_error)?;
        Ok(WriteResult::Done)
    }

    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        let value = self.read(code).await.map_err(no_effect_error)?;
        Ok(value.and_then(|value| value.url).map(Target::from))
    }

    /// This system does not count redirects, so a lookup is the same as following the link.
    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        self.follow(code).await
    }

    async fn retarget(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        let mut latest_version = None;
        if self.reads_before_update() {
            latest_version = self.query_existing(code).await.map_err(no_effect_error)?;
            if latest_version.is_none() {
                return Ok(WriteResult::Absent);
            }
        }
        self.write(code, url, latest_version.as_ref()).await.map_err(unknown_outcome_error)?;
        Ok(WriteResult::Done)
    }

    async fn delete(&self, code: &str) -> Result<WriteResult, Unavailable> {
        let Some(version) = self.query_existing(code).await.map_err(no_effect_error)? else {
            return Ok(WriteResult::Absent);
        };
        self.begin_generation(code, None, Some(&version)).await.map_err(unknown_outcome_error)?;
        Ok(WriteResult::Done)
    }
}

/// Converts a quorum failure that occurred before any new value was stored. A read's write-back does not count as an
/// effect, because it only repeats another client's write.
fn no_effect_error(error: NoQuorumError) -> Unavailable {
    Unavailable::NoEffect(error.to_text())
}

/// Converts a quorum failure during a write. The value may have reached some replicas or may still reach them, and any
/// read that sees it will write it back.
fn unknown_outcome_error(error: NoQuorumError) -> Unavailable {
    Unavailable::MayTakeEffect(error.to_text())
}
