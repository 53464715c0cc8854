//! The time that a run skips, because a cache can keep an entry for far longer than a run can last.
//!
//! A run can skip the time before its main phase, in which the caches reach their steady state. It can also skip the wait
//! before its final reads, in which every entry expires.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rand::{Rng, RngExt};
use serde::{Deserialize, Serialize};

/// The longest lifetime of an entry that a run waits for. It skips a longer one.
pub const MAX_AWAITED_LIFETIME: Duration = Duration::from_secs(5);

/// The sum of the shares of all keys in a [`PastTraffic`].
pub const ALL_KEYS: u32 = 1_000_000_000;

/// The moments at which a run skips time, counted from its start.
#[derive(Clone, Debug, Default)]
pub struct SkippedTime {
    /// The start of the main phase, and the requests that the service has been getting until then.
    pub warm_up: Option<(Duration, Arc<PastTraffic>)>,
    /// The moment by which the lifetime of every entry has passed.
    pub expiry: Option<Duration>,
}

/// Requests that arrive independently of each other, at constant rates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PastTraffic {
    /// The reads that each node gets per hour.
    pub hourly_reads: BTreeMap<String, u32>,
    /// The updates that all nodes together get per hour.
    pub hourly_writes: u32,
    /// The share of the requests that each key of the run gets, out of [`ALL_KEYS`].
    pub key_shares: BTreeMap<String, u32>,
}

impl PastTraffic {
    /// Returns a random age for the entry of a key with this `share`, or `None` if the entry has expired. The cache gets
    /// `hourly_reads`. An update renews an entry, and a read renews it only after its `lifetime`.
    ///
    /// The renewals of an entry form a renewal process, and this is the stationary distribution of its age.
    pub fn draw_age(&self, share: u32, hourly_reads: u32, lifetime: Duration, rng: &mut impl Rng) -> Option<Duration> {
        let per_second = |hourly: u32| f64::from(hourly) / 3600.0 * f64::from(share) / f64::from(ALL_KEYS);
        let read_rate = per_second(hourly_reads);
        // A key without updates is the limit of one with few.
        let write_rate = per_second(self.hourly_writes).max(1e-12);

        // These are the mean times for which an entry is fresh and expired between two renewals.
        let exponent = -write_rate * lifetime.as_secs_f64();
        let fresh_time = -exponent.exp_m1() / write_rate;
        let expired_time = exponent.exp() / (read_rate + write_rate);

        let position = rng.random::<f64>() * (fresh_time + expired_time);
        (position < fresh_time).then(|| Duration::from_secs_f64(-(-write_rate * position).ln_1p() / write_rate))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::rng::labeled_rng;

    const SAMPLES: u32 = 20_000;

    /// Simulates one entry second by second, and returns how often it is fresh and how often it is younger than half its lifetime.
    fn simulate(read_rate: f64, write_rate: f64, lifetime_s: u32) -> [f64; 2] {
        const SECONDS: u32 = 2_000_000;
        let mut rng = labeled_rng(0, "requests");
        let mut age_s = lifetime_s;
        let mut counts = [0, 0];
        for _ in 0..SECONDS {
            let is_renewed = rng.random_bool(write_rate) || age_s >= lifetime_s && rng.random_bool(read_rate);
            age_s = if is_renewed { 0 } else { age_s + 1 };
            counts[0] += u32::from(age_s < lifetime_s);
            counts[1] += u32::from(age_s < lifetime_s / 2);
        }
        counts.map(|count| f64::from(count) / f64::from(SECONDS))
    }

    #[test]
    fn the_drawn_ages_match_a_long_simulation() {
        for (hourly_reads, hourly_writes, lifetime_s) in [(36, 0, 600), (36, 9, 200), (4, 18, 400), (0, 4, 1000)] {
            let traffic = PastTraffic { hourly_writes, ..PastTraffic::default() };
            let lifetime = Duration::from_secs(lifetime_s.into());
            let mut rng = labeled_rng(0, "ages");
            let ages: Vec<_> =
                (0..SAMPLES).map(|_| traffic.draw_age(ALL_KEYS, hourly_reads, lifetime, &mut rng)).collect();

            let expected = simulate(f64::from(hourly_reads) / 3600.0, f64::from(hourly_writes) / 3600.0, lifetime_s);
            for (limit, expected) in [lifetime, lifetime / 2].into_iter().zip(expected) {
                let count = ages.iter().flatten().map(|age| u32::from(*age < limit)).sum::<u32>();
                let share = f64::from(count) / f64::from(SAMPLES);
                assert!((share - expected).abs() < 0.03, "{hourly_reads} {hourly_writes}: {share}, not {expected}");
            }
        }
    }
}
