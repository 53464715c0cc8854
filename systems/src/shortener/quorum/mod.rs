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
//! | `quorums` | The sets of replicas that a request can wait for |
//! | `hints` | Hinted handoff |
//! | `parameters` | The parameters, the presets and the guarantee that follows from them |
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
pub(crate) mod parameters;
mod quorums;
mod register;
mod replica;
mod version;

#[cfg(test)]
mod tests;

use async_trait::async_trait;
use futures::future::try_join;
use netsplit_runtime::system::parameters::Parameters;
use serde::{Deserialize, Serialize};

use super::{Links, Target, Unavailable, WriteResult, api};
#[doc(hidden)]
pub use crate::compat::in_shortener_quorum::*;
use crate::net::http;
use crate::net::peers::{self, Peers};
use crate::node::fail_stop::FailStop;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeFuture};
pub use catalog::QUORUM;
use coordinator::{Coordinator, NoQuorumError};
use hints::HintStore;
use quorums::{Quorum, QuorumRule};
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
        let latest_value = if self.reads_before_update() {
            let Some(value) = self.query(code).await.map_err(no_effect_error)?.highest_value else {
                return Ok(WriteResult::Absent);
            };
            Some(value)
        } else {
            None
        };
        let latest_version = latest_value.as_ref().map(|value| &value.version);
        self.write(code, url, latest_version).await.map(|()| WriteResult::Done).map_err(unknown_outcome_error)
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
    /// The quorum for a read or for the first phase of a write.
    read_quorum: QuorumRule,
    /// The quorum for a write.
    write_quorum: QuorumRule,
    read_repair: ReadRepair,
    /// The source of version numbers.
    version_source: VersionSource,
    /// Whether a replica syncs a write to disk before acknowledging it.
    sync_before_ack: bool,
    /// Whether a hint counts toward a quorum.
    is_sloppy: bool,
    /// The handoff policy for hints, or `None` if hinted handoff is disabled.
    hinted_handoff: Option<HandoffPolicy>,
}

/// When a read writes its value back, so that later reads cannot return an older value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ReadRepair {
    /// If the replies differ, unless a write quorum has reported the value.
    OnMismatch,
    /// Unless a write quorum has reported the value.
    Always,
    Off,
}

/// How a node delivers hints to their owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum HandoffPolicy {
    /// Retries until the owner has stored the hint.
    UntilStored,
    /// Tries once and then drops the hint.
    Once,
}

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

/// Starts a node with these parameters. The defaults are the ABD algorithm as published.
fn start(node: Node, parameters: Parameters) -> NodeFuture {
    start_altered(node, parameters, |_| ())
}

/// Like [`start`], but `alter` introduces a bug that no parameter can express.
fn start_altered(node: Node, parameters: Parameters, alter: impl FnOnce(&mut VariantConfig)) -> NodeFuture {
    let region_sizes = parameters::region_sizes(parameters, node.peers.len() + 1);
    let mut variant = VariantConfig::new(parameters, &region_sizes);
    alter(&mut variant);
    Box::pin(async move {
        let version_generator = VersionGenerator::begin_incarnation(&node, variant.version_source).await?;
        if let (QuorumRule::Any(read_size), QuorumRule::Any(write_size)) = (variant.read_quorum, variant.write_quorum) {
            node.board.report_quorum_sizes(read_size, write_size);
        }
        let fail_stop = FailStop::new();
        let state_log = StateLog::new(&node.id, &node.board);
        let replica = Replica::open(&node.disk, variant.sync_before_ack, fail_stop.clone())?
            .with_state_log(state_log, variant.version_source);
        node.board.check_recovered(&node.id, replica::LINK_VERSION_LABEL, |code| {
            replica.version_time(code).map(|time| (time, 0))
        });
        let uses_hints = variant.hinted_handoff.is_some();
        let hints = if uses_hints { Some(HintStore::open(&node, &replica, fail_stop.clone())?) } else { None };
        let coordinator = Coordinator::new(&node, Peers::new(&node), replica.clone(), hints, variant.is_sloppy);
        if let Some(policy) = variant.hinted_handoff {
            coordinator.start_handoff(policy);
        }
        let peer_server = peers::serve(&node, move |_, request| {
            let replica = replica.clone();
            async move { replica.handle_request(request).await }
        });
        let read_quorum = Quorum::new(variant.read_quorum, &node, &region_sizes);
        let write_quorum = Quorum::new(variant.write_quorum, &node, &region_sizes);
        let links = Register { coordinator, version_generator, variant, read_quorum, write_quorum };
        let http_server = http::serve(&node.net, api::router(links));
        fail_stop.run_until_disk_failure(async { try_join(peer_server, http_server).await.map(|_| ()) }).await
    })
}
