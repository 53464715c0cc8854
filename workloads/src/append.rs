//! The `append` workload: transactions that append to and read the history lists of links. Each number is appended only
//! once, so a read reveals the order of all earlier appends to its list.
//!
//! Source: Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations", VLDB 2020.

use std::sync::Arc;

use futures::FutureExt;
use netsplit_checker::Checker;
use netsplit_checker::txn::ListAppend;
use netsplit_runtime::clients::shortener::LinkClient;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde_json::Value as Json;

#[doc(hidden)]
pub use crate::compat::in_append::*;
use crate::load::KeyDistribution;
use crate::op::generate_scripts;
use crate::transaction::{self, TXN, step};
use crate::{Invocation, Op, Script, Shape, Workload, over_http};

/// The `append` workload.
pub const APPEND: Workload = Workload {
    name: "append",
    about: "run transactions that append to and read several lists; checks for Adya's isolation anomalies",
    needs: &[Offer::Transactions],
    generate: |rng, shape| generate_with_keys(rng, shape, DEFAULT_KEYS),
    setup: |_| Vec::new(),
    finale,
    client: |net, deadline| over_http(net, deadline, invoke),
    checkers: |promise| -> Vec<Box<dyn Checker>> {
        vec![Box::new(ListAppend { expected: promise.transaction_model() })]
    },
    pure: is_read_only,
};

/// Like [`APPEND`], but also reads lists that no longer receive appends.
///
/// A node may permanently miss an append because it treated a different entry as committed. That node serves reads only
/// when it becomes the leader, which may be much later.
pub const REVISIT: Workload = Workload {
    name: "revisit",
    about: "like `append`, but also reread lists long after their last append; checks that no element disappears",
    generate: |rng, shape| generate_transactions(rng, shape, DEFAULT_KEYS, pick_retired_list),
    ..APPEND
};

const DEFAULT_KEYS: KeyDistribution = KeyDistribution::DEFAULT_FOR_TRANSACTIONS;

/// Generates the transactions of the `append` workload for the given lists.
pub fn generate_with_keys(rng: &mut ChaCha8Rng, shape: &Shape, lists: KeyDistribution) -> Vec<Script> {
    generate_transactions(rng, shape, lists, |_, _| None)
}

/// Chooses one of the `retired` lists half of the time. Returns `None` otherwise, or if no list has been retired.
fn pick_retired_list(rng: &mut ChaCha8Rng, retired: usize) -> Option<usize> {
    (retired > 0 && rng.random()).then(|| rng.random_range(0..retired))
}

/// Generates transactions on a rotating set of lists. Given the number of retired lists, `redirect_read` may redirect a
/// read to one of them.
fn generate_transactions(
    rng: &mut ChaCha8Rng,
    shape: &Shape,
    lists: KeyDistribution,
    redirect_read: fn(&mut ChaCha8Rng, usize) -> Option<usize>,
) -> Vec<Script> {
    let (mut op_count, mut last_value) = (0, 0);
    generate_scripts(rng, shape, |rng| {
        let op_index = op_count;
        op_count += 1;
        let args = (0..rng.random_range(1..=lists.steps)).map(|_| {
            let list = format!("h{}", lists.next_key(rng, op_index));
            if rng.random() {
                let list =
                    redirect_read(rng, lists.retired_key_count(op_index)).map_or(list, |number| format!("h{number}"));
                return step("r", &list, Json::Null);
            }
            last_value += 1;
            step("append", &list, last_value)
        });
        Op::new(TXN, args)
    })
}

/// Returns the final reads, which cover every list in groups of one transaction each.
fn finale(scripts: &[Script]) -> Vec<Op> {
    let steps = scripts.iter().flatten().flat_map(|planned| &planned.op.args);
    let mut lists: Vec<&str> = steps.filter_map(|step| step[1].as_str()).collect();
    lists.sort_unstable();
    lists.dedup();
    let read = |lists: &[&str]| Op::new(TXN, lists.iter().map(|list| step("r", list, Json::Null)));
    lists.chunks(DEFAULT_KEYS.in_use).map(read).collect()
}

/// Returns `true` if the transaction is read-only.
fn is_read_only(op: &Op) -> bool {
    op.args.iter().all(|step| step[0] == "r")
}

fn invoke<'a>(client: &'a mut Client, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
    async move {
        match op.f.as_str() {
            TXN => transaction::parse_response(
                &LinkClient::new(client).transact(node, transaction::request_body(&op.args)).await?,
            ),
            other => Err(CallError::NotSent(format!("no operation `{other}` in this workload"))),
        }
    }
    .boxed_local()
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
        let shape = Shape { nodes: vec!["n1".to_owned()], clients: 1, length: Duration::from_secs(10), rate: 80 };
        let scripts = (workload.generate)(&mut ChaCha8Rng::seed_from_u64(1), &shape);
        let mut accesses: BTreeMap<String, (usize, usize)> = BTreeMap::new();
        for (index, planned) in scripts[0].iter().enumerate() {
            for step in &planned.op.args {
                let (append, read) = accesses.entry(step[1].to_string()).or_default();
                *(if step[0] == "r" { read } else { append }) = index;
            }
        }
        accesses
    }

    #[test]
    fn revisit_reads_lists_long_after_their_last_append() {
        let count_late_reads = |workload: &Workload| {
            let accesses = last_accesses(workload);
            accesses.values().filter(|(append, read)| *read > append + 2 * DEFAULT_KEYS.lifetime).count()
        };
        assert_eq!(count_late_reads(&APPEND), 0);
        assert!(count_late_reads(&REVISIT) > 20, "{} of 50 lists", count_late_reads(&REVISIT));
    }
}
