//! What campaigns reckon with: intervals of a share, of a count, and of a median wait.
#[doc(hidden)]
pub use crate::compat::in_statistics::*;
/// The 95 % quantile of the normal distribution, on both sides.
const Z: f64 = 1.959_963_984_540_054;

/// The 95 % interval of the share `hits / all` (Wilson 1927), which is sound near 0 and 1 too; `None` of nothing.
pub fn wilson_interval(hits: u64, trials: u64) -> Option<(f64, f64)> {
    let (hits, trials) = (to_f64(hits), Some(trials).filter(|trials| *trials > 0).map(to_f64)?);
    let proportion = hits / trials;
    let (center, scale) = (proportion + Z * Z / (2.0 * trials), 1.0 + Z * Z / trials);
    let half_width = Z * (proportion * (1.0 - proportion) / trials + Z * Z / (4.0 * trials * trials)).sqrt();
    let lower = if hits == 0.0 { 0.0 } else { (center - half_width) / scale };
    let upper = if hits >= trials { 1.0 } else { (center + half_width) / scale };
    Some((lower.max(0.0), upper.min(1.0)))
}

/// The most that the share of something can be, at 95 %, which happened in none of `trials` trials: the rule of three
/// (Hanley & Lippman-Hand, JAMA 1983); 1 if there are too few trials to say anything.
pub fn rule_of_three(trials: u64) -> f64 {
    (3.0 / to_f64(trials.max(1))).min(1.0)
}

/// The fewest and the most of `trials` trials in which something of this `probability` happens, each of them missed
/// with a chance of at most half of `alpha`: the exact tails of the binomial distribution.
pub fn binomial_interval(trials: u64, probability: f64, alpha: f64) -> (u64, u64) {
    let (tail, odds) = (alpha / 2.0, probability / (1.0 - probability));
    // The chance of `hits`, from that of one less; its logarithm, since that of none is too small for a number of many trials.
    let mut log_pmf = to_f64(trials) * (1.0 - probability).ln();
    let (mut previous_cdf, mut lower) = (0.0, None);
    for hits in 0..=trials {
        let cdf = previous_cdf + log_pmf.exp();
        // That so many or fewer happen is too rare for all numbers before `lower`.
        lower = lower.or((cdf > tail).then_some(hits));
        if 1.0 - cdf <= tail {
            return (lower.unwrap_or(hits), hits);
        }
        previous_cdf = cdf;
        log_pmf += (to_f64(trials - hits) * odds / to_f64(hits + 1)).ln();
    }
    (lower.unwrap_or(0), trials)
}

/// A count as a number to reckon with.
fn to_f64(count: u64) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}

/// Its name in version 0.1.0.
#[deprecated(since = "0.2.0", note = "renamed to `TimeToDetection`")]
pub type Waits = TimeToDetection;

/// How many trials it takes until something happens for the first time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeToDetection {
    /// How many trials a block has.
    pub block: u64,
    /// How many blocks there are.
    pub blocks: u64,
    /// Of the blocks' waits; `None` if it did not happen within half of the blocks.
    pub median: Option<u64>,
    /// The 95 % interval of the median; `None` with fewer than six blocks, and an end of `None` is beyond a block.
    pub interval: Option<(Option<u64>, Option<u64>)>,
}

/// Cuts trials into about as many blocks as a block has trials, but at least six where there are as many trials, and
/// looks at the first hit of each: its place, counted from 1. What does not fill a block is left out. The interval is that
/// of order statistics, which assumes nothing of the waits but that the blocks are independent.
pub fn time_to_detection(hits: &[bool]) -> TimeToDetection {
    let block = (hits.len() / hits.len().isqrt().max(6)).max(1);
    let mut first_hits: Vec<Option<u64>> =
        hits.chunks_exact(block).map(|block| block.iter().position(|hit| *hit).map(|index| index as u64 + 1)).collect();
    first_hits.sort_by_key(|wait| wait.unwrap_or(u64::MAX));
    let interval =
        median_interval_rank(first_hits.len()).map(|rank| (first_hits[rank], first_hits[first_hits.len() - 1 - rank]));
    let median = first_hits.len().checked_sub(1).and_then(|last| first_hits[last / 2]);
    TimeToDetection { block: block as u64, blocks: first_hits.len() as u64, median, interval }
}

/// The largest rank, from zero, so that the median lies below the value of that rank, or above its mirror image, with at
/// most 5 %; `None` if there are too few values for any.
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
        // Newcombe 1998, table I: 81/263, 15/148, 0/20, 1/29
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
        // Of 10 fair coins at 95 %: P(X <= 1) = 0.0107, P(X <= 2) = 0.0547.
        assert_eq!(binomial_interval(10, 0.5, 0.05), (2, 8));
        // (1 - 0.01)^100 = 0.366: none at all is nothing rare.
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
