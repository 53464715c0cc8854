//! Enumerates all small transaction histories. A history has up to three transactions on two keys, with up to three
//! steps each and six in total.
//!
//! The enumeration covers every possible read result, every real-time order, every assignment to processes, and
//! unacknowledged writers. It skips histories that differ only in the names of keys or transactions.

use super::definitions_oracle_tests::permutations;
use super::random_cases_tests::{Case, DataType, Step, Txn};

const MAX_STEPS: usize = 6;

/// The steps of a transaction, as `(is_write, key)`.
type Shape = Vec<(bool, usize)>;

fn shapes() -> Vec<Shape> {
    let (mut frontier, mut shapes): (Vec<Shape>, Vec<Shape>) = (vec![Vec::new()], Vec::new());
    for _ in 0..3 {
        let extensions = |shape: &Shape| {
            let steps = [(true, 0), (true, 1), (false, 0), (false, 1)].into_iter();
            // A transaction writes each key at most once.
            let steps = steps.filter(|step| !step.0 || !shape.contains(step));
            steps.map(|step| [&shape[..], &[step]].concat()).collect::<Vec<_>>()
        };
        frontier = frontier.iter().flat_map(extensions).collect();
        shapes.extend(frontier.iter().cloned());
    }
    shapes.sort();
    shapes
}

/// Returns each distinct combination of transaction shapes.
fn shape_combinations() -> Vec<Vec<Shape>> {
    let shapes = shapes();
    let (mut frontier, mut sets): (Vec<Vec<Shape>>, Vec<Vec<Shape>>) = (vec![Vec::new()], Vec::new());
    for _ in 0..3 {
        let extensions = |set: &Vec<Shape>| {
            let steps: usize = set.iter().map(Vec::len).sum();
            let next = shapes.iter().filter(|next| set.last() <= Some(next) && steps + next.len() <= MAX_STEPS);
            next.map(|next| [&set[..], std::slice::from_ref(next)].concat()).collect::<Vec<_>>()
        };
        frontier = frontier.iter().flat_map(extensions).collect();
        sets.extend(frontier.iter().cloned());
    }
    let with_keys_swapped = |set: &Vec<Shape>| {
        let swap = |shape: &Shape| shape.iter().map(|(is_write, key)| (*is_write, 1 - key)).collect::<Shape>();
        let mut with_keys_swapped: Vec<Shape> = set.iter().map(swap).collect();
        with_keys_swapped.sort();
        with_keys_swapped
    };
    sets.retain(|set| *set <= with_keys_swapped(set));
    sets
}

/// The interval and process of each transaction, and whether it is acknowledged.
#[derive(Clone)]
struct Timing {
    txn_intervals: Vec<(usize, usize)>,
    processes: Vec<u64>,
    acknowledged: Vec<bool>,
}

impl Timing {
    fn precedes(&self, a: usize, b: usize) -> bool {
        self.txn_intervals[a].1 < self.txn_intervals[b].0
    }

    fn is_possible(&self) -> bool {
        let txn_ids = 0..self.txn_intervals.len();
        txn_ids.clone().all(|a| {
            txn_ids.clone().all(|b| {
                let can_coexist = self.processes[a] != self.processes[b] || self.precedes(a, b) || self.precedes(b, a);
                (a == b || can_coexist) && (self.acknowledged[a] || !self.precedes(a, b))
            })
        })
    }
}

/// Returns all sequences of `count` elements of `items`, with repetition.
fn tuples<T: Clone>(items: &[T], count: usize) -> Vec<Vec<T>> {
    (0..count).fold(vec![Vec::new()], |tuples, _| {
        let extensions = |tuple: &Vec<T>| {
            items.iter().map(|item| [&tuple[..], std::slice::from_ref(item)].concat()).collect::<Vec<_>>()
        };
        tuples.iter().flat_map(extensions).collect()
    })
}

/// Returns every real-time order of `count` transactions, combined with every possible assignment to processes.
fn timings(count: usize) -> Vec<Timing> {
    // `count` points in time are enough to produce every interval order.
    let intervals: Vec<(usize, usize)> =
        (0..count).flat_map(|begin| (begin..count).map(move |end| (2 * begin, 2 * end + 1))).collect();
    let processes: Vec<u64> = (0..count as u64).collect();
    let is_canonical = |processes: &Vec<u64>| {
        (0..count).all(|index| processes[index] <= processes[..index].iter().max().map_or(0, |largest| largest + 1))
    };
    let mut timings = std::collections::BTreeMap::new();
    for txn_intervals in tuples(&intervals, count) {
        for processes in tuples(&processes, count).into_iter().filter(is_canonical) {
            for acknowledged in tuples(&[true, false], count) {
                let timing =
                    Timing { txn_intervals: txn_intervals.clone(), processes: processes.clone(), acknowledged };
                if timing.is_possible() {
                    let pairs = (0..count).flat_map(|a| (0..count).map(move |b| (a, b)));
                    let order: Vec<bool> = pairs.map(|(a, b)| timing.precedes(a, b)).collect();
                    timings.entry((order, timing.processes.clone(), timing.acknowledged.clone())).or_insert(timing);
                }
            }
        }
    }
    timings.into_values().collect()
}

/// Returns every possible result of the read at step `index` of `txn`.
fn possible_reads(data_type: DataType, set: &[Shape], lists: &[Vec<usize>; 2], txn: usize, index: usize) -> Vec<Step> {
    let key = set[txn][index].1;
    let has_written = set[txn][..index].contains(&(true, key));
    let step = |from, own_write_read| Step::Read { key, from, saw_own_write: own_write_read };
    let other_writers: Vec<usize> = match data_type {
        DataType::Registers => lists[key].iter().copied().filter(|writer| *writer != txn).collect(),
        // The transaction's own element comes after all elements that were already in the list.
        DataType::Lists => lists[key].iter().copied().take_while(|writer| *writer != txn).collect(),
    };
    let own_write_read = match data_type {
        DataType::Registers => step(None, true),
        DataType::Lists => step(other_writers.last().copied(), true),
    };
    let other_writers = [None].into_iter().chain(other_writers.into_iter().map(Some)).map(|from| step(from, false));
    other_writers.chain(has_written.then_some(own_write_read)).collect()
}

/// Calls `visit` for one out of each `stride` histories, evenly spaced. Returns the number of histories visited.
pub(super) fn for_each_history(data_type: DataType, stride: u64, mut visit: impl FnMut(&Case)) -> u64 {
    let timings: Vec<Vec<Timing>> = (0..=3).map(timings).collect();
    let (mut range_start, mut next_index, mut visited) = (0, 0, 0);
    for set in shape_combinations() {
        let only_writes = |txn: usize| set[txn].iter().all(|(is_write, _)| *is_write);
        let is_applicable = |timing: &&Timing| (0..set.len()).all(|txn| timing.acknowledged[txn] || only_writes(txn));
        let timings: Vec<&Timing> = timings[set.len()].iter().filter(is_applicable).collect();
        let writers = |key: usize| (0..set.len()).filter(|txn| set[*txn].contains(&(true, key))).collect::<Vec<_>>();
        let versions = |key: usize| match data_type {
            DataType::Lists => permutations(&writers(key)),
            DataType::Registers => vec![writers(key)],
        };
        for lists in
            versions(0).into_iter().flat_map(|first| versions(1).into_iter().map(move |second| [first.clone(), second]))
        {
            let steps: Vec<Vec<Vec<Step>>> = (0..set.len())
                .map(|txn| {
                    let step = |(index, (is_write, key)): (usize, &(bool, usize))| {
                        if *is_write {
                            vec![Step::Write(*key)]
                        } else {
                            possible_reads(data_type, &set, &lists, txn, index)
                        }
                    };
                    set[txn].iter().enumerate().map(step).collect()
                })
                .collect();
            let result_count: u64 = steps.iter().flatten().map(|step| step.len() as u64).product();
            let end = range_start + result_count * timings.len() as u64;
            while next_index < end {
                let mut digits = next_index - range_start;
                let mut digit = |radix: usize| {
                    let digit = digits % radix as u64;
                    digits /= radix as u64;
                    usize::try_from(digit).unwrap()
                };
                let timing = timings[digit(timings.len())];
                let txns = steps.iter().enumerate().map(|(txn, steps)| Txn {
                    process: timing.processes[txn],
                    invoked_at: timing.txn_intervals[txn].0,
                    completed_at: timing.txn_intervals[txn].1,
                    is_acknowledged: timing.acknowledged[txn],
                    steps: steps.iter().map(|step| step[digit(step.len())]).collect(),
                });
                visit(&Case { data_type, txns: txns.collect(), lists: lists.clone() });
                (next_index, visited) = (next_index + stride, visited + 1);
            }
            range_start = end;
        }
    }
    visited
}
