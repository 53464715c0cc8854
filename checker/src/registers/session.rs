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
//!
//! The checker first sorts the writes by the constraints that all processes share ([`order`]). That order shows which
//! processes could have a violation, and how far back it could reach ([`ranks`]). For each of them, the checker lists
//! the required writes ([`view`]) and sorts again. A process costs time in proportion to the part of the history
//! between its oldest suspect value and its last read. The total is linear unless many processes each reach far back.

mod evidence;
mod links;
mod order;
mod ranks;
mod scratch;
#[cfg(test)]
mod tests;
mod view;

use crate::limits::{Budget, Limits};
use crate::registers::happens_before::decode_with_sources;
use crate::{Cause, Checker, History, Value, Verdict};

use evidence::Explanation;
use links::Links;
use order::{Constraints, Edge, Sorter};
use ranks::Ranks;
use view::View;

/// An estimate of the size of the checker's tables for each access, in bytes.
const BYTES_PER_ACCESS: usize = 320;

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

    /// Returns whether requirements come from the past of the writers that a process observed, instead of its own past.
    fn concerns_writers(self) -> bool {
        matches!(self, Guarantee::MonotonicWrites | Guarantee::WritesFollowReads)
    }
}

/// A checker for one session guarantee on registers. All keys are checked together.
#[derive(Clone, Debug)]
pub struct Session {
    /// The guarantee to check.
    pub guarantee: Guarantee,
    /// The initial value of every key.
    pub initial: Value,
    /// The resource limits. Each write that the process being checked must include counts as one state.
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
        try_verdict!(budget.check_memory(accesses.len() * BYTES_PER_ACCESS));
        try_verdict!(check_processes(&Links::new(&accesses, &sources, self.guarantee), &budget))
    }
}

/// Checks each process in turn. The error is the verdict for the first violation or exceeded limit.
fn check_processes(links: &Links<'_, '_>, budget: &Budget) -> Result<Verdict, Verdict> {
    let mut sorter = Sorter::new(links);
    let writes = (0..links.len()).filter(|&access| links.is_write(access));
    let order = sorter.sort(Constraints { links, view: None }, writes).map_err(|cycle| cycle_verdict(links, cycle))?;
    let ranks = Ranks::new(links, &order);

    let mut view = View::new(links, &ranks);
    let mut is_vacuous = true;
    for process in &links.processes {
        // Until some read is known to be constrained, even requirements that cannot be violated matter.
        let floor_for = if is_vacuous { Ranks::floor_for_any_requirement } else { Ranks::floor_for_violation };
        let reads = process.iter().copied().filter(|&access| links.is_read(access));
        let Some(floor) = reads.clone().filter_map(|read| floor_for(&ranks, links, read)).min() else { continue };

        view.load(process, floor)
            .map_err(|read| Verdict::Invalid(vec![Explanation::new(links).of_initial_read(&read)]))?;
        check_limits(budget, &view)?;
        let mut sources = reads.clone().filter_map(|read| links.sources[read]);
        is_vacuous = is_vacuous && sources.all(|source| view.required_before(source).is_empty());

        let suspect_reads = reads.filter(|&read| ranks.floor_for_violation(links, read).is_some());
        let roots = suspect_reads.filter_map(|read| links.sources[read]);
        sorter.sort(Constraints { links, view: Some(&view) }, roots).map_err(|cycle| cycle_verdict(links, cycle))?;
    }
    Ok(Verdict::vacuous_if(is_vacuous, "no read was constrained by this guarantee"))
}

fn cycle_verdict(links: &Links<'_, '_>, cycle: Vec<Edge>) -> Verdict {
    Verdict::Invalid(vec![Explanation::new(links).of_cycle(cycle)])
}

fn check_limits(budget: &Budget, view: &View<'_>) -> Result<(), Cause> {
    if view.requirement_count as u64 > budget.limits.states {
        return Err(Cause::States(budget.limits.states));
    }
    budget.check_deadline()
}
