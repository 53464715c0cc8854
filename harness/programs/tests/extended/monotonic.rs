//! Tests the `[monotonic]` check for counters that must never decrease.

use netsplit_nemesis::{Delay, Fault, Schedule};
use serde_json::json;

use super::{PYTHON, build_case, fault_step, require_program};
use netsplit_core::judge::{Overall, Results, check_run};
use netsplit_core::simulate::run;

/// A server that stores registers in a file. `/count` returns the number of previous `/count` requests, modulo the
/// script's argument.
const COUNTER_SERVER: &str = r"
import dbm.dumb, http.server, itertools, sys
counts, registers = itertools.count(), dbm.dumb.open('registers')
class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, text):
        self.send_response_only(404 if text is None else 200)
        self.send_header('Content-Length', len(text or b''))
        self.end_headers()
        self.wfile.write(text or b'')
    def do_PUT(self):
        registers[self.path] = self.rfile.read(int(self.headers['Content-Length']))
        registers.sync()
        self.answer(b'')
    def do_GET(self):
        self.answer(b'%d' % (next(counts) % int(sys.argv[1])) if self.path == '/count' else registers.get(self.path))
http.server.HTTPServer(('', 80), Handler).serve_forever()
";

fn run_and_check(modulus: u32, path: &str, schedule: Schedule) -> Results {
    let command = json!([PYTHON, "-c", COUNTER_SERVER, modulus.to_string()]);
    let config = json!({ "nodes": 1, "command": command, "monotonic": { "count": { "get": path } } });
    let case = build_case(5, schedule, &config);
    check_run(&case, &run(&case).unwrap())
}

#[test]
fn decreasing_counter_is_a_finding() {
    require_program(PYTHON);
    let results = run_and_check(7, "/count", Vec::new());
    let summaries: Vec<&str> = results.evidence().map(|(_, evidence)| evidence.summary.as_str()).collect();
    assert_eq!((results.overall, summaries), (Overall::Invalid, vec!["`count` decreased from 6 to 0 on n1"]));
}

#[test]
fn counter_may_reset_on_restart_even_with_a_request_in_flight() {
    require_program(PYTHON);
    let hosts = || vec!["n1".to_owned().into()];
    for at_ms in [2000, 2200, 2400, 2600] {
        let slow_network = fault_step(1, 1000, 3500, Fault::Slow { hosts: hosts(), delay: Delay::Constant(200) });
        let results = run_and_check(
            1000,
            "/count",
            vec![slow_network, fault_step(2, at_ms, 10, Fault::Crash { hosts: hosts() })],
        );
        assert_eq!(results.overall, Overall::Valid, "{at_ms}: {:?}", results.verdicts);
    }
}

#[test]
fn unreadable_counter_makes_the_run_vacuous() {
    require_program(PYTHON);
    let results = run_and_check(1000, "/nothing", Vec::new());
    assert_eq!(results.overall, Overall::Vacuous);
    assert!(results.vacuous.unwrap().ends_with("`count`. The last request failed: the response has no value"));
}
