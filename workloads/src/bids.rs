//! The `bids` workload: servers accept bids on items, and each server announces a winner based on the bids that it
//! sees. The workload checks that partitioned servers do not announce different winners.
//!
//! Each bid is a separate link. To announce a winner, a client reads the links of all bids on the item and claims the
//! item's alias for the highest bid that exists. If another client claimed the alias first, the existing winner is
//! announced instead.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::try_join_all;
use netsplit_checker::Value;
use netsplit_checker::auction::Auction;
use netsplit_runtime::clients::shortener::LinkClient;
use netsplit_runtime::clients::shortener::{WriteResult, code};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::{Level, Offer};
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde_json::Value as Json;

use crate::op::generate_scripts;
use crate::{Invocation, Op, Planned, Script, Shape, Workload, over_http};

/// The `bids` workload.
pub const BIDS: Workload = Workload {
    name: "bids",
    about: "bid on items and request the winners; checks that each item has one winner",
    needs: &[Offer::Links, Offer::Claim],
    generate,
    setup: |_| Vec::new(),
    finale,
    client: |net, deadline| over_http(net, deadline, invoke),
    checkers: |promise| {
        let linearizable = promise.level == Level::Linearizable;
        vec![Box::new(Auction { linearizable, settled_from: promise.settled_from })]
    },
    pure: |_| false,
};

const BIDS_PER_ITEM: usize = 12;

/// Each item gets its bids first, followed by six announcements.
const OPERATIONS_PER_ITEM: usize = BIDS_PER_ITEM + 6;

fn generate(rng: &mut ChaCha8Rng, shape: &Shape) -> Vec<Script> {
    let mut op_count = 0;
    let mut amounts: Vec<i64> = Vec::new();
    generate_scripts(rng, shape, |rng| {
        let item = format!("item{}", op_count / OPERATIONS_PER_ITEM);
        let position = op_count % OPERATIONS_PER_ITEM;
        op_count += 1;
        if position == 0 {
            amounts.clear();
        }
        if position >= BIDS_PER_ITEM {
            return item_op(&item, "announce", &amounts);
        }
        let highest = amounts.last().copied().unwrap_or_default();
        amounts.push(highest + rng.random_range(1..=10));
        item_op(&item, "bid", &amounts[position..])
    })
}

fn item_op(item: &str, f: &str, amounts: &[i64]) -> Op {
    Op { key: Some(item.to_owned()), ..Op::new(f, amounts.iter().copied()) }
}

/// Returns one final announcement for each item.
fn finale(scripts: &[Script]) -> Vec<Op> {
    let mut items: BTreeMap<&str, Vec<i64>> = BTreeMap::new();
    for Planned { op, .. } in scripts.iter().flatten() {
        let bid = op.number(0).filter(|_| op.f == "bid");
        items.entry(op.key()).or_default().extend(bid);
    }
    items.iter().map(|(item, bids)| item_op(item, "announce", bids)).collect()
}

fn bid_url(item: &str, amount: i64) -> String {
    format!("https://bids.example/{item}/{amount}")
}

/// Parses the amount from a bid's URL. Returns the URL itself if it contains no amount.
fn parse_amount(url: &str) -> Value {
    let amount = url.rsplit_once('/').and_then(|(_, amount)| amount.parse().ok());
    amount.map_or_else(|| Value::from(url), Value::Int)
}

async fn bid(client: &mut Client, node: &Arc<str>, op: &Op) -> Result<Value, CallError> {
    let amount = op.number(0).ok_or_else(|| CallError::NotSent("a bid is a whole number".into()))?;
    match LinkClient::new(client).create(node, &bid_url(op.key(), amount)).await? {
        WriteResult::Done => Ok(Value::Int(amount)),
        // The short code already belongs to another URL, so the bid was not recorded.
        response => Err(CallError::Refused(format!("{response:?}"))),
    }
}

/// Returns the URL of the highest bid that exists on `node`, if any.
async fn highest_bid(client: &Client, node: &Arc<str>, op: &Op) -> Result<Option<String>, CallError> {
    let mut amounts: Vec<i64> = op.args.iter().filter_map(Json::as_i64).collect();
    amounts.sort_unstable();
    let lookups = amounts.iter().map(async |amount| {
        let url = bid_url(op.key(), *amount);
        let mut client = client.fork();
        let target = LinkClient::new(&mut client).follow(node, &code(&url)).await?;
        Ok(target.filter(|target| *target == url))
    });
    Ok(try_join_all(lookups).await?.into_iter().flatten().next_back())
}

async fn announce(client: &mut Client, node: &Arc<str>, op: &Op) -> Result<Value, CallError> {
    let alias = format!("sold-{}", op.key());
    // Nothing changes until the claim is sent, so an earlier error is a definite failure.
    let definite_failure = |error: CallError| CallError::Refused(error.to_string());
    if let Some(winner) = LinkClient::new(client).follow(node, &alias).await.map_err(definite_failure)? {
        return Ok(parse_amount(&winner));
    }
    let Some(winner) = highest_bid(client, node, op).await.map_err(definite_failure)? else { return Ok(Value::Nil) };
    match LinkClient::new(client).claim(node, &alias, &winner).await? {
        WriteResult::Done => Ok(parse_amount(&winner)),
        WriteResult::Refused(Some(existing_winner)) => Ok(parse_amount(&existing_winner)),
        unexpected => Err(CallError::Refused(format!("{unexpected:?}"))),
    }
}

fn invoke<'a>(client: &'a mut Client, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
    async move {
        match op.f.as_str() {
            "bid" => bid(client, node, op).await,
            "announce" => announce(client, node, op).await,
            other => Err(CallError::NotSent(format!("no operation `{other}` in this workload"))),
        }
    }
    .boxed_local()
}
