//! `swap`: transactions that exchange the targets of two links, and snapshots of all of them: no target is lost or doubled.
//!
//! The bank of Jepsen's tests, with links for accounts: a swap moves everything, and a half of one shows.

use std::sync::Arc;

use futures::FutureExt;
use netsplit_checker::swap::Swaps;
use netsplit_checker::{Checker, Value};
use netsplit_runtime::clients::shortener::LinkClient;
use netsplit_runtime::clients::shortener::{WriteResult, code};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::Rng;
use rand::seq::index::sample;
use rand_chacha::ChaCha8Rng;
use serde_json::Value as Json;

use crate::op::{generate_scripts, keys};
use crate::transaction::{self, step};
use crate::{Invocation, Op, Script, Shape, Workload, over_http};

/// The workload.
pub const SWAP: Workload = Workload {
    name: "swap",
    about: "swap the targets of two links in one transaction; checks that every snapshot contains each target once",
    needs: &[Offer::Links, Offer::Transactions],
    generate,
    setup,
    finale: |scripts| keys(scripts).iter().map(|group| snapshot_op(group)).collect(),
    client: |net, deadline| over_http(net, deadline, invoke),
    checkers: |_| -> Vec<Box<dyn Checker>> { vec![Box::new(Swaps)] },
    pure: |op| op.f == "read",
};

/// Links are swapped within their group, and a snapshot is of one group.
const GROUP_COUNT: usize = 3;
const LINKS_PER_GROUP: usize = 4;

/// All groups live through the whole run, so that every fault falls into every group's life.
fn generate(rng: &mut ChaCha8Rng, shape: &Shape) -> Vec<Script> {
    generate_scripts(rng, shape, |rng| {
        let group = format!("g{}", rng.random_range(0..GROUP_COUNT));
        if rng.random_range(0..100) < 60 {
            let links = link_codes(&group);
            let pair_indices = sample(rng, links.len(), 2);
            Op::on(&group, "swap", &[&links[pair_indices.index(0)], &links[pair_indices.index(1)]])
        } else {
            snapshot_op(&group)
        }
    })
}

fn snapshot_op(group: &str) -> Op {
    Op { key: Some(group.to_owned()), ..Op::new("read", link_codes(group)) }
}

/// The urls of a group; each link is created under its url's code, and keeps that when its target moves.
fn initial_urls(group: &str) -> impl Iterator<Item = String> {
    (0..LINKS_PER_GROUP).map(move |number| format!("https://example.com/{group}/{number}"))
}

fn link_codes(group: &str) -> Vec<String> {
    initial_urls(group).map(|url| code(&url)).collect()
}

/// Creates the links of every group that is asked for.
fn setup(scripts: &[Script]) -> Vec<Op> {
    let groups = keys(scripts);
    groups.iter().flat_map(|group| initial_urls(group).map(|url| Op::on(group, "create", &[&url]))).collect()
}

fn invoke<'a>(client: &'a mut Client, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
    async move {
        let mut client = LinkClient::new(client);
        match op.f.as_str() {
            "create" => match client.create(node, op.arg(0)).await? {
                WriteResult::Done => Ok(op.value()),
                refusal => Err(CallError::Refused(format!("{refusal:?}"))),
            },
            "swap" => {
                let swap = [step("swap", op.arg(0), op.arg(1))];
                client.transact(node, transaction::request_body(&swap)).await.map(|_| op.value())
            }
            "read" => {
                let reads: Vec<Json> = op.string_args().iter().map(|link| step("r", link, Json::Null)).collect();
                parse_targets(&transaction::parse_response(
                    &client.transact(node, transaction::request_body(&reads)).await?,
                )?)
            }
            other => Err(CallError::NotSent(format!("no operation `{other}` in this workload"))),
        }
    }
    .boxed_local()
}

/// The target of each link that was read.
fn parse_targets(response: &Value) -> Result<Value, CallError> {
    let to_pair = |read: &Value| match read.as_list()? {
        [_, link, target] => Some((link.clone(), target.clone())),
        _ => None,
    };
    let pairs = response.as_list().and_then(|reads| reads.iter().map(to_pair).collect::<Option<Vec<_>>>());
    pairs.map(Value::map).ok_or_else(|| CallError::Lost(format!("the answer {response} shows no targets")))
}
