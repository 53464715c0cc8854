//! Tests the drop-in modules with an ordinary service that uses only the `tokio`, `axum` and `reqwest` APIs.

use std::future::poll_fn;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};
use std::time::Duration;

use bytes::Bytes;
use hyper::{Request, Response};
use tokio::io::{Interest, ReadBuf};

use super::tokio::net::UdpSocket;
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
    cluster.kill("n1");
    cluster.restart("n1");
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

#[test]
fn aborting_the_task_that_owns_the_write_half_ends_the_stream() {
    use super::tokio::io::{AsyncReadExt, AsyncWriteExt};
    use super::tokio::net::{TcpListener, TcpStream};

    let exchange = async {
        let listener = TcpListener::bind("127.0.0.1:9").await?;
        let (mut reader, writer) = TcpStream::connect("127.0.0.1:9").await?.into_split();
        let (mut peer, _) = listener.accept().await?;
        super::spawn(async { (writer, std::future::pending::<()>().await) }).abort();

        tokio::time::timeout(Duration::from_secs(1), peer.read_to_end(&mut Vec::new())).await??;
        peer.write_u8(7).await?;
        reader.read_u8().await
    };
    assert_eq!(Cluster::start_node(0, |_| unreachable!()).run_client(|net| run_as_client(net, exchange)).unwrap(), 7);
}

#[tokio::test]
async fn a_plain_test_serves_and_sends_real_requests() {
    use super::{axum, reqwest, tokio};

    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (stop, stopped) = tokio::sync::oneshot::channel();
    let server = axum::serve(listener, axum::Router::new().route("/", axum::routing::get("hello")));
    let server = tokio::spawn(server.with_graceful_shutdown(async { stopped.await.unwrap() }).into_future());

    let mut requests = tokio::task::JoinSet::new();
    requests.spawn(async move { reqwest::get(format!("http://{address}")).await?.text().await });
    assert_eq!(requests.join_next().await.unwrap().unwrap().unwrap(), "hello");
    assert!(reqwest::get(format!("https://{address}")).await.unwrap_err().is_builder());

    stop.send(()).unwrap();
    server.await.unwrap().unwrap();
    assert!(std::net::TcpStream::connect(address).is_err());
}

#[test]
fn tcp_streams_know_their_addresses_and_end_with_their_write_half() {
    use super::tokio::io::AsyncReadExt;
    use super::tokio::net::{TcpListener, TcpStream};

    on_both_networks(|| async {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let (reader, writer) = TcpStream::connect(("localhost", port)).await.unwrap().into_split();
        let (mut peer, peer_address) = listener.accept().await.unwrap();
        assert_eq!(peer_address, reader.local_addr().unwrap());
        assert_eq!(peer.local_addr().unwrap(), reader.peer_addr().unwrap());

        drop(writer);
        assert_eq!(peer.read_to_end(&mut Vec::new()).await.unwrap(), 0);
    });
}

#[tokio::test]
async fn a_plain_test_uses_real_files() {
    use super::tokio::fs;
    use super::tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};

    let root = tempfile::tempdir().unwrap();
    let dir = root.path().join("a/b");
    fs::create_dir_all(&dir).await.unwrap();
    fs::write(dir.join("old"), "hello").await.unwrap();
    fs::rename(dir.join("old"), dir.join("new")).await.unwrap();

    let mut file = fs::File::options().read(true).write(true).open(dir.join("new")).await.unwrap();
    assert_eq!(file.seek(std::io::SeekFrom::End(-4)).await.unwrap(), 1);
    file.write_all(b"a").await.unwrap();
    assert_eq!(file.read_u8().await.unwrap(), b'l');
    file.set_len(4).await.unwrap();
    file.sync_all().await.unwrap();
    assert_eq!(std::fs::read(dir.join("new")).unwrap(), b"hall");
    assert_eq!(fs::read(dir.join("new")).await.unwrap(), b"hall");

    let entry = fs::read_dir(&dir).await.unwrap().next_entry().await.unwrap().unwrap();
    assert_eq!((entry.file_name(), entry.metadata().await.unwrap().len()), ("new".into(), 4));
    fs::remove_dir_all(&dir).await.unwrap();
    assert!(!dir.exists() && !fs::try_exists(&dir).await.unwrap());
}

#[tokio::test]
async fn spawn_local_works_outside_a_simulation() {
    let task = async { super::tokio::task::spawn_local(async { 7 }).await.unwrap() };
    assert_eq!(tokio::task::LocalSet::new().run_until(task).await, 7);
}

/// Runs `body` on a real runtime, and then on a simulated host.
fn on_both_networks<F: Future<Output = ()> + 'static>(body: fn() -> F) {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(body());
    Cluster::start_node(0, |_| unreachable!()).run_client(|net| run_as_client(net, body()));
}

#[test]
fn lookup_host_takes_the_address_types_of_tokio() {
    macro_rules! assert_same_as_tokio {
        ($($address:expr),*) => {$(
            let expected: Vec<SocketAddr> = tokio::net::lookup_host($address).await.unwrap().collect();
            assert_eq!(Vec::from_iter(super::tokio::net::lookup_host($address).await.unwrap()), expected);
        )*};
    }

    on_both_networks(|| async {
        let v4 = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 80);
        let v6 = SocketAddrV6::new(Ipv6Addr::LOCALHOST, 81, 0, 0);
        let both: [SocketAddr; 2] = [v4.into(), v6.into()];

        assert_same_as_tokio!(v4, v6, both[0], &both[..], &both[..0]);
        assert_same_as_tokio!((*v4.ip(), 80), (*v6.ip(), 80), (both[1].ip(), 80));
        assert_same_as_tokio!("127.0.0.1:80", "[::1]:80", v4.to_string(), ("::1", 80), ("127.0.0.1".to_owned(), 80));
        assert!(super::tokio::net::lookup_host("127.0.0.1").await.is_err());
    });
}

#[test]
fn udp_socket_keeps_its_options() {
    on_both_networks(|| async {
        let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let options = || (socket.broadcast().unwrap(), socket.multicast_loop_v4().unwrap());
        assert_eq!((options(), socket.multicast_ttl_v4().unwrap()), ((false, true), 1));

        socket.set_broadcast(true).unwrap();
        socket.set_multicast_loop_v4(false).unwrap();
        socket.set_ttl(9).unwrap();
        assert_eq!((options(), socket.ttl().unwrap()), ((true, false), 9));
        assert!(socket.take_error().unwrap().is_none());
    });
}

#[test]
fn udp_socket_peeks_polls_and_truncates() {
    on_both_networks(|| async {
        let sender = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let receiver = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let sender_address = sender.local_addr().unwrap();
        sender.connect(receiver.local_addr().unwrap()).await.unwrap();
        let ready = receiver.ready(Interest::READABLE | Interest::WRITABLE).await.unwrap();
        assert!(ready.is_writable() && !ready.is_readable());

        let mut bytes = [0; 3];
        let mut buffer = ReadBuf::new(&mut bytes);
        let (source, _) =
            tokio::join!(biased; poll_fn(|cx| receiver.poll_recv_from(cx, &mut buffer)), sender.send(b"first"));
        assert_eq!((source.unwrap(), buffer.filled()), (sender_address, &b"fir"[..]));

        sender.send(b"second").await.unwrap();
        assert_eq!(receiver.peek_from(&mut bytes).await.unwrap(), (3, sender_address));
        assert_eq!((&bytes, receiver.peek_sender().await.unwrap()), (b"sec", sender_address));

        let mut whole = Vec::with_capacity(16);
        receiver.recv_buf(&mut whole).await.unwrap();
        assert_eq!(whole, b"second");
        assert_eq!(receiver.try_recv(&mut bytes).unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
    });
}

#[test]
fn simulated_udp_socket_accepts_broadcast_and_multicast() {
    Cluster::start_node(0, |_| unreachable!()).run_client(|net| {
        run_as_client(net, async {
            let socket = UdpSocket::bind("0.0.0.0:9").await.unwrap();
            let group = Ipv4Addr::new(239, 0, 0, 1);
            socket.set_broadcast(true).unwrap();
            socket.join_multicast_v4(group, Ipv4Addr::UNSPECIFIED).unwrap();

            for target in [Ipv4Addr::BROADCAST, group] {
                assert_eq!(socket.send_to(b"hello", (target, 9)).await.unwrap(), 5);
            }
        })
    });
}
