//! A fast hasher without a random seed, for hash tables whose iteration order is never observed.

use std::hash::{BuildHasherDefault, Hash, Hasher};

/// A multiply-and-rotate hasher that processes 64 bits at a time. It does not resist deliberate collisions, but the
/// search's time limit bounds their cost.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct WordHasher(u64);

/// Builds [`WordHasher`]s.
pub(crate) type BuildWordHasher = BuildHasherDefault<WordHasher>;

/// A hash map that uses [`WordHasher`].
pub(crate) type HashMap<K, V> = hashbrown::HashMap<K, V, BuildWordHasher>;

/// A hash set that uses [`WordHasher`].
pub(crate) type HashSet<T> = hashbrown::HashSet<T, BuildWordHasher>;

const MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;

impl Hasher for WordHasher {
    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks();
        for word in words {
            self.write_u64(u64::from_le_bytes(*word));
        }
        if !rest.is_empty() {
            // For a short name, this is faster than a call of `memcpy`.
            self.write_u64(rest.iter().rev().fold(0, |word, &byte| word << 8 | u64::from(byte)));
        }
    }

    fn write_u8(&mut self, n: u8) {
        self.write_u64(n.into());
    }

    fn write_u32(&mut self, n: u32) {
        self.write_u64(n.into());
    }

    fn write_u64(&mut self, n: u64) {
        self.0 = (self.0.rotate_left(23) ^ n).wrapping_mul(MULTIPLIER);
    }

    fn write_usize(&mut self, n: usize) {
        self.write_u64(n as u64);
    }

    fn write_i64(&mut self, n: i64) {
        self.write_u64(n.cast_unsigned());
    }

    fn write_isize(&mut self, n: isize) {
        self.write_u64(n.cast_unsigned() as u64);
    }

    fn finish(&self) -> u64 {
        // The hash table takes its tag from the high bits and its bucket from the low bits, so both must be well mixed.
        self.0 ^ (self.0 >> 32)
    }
}

/// Hashes `value` with a [`WordHasher`].
pub(crate) fn hash_of(value: &(impl Hash + ?Sized)) -> u64 {
    let mut hasher = WordHasher::default();
    value.hash(&mut hasher);
    hasher.finish()
}
