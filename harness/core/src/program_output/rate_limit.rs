//! A rate limit per second of simulated time.

use std::time::Duration;

/// Counts bytes or lines within each whole second.
#[derive(Debug)]
pub struct RateLimit {
    max_per_second: usize,
    second: u64,
    count: usize,
}

impl RateLimit {
    /// Creates a limit of `max_per_second` per simulated second.
    pub fn new(max_per_second: usize) -> RateLimit {
        RateLimit { max_per_second, second: 0, count: 0 }
    }

    /// Adds `amount` at time `now`, and returns whether the current second is still within the limit.
    pub fn admit(&mut self, now: Duration, amount: usize) -> bool {
        if self.second != now.as_secs() {
            (self.second, self.count) = (now.as_secs(), 0);
        }
        self.count = self.count.saturating_add(amount);
        self.count <= self.max_per_second
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_count_restarts_every_second() {
        let mut limit = RateLimit::new(10);
        let admitted = [(0, 4), (999, 6), (999, 1), (1000, 10), (1500, usize::MAX)]
            .map(|(ms, amount)| limit.admit(Duration::from_millis(ms), amount));
        assert_eq!(admitted, [true, true, false, true, false]);
    }
}
