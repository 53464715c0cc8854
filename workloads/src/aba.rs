//! `aba`: what was there before is there again: aliases come and go, and share a few urls in turn.
//!
//! Whoever takes a value for a version believes that nothing has happened between A and A, though B was there: the ABA problem.
//! So a compare-and-set succeeds whose link was deleted and claimed again, or a claim by somebody who was too late.

use netsplit_checker::models;
use netsplit_runtime::system::Offer;
use rand::Rng;
use rand_chacha::ChaCha8Rng;

use crate::op::{Rotation, deal, reads_of_all};
use crate::register::invoke;
use crate::{Op, Script, Shape, Workload, over_http};

/// The workload.
pub const ABA: Workload = Workload {
    name: "aba",
    about: "claim, update, compare-and-set and delete aliases using only three URLs, so that old values recur (ABA)",
    needs: &[Offer::Links, Offer::Retarget, Offer::Claim, Offer::CompareAndSet, Offer::Delete],
    generate,
    setup: |_| Vec::new(),
    finale: reads_of_all,
    client: |net, deadline| over_http(net, deadline, invoke),
    checkers: |promise| promise.of_registers(models::register::cas_register()),
    pure: |op| op.f == "read",
};

/// Aliases get few operations each: where values repeat, a long history of one takes long to check.
const ALIASES: Rotation = Rotation { in_use: 2, operations: 20 };

/// At most this many urls take turns as the target of an alias.
const URLS: usize = 3;

fn generate(rng: &mut ChaCha8Rng, shape: &Shape) -> Vec<Script> {
    let mut dealt = 0;
    deal(rng, shape, |rng| {
        let alias = format!("a{}", ALIASES.next(rng, dealt));
        dealt += 1;
        let url = |number: usize| format!("https://example.com/{alias}/{}", number % URLS);
        let one = rng.random_range(0..URLS);
        match rng.random_range(0..100) {
            0..30 => Op::on(&alias, "read", &[]),
            30..50 => Op::on(&alias, "claim", &[&url(one)]),
            50..60 => Op::on(&alias, "write", &[&url(one)]),
            60..80 => Op::on(&alias, "cas", &[&url(one), &url(one + 1)]),
            _ => Op::on(&alias, "delete", &[]),
        }
    })
}
