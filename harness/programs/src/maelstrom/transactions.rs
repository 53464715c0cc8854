//! Generates transactions over a small set of active keys. As in Elle's generators, each key is replaced after a fixed
//! number of writes.

use std::collections::BTreeSet;

use netsplit_workloads::op::generate_scripts;
use netsplit_workloads::{Op, Script, WorkloadShape};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde_json::{Value as Json, json};

use super::Maelstrom;
use super::workloads::VALUE_BASE;

/// The active keys, each with its write count.
pub(super) struct KeyPool {
    active_keys: Vec<(usize, usize)>,
    next_key: usize,
    /// The last value written to any key.
    last_value: i64,
    max_writes_per_key: usize,
}

impl KeyPool {
    pub(super) fn new(options: &Maelstrom) -> KeyPool {
        let key_count = options.key_count.max(1);
        KeyPool {
            active_keys: (0..key_count).map(|key| (key, 0)).collect(),
            next_key: key_count,
            last_value: VALUE_BASE,
            max_writes_per_key: options.max_writes_per_key,
        }
    }

    /// Returns the names of the active keys.
    pub(super) fn active_key_names(&self) -> Vec<String> {
        self.active_keys.iter().map(|(key, _)| key.to_string()).collect()
    }

    /// Returns the index of a random active key. Low indices are more likely, so that transactions conflict.
    fn random_index(&self, rng: &mut ChaCha8Rng) -> usize {
        let count = self.active_keys.len();
        rng.random_range(0..count).min(rng.random_range(0..count))
    }

    fn pick_read_key(&self, rng: &mut ChaCha8Rng) -> usize {
        self.active_keys[self.random_index(rng)].0
    }

    /// Returns a key to write and a value that has never been written.
    pub(super) fn next_write(&mut self, rng: &mut ChaCha8Rng) -> (usize, i64) {
        let index = self.random_index(rng);
        let (key, write_count) = &mut self.active_keys[index];
        *write_count += 1;
        self.last_value += 1;
        let key_and_value = (*key, self.last_value);
        if *write_count >= self.max_writes_per_key {
            self.active_keys[index] = (self.next_key, 0);
            self.next_key += 1;
        }
        key_and_value
    }
}

/// Generates the script of each client. `write_op` is the name of the write micro-operation.
pub(super) fn generate_txn_scripts(
    options: &Maelstrom,
    rng: &mut ChaCha8Rng,
    shape: &WorkloadShape,
    write_op: &str,
) -> Vec<Script> {
    let mut key_pool = KeyPool::new(options);
    generate_scripts(rng, shape, |rng| {
        let txn_length = rng.random_range(1..=options.max_txn_length.max(1));
        let micro_ops = (0..txn_length).map(|_| {
            if rng.random() {
                return json!(["r", key_pool.pick_read_key(rng), null]);
            }
            let (key, value) = key_pool.next_write(rng);
            json!([write_op, key, value])
        });
        Op::new("txn", micro_ops.collect::<Vec<Json>>())
    })
}

/// Returns reads of the oldest and the newest key that the scripts write.
pub(super) fn final_reads(scripts: &[Script]) -> Vec<Op> {
    let steps = scripts.iter().flatten().flat_map(|planned_op| &planned_op.op.args);
    let keys: BTreeSet<u64> = steps.filter(|step| step[0] != "r").filter_map(|step| step[1].as_u64()).collect();
    let outer_keys: BTreeSet<&u64> = keys.first().into_iter().chain(keys.last()).collect();
    outer_keys.into_iter().map(|key| Op::new("txn", [json!(["r", key, null])])).collect()
}

/// Returns whether a transaction is read-only.
pub(super) fn is_read_only(op: &Op) -> bool {
    op.args.iter().all(|step| step[0] == "r")
}
