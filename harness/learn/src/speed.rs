//! Measures the CPU time of a run from seed to verdict, and how much of that time is turmoil's overhead.
//!
//! turmoil steps every host on every tick, even if the host has no work. That overhead is measured with an idle
//! simulation of the same hosts for the same number of ticks.

use std::time::Duration;

use cpu_time::ProcessTime;

use crate::judge::{check_run, total_operations};
use crate::plan::Config;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::simulate;
use netsplit_campaign::SweepError;

/// The total cost of several runs of one configuration. The process must do no other work during the measurement.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SpeedStats {
    /// The number of runs.
    pub runs: u32,
    /// The CPU time spent generating plans.
    pub drawing: Duration,
    /// The CPU time spent simulating.
    pub simulating: Duration,
    /// The CPU time spent checking histories.
    pub judging: Duration,
    /// The CPU time of idle simulations with the same hosts and number of ticks. Not included in
    /// [`Self::total_cpu_time`].
    pub idle: Duration,
    /// The total simulated time.
    pub simulated: Duration,
    /// The number of client operations.
    pub operations: u64,
    /// The number of messages sent over the network.
    pub messages: u64,
}

impl SpeedStats {
    /// Measures `run_count` runs, starting at seed 0.
    pub fn measure(config: &Config, run_count: u32, registry: &Registry) -> Result<SpeedStats, SweepError> {
        let mut speed = SpeedStats { runs: run_count, ..SpeedStats::default() };
        for seed in 0..u64::from(run_count) {
            let start = ProcessTime::now();
            let case = Case::generate(seed, config, registry)?;
            let planned_at = ProcessTime::now();
            let recording = simulate::run(&case)?;
            let simulated_at = ProcessTime::now();
            let results = check_run(&case, &recording);
            let checked_at = ProcessTime::now();
            simulate::run_idle(&case, recording.simulated);
            speed.idle += checked_at.elapsed();
            speed.drawing += planned_at.duration_since(start);
            speed.simulating += simulated_at.duration_since(planned_at);
            speed.judging += checked_at.duration_since(simulated_at);
            speed.operations += total_operations(&results.stats.overall);
            speed.messages += results.messages;
            speed.simulated += results.simulated;
        }
        Ok(speed)
    }

    /// Returns the total CPU time from seed to verdict.
    pub fn total_cpu_time(&self) -> Duration {
        self.drawing + self.simulating + self.judging
    }

    /// Returns the mean CPU time per run, in seconds.
    pub fn cpu_seconds_per_run(&self) -> f64 {
        self.total_cpu_time().as_secs_f64() / f64::from(self.runs.max(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_parts_of_a_run_are_measured() {
        let config = Config { time_limit: Duration::from_secs(5), ..Config::default() };
        let speed = SpeedStats::measure(&config, 2, &Registry::builtin()).expect("embedded Redis needs no setup");
        assert!(speed.operations > 300 && speed.messages > 2 * speed.operations, "{speed:?}");
        assert!(speed.simulated >= Duration::from_secs(12), "two runs, each with its quiet period: {speed:?}");
        // Other tests share this process, so check only that each CPU time is nonzero.
        assert!([speed.drawing, speed.simulating, speed.judging, speed.idle].iter().all(|part| !part.is_zero()));
    }
}
