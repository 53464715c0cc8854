//! Faults that affect individual messages: loss, duplication, reordering, corruption and limited bandwidth.
//!
//! `netsplit_runtime::net::conditions` describes their effect on links between nodes and on TCP connections.

use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::episodes::fault_per_episode;
use crate::target::TargetSpec;
use crate::{Cluster, Fault, MessageFault, Nemesis, Phase, Schedule};

/// Drops packets.
pub const LOSS: Nemesis = Nemesis {
    name: "loss",
    about: "drops some packets, which TCP retransmits",
    families: &["loss"],
    schedule: |rng, cluster, phase| message_fault_schedule(rng, cluster, phase, MessageFault::Loss),
};

/// Delivers messages twice.
pub const DUPLICATION: Nemesis = Nemesis {
    name: "duplication",
    about: "delivers some messages between nodes twice",
    families: &["duplication"],
    schedule: |rng, cluster, phase| message_fault_schedule(rng, cluster, phase, MessageFault::Duplication),
};

/// Delivers messages out of order.
pub const REORDERING: Nemesis = Nemesis {
    name: "reordering",
    about: "delivers some messages between nodes out of order",
    families: &["reordering"],
    schedule: |rng, cluster, phase| message_fault_schedule(rng, cluster, phase, MessageFault::Reordering),
};

/// Corrupts packets.
pub const CORRUPTION: Nemesis = Nemesis {
    name: "corruption",
    about: "corrupts some packets, which the receiver's checksum rejects",
    families: &["corruption"],
    schedule: |rng, cluster, phase| message_fault_schedule(rng, cluster, phase, MessageFault::Corruption),
};

/// Delivers messages late, or delivers late duplicates.
///
/// A late message can belong to an earlier term or a finished transaction, and reach a node that has since moved on.
/// Swapping two adjacent messages rarely has that effect.
pub const LATE_MESSAGES: Nemesis = Nemesis {
    name: "late",
    about: "delays individual messages between nodes by up to 2.5 seconds, or delivers a late duplicate",
    families: &["reordering", "duplication"],
    schedule: |rng, cluster, phase| {
        fault_per_episode(rng, phase, |rng| {
            let hosts = TargetSpec::select_from_any(&TARGET_SPECS, rng, cluster);
            let message_fault = if rng.random() { MessageFault::Delay } else { MessageFault::Echo };
            Fault::Weather { hosts, mishap: message_fault, permille: rng.random_range(5..=150) }
        })
    },
};

/// Limits the bandwidth of links.
pub const BANDWIDTH: Nemesis = Nemesis {
    name: "bandwidth",
    about: "limits the bandwidth of links, so that messages queue and arrive late",
    families: &["slow"],
    schedule: |rng, cluster, phase| {
        fault_per_episode(rng, phase, |rng| {
            let hosts = TargetSpec::select_from_any(&TARGET_SPECS, rng, cluster);
            Fault::Throttle { hosts, bytes_per_s: 250 << rng.random_range(0..6) }
        })
    },
};

const TARGET_SPECS: [TargetSpec; 4] =
    [TargetSpec::AnyHost, TargetSpec::Minority, TargetSpec::AllHosts, TargetSpec::AllHosts];

/// Generates faults that affect 1% to 40% of the messages on the links of one host, a minority or all hosts.
fn message_fault_schedule(
    rng: &mut ChaCha8Rng,
    cluster: &Cluster,
    phase: Phase,
    message_fault: MessageFault,
) -> Schedule {
    fault_per_episode(rng, phase, |rng| {
        let hosts = TargetSpec::select_from_any(&TARGET_SPECS, rng, cluster);
        Fault::Weather { hosts, mishap: message_fault, permille: rng.random_range(10..=400) }
    })
}
