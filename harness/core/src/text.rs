//! Formats text that both the core and the reports print.

/// Formats a count with a singular or plural noun, such as `1 fault` or `2 faults`.
pub fn count(n: impl TryInto<u64>, noun: &str) -> String {
    let n = n.try_into().unwrap_or(u64::MAX);
    format!("{n} {noun}{}", if n == 1 { "" } else { "s" })
}
