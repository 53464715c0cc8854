//! The `append` workload: transactions that append to and read the history lists of links. Each number is appended only
//! once, so a read reveals the order of all earlier appends to its list.
//!
//! Source: Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations", VLDB 2020.

use std::sync::Arc;

use netsplit_checker::txn::ListAppend;
use netsplit_runtime::clients::shortener::LinkClient;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde_json::Value as Json;

use crate::load::KeyDistribution;
use crate::op::generate_scripts;
use crate::transaction::{self, TXN, step};
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, unknown_operation};

/// The `append` workload.
pub const APPEND: Workload = Workload {
    name: "append",
    about: "run transactions that append to and read several lists; checks for Adya's isolation anomalies",
    needs: &[Offer::Transactions],
    generate: |rng, shape| generate_with_keys(rng, shape, DEFAULT_KEY_DISTRIBUTION),
    setup: |_| Vec::new(),
    finale: final_reads,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |guarantee| vec![Box::new(ListAppend { expected: guarantee.transaction_model() })],
    pure: is_read_only,
};

/// Like [`APPEND`], but also reads lists that no longer receive appends.
///
/// A node may permanently miss an append because it treated a different entry as committed. That node serves reads only
/// when it becomes the leader, which may be much later.
pub const REVISIT: Workload = Workload {
    name: "revisit",
    about: "like `append`, but also reread lists long after their last append; checks that no element disappears",
    generate: |rng, shape| generate_transactions(rng, shape, DEFAULT_KEY_DISTRIBUTION, pick_retired_list),
    ..APPEND
};

const DEFAULT_KEY_DISTRIBUTION: KeyDistribution = KeyDistribution::DEFAULT_FOR_TRANSACTIONS;

/// Generates the transactions of the `append` workload with the given key distribution.
pub fn generate_with_keys(
    rng: &mut ChaCha8Rng,
    shape: &WorkloadShape,
    key_distribution: KeyDistribution,
) -> Vec<Script> {
    generate_transactions(rng, shape, key_distribution, |_, _| None)
}

/// Chooses one of the retired lists half of the time. Returns `None` otherwise, or if no list has been retired.
fn pick_retired_list(rng: &mut ChaCha8Rng, retired_count: usize) -> Option<usize> {
    (retired_count > 0 && rng.random()).then(|| rng.random_range(0..retired_count))
}

/// Generates transactions on a rotating set of lists. Given the number of retired lists, `pick_read_target` may
/// redirect a read to one of them.
fn generate_transactions(
    rng: &mut ChaCha8Rng,
    shape: &WorkloadShape,
    key_distribution: KeyDistribution,
    pick_read_target: fn(&mut ChaCha8Rng, usize) -> Option<usize>,
) -> Vec<Script> {
    let (mut op_count, mut last_value) = (0, 0);
    generate_scripts(rng, shape, |rng| {
        let op_index = op_count;
        op_count += 1;
        let args = (0..rng.random_range(1..=key_distribution.steps)).map(|_| {
            let list_key = format!("h{}", key_distribution.next_key(rng, op_index));
            if rng.random() {
                let list_key = pick_read_target(rng, key_distribution.retired_key_count(op_index))
                    .map_or(list_key, |number| format!("h{number}"));
                return step("r", &list_key, Json::Null);
            }
            last_value += 1;
            step("append", &list_key, last_value)
        });
        Op::new(TXN, args)
    })
}

/// Returns the final reads, which cover every list in groups of one transaction each.
fn final_reads(scripts: &[Script]) -> Vec<Op> {
    let read_transaction = |list_keys: &[&str]| Op::new(TXN, list_keys.iter().map(|list| step("r", list, Json::Null)));
    transaction::step_keys(scripts).chunks(DEFAULT_KEY_DISTRIBUTION.in_use).map(read_transaction).collect()
}

/// Returns `true` if the transaction is read-only.
fn is_read_only(op: &Op) -> bool {
    op.args.iter().all(|step| step[0] == "r")
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    match op.f.as_str() {
        TXN => transaction::parse_response(
            &LinkClient::new(client).transact(node, transaction::request_body(&op.args)).await?,
        ),
        other => Err(unknown_operation(other)),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::time::Duration;

    use rand::SeedableRng;

    use super::*;

    /// Returns, for each list, the indexes of the last transaction that appended to it and the last transaction that
    /// read it.
    fn last_accesses(workload: &Workload) -> BTreeMap<String, (usize, usize)> {
        let shape =
            WorkloadShape { nodes: vec!["n1".to_owned()], clients: 1, length: Duration::from_secs(10), rate: 80 };
        let scripts = (workload.generate)(&mut ChaCha8Rng::seed_from_u64(1), &shape);
        let mut accesses: BTreeMap<String, (usize, usize)> = BTreeMap::new();
        for (index, planned_op) in scripts[0].iter().enumerate() {
            for step in &planned_op.op.args {
                let (last_append_index, last_read_index) = accesses.entry(step[1].to_string()).or_default();
                *(if step[0] == "r" { last_read_index } else { last_append_index }) = index;
            }
        }
        accesses
    }

    #[test]
    fn revisit_reads_lists_long_after_their_last_append() {
        let count_late_reads = |workload: &Workload| {
            let accesses = last_accesses(workload);
            accesses
                .values()
                .filter(|(last_append_index, last_read_index)| {
                    *last_read_index > last_append_index + 2 * DEFAULT_KEY_DISTRIBUTION.lifetime
                })
                .count()
        };
        assert_eq!(count_late_reads(&APPEND), 0);
        assert!(count_late_reads(&REVISIT) > 20, "{} of 50 lists", count_late_reads(&REVISIT));
    }
}
