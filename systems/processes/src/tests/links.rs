//! Tests how programs observe network partitions, crashed peers and peers that have lost power.

use std::net::Ipv4Addr;
use std::time::Duration;

use super::find_program;
use crate::{Bounds, Engine, Network, NodeId, Program};

const HOSTS: [Ipv4Addr; 2] = [Ipv4Addr::new(10, 0, 0, 1), Ipv4Addr::new(10, 0, 0, 2)];

/// A fault to inject into the first of the two machines.
type Fault = fn(&mut Engine, NodeId);

fn lose_power(engine: &mut Engine, node: NodeId) {
    engine.lose_power(node, 0).unwrap();
}

fn kill(engine: &mut Engine, node: NodeId) {
    engine.kill(node).unwrap();
}

/// Runs one script on each of the machines `a` and `b`, and returns the output of `b`. Asserts that two runs are
/// identical.
///
/// The link is partitioned from second `partition_secs[0]` to second `partition_secs[1]`. `fault` is injected into `a`
/// at the given second. The scripts measure time on the cluster's clock.
fn run_and_read_log_of_b(scripts: [&str; 2], partition_secs: [u64; 2], fault: Option<(u64, Fault)>) -> String {
    let python = find_program("python3");
    let run_once = || {
        let dir = tempfile::tempdir().unwrap();
        let mut network = Network::new(Engine::new(1, dir.path(), Bounds::default()).unwrap(), 1);
        network.partition([HOSTS[0]], Duration::from_secs(partition_secs[0]), Duration::from_secs(partition_secs[1]));
        let mut nodes = Vec::new();
        for ((name, address), script) in ["a", "b"].into_iter().zip(HOSTS).zip(scripts) {
            let node = network.add_node(name, address).unwrap();
            let script = format!("{PRELUDE}\n{script}");
            network.engine.start(node, &Program::new(&python).args(["-u", "-c", &script])).unwrap();
            nodes.push(node);
        }
        if let Some((fault_secs, fault)) = fault {
            while network.next(Duration::from_secs(fault_secs)).unwrap().is_some() {}
            fault(&mut network.engine, nodes[0]);
        }
        while network.next(Duration::from_mins(30)).unwrap().is_some() {}
        (std::fs::read_to_string(dir.path().join("b/log")).unwrap(), network.engine.digest())
    };
    let first_run = run_once();
    assert_eq!(first_run, run_once());
    first_run.0
}

const PRELUDE: &str = "
import errno, socket, time
start = time.monotonic()
def at(second): time.sleep(max(0, start + second - time.monotonic()))
def tries(what, action, *arguments):
    began = time.monotonic()
    try: result = action(*arguments)
    except OSError as error: result = errno.errorcode.get(error.errno, type(error).__name__)
    if isinstance(result, socket.socket): result = 'connected'
    print(what, result, 'after', round(time.monotonic() - began), 's')";

const LISTENER_SCRIPT: &str = "
server = socket.create_server(('0.0.0.0', 80))
at(10000)";

/// A server that echoes all data that it receives.
const ECHO_SCRIPT: &str = "
peer, _ = socket.create_server(('0.0.0.0', 80)).accept()
while text := peer.recv(1000): peer.sendall(text)
peer.close()
at(10000)";

#[test]
fn connect_retries_during_a_partition_and_times_out_after_two_minutes() {
    let client_script = "
at(10); tries('a long cut:', socket.create_connection, ('a', 80))
at(290); tries('its end:', socket.create_connection, ('a', 80))
at(400); tries('no cut:', socket.create_connection, ('a', 80))";
    let log = run_and_read_log_of_b([LISTENER_SCRIPT, client_script], [5, 300], None);
    assert_eq!(log, "a long cut: ETIMEDOUT after 131 s\nits end: connected after 11 s\nno cut: connected after 0 s\n");
}

#[test]
fn data_sent_during_a_partition_arrives_later_or_times_out() {
    let client_script = "
peer = socket.create_connection(('a', 80))
at(10); peer.sendall(b'hello'); tries('a short cut:', peer.recv, 10)
at(500); tries('still there:', peer.send, b'again'); tries('', peer.recv, 10)";
    let log = run_and_read_log_of_b([ECHO_SCRIPT, &format!("at(1)\n{client_script}")], [5, 20], None);
    assert_eq!(log, "a short cut: b'hello' after 13 s\nstill there: 5 after 0 s\n b'again' after 0 s\n");
    let log = run_and_read_log_of_b([ECHO_SCRIPT, &format!("at(1)\n{client_script}")], [5, 1700], None);
    assert!(log.starts_with("a short cut: ETIMEDOUT after 925 s\n"), "{log}");
}

#[test]
fn data_sent_during_a_retransmission_arrives() {
    let client_script = "
at(1); peer = socket.create_connection(('a', 80), 60)
at(5.9); peer.sendall(b'.')
for step in range(99): at(6.095 + step / 10000); peer.sendall(b'.')
at(10); print(len(peer.recv(1000)))";
    let log = run_and_read_log_of_b([ECHO_SCRIPT, client_script], [5, 6], None);
    assert_eq!(log, "100\n");
}

#[test]
fn peers_notice_a_crash_but_not_a_power_loss() {
    let client_script = "
at(1)
peer = socket.create_connection(('a', 80))
tries('the connection:', peer.recv, 10)
tries('a new one:', socket.create_connection, ('a', 80), 4)";
    let log = run_and_read_log_of_b([ECHO_SCRIPT, client_script], [0, 0], Some((10, kill)));
    assert_eq!(log, "the connection: b'' after 9 s\na new one: ECONNREFUSED after 0 s\n");
    let script_with_timeout = format!("socket.setdefaulttimeout(100)\n{client_script}");
    let log = run_and_read_log_of_b([ECHO_SCRIPT, &script_with_timeout], [0, 0], Some((10, lose_power)));
    assert_eq!(log, "the connection: TimeoutError after 100 s\na new one: TimeoutError after 4 s\n");
}

#[test]
fn user_timeout_and_keepalive_detect_a_dead_peer() {
    let client_script = "
at(1)
peers = [socket.create_connection(('a', 80)) for _ in range(2)]
TCP = socket.IPPROTO_TCP
peers[0].setsockopt(TCP, socket.TCP_USER_TIMEOUT, 7000)
peers[1].setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
for option, value in (socket.TCP_KEEPIDLE, 20), (socket.TCP_KEEPINTVL, 5), (socket.TCP_KEEPCNT, 4):
    peers[1].setsockopt(TCP, option, value)
at(11)
tries('sends:', peers[0].send, b'x'); tries('hears:', peers[0].recv, 1); tries('told once:', peers[0].recv, 1)
tries('idle:', peers[1].recv, 1)";
    let log = run_and_read_log_of_b([LISTENER_SCRIPT, client_script], [0, 0], Some((10, lose_power)));
    let expected = "sends: 1 after 0 s\nhears: ETIMEDOUT after 7 s\ntold once: b'' after 0 s\nidle: ETIMEDOUT after ";
    assert!(log.starts_with(expected), "{log}");
    let timeout_secs: u32 = log[expected.len()..].split(' ').next().unwrap().parse().unwrap();
    assert!((22..=32).contains(&timeout_secs), "{log}");
}

#[test]
fn keepalive_resets_a_connection_whose_peer_has_rebooted() {
    let client_script = "
at(1)
peers = [socket.create_connection(('a', 80), 500) for _ in range(3)]
at(5)
peers[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 20)
for peer in peers[:2]: peer.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
for name, peer in zip(['own idle time:', 'default idle time:', 'no keepalive:'], peers): tries(name, peer.recv, 1)";
    let python = find_program("python3");
    let dir = tempfile::tempdir().unwrap();
    let mut network = Network::new(Engine::new(1, dir.path(), Bounds::default()).unwrap(), 1);
    network.engine.set_keepalive_time(60);
    let program = |script| Program::new(&python).args(["-u", "-c", &format!("{PRELUDE}\n{script}")]);
    let [server, client] = [("a", HOSTS[0]), ("b", HOSTS[1])].map(|(name, ip)| network.add_node(name, ip).unwrap());
    network.engine.start(server, &program(LISTENER_SCRIPT)).unwrap();
    network.engine.start(client, &program(client_script)).unwrap();
    let run_until =
        |network: &mut Network, seconds| while network.next(Duration::from_secs(seconds)).unwrap().is_some() {};
    run_until(&mut network, 10);
    lose_power(&mut network.engine, server);
    run_until(&mut network, 12);
    network.engine.start(server, &program(LISTENER_SCRIPT)).unwrap();
    run_until(&mut network, 1000);

    let log = std::fs::read_to_string(dir.path().join("b/log")).unwrap();
    let results: Vec<(&str, u32)> = log
        .lines()
        .map(|line| line.trim_end_matches(" s").split_once(" after ").unwrap())
        .map(|(result, seconds)| (result, seconds.parse().unwrap()))
        .collect();
    // The connections are idle from second 1, and each `recv` starts when the previous one has returned.
    assert!(
        matches!(
            results[..],
            [
                ("own idle time: ECONNRESET", 16..=17),
                ("default idle time: ECONNRESET", 39..=41),
                ("no keepalive: TimeoutError", 500)
            ]
        ),
        "{log}"
    );
}

#[test]
fn datagrams_are_delivered_except_during_a_partition() {
    let server_script = "
end = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
end.bind(('', 53))
while True:
    text, sender = end.recvfrom(100)
    end.sendto(text.upper(), sender)";
    let client_script = "
end = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
end.settimeout(3)
at(1)
for text in b'one', b'two': end.sendto(text, ('a', 53))
tries('both:', lambda: sorted(end.recvfrom(100) for _ in range(2)))
at(10); end.sendto(b'lost', ('a', 53)); tries('in a cut:', end.recv, 100)
at(30); end.connect(('a', 54)); end.send(b'nobody'); tries('nobody there:', end.recv, 100)";
    let log = run_and_read_log_of_b([server_script, client_script], [5, 20], None);
    let expected = "both: [(b'ONE', ('10.0.0.1', 53)), (b'TWO', ('10.0.0.1', 53))] after 0 s
in a cut: TimeoutError after 3 s
nobody there: ECONNREFUSED after 0 s
";
    assert_eq!(log, expected);
}
