//! Anti-entropy: a node repeatedly pulls the changes that it is missing from each peer.
//!
//! A pull request carries a version vector, so a peer with no new changes costs one small message in each direction.
//! Changes are sent in chunks of bounded size. Nodes keep no state for an unreachable peer, so the first pull after a
//! restart or a healed partition needs no special handling. Source: Demers et al., "Epidemic Algorithms for Replicated
//! Database Maintenance" (PODC 1987).

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::replica::Chunk;
use super::store::Store;
use super::version::VersionVector;
use crate::net::peers::{self, Peers};
use crate::node::{Node, NodeError, spawn};

/// The interval between two pulls from the same peer.
const PULL_INTERVAL: Duration = Duration::from_millis(200);

/// The timeout for a peer's reply.
const PULL_TIMEOUT: Duration = Duration::from_millis(400);

/// A request for the next chunk of links that have changes the requester has not seen.
#[derive(Debug, Serialize, Deserialize)]
struct Pull {
    /// The requester's version vector.
    seen: VersionVector,
    /// The last link code of the previous chunk, or `None` to request the first chunk.
    after: Option<String>,
}

/// Pulls from every peer and serves their pull requests until the host is stopped.
pub(super) async fn run(node: &Node, store: Store) -> Result<(), NodeError> {
    let peers: Peers<Pull, Chunk> = Peers::new(node);
    for peer in node.peers.clone() {
        let (peers, store) = (peers.clone(), store.clone());
        spawn(async move {
            loop {
                if let Err(error) = pull_from_peer(&peers, &peer, &store).await {
                    tracing::debug!("could not pull updates from {peer}: {error}");
                }
                tokio::time::sleep(PULL_INTERVAL).await;
            }
        });
    }
    let handler = move |_: Arc<str>, request: Pull| {
        let chunk = store.chunk_newer_than(&request.seen, request.after.as_deref());
        async move { chunk }
    };
    peers::serve(node, handler).await
}

/// Fetches and merges all changes that `peer` has and this node is missing.
async fn pull_from_peer(peers: &Peers<Pull, Chunk>, peer: &Arc<str>, store: &Store) -> Result<(), NodeError> {
    let local_version = store.version_vector();
    let (mut last_code, mut first_chunk_version) = (None, None);
    loop {
        let request = Pull { seen: local_version.clone(), after: last_code.take() };
        let chunk = peers.request(peer, request, PULL_TIMEOUT * peers.timeout_scale()).await?;
        last_code = chunk.links.last().map(|(code, _)| code.clone());
        // Only the first chunk's version vector is safe to adopt. The chunks contain every change that it covers, but
        // they may miss later changes.
        first_chunk_version.get_or_insert(chunk.seen);
        store.merge_links(chunk.links)?;
        if !chunk.more {
            break;
        }
    }
    store.mark_seen(first_chunk_version.unwrap_or_default()).await?;
    Ok(())
}
