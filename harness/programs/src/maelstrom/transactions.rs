//! Generates transactions over a small set of active keys. As in Elle's generators, each key is replaced after a fixed
//! number of writes.

use netsplit_workloads::op::generate_scripts;
use netsplit_workloads::{Op, Script, Shape};
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde_json::{Value as Json, json};

use super::Maelstrom;
use super::workloads::VALUE_BASE;

/// The active keys, each with its write count.
pub(super) struct KeyPool {
    active: Vec<(usize, usize)>,
    next_key: usize,
    /// The last value written to any key.
    last_value: i64,
    max_writes: usize,
}

impl KeyPool {
    pub(super) fn new(options: &Maelstrom) -> KeyPool {
        let count = options.key_count.max(1);
        KeyPool {
            active: (0..count).map(|key| (key, 0)).collect(),
            next_key: count,
            last_value: VALUE_BASE,
            max_writes: options.max_writes_per_key,
        }
    }

    /// Returns the names of the active keys.
    pub(super) fn active_names(&self) -> Vec<String> {
        self.active.iter().map(|(key, _)| key.to_string()).collect()
    }

    /// Returns the index of a random active key. Low indices are more likely, so that transactions conflict.
    fn random_index(&self, rng: &mut ChaCha8Rng) -> usize {
        let count = self.active.len();
        rng.random_range(0..count).min(rng.random_range(0..count))
    }

    pub(super) fn pick_read_key(&self, rng: &mut ChaCha8Rng) -> usize {
        self.active[self.random_index(rng)].0
    }

    /// Returns a key to write and a value that has never been written.
    pub(super) fn next_write(&mut self, rng: &mut ChaCha8Rng) -> (usize, i64) {
        let index = self.random_index(rng);
        let (key, write_count) = &mut self.active[index];
        *write_count += 1;
        self.last_value += 1;
        let write = (*key, self.last_value);
        if *write_count >= self.max_writes {
            self.active[index] = (self.next_key, 0);
            self.next_key += 1;
        }
        write
    }
}

/// Generates the script of each client. `write_op` is the name of the write micro-operation.
pub(super) fn scripts(options: &Maelstrom, rng: &mut ChaCha8Rng, shape: &Shape, write_op: &str) -> Vec<Script> {
    let mut keys = KeyPool::new(options);
    generate_scripts(rng, shape, |rng| {
        let length = rng.random_range(1..=options.max_txn_length.max(1));
        let micro_ops = (0..length).map(|_| {
            if rng.random() {
                return json!(["r", keys.pick_read_key(rng), null]);
            }
            let (key, value) = keys.next_write(rng);
            json!([write_op, key, value])
        });
        Op::new("txn", micro_ops.collect::<Vec<Json>>())
    })
}

/// Returns whether a transaction is read-only.
pub(super) fn is_read_only(op: &Op) -> bool {
    op.args.iter().all(|step| step[0] == "r")
}
