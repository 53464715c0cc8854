//! The `redis-ring` system. A hash ring of the members assigns each link to one owner, and only the owner caches the link. Other nodes
//! forward reads and writes to the owner. An ordinary read falls back to Redis if the owner is unreachable.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use tokio::sync::OnceCell;

use super::broadcast::REDIS_CACHE;
use super::cache::Cache;
use super::redirect_counter::RedirectCounter;
use super::store::Store;
use super::{IdempotencyKey, REQUEST_TIMEOUT, Reply, Request, Write, inherit_redirects, watch_peers};
use crate::hash_ring::HashRing;
use crate::net::http;
use crate::net::peers::Peers;
use crate::node::lifecycle::MemberList;
use crate::node::{Node, NodeFuture};
use crate::servers::spawn_peer_server;
use crate::shortener::{Links, Target, Unavailable, WriteResult, api};
use crate::sync::Mutex;
use crate::system::bugs::{self, Flaw, Trigger, source_file};
use crate::system::description::{STALE_READ_ANOMALIES, SystemDescription};
use crate::system::{Level, System, claims, fixed_in};

/// The link shortener on a single Redis server, with each link cached only on its owner.
pub const REDIS_RING: System = System {
    name: "redis-ring",
    about: "link shortener on a single Redis server; consistent hashing picks one node to cache each link",
    gives_up: "fresh reads, and write availability while a link's owner is unreachable",
    source: "Karger et al. 1997; \"Distributed systems training in Elixir\", part 3",
    story: SystemDescription {
        mechanism: "Redis stores the links, and a consistent-hash ring assigns each link to one owner node. Only the \
                    owner caches the link, and all writes go through the owner. Other nodes forward reads to the \
                    owner, and fall back to Redis if the owner is unreachable.",
        ..REDIS_CACHE.story
    },
    start: |node| start(node, CORRECT_CONFIG),
    ..REDIS_CACHE
};

/// A buggy variant that executes a write twice if the network duplicates the request.
pub const REDIS_RING_TWICE: System = System {
    name: "redis-ring-twice",
    about: "`redis-ring` without deduplication, so a duplicated request is executed twice",
    gives_up: "exactly-once execution: a duplicated write can restore an old URL, or take effect after being reported \
               as failed",
    source: "Birrell & Nelson 1984, \"Implementing remote procedure calls\" (at most once)",
    claims: claims::WEAKENED_TIMELINE,
    story: SystemDescription {
        mechanism: "This variant is `redis-ring`, except that the owner does not detect duplicate requests.",
        failures: &[fixed_in(
            "redis-ring",
            &["never-written", "stale-read", "non-linearizable", "thin-air-read"],
            "Check each write's idempotency key, and respond to a duplicate with the original result.",
            "The owner must remember the results of each node's recent requests.",
        )],
    },
    start: |node| start(node, VariantConfig { deduplicates: false, ..CORRECT_CONFIG }),
    ..REDIS_RING
};

pub(crate) const REDIS_RING_TWICE_FLAW: Flaw = Flaw::bug(
    &REDIS_RING_TWICE,
    "redis-ring",
    "a link's owner does not check idempotency keys",
    source_file!("shortener/cached/owner.rs"),
    &[Trigger::new("lifecycle", "late", &["never-written", "thin-air-read", "non-linearizable"])],
);

/// A buggy variant in which a link returns to an owner that has an old entry for it.
pub const REDIS_RING_RETURNS_STALE: System = System {
    name: "redis-ring-returns-stale",
    about: "`redis-ring`, but an owner never revalidates its cache, even after another node has owned the link",
    gives_up: "convergence: an owner that returns after a resize serves the old URL forever",
    source: "twitter/twemproxy#604",
    claims: &[claims::weakened(Level::Timeline, &["none", "resize"])],
    story: SystemDescription {
        mechanism: "This variant is `redis-ring`, except that entries never expire, because the owner expects to see every \
                    write. It keeps them when the ring changes.",
        failures: &[fixed_in(
            "redis-ring",
            STALE_READ_ANOMALIES,
            "Revalidate every cached entry when the ring changes, and let entries expire.",
            "One Redis read for each link in use after a resize.",
        )],
    },
    start: |node| start(node, VariantConfig { trusts_cache: true, ..CORRECT_CONFIG }),
    ..REDIS_RING
};

pub(crate) const REDIS_RING_RETURNS_STALE_FLAW: Flaw = Flaw::bug(
    &REDIS_RING_RETURNS_STALE,
    "redis-ring",
    "an owner keeps its cached links while another node owns and changes them",
    source_file!("shortener/cached/owner.rs"),
    &[Trigger::new("retarget", "resize", bugs::STALE_READS)],
);

/// The settings that distinguish the variants.
#[derive(Clone, Copy, Debug)]
struct VariantConfig {
    /// Whether the owner replies to a duplicate request with the result of the original request.
    deduplicates: bool,
    /// Whether the owner assumes that it has seen every write to its links.
    trusts_cache: bool,
}

const CORRECT_CONFIG: VariantConfig = VariantConfig { deduplicates: true, trusts_cache: false };

fn start(node: Node, config: VariantConfig) -> NodeFuture {
    Box::pin(async move {
        let ttl = if config.trusts_cache { Duration::MAX } else { super::parameters::ttl(node.parameters) };
        let links = OwnerCachedLinks {
            node_id: node.id.clone(),
            ring: Arc::new(Mutex::new(ring_of(&node.lifecycle.members()))),
            store: Store::new(&node),
            cache: Cache::new(ttl, node.state_log()),
            peers: Peers::new(&node),
            redirect_counter: RedirectCounter::open(&node).await?,
            cas_timeout: cas_timeout(&node),
            sent_write_count: Arc::default(),
            recent_writes: Arc::default(),
            config,
        };
        // The reads of all nodes reach the owner of their link.
        links
            .cache
            .follow_skipped_time(&node, |traffic| traffic.hourly_reads.values().copied().fold(0, u32::saturating_add));
        watch_peers(&node, &links.peers, &links.redirect_counter, &links.cache);
        let member = links.clone();
        let own_node = node.clone();
        node.lifecycle.on_members(async move |list| {
            member.follow_members(list);
            inherit_redirects(&own_node, list, &member.peers, &member.redirect_counter).await;
        });
        let owner = links.clone();
        spawn_peer_server(node.clone(), async move |_, request| owner.handle_request(request).await);
        http::serve(&node.net, api::router(links)).await
    })
}

fn ring_of(list: &MemberList) -> HashRing {
    HashRing::new(&Vec::from_iter(list.members.clone()))
}

/// Returns how long a node waits for the owner to execute a compare-and-set. The owner can start its last attempt
/// late, and then needs three more round trips.
fn cas_timeout(node: &Node) -> Duration {
    2 * REQUEST_TIMEOUT * node.net.timeout_scale()
}

#[derive(Clone)]
struct OwnerCachedLinks {
    node_id: Arc<str>,
    ring: Arc<Mutex<HashRing>>,
    store: Store,
    cache: Cache,
    peers: Peers<Request, Reply>,
    redirect_counter: RedirectCounter,
    cas_timeout: Duration,
    /// The number of writes that this incarnation of the node has sent to owners.
    sent_write_count: Arc<AtomicU64>,
    recent_writes: Arc<Mutex<RecentWrites>>,
    config: VariantConfig,
}

/// The results of recent writes, keyed by the sender's incarnation and sequence number. A cell is empty until its write
/// completes.
type RecentWrites = BTreeMap<Arc<str>, BTreeMap<u64, Arc<OnceCell<Reply>>>>;

/// The number of recent writes that are remembered for each incarnation. This is far more than are ever in flight at
/// once.
const DEDUP_WINDOW: u64 = 1000;

/// Methods that run on a link's owner.
impl OwnerCachedLinks {
    async fn handle_request(&self, request: Request) -> Reply {
        match request {
            Request::Heartbeat(peer_lengths) => {
                Reply::Redirects(self.redirect_counter.segments_missing_from(&peer_lengths))
            }
            Request::LookUp(code) => Reply::Found(self.look_up(&code).await.map_err(Into::into)),
            Request::Write(idempotency_key, write) => {
                let write = async || Reply::Written(self.write_as_owner(&write).await.map_err(Into::into));
                // Deliberate bug in `redis-ring-twice`.
                if !self.config.deduplicates {
                    return write().await;
                }
                self.result_cell(idempotency_key).get_or_init(write).await.clone()
            }
            _ => Reply::Taken,
        }
    }

    /// Returns the cell that holds, or will hold, the result of this write.
    fn result_cell(&self, (incarnation, sequence_number): IdempotencyKey) -> Arc<OnceCell<Reply>> {
        let mut recent_writes = self.recent_writes.lock();
        let results = recent_writes.entry(incarnation).or_default();
        *results = results.split_off(&sequence_number.saturating_sub(DEDUP_WINDOW));
        results.entry(sequence_number).or_default().clone()
    }

    async fn look_up(&self, code: &str) -> Result<Option<String>, Unavailable> {
        let entry = match self.cache.get_fresh(code) {
            Some(entry) => entry,
            None => match self.cache.read_through(&self.store, code).await {
                Ok(entry) => self.cache.insert_unless_older(code, entry),
                Err(redis_error) => self.cache.get_any_age(code).ok_or(redis_error)?,
            },
        };
        Ok(entry.url)
    }

    async fn write_as_owner(&self, write: &Write) -> Result<WriteResult, Unavailable> {
        match self.store.write(write).await {
            Ok((result, entry)) => {
                self.cache.insert_unless_older(write.code(), entry);
                Ok(result)
            }
            Err(error) => {
                self.cache.mark_stale(write.code());
                Err(error)
            }
        }
    }
}

/// Methods that run on the node that receives a client's request.
impl OwnerCachedLinks {
    /// Returns the owner of a link, or `None` if this node is the owner.
    fn remote_owner(&self, code: &str) -> Option<Arc<str>> {
        Some(self.ring.lock().owner(code)).filter(|owner| **owner != self.node_id).cloned()
    }

    /// Rebuilds the ring for a new member list. Another owner may have changed a link since this node last owned it.
    fn follow_members(&self, list: &MemberList) {
        if list.number == 0 {
            return;
        }

        *self.ring.lock() = ring_of(list);
        // Deliberate bug in `redis-ring-returns-stale`.
        if !self.config.trusts_cache {
            self.cache.mark_all_stale();
        }
    }

    /// Requests a link's target from its owner.
    async fn look_up_at_owner(&self, code: &str) -> Result<Option<String>, Unavailable> {
        let Some(owner) = self.remote_owner(code) else { return self.look_up(code).await };
        match self
            .peers
            .request(&owner, Request::LookUp(code.to_owned()), REQUEST_TIMEOUT * self.peers.timeout_scale())
            .await
        {
            Ok(Reply::Found(result)) => Ok(result?),
            Ok(reply) => Err(Unavailable::NoEffect(format!("{owner} answered {reply:?}"))),
            // The request had no effect: the redirect has not been counted yet, and a lookup changes nothing.
            Err(error) => Err(Unavailable::NoEffect(error.describe())),
        }
    }
}

#[async_trait]
impl Links for OwnerCachedLinks {
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        self.write_link(Write::Create { code: code.to_owned(), url: url.to_owned() }).await
    }

    async fn write_link(&self, write: Write) -> Result<WriteResult, Unavailable> {
        let Some(owner) = self.remote_owner(write.code()) else { return self.write_as_owner(&write).await };
        let timeout = match write {
            Write::CompareAndSet { .. } | Write::CompareAndDelete { .. } => self.cas_timeout,
            _ => REQUEST_TIMEOUT * self.peers.timeout_scale(),
        };

        let idempotency_key =
            (self.redirect_counter.incarnation().clone(), self.sent_write_count.fetch_add(1, Ordering::Relaxed));
        match self.peers.request(&owner, Request::Write(idempotency_key, write), timeout).await? {
            Reply::Written(result) => Ok(result?),
            reply => Err(Unavailable::MayTakeEffect(format!("{owner} answered {reply:?}"))),
        }
    }

    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        let url = match self.look_up_at_owner(code).await {
            Ok(url) => url,
            Err(_) => self.store.read(code).await?.url,
        };
        Ok(url.map(Target::from))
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
        Ok(self.look_up_at_owner(code).await?.map(Target::from))
    }

    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        Ok(self.redirect_counter.redirect_count(code))
    }
}
