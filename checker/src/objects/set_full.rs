//! Tracks the outcome of each element of a grow-only set, like Jepsen's `set-full` checker.
//!
//! An element is *known* once its add is acknowledged or a read returns it. A known element is *lost* if it is missing
//! from the last read invoked after that point, and *stale* if it is missing only from earlier reads. Unlike Jepsen's
//! checker, this checker also rejects duplicated, phantom and failed-but-visible elements.

mod element_stats;

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::data::DataType;
use crate::finding::data::{SetAnomaly, SetProblem};
use crate::history::{PairingError, Span};
use crate::{Checker, Evidence, History, Operation, Value, Verdict, sort};

use element_stats::{ABSENT_INDEX, ElementStats, SetState};

/// The maximum number of violations of each kind that are reported in full. The rest are only counted.
const MAX_REPORTS_PER_ANOMALY: usize = 4;

/// A checker for grow-only sets, with one set per key. `add` takes an element, and `read` returns the list of all
/// elements.
#[derive(Clone, Copy, Debug, Default)]
pub struct SetFull {
    /// Whether the system claims linearizability, which makes a stale element a violation.
    pub linearizable: bool,
    /// The history index at which the quiet period ended. Each read from this index on must contain every known
    /// element.
    pub settled_from: Option<u64>,
}

/// The number of elements with each outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// Distinct elements with at least one add.
    pub attempted: u64,
    /// Attempted elements with an acknowledged add.
    pub acknowledged: u64,
    /// Attempted elements whose adds all failed.
    pub failed: u64,
    /// Attempted elements that were neither acknowledged nor definitely failed.
    pub indeterminate: u64,
    /// Elements that were present in the last read that could have contained them.
    pub stable: u64,
    /// Elements that were known but later went missing.
    pub lost: u64,
    /// Elements that did not fail and whose outcome no read determined.
    pub never_read: u64,
    /// Stable elements that were missing from a read invoked after they became known.
    pub stale: u64,
    /// Elements that appeared more than once in a single read.
    pub duplicated: u64,
    /// Elements that were read before any add of them was invoked.
    pub phantom: u64,
    /// Elements that were read although all of their adds failed.
    pub failed_but_visible: u64,
    /// Indeterminate elements that a read returned. This is not a violation.
    pub recovered: u64,
}

/// The final outcome of an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ElementOutcome {
    /// The element was present in the last read that could have contained it.
    Stable,
    /// The element was known but later went missing.
    Lost,
    /// No read determines the outcome.
    NeverRead,
    /// Every add failed, and no read returned the element.
    Failed,
    /// Every add failed, but a read returned the element.
    FailedButVisible,
    /// A read returned the element before any add of it was invoked.
    Phantom,
}

/// The history of one element. Operations are identified by the index of their invocation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Element {
    /// The key of the element's set, formatted for display. It is empty if the history has no keys.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub key: String,
    /// The element, formatted for display.
    pub element: String,
    /// The first add of the element.
    pub added: Option<u64>,
    /// The operation that made the element known: an acknowledged add, or the first read that returned it.
    pub known: Option<u64>,
    /// The last read that returned the element.
    pub last_present: Option<u64>,
    /// The last read that did not return the element.
    pub last_absent: Option<u64>,
    /// The element's final outcome.
    pub fate: ElementOutcome,
    /// For a stale element, the time from when it became known to the invocation of the last read that missed it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stale_for: Option<Duration>,
    /// A read that returned the element more than once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duplicated_in: Option<u64>,
    /// Whether a read returned the element although the outcome of its add is unknown.
    pub recovered: bool,
}

/// The outcomes of all elements.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The number of elements with each outcome.
    pub counts: Counts,
    /// The details of each element, sorted by key and element.
    pub elements: Vec<Element>,
    /// The indices of reads that could not be checked because their responses were not lists.
    pub unreadable: Vec<u64>,
}

impl SetFull {
    /// Returns the outcome of every element. Fails if the history's events cannot be paired.
    pub fn report(&self, history: &History) -> Result<Report, PairingError> {
        let mut report = Report::default();
        let operations = history.iter_operations()?;
        let mut sets = collect_adds(operations.clone());
        for operation in operations {
            let Some(response) = operation.response() else { continue };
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
            sets.entry(operation.key()).or_default().record_read(operation.span(), returned_elements);
        }
        for (key, elements) in &sets {
            for (element, stats) in elements.sorted_elements() {
                let element = self.summarize_element((key, element), stats, &elements.reads, history);
                report.counts.count_element(&element, stats);
                report.elements.push(element);
            }
        }
        Ok(report)
    }

    /// Summarizes one element. `reads` is in invocation order, so only the last read that missed the element matters.
    fn summarize_element(
        &self,
        (key, element): (&Value, &Value),
        stats: &ElementStats,
        reads: &[Span],
        history: &History,
    ) -> Element {
        let index_at = |position: u32| (position != ABSENT_INDEX).then(|| history.event(position as usize).index);
        let time_at = |position: u32| history.event(position as usize).time;
        let read_index = |rank: u32| index_at(reads.get(rank as usize)?.invoked_at);
        let mut summary = Element {
            key: key.to_key_string(),
            element: element.to_string(),
            added: index_at(stats.added_at),
            known: None,
            last_present: read_index(stats.last_present_rank),
            last_absent: None,
            fate: ElementOutcome::NeverRead,
            stale_for: None,
            duplicated_in: read_index(stats.first_duplicate_rank),
            recovered: false,
        };
        if stats.first_phantom_rank != ABSENT_INDEX {
            summary.known = read_index(stats.first_phantom_rank);
            summary.fate = ElementOutcome::Phantom;
            return summary;
        }
        let was_read = stats.last_present_rank != ABSENT_INDEX;
        if !stats.may_be_present {
            summary.fate = if was_read { ElementOutcome::FailedButVisible } else { ElementOutcome::Failed };
            return summary;
        }
        summary.recovered = !stats.is_acknowledged && was_read;
        if stats.first_confirmation.completed_at == ABSENT_INDEX {
            return summary;
        }
        summary.known = index_at(stats.first_confirmation.invoked_at);

        let last_absent_rank = stats.last_absent_rank(reads.len());
        summary.last_absent = last_absent_rank.and_then(|rank| index_at(reads[rank].invoked_at));
        let confirmation = Operation::new(history, stats.first_confirmation);
        let missing_read = last_absent_rank.map(|rank| Operation::new(history, reads[rank]));
        let missing_read_position =
            missing_read.filter(|read| confirmation.precedes(read)).map(|read| read.span().invoked_at);
        if missing_read_position
            .and_then(index_at)
            .is_some_and(|read_index| self.settled_from.is_some_and(|start_index| read_index >= start_index))
        {
            summary.fate = ElementOutcome::Lost;
        } else if was_read && last_absent_rank.is_none_or(|rank| rank < stats.last_present_rank as usize) {
            summary.fate = ElementOutcome::Stable;
            summary.stale_for = missing_read_position.map(|read_position| {
                time_at(read_position).saturating_sub(time_at(stats.first_confirmation.completed_at))
            });
        } else if missing_read_position.is_some() {
            summary.fate = ElementOutcome::Lost;
        }
        summary
    }
}

/// Returns one set per key, with all adds recorded.
fn collect_adds<'h>(operations: impl Iterator<Item = Operation<'h>>) -> BTreeMap<&'h Value, SetState> {
    let mut sets = BTreeMap::<&Value, SetState>::new();
    for add in operations.filter(|operation| operation.f() == "add") {
        let stats = sets.entry(add.key()).or_default().stats_mut(add.argument());
        stats.record_add(add.span(), add.accepted_response().is_some(), add.had_no_effect());
    }
    sets
}

impl Counts {
    fn count_element(&mut self, element: &Element, stats: &ElementStats) {
        if stats.added_at != ABSENT_INDEX {
            self.attempted += 1;
            match (stats.is_acknowledged, stats.may_be_present) {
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
    fn build_evidence(
        &self,
        anomaly_name: &str,
        problem: SetProblem,
        read_index: u64,
        related_ops: &[u64],
    ) -> Evidence {
        let operations = sort::unique(related_ops.iter().copied().chain([read_index]));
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
            steps: steps.into_iter().flatten().collect(),
            key: self.key.clone(),
            ..Evidence::new(anomaly_name, &Value::Nil, operations)
        };
        evidence.with_anomaly(SetAnomaly { element: self.element.clone(), read: read_index, problem })
    }

    /// Returns the violations that involve this element.
    fn violations(&self, linearizable: bool) -> Vec<Evidence> {
        let report_missing_element = |anomaly_name, reappears| {
            let (add_index, known_index) = (self.added?, self.known?);
            Some(self.build_evidence(
                anomaly_name,
                SetProblem::Missing { add: add_index, confirmed_by: known_index, reappears },
                self.last_absent?,
                &[add_index, known_index],
            ))
        };
        let outcome_evidence = match self.fate {
            ElementOutcome::Lost => report_missing_element("lost", self.last_present > self.last_absent),
            ElementOutcome::Stable if linearizable && self.stale_for.is_some() => {
                report_missing_element("stale-read", true)
            }
            ElementOutcome::Phantom => {
                self.known.map(|read| self.build_evidence("phantom", SetProblem::Phantom, read, &[]))
            }
            ElementOutcome::FailedButVisible => (self.added.zip(self.last_present)).map(|(add_index, read)| {
                self.build_evidence("failed-but-visible", SetProblem::Failed { add: add_index }, read, &[add_index])
            }),
            _ => None,
        };
        let duplicate_evidence =
            self.duplicated_in.map(|read| self.build_evidence("duplicated", SetProblem::Duplicated, read, &[]));
        outcome_evidence.into_iter().chain(duplicate_evidence).collect()
    }
}

impl Report {
    /// Returns the verdict for these outcomes. If `linearizable` is set, stale elements are violations.
    pub fn verdict(&self, linearizable: bool) -> Verdict {
        self.verdict_for(SetFull { linearizable, settled_from: None })
    }

    fn verdict_for(&self, checker: SetFull) -> Verdict {
        let SetFull { linearizable, settled_from } = checker;
        let mut violations: Vec<Evidence> = Vec::new();
        for evidence in self.elements.iter().flat_map(|element| element.violations(linearizable)) {
            let anomaly = &evidence.anomaly;
            if violations.iter().filter(|other| other.anomaly == *anomaly).count() < MAX_REPORTS_PER_ANOMALY {
                let may_lag = !linearizable && anomaly == "lost";
                violations.push(evidence.allow_stale_reads_until(settled_from.filter(|_| may_lag)));
            }
        }
        let parse_error =
            self.unreadable.first().map(|read| format!("the result of read #{read} is not a list of elements"));
        let otherwise = match self.counts.stable {
            0 => Verdict::undecided("no element is stable: no added element was visible through the last read"),
            _ => Verdict::VALID,
        };
        Verdict::from_violations(violations, parse_error, || otherwise)
    }
}

impl Checker for SetFull {
    fn name(&self) -> &'static str {
        "set-full"
    }

    fn data_type(&self) -> Option<DataType> {
        Some(DataType::Set)
    }

    fn check(&self, history: &History) -> Verdict {
        try_verdict!(self.report(history)).verdict_for(*self)
    }
}

#[cfg(test)]
mod oracle_tests;
#[cfg(test)]
mod tests;
