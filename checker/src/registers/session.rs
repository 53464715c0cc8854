//! Checks session guarantees for registers with distinct written values (Terry et al., "Session guarantees for weakly
//! consistent replicated data", PDIS 1994).
//!
//! Each guarantee defines the writes that a process's read *must include*:
//!
//! * Read your writes: the process's own acknowledged writes.
//! * Monotonic reads: the writes that the process has already read.
//! * Monotonic writes: the earlier writes of any process whose write this process reads or has read.
//! * Writes follow reads: the writes that such a writer had read earlier, transitively.
//!
//! A guarantee holds if and only if, for each process and key, the key's writes have an order in which no read of that
//! process returns a write older than one that it must include. The order starts with the initial value, preserves each
//! process's write order, and places each compare-and-set after the write that it replaced. As in causal memory,
//! different processes may use different orders, so causal memory implies every guarantee.

mod order;
#[cfg(test)]
mod tests;
mod view;

use crate::limits::{Budget, Limits};
use crate::registers::access::Access;
use crate::registers::happens_before::decode_with_sources;
use crate::{Checker, Evidence, History, Value, Verdict, sort};

use order::{Edge, EdgeReason};
use view::{Sessions, Violation};

/// A session guarantee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Guarantee {
    /// A process sees its own writes.
    ReadYourWrites,
    /// A process never reads a value older than a value that it has already read.
    MonotonicReads,
    /// A process that sees a write also sees the writer's earlier writes.
    MonotonicWrites,
    /// A process that sees a write also sees the writes that the writer had read before.
    WritesFollowReads,
}

impl Guarantee {
    /// All four guarantees.
    pub const ALL: [Guarantee; 4] = [
        Guarantee::ReadYourWrites,
        Guarantee::MonotonicReads,
        Guarantee::MonotonicWrites,
        Guarantee::WritesFollowReads,
    ];

    /// Returns the guarantee's standard name, such as `read-your-writes`.
    pub fn name(self) -> &'static str {
        match self {
            Guarantee::ReadYourWrites => "read-your-writes",
            Guarantee::MonotonicReads => "monotonic-reads",
            Guarantee::MonotonicWrites => "monotonic-writes",
            Guarantee::WritesFollowReads => "writes-follow-reads",
        }
    }
}

/// A checker for one session guarantee on registers. All keys are checked together.
#[derive(Clone, Debug)]
pub struct Session {
    /// The guarantee to check.
    pub guarantee: Guarantee,
    /// The initial value of every key.
    pub initial: Value,
    /// The resource limits. Each comparison of two versions counts as one state.
    pub limits: Limits,
}

impl Session {
    /// Creates a checker for registers that are initially empty.
    pub fn new(guarantee: Guarantee) -> Session {
        Session { guarantee, initial: Value::Nil, limits: Limits::default() }
    }
}

impl Checker for Session {
    fn name(&self) -> &'static str {
        self.guarantee.name()
    }

    fn check(&self, history: &History) -> Verdict {
        let budget = Budget::start(self.limits);
        let (accesses, sources) = try_verdict!(decode_with_sources(history, &self.initial, &budget));
        let sessions = Sessions::new(&accesses, &sources, self.guarantee);
        sessions
            .check(&budget)
            .unwrap_or_else(|violation| Verdict::Invalid(vec![self.build_evidence(&violation, &accesses)]))
    }
}

impl Session {
    fn build_evidence(&self, violation: &Violation, accesses: &[Access<'_>]) -> Evidence {
        let (read, summary, mut steps) = match violation {
            Violation::ReadInitialValue { read, requirement } => {
                let observation = format!("#{} returned the initial value", accesses[*read].index);
                let summary = format!(
                    "{observation}, although process {} must see #{}",
                    accesses[*read].process, accesses[requirement.write].index
                );
                (*read, summary, vec![self.explain_requirement(*read, *requirement, accesses)])
            }
            Violation::Cycle(cycle) => {
                let reads = cycle.iter().filter_map(|edge| match edge.reason {
                    EdgeReason::ObservedByRead { read, .. } => Some(read),
                    _ => None,
                });
                // If no edge comes from a read, the cycle consists only of writes, so a write is the culprit.
                let read = reads.max().unwrap_or(cycle[0].to);
                let values: Vec<String> = cycle.iter().map(|edge| format_write(&accesses[edge.from])).collect();
                let summary = match values.len() {
                    1 => format!("{} must precede itself", values[0]),
                    _ => format!(
                        "{} must each precede the other, given the reads of process {}",
                        values.join(" and "),
                        accesses[read].process
                    ),
                };
                (read, summary, cycle.iter().map(|edge| self.explain_edge(edge, accesses)).collect())
            }
        };
        let operations = sort::unique(violation.operations());
        steps.splice(0..0, operations.iter().map(|&position| accesses[position].describe()));
        let anomaly = format!("not-{}", self.guarantee.name());
        let indices = operations.iter().map(|&position| accesses[position].index);
        Evidence {
            summary,
            steps,
            culprit: Some(accesses[read].index),
            ..Evidence::new(&anomaly, accesses[read].key, indices)
        }
    }

    /// Explains why a read must include a write.
    fn explain_requirement(&self, read: usize, requirement: view::RequiredWrite, accesses: &[Access<'_>]) -> String {
        let label = |position: usize| format!("#{}", accesses[position].index);
        let (read, cause_label, write) = (label(read), label(requirement.caused_by), label(requirement.write));
        let observation = if cause_label == read {
            format!("{read} returned")
        } else {
            format!("{cause_label}, which precedes {read}, returned")
        };
        let reason = match (self.guarantee, requirement.implied_by.map(label)) {
            (Guarantee::ReadYourWrites, _) => format!("the same process wrote {write}"),
            (Guarantee::MonotonicWrites, Some(intermediate_write)) => {
                format!("{observation} {intermediate_write}, whose process had already written {write}")
            }
            (Guarantee::WritesFollowReads, Some(intermediate_write)) => {
                format!("{observation} {intermediate_write}, whose process had already seen {write}")
            }
            _ => format!("the same process had already seen it in {cause_label}"),
        };
        format!("{read} must return {write} or a later write, because {reason}")
    }

    fn explain_edge(&self, edge: &Edge, accesses: &[Access<'_>]) -> String {
        let (older_write, newer_write) = (&accesses[edge.from], &accesses[edge.to]);
        match edge.reason {
            EdgeReason::ProcessOrder => {
                format!(
                    "process {} performed #{} before #{}",
                    older_write.process, older_write.index, newer_write.index
                )
            }
            EdgeReason::Overwrote => format!("#{} overwrote the value of #{}", newer_write.index, older_write.index),
            EdgeReason::ReadBefore { read } => {
                format!(
                    "process {} saw #{} in #{} before it performed #{}",
                    newer_write.process, older_write.index, accesses[read].index, newer_write.index
                )
            }
            EdgeReason::ObservedByRead { read, requirement } => format!(
                "{}; it returned #{}, so #{} precedes #{}",
                self.explain_requirement(read, requirement, accesses),
                newer_write.index,
                older_write.index,
                newer_write.index
            ),
        }
    }
}

/// Formats the value that an access wrote, with the index of the access.
fn format_write(access: &Access<'_>) -> String {
    access.written_value().map_or_else(|| format!("#{}", access.index), |value| format!("{value} (#{})", access.index))
}
