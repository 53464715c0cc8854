//! The node in the Maelstrom tutorial has the bug that the page describes, and the page's fix removes it.

use netsplit_core::judge::Overall;
use netsplit_core::report::Report;
use netsplit_programs::maelstrom::Maelstrom;
use netsplit_programs::maelstrom::options::WorkloadKind;

use super::{PYTHON, require_program, run_trial};

const TUTORIAL: &str = include_str!("../../../../docs/tutorial-maelstrom.md");

#[test]
fn the_tutorial_node_loses_a_message_until_it_is_fixed() {
    require_program(PYTHON);
    let mut code_blocks = TUTORIAL.split("```python\n").skip(1).map(|rest| rest.split("```").next().unwrap());
    let (buggy_source, fixed_source) =
        (code_blocks.next().expect("the buggy node"), code_blocks.next().expect("the fixed node"));
    let run_broadcast =
        |code: &str, seed| run_trial(Maelstrom::new(WorkloadKind::Broadcast), &[PYTHON, "-c", code], seed);
    let trial = run_broadcast(buggy_source, 0);
    let results = &trial.results;
    let (_, evidence) = results.evidence().next().expect("the first node has a bug");
    let (last_step, steps) = (evidence.steps.last().expect("the evidence has steps"), &evidence.steps);
    assert!(evidence.anomaly == "lost" && last_step.starts_with("No other message"), "{evidence:?}");
    assert!(steps.iter().any(|step| step.contains("but the message was lost: {\"type\":\"gossip\"")), "{evidence:?}");
    let report = Report::new(&trial);
    let (_, cause) = report.summary().into_iter().find(|(label, _)| *label == "Cause").expect("the report has a cause");
    let event =
        |index: Option<&u64>| trial.recording.history.events().find(|entry| Some(&entry.index) == index).unwrap();
    let [write_event, read_event] = [evidence.operations.first(), evidence.culprit.as_ref()].map(event);
    for (event, action) in [(write_event, "acknowledged broadcast"), (read_event, "served read")] {
        assert!(cause.contains(&format!("{} {action} #{}", event.node.as_ref().unwrap(), event.index)), "{cause}");
    }
    assert!(cause.contains(" was partitioned from "), "{cause}");
    for seed in 0..3 {
        assert_eq!(run_broadcast(fixed_source, seed).results.overall, Overall::Valid);
    }
}
