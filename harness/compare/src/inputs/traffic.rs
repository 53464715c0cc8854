//! The workload that a study describes.

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::statistics::to_f64;

/// The reads and updates of a study.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Traffic {
    /// The share of the reads. The other requests are updates.
    pub(crate) reads: f64,
    pub(crate) keys: usize,
    /// Whether the popularity of a key is inversely proportional to its rank. Otherwise all keys are equally popular.
    pub(crate) is_zipfian: bool,
    /// Requests per second from all regions together.
    pub(crate) rate: u32,
}

impl Default for Traffic {
    fn default() -> Traffic {
        Traffic { reads: 0.5, keys: 100, is_zipfian: false, rate: 100 }
    }
}

/// The distribution of a workload's keys.
pub(crate) struct Popularity {
    cumulative_weights: Vec<f64>,
}

impl Popularity {
    pub(crate) fn new(traffic: Traffic) -> Popularity {
        let mut total_weight = 0.0;
        let accumulate = |rank| {
            total_weight += if traffic.is_zipfian { 1.0 / to_f64(rank as u64) } else { 1.0 };
            total_weight
        };
        Popularity { cumulative_weights: (1..=traffic.keys).map(accumulate).collect() }
    }

    /// Returns the share of the requests that go to the key with this rank.
    pub(crate) fn share(&self, rank: usize) -> f64 {
        let weight_before = rank.checked_sub(1).map_or(0.0, |previous| self.cumulative_weights[previous]);
        (self.cumulative_weights[rank] - weight_before) / self.total_weight()
    }

    fn total_weight(&self) -> f64 {
        *self.cumulative_weights.last().expect("a workload has a key")
    }

    /// Returns the rank of a random key.
    pub(crate) fn choose(&self, rng: &mut ChaCha8Rng) -> usize {
        let position = rng.random_range(0.0..self.total_weight());
        self.cumulative_weights.partition_point(|weight| *weight <= position)
    }
}
