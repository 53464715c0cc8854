//! Measures the CPU time of this process and of its terminated children. The programs of a run have all terminated when
//! the run ends.

use std::fs;
use std::time::Duration;

/// The unit of the CPU times that Linux reports to user space, which is always 1/100 of a second.
const CLOCK_TICK: Duration = Duration::from_millis(10);

/// Returns the CPU time used so far.
pub(super) fn used_time() -> Duration {
    fs::read_to_string("/proc/self/stat").ok().and_then(|stat| parse_cpu_time(&stat)).unwrap_or_default()
}

/// Sums fields 14 to 17 of `/proc/self/stat` (see `proc(5)`). Parsing starts after field 2, the program name, which may
/// contain spaces.
fn parse_cpu_time(stat: &str) -> Option<Duration> {
    let (_, after_name) = stat.rsplit_once(')')?;
    let tick_fields = after_name.split_whitespace().skip(11).take(4);
    let ticks: u32 = tick_fields.map(|ticks| ticks.parse::<u32>().ok()).sum::<Option<u32>>()?;
    Some(CLOCK_TICK * ticks)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn includes_cpu_time_of_children() {
        let stat = "42 (a b) c) S 1 1 1 0 -1 4194560 100 200 0 0 150 50 300 100 20 0 1 0 999 0 0";
        assert_eq!(parse_cpu_time(stat), Some(Duration::from_secs(6)));
        assert_eq!(parse_cpu_time("nothing"), None);
    }
}
