//! The `read-write` workload reads and writes registers. It works with any client protocol.
//!
//! Written numbers are unique, so each read identifies the write that it observed. Keys rotate to keep each key's
//! history short.

use std::time::Duration;

use netsplit_checker::{Value, linearizable};
use netsplit_runtime::net::Net;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::load::KeyDistribution;
use crate::objects::generate_keyed_ops;
use crate::op::read_all_keys;
use crate::{Client, Op, Script, Workload, WorkloadShape};

/// The operations that this workload requires. `read` returns a number or nil. `write` stores its first argument (see
/// [`Op::number`]).
pub const REGISTERS: Offer = Offer::Other("registers");

/// Returns the `read-write` workload for the given client constructor.
pub const fn read_write(client: fn(Net, Duration) -> Box<dyn Client>) -> Workload {
    Workload {
        name: "read-write",
        about: "read and write registers; checks that each register is linearizable",
        needs: &[REGISTERS],
        generate: |rng, shape| generate_with_keys(rng, shape, KeyDistribution::DEFAULT_FOR_OPERATIONS),
        setup: |_| Vec::new(),
        finale: read_all_keys,
        client,
        checkers: |guarantee| guarantee.register_checkers(linearizable::cas_register()),
        pure: |op| op.f == "read",
    }
}

/// Generates reads and writes with the given key distribution.
pub fn generate_with_keys(
    rng: &mut ChaCha8Rng,
    shape: &WorkloadShape,
    key_distribution: KeyDistribution,
) -> Vec<Script> {
    generate_keyed_ops(rng, shape, key_distribution, |rng, key, new_value| {
        if rng.random() { Op::new("write", [new_value]).with_key(key) } else { Op::on(key, "read", &[]) }
    })
}

/// Converts a register's contents to a history value. `None` becomes nil, which is the value before the first write.
pub fn to_history_value(number: Option<i64>) -> Value {
    number.map_or(Value::Nil, Value::Int)
}
