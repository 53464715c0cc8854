//! Shared test helpers, and tests of properties that every nemesis must have.

use std::time::Duration;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;

use crate::{Cluster, Nemesis, Phase};

pub(crate) fn rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

pub(crate) fn seconds(seconds: u64) -> Phase {
    Phase { length: Duration::from_secs(seconds), calm_permille: 1000 }
}

/// Returns a cluster with the given number of nodes, a leader and a Redis host. The nodes are named `n1`, `n2` and so
/// on.
pub(crate) fn cluster(node_count: usize) -> Cluster {
    Cluster { nodes: (1..=node_count).map(|n| format!("n{n}")).collect(), redis: Some("redis".into()), leads: true }
}

pub(crate) const ALL_NEMESES: &[Nemesis] = &[
    crate::partition::PARTITION,
    crate::partition::HALVES,
    crate::partition::ISOLATE_ONE,
    crate::partition::UNIFORM_SIZE,
    crate::partition::UNIFORM_BLOCK,
    crate::partition::BRIDGE,
    crate::partition::MAJORITIES_RING,
    crate::one_way::ONE_WAY,
    crate::one_way::ONE_WAY_LINK,
    crate::flapping::FLAPPING,
    crate::swizzle::SWIZZLE,
    crate::crash::CRASH,
    crate::crash::ROLLING_RESTART,
    crate::crash::FAST_RESTART,
    crate::crash::STAGGERED_RESTART,
    crate::mid_message::MID_MESSAGE,
    crate::mid_message::MID_MESSAGE_CRASH,
    crate::message_faults::LATE_MESSAGES,
    crate::power::POWER_LOSS,
    crate::power::AMNESIA,
    crate::pause::PAUSE,
    crate::leader::LEADER,
    crate::interleave::INTERLEAVE,
    crate::skew::SKEW,
    crate::slow::SLOW,
    crate::message_faults::LOSS,
    crate::message_faults::DUPLICATION,
    crate::message_faults::REORDERING,
    crate::message_faults::CORRUPTION,
    crate::message_faults::BANDWIDTH,
    crate::disk::DISK_FULL,
    crate::disk::FAILED_SYNC,
    crate::disk::LYING_SYNC,
    crate::disk::SLOW_DISK,
    crate::disk::BIT_FLIP,
    crate::mid_write::MID_WRITE,
    crate::depose::DEPOSE,
    crate::power::BLACKOUT,
    crate::chain::CHAIN,
    crate::disk_speeds::DISK_SPEEDS,
    crate::application::RESET,
    crate::application::BLACK_HOLE,
    crate::operations::STOP,
    crate::operations::ROLLING_DEPLOY,
    crate::operations::REPLACE,
    crate::operations::RESTORE,
    crate::application::KILL_CHILD,
    crate::application::CLOCK_STEP,
    crate::application::DNS,
    crate::application::NEW_ADDRESS,
];

#[test]
fn every_nemesis_generates_valid_faults_for_any_cluster() {
    for nemesis in ALL_NEMESES {
        for node_count in [1, 2, 3, 5, 7] {
            for redis in [None, Some("redis".to_owned())] {
                let cluster = Cluster { leads: redis.is_none(), redis, ..cluster(node_count) };
                let schedules = (0..10).map(|seed| (nemesis.schedule)(&mut rng(seed), &cluster, seconds(30)));
                let steps: Vec<_> = schedules.flatten().collect();
                assert!(!steps.is_empty(), "{} generates no faults", nemesis.name);
                for step in steps {
                    assert_eq!(step.fault.validation_error(&cluster), None, "{}: {}", nemesis.name, step.fault);
                    assert!(nemesis.families.contains(&step.fault.family()), "{}: {}", nemesis.name, step.fault);
                    assert!(step.ends_ms() <= 30_000, "{}", nemesis.name);
                }
            }
        }
    }
}

#[test]
fn every_step_round_trips_through_json() {
    for nemesis in ALL_NEMESES {
        for step in (nemesis.schedule)(&mut rng(1), &cluster(5), seconds(30)) {
            let json = serde_json::to_string(&step).expect("a step serializes to JSON");
            assert_eq!(
                serde_json::from_str::<crate::Step>(&json).expect("the history was just written"),
                step,
                "{json}"
            );
        }
    }
}
