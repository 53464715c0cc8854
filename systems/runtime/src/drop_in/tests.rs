//! Tests the drop-in modules with an ordinary service that uses only the `tokio`, `axum` and `reqwest` APIs.

use std::time::Duration;

use bytes::Bytes;
use hyper::{Request, Response};

use super::{run_as_client, within};
use crate::net::http_client::HttpClient;
use crate::test_cluster::Cluster;

mod service {
    use std::sync::Arc;

    use crate::drop_in::{axum, reqwest, tokio};

    use axum::Router;
    use axum::extract::State;
    use axum::routing::get;
    use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
    use tokio::net::{TcpListener, TcpStream};
    use tokio::task::JoinSet;

    /// Runs the service. It counts its starts in a file, echoes lines in uppercase on port 7100, and serves the
    /// combined responses of `peers` over HTTP.
    pub(super) async fn serve(peers: Vec<String>) -> std::io::Result<()> {
        let previous_starts = tokio::fs::read_to_string("data/lives").await.unwrap_or_default();
        let mut file = tokio::fs::OpenOptions::new().create(true).append(true).open("data/lives").await?;
        file.write_all(b"x").await?;
        file.sync_data().await?;
        tokio::spawn(serve_uppercase_echo(previous_starts.len() + 1));
        let app = Router::new()
            .route("/all", get(query_all_peers))
            .route("/own", get(query_echo_server))
            .with_state(Arc::new(peers));
        axum::serve(TcpListener::bind("0.0.0.0:80").await?, app).await
    }

    async fn serve_uppercase_echo(start_count: usize) -> std::io::Result<()> {
        let listener = TcpListener::bind(("0.0.0.0", 7100)).await?;
        loop {
            let (stream, _) = listener.accept().await?;
            tokio::spawn(async move {
                let (input, mut output) = stream.into_split();
                let mut input = BufReader::new(input).lines();
                while let Ok(Some(line)) = input.next_line().await {
                    output.write_all(format!("{} {start_count}\n", line.to_uppercase()).as_bytes()).await?;
                }
                Ok::<_, std::io::Error>(())
            });
        }
    }

    pub(super) async fn query_echo_server() -> Result<String, String> {
        let request = async {
            let mut stream = BufReader::new(TcpStream::connect("n1:7100").await?);
            stream.write_all(b"hello\n").await?;
            let mut line = String::new();
            stream.read_line(&mut line).await?;
            Ok::<_, std::io::Error>(line.trim().to_owned())
        };
        request.await.map(|line| format!("{line:?}")).map_err(|error| error.to_string())
    }

    async fn query_all_peers(State(peers): State<Arc<Vec<String>>>) -> Result<String, String> {
        let client = reqwest::Client::new();
        let mut requests = JoinSet::new();
        for peer in peers.iter() {
            let request = client.get(format!("http://{peer}/own"));
            requests.spawn(async move { request.send().await?.error_for_status()?.json::<String>().await });
        }
        let responses = requests.join_all().await.into_iter().collect::<Result<Vec<_>, _>>();
        responses.map(|responses| responses.join(", ")).map_err(|error| error.to_string())
    }
}

#[test]
fn unmodified_service_runs_on_simulated_nodes() {
    let mut cluster = Cluster::start_node(3, |node| {
        let peers = node.peers.iter().map(|peer| format!("{peer}:80")).collect();
        Box::pin(within(node, async { Ok(service::serve(peers).await?) }))
    });
    let response = get_all_from_n2(&mut cluster);
    assert_eq!(response.body(), "HELLO 1, HELLO 1");
    assert!(!response.headers().contains_key("date"), "{response:?}");
    cluster.sim.crash("n1");
    cluster.sim.bounce("n1");
    assert_eq!(get_all_from_n2(&mut cluster).body(), "HELLO 2, HELLO 2");
}

/// Requests `/all` from n2, which combines the responses of its peers.
fn get_all_from_n2(cluster: &mut Cluster) -> Response<Bytes> {
    cluster.run_client(|net| async move {
        let request = Request::get("http://n2/all").body("").expect("the request is well formed");
        HttpClient::new(net, Duration::from_secs(1)).execute(request).await.expect("the request should succeed")
    })
}

#[test]
fn service_client_uses_the_workload_network() {
    let mut cluster =
        Cluster::start_node(1, |node| Box::pin(within(node, async { Ok(service::serve(Vec::new()).await?) })));
    let (line, error) = cluster.run_client(|net| {
        run_as_client(net, async {
            (service::query_echo_server().await, super::tokio::fs::read("journal").await.unwrap_err())
        })
    });
    assert_eq!((line.as_deref(), error.kind()), (Ok("\"HELLO 1\""), std::io::ErrorKind::Unsupported));
}

#[tokio::test]
async fn error_outside_a_simulation_explains_how_to_start_the_service() {
    let error = super::tokio::net::TcpListener::bind("0.0.0.0:80")
        .await
        .expect_err("binding outside a simulated node should fail");
    assert!(error.to_string().contains("call it from an async task of a netsplit node"), "{error}");
}
