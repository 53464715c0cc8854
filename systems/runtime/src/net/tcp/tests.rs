//! Tests of the byte stream and of the kernel's resources. The extended suite compares the socket calls with Linux.

use std::time::Duration;

use futures::FutureExt;
use rand::RngExt;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::net::Net;
use crate::net::call::CallError;
use crate::net::conditions::Conditions;
use crate::node::rng::labeled_rng;
use crate::node::{Node, NodeError, NodeFuture, spawn};
use crate::test_cluster::Cluster;

const PORT: u16 = 9000;
const TIMEOUT: Duration = Duration::from_mins(2);

fn start_echo_server(node: Node) -> NodeFuture {
    Box::pin(async move {
        let listener = node.net.listen(PORT).await?;
        loop {
            let (mut reader, mut writer) = tokio::io::split(listener.accept().await?);
            spawn(async move { drop(tokio::io::copy(&mut reader, &mut writer).await) });
        }
    })
}

fn loss(loss_permille: u16) -> Conditions {
    Conditions { loss_permille, ..Conditions::default() }
}

/// Sends `chunks` with a pause after each, and returns all bytes that come back.
async fn echo(net: Net, host: &str, chunks: Vec<Vec<u8>>) -> Vec<u8> {
    let (mut reader, mut writer) = tokio::io::split(net.connect(&host.into(), PORT, TIMEOUT).await.unwrap());
    let write = async {
        for chunk in chunks {
            writer.write_all(&chunk).await.unwrap();
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        writer.shutdown().await.unwrap();
    };

    let mut bytes = Vec::new();
    futures::join!(write, reader.read_to_end(&mut bytes)).1.unwrap();
    bytes
}

#[test]
fn bytes_arrive_once_and_in_order_whatever_the_network_does() {
    for seed in 0..20 {
        let mut rng = labeled_rng(seed, "stream");
        let mut random_chunk = || (0..=250).cycle().take(1 << rng.random_range(0..17)).collect();
        let chunks: Vec<Vec<u8>> = (0..100).map(|_| random_chunk()).collect();

        let change_network = |cluster: &mut Cluster, now_ms| {
            let (sim, a, b) = (&cluster.sim, "client-0", "n1");
            match if now_ms < 3000 { rng.random_range(0..40) } else { 0 } {
                0..=3 => {
                    sim.release(a, b);
                    cluster.links.set(a, b, loss(0));
                    cluster.links.set(b, a, loss(0));
                }
                4 => sim.partition_oneway(a, b),
                5 => sim.partition_oneway(b, a),
                6 => sim.hold(a, b),
                16 => cluster.links.set(a, b, loss(rng.random_range(0..500))),
                17 => cluster.links.set(b, a, loss(rng.random_range(0..500))),
                7..=15 => sim.set_link_latency(a, b, Duration::from_millis(rng.random_range(5..200))),
                _ => {}
            }
        };
        let mut cluster = Cluster::start_node(1, start_echo_server);
        let bytes = cluster.run_client_with_hook(|net| echo(net, "n1", chunks.clone()), change_network);
        assert!(bytes == chunks.concat(), "seed {seed}");
    }
}

#[test]
fn nothing_crosses_a_link_that_loses_or_corrupts_every_packet() {
    let corruption = Conditions { corruption_permille: 1000, ..Conditions::default() };
    for (from, to, conditions) in [("client-0", "n1", loss(1000)), ("n1", "client-0", corruption)] {
        let mut cluster = Cluster::start_node(1, start_echo_server);
        let change_network = |cluster: &mut Cluster, now_ms| {
            cluster.links.set(from, to, if (15..3000).contains(&now_ms) { conditions } else { loss(0) });
        };

        let bytes = cluster.run_client_with_hook(|net| echo(net, "n1", vec![vec![7]; 2]), change_network);
        assert_eq!(bytes, [7, 7]);
        assert!(cluster.sim.elapsed() > Duration::from_secs(3), "{conditions:?}");
    }
}

#[test]
fn a_waiting_reader_gets_a_large_write_in_pieces() {
    let first_read = |host: &'static str, size_bytes| {
        let start_writer = move |node: Node| -> NodeFuture { Box::pin(write_once(node.net, size_bytes)) };
        Cluster::start_node(1, start_writer).run_client(|net| async move {
            spawn(write_once(net.clone(), size_bytes).map(drop));
            let mut stream = net.connect(&host.into(), PORT, TIMEOUT).await.unwrap();
            stream.read(&mut vec![0; size_bytes]).await.unwrap()
        })
    };

    for host in ["n1", "127.0.0.1"] {
        assert_eq!([14_480, 14_481, 100_000].map(|size_bytes| first_read(host, size_bytes)), [14_480; 3], "{host}");
    }
}

async fn write_once(net: Net, size_bytes: usize) -> Result<(), NodeError> {
    net.listen(PORT).await?.accept().await?.write_all(&vec![0; size_bytes]).await?;
    std::future::pending().await
}

#[test]
fn failed_attempts_free_their_ports() {
    let mut cluster = Cluster::start_node(1, start_echo_server);
    let attempts = |net: Net| async move {
        let (host, short_timeout) = ("n1".into(), Duration::from_millis(20));
        let mut errors = Vec::new();
        for _ in 0..20 {
            errors = futures::future::join_all((0..1000).map(|_| net.connect(&host, PORT, short_timeout))).await;
        }
        errors.pop().unwrap().unwrap_err()
    };

    let error = cluster.run_client_with_hook(attempts, |cluster, _| cluster.sim.partition("client-0", "n1"));
    assert_eq!(error, CallError::NotSent("no connection to n1 within 20ms".into()));
}

#[test]
fn a_host_reaches_itself() {
    for host in ["client-0", "127.0.0.1"] {
        let bytes = Cluster::start_node(1, start_echo_server).run_client(|net| async move {
            let listener = net.listen(PORT).await.unwrap();
            spawn(async move { listener.accept().await.unwrap().write_all(b"hello").await.unwrap() });
            echo(net, host, Vec::new()).await
        });
        assert_eq!(bytes, b"hello");
    }
}

#[test]
fn the_sockets_of_turmoil_can_be_the_client_or_the_server() {
    let start_turmoil_server = |_| -> NodeFuture {
        Box::pin(async {
            let listener = turmoil::net::TcpListener::bind(("0.0.0.0", PORT)).await?;
            listener.accept().await?.0.write_all(b"hello").await?;
            std::future::pending().await
        })
    };
    let byte = Cluster::start_node(1, start_turmoil_server)
        .run_client(|net| async move { net.connect(&"n1".into(), PORT, TIMEOUT).await.unwrap().read_u8().await });
    assert_eq!(byte.unwrap(), b'h');

    let byte = Cluster::start_node(1, start_echo_server).run_client(|_| async {
        let mut stream = turmoil::net::TcpStream::connect(("n1", PORT)).await?;
        stream.write_u8(7).await?;
        stream.read_u8().await
    });
    assert_eq!(byte.unwrap(), 7);
}
