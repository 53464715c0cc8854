//! `append`: transactions that append to the histories of links and read them. Every number is appended once, so a list that
//! was read tells the order of all appends before it.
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

use crate::load::Keys;
use crate::op::deal;
use crate::transaction::{self, TXN, step};
use crate::{Invocation, Op, Script, Shape, Workload, over_http};

/// The workload.
pub const APPEND: Workload = Workload {
    name: "append",
    about: "run transactions that append to and read several lists; checks for Adya's isolation anomalies",
    needs: &[Offer::Transactions],
    generate: |rng, shape| on(rng, shape, USUAL),
    setup: |_| Vec::new(),
    finale,
    client: |net, deadline| over_http(net, deadline, invoke),
    checkers: |promise| -> Vec<Box<dyn Checker>> { vec![Box::new(ListAppend { expected: promise.of_transactions() })] },
    pure: is_read,
};

/// The same, with more reads, of lists that nobody appends to any more. A node that missed an append for ever, because it took
/// another for committed in its place, is asked only when it leads, and that may be much later.
pub const REVISIT: Workload = Workload {
    name: "revisit",
    about: "like `append`, but also reread lists long after their last append; checks that no element disappears",
    generate: |rng, shape| transactions(rng, shape, USUAL, earlier),
    ..APPEND
};

const USUAL: Keys = Keys::OF_TRANSACTIONS;

/// Its transactions on these lists.
pub fn on(rng: &mut ChaCha8Rng, shape: &Shape, lists: Keys) -> Vec<Script> {
    transactions(rng, shape, lists, |_, _| None)
}

/// Half of the time one of the lists that are not in use any more, if there are any.
fn earlier(rng: &mut ChaCha8Rng, retired: usize) -> Option<usize> {
    (retired > 0 && rng.random()).then(|| rng.random_range(0..retired))
}

/// Transactions on the lists of one round after the other; `again` may say another list for a read, of so many earlier ones.
fn transactions(
    rng: &mut ChaCha8Rng,
    shape: &Shape,
    lists: Keys,
    again: fn(&mut ChaCha8Rng, usize) -> Option<usize>,
) -> Vec<Script> {
    let (mut dealt, mut appended) = (0, 0);
    deal(rng, shape, |rng| {
        let before = dealt;
        dealt += 1;
        let args = (0..rng.random_range(1..=lists.steps)).map(|_| {
            let list = format!("h{}", lists.next(rng, before));
            if rng.random() {
                let list = again(rng, lists.retired(before)).map_or(list, |number| format!("h{number}"));
                return step("r", &list, Json::Null);
            }
            appended += 1;
            step("append", &list, appended)
        });
        Op::new(TXN, args)
    })
}

/// One read of each round's lists, as one transaction.
fn finale(scripts: &[Script]) -> Vec<Op> {
    let steps = scripts.iter().flatten().flat_map(|planned| &planned.op.args);
    let mut lists: Vec<&str> = steps.filter_map(|step| step[1].as_str()).collect();
    lists.sort_unstable();
    lists.dedup();
    let read = |lists: &[&str]| Op::new(TXN, lists.iter().map(|list| step("r", list, Json::Null)));
    lists.chunks(USUAL.in_use).map(read).collect()
}

/// Whether a transaction only reads.
fn is_read(op: &Op) -> bool {
    op.args.iter().all(|step| step[0] == "r")
}

fn invoke<'a>(client: &'a mut Client, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
    async move {
        match op.f.as_str() {
            TXN => transaction::answer(&LinkClient::new(client).transact(node, transaction::body(&op.args)).await?),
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

    /// For each list the place of its last append and of its last read, among all transactions in the order of their times.
    fn last(workload: &Workload) -> BTreeMap<String, (usize, usize)> {
        let shape = Shape { nodes: vec!["n1".to_owned()], clients: 1, length: Duration::from_secs(10), rate: 80 };
        let scripts = (workload.generate)(&mut ChaCha8Rng::seed_from_u64(1), &shape);
        let mut last: BTreeMap<String, (usize, usize)> = BTreeMap::new();
        for (at, planned) in scripts[0].iter().enumerate() {
            for step in &planned.op.args {
                let (append, read) = last.entry(step[1].to_string()).or_default();
                *(if step[0] == "r" { read } else { append }) = at;
            }
        }
        last
    }

    #[test]
    fn what_is_revisited_is_read_long_after_its_last_append() {
        let late = |workload: &Workload| {
            let last = last(workload);
            last.values().filter(|(append, read)| *read > append + 2 * USUAL.lifetime).count()
        };
        assert_eq!(late(&APPEND), 0);
        assert!(late(&REVISIT) > 20, "{} of 50 lists", late(&REVISIT));
    }
}
