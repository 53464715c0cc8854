//! How fast runs are: the CPU that a run takes from seed to verdict, and what of it is turmoil's own.
//!
//! turmoil steps every host at every tick, whether it has work or not. What that alone costs is measured by a simulation of the
//! same hosts for as many ticks, in which nobody does anything.

use std::time::Duration;

use cpu_time::ProcessTime;

use crate::judge::{check_run, total_operations};
use crate::plan::Config;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::simulate;
use netsplit_campaign::SweepError;

/// What some runs of one configuration took, all together. The process must do nothing else meanwhile.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Speed {
    /// How many runs.
    pub runs: u32,
    /// CPU to draw their plans.
    pub drawing: Duration,
    /// CPU to simulate them.
    pub simulating: Duration,
    /// CPU to judge them.
    pub judging: Duration,
    /// CPU of simulations of the same hosts for as many ticks, in which nobody does anything; not a part of the sum.
    pub idle: Duration,
    /// Simulated time.
    pub simulated: Duration,
    /// Operations of clients.
    pub operations: u64,
    /// Messages that crossed the network.
    pub messages: u64,
}

/// Its name in version 0.1.0.
#[deprecated(since = "0.2.0", note = "renamed to `NotRun`")]
pub type NotMeasured = SweepError;

impl Speed {
    /// Measures the runs of the seeds from 0.
    pub fn measure(config: &Config, runs: u32, registry: &Registry) -> Result<Speed, SweepError> {
        let mut speed = Speed { runs, ..Speed::default() };
        for seed in 0..u64::from(runs) {
            let start = ProcessTime::now();
            let case = Case::generate(seed, config, registry)?;
            let planned_at = ProcessTime::now();
            let recording = simulate::run(&case)?;
            let simulated_at = ProcessTime::now();
            let results = check_run(&case, &recording);
            let checked_at = ProcessTime::now();
            simulate::idle(&case, recording.simulated);
            speed.idle += checked_at.elapsed();
            speed.drawing += planned_at.duration_since(start);
            speed.simulating += simulated_at.duration_since(planned_at);
            speed.judging += checked_at.duration_since(simulated_at);
            let overall = &results.stats.overall;
            speed.operations += total_operations(overall);
            speed.messages += results.messages;
            speed.simulated += results.simulated;
        }
        Ok(speed)
    }

    /// CPU from seed to verdict.
    pub fn cpu(&self) -> Duration {
        self.drawing + self.simulating + self.judging
    }

    /// CPU of one run, in seconds.
    pub fn cpu_seconds_per_run(&self) -> f64 {
        self.cpu().as_secs_f64() / f64::from(self.runs.max(1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_parts_of_a_run_are_measured() {
        let config = Config { time_limit: Duration::from_secs(5), ..Config::default() };
        let speed = Speed::measure(&config, 2, &Registry::builtin()).expect("embedded Redis needs nothing");
        assert!(speed.operations > 300 && speed.messages > 2 * speed.operations, "{speed:?}");
        assert!(speed.simulated >= Duration::from_secs(12), "two runs, each with its quiet period: {speed:?}");
        // Other tests run in this process: how much CPU it was says nothing here.
        assert!([speed.drawing, speed.simulating, speed.judging, speed.idle].iter().all(|part| !part.is_zero()));
    }
}
