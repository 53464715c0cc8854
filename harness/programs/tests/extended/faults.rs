//! Programs that end, ask for what is not there, or do what can't be repeated.

use serde_json::json;

use super::{PYTHON, SERVES, case, odd_one, require, said};
use netsplit_core::judge::{Overall, judge};
use netsplit_core::simulate::run;

/// Serves numbers that were put, after so many seconds; a request that writes is answered with this status.
const NUMBERS: &str = r"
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
fn a_server_that_never_did_anything_for_a_client_is_not_judged() {
    require(PYTHON);
    let set = json!({ "add": { "put": "/{value}" }, "read": { "get": "/" } });
    for (status, seconds, overall) in [(503, 0, Overall::Vacuous), (200, 3, Overall::Valid)] {
        let command = json!([PYTHON, "-c", NUMBERS, status.to_string(), seconds.to_string()]);
        let case = case(5, Vec::new(), &json!({ "nodes": 1, "command": command, "registers": null, "set": set }));
        let recording = run(&case).unwrap();
        let results = judge(&case, &recording);
        assert_eq!((results.overall, results.stuck), (overall, Vec::new()), "{:?}", results.verdicts);
        let reason = results.vacuous.unwrap_or_default();
        assert_eq!(reason.starts_with("no request succeeded. The last request to n1 failed"), status == 503);
    }
}

#[test]
fn a_program_that_ends_at_once_is_started_again_and_ends_with_its_last_lines() {
    require(PYTHON);
    let recording = odd_one("print('no port is free'); raise SystemExit(3)").unwrap();
    assert!(recording.exits.len() > 2, "{:?}", recording.exits);
    assert!(recording.exits.iter().all(|exit| exit.host == "n2"));
    assert_eq!(recording.exits[0].reason, "its program ended with status 3: no port is free");
    let stuck = recording.stuck.iter().find(|stuck| stuck.node == "n2").unwrap().to_string();
    assert!(stuck.ends_with("its program ended with status 3: no port is free"), "{stuck}");
}

#[test]
fn a_connection_to_a_host_outside_the_cluster_fails_and_the_log_tells_of_it() {
    require(PYTHON);
    // an address that is reserved for documentation
    let recording = odd_one("import socket; socket.create_connection(('192.0.2.1', 9))").unwrap();
    assert!(said(&recording).contains("n2: 192.0.2.1:9 is not in the cluster"), "{}", recording.log);
    assert!(recording.exits[0].reason.contains("No route to host"), "{:?}", recording.exits[0]);
}

#[test]
fn what_can_t_be_repeated_ends_the_run_with_its_name_and_is_no_finding() {
    require(PYTHON);
    let error = odd_one("import ctypes; ctypes.CDLL(None).ptrace(0, 0, 0, 0)").unwrap_err().to_string();
    assert!(error.contains("on `n2` called `ptrace`, which the engine cannot run deterministically"), "{error}");
}

/// It answers writes, of which the first operation is one, and ends with a `KeyError` at every read.
const ONLY_WRITES: &str = r#"
import json, sys
for line in sys.stdin:
    if json.loads(line)["f"] == "read":
        raise KeyError("amount")
    print('{"type":"ok"}', flush=True)
"#;

#[test]
fn a_client_that_does_not_know_an_operation_ends_the_run_and_is_not_started_for_ever() {
    require(PYTHON);
    let client = json!({ "command": [PYTHON, "-c", ONLY_WRITES], "does": ["registers"] });
    let described = json!({ "command": SERVES, "registers": null, "client": client });
    let error = run(&case(5, Vec::new(), &described)).unwrap_err().to_string();
    assert!(error.contains("20 client programs exited on `read` operations, and none responded"), "{error}");
    assert!(error.contains("KeyError: 'amount'"), "{error}");
}
