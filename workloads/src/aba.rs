//! `aba`: what was there before is there again: aliases come and go, and share a few urls in turn.
//!
//! Whoever takes a value for a version believes that nothing has happened between A and A, though B was there: the ABA problem.
//! So a compare-and-set succeeds whose link was deleted and claimed again, or a claim by somebody who was too late.

use netsplit_checker::models;
use netsplit_runtime::system::Offer;
use rand::Rng;
use rand_chacha::ChaCha8Rng;

use crate::op::{KeyRotation, generate_scripts, read_all_keys};
use crate::register::invoke;
use crate::{Op, Script, Shape, Workload, over_http};

/// The workload.
pub const ABA: Workload = Workload {
    name: "aba",
    about: "claim, update, compare-and-set and delete aliases using only three URLs, so that old values recur (ABA)",
    needs: &[Offer::Links, Offer::Retarget, Offer::Claim, Offer::CompareAndSet, Offer::Delete],
    generate,
    setup: |_| Vec::new(),
    finale: read_all_keys,
    client: |net, deadline| over_http(net, deadline, invoke),
    checkers: |promise| promise.register_checkers(models::register::cas_register()),
    pure: |op| op.f == "read",
};

/// Aliases get few operations each: where values repeat, a long history of one takes long to check.
const ALIASES: KeyRotation = KeyRotation { active_keys: 2, ops_per_key: 20 };

/// At most this many urls take turns as the target of an alias.
const URLS_PER_ALIAS: usize = 3;

fn generate(rng: &mut ChaCha8Rng, shape: &Shape) -> Vec<Script> {
    let mut op_count = 0;
    generate_scripts(rng, shape, |rng| {
        let alias = format!("a{}", ALIASES.next_key(rng, op_count));
        op_count += 1;
        let url = |number: usize| format!("https://example.com/{alias}/{}", number % URLS_PER_ALIAS);
        let url_index = rng.random_range(0..URLS_PER_ALIAS);
        match rng.random_range(0..100) {
            0..30 => Op::on(&alias, "read", &[]),
            30..50 => Op::on(&alias, "claim", &[&url(url_index)]),
            50..60 => Op::on(&alias, "write", &[&url(url_index)]),
            60..80 => Op::on(&alias, "cas", &[&url(url_index), &url(url_index + 1)]),
            _ => Op::on(&alias, "delete", &[]),
        }
    })
}
