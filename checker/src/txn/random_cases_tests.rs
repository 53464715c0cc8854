//! Generates small random histories of list and register transactions, for comparison with brute-force checks.

use crate::history::random::SplitMix;
use crate::{Actor, Event, History, Kind, Value};

/// A read or write of one of two keys. For a read, `from` is the other transaction whose version was observed, and
/// `saw_own_write` is whether the read observed its own transaction's write.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Step {
    Read { key: usize, from: Option<usize>, saw_own_write: bool },
    Write(usize),
}

#[derive(Clone, Debug)]
pub(super) struct Txn {
    pub(super) process: u64,
    pub(super) invoked_at: usize,
    pub(super) completed_at: usize,
    pub(super) is_acknowledged: bool,
    pub(super) steps: Vec<Step>,
}

/// Whether keys hold append-only lists or registers.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum DataType {
    Lists,
    Registers,
}

/// A small history, described by its transactions and the results of their reads.
pub(super) struct HistoryCase {
    pub(super) data_type: DataType,
    pub(super) txns: Vec<Txn>,
    /// For lists, the order of the appends to each key, as far as reads reveal it.
    pub(super) append_orders: [Vec<usize>; 2],
}

pub(super) fn writes_key(txn: &Txn, key: usize) -> bool {
    txn.steps.contains(&Step::Write(key))
}

fn shuffled(rng: &mut SplitMix, mut items: Vec<usize>) -> Vec<usize> {
    for index in (1..items.len()).rev() {
        items.swap(index, usize::try_from(rng.below(index as u64 + 1)).unwrap());
    }
    items
}

impl HistoryCase {
    pub(super) fn generate(seed: u64, data_type: DataType) -> HistoryCase {
        let rng = &mut SplitMix(seed);
        let mut random_below = |n: usize| usize::try_from(rng.below(n as u64)).unwrap();
        let txn_count = 1 + random_below(3);
        let process_count = 1 + random_below(3);
        let mut shapes: Vec<Vec<(bool, usize)>> = Vec::new();
        for _ in 0..txn_count {
            let mut steps: Vec<(bool, usize)> =
                (0..=random_below(3)).map(|_| (random_below(2) == 0, random_below(2))).collect();
            // A transaction writes each key at most once.
            for key in 0..2 {
                let first_write = steps.iter().position(|step| *step == (true, key));
                let mut index = 0;
                steps.retain(|step| {
                    index += 1;
                    *step != (true, key) || Some(index - 1) == first_write
                });
            }
            shapes.push(steps);
        }
        let is_concurrent = random_below(3) > 0;
        let intervals: Vec<(usize, usize)> = (0..txn_count)
            .map(|index| {
                if is_concurrent {
                    (index, txn_count + index)
                } else {
                    (2 * index, 2 * index + 1 + 2 * random_below(2) * txn_count)
                }
            })
            .collect();
        let writers_of =
            |key: usize| (0..txn_count).filter(|txn| shapes[*txn].contains(&(true, key))).collect::<Vec<_>>();
        let append_orders = [0, 1].map(|key| shuffled(rng, writers_of(key)));
        let mut random_below = |n: usize| usize::try_from(rng.below(n as u64)).unwrap();
        let mut txns = Vec::new();
        for (index, shape) in shapes.iter().enumerate() {
            let mut has_written = [false; 2];
            let steps = shape.iter().map(|&(is_write, key)| {
                if is_write {
                    has_written[key] = true;
                    return Step::Write(key);
                }
                let sees_own_write = has_written[key] && random_below(4) > 0;
                let own_position = append_orders[key].iter().position(|writer| *writer == index);
                let from = match (data_type, own_position) {
                    (DataType::Registers, _) if sees_own_write => None,
                    // The transaction's own element comes after all elements that were already in the list.
                    (DataType::Lists, Some(own_position)) if sees_own_write => {
                        own_position.checked_sub(1).map(|previous| append_orders[key][previous])
                    }
                    (DataType::Lists, own_position) => {
                        let earlier_writer_count = own_position.unwrap_or(append_orders[key].len());
                        random_below(earlier_writer_count + 1)
                            .checked_sub(1)
                            .map(|previous| append_orders[key][previous])
                    }
                    _ => {
                        let other_writers: Vec<usize> =
                            append_orders[key].iter().copied().filter(|writer| *writer != index).collect();
                        random_below(other_writers.len() + 1).checked_sub(1).map(|previous| other_writers[previous])
                    }
                };
                Step::Read { key, from, saw_own_write: sees_own_write }
            });
            let steps = steps.collect();
            let (invoked_at, completed_at) = intervals[index];
            txns.push(Txn {
                process: if is_concurrent { index as u64 } else { (index % process_count) as u64 },
                invoked_at,
                completed_at,
                is_acknowledged: true,
                steps,
            });
        }
        // The transactions of one process must not overlap.
        for index in 1..txn_count {
            for previous in 0..index {
                if txns[previous].process == txns[index].process && txns[previous].completed_at > txns[index].invoked_at
                {
                    txns[index].process = 10 + index as u64;
                }
            }
        }
        HistoryCase { data_type, txns, append_orders }
    }

    fn encode_step(&self, txn_index: usize, step: Step, include_result: bool) -> Value {
        let value_written_by = |txn: usize| Value::Int(i64::try_from(txn).unwrap() + 1);
        let (f, key, value) = match (step, self.data_type) {
            (Step::Write(key), DataType::Lists) => ("append", key, value_written_by(txn_index)),
            (Step::Write(key), DataType::Registers) => ("w", key, value_written_by(txn_index)),
            (Step::Read { key, .. }, _) if !include_result => ("r", key, Value::Nil),
            (Step::Read { key, from, saw_own_write: sees_own_write }, DataType::Lists) => {
                let prefix_len =
                    from.map_or(0, |from| 1 + self.append_orders[key].iter().position(|txn| *txn == from).unwrap());
                let own_append = sees_own_write.then_some(txn_index);
                (
                    "r",
                    key,
                    Value::list(
                        self.append_orders[key][..prefix_len].iter().copied().chain(own_append).map(value_written_by),
                    ),
                )
            }
            (Step::Read { key, saw_own_write: true, .. }, _) => ("r", key, value_written_by(txn_index)),
            (Step::Read { key, from, .. }, _) => ("r", key, from.map_or(Value::Nil, value_written_by)),
        };
        Value::list([Value::text(f), Value::Int(i64::try_from(key).unwrap()), value])
    }

    pub(super) fn to_history(&self) -> History {
        let mut endpoints: Vec<(usize, usize, Kind)> = Vec::new();
        for (txn_index, txn) in self.txns.iter().enumerate() {
            let completion_kind = if txn.is_acknowledged { Kind::Ok } else { Kind::Info };
            endpoints
                .extend([(txn.invoked_at, txn_index, Kind::Invoke), (txn.completed_at, txn_index, completion_kind)]);
        }
        endpoints.sort_by_key(|(time, txn_index, _)| (*time, *txn_index));

        let mut history = History::default();
        for (index, (_, txn_index, kind)) in (0..).zip(endpoints) {
            let txn = &self.txns[txn_index];
            let value = &Value::list(txn.steps.iter().map(|step| self.encode_step(txn_index, *step, kind == Kind::Ok)));
            history.push(Event { index, value, ..Event::new(Actor::Process(txn.process), kind, "txn") });
        }
        history
    }
}
