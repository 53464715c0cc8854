//! Varies the client load by seed, in the same way as the faults. Whether a bug appears depends on how new the keys are
//! and on how many clients contend for a key.
//!
//! Source: Groce et al., "Swarm Testing", ISSTA 2012.

use std::fmt;

use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

/// Describes how operations are distributed over keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct KeyDistribution {
    /// The number of keys in use at a time.
    pub in_use: usize,
    /// The number of operations or transactions after which the active keys are replaced.
    pub lifetime: usize,
    /// The percentage of accesses that go directly to the first active key. The remaining accesses are spread over all
    /// active keys.
    pub hot_percent: u32,
    /// The maximum number of steps in a transaction, or 1 for workloads without transactions.
    pub steps: u32,
}

impl KeyDistribution {
    /// The default distribution for single operations.
    pub const DEFAULT_FOR_OPERATIONS: KeyDistribution = KeyDistribution::rotating(3, 40);

    /// The default distribution for transactions. It has few enough keys for transactions to conflict, and replaces
    /// them before any list grows long.
    pub const DEFAULT_FOR_TRANSACTIONS: KeyDistribution =
        KeyDistribution { in_use: 5, lifetime: 80, hot_percent: 0, steps: 4 };

    /// Creates a rotating set of keys for single operations. Only `in_use` keys are active at a time, so that clients
    /// contend for them. They are replaced after `ops_per_key` operations each on average, to keep each history short.
    pub(crate) const fn rotating(in_use: usize, ops_per_key: usize) -> KeyDistribution {
        KeyDistribution { in_use, lifetime: in_use * ops_per_key, hot_percent: 0, steps: 1 }
    }

    /// Returns a random distribution for the same kind of workload (single operations or transactions).
    #[must_use]
    pub fn randomized(self, rng: &mut ChaCha8Rng) -> KeyDistribution {
        let hot_percent = choose_from(rng, &[0, 0, 25, 50]);
        if self.steps == 1 {
            let rotation = KeyDistribution::rotating(choose_from(rng, &[1, 3, 3, 6]), choose_from(rng, &[10, 20, 40]));
            return KeyDistribution { hot_percent, ..rotation };
        }
        KeyDistribution {
            in_use: choose_from(rng, &[3, 5, 8]),
            lifetime: choose_from(rng, &[6, 12, 12, 80]),
            hot_percent,
            steps: choose_from(rng, &[2, 4, 6, 8]),
        }
    }

    /// Returns a uniform distribution over `active_keys` keys that are never replaced.
    #[must_use]
    pub fn with_fixed_keys(self, active_keys: usize) -> KeyDistribution {
        KeyDistribution { in_use: active_keys, lifetime: usize::MAX, hot_percent: 0, ..self }
    }

    /// Chooses the index of the next key, given the number of operations generated so far.
    pub(crate) fn next_key(&self, rng: &mut ChaCha8Rng, op_count: usize) -> usize {
        let is_hot = self.hot_percent > 0 && rng.random_ratio(self.hot_percent, 100);
        self.retired_key_count(op_count) + if is_hot { 0 } else { rng.random_range(0..self.in_use) }
    }

    /// Returns the number of keys that have been retired after `op_count` operations.
    pub(crate) fn retired_key_count(&self, op_count: usize) -> usize {
        op_count / self.lifetime * self.in_use
    }
}

/// Formats the distribution, for example as `3 new keys every 120 operations, 66 % on one key`.
impl fmt::Display for KeyDistribution {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let KeyDistribution { in_use, lifetime, hot_percent, steps } = *self;
        match in_use {
            1 if lifetime == usize::MAX => f.write_str("one key for all ")?,
            _ if lifetime == usize::MAX => write!(f, "{in_use} keys for all ")?,
            1 => write!(f, "a new key every {lifetime} ")?,
            _ => write!(f, "{in_use} new keys every {lifetime} ")?,
        }
        match steps {
            1 => f.write_str("operations")?,
            _ => write!(f, "transactions of up to {steps} steps")?,
        }
        let hot_percentage = hot_percent as usize;
        if hot_percentage > 0 && in_use > 1 {
            write!(f, ", {} % on one key", hot_percentage + (100 - hot_percentage) / in_use)?;
        }
        Ok(())
    }
}

/// Chooses a random client count and a total rate in operations per second. The rate is between one seventh of the
/// default rate and twice the default rate.
pub fn random_clients_and_rate(rng: &mut ChaCha8Rng, default_rate: u32) -> (usize, u32) {
    let (client_count, rate_in_sevenths) =
        choose_from(rng, &[(2, 1), (3, 2), (5, 2), (5, 4), (10, 4), (10, 7), (20, 7), (20, 14)]);
    (client_count, default_rate.saturating_mul(rate_in_sevenths).div_ceil(7))
}

fn choose_from<T: Copy>(rng: &mut ChaCha8Rng, choices: &[T]) -> T {
    *choices.choose(rng).expect("the list of choices is not empty")
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;

    #[test]
    fn key_usage_matches_the_description() {
        let (distribution, rng) =
            (KeyDistribution { in_use: 5, lifetime: 12, hot_percent: 50, steps: 6 }, &mut ChaCha8Rng::seed_from_u64(1));
        assert_eq!(distribution.to_string(), "5 new keys every 12 transactions of up to 6 steps, 60 % on one key");
        let key_indices: Vec<usize> = (0..6000).map(|op_count| distribution.next_key(rng, op_count)).collect();
        assert!(
            key_indices
                .chunks(12)
                .enumerate()
                .all(|(round, round_keys)| round_keys.iter().all(|key_index| key_index / 5 == round))
        );
        let hot_key_count = key_indices.iter().filter(|key_index| *key_index % 5 == 0).count();
        assert!((3450..3750).contains(&hot_key_count), "{hot_key_count}");
        assert_eq!(distribution.with_fixed_keys(2).to_string(), "2 keys for all transactions of up to 6 steps");
        assert_eq!((0..6000).map(|op_count| distribution.with_fixed_keys(2).next_key(rng, op_count)).max(), Some(1));
    }
}
