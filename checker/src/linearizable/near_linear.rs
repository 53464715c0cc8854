//! The near-linear engine: registers in which every value is written once, by zones (Gibbons & Korach 1997, section 4).
//!
//! A *cluster* is a write with the reads of its value; with compare-and-sets it is a whole chain of values, each set from
//! the one before, because nothing can come between them. In a legal order a cluster is contiguous. A cluster's least
//! return is f, its greatest invocation s. A must come before B if A.f < B.s, so two of which each must come before the
//! other refute the history; and if there are no two, then there is no longer cycle either: round one of them,
//! f(i) < s(i+1) <= f(i+2) would end below where it began.
//!
//! Clusters with f < s are *forward*: two that overlap conflict. A backward one conflicts with a forward one that it is
//! strictly inside of; two backward ones never conflict. So one sort decides.

use super::index::to_u32;

/// The return of a call that never returned.
pub(crate) const NO_RETURN: u32 = u32::MAX;
/// No value, in a [`Step`].
pub(crate) const NONE: u32 = u32::MAX;
/// The number of the initial value.
pub(crate) const INITIAL: u32 = 0;

/// A call on a register whose values have numbers below a known bound. Times begin at 1: the initial value was written at 0.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Step {
    pub(crate) call: u32,
    /// [`NO_RETURN`] if it never returned; pending reads are to be left out.
    pub(crate) ret: u32,
    /// The value that it showed, or [`NONE`].
    pub(crate) from: u32,
    /// The value that it wrote, or [`NONE`].
    pub(crate) to: u32,
}

/// What the zones say. Numbers are positions in the slice of steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ZoneResult {
    Linearizable,
    /// These calls already contradict each other.
    NotLinearizable(ZoneViolation, Vec<u32>),
    /// Some value is written twice.
    NotUnique,
}

/// In what way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ZoneViolation {
    /// A value was shown that nobody wrote.
    NeverWritten,
    /// A value was shown before its write was invoked.
    ReadBeforeWrite,
    /// Two compare-and-sets succeeded from one value.
    TwoSuccessors,
    /// Two clusters each have to come first.
    Conflict,
}

impl ZoneViolation {
    /// The anomaly's name in evidence.
    pub(crate) fn name(self) -> &'static str {
        match self {
            ZoneViolation::NeverWritten => "never-written",
            ZoneViolation::ReadBeforeWrite => "read-before-write",
            ZoneViolation::TwoSuccessors => "lost-update",
            ZoneViolation::Conflict => "stale-read",
        }
    }
}

/// What is known of a value.
#[derive(Clone, Copy)]
struct Cluster {
    /// The least return and its step.
    min_return: u32,
    min_return_step: u32,
    /// The greatest invocation and its step.
    max_call_step: u32,
    max_call: u32,
    writer: u32,
    /// The compare-and-set that took the value away.
    successor: u32,
}

const NO_CLUSTER: Cluster = Cluster {
    min_return: NO_RETURN,
    min_return_step: NONE,
    max_call: 0,
    max_call_step: NONE,
    writer: NONE,
    successor: NONE,
};

impl Cluster {
    fn add(&mut self, step: u32, call: u32, ret: u32) {
        if ret < self.min_return || self.min_return_step == NONE {
            (self.min_return, self.min_return_step) = (ret, step);
        }
        if call >= self.max_call || self.max_call_step == NONE {
            (self.max_call, self.max_call_step) = (call, step);
        }
    }
}

/// Bytes that the decision on so many calls takes: their steps, and of each a value's number, cluster and zone.
pub(crate) fn memory_bytes(calls: usize) -> usize {
    calls * (size_of::<Step>() + 2 * size_of::<u32>() + size_of::<Cluster>() + size_of::<(u32, u32)>())
}

/// Decides; `value_count` is one more than the greatest number of a value.
pub(crate) fn decide(steps: &[Step], value_count: usize) -> ZoneResult {
    let Some(mut clusters) = init_clusters(steps, value_count) else { return ZoneResult::NotUnique };
    let effective_cas = find_effective_pending_cas(steps, &clusters);
    let mut has_cas = false;
    for (position, step) in steps.iter().enumerate() {
        let position = to_u32(position);
        if step.from == NONE || (step.ret == NO_RETURN && !effective_cas.get(position)) {
            continue;
        }
        let cluster = &mut clusters[step.from as usize];
        if step.from != INITIAL {
            if cluster.writer == NONE {
                return ZoneResult::NotLinearizable(ZoneViolation::NeverWritten, vec![position]);
            }
            if step.ret < steps[cluster.writer as usize].call {
                return ZoneResult::NotLinearizable(ZoneViolation::ReadBeforeWrite, vec![cluster.writer, position]);
            }
        }
        if step.to == NONE {
            cluster.add(position, step.call, step.ret);
        } else {
            has_cas = true;
            if cluster.successor != NONE {
                return ZoneResult::NotLinearizable(
                    ZoneViolation::TwoSuccessors,
                    with_writer(cluster, [cluster.successor, position]),
                );
            }
            cluster.successor = position;
        }
    }
    for (value, cluster) in clusters.iter_mut().enumerate() {
        if value == INITIAL as usize {
            cluster.add(NONE, 0, 0);
            (cluster.min_return, cluster.min_return_step) = (0, NONE);
        } else if cluster.writer != NONE {
            let step = &steps[cluster.writer as usize];
            let is_unobserved = step.ret == NO_RETURN && cluster.min_return_step == NONE && cluster.successor == NONE;
            if is_unobserved || (step.ret == NO_RETURN && step.from != NONE && !effective_cas.get(cluster.writer)) {
                cluster.writer = NONE;
            } else {
                cluster.add(cluster.writer, step.call, step.ret);
            }
        }
    }
    if has_cas && let Err(violation) = join_chains(steps, &mut clusters) {
        return violation;
    }
    find_conflict(&clusters)
}

fn with_writer(cluster: &Cluster, calls: [u32; 2]) -> Vec<u32> {
    (cluster.writer != NONE).then_some(cluster.writer).into_iter().chain(calls).collect()
}

/// Each value's writer; `None` if it has two.
fn init_clusters(steps: &[Step], value_count: usize) -> Option<Vec<Cluster>> {
    let mut clusters = vec![NO_CLUSTER; value_count.max(1)];
    for (position, step) in steps.iter().enumerate() {
        if step.to == NONE {
            continue;
        }
        let cluster = &mut clusters[step.to as usize];
        if step.to == INITIAL || cluster.writer != NONE {
            return None;
        }
        cluster.writer = to_u32(position);
    }
    Some(clusters)
}

/// Pending compare-and-sets that must have happened: those whose value somebody saw, or another of them took. The others
/// can be left out, for nobody saw what they wrote.
fn find_effective_pending_cas(steps: &[Step], clusters: &[Cluster]) -> Bits {
    let is_pending_cas = |step: &Step| step.ret == NO_RETURN && step.from != NONE && step.to != NONE;
    let mut effective_cas = Bits::default();
    if !steps.iter().any(is_pending_cas) {
        return effective_cas;
    }
    effective_cas.0 = vec![0; steps.len().div_ceil(64)];
    let observers = steps.iter().filter(|step| step.ret != NO_RETURN && step.from != NONE);
    let mut todo: Vec<u32> = observers.map(|step| step.from).collect();
    while let Some(value) = todo.pop() {
        let writer = clusters[value as usize].writer;
        if writer != NONE && is_pending_cas(&steps[writer as usize]) && !effective_cas.get(writer) {
            effective_cas.set(writer);
            todo.push(steps[writer as usize].from);
        }
    }
    effective_cas
}

/// A set of small numbers; empty until it has room.
#[derive(Default)]
struct Bits(Vec<u64>);

impl Bits {
    fn get(&self, position: u32) -> bool {
        self.0.get(position as usize / 64).is_some_and(|word| word >> (position % 64) & 1 == 1)
    }

    fn set(&mut self, position: u32) {
        self.0[position as usize / 64] |= 1 << (position % 64);
    }
}

/// Joins each chain of values into the cluster of its first, the chain's own order checked. What is left over is a cycle
/// of compare-and-sets that nobody can have begun.
fn join_chains(steps: &[Step], clusters: &mut [Cluster]) -> Result<(), ZoneResult> {
    let is_link = |cluster: &Cluster| cluster.writer != NONE && steps[cluster.writer as usize].from != NONE;
    for root in 0..clusters.len() {
        if is_link(&clusters[root]) || clusters[root].successor == NONE {
            continue;
        }
        let mut merged = clusters[root];
        let mut last = merged;
        while last.successor != NONE {
            let value = steps[last.successor as usize].to as usize;
            let next_cluster = clusters[value];
            // stage by stage: all of one value, then the compare-and-set, then all of the next
            let link = &steps[last.successor as usize];
            if link.ret < merged.max_call {
                return Err(ZoneResult::NotLinearizable(
                    ZoneViolation::Conflict,
                    sorted_unique([merged.max_call_step, last.successor, last.writer]),
                ));
            }
            if next_cluster.min_return < merged.max_call {
                return Err(ZoneResult::NotLinearizable(
                    ZoneViolation::Conflict,
                    sorted_unique([merged.max_call_step, last.successor, next_cluster.min_return_step]),
                ));
            }
            if next_cluster.min_return < merged.min_return {
                (merged.min_return, merged.min_return_step) = (next_cluster.min_return, next_cluster.min_return_step);
            }
            if next_cluster.max_call > merged.max_call {
                (merged.max_call, merged.max_call_step) = (next_cluster.max_call, next_cluster.max_call_step);
            }
            // its own cluster is part of the root's now
            clusters[value] = NO_CLUSTER;
            last = next_cluster;
        }
        clusters[root] = Cluster { successor: NONE, ..merged };
    }
    let cycle = clusters.iter().find(|cluster| is_link(cluster));
    match cycle {
        None => Ok(()),
        Some(cluster) => {
            let mut calls = vec![cluster.writer];
            let mut from = steps[cluster.writer as usize].from;
            while clusters[from as usize].writer != cluster.writer {
                calls.push(clusters[from as usize].writer);
                from = steps[clusters[from as usize].writer as usize].from;
            }
            Err(ZoneResult::NotLinearizable(ZoneViolation::Conflict, sorted_unique(calls)))
        }
    }
}

/// The calls, with the writers of all values that they saw: without these, others would seem to contradict each other.
pub(crate) fn with_writers(steps: &[Step], value_count: usize, calls: &[u32]) -> Vec<u32> {
    let Some(clusters) = init_clusters(steps, value_count) else { return calls.to_vec() };
    let mut calls = calls.to_vec();
    let mut next = 0;
    while next < calls.len() {
        let from = steps[calls[next] as usize].from;
        if from != NONE && clusters[from as usize].writer != NONE && !calls.contains(&clusters[from as usize].writer) {
            calls.push(clusters[from as usize].writer);
        }
        next += 1;
    }
    sorted_unique(calls)
}

fn sorted_unique(calls: impl IntoIterator<Item = u32>) -> Vec<u32> {
    let mut calls: Vec<u32> = calls.into_iter().filter(|&call| call != NONE).collect();
    calls.sort_unstable();
    calls.dedup();
    calls
}

/// Looks for two clusters each of which has to come first.
fn find_conflict(clusters: &[Cluster]) -> ZoneResult {
    let zone = |value: u32| &clusters[value as usize];
    let mut forward: Vec<(u32, u32)> = Vec::new();
    for (value, cluster) in clusters.iter().enumerate() {
        if cluster.min_return < cluster.max_call {
            forward.push((cluster.min_return, to_u32(value)));
        }
    }
    forward.sort_unstable();
    let conflict_between = |a: u32, b: u32| {
        let calls =
            [a, b].map(|value| [zone(value).min_return_step, zone(value).max_call_step, zone(value).writer]).concat();
        ZoneResult::NotLinearizable(ZoneViolation::Conflict, sorted_unique(calls))
    };
    for pair in forward.windows(2) {
        if pair[1].0 < zone(pair[0].1).max_call {
            return conflict_between(pair[0].1, pair[1].1);
        }
    }
    for (value, cluster) in clusters.iter().enumerate() {
        let is_backward =
            cluster.min_return >= cluster.max_call && (cluster.writer != NONE || cluster.min_return_step != NONE);
        if !is_backward || value == INITIAL as usize {
            continue;
        }
        let earlier_count = forward.partition_point(|&(f, _)| f < cluster.max_call);
        // forward zones are disjoint by now: of those that begin before this one, only the last can end after it
        if earlier_count > 0 && cluster.min_return < zone(forward[earlier_count - 1].1).max_call {
            return conflict_between(forward[earlier_count - 1].1, to_u32(value));
        }
    }
    ZoneResult::Linearizable
}
