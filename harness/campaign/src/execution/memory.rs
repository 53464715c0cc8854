//! Measures the memory usage of a child process, using each platform's own mechanism instead of a library.

use std::process::Child;

/// Returns the resident memory of a process in bytes, or `None` if it is unavailable.
#[cfg(target_os = "linux")]
pub(crate) fn resident_bytes(child: &Child) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    let kib: u64 = line.trim().trim_end_matches("kB").trim_end().parse().ok()?;
    Some(kib * 1024)
}

/// Returns the resident memory of a process in bytes, or `None` if it is unavailable.
#[cfg(all(unix, not(target_os = "linux")))]
pub(crate) fn resident_bytes(child: &Child) -> Option<u64> {
    let output = std::process::Command::new("ps").args(["-o", "rss=", "-p", &child.id().to_string()]).output().ok()?;
    let kib: u64 = String::from_utf8_lossy(&output.stdout).trim().parse().ok()?;
    Some(kib * 1024)
}

/// Returns the resident memory of a process in bytes, or `None` if it is unavailable.
#[cfg(windows)]
pub(crate) fn resident_bytes(child: &Child) -> Option<u64> {
    let filter = format!("PID eq {}", child.id());
    let output = std::process::Command::new("tasklist").args(["/NH", "/FO", "CSV", "/FI", &filter]).output().ok()?;
    // The output looks like `"netsplit.exe","1234","Console","1","12,345 K"`. Keep only the digits of the last field,
    // because digit grouping depends on the locale.
    let line = String::from_utf8_lossy(&output.stdout).into_owned();
    let field = line.trim().rsplit("\",\"").next()?;
    let kib: u64 = field.chars().filter(char::is_ascii_digit).collect::<String>().parse().ok()?;
    Some(kib * 1024)
}

/// The interval between memory measurements. It is longer outside Linux, where each measurement spawns a process.
pub(crate) const POLL_INTERVAL_MS: u64 = if cfg!(target_os = "linux") { 20 } else { 500 };
