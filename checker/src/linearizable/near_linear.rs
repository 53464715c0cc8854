//! The near-linear engine for registers in which every value is written once. It uses the zones of Gibbons & Korach
//! 1997, section 4.
//!
//! A *cluster* is a write together with the reads of its value. Values that are linked by compare-and-set operations
//! form a single cluster, because no other write can come between them. Each cluster is contiguous in a legal order.
//!
//! Let f be a cluster's earliest return time and s its latest invocation time. Cluster A must precede cluster B if A.f
//! < B.s. The history is invalid if two clusters must each precede the other. If there is no such pair, there is no
//! longer cycle either: following f(i) < s(i+1) <= f(i+2) around the cycle would give f(i) < f(i).
//!
//! A cluster is *forward* if f < s, and *backward* otherwise. Two forward clusters conflict if they overlap. A backward
//! cluster conflicts with a forward cluster that strictly contains it. Two backward clusters never conflict. A single
//! sort is therefore enough to find a conflict.

use std::collections::BTreeSet;

use super::tied_clusters::{self, Block, Place};
use super::ties::Tie;
use crate::history::to_u32;

/// The return time of a call that never returned.
pub(crate) const NO_RETURN: u32 = u32::MAX;
/// Marks an absent value in a [`Step`].
pub(crate) const NONE: u32 = u32::MAX;
/// The ID of the initial value.
pub(crate) const INITIAL: u32 = 0;

/// A call on a register, with values replaced by small integer IDs. Times start at 1, because the initial value is
/// written at time 0.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Step {
    /// The invocation time.
    pub(crate) invoked_at: u32,
    /// The return time, or [`NO_RETURN`] if the call never returned. Pending reads must be omitted.
    pub(crate) returned_at: u32,
    /// The ID of the value that the call observed, or [`NONE`].
    pub(crate) observed_id: u32,
    /// The ID of the value that the call wrote, or [`NONE`].
    pub(crate) written_id: u32,
}

/// The result of the zone check. Calls are identified by their positions in the slice of steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ZoneResult {
    Linearizable,
    /// The listed calls contradict each other. The string is the name of the anomaly.
    NotLinearizable(&'static str, Vec<u32>),
    /// A value is written more than once, so the zone check does not apply.
    NotUnique,
}

/// A summary of the calls that wrote or observed one value.
#[derive(Clone, Copy)]
struct Cluster {
    /// The earliest return time (f in the paper). `min_return_step` is the step with that time.
    min_return: u32,
    min_return_step: u32,
    /// The step with the latest invocation time. `max_invocation` is that time.
    max_invocation_step: u32,
    max_invocation: u32,
    /// The step that wrote the value, or `NONE`.
    writer: u32,
    /// The compare-and-set that replaced the value, or `NONE`.
    successor: u32,
}

const NO_CLUSTER: Cluster = Cluster {
    min_return: NO_RETURN,
    min_return_step: NONE,
    max_invocation: 0,
    max_invocation_step: NONE,
    writer: NONE,
    successor: NONE,
};

impl Cluster {
    fn add(&mut self, step: u32, invoked_at: u32, returned_at: u32) {
        if returned_at < self.min_return || self.min_return_step == NONE {
            (self.min_return, self.min_return_step) = (returned_at, step);
        }
        if invoked_at >= self.max_invocation || self.max_invocation_step == NONE {
            (self.max_invocation, self.max_invocation_step) = (invoked_at, step);
        }
    }
}

/// Returns the bytes needed to check `call_count` calls. Each call needs a step, a value ID, a cluster and a zone.
pub(crate) fn memory_bytes(call_count: usize) -> usize {
    call_count * (size_of::<Step>() + 2 * size_of::<u32>() + size_of::<Cluster>() + size_of::<(u32, u32)>())
}

/// Decides whether `steps` are linearizable. `value_count` is one more than the highest value ID.
pub(crate) fn decide(steps: &[Step], ties: &[Tie], value_count: usize) -> ZoneResult {
    let Some(mut clusters) = init_clusters(steps, value_count) else { return ZoneResult::NotUnique };
    let effective_cas = find_effective_pending_cas(steps, &clusters);
    let mut has_cas = false;
    for (position, step) in steps.iter().enumerate() {
        let position = to_u32(position);
        if step.observed_id == NONE || (step.returned_at == NO_RETURN && !effective_cas.contains(&position)) {
            continue;
        }
        let cluster = &mut clusters[step.observed_id as usize];
        if step.observed_id != INITIAL {
            if cluster.writer == NONE {
                return ZoneResult::NotLinearizable("never-written", vec![position]);
            }
            if step.returned_at < steps[cluster.writer as usize].invoked_at {
                return ZoneResult::NotLinearizable("read-before-write", vec![cluster.writer, position]);
            }
        }
        if step.written_id == NONE {
            cluster.add(position, step.invoked_at, step.returned_at);
        } else {
            has_cas = true;
            // Two compare-and-set operations cannot succeed with the same expected value.
            if cluster.successor != NONE {
                return ZoneResult::NotLinearizable("lost-update", with_writer(cluster, [cluster.successor, position]));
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
            let is_unobserved =
                step.returned_at == NO_RETURN && cluster.min_return_step == NONE && cluster.successor == NONE;
            if is_unobserved
                || (step.returned_at == NO_RETURN
                    && step.observed_id != NONE
                    && !effective_cas.contains(&cluster.writer))
            {
                cluster.writer = NONE;
            } else {
                cluster.add(cluster.writer, step.invoked_at, step.returned_at);
            }
        }
    }

    let unjoined_clusters = (!ties.is_empty()).then(|| clusters.clone());
    if has_cas && let Err(violation) = join_chains(steps, &mut clusters) {
        return violation;
    }
    match (find_conflict(&clusters), unjoined_clusters) {
        (ZoneResult::Linearizable, Some(unjoined_clusters)) => check_ties(steps, ties, &unjoined_clusters, &clusters),
        (result, _) => result,
    }
}

/// Checks the order of each client's calls. `chains` is the result of joining `clusters`.
fn check_ties(steps: &[Step], ties: &[Tie], clusters: &[Cluster], chains: &[Cluster]) -> ZoneResult {
    let mut blocks = vec![None; chains.len()];
    let mut writer_places = vec![None; clusters.len()];
    for (root, chain) in
        chains.iter().enumerate().filter(|(root, chain)| *root == INITIAL as usize || chain.writer != NONE)
    {
        blocks[root] = Some(Block {
            first_return: (chain.min_return, chain.min_return_step),
            last_invocation: (chain.max_invocation, chain.max_invocation_step),
        });
        let next_value = |value: &usize| Some(steps.get(clusters[*value].successor as usize)?.written_id as usize);
        for (rank, value) in (0..).step_by(2).zip(std::iter::successors(Some(root), next_value)) {
            writer_places[value] = Some(Place { block: root, rank });
        }
    }

    let place_of = |position: u32| match steps[position as usize] {
        Step { observed_id: NONE, written_id: NONE, .. } => None,
        Step { observed_id, written_id: NONE, .. } => {
            writer_places[observed_id as usize].map(|place| Place { rank: place.rank + 1, ..place })
        }
        Step { written_id, .. } => writer_places[written_id as usize],
    };
    tied_clusters::find_conflict(&blocks, ties, place_of).map_or(ZoneResult::Linearizable, conflict)
}

fn with_writer(cluster: &Cluster, calls: [u32; 2]) -> Vec<u32> {
    (cluster.writer != NONE).then_some(cluster.writer).into_iter().chain(calls).collect()
}

/// Returns one cluster per value with its writer set, or `None` if a value is written twice.
fn init_clusters(steps: &[Step], value_count: usize) -> Option<Vec<Cluster>> {
    let mut clusters = vec![NO_CLUSTER; value_count.max(1)];
    for (position, step) in steps.iter().enumerate() {
        if step.written_id == NONE {
            continue;
        }
        let cluster = &mut clusters[step.written_id as usize];
        if step.written_id == INITIAL || cluster.writer != NONE {
            return None;
        }
        cluster.writer = to_u32(position);
    }
    Some(clusters)
}

/// Returns the pending compare-and-set operations that must have taken effect. Such an operation wrote a value that was
/// observed by a completed call or by another operation in this set. The remaining pending operations can be ignored.
fn find_effective_pending_cas(steps: &[Step], clusters: &[Cluster]) -> BTreeSet<u32> {
    let is_pending_cas =
        |step: &Step| step.returned_at == NO_RETURN && step.observed_id != NONE && step.written_id != NONE;
    let mut effective_cas = BTreeSet::new();
    if !steps.iter().any(is_pending_cas) {
        return effective_cas;
    }
    let observers = steps.iter().filter(|step| step.returned_at != NO_RETURN && step.observed_id != NONE);
    let mut worklist: Vec<u32> = observers.map(|step| step.observed_id).collect();
    while let Some(value) = worklist.pop() {
        let writer = clusters[value as usize].writer;
        if writer != NONE && is_pending_cas(&steps[writer as usize]) && effective_cas.insert(writer) {
            worklist.push(steps[writer as usize].observed_id);
        }
    }
    effective_cas
}

/// Merges each compare-and-set chain into the cluster of its first value, and checks the order within the chain. Any
/// links that remain form a cycle that no write could have started, which is a violation.
fn join_chains(steps: &[Step], clusters: &mut [Cluster]) -> Result<(), ZoneResult> {
    let is_link = |cluster: &Cluster| cluster.writer != NONE && steps[cluster.writer as usize].observed_id != NONE;
    for root in 0..clusters.len() {
        if is_link(&clusters[root]) || clusters[root].successor == NONE {
            continue;
        }
        let mut merged_cluster = clusters[root];
        let mut chain_tail = merged_cluster;
        while chain_tail.successor != NONE {
            let value = steps[chain_tail.successor as usize].written_id as usize;
            let next_cluster = clusters[value];
            // The required order is: all calls on one value, then the compare-and-set, then all calls on the next
            // value.
            let link = &steps[chain_tail.successor as usize];
            for (returned_at, step) in
                [(link.returned_at, chain_tail.writer), (next_cluster.min_return, next_cluster.min_return_step)]
            {
                if returned_at < merged_cluster.max_invocation {
                    return Err(conflict([merged_cluster.max_invocation_step, chain_tail.successor, step]));
                }
            }
            if next_cluster.min_return < merged_cluster.min_return {
                (merged_cluster.min_return, merged_cluster.min_return_step) =
                    (next_cluster.min_return, next_cluster.min_return_step);
            }
            if next_cluster.max_invocation > merged_cluster.max_invocation {
                (merged_cluster.max_invocation, merged_cluster.max_invocation_step) =
                    (next_cluster.max_invocation, next_cluster.max_invocation_step);
            }
            // This value's cluster is merged into the root's cluster.
            clusters[value] = NO_CLUSTER;
            chain_tail = next_cluster;
        }
        clusters[root] = Cluster { successor: NONE, ..merged_cluster };
    }
    let Some(cycle_member) = clusters.iter().find(|cluster| is_link(cluster)) else { return Ok(()) };
    let source_of = |cas: u32| clusters[steps[cas as usize].observed_id as usize].writer;
    let next_in_cycle = |cas: &u32| Some(source_of(*cas)).filter(|source| *source != cycle_member.writer);
    Err(conflict(std::iter::successors(Some(cycle_member.writer), next_in_cycle)))
}

/// Returns `calls` plus, transitively, the writers of the values that they observed. Without those writers, the calls
/// would appear to show a different anomaly.
pub(crate) fn with_writers(steps: &[Step], value_count: usize, calls: &[u32]) -> Vec<u32> {
    let Some(clusters) = init_clusters(steps, value_count) else { return calls.to_vec() };
    let mut calls = calls.to_vec();
    let mut next_index = 0;
    while next_index < calls.len() {
        let observed_id = steps[calls[next_index] as usize].observed_id;
        let writer = if observed_id == NONE { NONE } else { clusters[observed_id as usize].writer };
        if writer != NONE && !calls.contains(&writer) {
            calls.push(writer);
        }
        next_index += 1;
    }
    sorted_unique(calls)
}

fn conflict(calls: impl IntoIterator<Item = u32>) -> ZoneResult {
    ZoneResult::NotLinearizable("stale-read", sorted_unique(calls))
}

fn sorted_unique(calls: impl IntoIterator<Item = u32>) -> Vec<u32> {
    crate::sort::unique(calls.into_iter().filter(|&call| call != NONE))
}

/// Searches for two clusters that must each precede the other.
fn find_conflict(clusters: &[Cluster]) -> ZoneResult {
    let zone = |value: u32| &clusters[value as usize];
    let mut forward_zones: Vec<(u32, u32)> = Vec::new();
    for (value, cluster) in clusters.iter().enumerate() {
        if cluster.min_return < cluster.max_invocation {
            forward_zones.push((cluster.min_return, to_u32(value)));
        }
    }
    forward_zones.sort_unstable();
    let conflict_between = |a: u32, b: u32| {
        let calls = [a, b]
            .map(|value| [zone(value).min_return_step, zone(value).max_invocation_step, zone(value).writer])
            .concat();
        conflict(calls)
    };
    for pair in forward_zones.windows(2) {
        if pair[1].0 < zone(pair[0].1).max_invocation {
            return conflict_between(pair[0].1, pair[1].1);
        }
    }
    for (value, cluster) in clusters.iter().enumerate() {
        let is_backward =
            cluster.min_return >= cluster.max_invocation && (cluster.writer != NONE || cluster.min_return_step != NONE);
        if !is_backward || value == INITIAL as usize {
            continue;
        }
        let earlier_count = forward_zones.partition_point(|&(f, _)| f < cluster.max_invocation);
        // The forward zones are disjoint at this point. Among the zones that start before this cluster, only the last
        // can end after it.
        if earlier_count > 0 && cluster.min_return < zone(forward_zones[earlier_count - 1].1).max_invocation {
            return conflict_between(forward_zones[earlier_count - 1].1, to_u32(value));
        }
    }
    ZoneResult::Linearizable
}
