//! A count of matching items out of a total.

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
