//! Counts the anomalies that clients saw, whether or not the system allows them. Verdicts and comparisons share these
//! counts.

pub mod aliases;
pub mod freshness;

use netsplit_checker::{Operation, Outcome, Value};

/// A count of matching items out of a total.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ratio {
    /// The number of matching items.
    pub hits: u64,
    /// The total number of items.
    pub all: u64,
}

impl Ratio {
    /// Counts one item, which matches if `hit` is `true`.
    pub fn record(&mut self, hit: bool) {
        self.hits += u64::from(hit);
        self.all += 1;
    }

    /// Adds the counts of `other` to this ratio.
    pub fn add(&mut self, other: Ratio) {
        self.hits += other.hits;
        self.all += other.all;
    }
}

impl FromIterator<bool> for Ratio {
    fn from_iter<I: IntoIterator<Item = bool>>(items: I) -> Ratio {
        let mut ratio = Ratio::default();
        items.into_iter().for_each(|hit| ratio.record(hit));
        ratio
    }
}

impl std::iter::Sum for Ratio {
    fn sum<I: Iterator<Item = Ratio>>(ratios: I) -> Ratio {
        let mut total = Ratio::default();
        ratios.for_each(|ratio| total.add(ratio));
        total
    }
}

/// The count of one kind of anomaly in a history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// The anomalies, out of all opportunities for one.
    pub ratio: Ratio,
    /// The key that had the anomaly most often.
    pub example_key: Option<Value>,
    example_hits: u64,
}

impl Tally {
    fn add(&mut self, key: &Value, ratio: Ratio) {
        self.ratio.add(ratio);
        if ratio.hits > self.example_hits {
            self.example_hits = ratio.hits;
            self.example_key = Some(key.clone());
        }
    }
}

/// Returns whether the system confirmed that a write took effect.
pub fn is_acknowledged(write: &Operation<'_>) -> bool {
    matches!(write.outcome(), Outcome::Ok(response) if response.as_refused().is_none())
}

/// Groups operations by key. Each group keeps the order of the invocations.
pub fn group_by_key<'h>(operations: &[Operation<'h>]) -> Vec<Vec<Operation<'h>>> {
    let mut operations = operations.to_vec();
    operations.sort_by_key(|operation| &operation.invocation.key);
    operations.chunk_by(|a, b| a.invocation.key == b.invocation.key).map(<[_]>::to_vec).collect()
}
