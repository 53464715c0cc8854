//! The node in the Maelstrom tutorial has the bug that the page describes, and the page's fix removes it.

use super::{PYTHON, require, run};
use netsplit_core::judge::Overall;
use netsplit_programs::maelstrom::Maelstrom;
use netsplit_programs::maelstrom::options::Kind;
use netsplit_report::Report;

const TUTORIAL: &str = include_str!("../../../../docs/tutorial-maelstrom.md");

#[test]
fn the_tutorial_node_loses_a_message_until_it_is_fixed() {
    require(PYTHON);
    let mut blocks = TUTORIAL.split("```python\n").skip(1).map(|rest| rest.split("```").next().unwrap());
    let (buggy, fixed) = (blocks.next().expect("the buggy node"), blocks.next().expect("the fixed node"));
    let broadcast = |code: &str, seed| run(Maelstrom::new(Kind::Broadcast), &[PYTHON, "-c", code], seed);
    let trial = broadcast(buggy, 0);
    let results = &trial.results;
    let (_, evidence) = results.evidence().next().expect("the first node has a bug");
    let (last, steps) = (evidence.steps.last().expect("the evidence has steps"), &evidence.steps);
    assert!(evidence.anomaly == "lost" && last.starts_with("No other message"), "{evidence:?}");
    assert!(steps.iter().any(|step| step.contains("but the message was lost: {\"type\":\"gossip\"")), "{evidence:?}");
    let report = Report { case: &trial.case, recording: &trial.recording, results, replay: "", frequency: None };
    let (_, cause) = report.summary().into_iter().find(|(label, _)| *label == "Cause").expect("the report has a cause");
    let event =
        |index: Option<&u64>| trial.recording.history.events.iter().find(|entry| Some(&entry.index) == index).unwrap();
    let [write, read] = [evidence.operations.first(), evidence.culprit.as_ref()].map(event);
    for (event, action) in [(write, "acknowledged broadcast"), (read, "served read")] {
        assert!(cause.contains(&format!("{} {action} #{}", event.node.as_ref().unwrap(), event.index)), "{cause}");
    }
    assert!(cause.contains(" was partitioned from "), "{cause}");
    for seed in 0..3 {
        assert_eq!(broadcast(fixed, seed).results.overall, Overall::Valid);
    }
}
