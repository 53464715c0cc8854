//! The list of buggy variants. Each variant is a system with one deliberate bug, paired with its correct
//! implementation. A new variant also needs entries in other files, which `harness/CONTRIBUTING.md` lists.

use std::time::Duration;

use netsplit_campaign::SweepError;
use netsplit_campaign::cell::{Cell, RunParams, RunSize};

use crate::judge::signature::Signature;
use crate::registry::{Registry, UnknownNameError};

/// The length of a run's main phase. Shorter runs miss bugs that need several faults.
const RUN_LENGTH: Duration = Duration::from_secs(15);

/// A deliberate bug, the conditions that trigger it and the anomalies that it causes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bug {
    /// The name of the buggy variant.
    pub system: &'static str,
    /// The name of the correct implementation.
    pub twin: &'static str,
    /// The name of the workload that triggers the bug.
    pub workload: &'static str,
    /// The nemeses that trigger the bug, or `none` if no fault is needed.
    pub nemesis: &'static str,
    /// The anomalies that the bug causes. Any one of them counts as a detection.
    pub anomalies: &'static [&'static str],
}

impl Bug {
    /// Checks that `registry` contains the bug's systems, workload and nemeses.
    pub fn check_registered(&self, registry: &Registry) -> Result<(), UnknownNameError> {
        registry.system(self.system)?;
        registry.system(self.twin)?;
        registry.workload(self.workload)?;
        registry.parse_nemesis_list(self.nemesis)?;
        Ok(())
    }

    /// Returns `true` if `signature` has one of the bug's expected anomalies.
    pub fn is_detected_by(&self, signature: &Signature) -> bool {
        self.anomalies.contains(&signature.anomaly.as_str())
    }

    /// Returns the cell of the buggy variant and the cell of the correct implementation.
    pub fn cells(&self) -> [Cell; 2] {
        [self.system, self.twin].map(|system| Cell::new(system, self.workload, self.nemesis))
    }

    /// Returns the first signature that counts as a detection of this bug.
    pub fn find_detection(&self, signatures: &[Signature]) -> Option<Signature> {
        signatures.iter().find(|signature| self.is_detected_by(signature)).cloned()
    }

    /// Runs seeds 0 through `last_seed`, and returns the first seed that detects the bug along with its signature.
    pub fn first_detection(&self, last_seed: u64, registry: &Registry) -> Result<Option<(u64, Signature)>, SweepError> {
        let [buggy_cell, _] = self.cells();
        for seed in 0..=last_seed {
            if let Some(signature) = self.find_detection(&run_params(&buggy_cell, seed).run(registry)?.signatures()) {
                return Ok(Some((seed, signature)));
            }
        }
        Ok(None)
    }
}

/// Returns the parameters of a run that looks for a bug.
pub fn run_params(cell: &Cell, seed: u64) -> RunParams {
    RunParams { cell: cell.clone(), size: RunSize::with_length(RUN_LENGTH), seed, cluster: None }
}

const STALE_READ_ANOMALIES: &[&str] = &["stale-read", "non-linearizable"];
const STALE_OR_LOST_UPDATE_ANOMALIES: &[&str] = &["lost-update", "stale-read", "non-linearizable"];
const LOST_WRITE_ANOMALIES: &[&str] = &["lost"];
const OVERCOUNT_ANOMALIES: &[&str] = &["above-upper-bound", "inexact-final-read"];
const SPLIT_BRAIN: &[&str] = &["two-leaders", "duplicated", "went-back"];
const TORN_TRANSACTION_ANOMALIES: &[&str] = &["torn-swap", "fractured-read"];
const TWO_LOCK_HOLDERS: &[&str] = &["non-linearizable", "stale-read", "token-not-newer", "stale-token-accepted"];
const LOST_APPENDS: &[&str] = &["incompatible-order", "G0-process", "G0-realtime", "G1c-realtime", "G-single-realtime"];
const SKEWED_READS: &[&str] = &["G-single", "G-single-realtime", "G2-item", "incompatible-order"];

/// All deliberate bugs.
pub const BUGS: &[Bug] = &[
    bug("redis-stale-cache", "redis", "register", "none", STALE_READ_ANOMALIES),
    bug("redis-everysec", "redis", "set", "power-loss", LOST_WRITE_ANOMALIES),
    bug("cache-fill-race", "redis-cache", "retarget", "none", STALE_READ_ANOMALIES),
    bug("ping-pong-volatile", "ping-pong-durable", "ping", "crash", &["below-lower-bound", "went-back"]),
    bug("redis-failover", "redis", "set", "partition", LOST_WRITE_ANOMALIES),
    bug("redis-wait", "redis", "claim", "partition", STALE_OR_LOST_UPDATE_ANOMALIES),
    bug("redis-wait-longest", "redis", "set", "partition", LOST_WRITE_ANOMALIES),
    bug("quorum-weak", "quorum", "retarget", "partition", STALE_READ_ANOMALIES),
    bug("quorum-no-write-back", "quorum", "retarget", "loss", STALE_READ_ANOMALIES),
    bug("quorum-lww", "quorum", "retarget", "skew", STALE_READ_ANOMALIES),
    bug("quorum-sloppy", "quorum", "retarget", "partition", STALE_READ_ANOMALIES),
    bug("quorum-sloppy-lww", "quorum", "retarget", "partition", STALE_READ_ANOMALIES),
    bug("crdt-lossy", "crdt", "counter", "none", &["below-lower-bound", "inexact-final-read"]),
    bug("raft-stale-read", "raft", "register", "none", STALE_READ_ANOMALIES),
    bug("raft-no-fsync", "raft", "register", "power-loss", &["lost", "stale-read", "non-linearizable"]),
    bug("raft-reply-before-commit", "raft", "register", "partition,crash", STALE_READ_ANOMALIES),
    bug("redis-resend", "redis", "counter", "slow", OVERCOUNT_ANOMALIES),
    bug("redis-cas-race", "redis", "register", "none", STALE_OR_LOST_UPDATE_ANOMALIES),
    bug("redis-cache-deaf", "redis-cache", "retarget", "partition", STALE_READ_ANOMALIES),
    bug("quorum-off-by-one", "quorum", "retarget", "flapping", STALE_READ_ANOMALIES),
    bug("quorum-no-fsync", "quorum", "retarget", "power-loss", STALE_READ_ANOMALIES),
    bug("quorum-tied", "quorum", "retarget", "none", STALE_READ_ANOMALIES),
    bug("quorum-sloppy-forgetful", "quorum-sloppy", "set", "partition", LOST_WRITE_ANOMALIES),
    bug("crdt-sum", "crdt", "counter", "none", OVERCOUNT_ANOMALIES),
    bug("crdt-no-fsync", "crdt", "set", "power-loss", LOST_WRITE_ANOMALIES),
    bug("raft-minority-commit", "raft", "register", "partition", STALE_READ_ANOMALIES),
    bug("raft-any-leader", "raft", "register", "partition,crash", STALE_READ_ANOMALIES),
    bug("crdt-resurrects", "crdt", "lifecycle", "none", &["overwritten", "divergence"]),
    bug("raft-repeats", "raft", "counter", "duplication", OVERCOUNT_ANOMALIES),
    bug(
        "redis-ring-twice",
        "redis-ring",
        "lifecycle",
        "swarm",
        &["never-written", "thin-air-read", "non-linearizable"],
    ),
    bug("leader-no-fence", "leader", "job", "pause,leader", SPLIT_BRAIN),
    bug("leader-wall-clock", "leader", "job", "pause,skew", SPLIT_BRAIN),
    bug("map-reduce-no-ids", "map-reduce", "words", "crash", &["double-counted", "under-counted"]),
    bug("registry-unresolved", "registry", "names", "partition", &["divergence"]),
    bug("supervisor-no-handoff", "supervisor", "children", "partition", LOST_WRITE_ANOMALIES),
    bug("supervisor-replaces", "supervisor", "children", "partition", LOST_WRITE_ANOMALIES),
    bug("supervisor-no-resume", "supervisor", "children", "partition,crash", LOST_WRITE_ANOMALIES),
    bug("supervisor-both-stay", "supervisor", "children", "partition", &["runs-twice", "lost"]),
    bug("supervisor-no-fsync", "supervisor", "children", "blackout", LOST_WRITE_ANOMALIES),
    bug("mailbox-resend", "mailbox", "mail", "loss", &["reordered"]),
    bug("groups-no-monitor", "groups", "presence", "crash", &["dead-member"]),
    bug("three-phase-commit", "two-phase-commit", "swap", "halves", TORN_TRANSACTION_ANOMALIES),
    bug("two-phase-commit-forgetful", "two-phase-commit", "swap", "rolling-restart", TORN_TRANSACTION_ANOMALIES),
    bug("two-phase-commit-broken-promise", "two-phase-commit", "swap", "power-loss", TORN_TRANSACTION_ANOMALIES),
    bug("two-phase-commit-early-release", "two-phase-commit", "swap", "none", TORN_TRANSACTION_ANOMALIES),
    bug("two-phase-commit-impatient", "two-phase-commit", "swap", "halves", TORN_TRANSACTION_ANOMALIES),
    bug(
        "two-phase-commit-torn-log",
        "two-phase-commit",
        "set",
        "slow-disk,power-loss,rolling-restart",
        LOST_WRITE_ANOMALIES,
    ),
    bug("tables-force-load", "tables", "set", "crash", LOST_WRITE_ANOMALIES),
    bug("tables-dirty-read", "tables", "append", "none", SKEWED_READS),
    bug("tables-local-lock", "tables", "swap", "none", TORN_TRANSACTION_ANOMALIES),
    bug("tables-no-sync", "tables", "set", "power-loss", LOST_WRITE_ANOMALIES),
    bug("tables-early-start", "tables", "register", "crash", STALE_READ_ANOMALIES),
    bug("leader-double-vote", "leader", "job", "crash", SPLIT_BRAIN),
    bug("redis-everysec", "redis", "lock", "power-loss", TWO_LOCK_HOLDERS),
    bug("raft-reply-before-commit", "raft", "append", "partition,crash", LOST_APPENDS),
    bug("redis-torn-multi", "redis", "register", "power-loss", STALE_READ_ANOMALIES),
];

const fn bug(
    system: &'static str,
    correct_system: &'static str,
    workload: &'static str,
    nemesis: &'static str,
    anomalies: &'static [&'static str],
) -> Bug {
    Bug { system, twin: correct_system, workload, nemesis, anomalies }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_buggy_variant_is_listed() {
        let registry = Registry::builtin();
        for system in registry
            .systems()
            .iter()
            .chain(registry.buggy_variants())
            .filter(|system| system.claims.iter().any(|claim| claim.weakened))
        {
            let has_row = BUGS.iter().any(|bug| bug.system == system.name);
            assert!(has_row, "the buggy variant {} has no entry in BUGS", system.name);
        }
    }

    #[test]
    fn variant_and_correct_system_are_registered_and_support_the_workload() {
        let registry = Registry::builtin();
        for bug in BUGS.iter().filter(|bug| registry.system(bug.system).is_ok()) {
            let workload = registry.workload(bug.workload).unwrap_or_else(|error| panic!("{}: {error}", bug.system));
            for name in [bug.system, bug.twin] {
                let system = registry.system(name).unwrap_or_else(|error| panic!("{}: {error}", bug.system));
                assert_eq!(registry.check_supported(workload, system), Ok(()), "{name}");
            }
        }
    }

    #[test]
    fn every_buggy_variant_has_a_deliberate_bug_in_the_catalog() {
        for name in BUGS.iter().map(|bug| bug.system) {
            assert!(
                netsplit_runtime::catalog::DeliberateBug::for_system(name).is_some(),
                "{name} has no entry in system/bugs.rs"
            );
        }
    }
}
