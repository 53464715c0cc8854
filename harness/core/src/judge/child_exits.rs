//! Detects a program that reports success although it ended because one of its child processes was killed.
//!
//! A supervisor such as systemd, Docker or Kubernetes can be set to restart a program only if it fails. A program that
//! exits with status 0 then stays down, and no alert fires. Replacing the child and exiting with an error are both
//! correct.

use std::time::Duration;

use crate::recording::node_errors::SUCCESSFUL_EXIT_LABEL;
use crate::recording::{NodeFailure, Recording};

/// The anomaly name of this finding.
const ERROR_KIND: &str = "exited-successfully";

/// Returns one finding for each fault after which a program exited with status 0.
pub(super) fn find_successful_exits(recording: &Recording) -> Vec<NodeFailure> {
    let impacts = recording.impacts.values().filter(|impact| impact.counts.contains_key(SUCCESSFUL_EXIT_LABEL));
    let to_failure = |impact: &netsplit_nemesis::inject::FaultImpact| {
        Some(NodeFailure {
            at: Duration::from_millis(impact.begun_ms?),
            node: impact.hosts.join(" or "),
            kind: ERROR_KIND,
            text: "exited with status 0 after one of its child processes was killed. It should replace the child, or \
                   exit with an error so that its supervisor restarts it"
                .to_owned(),
        })
    };
    impacts.filter_map(to_failure).collect()
}
