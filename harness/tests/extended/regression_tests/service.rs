//! A small replicated key-value service over HTTP that represents a user's service. It has buggy and fixed versions,
//! and each version can be combined with a routine code change.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{Request, StatusCode};
use axum::routing::{get, post};
use http_body_util::Full;
use netsplit::prelude::*;
use netsplit_runtime::net::http;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

/// The bug that a version of the service has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ServiceBug {
    /// The service is correct.
    None,
    /// Reads use only the local replica, which may not have the latest write.
    LocalReads,
    /// Writes are acknowledged before they reach a majority.
    EarlyAcks,
    /// Every client request fails, so no bug can be observed.
    Unavailable,
}

/// A routine code change that is made to the service after its regression test was saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CodeChange {
    /// The service is unmodified.
    Nothing,
    /// Requests to peers have an extra header.
    Header,
    /// Each client request takes 50 ms longer.
    MoreWork,
    /// Peers are contacted in reverse order.
    OtherOrder,
    /// A failed request to a peer is retried once.
    Retry,
    /// Replicated entries are encoded as plain text instead of JSON.
    OtherSerialisation,
    /// Each client request is logged.
    LogLine,
    /// The replication route has a `/v2` prefix.
    RenamedRoute,
    /// Connections to peers are reused.
    CachedConnections,
    /// A health check precedes each request to a peer.
    OneMoreRoundTrip,
    /// The timeout for requests to peers is 120 ms instead of 200 ms.
    OtherTimeout,
}

use CodeChange::*;

/// Builds one `System` for each change. A system's entry point is a function pointer that cannot capture the change, so
/// each system needs its own function.
macro_rules! after_each_change {
    ($flaw:expr) => {
        after_each_change!($flaw, Nothing, Header, MoreWork, OtherOrder, Retry, OtherSerialisation, LogLine, RenamedRoute,
            CachedConnections, OneMoreRoundTrip, OtherTimeout)
    };
    ($flaw:expr, $($change:expr),+) => {
        [$(($change, system(|node| Box::pin(serve(node, $change, $flaw))))),+]
    };
}

/// The versions of a service, each paired with the change that was applied. The first version is unmodified.
pub(super) type ServiceVersions = [(CodeChange, System); 11];

pub(super) static LOCAL_READS: ServiceVersions = after_each_change!(ServiceBug::LocalReads);
pub(super) static EARLY_ACKS: ServiceVersions = after_each_change!(ServiceBug::EarlyAcks);
pub(super) static FIXED: ServiceVersions = after_each_change!(ServiceBug::None);
pub(super) static UNAVAILABLE: ServiceVersions = after_each_change!(ServiceBug::Unavailable);

const fn system(start: fn(Node) -> NodeFuture) -> System {
    System {
        about: "a key-value service",
        offers: &[REGISTERS],
        claims: &[Claim { level: Level::Linearizable, under: &["none", "partition"], weakened: false }],
        ..System::new("kv-service", start)
    }
}

pub(super) static WORKLOAD: Workload =
    read_write(|net, deadline| Box::new(ServiceClient(http::Client::new(net, deadline))));

struct ServiceClient(http::Client);

impl Client for ServiceClient {
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin(async move {
            let number = op.number(0).map(|number| number.to_string());
            let method = if number.is_some() { "PUT" } else { "GET" };
            let request = Request::builder().method(method).uri(format!("/kv/{}", op.key())).header("host", &**node);
            let response =
                self.0.call(node, request.body(Full::from(number.unwrap_or_default())).expect("it is one")).await?;
            match response.status() {
                StatusCode::OK => {
                    Ok(to_history_value(std::str::from_utf8(response.body()).ok().and_then(|text| text.parse().ok())))
                }
                StatusCode::NOT_FOUND => Ok(Value::Nil),
                StatusCode::NO_CONTENT => Ok(op.value()),
                status => Err(CallError::Lost(status.to_string())),
            }
        })
    }
}

/// A replica's versioned value for a key.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Entry {
    version: u64,
    node: String,
    number: Option<i64>,
}

struct Store {
    node: Node,
    change: CodeChange,
    bug: ServiceBug,
    entries: Mutex<BTreeMap<String, Entry>>,
    connections: Mutex<BTreeMap<Arc<str>, http::Client>>,
}

type AppState = State<Arc<Store>>;

async fn serve(node: Node, change: CodeChange, bug: ServiceBug) -> Result<(), NodeError> {
    let net = node.net.clone();
    let (entries, connections) = (Mutex::default(), Mutex::default());
    let store = Arc::new(Store { node, change, bug, entries, connections });
    let replication_route = if change == RenamedRoute { "/v2/copies/{key}" } else { "/copies/{key}" };
    let router = Router::new()
        .route("/kv/{key}", get(handle_read).put(handle_write))
        .route(replication_route, get(handle_replica_get).post(handle_replica_put));
    http::serve(&net, router.route("/health", post(|| async {})).with_state(store)).await
}

async fn handle_read(State(store): AppState, Path(key): Path<String>) -> Result<String, StatusCode> {
    store.begin_request().await?;
    let entry =
        if store.bug == ServiceBug::LocalReads { store.local_entry(&key) } else { store.quorum_read(&key).await? };
    if store.bug != ServiceBug::LocalReads {
        store.quorum_write(&key, &entry).await?;
    }
    entry.number.map(|number| number.to_string()).ok_or(StatusCode::NOT_FOUND)
}

async fn handle_write(
    State(store): AppState,
    Path(key): Path<String>,
    number: String,
) -> Result<StatusCode, StatusCode> {
    store.begin_request().await?;
    let number = number.parse().map_err(|_| StatusCode::BAD_REQUEST)?;
    let version = store.quorum_read(&key).await?.version + 1;
    let entry = Entry { version, node: store.node.id.to_string(), number: Some(number) };
    if store.bug == ServiceBug::EarlyAcks {
        store.merge_entry(&key, entry.clone());
        spawn(async move {
            let _ignored_result = store.quorum_write(&key, &entry).await;
        });
    } else {
        store.quorum_write(&key, &entry).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}

async fn handle_replica_get(State(store): AppState, Path(key): Path<String>) -> String {
    serde_json::to_string(&store.local_entry(&key)).expect("the value serializes to JSON")
}

async fn handle_replica_put(State(store): AppState, Path(key): Path<String>, body: String) {
    let parts: Vec<&str> = body.split(' ').collect();
    let entry = match parts[..] {
        [version, node, number] if store.change == OtherSerialisation => {
            Entry { version: version.parse().unwrap_or(0), node: node.into(), number: number.parse().ok() }
        }
        _ => serde_json::from_str(&body).unwrap_or_default(),
    };
    store.merge_entry(&key, entry);
}

impl Store {
    async fn begin_request(&self) -> Result<(), StatusCode> {
        match self.change {
            MoreWork => sleep(Duration::from_millis(50)).await,
            LogLine => tracing::info!("a request"),
            _ => {}
        }
        if self.bug == ServiceBug::Unavailable { Err(StatusCode::SERVICE_UNAVAILABLE) } else { Ok(()) }
    }

    fn local_entry(&self, key: &str) -> Entry {
        self.entries.lock().expect("no holder panics").get(key).cloned().unwrap_or_default()
    }

    fn merge_entry(&self, key: &str, entry: Entry) {
        let mut entries = self.entries.lock().expect("no holder panics");
        let stored_entry = entries.entry(key.into()).or_default();
        *stored_entry = entry.max(stored_entry.clone());
    }

    /// Returns the newest entry for `key` among a majority of the nodes.
    async fn quorum_read(&self, key: &str) -> Result<Entry, StatusCode> {
        let responses = self.call_majority("GET", key, String::new()).await?;
        let peer_entries = responses.iter().filter_map(|response| serde_json::from_slice(response).ok());
        Ok(peer_entries.chain([self.local_entry(key)]).max().unwrap_or_default())
    }

    /// Writes `entry` to a majority of the nodes.
    async fn quorum_write(&self, key: &str, entry: &Entry) -> Result<(), StatusCode> {
        self.merge_entry(key, entry.clone());
        let body = match (self.change, entry.number) {
            (OtherSerialisation, Some(number)) => format!("{} {} {number}", entry.version, entry.node),
            _ => serde_json::to_string(entry).expect("the value serializes to JSON"),
        };
        self.call_majority("POST", key, body).await.map(|_| ())
    }

    /// Sends the request to one peer at a time until a majority, including this node, has responded. Returns the peers'
    /// response bodies.
    async fn call_majority(&self, method: &str, key: &str, body: String) -> Result<Vec<Vec<u8>>, StatusCode> {
        let mut peers = self.node.peers.clone();
        if self.change == OtherOrder {
            peers.reverse();
        }
        let mut responses = Vec::new();
        for peer in &peers {
            let mut response = self.call_peer(peer, method, key, &body).await;
            if self.change == Retry && response.is_none() {
                response = self.call_peer(peer, method, key, &body).await;
            }
            responses.extend(response);
            if responses.len() + 1 >= self.node.majority() {
                return Ok(responses);
            }
        }
        Err(StatusCode::SERVICE_UNAVAILABLE)
    }

    async fn call_peer(&self, peer: &Arc<str>, method: &str, key: &str, body: &str) -> Option<Vec<u8>> {
        let timeout = Duration::from_millis(if self.change == OtherTimeout { 120 } else { 200 });
        let cached_client = self.connections.lock().expect("no holder panics").remove(peer);
        let mut client = cached_client.unwrap_or_else(|| http::Client::new(self.node.net.clone(), timeout));
        let request = |method: &str, path: String, body: &str| {
            let request = Request::builder().method(method).uri(path).header("host", &**peer);
            let request = if self.change == Header { request.header("x-request-id", "a1b2c3d4") } else { request };
            request.body(Full::from(body.to_owned())).expect("it is one")
        };
        if self.change == OneMoreRoundTrip {
            client.call(peer, request("POST", "/health".into(), "")).await.ok()?;
        }
        let route_prefix = if self.change == RenamedRoute { "/v2" } else { "" };
        let response = client.call(peer, request(method, format!("{route_prefix}/copies/{key}"), body)).await.ok()?;
        if self.change == CachedConnections {
            self.connections.lock().expect("no holder panics").insert(peer.clone(), client);
        }
        response.status().is_success().then(|| response.into_body().to_vec())
    }
}
