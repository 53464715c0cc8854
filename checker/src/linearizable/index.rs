//! Compact indices. The engines store positions in 32 bits to save memory.

/// Converts a position or a count to 32 bits.
pub(crate) fn to_u32(n: usize) -> u32 {
    u32::try_from(n).expect("a history in memory has fewer than 2^32 events")
}
