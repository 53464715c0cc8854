//! One-way partitions: messages are dropped in one direction and delivered in the other.
//!
//! Real networks fail this way, for example because of a full switch table or a one-sided firewall rule. The fault
//! breaks the assumption that a node can reach every peer that it hears from. A connection can still be opened across
//! the partition, because the simulated network completes the handshake, but the data sent on it is lost.

use rand::RngExt;

use crate::episodes::fault_per_episode;
use crate::target::sample_hosts;
use crate::{Fault, Nemesis};

/// Drops all messages to or from one host, or from one half of the hosts to the other half.
pub const ONE_WAY: Nemesis = Nemesis {
    name: "one-way",
    about: "drops messages from some hosts to others, but not in the opposite direction",
    families: &["one-way"],
    schedule: |rng, cluster, phase| {
        fault_per_episode(rng, phase, |rng| {
            let hosts = cluster.hosts();
            let side_size = if rng.random() { 1 } else { hosts.len() / 2 };
            let chosen_hosts = sample_hosts(rng, &hosts, side_size);
            let remaining_hosts = cluster.hosts_except(&chosen_hosts);
            if rng.random() {
                Fault::OneWay { from: chosen_hosts, to: remaining_hosts }
            } else {
                Fault::OneWay { from: remaining_hosts, to: chosen_hosts }
            }
        })
    },
};

/// Drops messages on one link in one direction, which is the smallest possible partition.
pub const ONE_WAY_LINK: Nemesis = Nemesis {
    name: "one-way-link",
    about: "drops messages from one node to one other node, but not in the opposite direction",
    families: &["one-way"],
    schedule: |rng, cluster, phase| {
        fault_per_episode(rng, phase, |rng| {
            let from = sample_hosts(rng, &cluster.nodes, 1);
            let other_hosts = cluster.hosts_except(&from);
            Fault::OneWay { from, to: sample_hosts(rng, &other_hosts, 1) }
        })
    },
};
