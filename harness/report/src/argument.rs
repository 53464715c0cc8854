//! Why no order explains it, step by step.
//!
//! A checker's evidence holds its argument; for linearizability it is described anew from the operations, with the times and
//! with what each had to come after: an operation that began after another had ended takes effect after it (Herlihy &
//! Wing 1990).

use netsplit_checker::{Evidence, Operation, Outcome};
use netsplit_runtime::system::Level;

use super::story::Story;
use super::words;

/// The steps, each naming operations as `#index`.
pub(super) fn steps(
    story: &Story<'_>,
    checker: &str,
    evidence: &Evidence,
    operations: &[&Operation<'_>],
) -> Vec<String> {
    let culprit = evidence.culprit.and_then(|index| story.operation(index));
    let add = operations.iter().find(|operation| operation.f() == "add");
    match culprit {
        Some(read) if checker == "set-full" && read.f() == "read" => match add {
            Some(add) if matches!(add.outcome(), Outcome::Ok(_)) => missing(story, add, read),
            _ => evidence.steps.clone(),
        },
        Some(culprit) if checker == "linearizable" && operations.len() > 1 => forced(evidence, operations, culprit),
        Some(culprit) if !evidence.legal.is_empty() => {
            let mut steps: Vec<String> = evidence.steps.iter().take(MAX_STEPS).cloned().collect();
            if evidence.steps.len() > MAX_STEPS {
                steps.push(format!("Omitted: {}.", words::count(evidence.steps.len() - MAX_STEPS, "similar step")));
            }
            steps.push(conclusion(evidence, culprit));
            steps
        }
        _ => evidence.steps.clone(),
    }
}

/// Maximum number of a checker's steps before the conclusion. A counter has one step for every increment.
const MAX_STEPS: usize = 8;

/// An acknowledged element that a later read does not show.
fn missing(story: &Story<'_>, add: &Operation<'_>, read: &Operation<'_>) -> Vec<String> {
    let acknowledged = add.completion.map_or(add.invocation.time, |event| event.time);
    let (element, began) = (words::clipped(&add.invocation.value.to_string()), read.invocation.time);
    let is_late_allowed = matches!(story.case.promised().level, Level::Eventual | Level::Causal | Level::Timeline);
    let from = if is_late_allowed {
        "starts after the cluster has settled".to_owned()
    } else {
        format!("starts after {}", words::at(acknowledged))
    };
    let mut steps = vec![happened(add), format!("Therefore every read that {from} must include {element}.")];
    let between: Vec<_> = story
        .faults()
        .filter(|fault| fault.effective && fault.from < began && fault.to > add.invocation.time)
        .collect();
    let since = between.iter().rev().find(|fault| fault.from >= acknowledged).or(between.last());
    if let Some(fault) = since {
        let more = match between.len() - 1 {
            0 => String::new(),
            more => format!(" ({} also active)", words::count(more, "other fault")),
        };
        let (from, to) = (words::at(fault.from), words::at(fault.to));
        steps.push(format!("A fault was active from {from} to {to}: {}{more}.", words::clipped(&fault.name)));
    }
    steps.push(happened(read));
    steps.push(format!(
        "Read #{} started {} #{} was acknowledged, but its result does not include {element}.",
        read.index(),
        words::after(began.saturating_sub(acknowledged)),
        add.index()
    ));
    steps
}

/// What each operation has to come after, and what is then left for the culprit.
fn forced(evidence: &Evidence, operations: &[&Operation<'_>], culprit: &Operation<'_>) -> Vec<String> {
    let mut steps: Vec<String> =
        operations.iter().map(|operation| format!("{}{}", happened(operation), after(operation, operations))).collect();
    steps.push(conclusion(evidence, culprit));
    steps
}

/// `#2: at 0.120 s, process 4 asked n1: write "k2" "x"; the answer, at 0.125 s, was: done.`
fn happened(operation: &Operation<'_>) -> String {
    let asked = words::clipped(&words::asked(operation));
    let node = operation.invocation.node.as_deref().unwrap_or("the system");
    let began = words::at(operation.invocation.time);
    let ended = match (operation.outcome(), operation.completion) {
        (Outcome::Ok(_), Some(event)) => {
            let answer = words::answer(operation).map_or_else(|| "ok".to_owned(), |answer| words::clipped(&answer));
            format!("The response at {} was {answer}.", words::at(event.time))
        }
        (Outcome::Fail, Some(event)) => format!("It failed at {} and had no effect.", words::at(event.time)),
        _ => "Its outcome is unknown, so it may take effect at any later time, or never.".to_owned(),
    };
    format!("#{}: At {began}, process {} sent {asked} to {node}. {ended}", operation.index(), operation.process())
}

/// Which of the others it must come after, leaving out those that others of these already come after.
fn after(operation: &Operation<'_>, operations: &[&Operation<'_>]) -> String {
    let precedes =
        |a: &Operation<'_>, b: &Operation<'_>| a.completed_at.is_some_and(|end| end < b.invoked_at) && is_ended(a);
    let before: Vec<&&Operation<'_>> = operations.iter().filter(|other| precedes(other, operation)).collect();
    let last: Vec<String> = before
        .iter()
        .filter(|earlier| !before.iter().any(|later| precedes(earlier, later)))
        .map(|other| format!("#{}", other.index()))
        .collect();
    match last.as_slice() {
        [] => String::new(),
        [one] => format!(" It started after {one} completed, so it must take effect after {one}."),
        several => {
            let several = words::listed(several);
            format!(" It started after {several} completed, so it must take effect after them.")
        }
    }
}

/// Whether its completion bounds the time of its effect.
fn is_ended(operation: &Operation<'_>) -> bool {
    !matches!(operation.outcome(), Outcome::Info)
}

fn conclusion(evidence: &Evidence, culprit: &Operation<'_>) -> String {
    let index = culprit.index();
    let legal: Vec<String> = evidence.legal.iter().take(8).map(|value| words::clipped(value)).collect();
    match (legal.is_empty(), words::answer(culprit)) {
        (false, Some(answer)) if culprit.f() == "read" => format!(
            "The other operations allow only this result for #{index}: {}. Its actual result was {}, so no \
             valid order exists.",
            legal.join(" or "),
            words::clipped(&answer)
        ),
        _ => format!(
            "No valid order of these operations explains #{index} ({}).",
            words::clipped(&words::asked_and_answered(culprit))
        ),
    }
}
