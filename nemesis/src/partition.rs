//! Network partitions between groups of hosts.
//!
//! The partition shapes come from three sources:
//!
//! - Jepsen (`jepsen.nemesis`): halves, isolated node, bridge and majorities ring.
//! - Majumdar & Niksic, "Why is random testing effective for partition tolerance bugs?" (POPL 2018): uniform sizes and
//!   uniform blocks.
//! - Isolating the shared store, which is the worst case for systems that have one.
//!
//! Each shape comes in two kinds ([`CutKind`]). A *stall* holds messages, as if TCP retransmitted them. A *drop* loses
//! packets, so TCP must retransmit them after the partition heals, or time out.

use rand::RngExt;
use rand::seq::{IndexedRandom, SliceRandom};
use rand_chacha::ChaCha8Rng;

use crate::episodes::fault_per_episode;
use crate::target::{TargetSpec, sample_hosts};
use crate::{CLIENTS, Cluster, CutKind, Fault, Nemesis, Phase, Schedule};

/// Injects a sequence of partitions of random shapes and kinds.
pub const PARTITION: Nemesis = Nemesis {
    name: "partition",
    about: "partitions the network in varied shapes, or isolates the leader, Redis or the clients; messages are held \
         or dropped",
    families: PARTITION_FAMILIES,
    schedule: |rng, cluster, phase| {
        let shapes: &[PartitionGenerator] = &[
            split_in_halves,
            isolate_one,
            isolate_leader,
            // If the system has no Redis, this isolates a random node.
            |rng, cluster| isolate(rng, cluster, TargetSpec::Redis),
            split_in_halves_with_clients,
            split_with_uniform_size,
            split_with_bridge,
            majorities_ring,
        ];
        fault_per_episode(rng, phase, |rng| shapes.choose(rng).expect("the list of shapes is not empty")(rng, cluster))
    },
};

/// Partitions the hosts into two random halves.
pub const HALVES: Nemesis = Nemesis {
    name: "halves",
    about: "partitions the hosts into two random halves",
    families: PARTITION_FAMILIES,
    schedule: |rng, cluster, phase| schedule_with_shape(rng, cluster, phase, split_in_halves),
};

/// Isolates one random node.
pub const ISOLATE_ONE: Nemesis = Nemesis {
    name: "isolate-one",
    about: "isolates one node from the rest of the cluster",
    families: PARTITION_FAMILIES,
    schedule: |rng, cluster, phase| schedule_with_shape(rng, cluster, phase, isolate_one),
};

/// Partitions the hosts into two sides, with every side size equally likely.
pub const UNIFORM_SIZE: Nemesis = Nemesis {
    name: "uniform-size",
    about: "partitions off a random set of hosts, with every set size equally likely",
    families: PARTITION_FAMILIES,
    schedule: |rng, cluster, phase| schedule_with_shape(rng, cluster, phase, split_with_uniform_size),
};

/// Partitions the hosts into two or more random groups.
pub const UNIFORM_BLOCK: Nemesis = Nemesis {
    name: "uniform-block",
    about: "partitions the hosts into two or more groups, assigning each host at random",
    families: PARTITION_FAMILIES,
    schedule: |rng, cluster, phase| schedule_with_shape(rng, cluster, phase, split_into_random_groups),
};

/// Partitions the hosts into two halves, with one node connected to both.
pub const BRIDGE: Nemesis = Nemesis {
    name: "bridge",
    about: "partitions the hosts into two halves, with one node connected to both",
    families: PARTITION_FAMILIES,
    schedule: |rng, cluster, phase| schedule_with_shape(rng, cluster, phase, split_with_bridge),
};

/// Partitions the network so that every host reaches a different majority.
pub const MAJORITIES_RING: Nemesis = Nemesis {
    name: "majorities-ring",
    about: "partitions the network so that every host reaches a different majority",
    families: PARTITION_FAMILIES,
    schedule: |rng, cluster, phase| schedule_with_shape(rng, cluster, phase, majorities_ring),
};

const PARTITION_FAMILIES: &[&str] = &["partition"];

/// A function that generates a random partition of one shape.
type PartitionGenerator = fn(&mut ChaCha8Rng, &Cluster) -> Fault;

fn schedule_with_shape(rng: &mut ChaCha8Rng, cluster: &Cluster, phase: Phase, shape: PartitionGenerator) -> Schedule {
    fault_per_episode(rng, phase, |rng| shape(rng, cluster))
}

/// Chooses between a stalling and a dropping partition at random.
pub(crate) fn random_cut_kind(rng: &mut ChaCha8Rng) -> CutKind {
    if rng.random() { CutKind::Stall } else { CutKind::Drop }
}

/// Partitions `side` from all other hosts of the system.
pub(crate) fn partition_from_rest(rng: &mut ChaCha8Rng, cluster: &Cluster, side: Vec<String>) -> Fault {
    let remaining_hosts = cluster.hosts_except(&side);
    Fault::Cut { kind: random_cut_kind(rng), sides: vec![side, remaining_hosts] }
}

/// Splits the hosts into two sides whose sizes differ by at most one.
fn split_in_halves(rng: &mut ChaCha8Rng, cluster: &Cluster) -> Fault {
    let hosts = cluster.hosts();
    let side = sample_hosts(rng, &hosts, hosts.len() / 2);
    partition_from_rest(rng, cluster, side)
}

fn isolate(rng: &mut ChaCha8Rng, cluster: &Cluster, targets: TargetSpec) -> Fault {
    Fault::Isolate { kind: random_cut_kind(rng), hosts: targets.select(rng, cluster) }
}

fn isolate_one(rng: &mut ChaCha8Rng, cluster: &Cluster) -> Fault {
    isolate(rng, cluster, TargetSpec::OneNode)
}

/// Isolates the leader, or a random node if the system has no leader.
pub(crate) fn isolate_leader(rng: &mut ChaCha8Rng, cluster: &Cluster) -> Fault {
    isolate(rng, cluster, TargetSpec::Leader)
}

/// Splits the hosts into halves and puts the clients on one side. Nodes on the other side receive no requests during
/// the partition.
fn split_in_halves_with_clients(rng: &mut ChaCha8Rng, cluster: &Cluster) -> Fault {
    let hosts = cluster.hosts();
    let side = sample_hosts(rng, &hosts, hosts.len() / 2);
    let mut client_side = cluster.hosts_except(&side);
    client_side.push(CLIENTS.to_owned());
    Fault::Cut { kind: random_cut_kind(rng), sides: vec![side, client_side] }
}

fn split_with_uniform_size(rng: &mut ChaCha8Rng, cluster: &Cluster) -> Fault {
    let hosts = cluster.hosts();
    let side_size = rng.random_range(1..hosts.len().max(2));
    let side = sample_hosts(rng, &hosts, side_size);
    partition_from_rest(rng, cluster, side)
}

fn split_into_random_groups(rng: &mut ChaCha8Rng, cluster: &Cluster) -> Fault {
    let hosts = cluster.hosts();
    let group_count = rng.random_range(2..=hosts.len().max(2));
    loop {
        let mut sides = vec![Vec::new(); group_count];
        for host in &hosts {
            sides[rng.random_range(0..group_count)].push(host.clone());
        }
        sides.retain(|side| !side.is_empty());
        // Retry if all hosts ended up in the same block, because that is not a partition.
        if sides.len() >= hosts.len().min(2) {
            return Fault::Cut { kind: random_cut_kind(rng), sides };
        }
    }
}

/// Splits the hosts into halves, except for one bridge node. The bridge is on neither side, so it can reach every host.
fn split_with_bridge(rng: &mut ChaCha8Rng, cluster: &Cluster) -> Fault {
    let bridge_node = sample_hosts(rng, &cluster.nodes, 1);
    let mut hosts = cluster.hosts_except(&bridge_node);
    hosts.shuffle(rng);
    let second_half = hosts.split_off(hosts.len() / 2);
    Fault::Cut { kind: random_cut_kind(rng), sides: vec![hosts, second_half] }
}

/// Arranges the hosts in a random ring. Each host keeps links only to its nearest neighbors, up to about a quarter of
/// the ring in each direction, which is enough to form a majority.
fn majorities_ring(rng: &mut ChaCha8Rng, cluster: &Cluster) -> Fault {
    let mut ring_order = cluster.hosts();
    ring_order.shuffle(rng);
    let ring_size = ring_order.len();
    // A host needs `size / 2` peers for a majority. Take half of them from each direction, rounding up.
    let max_neighbor_distance = (ring_size / 2).div_ceil(2);
    let mut blocked_links = Vec::new();
    for a in 0..ring_size {
        for b in a + 1..ring_size {
            let distance = (b - a).min(ring_size - (b - a));
            if distance > max_neighbor_distance {
                blocked_links.push((ring_order[a].clone(), ring_order[b].clone()));
            }
        }
    }
    if let ([a, b, ..], true) = (ring_order.as_slice(), blocked_links.is_empty()) {
        // The ring is too small to lose any link, so remove one. With three hosts, each still reaches a majority. Two
        // hosts lose contact.
        blocked_links.push((a.clone(), b.clone()));
    }
    Fault::CutLinks { kind: random_cut_kind(rng), links: blocked_links }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::tests::{cluster, rng, seconds};

    /// Returns the sides of the partition that `shape` generates from `seed`.
    fn generate_sides(shape: PartitionGenerator, seed: u64) -> Vec<Vec<String>> {
        match shape(&mut rng(seed), &cluster(5)) {
            Fault::Cut { sides, .. } => sides,
            other => panic!("{other} has no sides"),
        }
    }

    #[test]
    fn full_partitions_contain_every_host_exactly_once() {
        for seed in 0..200 {
            for shape in [split_in_halves, split_with_uniform_size, split_into_random_groups] {
                let mut hosts = generate_sides(shape, seed).concat();
                hosts.sort();
                assert_eq!(hosts, cluster(5).hosts(), "seed {seed}");
            }
            assert_eq!(generate_sides(split_with_uniform_size, seed).len(), 2);
            assert!(generate_sides(split_into_random_groups, seed).len() >= 2, "seed {seed} generates no partition");
            assert!(generate_sides(split_with_uniform_size, seed).iter().all(|side| !side.is_empty()));
        }
    }

    #[test]
    fn uniform_size_covers_every_size_and_uniform_block_can_exceed_two_sides() {
        let sizes: BTreeSet<usize> =
            (0..200).map(|seed| generate_sides(split_with_uniform_size, seed)[0].len()).collect();
        assert_eq!(sizes, (1..=5).collect());
        assert!((0..200).any(|seed| generate_sides(split_into_random_groups, seed).len() > 2));
    }

    #[test]
    fn a_bridge_leaves_exactly_one_node_on_no_side() {
        for seed in 0..50 {
            let sides = generate_sides(split_with_bridge, seed);
            assert_eq!(sides.iter().map(Vec::len).collect::<Vec<_>>(), [2, 3]);
        }
    }

    #[test]
    fn majorities_ring_gives_every_node_a_distinct_majority() {
        for nodes in [3, 4, 5, 7, 9] {
            let cluster = crate::Cluster { redis: None, ..cluster(nodes) };
            let Fault::CutLinks { links, .. } = majorities_ring(&mut rng(3), &cluster) else {
                panic!("expected a link partition")
            };
            let nodes = cluster.nodes;
            let reachable_sets: BTreeSet<Vec<&String>> = nodes
                .iter()
                .map(|node| {
                    let is_partitioned =
                        |peer: &String| links.iter().any(|(a, b)| (a == node && b == peer) || (b == node && a == peer));
                    nodes.iter().filter(|peer| !is_partitioned(peer)).collect()
                })
                .collect();
            if nodes.len() > 3 {
                assert_eq!(reachable_sets.len(), nodes.len(), "two nodes reach the same majority");
            }
            assert!(reachable_sets.iter().all(|reachable| reachable.len() * 2 > nodes.len()));
        }
    }

    #[test]
    fn partition_generates_every_shape_and_both_kinds() {
        let mut combinations = BTreeSet::new();
        for seed in 0..50 {
            for step in (PARTITION.schedule)(&mut rng(seed), &cluster(5), seconds(30)) {
                let is_stall = step.fault.partition_kind() == Some(CutKind::Stall);
                let shape = match &step.fault {
                    Fault::Isolate { hosts, .. } => match hosts[0].to_string().as_str() {
                        target @ ("redis" | "leader") => target.to_owned(),
                        _ => "node".to_owned(),
                    },
                    Fault::Cut { sides, .. } => format!("{} hosts", sides.concat().len()),
                    _ => "links".to_owned(),
                };
                combinations.insert((shape, is_stall));
            }
        }
        assert_eq!(
            combinations.len(),
            14,
            "node, leader, Redis, bridge, all hosts, all with the clients, links; each twice: {combinations:?}"
        );
    }
}
