//! A service as others write it: it names `tokio`, `axum` and `reqwest`, and nothing of netsplit.

use std::time::Duration;

use bytes::Bytes;
use hyper::{Request, Response};

use super::{asking, within};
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

    /// Counts its starts in a file, shouts lines on port 7100, and answers over HTTP what all of `peers` say.
    pub(super) async fn serve(peers: Vec<String>) -> std::io::Result<()> {
        let lives = tokio::fs::read_to_string("data/lives").await.unwrap_or_default();
        let mut file = tokio::fs::OpenOptions::new().create(true).append(true).open("data/lives").await?;
        file.write_all(b"x").await?;
        file.sync_data().await?;
        tokio::spawn(shout(lives.len() + 1));
        let app = Router::new().route("/all", get(all)).route("/own", get(own)).with_state(Arc::new(peers));
        axum::serve(TcpListener::bind("0.0.0.0:80").await?, app).await
    }

    async fn shout(lives: usize) -> std::io::Result<()> {
        let listener = TcpListener::bind(("0.0.0.0", 7100)).await?;
        loop {
            let (stream, _) = listener.accept().await?;
            tokio::spawn(async move {
                let (input, mut output) = stream.into_split();
                let mut input = BufReader::new(input).lines();
                while let Ok(Some(line)) = input.next_line().await {
                    output.write_all(format!("{} {lives}\n", line.to_uppercase()).as_bytes()).await?;
                }
                Ok::<_, std::io::Error>(())
            });
        }
    }

    pub(super) async fn own() -> Result<String, String> {
        let ask = async {
            let mut stream = BufReader::new(TcpStream::connect("n1:7100").await?);
            stream.write_all(b"hello\n").await?;
            let mut line = String::new();
            stream.read_line(&mut line).await?;
            Ok::<_, std::io::Error>(line.trim().to_owned())
        };
        ask.await.map(|line| format!("{line:?}")).map_err(|error| error.to_string())
    }

    async fn all(State(peers): State<Arc<Vec<String>>>) -> Result<String, String> {
        let client = reqwest::Client::new();
        let mut asked = JoinSet::new();
        for peer in peers.iter() {
            let request = client.get(format!("http://{peer}/own"));
            asked.spawn(async move { request.send().await?.error_for_status()?.json::<String>().await });
        }
        let answers = asked.join_all().await.into_iter().collect::<Result<Vec<_>, _>>();
        answers.map(|answers| answers.join(", ")).map_err(|error| error.to_string())
    }
}

#[test]
fn a_service_that_names_nothing_of_netsplit_runs_on_simulated_nodes() {
    let mut cluster = Cluster::start(3, |node| {
        let peers = node.peers.iter().map(|peer| format!("{peer}:80")).collect();
        Box::pin(within(node, async { Ok(service::serve(peers).await?) }))
    });
    let answer = all(&mut cluster);
    assert_eq!(answer.body(), "HELLO 1, HELLO 1");
    assert!(!answer.headers().contains_key("date"), "{answer:?}");
    cluster.sim.crash("n1");
    cluster.sim.bounce("n1");
    assert_eq!(all(&mut cluster).body(), "HELLO 2, HELLO 2");
}

/// What n2 answers of the others.
fn all(cluster: &mut Cluster) -> Response<Bytes> {
    cluster.ask(|net| async move {
        let request = Request::get("http://n2/all").body("").expect("the request is well formed");
        HttpClient::new(net, Duration::from_secs(1)).execute(request).await.expect("the request should succeed")
    })
}

#[test]
fn a_services_own_client_asks_over_the_network_of_a_workload() {
    let mut cluster = Cluster::start(1, |node| Box::pin(within(node, async { Ok(service::serve(Vec::new()).await?) })));
    let (line, error) = cluster
        .ask(|net| asking(net, async { (service::own().await, super::tokio::fs::read("journal").await.unwrap_err()) }));
    assert_eq!((line.as_deref(), error.kind()), (Ok("\"HELLO 1\""), std::io::ErrorKind::Unsupported));
}

#[tokio::test]
async fn outside_of_a_simulation_it_says_how_to_start() {
    let error = super::tokio::net::TcpListener::bind("0.0.0.0:80")
        .await
        .expect_err("binding outside a simulated node should fail");
    assert!(error.to_string().contains("drop_in::within"), "{error}");
}
