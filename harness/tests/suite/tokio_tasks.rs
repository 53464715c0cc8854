//! Tests that the tasks from `tokio::spawn` belong to their node.

#![expect(clippy::disallowed_methods, reason = "these tests are about `tokio::spawn`")]

use std::collections::BTreeSet;
use std::future::pending;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use netsplit::drop_in::tokio::net::{TcpListener, TcpStream, UdpSocket, lookup_host};
use netsplit::pipeline::Trial;
use netsplit::plan::{Case, Config, schedule};
use netsplit::prelude::*;
use netsplit::registry::Registry;
use tokio::io::AsyncReadExt;
use tokio::time::{Instant, sleep};

use crate::program::run_expecting_exit;

const PAUSE: &str = "[[fault]]\nat = '500ms'\nfor = '1s'\npause = ['n1']\n";
const INTERVAL: Duration = Duration::from_millis(10);

/// A client that needs no server. Its error differs in every call, if it has a counter.
struct IdleClient(Option<&'static AtomicI64>);

impl Client for IdleClient {
    fn invoke<'a>(&'a mut self, _node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        let error = CallError::Refused(format!("{:?}", self.0.map(|counter| counter.fetch_add(1, Ordering::Relaxed))));
        Box::pin(async move { if op.f == "read" { Ok(to_history_value(None)) } else { Err(error) } })
    }
}

fn create_system(start: fn(Node) -> NodeFuture) -> &'static System {
    let claims = &[Claim { level: Level::Linearizable, under: &["none"], weakened: false }];
    Box::leak(Box::new(System { offers: &[REGISTERS], claims, ..System::new("probe", start) }))
}

fn run(faults: &str, start: fn(Node) -> NodeFuture) -> Trial {
    const WORKLOAD: Workload = read_write(|_, _| Box::new(IdleClient(None)));
    let registry = Registry::new(&[]).with_system(create_system(start)).with_only_workload(&WORKLOAD);
    let config = Config {
        system: "probe".into(),
        workload: WORKLOAD.name.into(),
        nemesis: "none".into(),
        time_limit: Duration::from_secs(3),
        nodes: 2,
        ..Config::default()
    };

    let mut case = Case::generate(0, &config, &registry).expect("the config is valid");
    case.plan.schedule =
        schedule::read(faults, &case.cluster(), config.time_limit).expect("the faults are valid").schedule;
    Trial::run(case).expect("the run needs no program")
}

/// Returns the warnings of `host`.
fn warnings(trial: &Trial, host: &str) -> Vec<String> {
    assert_eq!(trial.recording.panicked, None);
    let log = trial.recording.log.to_string();
    log.lines().filter_map(|line| Some(line.split_once(&format!("s {host}  WARN "))?.1.to_owned())).collect()
}

fn log_stall(name: &str, start: Instant) {
    if start.elapsed() > 10 * INTERVAL {
        tracing::warn!("{name} stalled for {:.1} s", start.elapsed().as_secs_f64());
    }
}

async fn watch_timer(name: &str) {
    loop {
        let start = Instant::now();
        sleep(INTERVAL).await;
        log_stall(name, start);
    }
}

async fn watch_socket() -> std::io::Result<()> {
    let socket = UdpSocket::bind("0.0.0.0:9").await?;
    loop {
        let start = Instant::now();
        socket.recv(&mut []).await?;
        log_stall("socket", start);
    }
}

async fn send_forever(peer: Arc<str>) -> std::io::Result<()> {
    let socket = UdpSocket::bind("0.0.0.0:0").await?;
    loop {
        socket.send_to(b"ping", (&peer, 9)).await?;
        sleep(INTERVAL).await;
    }
}

#[test]
fn a_pause_stalls_every_task_of_its_host_and_of_no_other() {
    let overlapping_pause = PAUSE.replace("500ms", "1200ms");
    let trial = run(&format!("{PAUSE}{overlapping_pause}"), |node| {
        spawn(watch_timer("local"));
        tokio::spawn(watch_timer("tokio"));
        tokio::spawn(async { spawn(watch_timer("nested")) });
        if &*node.id == "n1" {
            tokio::spawn(watch_socket());
        } else {
            tokio::spawn(send_forever("n1".into()));
        }
        Box::pin(pending())
    });

    let mut stalls = warnings(&trial, "n1");
    stalls.sort_unstable();
    assert_eq!(stalls, ["local", "nested", "socket", "tokio"].map(|name| format!("{name} stalled for 1.7 s")));
    assert_eq!(warnings(&trial, "n2"), [""; 0]);
}

#[test]
fn a_run_ends_if_a_task_escapes_a_pause() {
    let trial = run(PAUSE, |node| {
        tokio::task::spawn_local(send_forever(node.peers[0].clone()));
        Box::pin(pending())
    });

    let message = trial.recording.panicked.unwrap().message;
    assert!(message.starts_with("n1 used the network while it was paused"), "{message}");
}

#[test]
fn a_crash_closes_connections_in_an_order_that_does_not_depend_on_task_ids() {
    async fn serve(node: Node) -> Result<(), NodeError> {
        let listener = TcpListener::bind("0.0.0.0:9").await?;
        for _ in 0..8 {
            let peer = node.peers[0].clone();
            tokio::spawn(async move { TcpStream::connect((peer, 9)).await?.read_u8().await });
        }

        loop {
            let (mut connection, address) = listener.accept().await?;
            spawn(async move {
                let result = connection.read_u8().await;
                tracing::warn!("{address}: {result:?}");
            });
        }
    }

    let mut orders = BTreeSet::new();
    for run_index in 0..6 {
        // Shifts the IDs of the run's tasks.
        for _ in 0..run_index {
            tokio::task::LocalSet::new().spawn_local(async {});
        }

        let trial = run(&PAUSE.replace("pause", "crash"), |node| Box::pin(serve(node)));
        let closed_connections = warnings(&trial, "n2");
        assert_eq!(closed_connections.len(), 8);
        orders.insert(closed_connections.join("\n"));
    }
    assert_eq!(orders.len(), 1, "{orders:#?}");
}

#[test]
fn a_run_that_needs_broadcast_or_multicast_is_undecided() {
    async fn announce(target: &str) -> NodeResult {
        UdpSocket::bind("0.0.0.0:9").await?.send_to(b"hello", target).await?;
        pending().await
    }
    type NodeResult = Result<(), Box<dyn std::error::Error>>;

    let is_undecided = |start| run("", start).results.overall == netsplit::judge::Overall::Unknown;
    assert!(is_undecided(|_| Box::pin(announce("255.255.255.255:9"))));
    assert!(is_undecided(|_| Box::pin(announce("239.0.0.1:9"))));
    assert!(!is_undecided(|_| Box::pin(announce("n1:9"))));
}

#[test]
fn a_burst_of_datagrams_arrives_completely() {
    const BURST_SIZE: usize = 5000;

    async fn exchange(peer: Arc<str>) -> std::io::Result<()> {
        let socket = UdpSocket::bind("0.0.0.0:9").await?;
        for _ in 0..BURST_SIZE {
            socket.send_to(b"ping", (&peer, 9)).await?;
        }
        for _ in 0..BURST_SIZE {
            socket.recv(&mut []).await?;
        }
        tracing::warn!("complete");
        Ok(())
    }

    let trial = run(PAUSE, |node| {
        tokio::spawn(exchange(node.peers[0].clone()));
        Box::pin(pending())
    });
    assert_eq!(warnings(&trial, "n1"), ["complete"]);
}

#[test]
fn a_connected_udp_socket_truncates_datagrams_and_ignores_other_senders() {
    async fn exchange(peer: Arc<str>) -> std::io::Result<()> {
        let socket = UdpSocket::bind("0.0.0.0:9").await?;
        socket.connect((&peer, 9)).await?;
        UdpSocket::bind("0.0.0.0:0").await?.send_to(b"other", (&peer, 9)).await?;
        socket.send(b"hello").await?;

        let mut buffer = [0; 4];
        let (length, sender) = socket.recv_from(&mut buffer).await?;
        assert_eq!(lookup_host((&peer, 9)).await?.next(), Some(sender));
        tracing::warn!("{}", buffer[..length].escape_ascii());
        Ok(())
    }

    let trial = run(PAUSE, |node| {
        tokio::spawn(exchange(node.peers[0].clone()));
        Box::pin(pending())
    });
    assert_eq!(warnings(&trial, "n1"), ["hell"]);
}

#[test]
fn a_node_connects_to_a_free_port_of_localhost() {
    let trial = run(PAUSE, |_| {
        Box::pin(async {
            let listener = TcpListener::bind("127.0.0.1:0").await?;
            let port = listener.local_addr()?.port();
            let _connection = tokio::try_join!(TcpStream::connect(("localhost", port)), listener.accept())?;
            tracing::warn!("connected");
            pending().await
        })
    });
    assert_eq!(warnings(&trial, "n1"), ["connected"]);
}

#[test]
fn the_failure_of_a_real_socket_names_the_simulated_ones() {
    let trial = run(PAUSE, |_| Box::pin(async { Ok(tokio::net::TcpListener::bind("127.0.0.1:0").await.map(drop)?) }));

    let evidence = trial.results.evidence_of(&trial.signatures()[0]).unwrap();
    assert!(evidence.steps.concat().contains("`drop_in`"), "{evidence:?}");
    assert!(evidence.steps.concat().contains("real-program mode"), "{evidence:?}");
}

/// Calls `body` in a process with this `RUST_LOG`, and passes its standard error to `check`.
fn check_child(rust_log: &str, body: fn(), check: fn(&str)) {
    if std::env::var_os("IS_CHILD").is_some() {
        return body();
    }

    let mut child = Command::new(std::env::current_exe().expect("the test has a path"));
    child.args([std::thread::current().name().expect("the test has a name"), "--exact", "--nocapture"]);
    check(&run_expecting_exit(0, child.env("IS_CHILD", "1").env("RUST_LOG", rust_log)).stderr);
}

#[test]
fn rust_log_adds_lines_and_removes_none() {
    let print_log = || {
        let trial = run(PAUSE, |_| {
            tokio::spawn(async { tracing::debug!(target: "wanted", "a detail") });
            tokio::spawn(async { tracing::debug!(target: "other", "noise") });
            Box::pin(pending())
        });
        eprint!("{}", trial.recording.log);
    };

    check_child("off,wanted=debug", print_log, |log| {
        assert!(log.contains("n2 DEBUG a detail") && log.contains("nemesis:") && !log.contains("noise"), "{log}");
    });
}

#[test]
fn a_test_warns_once_about_a_nondeterministic_system() {
    static COUNTER: AtomicI64 = AtomicI64::new(0);
    const WORKLOAD: Workload = read_write(|_, _| Box::new(IdleClient(Some(&COUNTER))));
    let explore = || {
        let dir = tempfile::tempdir().unwrap();
        let test = netsplit::test(create_system(|_| Box::pin(pending()))).workload(&WORKLOAD).out(dir.path());
        test.regressions(dir.path()).nemesis("none").time_limit(Duration::from_secs(1)).seeds(0..3).explore();
    };

    check_child("warn", explore, |output| {
        assert_eq!(output.matches("the system is not deterministic").count(), 1, "{output}");
        assert!(output.starts_with("warning: probe, seed 0") && output.contains("deterministic-deps"), "{output}");
    });
}

#[test]
fn a_task_that_never_yields_ends_the_run() {
    let trial = run("", |_| {
        Box::pin(async {
            sleep(Duration::from_secs(1)).await;
            loop {
                std::thread::park();
            }
        })
    });

    assert_eq!(trial.results.overall.exit_code(), 2);
    let message = trial.recording.panicked.expect("the run was aborted").message;
    assert!(message.starts_with("a task never yields: simulated time stayed at 1000 ms"), "{message}");
}
