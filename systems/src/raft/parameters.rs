//! The parameters of `raft`, and the guarantee that follows from them.

use std::time::Duration;

use netsplit_runtime::system::parameters::{
    Consequences, Design, Domain, Parameter, Parameters, REGION, Value, Weakness,
};

use super::RAFT;
use super::buggy::RAFT_STALE_READ;
use super::consensus::ElectionTimeout;
use crate::node::Node;
use crate::system::description::{STALE_READ_ANOMALIES, SystemDescription};
use crate::system::{Level, Offer, System, claims, fixed_in};

const ELECTION_TIMEOUT: Parameter = Parameter {
    name: "election-timeout",
    about: "A follower starts an election after one to two times this long without a leader. The leader sends three \
            heartbeats in this time.",
    domain: Domain::Duration(Duration::from_millis(30), Duration::from_secs(30)),
    default: "300ms, multiplied like the other timeouts of the nodes",
};

const READS: Parameter = Parameter {
    name: "reads",
    about: "How a link is read. `log` appends the read to the log. With `read-index`, the leader confirms its term with a \
            majority and syncs nothing, unless the read counts a click. With `lease`, the leader skips that \
            confirmation while its clock shows a valid lease. With `local`, any node responds from its own state.",
    domain: Domain::Choice(&["log", "read-index", "lease", "local"]),
    default: "log",
};

/// The time that a restarted node needs to find the leader and apply its log, at the default election timeout.
const CATCH_UP_TIME: Duration = Duration::from_secs(1);

/// A click is counted after the response, and a transaction would not be ordered with the local reads.
const WITH_LOCAL_READS: System = System {
    offers: &[Offer::Links, Offer::Retarget, Offer::Claim, Offer::CompareAndSet, Offer::Delete],
    claims: claims::TIMELINE,
    start: RAFT.start,
    ..RAFT_STALE_READ
};

/// A pause does not break the lease, because the clock keeps running and the leader reads it after the request arrives.
const WITH_LEASE_READS: System = System {
    gives_up: "availability without a majority and during an election, and fresh reads if the leader's clock falls behind",
    claims: &[claims::holds(Level::Linearizable, claims::WITHOUT_SKEW)],
    story: SystemDescription {
        mechanism: "This variant is Raft with a leader lease. Each heartbeat that a majority acknowledges extends the \
                    lease. While its clock shows a valid lease, the leader serves reads from its own state.",
        failures: &[fixed_in(
            "raft",
            STALE_READ_ANOMALIES,
            "Confirm the leadership with a majority before each read (`reads=read-index`).",
            "One round trip to a majority per batch of reads.",
        )],
    },
    ..RAFT
};

const WEAKNESSES: &[Weakness] = &[
    Weakness {
        parameter: READS.name,
        value: Some(Value::Word("local")),
        effect: "every node serves reads from its own state without asking the leader",
        safer_values: &[Value::Word("read-index")],
        hazard: None,
        example: Some("raft-stale-read"),
    },
    Weakness {
        parameter: READS.name,
        value: Some(Value::Word("lease")),
        effect: "a leader serves reads without asking a majority while its clock shows a valid lease",
        safer_values: &[Value::Word("read-index")],
        hazard: None,
        example: None,
    },
];

pub(crate) const DESIGN: Design = Design {
    system: RAFT.name,
    parameters: &[ELECTION_TIMEOUT, READS, REGION],
    weaknesses: WEAKNESSES,
    presets: &[],
    described_defaults: |_| Parameters(&[(ELECTION_TIMEOUT.name, Value::Duration(ElectionTimeout::DEFAULT.base))]),
    has_initial_leader: false,
    derive: &|parameters, node_count| {
        let election_time = 2 * parameters.duration(&ELECTION_TIMEOUT).unwrap_or_default();
        // A smaller cluster has no majority after it has lost a disk.
        let claims = if node_count >= 3 {
            RAFT.claims
        } else {
            const { &[claims::holds(Level::Linearizable, claims::WITH_RESIZE)] }
        };
        let system = System { gives_up: "availability without a majority, and during an election", claims, ..RAFT };
        Ok(match ReadKind::new(parameters) {
            ReadKind::Local => {
                Consequences { convergence_time: CATCH_UP_TIME, election_time, ..Consequences::new(WITH_LOCAL_READS) }
            }
            ReadKind::Lease => Consequences { election_time, ..Consequences::new(WITH_LEASE_READS) },
            _ => Consequences { election_time, ..Consequences::new(system) },
        })
    },
};

/// How a link is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReadKind {
    Log,
    /// The protocol of section 6.4 of Ongaro's dissertation.
    ReadIndex,
    /// Like `ReadIndex`, but a leader with a valid lease skips the confirmation.
    Lease,
    Local,
    /// The read is appended to the log, but the response comes from the local state. Only a buggy variant does this.
    BeforeLog,
}

impl ReadKind {
    pub(super) fn new(parameters: Parameters) -> ReadKind {
        match parameters.word(&READS) {
            Some("read-index") => ReadKind::ReadIndex,
            Some("lease") => ReadKind::Lease,
            Some("local") => ReadKind::Local,
            _ => ReadKind::Log,
        }
    }
}

pub(super) fn election_timeout(node: &Node) -> ElectionTimeout {
    match node.parameters.duration(&ELECTION_TIMEOUT) {
        Some(base) => ElectionTimeout { base, scale: 1 },
        None => ElectionTimeout { scale: node.net.timeout_scale(), ..ElectionTimeout::DEFAULT },
    }
}

/// Returns whether `node` waits for the first node to win the first election. A study puts that node into the region
/// that the parameters name.
pub(super) fn yields_first_election(node: &Node) -> bool {
    node.parameters.get(&REGION).is_some() && node.all_nodes()[0] != node.id
}
