//! A figure with its 95% interval, as a requirement or a baseline needs it.
//!
//! Source: Korn and Graubard, "Confidence Intervals for Proportions with Small Expected Number of Positive Counts
//! Estimated from Survey Data" (1998), for the effective sample size.

use netsplit_campaign::statistics::wilson_interval_of_share;

use super::{Distribution, Ratio, fraction, student_t, to_f64, to_ms, to_u64};

/// With this many requests, the slowest one exceeds the 99th percentile with a probability of 95%.
pub(crate) const REQUESTS_FOR_MAXIMUM: usize = 300;

/// One more sample exceeds the worst of this many with a probability below 5%, whatever their distribution.
pub(crate) const SAMPLES_FOR_WORST_CASE: usize = 20;

/// The samples of a worst case that stays close to its limit. One more exceeds them with a probability below 1%.
pub(crate) const MAX_SAMPLES: usize = 100;

/// A figure and the bounds of its noise. An infinite time means “never”, and an infinite upper bound is unknown.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Estimate {
    pub(crate) value: f64,
    pub(crate) low: f64,
    pub(crate) high: f64,
    /// What the figure is known to reach. For a worst case, this is what one run showed, and otherwise it is `low`.
    pub(crate) at_least: f64,
    /// Whether the figure is the worst of too few samples to show the tail of their distribution.
    pub(crate) is_provisional: bool,
    /// Whether the figure describes a situation in which no request had an unwanted result. That meets every limit, because no
    /// number of runs could close the interval.
    pub(crate) is_flawless: bool,
}

impl Estimate {
    pub(crate) fn new(value: f64, low: f64, high: f64) -> Estimate {
        Estimate { value, low, high, at_least: low, is_provisional: false, is_flawless: false }
    }

    pub(crate) fn exact(value: f64) -> Estimate {
        Estimate::new(value, value, value)
    }

    /// Returns a time that had not ended when the measurement did.
    pub(crate) fn more_than(value: f64) -> Estimate {
        Estimate::new(f64::INFINITY, value, f64::INFINITY)
    }

    /// Allows for a true value that is up to `error` below the measured one.
    pub(crate) fn with_overestimate(self, error: f64) -> Estimate {
        Estimate { low: (self.low - error).max(0.0), at_least: (self.at_least - error).max(0.0), ..self }
    }

    /// Moves each bound twice as far from a finite value.
    pub(crate) fn with_double_margins(self) -> Estimate {
        if self.value.is_infinite() {
            return self;
        }
        let [low, high, at_least] = [self.low, self.high, self.at_least].map(|bound| 2.0 * bound - self.value);
        Estimate { low, high, at_least, ..self }
    }

    /// Estimates the larger of two figures.
    pub(crate) fn max(self, other: Estimate) -> Estimate {
        self.combine(other, f64::max)
    }

    /// Estimates the smaller of two figures.
    pub(crate) fn min(self, other: Estimate) -> Estimate {
        self.combine(other, f64::min)
    }

    pub(crate) fn combine(self, other: Estimate, pick: impl Fn(f64, f64) -> f64) -> Estimate {
        Estimate {
            value: pick(self.value, other.value),
            low: pick(self.low, other.low),
            high: pick(self.high, other.high),
            at_least: pick(self.at_least, other.at_least),
            is_provisional: self.is_provisional || other.is_provisional,
            is_flawless: self.is_flawless && other.is_flawless,
        }
    }

    /// Estimates a share. The more the runs differ, the fewer independent requests they are worth.
    pub(crate) fn share(runs: impl Iterator<Item = Ratio>) -> Option<Estimate> {
        let runs: Vec<Ratio> = runs.filter(|run| run.all > 0).collect();
        let total: Ratio = runs.iter().copied().sum();
        let (share, size) = (fraction(total)?, to_f64(total.all));
        let squares: f64 = runs.iter().map(|run| ((to_f64(run.hits) - share * to_f64(run.all)) / size).powi(2)).sum();
        let mut effective_size = size;
        if runs.len() > 1 && squares > 0.0 {
            let run_count = to_f64(runs.len() as u64);
            let variance = squares * run_count / (run_count - 1.0) * (student_t(runs.len() - 1) / 1.96).powi(2);
            effective_size = size.min(share * (1.0 - share) / variance);
        }
        let (low, high) = wilson_interval_of_share(share, to_u64(effective_size).max(1))?;
        Some(Estimate::new(share, low, high))
    }

    /// Estimates a percentile in milliseconds.
    pub(crate) fn percentile(latencies: &Distribution, percent: usize) -> Option<Estimate> {
        let [low, high] = latencies.interval(percent);
        let maximum = latencies.percentile(100).filter(|_| latencies.request_count() >= REQUESTS_FOR_MAXIMUM);
        let high = high.or(maximum).map_or(f64::INFINITY, to_ms);
        Some(Estimate::new(to_ms(latencies.percentile(percent)?), low.map_or(0.0, to_ms), high))
    }

    /// Estimates the mean of one value per run.
    pub(crate) fn mean(values: impl Iterator<Item = f64>) -> Option<Estimate> {
        let values: Vec<f64> = values.collect();
        let (mean, spread) = mean_and_spread(&values)?;
        let margin = spread / to_f64(values.len() as u64).sqrt();
        Some(Estimate::new(mean, (mean - margin).max(0.0), mean + margin))
    }

    /// Returns the worst case of the seeds. Its interval predicts the result of one more seed.
    pub(crate) fn worst_case(seeds: &[Estimate]) -> Option<Estimate> {
        let worst = seeds.iter().copied().reduce(Estimate::max)?;
        let best = seeds.iter().copied().reduce(Estimate::min)?;
        if worst.value.is_infinite() || worst.value <= 0.0 {
            return Some(Estimate { low: best.low, ..worst });
        }
        let values: Vec<f64> = seeds.iter().map(|seed| seed.value).collect();
        if seeds.len() >= SAMPLES_FOR_WORST_CASE {
            return Some(Estimate { low: best.low, high: worst.high + tail_margin(values), ..worst });
        }

        let (mean, spread) = mean_and_spread(&values)?;
        let margin = spread * (1.0 + 1.0 / to_f64(values.len() as u64)).sqrt();
        Some(Estimate {
            low: best.low.min(mean - margin).max(0.0),
            high: worst.high.max(mean + margin),
            is_provisional: true,
            ..worst
        })
    }
}

/// Returns how far the worst of [`MAX_SAMPLES`] samples is expected to exceed the worst of `values`, if the highest
/// quarter has an exponential distribution.
fn tail_margin(mut values: Vec<f64>) -> f64 {
    values.sort_by(|a, b| b.total_cmp(a));
    let (tail, rest) = values.split_at(values.len() / 4);
    let mean_excess = tail.iter().map(|value| value - rest[0]).sum::<f64>() / to_f64(tail.len() as u64);

    mean_excess * (to_f64(MAX_SAMPLES as u64) / to_f64(values.len() as u64)).ln().max(0.0)
}

/// Returns the mean, and the standard deviation multiplied by Student's t. One value has an infinite spread.
fn mean_and_spread(values: &[f64]) -> Option<(f64, f64)> {
    let degrees_of_freedom = values.len().checked_sub(1)?;
    let mean = values.iter().sum::<f64>() / to_f64(values.len() as u64);
    if degrees_of_freedom == 0 {
        return Some((mean, f64::INFINITY));
    }
    let variance = values.iter().map(|value| (value - mean).powi(2)).sum::<f64>() / to_f64(degrees_of_freedom as u64);
    Some((mean, student_t(degrees_of_freedom) * variance.sqrt()))
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    #[test]
    fn the_interval_of_a_share_covers_the_truth_when_runs_differ() {
        let mut rng = ChaCha8Rng::seed_from_u64(0);
        let covering = (0..500).filter(|_| {
            let runs = (0..8).map(|_| {
                let probability = rng.random_range(0.0..0.2);
                (0..200).map(|_| rng.random_bool(probability)).collect()
            });
            Estimate::share(runs).is_some_and(|estimate| (estimate.low..=estimate.high).contains(&0.1))
        });
        assert!((465..500).contains(&covering.count()));
    }

    #[test]
    fn the_interval_of_a_worst_case_covers_the_next_seed() {
        let mut rng = ChaCha8Rng::seed_from_u64(0);
        let covering = (0..1000).filter(|_| {
            let seeds = [(); 3].map(|()| Estimate::exact(rng.random_range(900.0..1800.0)));
            Estimate::worst_case(&seeds).unwrap().high >= rng.random_range(900.0..1800.0)
        });
        assert!(covering.count() >= 950);
        assert!(Estimate::worst_case(&[Estimate::exact(900.0)]).unwrap().high.is_infinite());
    }
}
