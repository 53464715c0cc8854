//! Checks the share of requests that succeeded, like Maelstrom's `--availability`.

use crate::{Checker, Evidence, History, Kind, Verdict};

/// Checks that a minimum fraction of requests succeeded.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Availability {
    /// The minimum success rate, in parts per million.
    min_ppm: u32,
}

impl Availability {
    /// Creates a checker that requires `min_ppm` of every million requests to succeed.
    pub fn new(min_ppm: u32) -> Availability {
        Availability { min_ppm }
    }
}

impl Checker for Availability {
    fn name(&self) -> &'static str {
        "availability"
    }

    fn check(&self, history: &History) -> Verdict {
        let count_events = |kind: Kind| history.client_events().filter(|event| event.kind == kind).count() as u64;
        let (invoked_count, ok_count) = (count_events(Kind::Invoke), count_events(Kind::Ok));
        if ok_count * 1_000_000 >= invoked_count * u64::from(self.min_ppm) {
            return Verdict::VALID;
        }
        let format_percent = |ppm: u64| format!("{}.{:02}%", ppm / 10_000, ppm / 100 % 100);
        let first_failure =
            history.events().find(|event| matches!(event.kind, Kind::Fail | Kind::Info) && event.error.is_some());
        let first_error =
            first_failure.map(|event| format!("The first error was: {}", event.error.unwrap_or_default()));
        Verdict::Invalid(vec![Evidence {
            anomaly: "unavailable".into(),
            summary: format!(
                "only {ok_count} of {invoked_count} requests succeeded ({}), but the required availability is {}",
                format_percent(ok_count * 1_000_000 / invoked_count.max(1)),
                format_percent(self.min_ppm.into())
            ),
            steps: first_error.into_iter().collect(),
            ..Evidence::default()
        }])
    }
}
