//! A replicated key-value store that uses only axum and tokio. Reads and writes both wait for a majority of the nodes,
//! so the store stays linearizable during a partition. It keeps its data in memory, so crashes lose writes.
//!
//! ```sh
//! cargo run --example axum_store -- 127.0.0.1:8001 127.0.0.1:9001 127.0.0.1:9002,127.0.0.1:9003
//! ```
//!
//! The arguments are the address for clients, the address for other nodes, and the addresses of the other nodes.

#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::unwrap_used,
    reason = "this is an ordinary server that was not written for netsplit"
)]

use std::collections::HashMap;
use std::error::Error;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::get;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;

/// A version number, the node that wrote the value, and the value.
type VersionedValue = (u64, String, String);

struct Store {
    own_address: String,
    peers: Vec<String>,
    values: Mutex<HashMap<String, VersionedValue>>,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let (Some(client_address), Some(own_address), Some(peers)) = (arguments.next(), arguments.next(), arguments.next())
    else {
        return Err("usage: axum_store CLIENT_ADDRESS NODE_ADDRESS PEER_ADDRESS,PEER_ADDRESS...".into());
    };
    let peers = peers.split(',').map(str::to_owned).collect();
    let store = Arc::new(Store { own_address: own_address.clone(), peers, values: Mutex::default() });
    tokio::spawn(serve_peers(TcpListener::bind(&own_address).await?, store.clone()));
    let routes = Router::new()
        .route("/health", get(|| async { "ok" }))
        .route("/kv/{key}", get(read).put(write))
        .with_state(store);
    axum::serve(TcpListener::bind(&client_address).await?, routes).await?;
    Ok(())
}

async fn read(State(store): State<Arc<Store>>, Path(key): Path<String>) -> Result<String, StatusCode> {
    let newest = store.read_newest(&key).await?.ok_or(StatusCode::NOT_FOUND)?;
    // Write the value back to a majority, so that a later read cannot return an older value.
    store.call_majority(format!("put {key} {} {} {}", newest.0, newest.1, newest.2)).await?;
    Ok(newest.2)
}

async fn write(State(store): State<Arc<Store>>, Path(key): Path<String>, value: String) -> Result<(), StatusCode> {
    let version = store.read_newest(&key).await?.map_or(1, |newest| newest.0 + 1);
    store.call_majority(format!("put {key} {version} {} {value}", store.own_address)).await?;
    Ok(())
}

impl Store {
    async fn read_newest(&self, key: &str) -> Result<Option<VersionedValue>, StatusCode> {
        let responses = self.call_majority(format!("get {key}")).await?;
        Ok(responses.iter().filter_map(|response| parse_versioned_value(response)).max())
    }

    /// Sends a request to all nodes and returns the responses of a majority, including this node.
    async fn call_majority(&self, request: String) -> Result<Vec<String>, StatusCode> {
        let (sender, mut receiver) = mpsc::channel(self.peers.len() + 1);
        for peer in self.peers.clone() {
            let (sender, request) = (sender.clone(), request.clone());
            tokio::spawn(async move {
                if let Ok(Ok(response)) =
                    tokio::time::timeout(Duration::from_millis(500), call_peer(&peer, &request)).await
                {
                    let _ = sender.send(response).await;
                }
            });
        }
        drop(sender);
        let mut responses = vec![self.handle_request(&request)];
        while responses.len() <= self.peers.len().div_ceil(2) {
            responses.push(receiver.recv().await.ok_or(StatusCode::SERVICE_UNAVAILABLE)?);
        }
        Ok(responses)
    }

    /// Handles the requests `get KEY` and `put KEY VERSION WRITER VALUE`.
    fn handle_request(&self, request: &str) -> String {
        let mut values = self.values.lock().unwrap();
        let (verb, rest) = request.split_once(' ').unwrap_or_default();
        let (key, versioned_text) = rest.split_once(' ').unwrap_or((rest, ""));
        if let (true, Some(new_value)) = (verb == "put", parse_versioned_value(versioned_text)) {
            let current_value = values.entry(key.to_owned()).or_default();
            *current_value = new_value.max(current_value.clone());
        }
        values.get(key).map_or_default(|(version, writer, value)| format!("{version} {writer} {value}"))
    }
}

fn parse_versioned_value(text: &str) -> Option<VersionedValue> {
    let mut words = text.splitn(3, ' ');
    Some((words.next()?.parse().ok()?, words.next()?.to_owned(), words.next()?.to_owned()))
}

async fn call_peer(peer: &str, request: &str) -> std::io::Result<String> {
    let mut stream = BufReader::new(TcpStream::connect(peer).await?);
    stream.write_all(format!("{request}\n").as_bytes()).await?;
    let mut response = String::new();
    stream.read_line(&mut response).await?;
    Ok(response.trim_end().to_owned())
}

async fn serve_peers(listener: TcpListener, store: Arc<Store>) {
    while let Ok((stream, _)) = listener.accept().await {
        let store = store.clone();
        tokio::spawn(async move {
            let mut stream = BufReader::new(stream);
            let mut request = String::new();
            if stream.read_line(&mut request).await.is_ok() {
                let _ = stream.write_all(format!("{}\n", store.handle_request(request.trim_end())).as_bytes()).await;
            }
        });
    }
}
