//! The `swap` workload runs transactions that exchange the targets of two links, and reads snapshots of each group of
//! links. No target may be lost or duplicated.
//!
//! This is Jepsen's bank test with links in place of accounts. A swap moves the entire balance, so a partially applied
//! swap is visible.

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_checker::txn::swap::Swaps;
use netsplit_runtime::clients::shortener::{LinkClient, short_code};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand::seq::index::sample;
use rand_chacha::ChaCha8Rng;
use serde_json::Value as Json;

use crate::op::{generate_scripts, keys};
use crate::transaction::{self, step};
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, require_success, unknown_operation};

/// The `swap` workload, which checks that transactions are atomic.
pub const SWAP: Workload = Workload {
    name: "swap",
    about: "swap the targets of two links in one transaction; checks that every snapshot contains each target once",
    needs: &[Offer::Links, Offer::Transactions],
    generate,
    setup,
    finale: |scripts| keys(scripts).iter().map(|group| snapshot_op(group)).collect(),
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |_| vec![Box::new(Swaps)],
    pure: |op| op.f == "read",
};

/// The number of link groups. Each swap and each snapshot stays within one group.
const GROUP_COUNT: usize = 3;
const LINKS_PER_GROUP: usize = 4;

/// Generates swaps and snapshots. Every group is in use for the whole run, so every fault can affect every group.
fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    generate_scripts(rng, shape, |rng| {
        let group = format!("g{}", rng.random_range(0..GROUP_COUNT));
        if rng.random_range(0..100) < 60 {
            let group_codes = link_codes(&group);
            let pair_indices = sample(rng, group_codes.len(), 2);
            Op::on(&group, "swap", &[&group_codes[pair_indices.index(0)], &group_codes[pair_indices.index(1)]])
        } else {
            snapshot_op(&group)
        }
    })
}

fn snapshot_op(group: &str) -> Op {
    Op::new("read", link_codes(group)).with_key(group)
}

/// Returns the initial URLs of a group. Each link is created under its URL's code, and keeps that code when its target
/// changes.
fn initial_urls(group: &str) -> impl Iterator<Item = String> {
    (0..LINKS_PER_GROUP).map(move |link_index| format!("https://example.com/{group}/{link_index}"))
}

fn link_codes(group: &str) -> Vec<String> {
    initial_urls(group).map(|url| short_code(&url)).collect()
}

/// Returns the operations that create the links of every group used in the scripts.
fn setup(scripts: &[Script]) -> Vec<Op> {
    let groups = keys(scripts);
    groups.iter().flat_map(|group| initial_urls(group).map(|url| Op::on(group, "create", &[&url]))).collect()
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    let mut client = LinkClient::new(client);
    match op.f.as_str() {
        "create" => require_success(&client.create(node, op.arg(0)).await?, op),
        "swap" => {
            let swap_steps = [step("swap", op.arg(0), op.arg(1))];
            client.transact(node, transaction::request_body(&swap_steps)).await.map(|_| op.value())
        }
        "read" => {
            let read_steps: Vec<Json> =
                op.string_args().iter().map(|link_code| step("r", link_code, Json::Null)).collect();
            parse_targets(&transaction::parse_response(
                &client.transact(node, transaction::request_body(&read_steps)).await?,
            )?)
        }
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}

/// Converts the response of a read transaction to a map from each link to its target.
fn parse_targets(response: &Value) -> OpResult {
    let to_link_and_target = |read_step: &Value| match read_step.as_list()? {
        [_, link, target] => Some((link.clone(), target.clone())),
        _ => None,
    };
    let pairs = response.as_list().and_then(|reads| reads.iter().map(to_link_and_target).collect::<Option<Vec<_>>>());
    pairs.map(Value::map).ok_or_else(|| CallError::Lost(format!("the answer {response} shows no targets")))
}
