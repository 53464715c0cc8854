//! Generates small random histories of list and register transactions, for comparison with brute-force checks.

use std::sync::Arc;
use std::time::Duration;

use crate::history::random::SplitMix;
use crate::{Actor, Event, History, Kind, Value};

/// A read or write of one of two keys. For a read, `from` is the other transaction whose version was observed, and
/// `own` is whether the read observed its own transaction's write.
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

pub(super) struct Case {
    pub(super) data_type: DataType,
    pub(super) txns: Vec<Txn>,
    /// For lists, the order of the appends to each key, as far as reads reveal it.
    pub(super) lists: [Vec<usize>; 2],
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

impl Case {
    pub(super) fn generate(seed: u64, data_type: DataType) -> Case {
        let rng = &mut SplitMix(seed);
        let mut random_below = |n: usize| usize::try_from(rng.below(n as u64)).unwrap();
        let count = 1 + random_below(3);
        let processes = 1 + random_below(3);
        let mut shapes: Vec<Vec<(bool, usize)>> = Vec::new();
        for _ in 0..count {
            let mut steps: Vec<(bool, usize)> =
                (0..=random_below(3)).map(|_| (random_below(2) == 0, random_below(2))).collect();
            // A transaction writes each key at most once.
            for key in 0..2 {
                let first = steps.iter().position(|step| *step == (true, key));
                let mut index = 0;
                steps.retain(|step| {
                    index += 1;
                    *step != (true, key) || Some(index - 1) == first
                });
            }
            shapes.push(steps);
        }
        let is_concurrent = random_below(3) > 0;
        let intervals: Vec<(usize, usize)> = (0..count)
            .map(|index| {
                if is_concurrent {
                    (index, count + index)
                } else {
                    (2 * index, 2 * index + 1 + 2 * random_below(2) * count)
                }
            })
            .collect();
        let writers = |key: usize| (0..count).filter(|txn| shapes[*txn].contains(&(true, key))).collect::<Vec<_>>();
        let lists = [0, 1].map(|key| shuffled(rng, writers(key)));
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
                let own_position = lists[key].iter().position(|writer| *writer == index);
                let from = match (data_type, own_position) {
                    (DataType::Registers, _) if sees_own_write => None,
                    // The transaction's own element comes after all elements that were already in the list.
                    (DataType::Lists, Some(own_position)) if sees_own_write => {
                        own_position.checked_sub(1).map(|previous| lists[key][previous])
                    }
                    (DataType::Lists, own_position) => {
                        let others = own_position.unwrap_or(lists[key].len());
                        random_below(others + 1).checked_sub(1).map(|previous| lists[key][previous])
                    }
                    _ => {
                        let others: Vec<usize> = lists[key].iter().copied().filter(|writer| *writer != index).collect();
                        random_below(others.len() + 1).checked_sub(1).map(|previous| others[previous])
                    }
                };
                Step::Read { key, from, saw_own_write: sees_own_write }
            });
            let steps = steps.collect();
            let (invoked_at, completed_at) = intervals[index];
            txns.push(Txn {
                process: if is_concurrent { index as u64 } else { (index % processes) as u64 },
                invoked_at,
                completed_at,
                is_acknowledged: true,
                steps,
            });
        }
        // The transactions of one process must not overlap.
        for index in 1..count {
            for previous in 0..index {
                if txns[previous].process == txns[index].process && txns[previous].completed_at > txns[index].invoked_at
                {
                    txns[index].process = 10 + index as u64;
                }
            }
        }
        Case { data_type, txns, lists }
    }

    fn encode_step(&self, txn_index: usize, step: Step, include_result: bool) -> Value {
        let element = |txn: usize| Value::Int(i64::try_from(txn).unwrap() + 1);
        let (f, key, value) = match (step, self.data_type) {
            (Step::Write(key), DataType::Lists) => ("append", key, element(txn_index)),
            (Step::Write(key), DataType::Registers) => ("w", key, element(txn_index)),
            (Step::Read { key, .. }, _) if !include_result => ("r", key, Value::Nil),
            (Step::Read { key, from, saw_own_write: own_append }, DataType::Lists) => {
                let prefix_len =
                    from.map_or(0, |from| 1 + self.lists[key].iter().position(|txn| *txn == from).unwrap());
                let own_append = own_append.then_some(txn_index);
                ("r", key, Value::list(self.lists[key][..prefix_len].iter().copied().chain(own_append).map(element)))
            }
            (Step::Read { key, saw_own_write: true, .. }, _) => ("r", key, element(txn_index)),
            (Step::Read { key, from, .. }, _) => ("r", key, from.map_or(Value::Nil, element)),
        };
        Value::list([Value::text(f), Value::Int(i64::try_from(key).unwrap()), value])
    }

    pub(super) fn history(&self) -> History {
        let mut endpoints: Vec<(usize, usize, Kind)> = Vec::new();
        for (txn_index, txn) in self.txns.iter().enumerate() {
            let completion_kind = if txn.is_acknowledged { Kind::Ok } else { Kind::Info };
            endpoints
                .extend([(txn.invoked_at, txn_index, Kind::Invoke), (txn.completed_at, txn_index, completion_kind)]);
        }
        endpoints.sort_by_key(|(time, txn_index, _)| (*time, *txn_index));
        let event = |(index, (_, txn_index, kind)): (u64, (usize, usize, Kind))| Event {
            index,
            time: Duration::ZERO,
            process: Actor::Process(self.txns[txn_index].process),
            node: None,
            kind,
            f: Arc::from("txn"),
            key: Value::Nil,
            value: Value::list(
                self.txns[txn_index].steps.iter().map(|step| self.encode_step(txn_index, *step, kind == Kind::Ok)),
            ),
            error: None,
        };
        History { events: (0..).zip(endpoints).map(event).collect() }
    }
}
