//! A small replicated key-value service over HTTP, as somebody's own: with a bug and without, and after each of the changes
//! that such a service sees in a month.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{Request, StatusCode};
use axum::routing::{get, post};
use http_body_util::Full;
use netsplit::prelude::*;
use netsplit::systems::http;
use netsplit::workloads::over_http;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

/// What is wrong with the service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Flaw {
    /// Nothing any more.
    None,
    /// A read asks the node alone, which may not have heard of the newest write.
    LocalReads,
    /// A write is answered before a majority has it.
    EarlyAnswers,
    /// Nobody is served: whatever was wrong can't be seen.
    Closed,
}

/// What changes in the service while its bug is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    Nothing,
    Header,
    MoreWork,
    OtherOrder,
    Retry,
    OtherSerialisation,
    LogLine,
    RenamedRoute,
    CachedConnections,
    OneMoreRoundTrip,
    OtherTimeout,
}

use Change::*;

/// The service after each change. A system's process is a plain function, so each has its own.
macro_rules! after_each_change {
    ($flaw:expr) => {
        after_each_change!($flaw, Nothing, Header, MoreWork, OtherOrder, Retry, OtherSerialisation, LogLine, RenamedRoute,
            CachedConnections, OneMoreRoundTrip, OtherTimeout)
    };
    ($flaw:expr, $($change:expr),+) => {
        [$(($change, system(|node| Box::pin(serve(node, $change, $flaw))))),+]
    };
}

/// A service, and what was changed in it.
pub(super) type Services = [(Change, System); 11];

pub(super) static LOCAL_READS: Services = after_each_change!(Flaw::LocalReads);
pub(super) static EARLY_ANSWERS: Services = after_each_change!(Flaw::EarlyAnswers);
pub(super) static MENDED: Services = after_each_change!(Flaw::None);
pub(super) static CLOSED: Services = after_each_change!(Flaw::Closed);

const fn system(process: fn(Node) -> NodeFuture) -> System {
    System {
        about: "a key-value service",
        offers: &[REGISTERS],
        claims: &[Claim { level: Level::Linearizable, under: &["none", "partition"], weakened: false }],
        ..System::new("kv-service", process)
    }
}

pub(super) static WORKLOAD: Workload = read_write(|net, deadline| {
    over_http(net, deadline, |http, node, op| {
        Box::pin(async move {
            let number = op.number(0).map(|number| number.to_string());
            let method = if number.is_some() { "PUT" } else { "GET" };
            let request = Request::builder().method(method).uri(format!("/kv/{}", op.key())).header("host", &**node);
            let answer =
                http.call(node, request.body(Full::from(number.unwrap_or_default())).expect("it is one")).await?;
            match answer.status() {
                StatusCode::OK => Ok(shown(std::str::from_utf8(answer.body()).ok().and_then(|text| text.parse().ok()))),
                StatusCode::NOT_FOUND => Ok(Value::Nil),
                StatusCode::NO_CONTENT => Ok(op.value()),
                status => Err(CallError::Lost(status.to_string())),
            }
        })
    })
});

/// What a node knows of a key.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Entry {
    version: u64,
    node: String,
    number: Option<i64>,
}

struct Store {
    node: Node,
    change: Change,
    flaw: Flaw,
    entries: Mutex<BTreeMap<String, Entry>>,
    connections: Mutex<BTreeMap<Arc<str>, http::Client>>,
}

type App = State<Arc<Store>>;

async fn serve(node: Node, change: Change, flaw: Flaw) -> Result<(), NodeError> {
    let net = node.net.clone();
    let (entries, connections) = (Mutex::default(), Mutex::default());
    let store = Arc::new(Store { node, change, flaw, entries, connections });
    let copies = if change == RenamedRoute { "/v2/copies/{key}" } else { "/copies/{key}" };
    let router = Router::new().route("/kv/{key}", get(read).put(write)).route(copies, get(copy).post(keep));
    http::serve(&net, router.route("/health", post(|| async {})).with_state(store)).await
}

async fn read(State(store): App, Path(key): Path<String>) -> Result<String, StatusCode> {
    store.work().await?;
    let entry = if store.flaw == Flaw::LocalReads { store.own(&key) } else { store.newest(&key).await? };
    if store.flaw != Flaw::LocalReads {
        store.spread(&key, &entry).await?;
    }
    entry.number.map(|number| number.to_string()).ok_or(StatusCode::NOT_FOUND)
}

async fn write(State(store): App, Path(key): Path<String>, number: String) -> Result<StatusCode, StatusCode> {
    store.work().await?;
    let number = number.parse().map_err(|_| StatusCode::BAD_REQUEST)?;
    let version = store.newest(&key).await?.version + 1;
    let entry = Entry { version, node: store.node.id.to_string(), number: Some(number) };
    if store.flaw == Flaw::EarlyAnswers {
        store.take(&key, entry.clone());
        spawn(async move {
            let _nobody_waits = store.spread(&key, &entry).await;
        });
    } else {
        store.spread(&key, &entry).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}

async fn copy(State(store): App, Path(key): Path<String>) -> String {
    serde_json::to_string(&store.own(&key)).expect("it has a JSON form")
}

async fn keep(State(store): App, Path(key): Path<String>, body: String) {
    let parts: Vec<&str> = body.split(' ').collect();
    let entry = match parts[..] {
        [version, node, number] if store.change == OtherSerialisation => {
            Entry { version: version.parse().unwrap_or(0), node: node.into(), number: number.parse().ok() }
        }
        _ => serde_json::from_str(&body).unwrap_or_default(),
    };
    store.take(&key, entry);
}

impl Store {
    async fn work(&self) -> Result<(), StatusCode> {
        match self.change {
            MoreWork => sleep(Duration::from_millis(50)).await,
            LogLine => tracing::info!("a request"),
            _ => {}
        }
        if self.flaw == Flaw::Closed { Err(StatusCode::SERVICE_UNAVAILABLE) } else { Ok(()) }
    }

    fn own(&self, key: &str) -> Entry {
        self.entries.lock().expect("no holder panics").get(key).cloned().unwrap_or_default()
    }

    fn take(&self, key: &str, entry: Entry) {
        let mut entries = self.entries.lock().expect("no holder panics");
        let own = entries.entry(key.into()).or_default();
        *own = entry.max(own.clone());
    }

    /// The newest of what a majority has.
    async fn newest(&self, key: &str) -> Result<Entry, StatusCode> {
        let answers = self.majority("GET", key, String::new()).await?;
        let others = answers.iter().filter_map(|answer| serde_json::from_slice(answer).ok());
        Ok(others.chain([self.own(key)]).max().unwrap_or_default())
    }

    /// Has a majority take an entry.
    async fn spread(&self, key: &str, entry: &Entry) -> Result<(), StatusCode> {
        self.take(key, entry.clone());
        let body = match (self.change, entry.number) {
            (OtherSerialisation, Some(number)) => format!("{} {} {number}", entry.version, entry.node),
            _ => serde_json::to_string(entry).expect("it has a JSON form"),
        };
        self.majority("POST", key, body).await.map(|_| ())
    }

    /// Asks one peer after another until a majority, with this node, has answered.
    async fn majority(&self, method: &str, key: &str, body: String) -> Result<Vec<Vec<u8>>, StatusCode> {
        let mut peers = self.node.peers.clone();
        if self.change == OtherOrder {
            peers.reverse();
        }
        let mut answers = Vec::new();
        for peer in &peers {
            let mut answer = self.ask(peer, method, key, &body).await;
            if self.change == Retry && answer.is_none() {
                answer = self.ask(peer, method, key, &body).await;
            }
            answers.extend(answer);
            if answers.len() + 1 >= self.node.majority() {
                return Ok(answers);
            }
        }
        Err(StatusCode::SERVICE_UNAVAILABLE)
    }

    async fn ask(&self, peer: &Arc<str>, method: &str, key: &str, body: &str) -> Option<Vec<u8>> {
        let patience = Duration::from_millis(if self.change == OtherTimeout { 120 } else { 200 });
        let cached = self.connections.lock().expect("no holder panics").remove(peer);
        let mut client = cached.unwrap_or_else(|| http::Client::new(self.node.net.clone(), patience));
        let request = |method: &str, path: String, body: &str| {
            let request = Request::builder().method(method).uri(path).header("host", &**peer);
            let request = if self.change == Header { request.header("x-request-id", "a1b2c3d4") } else { request };
            request.body(Full::from(body.to_owned())).expect("it is one")
        };
        if self.change == OneMoreRoundTrip {
            client.call(peer, request("POST", "/health".into(), "")).await.ok()?;
        }
        let version = if self.change == RenamedRoute { "/v2" } else { "" };
        let answer = client.call(peer, request(method, format!("{version}/copies/{key}"), body)).await.ok()?;
        if self.change == CachedConnections {
            self.connections.lock().expect("no holder panics").insert(peer.clone(), client);
        }
        answer.status().is_success().then(|| answer.into_body().to_vec())
    }
}
