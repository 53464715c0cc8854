//! Tests programs that exit, request unavailable resources or behave nondeterministically.

use serde_json::json;

use super::{PYTHON, STORE_COMMAND, build_case, node_logs, require_program, run_with_custom_node};
use netsplit_core::judge::{Overall, check_run};
use netsplit_core::simulate::run;

/// A server for a set of numbers. The first argument is the HTTP status of every response, and the second is the delay
/// of each read in seconds.
const SET_SERVER: &str = r"
import http.server, json, sys, time
status, seconds, numbers = int(sys.argv[1]), int(sys.argv[2]), []
class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, status, text=b''):
        self.send_response(status)
        self.send_header('Content-Length', len(text))
        self.end_headers()
        self.wfile.write(text)
    def do_PUT(self):
        numbers.append(int(self.path[1:]))
        self.answer(status)
    def do_GET(self):
        time.sleep(seconds)
        self.answer(status, json.dumps(numbers).encode())
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer(('', 80), Handler).serve_forever()
";

#[test]
fn run_is_inconclusive_if_no_request_succeeds() {
    require_program(PYTHON);
    let set_table = json!({ "add": { "put": "/{value}" }, "read": { "get": "/" } });
    for (status, read_delay_secs, expected_overall) in [(503, 0, Overall::Vacuous), (200, 3, Overall::Valid)] {
        let command = json!([PYTHON, "-c", SET_SERVER, status.to_string(), read_delay_secs.to_string()]);
        let case =
            build_case(5, Vec::new(), &json!({ "nodes": 1, "command": command, "registers": null, "set": set_table }));
        let recording = run(&case).unwrap();
        let results = check_run(&case, &recording);
        assert_eq!((results.overall, results.stuck), (expected_overall, Vec::new()), "{:?}", results.verdicts);
        let reason = results.vacuous.unwrap_or_default();
        assert_eq!(reason.starts_with("no request succeeded. The last request to n1 failed"), status == 503);
    }
}

#[test]
fn exited_program_is_restarted_and_reported_with_its_last_output() {
    require_program(PYTHON);
    let recording = run_with_custom_node("print('no port is free'); raise SystemExit(3)").unwrap();
    assert!(recording.exits.len() > 2, "{:?}", recording.exits);
    assert!(recording.exits.iter().all(|exit| exit.host == "n2"));
    assert_eq!(recording.exits[0].reason, "its program ended with status 3: no port is free");
    let recovery_failure =
        recording.stuck.iter().find(|recovery_failure| recovery_failure.node == "n2").unwrap().to_string();
    assert!(recovery_failure.ends_with("its program ended with status 3: no port is free"), "{recovery_failure}");
}

#[test]
fn connection_outside_the_cluster_fails_and_is_logged() {
    require_program(PYTHON);
    // This address is reserved for documentation.
    let recording = run_with_custom_node("import socket; socket.create_connection(('192.0.2.1', 9))").unwrap();
    assert!(node_logs(&recording).contains("n2: 192.0.2.1:9 is not in the cluster"), "{}", recording.log);
    assert!(recording.exits[0].reason.contains("No route to host"), "{:?}", recording.exits[0]);
}

#[test]
fn nondeterministic_syscall_is_an_error_and_not_a_finding() {
    require_program(PYTHON);
    let error = run_with_custom_node("import ctypes; ctypes.CDLL(None).ptrace(0, 0, 0, 0)").unwrap_err().to_string();
    assert!(error.contains("on `n2` called `ptrace`, which the engine cannot run deterministically"), "{error}");
}

/// A client program that responds to writes, and exits with a `KeyError` on every read. The run's first operation is a
/// write.
const WRITE_ONLY_CLIENT: &str = r#"
import json, sys
for line in sys.stdin:
    if json.loads(line)["f"] == "read":
        raise KeyError("amount")
    print('{"type":"ok"}', flush=True)
"#;

#[test]
fn client_that_keeps_exiting_on_an_operation_ends_the_run() {
    require_program(PYTHON);
    let client = json!({ "command": [PYTHON, "-c", WRITE_ONLY_CLIENT], "does": ["registers"] });
    let config = json!({ "command": STORE_COMMAND, "registers": null, "client": client });
    let error = run(&build_case(5, Vec::new(), &config)).unwrap_err().to_string();
    assert!(error.contains("20 client programs exited on `read` operations, and none responded"), "{error}");
    assert!(error.contains("KeyError: 'amount'"), "{error}");
}
