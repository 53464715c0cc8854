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
//! | `hints` | Hinted handoff for the sloppy variants |
//! | [`buggy`] | Buggy variants |
//! | `catalog` | The guarantees, and the text for listings and reports |
//!
//! A register cannot provide consensus, so aliases, compare-and-set and deletion are not supported. Redirects are not
//! counted, because an increment also needs more than a register.
//!
//! Creating a link is supported. Creates for the same code carry the same URL and the lowest possible version, so
//! repeated or delayed creates change nothing. If two *different* URLs have the same code, a later create is rejected.
//! Concurrent creates may both be acknowledged, and one of them wins.

pub mod buggy;
mod catalog;
mod coordinator;
mod hints;
mod register;
mod replica;
mod version;

#[cfg(test)]
mod tests;

use async_trait::async_trait;
use futures::future::try_join;
use serde::{Deserialize, Serialize};

use super::{Links, Target, Unavailable, WriteResult, api};
#[doc(hidden)]
pub use crate::compat::in_shortener_quorum::*;
use crate::net::http;
use crate::net::peers::{self, Peers};
use crate::node::fail_stop::FailStop;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeFuture, majority};
pub use catalog::QUORUM;
use coordinator::{Coordinator, NoQuorumError};
use hints::HintStore;
use register::Register;
use replica::{Record, Replica};
use version::{VersionGenerator, VersionSource, Versioned};

#[async_trait]
impl Links for Register {
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        match self.read(code).await.map_err(no_effect_error)? {
            Some(current_value) if current_value.url == url => Ok(WriteResult::Done),
            Some(current_value) => Ok(WriteResult::Refused(Some(current_value.url))),
            None => self.write(code, url, None).await.map(|()| WriteResult::Done).map_err(unknown_outcome_error),
        }
    }

    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        let value = self.read(code).await.map_err(no_effect_error)?;
        Ok(value.map(|value| value.url.into()))
    }

    /// This system does not count redirects, so a lookup is the same as following the link.
    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        self.follow(code).await
    }

    async fn retarget(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        let Some(latest_value) = self.query(code).await.map_err(no_effect_error)?.highest_value else {
            return Ok(WriteResult::Absent);
        };
        self.write(code, url, Some(&latest_value.version))
            .await
            .map(|()| WriteResult::Done)
            .map_err(unknown_outcome_error)
    }
}

/// Converts a quorum failure that occurred before any new value was stored. A read's write-back does not count as an
/// effect, because it only repeats another client's write.
fn no_effect_error(error: NoQuorumError) -> Unavailable {
    Unavailable::NoEffect(error.to_string())
}

/// Converts a quorum failure during a write. The value may have reached some replicas or may still reach them, and any
/// read that sees it will write it back.
fn unknown_outcome_error(error: NoQuorumError) -> Unavailable {
    Unavailable::MayTakeEffect(error.to_string())
}

/// The settings that distinguish the variants.
#[derive(Clone, Copy, Debug)]
struct VariantConfig {
    /// Maps the replica count to the quorum size for a read or for the first phase of a write.
    read_quorum: fn(usize) -> usize,
    /// Maps the replica count to the quorum size for a write.
    write_quorum: fn(usize) -> usize,
    /// Whether a read writes its value back, so that later reads cannot return an older value.
    read_writes_back: bool,
    /// The source of version numbers.
    version_source: VersionSource,
    /// Whether a replica syncs a write to disk before acknowledging it.
    sync_before_ack: bool,
    /// The handoff policy for hints, or `None` if hinted handoff is disabled.
    hinted_handoff: Option<HandoffPolicy>,
}

/// How a node delivers hints to their owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum HandoffPolicy {
    /// Retries until the owner has stored the hint.
    UntilStored,
    /// Tries once and then drops the hint.
    Once,
}

/// The ABD algorithm as published.
const ABD: VariantConfig = VariantConfig {
    read_quorum: majority,
    write_quorum: majority,
    read_writes_back: true,
    version_source: VersionSource::Counter,
    sync_before_ack: true,
    hinted_handoff: None,
};

/// A request to a replica.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    /// Requests the replica's value for this link.
    Query(String),
    /// Stores these records, unless the replica has newer versions.
    Store(Vec<Record>),
}

/// A replica's reply.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Reply {
    /// The replica's value for the link, if it has one.
    Held(Option<Versioned>),
    /// The replica has durably stored each link at the requested version or a newer version.
    Stored,
    /// The replica's disk write failed.
    Failed,
}

fn start(node: Node, variant: VariantConfig) -> NodeFuture {
    Box::pin(async move {
        let version_generator = VersionGenerator::begin_incarnation(&node, variant.version_source).await?;
        let replicas = node.peers.len() + 1;
        node.board.report_quorum_sizes((variant.read_quorum)(replicas), (variant.write_quorum)(replicas));
        let fail_stop = FailStop::new();
        let state_log = StateLog::new(&node.id, &node.board);
        let replica = Replica::open(&node.disk, variant.sync_before_ack, fail_stop.clone())?.with_state_log(state_log);
        node.board.check_recovered(&node.id, replica::LINK_VERSION_LABEL, |code| {
            replica.version_time(code).map(|time| (time, 0))
        });
        let uses_hints = variant.hinted_handoff.is_some();
        let hints = if uses_hints { Some(HintStore::open(&node, &replica, fail_stop.clone())?) } else { None };
        let coordinator = Coordinator::new(&node, Peers::new(&node), replica.clone(), hints);
        if let Some(policy) = variant.hinted_handoff {
            coordinator.start_handoff(policy);
        }
        let peer_server = peers::serve(&node, move |_, request| {
            let replica = replica.clone();
            async move { replica.handle_request(request).await }
        });
        let links = Register::new(coordinator, version_generator, variant);
        let http_server = http::serve(&node.net, api::router(links));
        fail_stop.run_until_disk_failure(async { try_join(peer_server, http_server).await.map(|_| ()) }).await
    })
}
