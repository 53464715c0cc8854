//! Tests that common beginner mistakes in a node are reported clearly, together with the node's last log lines.

use netsplit_checker::Evidence;
use netsplit_core::report::Report;
use netsplit_programs::maelstrom::Maelstrom;
use netsplit_programs::maelstrom::options::WorkloadKind;

use super::{PYTHON, require_program, run_trial};

/// The start of a Python node. Each test appends the code that handles a message.
const SCRIPT_PRELUDE: &str = "
import json, sys
def reply(message, **body):
    body['in_reply_to'] = message['body']['msg_id']
    print(json.dumps({'src': message['dest'], 'dest': message['src'], 'body': body}), flush=True)
for line in sys.stdin:
    message = json.loads(line)
    body = message['body']
    print('got', body['type'], file=sys.stderr, flush=True)
";

/// Returns the first finding of a run whose nodes execute `code` for each message.
fn first_finding(code: &str) -> Option<Evidence> {
    let script = format!("{SCRIPT_PRELUDE}{code}");
    let trial = run_trial(Maelstrom::new(WorkloadKind::Echo), &[PYTHON, "-c", &script], 0);
    trial.results.evidence().next().map(|(_, evidence)| evidence.clone())
}

#[test]
fn a_crash_is_reported_with_its_whole_stack_trace() {
    require_program(PYTHON);
    let script = "f = lambda n: g(n)\ng = lambda n: f(n - 1) if n else {}['term']\ninput()\nf(2)";
    let trial = run_trial(Maelstrom::new(WorkloadKind::Echo), &[PYTHON, "-c", script], 0);
    let (_, evidence) = trial.results.evidence().next().expect("the node crashes");
    let stack_trace: Vec<_> = evidence.steps.iter().skip_while(|step| !step.starts_with("Traceback")).collect();
    assert!(stack_trace.len() >= 9 && stack_trace[stack_trace.len() - 1] == "KeyError: 'term'", "{evidence:?}");
    let trial = &trial;
    let summary = Report::new(trial).summary();
    let expected_frame_text = "The innermost stack frame is `File \"<string>\", line 2, in <lambda>`.";
    assert!(summary.iter().any(|(label, line)| *label == "Cause" && line.contains(expected_frame_text)), "{summary:?}");
}

#[test]
fn protocol_errors_are_explained_with_the_last_log_lines() {
    require_program(PYTHON);
    let init_handler = "    if body['type'] == 'init': reply(message, type='init_ok'); continue\n";
    for (code, expected_anomaly, expected_text) in [
        ("    print('hello', flush=True)", "text-on-stdout", "printed `hello` to standard output"),
        ("    pass", "no-init-ok", "did not respond to `init` within 10 s"),
        ("    reply(message, type='ok')", "unfit-answer", "expected `init_ok` with `in_reply_to` 1"),
        (&format!("{init_handler}    pass"), "never-answered", "no `echo` request succeeded"),
        (&format!("{init_handler}    reply(message, type='echo')"), "unfit-answer", "must have the type `echo_ok`"),
        (&format!("{init_handler}    reply(message, type='echo_ok')"), "unfit-answer", "must have the same `echo`"),
        (&format!("{init_handler}    body['nothing']"), "crashed", "KeyError: 'nothing'"),
        (
            &format!("{init_handler}    reply(message, type='error', code=13, text='oh no')"),
            "never-answered",
            "no `echo` request succeeded",
        ),
    ] {
        let evidence = first_finding(code).expect(expected_anomaly);
        assert!(
            evidence.anomaly == expected_anomaly && evidence.summary.contains(expected_text),
            "{expected_text}: {evidence:?}"
        );
        let expected_details = ["logged: got", "no answer within", "error 13: oh no"];
        let has_details = evidence.steps.iter().any(|step| expected_details.iter().any(|detail| step.contains(detail)));
        assert!(has_details, "{evidence:?}");
    }
}
