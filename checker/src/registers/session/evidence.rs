//! Explains the violation of a session guarantee. Accesses are identified by their positions.

use super::Guarantee;
use super::links::Links;
use super::order::{Edge, EdgeReason};
use super::view::{InitialRead, Requirement};
use crate::{Evidence, sort};

/// The number of constraints that are shown at each end of a long cycle, such as a chain of compare-and-sets.
const EDGES_PER_END: usize = 4;

/// Collects the steps of an explanation, and the accesses that they mention.
pub(super) struct Explanation<'a> {
    links: &'a Links<'a, 'a>,
    mentioned: Vec<usize>,
    steps: Vec<String>,
}

impl<'a> Explanation<'a> {
    pub(super) fn new(links: &'a Links<'a, 'a>) -> Explanation<'a> {
        Explanation { links, mentioned: Vec::new(), steps: Vec::new() }
    }

    pub(super) fn of_initial_read(mut self, &InitialRead { read, requirement }: &InitialRead) -> Evidence {
        let step = self.explain_requirement(read, requirement);
        self.steps.push(step);

        let summary = format!(
            "{} returned the initial value, although process {} must see {}",
            self.mention(read),
            self.links.accesses[read].process,
            self.mention(requirement.write)
        );
        self.finish(summary, read)
    }

    pub(super) fn of_cycle(mut self, mut cycle: Vec<Edge>) -> Evidence {
        // The latest read closes the cycle, so it is the culprit and comes last. Without a read, a write is the culprit.
        let reads = cycle.iter().enumerate().filter_map(|(index, edge)| match edge.reason {
            EdgeReason::Required(requirement) => Some((self.first_bound_read(requirement, edge.to), index + 1)),
            _ => None,
        });
        let (culprit, end) = reads.max().unwrap_or((cycle[0].to, 0));
        cycle.rotate_left(end);

        let summary = self.summarize_cycle(&cycle, culprit);
        if cycle.len() <= 2 * EDGES_PER_END + 1 {
            self.add_edges(&cycle);
        } else {
            let (head, rest) = cycle.split_at(EDGES_PER_END);
            let (middle, tail) = rest.split_at(rest.len() - EDGES_PER_END);
            self.add_edges(head);
            let from = self.mention(middle[0].from);
            let to = self.mention(tail[0].from);
            self.steps.push(format!("{from} precedes {to} through a chain of {} more constraints", middle.len()));
            self.add_edges(tail);
        }
        self.finish(summary, culprit)
    }

    fn summarize_cycle(&self, cycle: &[Edge], culprit: usize) -> String {
        let writes = match cycle {
            [edge] => return format!("{} must precede itself", self.format_write(edge.from)),
            // Any two writes of a cycle precede each other. The ends of the last edge are closest to the culprit.
            [.., edge] => [edge.to, edge.from].map(|write| self.format_write(write)).join(" and "),
            [] => unreachable!("a cycle has an edge"),
        };
        let process = self.links.accesses[culprit].process;
        format!("{writes} must each precede the other, given the reads of process {process}")
    }

    fn finish(self, summary: String, culprit: usize) -> Evidence {
        let accesses = self.links.accesses;
        let mentioned = sort::unique(self.mentioned);
        let steps = mentioned.iter().map(|&access| accesses[access].describe()).chain(self.steps).collect();
        let anomaly = format!("not-{}", self.links.guarantee.name());
        let indices = mentioned.iter().map(|&access| accesses[access].index);
        Evidence {
            summary,
            steps,
            culprit: Some(accesses[culprit].index),
            ..Evidence::new(&anomaly, accesses[culprit].key, indices)
        }
    }

    /// Returns the first read that returned `write` while `requirement` applied to it.
    fn first_bound_read(&self, requirement: Requirement, write: usize) -> usize {
        let accesses = self.links.accesses;
        // A direct requirement binds only the accesses after its cause.
        let start = requirement.caused_by + usize::from(requirement.implied_by.is_none());
        let process = accesses[requirement.caused_by].incarnation;
        let mut readers = self.links.readers[write].iter().copied();
        readers.find(|&read| read >= start && accesses[read].incarnation == process).expect("a read made this edge")
    }

    fn add_edges(&mut self, edges: &[Edge]) {
        for edge in edges {
            let step = self.explain_edge(edge);
            self.steps.push(step);
        }
    }

    fn explain_edge(&mut self, edge: &Edge) -> String {
        let older = self.mention(edge.from);
        let newer = self.mention(edge.to);
        let process = self.links.accesses[edge.to].process;
        match edge.reason {
            EdgeReason::ProcessOrder => format!("process {process} performed {older} before {newer}"),
            EdgeReason::Overwrote => format!("{newer} overwrote the value of {older}"),
            EdgeReason::ReadBefore { read } => {
                format!("process {process} saw {older} in {} before it performed {newer}", self.mention(read))
            }
            EdgeReason::Required(requirement) => {
                let read = self.first_bound_read(requirement, edge.to);
                let rule = self.explain_requirement(read, requirement);
                format!("{rule}; it returned {newer}, so {older} precedes {newer}")
            }
        }
    }

    /// Explains why a read must include a write.
    fn explain_requirement(&mut self, read: usize, requirement: Requirement) -> String {
        let write = self.mention(requirement.write);
        let reason = match (self.links.guarantee, requirement.implied_by) {
            (Guarantee::ReadYourWrites, _) => format!("the same process wrote {write}"),
            (_, None) => format!("the same process had already seen it in {}", self.mention(requirement.caused_by)),
            (guarantee, Some(implied_by)) => {
                let observation = self.explain_observation(read, requirement.caused_by, implied_by);
                let verb = if guarantee == Guarantee::MonotonicWrites { "written" } else { "seen" };
                format!("{observation}, whose process had already {verb} {write}")
            }
        };
        format!("{} must return {write} or a later write, because {reason}", self.mention(read))
    }

    /// Explains how `cause` made `write` visible to `read`.
    fn explain_observation(&mut self, read: usize, cause: usize, write: usize) -> String {
        let source = self.links.sources[cause].expect("only a read of a write implies other writes");
        let mut subject = self.mention(cause);
        if cause != read {
            subject = format!("{subject}, which precedes {},", self.mention(read));
        }

        let observation = format!("{subject} returned {}", self.mention(source));
        if source == write {
            observation
        } else {
            format!("{observation}, which depends through a chain of reads on {}", self.mention(write))
        }
    }

    /// Adds an access to the evidence, and returns its label.
    fn mention(&mut self, access: usize) -> String {
        self.mentioned.push(access);
        format!("#{}", self.links.accesses[access].index)
    }

    /// Formats the value of a write, with its label.
    fn format_write(&self, write: usize) -> String {
        let access = &self.links.accesses[write];
        format!("{} (#{})", access.written_value().expect("edges connect writes"), access.index)
    }
}
