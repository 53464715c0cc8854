//! Deterministic randomness for `getrandom`, `/dev/urandom` and similar sources. Each boot of a node gets its own
//! stream, derived from the run's seed.

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

/// Creates the RNG for one boot of `node`. `boot_index` is 0 for the first boot.
pub(crate) fn node_rng(seed: u64, node: usize, boot_index: u64) -> ChaCha8Rng {
    let mut seed_bytes = [0; 32];
    for (chunk, number) in seed_bytes.as_chunks_mut().0.iter_mut().zip([seed, node as u64, boot_index]) {
        *chunk = number.to_le_bytes();
    }
    ChaCha8Rng::from_seed(seed_bytes)
}

/// Generates `count` random bytes.
pub(crate) fn random_bytes(rng: &mut ChaCha8Rng, count: usize) -> Vec<u8> {
    let mut bytes = vec![0; count];
    rng.fill_bytes(&mut bytes);
    bytes
}

/// Generates a random version 4 UUID as a string.
pub(crate) fn random_uuid(rng: &mut ChaCha8Rng) -> String {
    let digits = format!("{:016x}{:016x}", rng.next_u64(), rng.next_u64());
    format!("{}-{}-4{}-8{}-{}", &digits[..8], &digits[8..12], &digits[13..16], &digits[17..20], &digits[20..])
}
