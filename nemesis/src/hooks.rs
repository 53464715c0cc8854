//! The nemeses that use the thresholds and the actions which a system's own code declares.

use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::episodes::triggered_faults;
use crate::target::TargetSpec;
use crate::{Cluster, Fault, Nemesis, Phase, Schedule};

/// Lowers some thresholds. The harness chooses them, because they depend on the system.
pub const THRESHOLDS: Nemesis = Nemesis {
    name: "thresholds",
    about: "not a fault: some of the system's thresholds, such as its snapshot interval, have their small values",
    families: &[],
    schedule: |_, _, _| Schedule::new(),
};

/// Generates a schedule that injects random `actions` on random nodes, preferably in the middle of a write.
pub fn generate_actions(rng: &mut ChaCha8Rng, cluster: &Cluster, phase: Phase, actions: &[&str]) -> Schedule {
    let generate_fault = |rng: &mut ChaCha8Rng| Fault::Exec {
        hosts: TargetSpec::select_from_any(&[TargetSpec::OneNode, TargetSpec::AllNodes], rng, cluster),
        command: (*actions.choose(rng).expect("the system has actions")).to_owned(),
    };
    triggered_faults(rng, phase, 100..=2000, |_| 100..=100, generate_fault)
}
