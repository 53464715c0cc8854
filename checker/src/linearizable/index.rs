//! Compact indices. The linearizability search engines store positions in 32 bits to save memory.

/// Converts a position or a count to `u32`. Panics if the value does not fit.
pub(crate) fn to_u32(n: usize) -> u32 {
    u32::try_from(n).expect("a history in memory has fewer than 2^32 events")
}
