//! Tests how programs experience connections to other nodes and to themselves.

use netsplit_nemesis::{CutKind, Fault, Schedule};
use serde_json::json;

use super::{PYTHON, build_case, fault_step, node_logs, require_program};
use netsplit_core::simulate::run;

/// Runs one Python snippet on each of three nodes for three seconds, and returns the log. Each snippet gets the common
/// imports.
fn run_scripts(scripts: [&str; 3]) -> String {
    run_scripts_with_faults(Vec::new(), scripts)
}

/// Like `run_scripts`, but injects the faults in `schedule`.
fn run_scripts_with_faults(schedule: Schedule, scripts: [&str; 3]) -> String {
    let command_for = |code: &str| json!([PYTHON, "-u", "-c", format!("import socket, time\n{code}\ntime.sleep(100)")]);
    let [n1_command, n2_command, n3_command] = scripts.map(command_for);
    let node_overrides = json!({ "n2": { "command": n2_command }, "n3": { "command": n3_command } });
    node_logs(&run(&build_case(3, schedule, &json!({ "command": n1_command, "node": node_overrides }))).unwrap())
}

#[test]
fn large_transfer_arrives_intact_with_backpressure() {
    require_program(PYTHON);
    let reader_script = "peer, _ = socket.create_server(('', 5000)).accept()
time.sleep(2)
total = 0
while part := peer.recv(1 << 20): total += len(part)
peer.sendall(str(total).encode())
peer.close()";
    let sender_script = "time.sleep(0.1)
peer = socket.create_connection(('n1', 5000))
peer.sendall(bytes(30_000_000))
print('sent after', int(time.monotonic() - start), 's')
peer.shutdown(socket.SHUT_WR)
print('the reader counted', peer.recv(100).decode())";
    let log = run_scripts([reader_script, &format!("start = time.monotonic()\n{sender_script}"), ""]);
    assert!(log.contains("n2: sent after 2 s"), "{log}");
    assert!(log.contains("n2: the reader counted 30000000"), "{log}");
}

#[test]
fn closing_with_unread_data_resets_the_peer() {
    require_program(PYTHON);
    let server_script = "peer, _ = socket.create_server(('', 5000)).accept()
time.sleep(0.5)
peer.close()  # with what it has not read";
    let client_script = "time.sleep(0.1)
peer = socket.create_connection(('n1', 5000))
peer.sendall(b'unread')
try: peer.recv(1)
except OSError as error: print(error)";
    let log = run_scripts([server_script, client_script, ""]);
    assert!(log.contains("n2: [Errno 104] Connection reset by peer"), "{log}");
}

/// Returns a schedule that partitions the first two nodes from each other.
fn partition_schedule(at_ms: u64, duration_ms: u64, kind: CutKind) -> Schedule {
    let sides = vec![vec!["n1".into()], vec!["n2".into()]];
    vec![fault_step(1, at_ms, duration_ms, Fault::Cut { kind, sides })]
}

#[test]
fn connection_survives_a_partition_and_delivers_pending_data() {
    require_program(PYTHON);
    let slow_server_script = "server = socket.create_server(('', 5000))
time.sleep(0.7)
peer, _ = server.accept()
start = time.monotonic()
print('read', peer.recv(100), 'late' if time.monotonic() - start > 0.2 else 'at once')";
    let client_script = "time.sleep(0.1)
peer = socket.create_connection(('n1', 5000))
time.sleep(0.6)
peer.sendall(b'hello')
print('sent')";
    for kind in [CutKind::Drop, CutKind::Stall] {
        let log = run_scripts_with_faults(partition_schedule(500, 700, kind), [slow_server_script, client_script, ""]);
        assert!(log.contains("n2: sent") && log.contains("n1: read b'hello' late"), "{kind:?}: {log}");
    }
}

#[test]
fn connect_blocks_during_a_partition_and_is_refused_after_a_crash() {
    require_program(PYTHON);
    let client_script = "time.sleep(0.7)
for timeout in 0.5, 10:
    start = time.monotonic()
    try: result = bool(socket.create_connection(('n1', 5000), timeout))
    except OSError as error: result = error
    print('connected:', result, 'after', round(2 * (time.monotonic() - start)) / 2)";
    let server_script = "server = socket.create_server(('', 5000))";
    let log = run_scripts_with_faults(partition_schedule(500, 1000, CutKind::Drop), [server_script, client_script, ""]);
    assert!(log.contains("n2: connected: timed out after 0.5"), "{log}");
    assert!(log.contains("n2: connected: True after 1.0"), "{log}");
    let crash = fault_step(1, 500, 1000, Fault::Crash { hosts: vec!["n1".to_owned().into()] });
    let log = run_scripts_with_faults(vec![crash], [server_script, client_script, ""]);
    assert!(log.contains("n2: connected: [Errno 111] Connection refused after 0.0"), "{log}");
}

#[test]
fn datagrams_are_delivered_except_during_a_partition() {
    require_program(PYTHON);
    let receiver_script = "end = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
end.bind(('', 5000))
while True: print('heard', end.recvfrom(100)[0].decode())";
    let sender_script = "end = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for second in range(3):
    time.sleep(0.8)
    end.sendto(str(second).encode(), ('n1', 5000))";
    let log =
        run_scripts_with_faults(partition_schedule(1400, 400, CutKind::Drop), [receiver_script, sender_script, ""]);
    let received_payloads: Vec<&str> = log.lines().filter_map(|line| line.strip_prefix("n1: heard ")).collect();
    assert_eq!(received_payloads, ["0", "2"], "{log}");
}

#[test]
fn loopback_works_and_closed_ports_refuse_connections() {
    require_program(PYTHON);
    let loopback_script = "server = socket.create_server(('', 5000))
for name in ['localhost', 'n1']:
    one = socket.create_connection((name, 5000))
    other, _ = server.accept()
    one.sendall(name.encode())
    print('heard', other.recv(100).decode())";
    let closed_port_script = "time.sleep(0.1)
try: socket.create_connection(('n1', 5001))
except OSError as error: print(error)";
    let log = run_scripts([loopback_script, closed_port_script, ""]);
    assert!(log.contains("n1: heard localhost") && log.contains("n1: heard n1"), "{log}");
    assert!(log.contains("n2: [Errno 111] Connection refused"), "{log}");
}

#[test]
fn connections_wait_when_the_accept_queue_is_full() {
    require_program(PYTHON);
    let slow_server_script = "server = socket.create_server(('', 5000), backlog=1)
time.sleep(1)
while True:
    peer, _ = server.accept()
    peer.sendall(b'hello')
    peer.close()";
    let client_script = "time.sleep(0.1)
peers = [socket.create_connection(('n1', 5000)) for _ in range(5)]
print('heard', [peer.recv(10).decode() for peer in peers].count('hello'))";
    let log = run_scripts([slow_server_script, client_script, ""]);
    assert!(log.contains("n2: heard 5"), "{log}");
}
