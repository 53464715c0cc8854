//! Measures how the probability of a stale read falls with the time since a write, and whether clients see their own
//! writes.
//!
//! Sources: Bailis et al., "Probabilistically Bounded Staleness for Practical Partial Quorums" (2012), for t-visibility,
//! and Ayer et al., "An Empirical Distribution Function for Sampling with Incomplete Information" (1955), for the fit.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_campaign::statistics::wilson_interval;
use netsplit_checker::Operation;

use super::{group_by_key, is_acknowledged, is_write};
use crate::statistics::{Estimate, Ratio, fraction, to_f64, to_ms};

/// The share of stale reads below which reads count as fresh.
const STALE_LIMIT: f64 = 0.01;

/// Fewer fresh reads at the end of a curve can be chance.
const MIN_FRESH_READS: u64 = 50;

/// A successful read that began after a write of its key was acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AgedRead {
    /// The time from the latest such acknowledgment to the start of the read.
    pub(crate) age: Duration,
    /// Whether the read returned neither that write nor a later one.
    pub(crate) is_stale: bool,
}

/// Returns the reads that began before `final_reads_from`. The writes to a key must not overlap.
pub(crate) fn aged_reads(operations: &[Operation<'_>], final_reads_from: Duration) -> Vec<AgedRead> {
    let mut aged_reads = Vec::new();
    for operations in group_by_key(operations) {
        let writes: Vec<&Operation<'_>> = operations.iter().filter(|operation| is_write(operation)).collect();
        for read in operations.iter().filter(|read| read.f() == "read" && read.invocation().time < final_reads_from) {
            let Some(value) = read.response() else { continue };
            let precedes =
                |write: &&Operation<'_>| is_acknowledged(write) && write.completed_at() < Some(read.invoked_at());
            let Some(latest) = writes.iter().rposition(precedes) else { continue };
            let acknowledged_at = writes[latest].completion().map_or_default(|completion| completion.time);
            aged_reads.push(AgedRead {
                age: read.invocation().time.saturating_sub(acknowledged_at),
                is_stale: writes[latest..].iter().all(|write| write.argument() != value),
            });
        }
    }
    aged_reads
}

/// Counts the reads that follow their own process's write of the same key, and those for which `is_stale(write, read)`.
pub(crate) fn missed_own_writes(
    operations: &[Operation<'_>],
    is_stale: impl Fn(&Operation<'_>, &Operation<'_>) -> bool,
) -> Ratio {
    let mut previous_by_process = BTreeMap::new();
    let mut missed = Ratio::default();
    for operation in operations {
        let Some(previous) = previous_by_process.insert(operation.process(), operation) else { continue };
        let follows_own_write = is_write(previous) && is_acknowledged(previous) && previous.key() == operation.key();
        if follows_own_write && operation.f() == "read" && operation.is_ok() {
            // A read that returns its own write can still miss a rival's.
            missed.record(operation.response() != Some(previous.argument()) && is_stale(previous, operation));
        }
    }
    missed
}

/// The stale reads among all reads of each age.
#[derive(Clone, Debug, Default)]
pub(crate) struct Curve(Vec<(Duration, Ratio)>);

impl FromIterator<AgedRead> for Curve {
    fn from_iter<I: IntoIterator<Item = AgedRead>>(reads: I) -> Curve {
        let mut by_age: BTreeMap<Duration, Ratio> = BTreeMap::new();
        reads.into_iter().for_each(|read| by_age.entry(read.age).or_default().record(read.is_stale));
        Curve(by_age.into_iter().collect())
    }
}

impl Curve {
    pub(crate) fn total(&self) -> Ratio {
        self.0.iter().map(|(_, reads)| *reads).sum()
    }

    /// Returns the width of at most about `count` bins that cover the stale reads, and the reads in each.
    pub(crate) fn bins(&self, count: u32) -> (Duration, Vec<Ratio>) {
        let oldest =
            |is_counted: fn(Ratio) -> bool| self.0.iter().rfind(|(_, reads)| is_counted(*reads)).map(|(age, _)| *age);
        let end = oldest(|reads| reads.hits > 0).map(|age| age * 5 / 4).or(oldest(|_| true)).unwrap_or_default();
        let mut widths_ms = (0..7).flat_map(|exponent| [1, 2, 5].map(|digit| digit * 10_u64.pow(exponent)));
        let width = widths_ms.find_map(|ms| Some(Duration::from_millis(ms)).filter(|width| *width * count > end));
        let width = width.unwrap_or(end);
        let reads_in = |bin: u32| {
            self.0
                .iter()
                .filter(|(age, _)| (width * bin..width * (bin + 1)).contains(age))
                .map(|(_, reads)| *reads)
                .sum()
        };
        (width, (0..count).take_while(|bin| width * *bin <= end).map(reads_in).collect())
    }

    /// Estimates the age from which 99% of the reads are fresh, assuming that reads only get fresher with time.
    pub(crate) fn fresh_after(&self) -> Option<Estimate> {
        let (oldest, _) = self.0.last()?;
        let first_fresh = self.fit().into_iter().find(|(_, reads)| fraction(*reads) <= Some(STALE_LIMIT));
        let (early, late) = self.0.split_at(first_fresh.map_or(self.0.len(), |(start, _)| start));
        // The share at an age is at most the mean share of younger reads, and at least that of older reads.
        let high = find_pooled(late.iter(), |reads| {
            wilson_interval(reads.hits, reads.all).is_some_and(|(_, high)| high <= STALE_LIMIT)
        });
        let low = find_pooled(early.iter().rev(), is_clearly_stale).unwrap_or_default();
        let (low, high) = (to_ms(low.min(*oldest)), high.map_or(f64::INFINITY, to_ms));
        Some(if early.is_empty() {
            Estimate::new(0.0, low, high)
        } else if late.iter().map(|(_, reads)| reads.all).sum::<u64>() < MIN_FRESH_READS {
            Estimate::more_than(low)
        } else {
            Estimate::new(to_ms(late[0].0), low, high)
        })
    }

    /// Returns the steps of a falling curve that fits the reads: the age at which each begins, and its stale share.
    pub(crate) fn fitted_steps(&self) -> Vec<(Duration, f64)> {
        let to_step = |(start, reads): (usize, Ratio)| Some((self.0[start].0, fraction(reads)?));
        self.fit().into_iter().filter_map(to_step).collect()
    }

    /// Fits a falling curve by pooling adjacent violators. Returns the first index and the reads of each pool.
    fn fit(&self) -> Vec<(usize, Ratio)> {
        let mut blocks: Vec<(usize, Ratio)> = Vec::new();
        for (index, (_, reads)) in self.0.iter().enumerate() {
            let mut block = (index, *reads);
            while let Some((start, earlier)) = blocks.pop_if(|(_, earlier)| fraction(*earlier) <= fraction(block.1)) {
                block = (start, [earlier, block.1].into_iter().sum());
            }
            blocks.push(block);
        }
        blocks
    }
}

/// Pools the reads of successive ages, and returns the age at which the pool is convincing.
fn find_pooled<'a>(
    ages: impl Iterator<Item = &'a (Duration, Ratio)>,
    is_convincing: fn(Ratio) -> bool,
) -> Option<Duration> {
    let mut pools = ages.scan(Ratio::default(), |pool, (age, reads)| {
        pool.add(*reads);
        Some((*age, *pool))
    });
    pools.find(|(_, pool)| is_convincing(*pool)).map(|(age, _)| age)
}

/// Returns whether the stale share exceeds the limit, by a likelihood ratio test. The threshold is strict, because the fit
/// ends the stale period where stale reads happen to cluster.
fn is_clearly_stale(reads: Ratio) -> bool {
    let share = fraction(reads).unwrap_or(0.0);
    let term = |observed: f64, expected: f64| if observed > 0.0 { observed * (observed / expected).ln() } else { 0.0 };
    let divergence = term(share, STALE_LIMIT) + term(1.0 - share, 1.0 - STALE_LIMIT);
    share > STALE_LIMIT && to_f64(reads.all) * divergence > 8.0
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    type Probability = fn(f64) -> f64;

    fn sample(rng: &mut ChaCha8Rng, stale_probability: Probability) -> Estimate {
        let to_read = |_| {
            let age = Duration::from_millis(rng.random_range(0..1000));
            AgedRead { age, is_stale: rng.random_bool(stale_probability(to_ms(age))) }
        };
        (0..2000).map(to_read).collect::<Curve>().fresh_after().unwrap()
    }

    #[test]
    fn the_interval_covers_the_true_time_for_a_step_and_for_a_long_tail() {
        let curves: [(Probability, f64); 2] =
            [(|ms| if ms < 300.0 { 0.1 } else { 0.0 }, 300.0), (|ms| (-ms / 50.0).exp(), 50.0 * 100_f64.ln())];
        let mut rng = ChaCha8Rng::seed_from_u64(0);
        for (curve, truth) in curves {
            let estimates: Vec<Estimate> = (0..100).map(|_| sample(&mut rng, curve)).collect();
            let covering = estimates.iter().filter(|estimate| (estimate.low..=estimate.high).contains(&truth)).count();
            let mean = estimates.iter().map(|estimate| estimate.value).sum::<f64>() / 100.0;
            assert!(covering >= 90 && (mean - truth).abs() < 0.1 * truth, "{covering} cover {truth}, mean {mean}");
        }
    }

    #[test]
    fn a_stale_read_that_returns_its_own_write_has_not_missed_it() {
        let hits = |returned| {
            let text = format!(
                "{{:process 0 :type :invoke :f :write :value 1}} {{:process 0 :type :ok :f :write :value 1}}
                 {{:process 0 :type :invoke :f :read :value nil}} {{:process 0 :type :ok :f :read :value {returned}}}"
            );
            let history = netsplit_checker::formats::read(text.as_bytes(), None).unwrap().history;
            missed_own_writes(&history.operations().unwrap(), |_, _| true).hits
        };
        assert_eq!([hits("1"), hits("nil")], [0, 1]);
    }

    #[test]
    fn reads_that_stay_stale_have_no_time_and_fresh_reads_have_zero() {
        let mut rng = ChaCha8Rng::seed_from_u64(0);
        for stale_probability in [|_| 1.0, |_| 0.5, |_| 0.3] as [Probability; 3] {
            for estimate in (0..10).map(|_| sample(&mut rng, stale_probability)) {
                assert!(estimate.value.is_infinite() && estimate.at_least > 900.0, "{estimate:?}");
            }
        }
        assert!(sample(&mut rng, |_| 0.0).value <= 0.0);
    }
}
