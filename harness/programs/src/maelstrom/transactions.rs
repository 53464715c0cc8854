//! Transactions on a few keys at a time, each of which is written so often and then left for another, as Elle's generators have it.

use netsplit_workloads::op::deal;
use netsplit_workloads::{Op, Script, Shape};
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde_json::{Value as Json, json};

use super::Maelstrom;
use super::workloads::FIRST;

/// The keys in use, each with how often it was written.
pub(super) struct Keys {
    present: Vec<(usize, usize)>,
    next: usize,
    /// The number that was written last, to whatever key.
    last: i64,
    most_writes: usize,
}

impl Keys {
    pub(super) fn of(options: &Maelstrom) -> Keys {
        let count = options.key_count.max(1);
        Keys {
            present: (0..count).map(|key| (key, 0)).collect(),
            next: count,
            last: FIRST,
            most_writes: options.max_writes_per_key,
        }
    }

    /// Their names.
    pub(super) fn present(&self) -> Vec<String> {
        self.present.iter().map(|(key, _)| key.to_string()).collect()
    }

    /// One of them, the first more often than the last: transactions are to meet.
    fn some(&self, rng: &mut ChaCha8Rng) -> usize {
        let count = self.present.len();
        rng.random_range(0..count).min(rng.random_range(0..count))
    }

    pub(super) fn read(&self, rng: &mut ChaCha8Rng) -> usize {
        self.present[self.some(rng)].0
    }

    /// A key with a number that was never written.
    pub(super) fn write(&mut self, rng: &mut ChaCha8Rng) -> (usize, i64) {
        let at = self.some(rng);
        let (key, written) = &mut self.present[at];
        *written += 1;
        self.last += 1;
        let write = (*key, self.last);
        if *written >= self.most_writes {
            self.present[at] = (self.next, 0);
            self.next += 1;
        }
        write
    }
}

/// What each client does; `write` is the name of what writes.
pub(super) fn scripts(options: &Maelstrom, rng: &mut ChaCha8Rng, shape: &Shape, write: &str) -> Vec<Script> {
    let mut keys = Keys::of(options);
    deal(rng, shape, |rng| {
        let length = rng.random_range(1..=options.max_txn_length.max(1));
        let steps = (0..length).map(|_| {
            if rng.random() {
                return json!(["r", keys.read(rng), null]);
            }
            let (key, value) = keys.write(rng);
            json!([write, key, value])
        });
        Op::new("txn", steps.collect::<Vec<Json>>())
    })
}

/// Whether a transaction only reads.
pub(super) fn only_reads(op: &Op) -> bool {
    op.args.iter().all(|step| step[0] == "r")
}
