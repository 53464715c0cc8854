//! `read-write`: registers that are read and written, for systems that speak a protocol of their own.
//!
//! Written numbers are unique, so that a read names the write that it saw; keys rotate, so that no key's history grows long.

use std::time::Duration;

use netsplit_checker::{Value, models};
use netsplit_runtime::net::Net;
use netsplit_runtime::system::Offer;
use rand::Rng;
use rand_chacha::ChaCha8Rng;

#[doc(hidden)]
pub use crate::compat::in_read_write::*;
use crate::load::KeyDistribution;
use crate::op::{generate_scripts, read_all_keys};
use crate::{Client, Op, Script, Shape, Workload};

/// What it asks of a system: `read`, which answers a number or nothing, and `write`, of a number that is [`Op::number`] 0.
pub const REGISTERS: Offer = Offer::Other("registers");

/// The workload over clients that `client` makes.
pub const fn read_write(client: fn(Net, Duration) -> Box<dyn Client>) -> Workload {
    Workload {
        name: "read-write",
        about: "read and write registers; checks that each register is linearizable",
        needs: &[REGISTERS],
        generate: |rng, shape| generate_with_keys(rng, shape, KeyDistribution::DEFAULT_FOR_OPERATIONS),
        setup: |_| Vec::new(),
        finale: read_all_keys,
        client,
        checkers: |promise| promise.register_checkers(models::register::cas_register()),
        pure: |op| op.f == "read",
    }
}

/// Its operations on these keys.
pub fn generate_with_keys(rng: &mut ChaCha8Rng, shape: &Shape, keys: KeyDistribution) -> Vec<Script> {
    let mut op_count: usize = 0;
    generate_scripts(rng, shape, |rng| {
        let key_index = keys.next_key(rng, op_count);
        op_count += 1;
        let op = if rng.random() { Op::new("write", [op_count]) } else { Op::on("", "read", &[]) };
        Op { key: Some(format!("k{key_index}")), ..op }
    })
}

/// A number as a history shows it; nothing is what a register holds before its first write.
pub fn to_history_value(number: Option<i64>) -> Value {
    number.map_or(Value::Nil, Value::Int)
}
