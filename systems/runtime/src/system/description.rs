//! Describes how a system works and how that design leads to anomalies. Reports use these descriptions to explain
//! failures. Each description is defined next to the system's code, so a new system comes with its own explanation.
/// An entry in [`FailureMode::anomalies`] that matches every kind of transaction cycle in Adya's classification (`G0`,
/// `G1c`, `G-single`, `G2-item`).
pub const ANY_CYCLE_ANOMALY: &str = "cycle";

/// An explanation of how a system works and fails, for the reader of a run's report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SystemDescription {
    /// How the system handles reads and writes, in a few sentences.
    pub mechanism: &'static str,
    /// The ways in which the mechanism can fail, with the most likely first.
    pub failures: &'static [FailureMode],
}

/// A way in which a system can fail, and its fix. A report recommends the fix only after it has tried `variant`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FailureMode {
    /// The anomalies that this failure explains, using the checkers' names (such as `stale-read` or `lost`).
    pub anomalies: &'static [&'static str],
    /// The fix that would have prevented the failure.
    pub remedy: &'static str,
    /// The command-line name of the variant that has the fix.
    pub variant: Option<&'static str>,
    /// The cost of the fix.
    pub cost: &'static str,
}

/// The anomalies that a stale read can cause, depending on the data that is read.
pub const STALE_READ_ANOMALIES: &[&str] =
    &["stale-read", "non-linearizable", "below-lower-bound", "inexact-final-read", "lost", "went-back"];

/// The anomalies that lost acknowledged writes can cause.
pub const LOST_WRITE_ANOMALIES: &[&str] = &[
    "lost",
    "stale-read",
    "non-linearizable",
    "lost-update",
    "never-written",
    "below-lower-bound",
    "inexact-final-read",
    "went-back",
    "overwritten",
    "divergence",
    "incompatible-order",
    ANY_CYCLE_ANOMALY,
    "torn-swap",
    "fractured-read",
    "token-not-newer",
    "token-given-twice",
    "stale-token-accepted",
    "incomplete-refill",
];

/// The anomalies that indicate a disagreement between nodes. Clients may later observe the same failure as a different
/// anomaly.
const CROSS_NODE_ANOMALIES: [&str; 6] = [
    "two-entries-at-one-index",
    "two-leaders-in-one-term",
    "committed-entry-removed",
    "committed-entry-missing",
    "nodes-disagree",
    "forgotten-promise",
];

/// The anomalies that a request can cause if it is executed twice, or after it was reported as failed.
pub const DUPLICATE_EXECUTION_ANOMALIES: &[&str] = &[
    "above-upper-bound",
    "inexact-final-read",
    "failed-but-visible",
    "never-written",
    "duplicate-elements",
    "future-read",
    "stale-read",
    "non-linearizable",
    ANY_CYCLE_ANOMALY,
];

/// The anomalies that partially visible or partially applied transactions can cause.
pub const TORN_TRANSACTION_ANOMALIES: &[&str] = &[
    "torn-swap",
    "fractured-read",
    "incompatible-order",
    ANY_CYCLE_ANOMALY,
    "lost-update",
    "lost",
    "stale-read",
    "non-linearizable",
];

impl SystemDescription {
    /// An empty description, for a system that has no explanation yet.
    pub const NONE: SystemDescription = SystemDescription { mechanism: "", failures: &[] };

    /// Returns the failure that best explains an anomaly, if any.
    pub fn best_explanation(&self, anomaly: &str) -> Option<&'static FailureMode> {
        self.explanations(anomaly).next()
    }

    /// Returns the failures that explain an anomaly, with the most likely first.
    pub fn explanations<'a>(&self, anomaly: &'a str) -> impl Iterator<Item = &'static FailureMode> + use<'a> {
        let matches_anomaly = move |listed_anomaly: &str| {
            listed_anomaly == anomaly || (listed_anomaly == ANY_CYCLE_ANOMALY && anomaly.starts_with('G'))
        };
        let failures = self.failures;
        let matching_failures = failures
            .iter()
            .filter(move |failure| failure.anomalies.iter().any(|listed_anomaly| matches_anomaly(listed_anomaly)));
        matching_failures.chain(failures.iter().filter(move |_| CROSS_NODE_ANOMALIES.contains(&anomaly)))
    }
}
