//! Estimates with 95% confidence intervals. The requests of one run share their links and faults, so the run is the
//! unit of sampling.
//!
//! Sources: Wilson, "Probable Inference, the Law of Succession, and Statistical Inference" (1927), and Woodruff,
//! "Confidence Intervals for Medians and Other Position Measures" (1952).

mod estimate;
mod ratio;

use std::time::Duration;

use netsplit_campaign::statistics::wilson_interval_of_share;

pub(crate) use estimate::{Estimate, MAX_SAMPLES, REQUESTS_FOR_MAXIMUM, SAMPLES_FOR_WORST_CASE};
pub use ratio::Ratio;

/// Explains the confidence intervals to a reader.
pub const DEFINITION: &str = "The requests of one run are not independent, so the intervals treat each run as one \
    sample. A share has a Wilson interval with one trial per run, which is conservative: it allows for rare runs \
    in which every request is affected. A percentile has a Woodruff \
    interval, which is based on the variation between runs.";

/// Returns `hits / all` as a fraction, or `None` if `all` is zero.
pub fn fraction(Ratio { hits, all }: Ratio) -> Option<f64> {
    (all > 0).then(|| to_f64(hits) / to_f64(all))
}

/// Converts a count, which is exact below 2^53.
#[expect(clippy::cast_precision_loss, reason = "counts are far below 2^52")]
pub fn to_f64(count: u64) -> f64 {
    count as f64
}

/// Rounds to the nearest count.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the conversion saturates")]
pub fn to_u64(number: f64) -> u64 {
    number.round() as u64
}

/// Converts a duration to fractional milliseconds. [`Duration::MAX`] stands for “never”.
pub fn to_ms(time: Duration) -> f64 {
    if time == Duration::MAX { f64::INFINITY } else { time.as_secs_f64() * 1000.0 }
}

/// A ratio that is summed over runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Share {
    /// The counts of all runs.
    pub total: Ratio,
    /// The number of runs that contributed an item.
    pub runs: u64,
}

impl Share {
    pub(crate) fn from_runs(runs: impl Iterator<Item = Ratio>) -> Share {
        let mut share = Share::default();
        for run in runs.filter(|run| run.all > 0) {
            share.total.add(run);
            share.runs += 1;
        }
        share
    }

    /// Returns the Wilson interval with one trial per run. It is conservative: it holds even if all requests of a run
    /// have the same outcome, and it does not collapse when the runs agree.
    pub fn interval(self) -> Option<(f64, f64)> {
        wilson_interval_of_share(fraction(self.total)?, self.runs)
    }
}

/// Returns a percentile of `sorted` by the nearest-rank method.
pub fn percentile(sorted: &[Duration], percent: usize) -> Option<Duration> {
    let rank = (sorted.len() * percent).div_ceil(100);
    sorted.get(rank.checked_sub(1)?).copied()
}

/// The latencies of one kind of request.
#[derive(Clone, Debug, Default)]
pub struct Distribution {
    by_run: Vec<Vec<Duration>>,
    sorted: Vec<Duration>,
}

impl Distribution {
    pub(crate) fn from_runs(runs: impl Iterator<Item = Vec<Duration>>) -> Distribution {
        let by_run: Vec<Vec<Duration>> = runs.filter(|run| !run.is_empty()).collect();
        let mut sorted = by_run.concat();
        sorted.sort_unstable();
        Distribution { by_run, sorted }
    }

    /// Returns the number of requests in all runs.
    pub fn request_count(&self) -> usize {
        self.sorted.len()
    }

    pub(crate) fn run_count(&self) -> usize {
        self.by_run.len()
    }

    /// Returns a percentile by the nearest-rank method, or `None` without requests.
    pub fn percentile(&self, percent: usize) -> Option<Duration> {
        percentile(&self.sorted, percent)
    }

    /// Returns the lower and the upper bound of Woodruff's interval for a percentile. A bound is `None` if the sample is
    /// too small to provide it.
    pub(crate) fn interval(&self, percent: usize) -> [Option<Duration>; 2] {
        let Some(estimate) = self.percentile(percent).filter(|_| self.run_count() > 1) else { return [None; 2] };
        let count_below = |latencies: &[Duration]| latencies.iter().map(|time| *time <= estimate).collect::<Ratio>();
        let total = count_below(&self.sorted);
        let request_count = to_f64(total.all);
        let run_count = to_f64(self.run_count() as u64);
        let residual =
            |run: Ratio| (to_f64(run.hits) - to_f64(total.hits) * to_f64(run.all) / request_count) / request_count;
        let squares: f64 = self.by_run.iter().map(|run| residual(count_below(run))).map(|error| error * error).sum();
        let share = to_f64(percent as u64) / 100.0;
        // Runs that happen to agree are not more informative than independent requests.
        let variance = (squares * run_count / (run_count - 1.0)).max(share * (1.0 - share) / request_count);
        let margin = student_t(self.run_count() - 1) * variance.sqrt();
        [share - margin, share + margin].map(|bound| {
            let mut ranked = (1..).zip(&self.sorted);
            ranked.find(|(rank, _)| bound > 0.0 && to_f64(*rank) >= bound * request_count).map(|(_, time)| *time)
        })
    }
}

/// Returns the 97.5% quantile of Student's t-distribution, within 0.2%.
pub(crate) fn student_t(degrees_of_freedom: usize) -> f64 {
    const FIRST_QUANTILES: [f64; 8] = [12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306];
    let inverse = 1.0 / to_f64(degrees_of_freedom as u64);
    // Abramowitz and Stegun, formula 26.7.5.
    let expansion = 1.96 + inverse * (2.372 + inverse * (2.823 + inverse * 2.556));
    FIRST_QUANTILES.get(degrees_of_freedom - 1).copied().unwrap_or(expansion)
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    #[test]
    fn the_interval_of_a_share_covers_the_truth_when_whole_runs_fail() {
        let mut rng = ChaCha8Rng::seed_from_u64(0);
        let covered = (0..1000).filter(|_| {
            let runs = (0..20).map(|_| Ratio { hits: if rng.random_bool(0.2) { 500 } else { 0 }, all: 500 });
            let (low, high) = Share::from_runs(runs).interval().unwrap();
            (low..=high).contains(&0.2)
        });
        assert!((930..990).contains(&covered.count()));
    }

    #[test]
    fn the_interval_of_a_median_covers_the_truth_when_each_run_has_its_own_links() {
        let mut rng = ChaCha8Rng::seed_from_u64(0);
        let true_median = Duration::from_millis(25);
        let covered = (0..1000).filter(|_| {
            let runs = (0..8).map(|_| {
                let link_us = rng.random_range(0..30_000);
                (0..40).map(|_| Duration::from_micros(link_us + rng.random_range(0..20_000))).collect()
            });
            let [low, high] = Distribution::from_runs(runs).interval(50);
            low.is_none_or(|low| low <= true_median) && high.is_none_or(|high| true_median <= high)
        });
        assert!((930..995).contains(&covered.count()));
    }

    #[test]
    fn a_small_sample_does_not_bound_the_tail() {
        let runs = |count| (0..count).map(|_| (1..=20).map(Duration::from_millis).collect());
        assert_eq!(Distribution::from_runs(runs(1)).interval(50), [None, None]);
        assert!(matches!(Distribution::from_runs(runs(4)).interval(99), [Some(_), None]));
        assert!(matches!(Distribution::from_runs(runs(100)).interval(99), [Some(_), Some(_)]));
    }
}
