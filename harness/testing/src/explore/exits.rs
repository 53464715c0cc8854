//! Describes the nodes that exited on their own. Such an exit often explains why a test failed.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_core::recording::Exit;

/// The maximum number of reasons that a failure lists.
const MAX_REASONS: usize = 3;

/// Returns one line for the first exit with each reason.
pub(super) fn describe(exits: &[Exit]) -> Vec<String> {
    let mut reasons = BTreeSet::new();
    let first_exits = exits.iter().filter(|exit| reasons.insert(&exit.reason)).take(MAX_REASONS);

    let describe_exit = |Exit { at_ms, host, reason }: &Exit| {
        format!("exit    {host} exited at {:.3} s: {reason}", Duration::from_millis(*at_ms).as_secs_f64())
    };
    first_exits.map(describe_exit).collect()
}
