//! A rate limit per second of simulated time.

use std::time::Duration;

/// Counts bytes or lines within each whole second.
#[derive(Debug)]
pub(crate) struct RateLimit {
    max_per_second: usize,
    current_second: u64,
    current_count: usize,
}

impl RateLimit {
    /// Creates a limit of `max_per_second` per simulated second.
    pub(crate) fn new(max_per_second: usize) -> RateLimit {
        RateLimit { max_per_second, current_second: 0, current_count: 0 }
    }

    /// Adds `amount` at time `now`, and returns whether the current second is still within the limit.
    pub(crate) fn try_consume(&mut self, now: Duration, amount: usize) -> bool {
        if self.current_second != now.as_secs() {
            (self.current_second, self.current_count) = (now.as_secs(), 0);
        }
        self.current_count = self.current_count.saturating_add(amount);
        self.current_count <= self.max_per_second
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_count_restarts_every_second() {
        let mut limit = RateLimit::new(10);
        let results = [(0, 4), (999, 6), (999, 1), (1000, 10), (1500, usize::MAX)]
            .map(|(ms, amount)| limit.try_consume(Duration::from_millis(ms), amount));
        assert_eq!(results, [true, true, false, true, false]);
    }
}
