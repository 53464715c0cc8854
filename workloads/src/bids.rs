//! The `bids` workload: servers accept bids on items, and each server announces a winner based on the bids that it
//! sees. The workload checks that partitioned servers do not announce different winners.
//!
//! Each bid is a separate link. To announce a winner, a client reads the links of all bids on the item and claims the
//! item's alias for the highest bid that exists. If another client claimed the alias first, the existing winner is
//! announced instead.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::try_join_all;
use netsplit_checker::Value;
use netsplit_checker::objects::auction::Auction;
use netsplit_runtime::clients::shortener::{LinkClient, WriteResult, short_code};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::{Level, Offer};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde_json::Value as Json;

use crate::op::generate_scripts;
use crate::{
    Op, OpResult, PlannedOp, Script, Workload, WorkloadShape, http_client, require_success, unknown_operation,
};

/// The `bids` workload.
pub const BIDS: Workload = Workload {
    name: "bids",
    about: "bid on items and request the winners; checks that each item has one winner",
    needs: &[Offer::Links, Offer::Claim],
    generate,
    setup: |_| Vec::new(),
    finale: final_announcements,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |guarantee| {
        let linearizable = guarantee.level == Level::Linearizable;
        vec![Box::new(Auction { linearizable, settled_from: guarantee.settled_from })]
    },
    pure: |_| false,
};

const BIDS_PER_ITEM: usize = 12;

/// Each item gets its bids first, followed by six announcements.
const OPERATIONS_PER_ITEM: usize = BIDS_PER_ITEM + 6;

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut op_count = 0;
    let mut amounts: Vec<i64> = Vec::new();
    generate_scripts(rng, shape, |rng| {
        let item = format!("item{}", op_count / OPERATIONS_PER_ITEM);
        let index_in_item = op_count % OPERATIONS_PER_ITEM;
        op_count += 1;
        if index_in_item == 0 {
            amounts.clear();
        }
        if index_in_item >= BIDS_PER_ITEM {
            return item_op(&item, "announce", &amounts);
        }
        let highest_amount = amounts.last().copied().unwrap_or_default();
        amounts.push(highest_amount + rng.random_range(1..=10));
        item_op(&item, "bid", &amounts[index_in_item..])
    })
}

fn item_op(item: &str, op_name: &str, amounts: &[i64]) -> Op {
    Op::new(op_name, amounts.iter().copied()).with_key(item)
}

/// Returns one final announcement for each item.
fn final_announcements(scripts: &[Script]) -> Vec<Op> {
    let mut bids_by_item: BTreeMap<&str, Vec<i64>> = BTreeMap::new();
    for PlannedOp { op, .. } in scripts.iter().flatten() {
        let bid = op.number(0).filter(|_| op.f == "bid");
        bids_by_item.entry(op.key()).or_default().extend(bid);
    }
    bids_by_item.iter().map(|(item, bids)| item_op(item, "announce", bids)).collect()
}

fn bid_url(item: &str, amount: i64) -> String {
    format!("https://bids.example/{item}/{amount}")
}

/// Parses the amount from a bid's URL. Returns the URL itself if it contains no amount.
fn parse_amount(url: &str) -> Value {
    let amount = url.rsplit_once('/').and_then(|(_, amount)| amount.parse().ok());
    amount.map_or_else(|| Value::from(url), Value::Int)
}

async fn place_bid(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    let amount = op.number(0).ok_or_else(|| CallError::NotSent("a bid is a whole number".into()))?;
    // A refusal means that the short code already belongs to another URL, so the bid was not recorded.
    require_success(&LinkClient::new(client).create(node, &bid_url(op.key(), amount)).await?, op)
        .map(|_| Value::Int(amount))
}

/// Returns the URL of the highest bid that exists on `node`, if any.
async fn highest_bid(client: &Client, node: &Arc<str>, op: &Op) -> Result<Option<String>, CallError> {
    let mut amounts: Vec<i64> = op.args.iter().filter_map(Json::as_i64).collect();
    amounts.sort_unstable();
    let lookups = amounts.iter().map(async |amount| {
        let url = bid_url(op.key(), *amount);
        let mut client = client.clone_without_connections();
        let target = LinkClient::new(&mut client).follow(node, &short_code(&url)).await?;
        Ok(target.filter(|target| *target == url))
    });
    Ok(try_join_all(lookups).await?.into_iter().flatten().next_back())
}

async fn announce_winner(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    let alias = format!("sold-{}", op.key());
    // Nothing changes until the claim is sent, so an earlier error is a definite failure.
    let to_definite_failure = |error: CallError| CallError::Refused(error.describe());
    if let Some(winner_url) = LinkClient::new(client).follow(node, &alias).await.map_err(to_definite_failure)? {
        return Ok(parse_amount(&winner_url));
    }
    let Some(winner_url) = highest_bid(client, node, op).await.map_err(to_definite_failure)? else {
        return Ok(Value::Nil);
    };
    match LinkClient::new(client).claim(node, &alias, &winner_url).await? {
        WriteResult::Done => Ok(parse_amount(&winner_url)),
        WriteResult::Refused(Some(existing_winner)) => Ok(parse_amount(&existing_winner)),
        unexpected_response => Err(CallError::Refused(format!("{unexpected_response:?}"))),
    }
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    match op.f.as_str() {
        "bid" => place_bid(client, node, op).await,
        "announce" => announce_winner(client, node, op).await,
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}
