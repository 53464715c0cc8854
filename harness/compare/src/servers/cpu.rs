//! The CPU time of this process and of all that it started and that has ended, which a run's programs have when it is over.

use std::fs;
use std::time::Duration;

/// Linux counts in hundredths of a second wherever it shows times to programs.
const TICK: Duration = Duration::from_millis(10);

/// A moment, by the CPU time that was taken up to it.
#[derive(Clone, Copy)]
pub(super) struct CpuInstant(Duration);

impl CpuInstant {
    pub(super) fn now() -> CpuInstant {
        CpuInstant(
            fs::read_to_string("/proc/self/stat").ok().and_then(|stat| parse_cpu_time(&stat)).unwrap_or_default(),
        )
    }

    /// What was taken since then.
    pub(super) fn elapsed(self) -> Duration {
        CpuInstant::now().0.saturating_sub(self.0)
    }
}

/// The fields 14 to 17 of `proc(5)`. The second one is the program's name, which may have spaces.
fn parse_cpu_time(stat: &str) -> Option<Duration> {
    let (_, after_name) = stat.rsplit_once(')')?;
    let times = after_name.split_whitespace().skip(11).take(4);
    let ticks: u32 = times.map(|ticks| ticks.parse::<u32>().ok()).sum::<Option<u32>>()?;
    Some(TICK * ticks)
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
