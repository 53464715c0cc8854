//! Workloads for registers, sets, counters and lists of numbers that work with any protocol. A system only needs to
//! provide a client.
//!
//! Every written number is unique, so each read identifies the write that it observed.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_runtime::net::Net;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde_json::Value as Json;

use crate::append::APPEND;
use crate::counter::COUNTER;
use crate::load::KeyDistribution;
use crate::op::generate_scripts;
use crate::read_write::read_write;
use crate::set::SET;
use crate::transaction::{TXN, step, step_keys};
use crate::{Client, Op, Script, Workload, WorkloadShape};

/// The operations that [`set`] requires. `add` inserts a number, and `read` returns a list of the set's elements. The
/// arguments of `read` are all the numbers that the plan adds.
pub const SETS: Offer = Offer::Other("a set");

/// The operations that [`counter`] requires. `increment` adds one, and `read` returns the count.
pub const COUNTERS: Offer = Offer::Other("counters");

/// The operation that [`lists`] requires: a `txn` with one step, either `["append", KEY, NUMBER]` or
/// `["r", KEY, null]`. The response is a list containing that step, with the null replaced by the value that was read.
pub const LISTS: Offer = Offer::Other("lists");

type ClientFactory = fn(Net, Duration) -> Box<dyn Client>;

/// Returns the [`read_write`] workload extended with compare-and-set. The arguments of `cas` are the expected number
/// and the new number.
pub const fn registers_with_cas(client: ClientFactory) -> Workload {
    Workload {
        name: "read-write-cas",
        about: "read, write and compare-and-set registers; checks that each register is linearizable",
        generate: |rng, shape| generate_cas_ops(rng, shape, KeyDistribution::DEFAULT_FOR_OPERATIONS),
        ..read_write(client)
    }
}

/// Returns a workload that adds numbers to one set and reads the set from every node at the end.
pub const fn set(client: ClientFactory) -> Workload {
    Workload {
        name: "add",
        about: "add numbers to a set and read it from every node at the end; checks for lost writes",
        needs: &[SETS],
        generate: |rng, shape| {
            let mut add_count = 0;
            generate_scripts(rng, shape, |_| {
                add_count += 1;
                Op::new("add", [add_count])
            })
        },
        finale: |scripts| vec![Op::new("read", scripts.iter().flatten().flat_map(|planned| planned.op.args.clone()))],
        client,
        ..SET
    }
}

/// Returns a workload that increments and reads counters.
pub const fn counter(client: ClientFactory) -> Workload {
    Workload {
        name: "increment",
        about: "increment and read counters; checks that every increment is counted once",
        needs: &[COUNTERS],
        generate: |rng, shape| generate_increments(rng, shape, KeyDistribution::DEFAULT_FOR_OPERATIONS),
        setup: |_| Vec::new(),
        client,
        ..COUNTER
    }
}

/// Returns a workload that appends numbers to lists and reads the lists. Each read reveals the order of all earlier
/// appends.
pub const fn lists(client: ClientFactory) -> Workload {
    Workload {
        name: "append-one",
        about: "append numbers to lists and read them; checks that no element is lost, duplicated or reordered",
        needs: &[LISTS],
        generate: |rng, shape| generate_appends(rng, shape, KeyDistribution::DEFAULT_FOR_OPERATIONS),
        finale: read_all_lists,
        client,
        ..APPEND
    }
}

/// Generates the operations of [`counter`] with the given key distribution.
pub fn generate_increments(
    rng: &mut ChaCha8Rng,
    shape: &WorkloadShape,
    key_distribution: KeyDistribution,
) -> Vec<Script> {
    generate_keyed_ops(rng, shape, key_distribution, |rng, key, _| {
        Op::on(key, if rng.random_range(0..100) < 60 { "increment" } else { "read" }, &[])
    })
}

/// Generates the operations of [`lists`] with the given key distribution.
pub fn generate_appends(rng: &mut ChaCha8Rng, shape: &WorkloadShape, key_distribution: KeyDistribution) -> Vec<Script> {
    generate_keyed_ops(rng, shape, key_distribution, |rng, key, new_value| {
        let step = if rng.random() { step("append", key, new_value) } else { step("r", key, Json::Null) };
        Op::new(TXN, [step])
    })
}

/// Generates operations on rotating keys. `make_op` builds each operation from a key and a unique number.
pub(crate) fn generate_keyed_ops(
    rng: &mut ChaCha8Rng,
    shape: &WorkloadShape,
    key_distribution: KeyDistribution,
    mut make_op: impl FnMut(&mut ChaCha8Rng, &str, usize) -> Op,
) -> Vec<Script> {
    key_distribution.generate(rng, shape, |rng, key_index, op_count| make_op(rng, &format!("k{key_index}"), op_count))
}

/// Generates the operations of [`registers_with_cas`] with the given key distribution.
///
/// Most compare-and-sets expect the value of the previous write in planned order. The others expect the value before that, so
/// that a server must reject some even if no requests race.
pub fn generate_cas_ops(rng: &mut ChaCha8Rng, shape: &WorkloadShape, key_distribution: KeyDistribution) -> Vec<Script> {
    let mut written_values: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    generate_keyed_ops(rng, shape, key_distribution, |rng, key, new_value| {
        let values = written_values.entry(key.to_owned()).or_default();
        let op = match (rng.random_range(0..100), &values[..]) {
            (0..50, _) => return Op::on(key, "read", &[]),
            (50..70, &[.., current_value]) => Op::new("cas", [current_value, new_value]),
            (70..77, &[.., outdated_value, _]) => return Op::new("cas", [outdated_value, new_value]).with_key(key),
            _ => Op::new("write", [new_value]),
        };
        values.push(new_value);
        op.with_key(key)
    })
}

/// Returns a single-read transaction for each list.
fn read_all_lists(scripts: &[Script]) -> Vec<Op> {
    step_keys(scripts).into_iter().map(|list| Op::new(TXN, [step("r", list, Json::Null)])).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand::SeedableRng;

    use super::*;

    fn generate_operations(workload: &Workload) -> Vec<Op> {
        let shape =
            WorkloadShape { nodes: vec!["n1".to_owned()], clients: 1, length: Duration::from_secs(10), rate: 50 };
        let scripts = (workload.generate)(&mut ChaCha8Rng::seed_from_u64(1), &shape);
        assert_ne!((workload.finale)(&scripts), []);
        scripts.into_iter().flatten().map(|planned_op| planned_op.op).collect()
    }

    fn unused_client_factory(_: Net, _: Duration) -> Box<dyn Client> {
        unreachable!("this test does not run the client")
    }

    #[test]
    fn written_values_are_unique() {
        for workload in
            [registers_with_cas(unused_client_factory), set(unused_client_factory), lists(unused_client_factory)]
        {
            let operations = generate_operations(&workload);
            let written_values: Vec<i64> =
                operations.iter().filter(|op| !(workload.pure)(op)).filter_map(written_value).collect();
            let distinct_values: BTreeSet<&i64> = written_values.iter().collect();
            assert!(
                written_values.len() > 100 && distinct_values.len() == written_values.len(),
                "{}: {written_values:?}",
                workload.name
            );
        }
    }

    fn written_value(op: &Op) -> Option<i64> {
        let last_arg = op.args.last()?;
        last_arg.as_i64().or_else(|| last_arg[2].as_i64())
    }

    #[test]
    fn a_cas_usually_expects_the_current_value_and_sometimes_an_outdated_one() {
        let mut current_values = BTreeMap::new();
        let (mut matches, mut mismatches) = (0, 0);
        for op in
            generate_operations(&registers_with_cas(unused_client_factory)).into_iter().filter(|op| op.f != "read")
        {
            if op.f == "cas" && current_values.get(&op.key) != Some(&op.number(0)) {
                mismatches += 1;
                continue;
            }
            matches += usize::from(op.f == "cas");
            current_values.insert(op.key.clone(), written_value(&op));
        }
        assert!(matches > 20 && (5..matches).contains(&mismatches), "{matches} and {mismatches} compare-and-sets");
    }
}
