//! Numbers that must never go down.

use netsplit_nemesis::{Delay, Fault, Schedule};
use serde_json::json;

use super::{PYTHON, case, require, step};
use netsplit_core::judge::{Overall, Results, judge};
use netsplit_core::simulate::run;

/// One node with registers in a file. `/count` is how often it was asked for that, modulo its argument.
const COUNTS: &str = r"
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

fn judged(modulo: u32, path: &str, schedule: Schedule) -> Results {
    let command = json!([PYTHON, "-c", COUNTS, modulo.to_string()]);
    let described = json!({ "nodes": 1, "command": command, "monotonic": { "count": { "get": path } } });
    let case = case(5, schedule, &described);
    judge(&case, &run(&case).unwrap())
}

#[test]
fn a_number_that_goes_down_is_a_finding() {
    require(PYTHON);
    let results = judged(7, "/count", Vec::new());
    let found: Vec<&str> = results.evidence().map(|(_, evidence)| evidence.summary.as_str()).collect();
    assert_eq!((results.overall, found), (Overall::Invalid, vec!["`count` decreased from 6 to 0 on n1"]));
}

#[test]
fn a_new_process_may_begin_lower_and_may_get_a_request_that_was_sent_to_the_last_one() {
    require(PYTHON);
    let hosts = || vec!["n1".to_owned().into()];
    for at_ms in [2000, 2200, 2400, 2600] {
        let slow = step(1, 1000, 3500, Fault::Slow { hosts: hosts(), delay: Delay::Constant(200) });
        let results = judged(1000, "/count", vec![slow, step(2, at_ms, 10, Fault::Crash { hosts: hosts() })]);
        assert_eq!(results.overall, Overall::Valid, "{at_ms}: {:?}", results.verdicts);
    }
}

#[test]
fn a_number_that_nobody_answers_makes_a_run_vacuous() {
    require(PYTHON);
    let results = judged(1000, "/nothing", Vec::new());
    assert_eq!(results.overall, Overall::Vacuous);
    assert!(results.vacuous.unwrap().ends_with("`count`. The last request failed: the response has no value"));
}
