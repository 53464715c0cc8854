//! What programs see of their connections to one another and to themselves.

use netsplit_nemesis::{CutKind, Fault, Schedule};
use serde_json::json;

use super::{PYTHON, case, require, said, step};
use netsplit_core::simulate::run;

/// The log of three nodes that run these for three seconds, after what all of them need.
fn log_of(codes: [&str; 3]) -> String {
    log_under(Vec::new(), codes)
}

/// The same while these faults come and go.
fn log_under(schedule: Schedule, codes: [&str; 3]) -> String {
    let runs = |code: &str| json!([PYTHON, "-u", "-c", format!("import socket, time\n{code}\ntime.sleep(100)")]);
    let [first, second, third] = codes.map(runs);
    let nodes = json!({ "n2": { "command": second }, "n3": { "command": third } });
    said(&run(&case(3, schedule, &json!({ "command": first, "node": nodes }))).unwrap())
}

#[test]
fn much_arrives_whole_and_the_sender_waits_for_a_slow_reader() {
    require(PYTHON);
    let reads = "peer, _ = socket.create_server(('', 5000)).accept()
time.sleep(2)
total = 0
while part := peer.recv(1 << 20): total += len(part)
peer.sendall(str(total).encode())
peer.close()";
    let sends = "time.sleep(0.1)
peer = socket.create_connection(('n1', 5000))
peer.sendall(bytes(30_000_000))
print('sent after', int(time.monotonic() - start), 's')
peer.shutdown(socket.SHUT_WR)
print('the reader counted', peer.recv(100).decode())";
    let log = log_of([reads, &format!("start = time.monotonic()\n{sends}"), ""]);
    assert!(log.contains("n2: sent after 2 s"), "{log}");
    assert!(log.contains("n2: the reader counted 30000000"), "{log}");
}

#[test]
fn a_connection_that_a_program_breaks_is_reset_at_the_other() {
    require(PYTHON);
    let breaks = "peer, _ = socket.create_server(('', 5000)).accept()
time.sleep(0.5)
peer.close()  # with what it has not read";
    let learns = "time.sleep(0.1)
peer = socket.create_connection(('n1', 5000))
peer.sendall(b'unread')
try: peer.recv(1)
except OSError as error: print(error)";
    let log = log_of([breaks, learns, ""]);
    assert!(log.contains("n2: [Errno 104] Connection reset by peer"), "{log}");
}

/// A cut between the first two nodes.
fn cut(at_ms: u64, lasts_ms: u64, kind: CutKind) -> Schedule {
    let sides = vec![vec!["n1".into()], vec!["n2".into()]];
    vec![step(1, at_ms, lasts_ms, Fault::Cut { kind, sides })]
}

#[test]
fn a_connection_outlives_a_cut_and_brings_what_was_sent_in_it() {
    require(PYTHON);
    let accepts_late = "server = socket.create_server(('', 5000))
time.sleep(0.7)
peer, _ = server.accept()
start = time.monotonic()
print('read', peer.recv(100), 'late' if time.monotonic() - start > 0.2 else 'at once')";
    let sends_in_it = "time.sleep(0.1)
peer = socket.create_connection(('n1', 5000))
time.sleep(0.6)
peer.sendall(b'hello')
print('sent')";
    for kind in [CutKind::Drop, CutKind::Stall] {
        let log = log_under(cut(500, 700, kind), [accepts_late, sends_in_it, ""]);
        assert!(log.contains("n2: sent") && log.contains("n1: read b'hello' late"), "{kind:?}: {log}");
    }
}

#[test]
fn a_connect_waits_in_a_cut_and_is_refused_where_the_process_is_dead() {
    require(PYTHON);
    let connects = "time.sleep(0.7)
for timeout in 0.5, 10:
    start = time.monotonic()
    try: result = bool(socket.create_connection(('n1', 5000), timeout))
    except OSError as error: result = error
    print('connected:', result, 'after', round(2 * (time.monotonic() - start)) / 2)";
    let listens = "server = socket.create_server(('', 5000))";
    let log = log_under(cut(500, 1000, CutKind::Drop), [listens, connects, ""]);
    assert!(log.contains("n2: connected: timed out after 0.5"), "{log}");
    assert!(log.contains("n2: connected: True after 1.0"), "{log}");
    let crash = step(1, 500, 1000, Fault::Crash { hosts: vec!["n1".to_owned().into()] });
    let log = log_under(vec![crash], [listens, connects, ""]);
    assert!(log.contains("n2: connected: [Errno 111] Connection refused after 0.0"), "{log}");
}

#[test]
fn datagrams_cross_links_and_are_lost_in_a_cut() {
    require(PYTHON);
    let hears = "end = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
end.bind(('', 5000))
while True: print('heard', end.recvfrom(100)[0].decode())";
    let says = "end = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for second in range(3):
    time.sleep(0.8)
    end.sendto(str(second).encode(), ('n1', 5000))";
    let log = log_under(cut(1400, 400, CutKind::Drop), [hears, says, ""]);
    let arrived: Vec<&str> = log.lines().filter_map(|line| line.strip_prefix("n1: heard ")).collect();
    assert_eq!(arrived, ["0", "2"], "{log}");
}

#[test]
fn a_node_reaches_itself_and_ports_where_nobody_listens_refuse() {
    require(PYTHON);
    let to_itself = "server = socket.create_server(('', 5000))
for name in ['localhost', 'n1']:
    one = socket.create_connection((name, 5000))
    other, _ = server.accept()
    one.sendall(name.encode())
    print('heard', other.recv(100).decode())";
    let refused = "time.sleep(0.1)
try: socket.create_connection(('n1', 5001))
except OSError as error: print(error)";
    let log = log_of([to_itself, refused, ""]);
    assert!(log.contains("n1: heard localhost") && log.contains("n1: heard n1"), "{log}");
    assert!(log.contains("n2: [Errno 111] Connection refused"), "{log}");
}

#[test]
fn a_connection_waits_for_a_program_that_has_not_accepted_those_before_it() {
    require(PYTHON);
    let accepts_late = "server = socket.create_server(('', 5000), backlog=1)
time.sleep(1)
while True:
    peer, _ = server.accept()
    peer.sendall(b'hello')
    peer.close()";
    let opens_many = "time.sleep(0.1)
peers = [socket.create_connection(('n1', 5000)) for _ in range(5)]
print('heard', [peer.recv(10).decode() for peer in peers].count('hello'))";
    let log = log_of([accepts_late, opens_many, ""]);
    assert!(log.contains("n2: heard 5"), "{log}");
}
