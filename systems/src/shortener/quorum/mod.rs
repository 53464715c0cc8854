//! `quorum`: every link is a register that all nodes replicate, and any majority can serve.
//!
//! Two majorities share a node, so a read that asks a majority meets the last write that reached one. Source: Attiya,
//! Bar-Noy and Dolev, "Sharing memory robustly in message-passing systems" (1995); with several writers, Lynch and
//! Shvartsman, "Robust emulation of shared memory using dynamic quorum-acknowledged broadcasts" (1997).
//!
//! | part | what it is |
//! |---|---|
//! | `version` | a value with its version, and who makes versions |
//! | `replica` | what one node holds of every link, durably |
//! | `coordinator` | asks all replicas and awaits enough of them |
//! | `register` | the algorithm: read and write in two phases each |
//! | `hints` | for the sloppy variant: what a node keeps for others that it can't reach |
//! | [`weakened`] | variants that leave a rule out |
//!
//! A register has no consensus: nobody can claim, compare or delete here. A create is offered, because creates of one code
//! carry the same url and have the lowest version that a link can have: repeated and overtaken ones change nothing. Two
//! *different* urls with one code are refused one after the other; created at the same moment both may be acknowledged,
//! and one of them wins. Redirects are not counted: an increment needs more than a register.

mod coordinator;
mod hints;
mod register;
mod replica;
mod version;
pub mod weakened;

#[cfg(test)]
mod tests;

use async_trait::async_trait;
use futures::future::try_join;
use serde::{Deserialize, Serialize};

use super::{Links, Target, Unavailable, WriteResult, api};
use crate::net::http;
use crate::net::peers::{self, Peers};
use crate::node::fail_stop::FailStop;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeFuture, majority};
use crate::system::description::SystemDescription;
use crate::system::{Claim, Level, MINIMUM, Offer, System};
use coordinator::{Coordinator, NoQuorumError};
use hints::Hints;
use register::Register;
use replica::{Record, Replica};
use version::{VersionGenerator, VersionSource, Versioned};

/// The system: linearizable, for links that are read and blindly re-targeted.
pub const QUORUM: System = System {
    name: "quorum",
    about: "link shortener with a replica on every node and majority quorums for reads and writes (ABD)",
    gives_up: "availability without a majority, and operations that need consensus (aliases, compare-and-set, \
               deletion, counts)",
    source: "Attiya, Bar-Noy, Dolev 1995; Lynch, Shvartsman 1997",
    offers: &[Offer::Links, Offer::Retarget],
    redis: None,
    leads: false,
    claims: &[Claim { level: Level::Linearizable, under: MINIMUM, weakened: false }],
    story: SystemDescription {
        mechanism: "Every node stores a versioned replica of every link. A write reads the highest version from a \
                    majority, then stores a higher version on a majority. A read takes the highest version from a \
                    majority and makes sure that a majority stores it before responding (read repair). Any two \
                    majorities overlap, so a read always finds the latest acknowledged write.",
        failures: &[],
    },
    start: |node| start(node, ABD),
};

/// What sets one variant apart from another.
#[derive(Clone, Copy, Debug)]
struct Variant {
    /// How many of n replicas a read, or the first phase of a write, awaits.
    read_quorum: fn(usize) -> usize,
    /// How many of n replicas a write awaits.
    write_quorum: fn(usize) -> usize,
    /// Whether a read makes sure that the next one sees no less.
    write_back: bool,
    /// Where versions come from.
    version_source: VersionSource,
    /// Whether a replica has on its disk what it says that it stored.
    sync_before_ack: bool,
    /// Whether a node stands in for replicas that it can't reach, and how it hands over what it kept for them.
    hinted_handoff: Option<HandoffPolicy>,
}

/// How a node hands over what it kept for another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum HandoffPolicy {
    /// It tries until the other has it.
    UntilStored,
    /// It tries once.
    Once,
}

/// The algorithm as published.
const ABD: Variant = Variant {
    read_quorum: majority,
    write_quorum: majority,
    write_back: true,
    version_source: VersionSource::Counter,
    sync_before_ack: true,
    hinted_handoff: None,
};

/// What a replica is asked.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    /// What do you hold of this link?
    Query(String),
    /// Hold these, unless you hold newer ones.
    Store(Vec<Record>),
}

/// What a replica replies.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Reply {
    /// What it holds.
    Held(Option<Versioned>),
    /// Each link is held in that version or a newer one, durably.
    Stored,
    /// Its disk refused.
    Failed,
}

fn start(node: Node, variant: Variant) -> NodeFuture {
    Box::pin(async move {
        let writer = VersionGenerator::begin_incarnation(&node, variant.version_source).await?;
        let fail_stop = FailStop::new();
        let states = StateLog::new(&node.id, &node.board);
        let replica = Replica::open(&node.disk, variant.sync_before_ack, fail_stop.clone())?.with_state_log(states);
        node.board.check_recovered(&node.id, replica::LINK_VERSION_LABEL, |code| {
            replica.version_time(code).map(|time| (time, 0))
        });
        let uses_hints = variant.hinted_handoff.is_some();
        let hints = if uses_hints { Some(Hints::open(&node, &replica, fail_stop.clone())?) } else { None };
        let coordinator = Coordinator::new(&node, Peers::new(&node), replica.clone(), hints);
        if let Some(policy) = variant.hinted_handoff {
            coordinator.start_handoff(policy);
        }
        let peer_server = peers::serve(&node, move |_, request| {
            let replica = replica.clone();
            async move { replica.handle_request(request).await }
        });
        let links = Register::new(coordinator, writer, variant);
        let http_server = http::serve(&node.net, api::router(links));
        fail_stop.guard(async { try_join(peer_server, http_server).await.map(|_| ()) }).await
    })
}

#[async_trait]
impl Links for Register {
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        match self.read(code).await.map_err(no_effect)? {
            Some(current) if current.url == url => Ok(WriteResult::Done),
            Some(current) => Ok(WriteResult::Refused(Some(current.url))),
            None => self.write(code, url, None).await.map(|()| WriteResult::Done).map_err(may_take_effect),
        }
    }

    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        let value = self.read(code).await.map_err(no_effect)?;
        Ok(value.map(|value| value.url.into()))
    }

    /// Nothing is counted here.
    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        self.follow(code).await
    }

    async fn retarget(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        let Some(latest) = self.query(code).await.map_err(no_effect)?.highest else { return Ok(WriteResult::Absent) };
        self.write(code, url, Some(&latest.version)).await.map(|()| WriteResult::Done).map_err(may_take_effect)
    }
}

/// A quorum that was refused before anything new was stored. What a read writes back was written by somebody else.
fn no_effect(error: NoQuorumError) -> Unavailable {
    Unavailable::NoEffect(error.to_string())
}

/// A value that reached some replicas, or may reach them yet: whoever meets it will write it back.
fn may_take_effect(error: NoQuorumError) -> Unavailable {
    Unavailable::MayTakeEffect(error.to_string())
}
