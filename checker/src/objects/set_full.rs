//! Sets that only grow: what became of each element, after Jepsen's `set-full`, without its holes.
//!
//! An element is *known* from the moment its add was acknowledged or a read showed it. Known and missing from the last
//! read that began later is *lost*; missing in between is *stale*. Duplicated, phantom and failed-but-visible elements,
//! which Jepsen's checker lets pass, are contradictions here.

mod facts;

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::finding::data::{SetAnomaly, SetProblem};
use crate::finding::{Finding, record};
use crate::history::{Events, Operation, OperationScratch, PairingError, Span, operation_spans};
use crate::{Cause, Checker, CompactHistory, Event, Evidence, History, Outcome, Value, Verdict};

#[doc(hidden)]
pub use crate::compat::in_objects_set_full::*;
use facts::{ElementStats, NONE, SetState};

/// At most so many contradictions of one kind are reported in full; the rest are counted.
const MAX_REPORTS_PER_ANOMALY: usize = 4;

/// The checker: `add` takes an element, `read` answers the list of all; one set for each key.
#[derive(Clone, Copy, Debug, Default)]
pub struct SetFull {
    /// Whether recency is claimed, so that a stale element is a contradiction.
    pub linearizable: bool,
    /// Reads from this index on began after the quiet period: each of them must show every known element.
    pub settled_from: Option<u64>,
}

/// How many elements met which fate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// Distinct elements that somebody tried to add.
    pub attempted: u64,
    /// Of those, with an acknowledged add.
    pub acknowledged: u64,
    /// Of those, whose adds all failed.
    pub failed: u64,
    /// Of those, neither acknowledged nor surely failed.
    pub indeterminate: u64,
    /// There in the last read that could show it.
    pub stable: u64,
    /// Known, and missing from then on.
    pub lost: u64,
    /// Neither failed nor decided by any read.
    pub never_read: u64,
    /// Stable at last, but missing from a read that began after they were known.
    pub stale: u64,
    /// More than once in one read.
    pub duplicated: u64,
    /// Read though nobody had tried to add them.
    pub phantom: u64,
    /// Read though every add of them failed.
    pub failed_but_visible: u64,
    /// Indeterminate, and seen: no contradiction.
    pub recovered: u64,
}

/// What became of an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ElementOutcome {
    /// There in the last read that could show it.
    Stable,
    /// Known, and missing from then on.
    Lost,
    /// No read decides.
    NeverRead,
    /// Every add failed and no read shows it.
    Failed,
    /// Every add failed and a read shows it.
    FailedButVisible,
    /// A read shows it before anybody tried to add it.
    Phantom,
}

/// One element's story; operations are named by the index of their invocation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Element {
    /// The set it belongs to, as a person reads it; empty for the only one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub key: String,
    /// The element, as a person reads it.
    pub element: String,
    /// Its first add.
    pub added: Option<u64>,
    /// The operation that made it known: an acknowledged add, or the first read that shows it.
    pub known: Option<u64>,
    /// The last read that shows it.
    pub last_present: Option<u64>,
    /// The last read that doesn't.
    pub last_absent: Option<u64>,
    /// What became of it.
    pub fate: ElementOutcome,
    /// If it was stale: from the time it was known to the beginning of the last read that missed it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stale_for: Option<Duration>,
    /// A read that shows it more than once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duplicated_in: Option<u64>,
    /// Whether it was seen though nobody knows how its add ended.
    pub recovered: bool,
}

/// All elements, in the order of keys and elements.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The totals.
    pub counts: Counts,
    /// One by one.
    pub elements: Vec<Element>,
    /// Answers to reads that are no lists: nothing can be said of them.
    pub unreadable: Vec<u64>,
}

impl SetFull {
    /// What became of every element; an `Err` if the history can't be paired.
    pub fn report(&self, history: &History) -> Result<Report, PairingError> {
        self.report_on(history)
    }

    fn report_on(&self, events: &impl Events) -> Result<Report, PairingError> {
        let mut report = Report::default();
        let spans = operation_spans(events)?;
        let (mut sets, mut scratch) = (collect_adds(events, &spans), OperationScratch::default());
        for span in spans {
            let operation = span.operation(events, &mut scratch);
            let Outcome::Ok(response) = operation.outcome() else { continue };
            let refusal = response.as_refused();
            let returned_elements = match (operation.f(), refusal.unwrap_or(response)) {
                ("read", Value::Nil) => &[],
                ("read", Value::List(items)) => &items[..],
                ("add", Value::List(items)) if refusal.is_some() => &items[..],
                ("read", _) => {
                    report.unreadable.push(operation.index());
                    continue;
                }
                _ => continue,
            };
            set_for_key(&mut sets, &operation.invocation.key).read(span, returned_elements);
        }
        for (key, elements) in &sets {
            for (element, facts) in elements.sorted() {
                let element = self.summarize_element((key, element), facts, &elements.reads, events);
                report.counts.add(&element, facts);
                report.elements.push(element);
            }
        }
        Ok(report)
    }

    /// One element's story. Reads are in the order of their invocations, so that of those that miss it only the last can tell.
    fn summarize_element(
        &self,
        (key, element): (&Value, &Value),
        facts: &ElementStats,
        reads: &[Span],
        events: &impl Events,
    ) -> Element {
        let index_at = |position: u32| (position != NONE).then(|| events.index(position as usize));
        let time_at = |position: u32| events.see(position as usize, &mut Event::placeholder()).time;
        let read_index = |rank: u32| index_at(reads.get(rank as usize)?.invoked_at);
        let mut summary = Element {
            key: key.as_key(),
            element: element.to_string(),
            added: index_at(facts.added_at),
            known: None,
            last_present: read_index(facts.last_present),
            last_absent: None,
            fate: ElementOutcome::NeverRead,
            stale_for: None,
            duplicated_in: read_index(facts.first_duplicate),
            recovered: false,
        };
        if facts.first_phantom != NONE {
            summary.known = read_index(facts.first_phantom);
            summary.fate = ElementOutcome::Phantom;
            return summary;
        }
        let was_read = facts.last_present != NONE;
        if !facts.may_be_present {
            summary.fate = if was_read { ElementOutcome::FailedButVisible } else { ElementOutcome::Failed };
            return summary;
        }
        summary.recovered = !facts.acknowledged && was_read;
        if facts.known_by.completed_at == NONE {
            return summary;
        }
        summary.known = index_at(facts.known_by.invoked_at);

        let last_absent_rank = facts.last_absent(reads.len());
        summary.last_absent = last_absent_rank.and_then(|rank| index_at(reads[rank].invoked_at));
        let missed_after_known = last_absent_rank
            .map(|rank| reads[rank].invoked_at)
            .filter(|position| *position > facts.known_by.completed_at);
        if index_at(missed_after_known.unwrap_or(NONE))
            .is_some_and(|read_index| self.settled_from.is_some_and(|start_index| read_index >= start_index))
        {
            summary.fate = ElementOutcome::Lost;
        } else if was_read && last_absent_rank.is_none_or(|rank| rank < facts.last_present as usize) {
            summary.fate = ElementOutcome::Stable;
            summary.stale_for = missed_after_known
                .map(|read_index| time_at(read_index).saturating_sub(time_at(facts.known_by.completed_at)));
        } else if missed_after_known.is_some() {
            summary.fate = ElementOutcome::Lost;
        }
        summary
    }
}

/// The sets by their keys, with all that was added.
fn collect_adds(events: &impl Events, spans: &[Span]) -> BTreeMap<Value, SetState> {
    let (mut sets, mut event_buffer, mut scratch) =
        (BTreeMap::new(), Event::placeholder(), OperationScratch::default());
    for span in spans {
        if *events.see(span.invoked_at as usize, &mut event_buffer).f == *"add" {
            let add = span.operation(events, &mut scratch);
            let facts = set_for_key(&mut sets, &add.invocation.key).stats_mut(&add.invocation.value);
            facts.record_add(*span, is_acknowledged_add(&add), is_failed_add(&add));
        }
    }
    sets
}

fn set_for_key<'s>(sets: &'s mut BTreeMap<Value, SetState>, key: &Value) -> &'s mut SetState {
    if !sets.contains_key(key) {
        sets.insert(key.clone(), SetState::default());
    }
    sets.get_mut(key).expect("just inserted")
}

fn is_acknowledged_add(add: &Operation<'_>) -> bool {
    matches!(add.outcome(), Outcome::Ok(response) if response.as_refused().is_none())
}

fn is_failed_add(add: &Operation<'_>) -> bool {
    add.outcome() == Outcome::Fail || matches!(add.outcome(), Outcome::Ok(response) if response.as_refused().is_some())
}

impl Counts {
    fn add(&mut self, element: &Element, facts: &ElementStats) {
        if facts.added_at != NONE {
            self.attempted += 1;
            match (facts.acknowledged, facts.may_be_present) {
                (true, _) => self.acknowledged += 1,
                (_, false) => self.failed += 1,
                _ => self.indeterminate += 1,
            }
        }
        match element.fate {
            ElementOutcome::Stable => self.stable += 1,
            ElementOutcome::Lost => self.lost += 1,
            ElementOutcome::NeverRead => self.never_read += 1,
            ElementOutcome::Failed => {}
            ElementOutcome::FailedButVisible => self.failed_but_visible += 1,
            ElementOutcome::Phantom => self.phantom += 1,
        }
        self.stale += u64::from(element.stale_for.is_some());
        self.duplicated += u64::from(element.duplicated_in.is_some());
        self.recovered += u64::from(element.recovered);
    }
}

impl Element {
    fn build_finding(&self, name: &str, problem: SetProblem, read: u64, related_ops: &[u64]) -> Finding {
        let mut operations: Vec<u64> = related_ops.iter().copied().chain([read]).collect();
        operations.sort_unstable();
        operations.dedup();
        let key = self.key.clone();
        let describe = |index: Option<u64>, text: &str| index.map(|index| format!("#{index} {text}"));
        let is_acknowledged = self.known.is_some() && self.known == self.added;
        let steps = [
            describe(self.added.filter(|_| !is_acknowledged), "tried to add the element"),
            describe(
                self.added.filter(|_| is_acknowledged),
                "added the element and was acknowledged, so later reads must include it",
            ),
            describe(self.known.filter(|_| !is_acknowledged), "returned the element, so later reads must include it"),
            describe(self.last_present, "is the last read that includes the element"),
            describe(self.last_absent, "is a read that does not include the element"),
        ];
        let evidence = Evidence {
            anomaly: name.to_owned(),
            steps: steps.into_iter().flatten().collect(),
            culprit: operations.last().copied(),
            operations,
            key,
            ..Evidence::default()
        };
        Finding::new(Box::new(SetAnomaly { element: self.element.clone(), read, problem }), evidence)
    }

    /// The contradictions in this element's story.
    fn violations(&self, linearizable: bool) -> Vec<Finding> {
        let missing_finding = |name, reappears| {
            let (add, known) = (self.added?, self.known?);
            Some(self.build_finding(
                name,
                SetProblem::Missing { add, known, reappears },
                self.last_absent?,
                &[add, known],
            ))
        };
        let outcome_finding = match self.fate {
            ElementOutcome::Lost => missing_finding("lost", self.last_present > self.last_absent),
            ElementOutcome::Stable if linearizable && self.stale_for.is_some() => missing_finding("stale-read", true),
            ElementOutcome::Phantom => {
                self.known.map(|read| self.build_finding("phantom", SetProblem::Phantom, read, &[]))
            }
            ElementOutcome::FailedButVisible => (self.added.zip(self.last_present))
                .map(|(add, read)| self.build_finding("failed-but-visible", SetProblem::Failed { add }, read, &[add])),
            _ => None,
        };
        let duplicated =
            self.duplicated_in.map(|read| self.build_finding("duplicated", SetProblem::Duplicated, read, &[]));
        outcome_finding.into_iter().chain(duplicated).collect()
    }
}

impl Report {
    /// What the claim is worth in view of these fates.
    pub fn verdict(&self, linearizable: bool) -> Verdict {
        self.verdict_with_findings(SetFull { linearizable, settled_from: None }, &mut Vec::new())
    }

    fn verdict_with_findings(&self, checker: SetFull, findings: &mut Vec<Finding>) -> Verdict {
        let SetFull { linearizable, settled_from } = checker;
        let mut counts_by_anomaly: BTreeMap<String, usize> = BTreeMap::new();
        let mut violations = Vec::new();
        for finding in self.elements.iter().flat_map(|element| element.violations(linearizable)) {
            let count = counts_by_anomaly.entry(finding.evidence().anomaly.clone()).or_default();
            *count += 1;
            if *count <= MAX_REPORTS_PER_ANOMALY {
                let may_lag = !linearizable && finding.evidence().anomaly == "lost";
                violations.push(finding.allow_stale_reads_until(settled_from.filter(|_| may_lag)));
            }
        }
        let undecided = |reason: &str| Verdict::Unknown(Cause::Undecided(reason.to_owned()));
        match (violations.is_empty(), self.unreadable.first()) {
            (false, _) => Verdict::Invalid(record(violations, findings)),
            (_, Some(read)) => undecided(&format!("the result of read #{read} is not a list of elements")),
            _ if self.counts.stable == 0 => {
                undecided("no element is stable: no added element was visible through the last read")
            }
            _ => Verdict::VALID,
        }
    }
}

impl Checker for SetFull {
    fn name(&self) -> &'static str {
        "set-full"
    }

    fn check(&self, history: &History) -> Verdict {
        self.check_with_findings(history, &mut Vec::new())
    }

    fn check_with_findings(&self, history: &History, findings: &mut Vec<Finding>) -> Verdict {
        self.report(history).map_or_else(Verdict::from, |report| report.verdict_with_findings(*self, findings))
    }

    fn check_compact(&self, compact: &CompactHistory) -> Verdict {
        self.report_on(compact)
            .map_or_else(Verdict::from, |report| report.verdict_with_findings(*self, &mut Vec::new()))
    }
}

#[cfg(test)]
mod oracle_tests;
#[cfg(test)]
mod tests;
