//! Resource limits for `netsplit check`. The default memory limit depends on the memory available on this machine.

use std::fs;
use std::sync::OnceLock;
use std::time::Duration;

use clap::builder::RangedU64ValueParser;
use netsplit_checker::formats;

/// Limits on reading and checking a history. Exceeding a limit is reported by name, and never produces a valid verdict.
#[derive(clap::Args, Clone, Copy, Debug)]
#[group(skip)]
#[command(next_help_heading = "Limits")]
pub(super) struct Arguments {
    /// Maximum memory for the parsed history, such as `8G` [default: half of the available memory or a third of the
    /// `ulimit -v` limit, whichever is smaller]
    #[arg(long = "max-memory", value_name = "BYTES", value_parser = parse_bytes)]
    memory: Option<u64>,
    /// Maximum time to search for a valid order of operations. If the search times out, the verdict is inconclusive
    #[arg(long = "max-time", value_name = "TIME", default_value = "1m", value_parser = netsplit_core::real_duration::parse)]
    time: Duration,
    /// Maximum size of a single line or operation in the history file
    #[arg(long = "max-line", value_name = "BYTES", default_value = "256M", value_parser = parse_bytes)]
    line: u64,
    /// Maximum nesting depth of a value in the history file
    #[arg(long = "max-depth", value_name = "LEVELS", default_value_t = 128, value_parser = RangedU64ValueParser::<usize>::new().range(..=MAX_DEPTH))]
    depth: usize,
    /// Maximum ratio of uncompressed to compressed size for a gzip file
    #[arg(long = "max-ratio", value_name = "RATIO", default_value_t = formats::Limits::default().compression_ratio)]
    ratio: u64,
}

/// The upper limit of `--max-depth`. Values are parsed recursively, so deeper nesting could overflow the stack.
const MAX_DEPTH: u64 = 1000;

static CONFIGURED_LIMITS: OnceLock<Arguments> = OnceLock::new();

/// The memory limit to use if the available memory cannot be determined.
const DEFAULT_MEMORY_BYTES: u64 = 8 << 30;

impl Arguments {
    /// Applies these limits to all later reads in this process, and returns the limits for the linearizability search.
    pub(super) fn install(self) -> netsplit_checker::Limits {
        let _ = CONFIGURED_LIMITS.set(self);
        let defaults = netsplit_checker::Limits::default();
        let max_search_bytes =
            remaining_address_space().map_or(defaults.bytes, |remaining_bytes| defaults.bytes.min(remaining_bytes / 4));
        netsplit_checker::Limits { time: self.time, bytes: max_search_bytes, ..defaults }
    }

    fn read_limits(self) -> formats::Limits {
        formats::Limits {
            record_bytes: usize::try_from(self.line).unwrap_or(usize::MAX),
            depth: self.depth,
            memory_bytes: self.memory.unwrap_or_else(default_memory_limit),
            compression_ratio: self.ratio,
            ..formats::Limits::default()
        }
    }
}

/// Returns the limits for the next read. The default memory limit depends on the memory that is available now.
pub(super) fn for_reading() -> formats::Limits {
    CONFIGURED_LIMITS.get().map_or_default(|arguments| arguments.read_limits())
}

/// Returns the default memory limit for a parsed history, in bytes. The rest of the available memory is left for the
/// checkers.
fn default_memory_limit() -> u64 {
    let available_bytes =
        fs::read_to_string("/proc/meminfo").ok().and_then(|text| parse_proc_bytes(&text, "MemAvailable:"));
    let bounds = [available_bytes.map(|bytes| bytes / 2), remaining_address_space().map(|bytes| bytes / 3)];
    bounds.into_iter().flatten().min().unwrap_or(DEFAULT_MEMORY_BYTES)
}

/// Returns the remaining address space under `ulimit -v` in bytes, or `None` if it is unlimited or unknown.
fn remaining_address_space() -> Option<u64> {
    let limits = fs::read_to_string("/proc/self/limits").ok()?;
    let limit = limits.lines().find_map(|line| line.strip_prefix("Max address space"))?;
    let max_bytes: u64 = limit.split_ascii_whitespace().next()?.parse().ok()?;
    let used_bytes = parse_proc_bytes(&fs::read_to_string("/proc/self/status").ok()?, "VmSize:")?;
    Some(max_bytes.saturating_sub(used_bytes))
}

/// Finds a `/proc` line such as `name: 12 kB` and returns its value in bytes.
fn parse_proc_bytes(text: &str, name: &str) -> Option<u64> {
    let line = text.lines().find_map(|line| line.strip_prefix(name))?;
    line.trim().trim_end_matches(" kB").parse::<u64>().ok().map(|kibibytes| kibibytes << 10)
}

/// Parses a size in bytes with an optional K, M, G or T suffix.
fn parse_bytes(text: &str) -> Result<u64, String> {
    let number = text.trim_end_matches(|unit: char| unit.is_ascii_alphabetic());
    let shift = match text[number.len()..].to_ascii_uppercase().trim_end_matches('B').trim_end_matches('I') {
        "" => Some(0),
        "K" => Some(10),
        "M" => Some(20),
        "G" => Some(30),
        "T" => Some(40),
        _ => None,
    };
    let size_bytes = number.parse::<u64>().ok().zip(shift).and_then(|(number, shift)| number.checked_mul(1 << shift));
    size_bytes.ok_or_else(|| "expected a size in bytes, such as `500M` or `8G`".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_sizes_with_unit_suffixes() {
        for (text, expected) in
            [("12", 12), ("64k", 64 << 10), ("500M", 500 << 20), ("8GiB", 8 << 30), ("1TB", 1 << 40)]
        {
            assert_eq!(parse_bytes(text), Ok(expected));
        }
        for invalid_input in ["", "G", "8X", "1.5G", "-1", "99999999999T"] {
            assert!(parse_bytes(invalid_input).is_err(), "{invalid_input}");
        }
    }

    #[test]
    fn converts_proc_kibibytes_to_bytes() {
        assert_eq!(parse_proc_bytes("A:  1 kB\nMemAvailable:    2048 kB\n", "MemAvailable:"), Some(2 << 20));
        assert_eq!(parse_proc_bytes("", "MemAvailable:"), None);
    }
}
