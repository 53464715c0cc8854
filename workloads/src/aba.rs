//! The `aba` workload, in which old values recur. Aliases are claimed and deleted repeatedly, and they reuse a few
//! URLs.
//!
//! A system that uses a value as a version cannot tell that the value changed from A to B and back to A. This is the
//! ABA problem. For example, a compare-and-set may succeed although its link was deleted and claimed again, or a late
//! claim may succeed.

use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::lasting::with_lasting_writes;
use crate::load::KeyDistribution;
use crate::register::REGISTER;
use crate::{Op, Script, Workload, WorkloadShape};

/// The `aba` workload.
pub const ABA: Workload = Workload {
    name: "aba",
    about: "claim, update, compare-and-set and delete aliases using only three URLs, so that old values recur (ABA)",
    needs: &[Offer::Links, Offer::Retarget, Offer::Claim, Offer::CompareAndSet, Offer::Delete],
    generate: |rng, shape| with_lasting_writes(generate(rng, shape), "claim", &["write", "delete"]),
    ..REGISTER
};

/// Each alias gets only a few operations, because long histories with repeated values are slow to check.
const ALIAS_ROTATION: KeyDistribution = KeyDistribution::rotating(2, 20);

/// The number of distinct URLs that each alias can point to.
const URLS_PER_ALIAS: usize = 3;

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    ALIAS_ROTATION.generate(rng, shape, |rng, key_index, _| {
        let alias = format!("a{key_index}");
        let url_for = |url_number: usize| format!("https://example.com/{alias}/{}", url_number % URLS_PER_ALIAS);
        let url_index = rng.random_range(0..URLS_PER_ALIAS);
        match rng.random_range(0..100) {
            0..30 => Op::on(&alias, "read", &[]),
            30..50 => Op::on(&alias, "claim", &[&url_for(url_index)]),
            50..60 => Op::on(&alias, "write", &[&url_for(url_index)]),
            60..80 => Op::on(&alias, "cas", &[&url_for(url_index), &url_for(url_index + 1)]),
            _ => Op::on(&alias, "delete", &[]),
        }
    })
}
