//! Statistics for campaigns: confidence intervals for a proportion, a count and a median time to detection.
/// The z-score for a two-sided 95% confidence interval.
const Z_95: f64 = 1.959_963_984_540_054;

/// Returns the 95% Wilson score interval (Wilson 1927) for the proportion `hits / trials`, or `None` if `trials` is
/// zero. The interval is also reliable near 0 and 1.
pub fn wilson_interval(hits: u64, trials: u64) -> Option<(f64, f64)> {
    wilson_interval_of_share(to_f64(hits) / to_f64(trials), trials)
}

/// Like [`wilson_interval`], for trials whose results are shares between 0 and 1 with the mean `proportion`.
pub fn wilson_interval_of_share(proportion: f64, trials: u64) -> Option<(f64, f64)> {
    let trials = Some(trials).filter(|trials| *trials > 0).map(to_f64)?;
    let (center, scale) = (proportion + Z_95 * Z_95 / (2.0 * trials), 1.0 + Z_95 * Z_95 / trials);
    let half_width = Z_95 * (proportion * (1.0 - proportion) / trials + Z_95 * Z_95 / (4.0 * trials * trials)).sqrt();
    let lower = if proportion == 0.0 { 0.0 } else { (center - half_width) / scale };
    let upper = if proportion >= 1.0 { 1.0 } else { (center + half_width) / scale };
    Some((lower.max(0.0), upper.min(1.0)))
}

/// Returns the 95% upper confidence bound on the probability of an event that occurred in none of `trials` trials.
///
/// Uses the rule of three (Hanley & Lippman-Hand, JAMA 1983). Returns 1 if there are too few trials for a useful bound.
pub fn rule_of_three(trials: u64) -> f64 {
    (3.0 / to_f64(trials.max(1))).min(1.0)
}

/// Returns the expected range of the number of hits in `trials` trials with hit probability `probability`.
///
/// The count falls outside each end of the range with a probability of at most `alpha / 2`. Uses the exact tails of the
/// binomial distribution.
pub fn binomial_interval(trials: u64, probability: f64, alpha: f64) -> (u64, u64) {
    let (tail_probability, odds) = (alpha / 2.0, probability / (1.0 - probability));
    // The probability of `hits` is computed from that of `hits - 1`. Logarithms are needed because the probability of
    // zero hits underflows for many trials.
    let mut log_pmf = to_f64(trials) * (1.0 - probability).ln();
    let (mut previous_cdf, mut lower) = (0.0, None);
    for hits in 0..=trials {
        let cdf = previous_cdf + log_pmf.exp();
        // The lower bound is the first count whose cumulative probability exceeds the tail.
        lower = lower.or((cdf > tail_probability).then_some(hits));
        if 1.0 - cdf <= tail_probability {
            return (lower.unwrap_or(hits), hits);
        }
        previous_cdf = cdf;
        log_pmf += (to_f64(trials - hits) * odds / to_f64(hits + 1)).ln();
    }
    (lower.unwrap_or(0), trials)
}

/// Converts a count to `f64`, saturating at `u32::MAX`.
fn to_f64(count: u64) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}

/// The number of trials needed until the first hit, estimated from blocks of consecutive trials.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeToDetection {
    /// The number of trials per block.
    pub block: u64,
    /// The number of blocks.
    pub blocks: u64,
    /// The median position of the first hit in a block. `None` if fewer than half of the blocks had a hit.
    pub median: Option<u64>,
    /// The 95% confidence interval of the median, or `None` with fewer than six blocks. A bound of `None` exceeds the
    /// block size.
    pub interval: Option<(Option<u64>, Option<u64>)>,
}

/// Estimates the number of trials needed until the first hit.
///
/// Splits N trials into about √N blocks, but at least six if there are enough trials. Each block contributes the
/// position of its first hit, counted from 1. Trials that do not fill a block are ignored. The interval uses order
/// statistics, so it assumes only that the blocks are independent.
pub fn time_to_detection(hits: &[bool]) -> TimeToDetection {
    let block_size = (hits.len() / hits.len().isqrt().max(6)).max(1);
    let mut first_hits: Vec<Option<u64>> = hits
        .chunks_exact(block_size)
        .map(|block_hits| block_hits.iter().position(|hit| *hit).map(|index| index as u64 + 1))
        .collect();
    first_hits.sort_by_key(|position| position.unwrap_or(u64::MAX));
    let interval =
        median_interval_rank(first_hits.len()).map(|rank| (first_hits[rank], first_hits[first_hits.len() - 1 - rank]));
    let median = first_hits.len().checked_sub(1).and_then(|last| first_hits[last / 2]);
    TimeToDetection { block: block_size as u64, blocks: first_hits.len() as u64, median, interval }
}

/// Returns the zero-based rank of the lower bound of a median's 95% confidence interval. The upper bound has the same
/// rank from the other end. Returns `None` if there are too few values.
fn median_interval_rank(sample_size: usize) -> Option<usize> {
    let mut pmf = 0.5_f64.powi(i32::try_from(sample_size).unwrap_or(i32::MAX));
    let mut cdf = pmf;
    let mut rank = None;
    for candidate in 0..sample_size / 2 {
        if cdf > 0.025 {
            break;
        }
        rank = Some(candidate);
        pmf *= to_f64((sample_size - candidate) as u64) / to_f64(candidate as u64 + 1);
        cdf += pmf;
    }
    rank
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wilson_gives_the_published_intervals() {
        // The expected values are from Newcombe 1998, table I: 81/263, 15/148, 0/20 and 1/29.
        for (hits, trials, expected_low, expected_high) in
            [(81, 263, 0.2553, 0.3662), (15, 148, 0.0624, 0.1605), (0, 20, 0.0, 0.1611), (1, 29, 0.0061, 0.1718)]
        {
            let (low, high) = wilson_interval(hits, trials).expect("there are trials");
            assert!(
                (low - expected_low).abs() < 5e-5 && (high - expected_high).abs() < 5e-5,
                "{hits}/{trials}: {low} {high}"
            );
        }
        assert_eq!(wilson_interval(0, 0), None);
        assert_eq!(wilson_interval(7, 7).map(|(_, expected_high)| expected_high.to_bits()), Some(1.0_f64.to_bits()));
    }

    #[test]
    fn a_binomial_count_stays_within_its_exact_tails() {
        // For 10 fair coins at 95% confidence: P(X <= 1) = 0.0107 and P(X <= 2) = 0.0547.
        assert_eq!(binomial_interval(10, 0.5, 0.05), (2, 8));
        // (1 - 0.01)^100 = 0.366, so zero hits is not unusual.
        assert_eq!(binomial_interval(100, 0.01, 0.05).0, 0);
        // 0.99^1000 = 4.3e-5, and P(X <= 1) = 4.8e-4.
        assert_eq!(binomial_interval(1000, 0.01, 1e-4).0, 1);
        assert_eq!(binomial_interval(0, 0.01, 1e-4), (0, 0));
        let (lower, upper) = binomial_interval(1_000_000, 0.01, 1e-4);
        assert!((9600..9640).contains(&lower) && (10_360..10_400).contains(&upper), "{lower} {upper}");
    }

    #[test]
    fn rule_of_three_is_three_over_n_capped_at_one() {
        assert!((rule_of_three(300) - 0.01).abs() < 1e-12);
        assert!((rule_of_three(0) - 1.0).abs() < 1e-12 && (rule_of_three(2) - 1.0).abs() < 1e-12);
    }

    #[test]
    fn interval_ranks_match_the_binomial_table() {
        let ranks: Vec<Option<usize>> = [5, 6, 8, 9, 20, 25].map(median_interval_rank).to_vec();
        assert_eq!(ranks, [None, Some(0), Some(0), Some(1), Some(5), Some(7)]);
    }

    #[test]
    fn first_hit_is_counted_from_the_start_of_its_block() {
        let every_third: Vec<bool> = (0..36).map(|n| n % 3 == 2).collect();
        let estimate = time_to_detection(&every_third);
        assert_eq!((estimate.block, estimate.blocks, estimate.median), (6, 6, Some(3)));
        assert_eq!(estimate.interval, Some((Some(3), Some(3))));
        let no_hits = time_to_detection(&[false; 36]);
        assert_eq!((no_hits.median, no_hits.interval), (None, Some((None, None))));
        assert_eq!(time_to_detection(&[true; 3]).interval, None);
        assert_eq!(time_to_detection(&[]).median, None);
    }
}
