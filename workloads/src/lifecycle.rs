//! The `lifecycle` workload claims an alias, follows it, updates it, deletes it and claims it again.
//!
//! Deletion can expose several bugs: an alias is granted twice, an old target reappears, or a copy outlives the
//! original.

use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::lasting::with_lasting_writes;
use crate::load::KeyDistribution;
use crate::register::REGISTER;
use crate::{Op, Script, Workload, WorkloadShape};

/// The `lifecycle` workload, which repeatedly claims and deletes aliases.
pub const LIFECYCLE: Workload = Workload {
    name: "lifecycle",
    about: "claim, follow, update and delete aliases, then claim them again",
    needs: &[Offer::Links, Offer::Retarget, Offer::Claim, Offer::Delete],
    generate: |rng, shape| with_lasting_writes(generate(rng, shape), "claim", &["write", "delete"]),
    ..REGISTER
};

/// Each alias gets only a few operations, so that the final reads observe the last operations of many aliases.
const ALIAS_ROTATION: KeyDistribution = KeyDistribution::rotating(3, 20);

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    ALIAS_ROTATION.generate(rng, shape, |rng, key_index, op_count| {
        let alias = format!("l{key_index}");
        let url = format!("https://example.com/{alias}/{op_count}");
        match rng.random_range(0..100) {
            0..40 => Op::on(&alias, "read", &[]),
            40..65 => Op::on(&alias, "claim", &[&url]),
            65..85 => Op::on(&alias, "write", &[&url]),
            _ => Op::on(&alias, "delete", &[]),
        }
    })
}
