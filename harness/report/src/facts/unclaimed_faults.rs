//! Generic failure modes and fixes for faults that a system does not claim to tolerate.
//!
//! If a system makes no guarantee under a fault family, the report describes one of these failure modes instead of a
//! failure mode of the system's own design.

use netsplit_nemesis::{Fault, MessageFault};
use netsplit_runtime::system::description::FailureMode;

use super::attribution::Attribution;
use super::context::ReportContext;
use crate::plan::case::Case;

/// Returns the generic failure modes that explain the run's anomaly. Only fault families that occurred in the run and
/// that the system does not claim to tolerate are considered.
pub(crate) fn matching_failures(context: &ReportContext<'_>) -> Vec<&'static FailureMode> {
    matching_entries(context).into_iter().map(|(_, failure)| failure).collect()
}

/// Returns the families of the run's faults that could cause its anomaly without a deliberate bug. `control` is the
/// same plan on the system without the bug.
pub(crate) fn suspect_families(context: &ReportContext<'_>, control: &Case) -> Vec<&'static str> {
    let mut families: Vec<&str> = matching_entries(context).into_iter().map(|(family, _)| *family).collect();
    families.retain(|family| control.unclaimed_families().contains(family));
    if has_unclaimed_duplication(context) && !families.contains(&DUPLICATION_FAMILY) {
        families.push(DUPLICATION_FAMILY);
    }
    families
}

fn matching_entries(context: &ReportContext<'_>) -> Vec<&'static (&'static str, FailureMode)> {
    let unclaimed_families = context.case.unclaimed_families();
    let has_occurred = |family: &str| context.case.schedule.iter().any(|step| step.fault.family() == family);
    let anomaly = context.counterexample().map_or(STUCK_ANOMALY, |(_, evidence)| evidence.anomaly.as_str());
    let is_applicable = |(family, failure): &&(&str, FailureMode)| {
        // A failure mode for unresponsive nodes does not explain wrong responses, and vice versa.
        let matches_anomaly = match failure.anomalies {
            [] => !UNRESPONSIVE_ANOMALIES.contains(&anomaly),
            anomalies => anomalies.contains(&anomaly),
        };
        unclaimed_families.contains(family) && has_occurred(family) && matches_anomaly
    };
    GENERIC_FAILURES.iter().filter(is_applicable).collect()
}

/// Returns the failure mode for duplicates if the system does not tolerate them and its own failure modes do not
/// apply. They do not apply if duplication is the run's only fault, or if they need a failover that did not occur.
pub(crate) fn duplication_failure(context: &ReportContext<'_>) -> Option<&'static FailureMode> {
    let is_only_explanation = context.case.schedule.iter().all(|step| has_effect_of(&step.fault, DUPLICATION_FAMILY))
        || matches!(context.attribution(), Some(Attribution::NoFailover));
    let (_, failure) = GENERIC_FAILURES.iter().find(|(family, _)| *family == DUPLICATION_FAMILY)?;
    (is_only_explanation && has_unclaimed_duplication(context)).then_some(failure)
}

/// Returns whether the run duplicates packets, and the system has guarantees but none of them covers duplication.
pub(crate) fn has_unclaimed_duplication(context: &ReportContext<'_>) -> bool {
    let mut guarantees = context.case.system.claims.iter().filter(|claim| !claim.weakened).peekable();
    context.case.schedule.iter().any(|step| has_effect_of(&step.fault, DUPLICATION_FAMILY))
        && guarantees.peek().is_some()
        && guarantees.all(|claim| !claim.under.contains(&DUPLICATION_FAMILY))
}

/// Returns whether `fault` acts like a fault of `family`. A late duplicate belongs to the family `reordering`, but it
/// also duplicates a packet.
pub(crate) fn has_effect_of(fault: &Fault, family: &str) -> bool {
    fault.family() == family
        || family == DUPLICATION_FAMILY && matches!(fault, Fault::Weather { mishap: MessageFault::Echo, .. })
}

pub(crate) const DUPLICATION_FAMILY: &str = "duplication";

/// The anomaly name for a node that failed to recover.
const STUCK_ANOMALY: &str = "stuck";

/// The anomalies in which nodes stop responding. A failure mode with an empty list of anomalies explains all other
/// anomalies.
const UNRESPONSIVE_ANOMALIES: &[&str] = &[STUCK_ANOMALY, "unanswered", "unavailable"];

const CHECKSUM_FIX: &str = "Protect every record with a checksum, and repair a damaged record from a replica (Alagappan et al., \
     \"Protocol-Aware Recovery for Consensus-Based Storage\", FAST 2018).";
/// The fix for corruption that a checksum has already detected.
const REPAIR_FIX: &str = "Repair the damaged record from a replica, so that the node can start again (Alagappan et al., \
     \"Protocol-Aware Recovery for Consensus-Based Storage\", FAST 2018).";
const CHECKSUM_FIX_COST: &str = "Each record grows by a few bytes. Recovery must also distinguish a corrupted record from an incomplete \
     write, because truncating a corrupted record loses acknowledged writes.";

/// The generic failure modes, each paired with its fault family.
pub(crate) const GENERIC_FAILURES: &[(&str, FailureMode)] = &[
    (
        DUPLICATION_FAMILY,
        FailureMode {
            anomalies: &[],
            steps: &[
                "[if duplication] The network delivers a packet twice, which duplicates a request from one node to \
                 another.",
                "The receiver treats the duplicate as a new request. It applies the request twice, or rejects \
                 the duplicate because it has already applied the original.",
                "The response to the duplicate can arrive first, so the client receives the wrong outcome.",
            ],
            remedy: "Give every request a unique ID (an idempotency key, or a client session in Raft), and remember \
                 its outcome for as long as a duplicate can arrive.",
            variant: Some("raft"),
            cost: "The outcomes use memory, and the system needs a rule for when to discard them.",
        },
    ),
    (
        "amnesia",
        FailureMode {
            anomalies: &[],
            steps: &[
                "A machine loses its disk and restarts with an empty disk under the same name.",
                "Data that existed only on that disk is lost. The node also forgets its votes and the writes \
                 that it acknowledged as part of a majority.",
                "The other nodes still rely on a machine that has forgotten its state. Acknowledged writes \
                 disappear, or a unique value is issued twice. A reused request ID can receive the stored response \
                 to an older request.",
            ],
            remedy: "Treat a node with an empty disk as a new member with a new ID. It must not vote or serve \
                 requests until it has caught up with a majority (Liskov & Cowling, \"Viewstamped Replication Revisited\", 2012, \
                 section 4.3). Replicate all data that exists on only one machine.",
            variant: None,
            cost: "The cluster has one voter fewer until the new member has caught up. A node must also \
                 distinguish a lost disk from its first start.",
        },
    ),
    (
        "lying-sync",
        FailureMode {
            anomalies: &[],
            steps: &[
                "A disk reports a successful sync while the data is still only in its cache.",
                "The system trusts the disk and acknowledges the write.",
                "[if power-loss] A power loss clears the cache, so the acknowledged write is missing after the \
                 restart.",
            ],
            remedy: "Use disks with power-loss protection, or replicate to machines with independent power. \
                 Software cannot detect such a disk before the power fails.",
            variant: None,
            cost: "This requires better hardware, or the extra messages and latency of replication.",
        },
    ),
    (
        "bit-flip",
        FailureMode {
            anomalies: &[STUCK_ANOMALY],
            steps: &[
                "While a process is down, one bit on its disk is flipped.",
                "A checksum covers the bit. The process detects the corruption at startup and refuses to start, \
                 so that it does not serve corrupted data.",
            ],
            remedy: REPAIR_FIX,
            variant: None,
            cost: "Recovery must distinguish a corrupted record from an incomplete write, and another machine \
                 must have a copy of the record.",
        },
    ),
    (
        "bit-flip",
        FailureMode {
            anomalies: &[],
            steps: &[
                "While a process is down, one bit on its disk is flipped.",
                "No checksum covers the bit, so the process loads the corrupted data and serves it.",
            ],
            remedy: CHECKSUM_FIX,
            variant: None,
            cost: CHECKSUM_FIX_COST,
        },
    ),
    (
        "failed-sync",
        FailureMode {
            anomalies: UNRESPONSIVE_ANOMALIES,
            steps: &[
                "A sync fails, so the node cannot know which recent writes are durable. Retrying does not help, \
                 because the next sync succeeds without writing the lost data (Rebello et al., \"Can \
                 Applications Recover from fsync Failures?\", USENIX ATC 2020).",
                "The node rejects every request that needs the disk, even after the disk has recovered.",
            ],
            remedy: "Exit when a sync fails, and recover from the data that is actually on disk.",
            variant: None,
            cost: "The node must restart, and its peers must cover for it in the meantime.",
        },
    ),
    (
        "disk-full",
        FailureMode {
            anomalies: UNRESPONSIVE_ANOMALIES,
            steps: &[
                "A disk is full, so the node cannot store new data.",
                "Writes are rejected or left incomplete. A node that must write during startup cannot start.",
            ],
            remedy: "Reserve enough disk space for the node to reject writes cleanly, free up space and restart.",
            variant: None,
            cost: "The reserved space is normally unused, and every write path must handle a partial write.",
        },
    ),
    (
        "slow-disk",
        FailureMode {
            anomalies: UNRESPONSIVE_ANOMALIES,
            steps: &[
                "Every sync is slow, and each durable write waits for a sync.",
                "Requests queue up until the clients time out without learning the outcome.",
            ],
            remedy: "Sync all waiting writes together (group commit), and immediately reject requests that cannot \
                 complete in time.",
            variant: None,
            cost: "Requests wait for their batch, and some requests that would have succeeded are rejected.",
        },
    ),
];

#[cfg(test)]
mod tests {
    use netsplit_nemesis::{DiskFaultKind, Fault, Step};

    use super::*;
    use crate::Report;
    use crate::tests::failing_run::find_failing_run;

    #[test]
    fn a_slow_disk_does_not_explain_a_stale_read() {
        let (mut trial, _) = find_failing_run("redis-stale-cache", "register", "none");
        let fault = Fault::Disk { hosts: vec!["n1".to_owned().into()], trouble: DiskFaultKind::Slow(100) };
        trial.case.plan.schedule = vec![Step { id: 1, at_ms: 400, lasts_ms: 200, mid_sync: false, fault }];
        assert!(trial.case.unclaimed_families().contains(&"slow-disk"));
        let (case, recording, results) = (&trial.case, &trial.recording, &trial.results);
        let context = ReportContext::new(&Report { case, recording, results, replay: "", frequency: None });
        assert_eq!(matching_failures(&context), Vec::<&FailureMode>::new());
    }
}
