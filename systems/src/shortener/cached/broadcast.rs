//! The `redis-cache` system, in which every node caches every link that it has seen. A writer broadcasts each update to
//! all other nodes. On a cache miss, a node reads from Redis. If Redis is unreachable, a node serves its cached entry.

use std::time::Duration;

use async_trait::async_trait;
use netsplit_runtime::causes;

use super::cache::{Cache, Entry};
use super::redirect_counter::RedirectCounter;
use super::store::Store;
use super::{REQUEST_TIMEOUT, Reply, Request, Write, inherit_redirects, watch_peers};
use crate::net::http;
use crate::net::peers::Peers;
use crate::node::{Node, NodeFuture, spawn};
use crate::servers::spawn_peer_server;
use crate::shortener::redis::REDIS;
use crate::shortener::redis::buggy::STALE_CACHE_FAILURE;
use crate::shortener::{Links, Target, Unavailable, WriteResult, api};
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::{STALE_READ_ANOMALIES, SystemDescription};
use crate::system::{Level, Offer, System, claims, fixed_in};

/// The operations that the cached systems support. Transactions and locks are excluded, because they would have to
/// track every cached link that they touch.
const SUPPORTED_FEATURES: &[Offer] =
    &[Offer::Links, Offer::Retarget, Offer::Claim, Offer::CompareAndSet, Offer::Delete, Offer::Count];

/// The link shortener on a single Redis server, with a cache on every node.
pub const REDIS_CACHE: System = System {
    name: "redis-cache",
    about: "link shortener on a single Redis server, with a cache on every node",
    gives_up: "fresh reads: a cached link can be stale for up to 400 ms, or longer while Redis is unreachable",
    source: "\"Distributed systems training in Elixir\", part 2",
    offers: SUPPORTED_FEATURES,
    claims: &[claims::holds(Level::Timeline, claims::WITH_RESIZE)],
    story: SystemDescription {
        mechanism: "Redis stores each link with a version number, and every node caches links. A writer broadcasts \
                    the new version, and an older version never replaces a newer one. A node revalidates a cache \
                    entry that is more than 400 ms old, provided that Redis is reachable.",
        failures: &[STALE_CACHE_FAILURE],
    },
    start: |node| start(node, CachePolicy::Versioned),
    ..REDIS
};

/// A buggy variant whose invalidations have no versions, so a late fill can cache a stale entry.
pub const CACHE_FILL_RACE: System = System {
    name: "cache-fill-race",
    about: "`redis-cache` with unversioned invalidations, which can race with cache fills",
    gives_up: "convergence: a cached link can stay stale forever, even without faults",
    claims: claims::WEAKENED_TIMELINE,
    story: SystemDescription {
        mechanism: "Redis stores the links, and every node caches them. A writer broadcasts an invalidation \
                    with no version. On a cache miss, a node reads from Redis and caches the result shortly \
                    afterward.",
        failures: &[fixed_in(
            "redis-cache",
            STALE_READ_ANOMALIES,
            "Cache and broadcast each new version, so that a slow read cannot replace it.",
            "Broadcasts carry the URL and version.",
        )],
    },
    start: |node| start(node, CachePolicy::Unversioned),
    ..REDIS_CACHE
};

pub(crate) const CACHE_FILL_RACE_FLAW: Flaw = Flaw::bug(
    &CACHE_FILL_RACE,
    "redis-cache",
    "an invalidation has no version, so it cannot stop a slow read from caching the old value afterward",
    source_file!("shortener/cached/broadcast.rs"),
    &[Trigger::new("retarget", "none", bugs::STALE_READS)],
);

/// A buggy variant in which a node that misses an update never revalidates its cache entry.
pub const REDIS_CACHE_DEAF: System = System {
    name: "redis-cache-deaf",
    about: "`redis-cache`, but cache entries are never revalidated",
    gives_up: "convergence: a node that misses an update serves the old URL forever",
    claims: claims::WEAKENED_TIMELINE,
    story: SystemDescription {
        mechanism: "Redis stores each link with a version number, and every node caches links. A writer broadcasts \
                    the new version once. A cache entry is used until a newer version arrives.",
        failures: &[fixed_in(
            "redis-cache",
            STALE_READ_ANOMALIES,
            "Revalidate old cache entries against Redis, and revalidate all entries when a peer reconnects.",
            "One Redis read every 400 ms for each link in use.",
        )],
    },
    start: |node| start(node, CachePolicy::NeverRevalidated),
    ..REDIS_CACHE
};

pub(crate) const REDIS_CACHE_DEAF_FLAW: Flaw = Flaw::bug(
    &REDIS_CACHE_DEAF,
    "redis-cache",
    "a node never revalidates its cache against Redis, so it relies on receiving every update",
    source_file!("shortener/cached/broadcast.rs"),
    &[Trigger::new("retarget", "partition", bugs::STALE_READS)],
);

/// The delay between a cache miss and the cache fill. The fill runs in the background, so the request does not wait for
/// it.
const FILL_DELAY: Duration = Duration::from_millis(25);

/// The strategy for keeping cache entries up to date.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CachePolicy {
    /// Writers broadcast the new version, an older version never replaces a newer one, and entries are revalidated
    /// after they expire.
    Versioned,
    /// Writers broadcast an invalidation, and an entry stays cached until it is invalidated.
    Unversioned,
    /// Writers broadcast the new version, and an older version never replaces a newer one. Entries are never
    /// revalidated.
    NeverRevalidated,
}

fn start(node: Node, policy: CachePolicy) -> NodeFuture {
    Box::pin(async move {
        let redirect_counter = RedirectCounter::open(&node).await?;
        let links = CachedLinks {
            store: Store::new(&node),
            cache: Cache::new(super::parameters::ttl(node.parameters), node.state_log()),
            peers: Peers::new(&node),
            redirect_counter,
            node: node.clone(),
            policy,
        };
        links.cache.follow_skipped_time(&node, |traffic| traffic.hourly_reads.get(&*node.id).copied().unwrap_or(0));
        watch_peers(&node, &links.peers, &links.redirect_counter, &links.cache);
        let member = links.clone();
        node.lifecycle.on_members(async move |list| {
            // A node that joins has missed the broadcasts.
            member.cache.mark_all_stale();
            inherit_redirects(&member.node, list, &member.peers, &member.redirect_counter).await;
        });
        let server_links = links.clone();
        spawn_peer_server(node.clone(), async move |_, request| server_links.handle_request(request));
        http::serve(&node.net, api::router(links)).await
    })
}

#[derive(Clone)]
struct CachedLinks {
    store: Store,
    cache: Cache,
    peers: Peers<Request, Reply>,
    redirect_counter: RedirectCounter,
    node: Node,
    policy: CachePolicy,
}

impl CachedLinks {
    /// Handles a request from a peer.
    fn handle_request(&self, request: Request) -> Reply {
        match request {
            Request::Heartbeat(peer_lengths) => {
                return Reply::Redirects(self.redirect_counter.segments_missing_from(&peer_lengths));
            }
            Request::Fill(code, entry) => {
                self.cache.insert_unless_older(&code, entry);
            }
            Request::Forget(code) => self.cache.remove(&code),
            _ => tracing::warn!("received a request that only a link's owner can handle"),
        }
        Reply::Taken
    }

    /// Returns the cached entry if it can be served without revalidation.
    fn usable_entry(&self, code: &str) -> Option<Entry> {
        match self.policy {
            CachePolicy::Versioned => self.cache.get_fresh(code),
            // Deliberate bug in `redis-cache-deaf`.
            CachePolicy::Unversioned | CachePolicy::NeverRevalidated => self.cache.get_any_age(code),
        }
    }

    /// Caches an entry that was read from Redis. The fill runs in the background after a delay.
    fn fill_later(&self, code: &str, entry: Entry) {
        let (cache, code) = (self.cache.clone(), code.to_owned());
        spawn(async move {
            causes::sleep("fill timer", FILL_DELAY).await;
            cache.insert_unless_older(&code, entry);
        });
    }

    async fn write(&self, code: &str, write: Write) -> Result<WriteResult, Unavailable> {
        match self.store.write(&write).await {
            Ok((result, entry)) => {
                let update = match self.policy {
                    CachePolicy::Versioned | CachePolicy::NeverRevalidated => {
                        Request::Fill(code.to_owned(), self.cache.insert_unless_older(code, entry))
                    }
                    // Deliberate bug in `cache-fill-race`.
                    CachePolicy::Unversioned => {
                        self.cache.remove(code);
                        Request::Forget(code.to_owned())
                    }
                };
                self.broadcast(&update);
                Ok(result)
            }
            Err(error) => {
                self.cache.mark_stale(code);
                Err(error)
            }
        }
    }

    /// Sends `update` to every peer without waiting for replies. A peer that misses the update catches up when it
    /// revalidates its entry.
    fn broadcast(&self, update: &Request) {
        let list = self.node.lifecycle.members();
        for peer in self.node.peers.iter().filter(|peer| list.involves(peer)) {
            let (peers, peer, update) = (self.peers.clone(), peer.clone(), update.clone());
            spawn(async move {
                if let Err(error) = peers.request(&peer, update, REQUEST_TIMEOUT * peers.timeout_scale()).await {
                    tracing::debug!("could not send the cache update to {peer}: {error}");
                }
            });
        }
    }
}

#[async_trait]
impl Links for CachedLinks {
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        self.write(code, Write::Create { code: code.to_owned(), url: url.to_owned() }).await
    }

    async fn write_link(&self, write: Write) -> Result<WriteResult, Unavailable> {
        let code = write.code().to_owned();
        self.write(&code, write).await
    }

    async fn compare_and_set(&self, code: &str, expected_url: &str, new_url: &str) -> Result<WriteResult, Unavailable> {
        let write =
            Write::CompareAndSet { code: code.to_owned(), old: expected_url.to_owned(), new: new_url.to_owned() };
        self.write(code, write).await
    }

    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        let entry = match self.usable_entry(code) {
            Some(entry) => entry,
            None => match self.cache.read_through(&self.store, code).await {
                Ok(entry) => {
                    self.fill_later(code, entry.clone());
                    entry
                }
                Err(redis_error) => self.cache.get_any_age(code).ok_or(redis_error)?,
            },
        };
        Ok(entry.url.map(Target::from))
    }

    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        self.look(code).await
    }

    async fn count_redirect(&self, code: &str) -> Result<(), Unavailable> {
        self.redirect_counter.count(code).await
    }

    async fn follow_cached(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        let entry = self.cache.get_any_age(code).ok_or(Unavailable::NotCached)?;
        Ok(entry.url.map(Target::from))
    }

    async fn follow_fresh(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        let entry = self.cache.insert_unless_older(code, self.cache.read_through(&self.store, code).await?);
        Ok(entry.url.map(Target::from))
    }

    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        Ok(self.redirect_counter.redirect_count(code))
    }
}
