//! Generates small random register histories, for comparing the checkers with a brute-force search.
//!
//! `NETSPLIT_RANDOM_HISTORIES` sets the number of histories per test. The default is 2,000 in the dev profile, and
//! 20,000 in an optimized profile.

use std::fmt::Write;

use crate::History;
use crate::history::notation::parse_history;

/// Returns the number of random histories that a test should check.
pub(crate) fn history_count() -> u64 {
    let default_count = if cfg!(debug_assertions) { 2_000 } else { 20_000 };
    std::env::var("NETSPLIT_RANDOM_HISTORIES").ok().and_then(|n| n.parse().ok()).unwrap_or(default_count)
}

/// The `SplitMix64` random number generator (Steele, Lea & Flood 2014).
pub(crate) struct SplitMix(pub(crate) u64);

impl SplitMix {
    /// Returns a random number in `0..bound`.
    pub(crate) fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (z ^ (z >> 31)) % bound
    }

    /// Returns a random index of a collection with `length` items.
    pub(crate) fn index(&mut self, length: usize) -> usize {
        usize::try_from(self.below(length as u64)).unwrap()
    }

    /// Drops, repeats or alters one of `items`, or swaps two of them. Does nothing if there are no items.
    pub(crate) fn damage<T: Clone>(&mut self, items: &mut Vec<T>, alter: impl FnOnce(&mut SplitMix, &mut T)) {
        if items.is_empty() {
            return;
        }
        let position = self.index(items.len());
        let other_position = self.index(items.len());
        match self.below(5) {
            0 => drop(items.remove(position)),
            1 => items.insert(other_position, items[position].clone()),
            2 => items.swap(position, other_position),
            _ => alter(self, &mut items[position]),
        }
    }
}

/// On average, one in this many reads returns a value that was never written.
pub(crate) const UNWRITTEN_ONE_IN: u64 = 40;

/// Generates a history with up to seven operations by up to three processes on up to two keys.
///
/// Every value is written once, sometimes by a `create`. Reads, compare-and-sets and refusals return nil or a written
/// value, so that valid and invalid histories are both common. A few return a value that was never written.
pub(crate) fn register_history(seed: u64) -> History {
    let mut rng = SplitMix(seed);
    let mut corruption_rng = SplitMix(!seed);
    let (process_count, key_count, op_count) = (1 + rng.below(3), 1 + rng.below(2), 1 + rng.below(7));
    let with_cas = rng.below(2) == 0;
    // Choose the type and key of every operation first, so that a read can return a value that is written later.
    let op_kinds_and_keys: Vec<(u64, u64)> =
        (0..op_count).map(|_| (rng.below(if with_cas { 9 } else { 5 }), rng.below(key_count))).collect();
    let mut lines = String::new();
    // A client usually switches to a new process number after an `info` completion, but sometimes keeps its number, as
    // in imported histories.
    let mut client_processes: Vec<u64> = (0..process_count).collect();
    for (op_index, (kind, key)) in op_kinds_and_keys.iter().enumerate() {
        let writes_to_key: Vec<usize> = (0..op_kinds_and_keys.len())
            .filter(|&other| op_kinds_and_keys[other].0 >= 2 && op_kinds_and_keys[other].1 == *key)
            .collect();
        let observed_value = match rng.below(writes_to_key.len() as u64 + 1) {
            0 => "nil".to_owned(),
            nth => format!("{}", writes_to_key[usize::try_from(nth - 1).unwrap()]),
        };
        let observed_value = if corruption_rng.below(UNWRITTEN_ONE_IN) == 0 { "99".to_owned() } else { observed_value };
        let client = usize::try_from(rng.below(process_count)).unwrap();
        let process = client_processes[client];
        let (op_name, argument, response) = match kind {
            0..2 => ("read", "nil".to_owned(), observed_value),
            2..5 => ("write", op_index.to_string(), op_index.to_string()),
            5 | 6 => ("cas", format!("[{observed_value} {op_index}]"), format!("[{observed_value} {op_index}]")),
            7 => ("cas", format!("[{} {op_index}]", rng.below(7)), format!("{{refused {observed_value}}}")),
            _ => ("create", op_index.to_string(), op_index.to_string()),
        };
        let is_info = rng.below(8) == 0;
        client_processes[client] += if is_info && rng.below(4) > 0 { process_count } else { 0 };
        let completion_type = if is_info { "info" } else { "ok" };
        writeln!(
            lines,
            "{process} invoke {op_name} k{key}={argument}\n{process} {completion_type} {op_name} k{key}={response}"
        )
        .unwrap();
    }
    parse_history(&lines)
}
