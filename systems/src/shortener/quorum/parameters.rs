//! The parameters of `quorum`, and the guarantee that follows from them.
//!
//! Sources: Gifford, "Weighted voting for replicated data" (1979), for the overlap of quorums, and `DeCandia` et al. 2007
//! (Dynamo) for timestamps, hints and sloppy quorums.

use std::time::Duration;

use netsplit_runtime::clients::shortener::{OVERLAPPING_DELETES, UPSERTS};
use netsplit_runtime::system::parameters::{
    Consequences, Design, Domain, Hazard, Parameter, Parameters, REGIONS, Value, Weakness,
};

use super::QUORUM;
use super::buggy::{CLOCK_SKEW_FAILURE, QUORUM_NO_WRITE_BACK, QUORUM_WEAK, SLOPPY_QUORUM_FAILURE};
use super::quorums::QuorumRule;
use super::variant::{HandoffPolicy, ReadRepair, Refill, VariantConfig};
use super::version::VersionSource;
use crate::node::majority;
use crate::system::description::SystemDescription;
use crate::system::{Claim, Level, LossReason, Offer, System, claims};

const R: Parameter = Parameter {
    name: "r",
    about: "The replicas that a read waits for. `local` is a majority of the coordinator's region (Cassandra's \
            `LOCAL_QUORUM`), and `each` is a majority of every region (`EACH_QUORUM`).",
    domain: Domain::Quorum,
    default: "majority",
};

const W: Parameter = Parameter {
    name: "w",
    about: "The replicas that must have a write before it is acknowledged.",
    domain: Domain::Quorum,
    default: "majority",
};

const READ_REPAIR: Parameter = Parameter {
    name: "read-repair",
    about: "When a read stores its value on W replicas before it responds. `mismatch` does so if the replies differ. \
            `always` does so unless W replies had the value, which linearizability needs if R is not a majority.",
    domain: Domain::Choice(&["mismatch", "always", "off"]),
    default: "mismatch",
};

const VERSIONS: Parameter = Parameter {
    name: "versions",
    about: "How writes are ordered. With `counter`, an update first reads the version from R replicas, so it takes two \
            rounds. With `timestamp`, it takes one round, relies on the clocks, and does not check that the link exists. \
            `timestamp-after-read` does check that.",
    domain: Domain::Choice(&["counter", "timestamp", "timestamp-after-read"]),
    default: "counter",
};

const SLOPPY: Parameter = Parameter {
    name: "sloppy",
    about: "Whether a node substitutes for a replica that has timed out, so that its hint counts toward the quorum.",
    domain: Domain::Switch,
    default: "false",
};

const HANDOFF: Parameter = Parameter {
    name: "handoff",
    about: "Whether a node keeps a hint for a replica that has missed a write, and delivers it later.",
    domain: Domain::Switch,
    default: "true, unless the other parameters make reads linearizable",
};

const FSYNC: Parameter = Parameter {
    name: "fsync",
    about: "When a replica syncs its disk: before it acknowledges a write, every second, or every 10 s. `periodic` is the \
            default of Cassandra's `commitlog_sync`.",
    domain: Domain::Choice(&["always", "everysec", "periodic"]),
    default: "always",
};

const NO_HANDOFF: (&str, Value) = (HANDOFF.name, Value::Switch(false));
const IS_SLOPPY: (&str, Value) = (SLOPPY.name, Value::Switch(true));
const LAST_WRITE_WINS: (&str, Value) = (VERSIONS.name, Value::Word("timestamp-after-read"));

pub(super) const NO_WRITE_BACK: Parameters = Parameters(&[(READ_REPAIR.name, Value::Word("off")), NO_HANDOFF]);
pub(super) const WEAK: Parameters = Parameters(&[(R.name, Value::Count(1)), (W.name, Value::Count(1)), NO_HANDOFF]);
pub(super) const LWW: Parameters = Parameters(&[LAST_WRITE_WINS]);
pub(super) const SLOPPY_QUORUMS: Parameters = Parameters(&[IS_SLOPPY]);
pub(super) const SLOPPY_LWW: Parameters = Parameters(&[LAST_WRITE_WINS, IS_SLOPPY]);

const SYNCS_EVERY_SECOND: Weakness = Weakness {
    parameter: FSYNC.name,
    value: Some(Value::Word("everysec")),
    effect: "a replica acknowledges a write at once, but syncs its disk only once per second",
    safer_values: &[Value::Word("always")],
    hazard: Some(Hazard::Fault("power-loss")),
    example: None,
};

const WEAKNESSES: &[Weakness] = &[
    SYNCS_EVERY_SECOND,
    Weakness {
        value: Some(Value::Word("periodic")),
        effect: "a replica acknowledges a write at once, but syncs its disk only every 10 s",
        ..SYNCS_EVERY_SECOND
    },
    Weakness {
        parameter: SLOPPY.name,
        value: Some(Value::Switch(true)),
        effect: "a node stands in for unreachable replicas, and counts them toward the quorum",
        safer_values: &[Value::Switch(false)],
        hazard: None,
        example: Some("quorum-sloppy"),
    },
    Weakness {
        parameter: VERSIONS.name,
        value: Some(Value::Word("timestamp-after-read")),
        effect: "the write with the highest wall-clock timestamp wins, even if it happened first",
        safer_values: &[Value::Word("counter")],
        hazard: Some(Hazard::Fault("skew")),
        example: Some("quorum-lww"),
    },
    Weakness {
        parameter: VERSIONS.name,
        value: Some(Value::Word("timestamp")),
        effect: "an update reads no replica first, and the write with the highest wall-clock timestamp wins",
        safer_values: &[Value::Word("counter")],
        hazard: Some(Hazard::Fault("skew")),
        example: Some("quorum-lww"),
    },
    Weakness {
        parameter: READ_REPAIR.name,
        value: Some(Value::Word("off")),
        effect: "a read returns a value without first storing it on W replicas",
        safer_values: &[Value::Word("mismatch"), Value::Word("always")],
        hazard: None,
        example: Some("quorum-no-write-back"),
    },
    Weakness {
        parameter: R.name,
        value: None,
        effect: "a request consults only that many replicas",
        safer_values: &[Value::Majority, Value::All],
        hazard: None,
        example: Some("quorum-weak"),
    },
    Weakness {
        parameter: W.name,
        value: None,
        effect: "a write is acknowledged as soon as that many replicas have it",
        safer_values: &[Value::Majority, Value::All],
        hazard: None,
        example: Some("quorum-weak"),
    },
    Weakness {
        parameter: READ_REPAIR.name,
        value: Some(Value::Word("mismatch")),
        effect: "a read whose replies agree returns the value, even if fewer than W replicas have it",
        safer_values: &[Value::Word("always")],
        hazard: None,
        example: None,
    },
    Weakness {
        parameter: HANDOFF.name,
        value: Some(Value::Switch(false)),
        effect: "no node resends a write that a replica has missed",
        safer_values: &[Value::Switch(true)],
        hazard: None,
        example: None,
    },
];

pub(crate) const DESIGN: Design = Design {
    system: QUORUM.name,
    parameters: &[R, W, READ_REPAIR, VERSIONS, SLOPPY, HANDOFF, REGIONS, FSYNC],
    weaknesses: WEAKNESSES,
    presets: &[
        ("quorum-no-write-back", NO_WRITE_BACK),
        ("quorum-weak", WEAK),
        ("quorum-lww", LWW),
        ("quorum-sloppy", SLOPPY_QUORUMS),
        ("quorum-sloppy-lww", SLOPPY_LWW),
    ],
    described_defaults: |_| Parameters::DEFAULTS,
    has_initial_leader: false,
    derive: &derive,
};

/// Returns the number of nodes in each region of a cluster of `replica_count` nodes.
pub(super) fn region_sizes(parameters: Parameters, replica_count: usize) -> Vec<usize> {
    parameters.region_sizes().unwrap_or_else(|| vec![replica_count])
}

impl VariantConfig {
    /// Returns the settings for a cluster with these regions.
    pub(super) fn new(parameters: Parameters, region_sizes: &[usize]) -> VariantConfig {
        let replica_count = region_sizes.iter().sum();
        let quorum_rule = |parameter| match parameters.word(parameter) {
            Some("local") => QuorumRule::Local,
            Some("each") => QuorumRule::Each,
            _ => QuorumRule::Any(parameters.count(parameter, replica_count).unwrap_or(majority(replica_count))),
        };
        let sync_interval = match parameters.word(&FSYNC) {
            Some("everysec") => Some(Duration::from_secs(1)),
            Some("periodic") => Some(Duration::from_secs(10)),
            _ => None,
        };
        let config = VariantConfig {
            read_quorum: quorum_rule(&R),
            write_quorum: quorum_rule(&W),
            read_repair: match parameters.word(&READ_REPAIR) {
                Some("off") => ReadRepair::Off,
                Some("always") => ReadRepair::Always,
                _ => ReadRepair::OnMismatch,
            },
            version_source: match parameters.word(&VERSIONS) {
                Some("timestamp") => VersionSource::WallClockWithoutRead,
                Some("timestamp-after-read") => VersionSource::WallClock,
                _ => VersionSource::Counter,
            },
            sync_before_ack: sync_interval.is_none(),
            sync_interval,
            is_sloppy: parameters.switch(&SLOPPY) == Some(true),
            hinted_handoff: None,
            refill: Refill::BeforeServing,
            uses_crash_vectors: true,
            needs_both_lists: true,
        };
        // Without overlapping quorums and read repair, nothing else brings a replica up to date after a fault.
        let needs_hints = config.is_sloppy || !config.has_atomic_reads(region_sizes);
        let uses_hints = parameters.switch(&HANDOFF).unwrap_or(needs_hints);
        VariantConfig { hinted_handoff: uses_hints.then_some(HandoffPolicy::UntilStored), ..config }
    }

    /// Returns whether a read sees every value that was acknowledged or read before, as long as quorums are strict.
    fn has_atomic_reads(&self, region_sizes: &[usize]) -> bool {
        let reads_overlap = |holders| self.read_quorum.overlaps(holders, region_sizes);
        let holders_without_repair = match self.read_repair {
            ReadRepair::Off => QuorumRule::Any(1),
            ReadRepair::OnMismatch => self.read_quorum,
            ReadRepair::Always => self.write_quorum,
        };
        reads_overlap(self.write_quorum) && reads_overlap(holders_without_repair)
    }
}

const MECHANISM: &str = "Every node stores a versioned replica of every link. A write completes when W replicas have stored \
                         it, and a read returns the highest version among the first R replies.";

/// Returns the ways in which these settings fail. Each has the fix of the preset with the same flaw.
fn describe(config: &VariantConfig, region_sizes: &[usize]) -> SystemDescription {
    let mut failures = Vec::new();
    if config.version_source != VersionSource::Counter {
        failures.push(CLOCK_SKEW_FAILURE);
    }
    if config.is_sloppy {
        failures.push(SLOPPY_QUORUM_FAILURE);
    }
    if !config.read_quorum.overlaps(config.write_quorum, region_sizes) {
        failures.push(QUORUM_WEAK.story.failures[0]);
    } else if !config.has_atomic_reads(region_sizes) {
        failures.push(QUORUM_NO_WRITE_BACK.story.failures[0]);
    }
    SystemDescription { mechanism: MECHANISM, failures: failures.leak() }
}

/// Timestamps order the updates if the clocks agree. Counters do so if each update reads the latest version.
fn loss_reasons(config: &VariantConfig, region_sizes: &[usize]) -> &'static [LossReason] {
    if config.version_source != VersionSource::Counter {
        &[LossReason::ClockSkew, LossReason::LostDisk]
    } else if !config.has_atomic_reads(region_sizes) {
        &[LossReason::DisjointQuorums, LossReason::LostDisk]
    } else if config.is_sloppy {
        &[LossReason::SloppyQuorum, LossReason::LostDisk]
    } else {
        &[]
    }
}

/// A new disk needs another replica from each write quorum. Only majorities in one region have a meaning at every size.
fn linearizable_claims(config: &VariantConfig, parameters: Parameters, region_sizes: &[usize]) -> &'static [Claim] {
    let is_majority = |parameter| parameters.get(parameter).is_none_or(|value| value == Value::Majority);
    if config.write_quorum.min_size(region_sizes) < 2 {
        claims::LINEARIZABLE
    } else if is_majority(&R) && is_majority(&W) && region_sizes.len() == 1 && config.hinted_handoff.is_none() {
        QUORUM.claims
    } else {
        const { &[claims::holds(Level::Linearizable, claims::WITH_NEW_DISKS)] }
    }
}

/// Removes power loss from the faults that `claims` cover.
fn without_power_loss(claims: &[Claim]) -> &'static [Claim] {
    let narrow = |claim: &Claim| {
        let families: Vec<&str> = claim.under.iter().copied().filter(|family| *family != "power-loss").collect();
        Claim { under: families.leak(), ..*claim }
    };
    claims.iter().map(narrow).collect::<Vec<_>>().leak()
}

fn derive(parameters: Parameters, replica_count: usize) -> Result<Consequences, &'static str> {
    let region_sizes = region_sizes(parameters, replica_count);
    let config = VariantConfig::new(parameters, &region_sizes);
    if config.is_sloppy && config.hinted_handoff.is_none() {
        return Err("a sloppy quorum needs hints; remove `handoff=false`");
    }
    let needs_clocks = config.version_source != VersionSource::Counter;
    let story = describe(&config, &region_sizes);
    let offers = match config.version_source {
        VersionSource::WallClockWithoutRead => {
            &[Offer::Links, Offer::Retarget, Offer::Delete, OVERLAPPING_DELETES, UPSERTS]
        }
        _ => QUORUM.offers,
    };
    let loss_reasons = Some(loss_reasons(&config, &region_sizes));
    let is_linearizable = config.has_atomic_reads(&region_sizes) && !config.is_sloppy;
    let claims = match (config.hinted_handoff, needs_clocks) {
        (_, true) if is_linearizable => const { &[claims::holds(Level::Linearizable, claims::WITHOUT_SKEW)] },
        (_, false) if is_linearizable => linearizable_claims(&config, parameters, &region_sizes),
        (None, _) => const { &[claims::holds(Level::Eventual, &["none"])] },
        (Some(_), true) => const { &[claims::holds(Level::Eventual, claims::WITHOUT_SKEW)] },
        (Some(_), false) => claims::EVENTUAL,
    };
    let claims = if config.sync_before_ack { claims } else { without_power_loss(claims) };
    let gives_up = if is_linearizable && !config.sync_before_ack {
        "its latest writes in a power loss, availability without its quorums, and operations that need consensus"
    } else if is_linearizable {
        "availability without its quorums, and operations that need consensus"
    } else if config.is_sloppy || !config.read_quorum.overlaps(config.write_quorum, &region_sizes) {
        "fresh reads, and an update can lose to an earlier one that it did not see"
    } else {
        "linearizability: while a write is in progress, a read can return the old URL after another returned the new one"
    };
    Ok(Consequences { loss_reasons, ..Consequences::new(System { offers, claims, gives_up, story, ..QUORUM }) })
}
