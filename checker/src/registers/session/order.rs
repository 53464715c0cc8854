//! Orders the writes to each key, or finds a cycle in their constraints.
//!
//! The *shared* constraints apply to every process. A [`View`] adds the constraints of one process's reads. There can
//! be quadratically many of those, but they are prefixes of one list, so both searches here remember how much of the
//! list they have handled and take linear time.

use std::collections::VecDeque;

use super::Guarantee;
use super::links::Links;
use super::scratch::Scratch;
use super::view::{Requirement, View};

/// The reason that one write is older than another. Accesses are identified by their positions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EdgeReason {
    /// The same process performed both writes, in this order.
    ProcessOrder,
    /// The later write replaced the older write.
    Overwrote,
    /// The later write's process had already observed the older write in this read.
    ReadBefore { read: usize },
    /// A read had to include the older write, and it returned the later write.
    Required(Requirement),
}

/// A constraint that the write `from` is older than the write `to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Edge {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) reason: EdgeReason,
}

/// The shared constraints, and optionally those of one process.
#[derive(Clone, Copy)]
pub(super) struct Constraints<'a> {
    pub(super) links: &'a Links<'a, 'a>,
    pub(super) view: Option<&'a View<'a>>,
}

impl<'a> Constraints<'a> {
    /// Returns the shared edges into `to` that come from `to` itself, or from the accesses in `earlier`. Those must be
    /// earlier accesses of its process to its key.
    fn shared_edges(self, to: usize, earlier: impl Iterator<Item = usize>) -> impl Iterator<Item = Edge> {
        let links = self.links;
        let follows_reads = links.guarantee == Guarantee::WritesFollowReads;
        let overwritten = links.sources[to].map(|from| Edge { from, to, reason: EdgeReason::Overwrote });
        overwritten.into_iter().chain(earlier.filter_map(move |access| {
            // The value that an earlier compare-and-set observed precedes that write, so it needs no edge here.
            if links.is_write(access) {
                Some(Edge { from: access, to, reason: EdgeReason::ProcessOrder })
            } else if follows_reads {
                Some(Edge { from: links.sources[access]?, to, reason: EdgeReason::ReadBefore { read: access } })
            } else {
                None
            }
        }))
    }

    /// Returns enough writes to imply all shared constraints into `write`, without those below the view's floor.
    fn shared_predecessors(self, write: usize) -> impl Iterator<Item = usize> {
        // The process's previous write already follows everything before it.
        let previous_write = self.links.earlier_on_key(write).find(|&access| self.links.is_write(access));
        let recent = self.links.earlier_on_key(write).take_while(move |&access| Some(access) >= previous_write);
        let predecessors = self.shared_edges(write, recent).map(|edge| edge.from);
        predecessors.filter(move |&from| self.view.is_none_or(|view| view.contains(from)))
    }

    fn required_before(self, write: usize) -> &'a [Requirement] {
        self.view.map_or_default(|view| view.required_before(write))
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Mark {
    #[default]
    Unvisited,
    OnPath,
    Sorted,
}

/// A write on the path of the depth-first search, and its progress through its predecessors.
struct Frame<I> {
    write: usize,
    shared_predecessors: I,
    next_requirement: usize,
}

/// A topological sort by depth-first search, which places each write after its predecessors.
pub(super) struct Sorter {
    marks: Scratch<Mark>,
    /// For each key, the length of a prefix of its requirements whose writes are all sorted.
    sorted_lens: Scratch<usize>,
}

impl Sorter {
    pub(super) fn new(links: &Links<'_, '_>) -> Sorter {
        Sorter { marks: Scratch::new(links.len()), sorted_lens: Scratch::new(links.key_count) }
    }

    /// Returns `roots` and the writes that precede them, oldest first. If there is no such order, returns a short cycle.
    pub(super) fn sort(
        &mut self,
        constraints: Constraints<'_>,
        mut roots: impl Iterator<Item = usize>,
    ) -> Result<Vec<usize>, Vec<Edge>> {
        self.marks.clear();
        self.sorted_lens.clear();

        let mut order = Vec::new();
        let mut path = Vec::new();
        loop {
            let next = match path.last_mut() {
                Some(frame) => self.next_predecessor(constraints, frame),
                None => roots.next(),
            };
            let Some(write) = next else {
                let Some(frame) = path.pop() else { return Ok(order) };
                self.marks[frame.write] = Mark::Sorted;
                order.push(frame.write);
                continue;
            };
            match self.marks[write] {
                Mark::Unvisited => {
                    self.marks[write] = Mark::OnPath;
                    let shared_predecessors = constraints.shared_predecessors(write);
                    path.push(Frame { write, shared_predecessors, next_requirement: 0 });
                }
                Mark::OnPath => {
                    let cycle = path.iter().map(|frame| frame.write).skip_while(|&other| other != write);
                    return Err(shorten_cycle(constraints, &Vec::from_iter(cycle)));
                }
                Mark::Sorted => {}
            }
        }
    }

    fn next_predecessor(
        &mut self,
        constraints: Constraints<'_>,
        frame: &mut Frame<impl Iterator<Item = usize>>,
    ) -> Option<usize> {
        if let Some(write) = frame.shared_predecessors.next() {
            return Some(write);
        }

        let key = constraints.links.keys[frame.write];
        let required = constraints.required_before(frame.write);
        while required.get(self.sorted_lens[key]).is_some_and(|next| self.marks[next.write] == Mark::Sorted) {
            self.sorted_lens[key] += 1;
        }

        // A read may return the very write that it must include. Only the frame of that write can get past it, because
        // it is a cycle for any other frame, so no part of the list is handled more than twice.
        let start = frame.next_requirement.max(self.sorted_lens[key]);
        let index = (start..required.len()).find(|&index| required[index].write != frame.write)?;
        frame.next_requirement = index + 1;
        Some(required[index].write)
    }
}

/// Returns a short cycle through one of `writes`, which form a cycle.
///
/// A search from every write would be quadratic. A read from the past closes its cycles at their earliest write, and a
/// read from the future at their latest write, so these two are tried.
fn shorten_cycle(constraints: Constraints<'_>, writes: &[usize]) -> Vec<Edge> {
    let starts = [writes.iter().min(), writes.iter().max()].into_iter().flatten();
    let cycles = starts.map(|&start| shortest_cycle_through(constraints, start));
    cycles.min_by_key(Vec::len).expect("a cycle has a write")
}

/// Searches backward from `start`, breadth first. Any two writes of a process are one step apart.
fn shortest_cycle_through(constraints: Constraints<'_>, start: usize) -> Vec<Edge> {
    let links = constraints.links;
    let mut edges_toward_start: Vec<Option<Edge>> = vec![None; links.len()];
    let mut is_scanned = vec![false; links.len()];
    let mut scanned_len = 0;
    let mut queue = VecDeque::from([start]);
    while edges_toward_start[start].is_none() {
        let to = queue.pop_front().expect("the start is on a cycle");
        let earlier = links.earlier_on_key(to).take_while(|&access| !std::mem::replace(&mut is_scanned[access], true));
        let required = constraints.required_before(to);
        let unscanned = required.iter().skip(scanned_len).filter(|requirement| requirement.write != to);
        let read_edges = unscanned.map(|&requirement| Edge {
            from: requirement.write,
            to,
            reason: EdgeReason::Required(requirement),
        });
        for edge in constraints.shared_edges(to, earlier).chain(read_edges) {
            if edges_toward_start[edge.from].is_none() {
                edges_toward_start[edge.from] = Some(edge);
                queue.push_back(edge.from);
            }
        }
        // The start skipped itself in its own prefix, but a later write must still find it there.
        if to != start {
            scanned_len = scanned_len.max(required.len());
        }
    }

    let next_edge = |edge: &Edge| if edge.to == start { None } else { edges_toward_start[edge.to] };
    std::iter::successors(edges_toward_start[start], next_edge).collect()
}
