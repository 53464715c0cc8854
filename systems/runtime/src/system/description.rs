//! How a system answers, and how that leads to the anomalies that it can show: its reports explain a failure by it. It stands beside
//! the system's own code, so that who adds a system adds its explanation with it.
#[doc(hidden)]
pub use crate::compat::in_system_description::*;
/// Among a failure's anomalies: every cycle of transactions, whichever of Adya's letters it has (`G0`, `G1c`, `G-single`,
/// `G2-item`).
pub const CYCLE: &str = "cycle";

/// How a system works, for somebody who has just seen it break, or hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SystemDescription {
    /// How it answers reads and writes, in a few sentences.
    pub mechanism: &'static str,
    /// What can go wrong with that, the likeliest first.
    pub failures: &'static [Failure],
}

/// A way from the mechanism to an anomaly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The anomalies that it explains, by the names that checkers give them (`stale-read`, `lost`).
    pub anomalies: &'static [&'static str],
    /// What happens, step by step.
    ///
    /// A step that needs a fault starts with a tag and may have alternatives, for example
    /// `[if partition] The update is blocked. [else if pause] The sender is paused. [else] The update is late.`
    /// A report uses the first alternative that fits the faults of the run, and skips the failure if none fits. The conditions are
    /// `partition`, `delay`, `reordering`, `duplication`, `crash`, `power-loss`, `pause` and `skew`.
    pub steps: &'static [&'static str],
    /// What would have prevented it.
    pub remedy: &'static str,
    /// The variant that has the remedy, by its name on the command line.
    pub variant: Option<&'static str>,
    /// What the remedy costs.
    pub cost: &'static str,
}

/// What a read that shows an old state comes out as, by what is read.
pub const STALE_READ_ANOMALIES: &[&str] =
    &["stale-read", "non-linearizable", "below-lower-bound", "inexact-final-read", "lost", "went-back"];

/// What acknowledged writes that are gone come out as.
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
    CYCLE,
    "torn-swap",
    "fractured-read",
    "token-not-newer",
    "token-given-twice",
    "stale-token-accepted",
];

/// What nodes that contradict one another come out as. Clients may notice the same failure later, by another name.
const CROSS_NODE_ANOMALIES: [&str; 6] = [
    "two-entries-at-one-index",
    "two-leaders-in-one-term",
    "committed-entry-removed",
    "committed-entry-missing",
    "nodes-disagree",
    "forgotten-promise",
];

/// What a request that is done twice, or after its client was told that it failed, comes out as.
pub const DUPLICATE_EXECUTION_ANOMALIES: &[&str] = &[
    "above-upper-bound",
    "inexact-final-read",
    "failed-but-visible",
    "never-written",
    "duplicate-elements",
    "future-read",
    "stale-read",
    "non-linearizable",
    CYCLE,
];

/// What transactions that see, or leave, each other's halves come out as.
pub const TORN_TRANSACTION_ANOMALIES: &[&str] = &[
    "torn-swap",
    "fractured-read",
    "incompatible-order",
    CYCLE,
    "lost-update",
    "lost",
    "stale-read",
    "non-linearizable",
];

impl SystemDescription {
    /// No explanation yet.
    pub const NONE: SystemDescription = SystemDescription { mechanism: "", failures: &[] };

    /// The failure that explains an anomaly best, if one does.
    pub fn best_explanation(&self, anomaly: &str) -> Option<&'static Failure> {
        self.explanations(anomaly).next()
    }

    /// The failures that explain an anomaly, the likeliest first.
    pub fn explanations<'a>(&self, anomaly: &'a str) -> impl Iterator<Item = &'static Failure> + use<'a> {
        let matches_anomaly = move |listed: &str| listed == anomaly || (listed == CYCLE && anomaly.starts_with('G'));
        let failures = self.failures;
        let listed =
            failures.iter().filter(move |failure| failure.anomalies.iter().any(|listed| matches_anomaly(listed)));
        listed.chain(failures.iter().filter(move |_| CROSS_NODE_ANOMALIES.contains(&anomaly)))
    }
}
