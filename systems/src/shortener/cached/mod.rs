//! Caches in front of a single Redis server. A link is cached either on every node (`redis-cache`) or only on its owner
//! (`redis-ring`).
//!
//! | Module | Purpose |
//! |---|---|
//! | [`store`] | The source of truth: links in Redis, each with a version that every write increments |
//! | [`cache`] | A node's cache, whose entries are versioned and expire quickly |
//! | [`crate::hash_ring`] | Assigns each link to an owner by consistent hashing (Karger et al. 1997) |
//! | [`redirect_counter`] | Redirect counts, aggregated across all nodes |
//! | [`broadcast`] | `redis-cache` and its buggy variants, such as `cache-fill-race` |
//! | [`owner`] | `redis-ring` |
//! | `parameters` | The parameters of both designs |

pub mod broadcast;
mod cache;
pub mod owner;
pub(crate) mod parameters;
mod redirect_counter;
mod store;

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::link_write::Write;
use super::{Unavailable, WriteResult};
use crate::net::call::CallError;
use crate::net::peers::Peers;
use crate::node::lifecycle::MemberList;
use crate::node::{Node, spawn};
use crate::operations::RETRY_DELAY;
use cache::{Cache, Entry};
use redirect_counter::{ListLengths, RedirectCounter, Segment};

/// The timeout for a call to Redis or to a peer. A request may need both calls, and its client times out after one
/// second.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(300);

/// The interval between heartbeats to each peer. A heartbeat checks that the peer is up and fetches missing redirect
/// counts.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(500);

/// A request from one node to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    /// Stores this entry in the receiver's cache.
    Fill(String, Entry),
    /// Removes the link from the receiver's cache.
    Forget(String),
    /// Requests the target of a link that the receiver owns.
    LookUp(String),
    /// Writes a link that the receiver owns. The network may deliver this request twice.
    Write(IdempotencyKey, Write),
    /// Checks that the receiver is up, and requests the redirects that the sender is missing.
    Heartbeat(ListLengths),
}

/// An idempotency key, which consists of the sender's incarnation and a sequence number. The owner uses it to detect
/// duplicate writes.
type IdempotencyKey = (Arc<str>, u64);

/// The reply to a [`Request`].
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Reply {
    /// The request was received, and there is no result to return.
    Taken,
    /// The result of a lookup: the link's target, or `None` if the link does not exist.
    Found(Result<Option<String>, PeerError>),
    /// The result of a write.
    Written(Result<WriteResult, PeerError>),
    /// The redirects that the sender of a heartbeat is missing.
    Redirects(Vec<Segment>),
}

/// The reason why a peer could not complete a request.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct PeerError {
    may_take_effect: bool,
    reason: String,
}

impl From<Unavailable> for PeerError {
    fn from(unavailable: Unavailable) -> PeerError {
        let may_take_effect = matches!(unavailable, Unavailable::MayTakeEffect(_));
        let (Unavailable::NoEffect(reason) | Unavailable::MayTakeEffect(reason)) = unavailable else {
            return PeerError { may_take_effect: false, reason: unavailable.to_string() };
        };
        PeerError { may_take_effect, reason }
    }
}

impl From<PeerError> for Unavailable {
    fn from(peer_error: PeerError) -> Unavailable {
        let constructor = if peer_error.may_take_effect { Unavailable::MayTakeEffect } else { Unavailable::NoEffect };
        constructor(peer_error.reason)
    }
}

/// Sends heartbeats to every peer and fetches the peer's redirects. Marks the cache as stale when an unresponsive peer
/// starts responding again.
fn watch_peers(node: &Node, peers: &Peers<Request, Reply>, redirect_counter: &RedirectCounter, cache: &Cache) {
    for peer in node.peers.clone() {
        let (peers, redirect_counter, cache) = (peers.clone(), redirect_counter.clone(), cache.clone());
        spawn(async move {
            let mut was_up = true;
            loop {
                tokio::time::sleep(HEARTBEAT_INTERVAL).await;
                let is_up = pull_redirects(&peers, &peer, &redirect_counter).await.is_ok();
                if is_up && !was_up {
                    cache.mark_all_stale();
                }
                was_up = is_up;
            }
        });
    }
}

/// Takes over the redirects of the nodes that have left. The second list of a resize arrives after they have stopped counting.
async fn inherit_redirects(
    node: &Node,
    list: &MemberList,
    peers: &Peers<Request, Reply>,
    redirect_counter: &RedirectCounter,
) {
    if list.number == 0 || list.previous.is_some() || !list.members.contains(&node.id) {
        return;
    }

    for peer in node.peers.iter().filter(|peer| !list.members.contains(*peer)) {
        while pull_redirects(peers, peer, redirect_counter).await.is_err() {
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
    while redirect_counter.inherit().await.is_err() {
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// Fetches redirects from a peer until the peer has no more to send.
async fn pull_redirects(
    peers: &Peers<Request, Reply>,
    peer: &Arc<str>,
    redirect_counter: &RedirectCounter,
) -> Result<(), CallError> {
    loop {
        match peers
            .request(peer, Request::Heartbeat(redirect_counter.list_lengths()), REQUEST_TIMEOUT * peers.timeout_scale())
            .await?
        {
            Reply::Redirects(segments) if !segments.is_empty() => redirect_counter.merge(segments),
            _ => return Ok(()),
        }
    }
}
