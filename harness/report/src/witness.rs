//! The contradictions: the first in full, a few more folded, the rest counted.

use std::collections::BTreeSet;

use netsplit_checker::finding::Finding;
use netsplit_checker::{Evidence, Operation};

use super::document::{Block, Scope, Section};
use super::story::Story;
use super::table::captioned::{CaptionedTable, MarkedRow};
use super::{anomaly, argument, events, headline, orders, space_time, timeline, words};

/// Contradictions that a report tells, the first in full.
const MOST_EVIDENCE: usize = 5;
/// A longer table of operations starts folded.
const MAX_UNFOLDED_ROWS: usize = 6;
const LONGEST_STEP: usize = 300;

/// How much is described of a contradiction.
#[derive(Clone, Copy)]
struct Room {
    operations: usize,
    steps: usize,
    /// Other operations on the same objects, in the timeline.
    around: usize,
}

const FIRST: Room = Room { operations: 24, steps: 30, around: 100 };
const OTHERS: Room = Room { operations: 12, steps: 10, around: 20 };

/// A contradiction, as far as it is described.
struct Contradiction<'s, 'a> {
    story: &'s Story<'a>,
    checker: &'a str,
    evidence: &'a Evidence,
    room: Room,
    operations: Vec<&'s Operation<'a>>,
    left_out: usize,
    scope: Scope,
}

/// The parts that tell of contradictions; none for a run without.
pub(super) fn sections(story: &Story<'_>) -> Vec<Section> {
    let Some((checker, evidence)) = story.witness() else { return Vec::new() };
    let first = Contradiction::new(story, 1, checker, evidence, FIRST);
    let about = |blocks| vec![Block::About(first.scope.clone(), blocks)];
    let mut witness = first.shown();
    witness.push(Block::Note(format!("The {checker} checker found this anomaly: {}.", heading(evidence))));
    let [title, argued] = titles(evidence);
    let mut sections = vec![Section::new("witness", title, about(witness))];
    if let Some(blocks) = orders::blocks(story, checker, &first.operations) {
        sections.push(Section::new("orders", "Try to find a valid order", about(blocks)));
    }
    let steps = first.steps();
    if !steps.is_empty() {
        sections.push(Section::new("argument", argued, about(vec![Block::Steps(steps)])));
    }
    if let Some(blocks) = events::blocks(story, evidence, &first.operations) {
        sections.push(Section::new("events", "Sequence of events", about(blocks)));
    }
    if let Some(blocks) = space_time::blocks(story, &first.operations, &first.scope) {
        sections.push(Section::new("messages", "Message diagram", about(blocks)));
    }
    sections.extend(others(story));
    sections
}

/// Returns the operations that have a row in the table of the first counterexample.
pub(super) fn first_scope(story: &Story<'_>) -> Scope {
    let first = story.witness().map(|(checker, evidence)| Contradiction::new(story, 1, checker, evidence, FIRST));
    first.map(|first| first.scope).unwrap_or_default()
}

/// What the first contradiction and its argument are called: nodes may contradict one another where no client asked anything.
fn titles(evidence: &Evidence) -> [&'static str; 2] {
    if evidence.operations.is_empty() {
        return ["Violation", "Explanation"];
    }
    ["Counterexample", "Explanation"]
}

/// The contradictions after the first.
fn others(story: &Story<'_>) -> Option<Section> {
    let all = story.results.evidence().count();
    if all < 2 {
        return None;
    }
    let mut blocks = Vec::new();
    if all > MOST_EVIDENCE {
        let (shown, more) = (MOST_EVIDENCE - 1, all - MOST_EVIDENCE);
        blocks.push(Block::Note(format!(
            "This section shows the next {shown} violations. Another {more} are in results.json."
        )));
    }
    for (at, (checker, evidence)) in story.results.evidence().enumerate().take(MOST_EVIDENCE).skip(1) {
        let other = Contradiction::new(story, at + 1, checker, evidence, OTHERS);
        let mut blocks_of_it = vec![Block::Text(format!(
            "Checker {checker}: {}.",
            headline::finding(story, evidence).trim_end_matches('.')
        ))];
        blocks_of_it.extend(other.shown());
        blocks_of_it.push(Block::Steps(other.steps()));
        blocks.push(Block::More(
            format!("{}. {}", at + 1, heading(evidence)),
            vec![Block::About(other.scope, blocks_of_it)],
        ));
    }
    Some(Section::new("others", words::count(all - 1, "more violation"), blocks))
}

impl<'s, 'a> Contradiction<'s, 'a> {
    fn new(
        story: &'s Story<'a>,
        number: usize,
        checker: &'a str,
        evidence: &'a Evidence,
        room: Room,
    ) -> Contradiction<'s, 'a> {
        let mut operations = operations(story, evidence);
        let all = operations.len();
        // what can't be explained is mostly the last one
        let culprit =
            operations.iter().skip(room.operations).find(|last| Some(last.index()) == evidence.culprit).copied();
        operations.truncate(room.operations);
        operations.extend(culprit);
        let left_out = all - operations.len();
        let indices = operations.iter().map(|operation| operation.index()).collect();
        let scope = Scope { prefix: format!("e{number}"), operations: indices };
        Contradiction { story, checker, evidence, room, operations, left_out, scope }
    }

    /// Its table and its timeline, if it names operations.
    fn shown(&self) -> Vec<Block> {
        if self.operations.is_empty() {
            return vec![Block::Text(words::clipped_to(&self.evidence.summary, LONGEST_STEP))];
        }
        let mut table = table(self.evidence, &self.operations);
        table.left_out = self.left_out;
        let (figure, caption) =
            timeline::figure(self.story, self.evidence, &self.operations, &self.scope, self.room.around);
        let table = match self.operations.len() {
            ..=MAX_UNFOLDED_ROWS => Block::Table(table),
            rows => Block::Long(format!("Table of {rows} operations"), vec![Block::Table(table)]),
        };
        vec![Block::Figure(figure, caption), table]
    }

    /// The argument, cut to what a page can hold.
    fn steps(&self) -> Vec<String> {
        let steps = argument::steps(self.story, self.checker, self.evidence, &self.operations);
        let mut description: Vec<String> =
            steps.iter().take(self.room.steps).map(|step| words::clipped_to(step, LONGEST_STEP)).collect();
        if steps.len() > self.room.steps {
            let more = words::count(steps.len() - self.room.steps, "step");
            description.push(format!("Omitted: {more}. See results.json for the full explanation."));
        }
        description
    }
}

/// Returns the operations that the evidence lists, its culprit, and the supporting operations of its finding.
pub(super) fn operations<'s, 'a>(story: &'s Story<'a>, evidence: &Evidence) -> Vec<&'s Operation<'a>> {
    let supporting = anomaly::finding(story, evidence).map(Finding::supporting_operations).unwrap_or_default();
    let indices: BTreeSet<u64> =
        evidence.operations.iter().copied().chain(evidence.culprit).chain(supporting).collect();
    indices.into_iter().filter_map(|index| story.operation(index)).collect()
}

/// Their table.
fn table(evidence: &Evidence, operations: &[&Operation<'_>]) -> CaptionedTable {
    let head = ["operation", "process", "node", "started", "completed", "request", "outcome", "result or error"];
    let mut table = CaptionedTable::words("Operations in the counterexample", &head);
    for operation in operations {
        let is_culprit = evidence.culprit == Some(operation.index());
        let completed = operation.completion.map_or_else(|| "never".to_owned(), |event| words::at(event.time));
        table.push(MarkedRow {
            operation: Some(operation.index()),
            class: if is_culprit { "culprit" } else { "" },
            x: None,
            cells: vec![
                format!("#{}", operation.index()),
                operation.process().to_string(),
                operation.invocation.node.as_deref().unwrap_or("–").to_owned(),
                words::at(operation.invocation.time),
                completed,
                words::clipped(&words::asked(operation)),
                format!("{}{}", words::outcome(operation), if is_culprit { ", anomalous" } else { "" }),
                words::answer(operation).map_or_else(|| "–".to_owned(), |answer| words::clipped(&answer)),
            ],
        });
    }
    table
}

/// `lost of "a"`.
fn heading(evidence: &Evidence) -> String {
    match evidence.key.as_str() {
        "" => words::clipped(&evidence.anomaly),
        key => format!("{} on key {}", words::clipped(&evidence.anomaly), words::clipped(key)),
    }
}
