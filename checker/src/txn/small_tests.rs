//! Enumerates all small transaction histories. A history has up to three transactions on two keys, with up to three
//! steps each and six in total.
//!
//! The enumeration covers every possible read result, every real-time order, every assignment to processes, and
//! unacknowledged writers. It skips histories that differ only in the names of keys or transactions.

use super::definitions_oracle_tests::permutations;
use super::random_cases_tests::{DataType, HistoryCase, Step, Txn};

const MAX_STEPS: usize = 6;

/// The steps of a transaction, as `(is_write, key)`.
type TxnShape = Vec<(bool, usize)>;

fn all_shapes() -> Vec<TxnShape> {
    let (mut frontier, mut shapes): (Vec<TxnShape>, Vec<TxnShape>) = (vec![Vec::new()], Vec::new());
    for _ in 0..3 {
        let extensions = |shape: &TxnShape| {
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
fn shape_combinations() -> Vec<Vec<TxnShape>> {
    let shapes = all_shapes();
    let (mut frontier, mut combinations): (Vec<Vec<TxnShape>>, Vec<Vec<TxnShape>>) = (vec![Vec::new()], Vec::new());
    for _ in 0..3 {
        let extensions = |shape_set: &Vec<TxnShape>| {
            let step_count: usize = shape_set.iter().map(Vec::len).sum();
            let next =
                shapes.iter().filter(|next| shape_set.last() <= Some(next) && step_count + next.len() <= MAX_STEPS);
            next.map(|next| [&shape_set[..], std::slice::from_ref(next)].concat()).collect::<Vec<_>>()
        };
        frontier = frontier.iter().flat_map(extensions).collect();
        combinations.extend(frontier.iter().cloned());
    }
    let swap_keys = |shape_set: &Vec<TxnShape>| {
        let swap = |shape: &TxnShape| shape.iter().map(|(is_write, key)| (*is_write, 1 - key)).collect::<TxnShape>();
        let mut swapped_shapes: Vec<TxnShape> = shape_set.iter().map(swap).collect();
        swapped_shapes.sort();
        swapped_shapes
    };
    combinations.retain(|shape_set| *shape_set <= swap_keys(shape_set));
    combinations
}

/// The interval and process of each transaction, and whether it is acknowledged.
#[derive(Clone)]
struct Timing {
    txn_intervals: Vec<(usize, usize)>,
    processes: Vec<u64>,
    is_acknowledged: Vec<bool>,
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
                (a == b || can_coexist) && (self.is_acknowledged[a] || !self.precedes(a, b))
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

/// Returns every real-time order of `txn_count` transactions, combined with every possible assignment to processes.
fn all_timings(txn_count: usize) -> Vec<Timing> {
    // `txn_count` points in time are enough to produce every interval order.
    let intervals: Vec<(usize, usize)> =
        (0..txn_count).flat_map(|begin| (begin..txn_count).map(move |end| (2 * begin, 2 * end + 1))).collect();
    let processes: Vec<u64> = (0..txn_count as u64).collect();
    let is_canonical = |processes: &Vec<u64>| {
        (0..txn_count).all(|index| processes[index] <= processes[..index].iter().max().map_or(0, |largest| largest + 1))
    };
    let mut timings = std::collections::BTreeMap::new();
    for txn_intervals in tuples(&intervals, txn_count) {
        for processes in tuples(&processes, txn_count).into_iter().filter(is_canonical) {
            for acknowledged in tuples(&[true, false], txn_count) {
                let timing = Timing {
                    txn_intervals: txn_intervals.clone(),
                    processes: processes.clone(),
                    is_acknowledged: acknowledged,
                };
                if timing.is_possible() {
                    let pairs = (0..txn_count).flat_map(|a| (0..txn_count).map(move |b| (a, b)));
                    let precedence: Vec<bool> = pairs.map(|(a, b)| timing.precedes(a, b)).collect();
                    timings
                        .entry((precedence, timing.processes.clone(), timing.is_acknowledged.clone()))
                        .or_insert(timing);
                }
            }
        }
    }
    timings.into_values().collect()
}

/// Returns every possible result of the read at step `index` of `txn`.
fn possible_reads(
    data_type: DataType,
    shape_set: &[TxnShape],
    append_orders: &[Vec<usize>; 2],
    txn: usize,
    index: usize,
) -> Vec<Step> {
    let key = shape_set[txn][index].1;
    let has_written = shape_set[txn][..index].contains(&(true, key));
    let read_step = |from, sees_own_write| Step::Read { key, from, saw_own_write: sees_own_write };
    let other_writers: Vec<usize> = match data_type {
        DataType::Registers => append_orders[key].iter().copied().filter(|writer| *writer != txn).collect(),
        // The transaction's own element comes after all elements that were already in the list.
        DataType::Lists => append_orders[key].iter().copied().take_while(|writer| *writer != txn).collect(),
    };
    let own_write_read = match data_type {
        DataType::Registers => read_step(None, true),
        DataType::Lists => read_step(other_writers.last().copied(), true),
    };
    let external_reads =
        [None].into_iter().chain(other_writers.into_iter().map(Some)).map(|from| read_step(from, false));
    external_reads.chain(has_written.then_some(own_write_read)).collect()
}

/// Calls `visit` for one out of each `stride` histories, evenly spaced. Returns the number of histories visited.
pub(super) fn for_each_history(data_type: DataType, stride: u64, mut visit: impl FnMut(&HistoryCase)) -> u64 {
    let timings: Vec<Vec<Timing>> = (0..=3).map(all_timings).collect();
    let (mut range_start, mut next_index, mut visited_count) = (0, 0, 0);
    for shape_set in shape_combinations() {
        let only_writes = |txn: usize| shape_set[txn].iter().all(|(is_write, _)| *is_write);
        let is_applicable =
            |timing: &&Timing| (0..shape_set.len()).all(|txn| timing.is_acknowledged[txn] || only_writes(txn));
        let timings: Vec<&Timing> = timings[shape_set.len()].iter().filter(is_applicable).collect();
        let writers_of =
            |key: usize| (0..shape_set.len()).filter(|txn| shape_set[*txn].contains(&(true, key))).collect::<Vec<_>>();
        let version_orders = |key: usize| match data_type {
            DataType::Lists => permutations(&writers_of(key)),
            DataType::Registers => vec![writers_of(key)],
        };
        for append_orders in version_orders(0)
            .into_iter()
            .flat_map(|first| version_orders(1).into_iter().map(move |second| [first.clone(), second]))
        {
            let step_choices: Vec<Vec<Vec<Step>>> = (0..shape_set.len())
                .map(|txn| {
                    let choices_for_step = |(index, (is_write, key)): (usize, &(bool, usize))| {
                        if *is_write {
                            vec![Step::Write(*key)]
                        } else {
                            possible_reads(data_type, &shape_set, &append_orders, txn, index)
                        }
                    };
                    shape_set[txn].iter().enumerate().map(choices_for_step).collect()
                })
                .collect();
            let result_count: u64 = step_choices.iter().flatten().map(|choices| choices.len() as u64).product();
            let range_end = range_start + result_count * timings.len() as u64;
            while next_index < range_end {
                let mut remaining_digits = next_index - range_start;
                let mut next_digit = |radix: usize| {
                    let choice = remaining_digits % radix as u64;
                    remaining_digits /= radix as u64;
                    usize::try_from(choice).unwrap()
                };
                let timing = timings[next_digit(timings.len())];
                let txns = step_choices.iter().enumerate().map(|(txn, step_choices)| Txn {
                    process: timing.processes[txn],
                    invoked_at: timing.txn_intervals[txn].0,
                    completed_at: timing.txn_intervals[txn].1,
                    is_acknowledged: timing.is_acknowledged[txn],
                    steps: step_choices.iter().map(|choices| choices[next_digit(choices.len())]).collect(),
                });
                visit(&HistoryCase { data_type, txns: txns.collect(), append_orders: append_orders.clone() });
                (next_index, visited_count) = (next_index + stride, visited_count + 1);
            }
            range_start = range_end;
        }
    }
    visited_count
}
