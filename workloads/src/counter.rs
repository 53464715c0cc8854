//! The `counter` workload checks that every redirect of a link is counted once. Following a link is an increment, and
//! fetching its click count is a read.
//!
//! A GET has a side effect in this workload: a request that got no response may still have been counted.

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_runtime::clients::shortener::{LinkClient, short_code};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::op::{DEFAULT_ROTATION, generate_scripts_with_bursts, read_all_keys};
use crate::ping::u64_to_value;
use crate::retarget::{initial_url, setup};
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, require_success, unknown_operation};

/// The `counter` workload, which follows links and reads their click counts.
pub const COUNTER: Workload = Workload {
    name: "counter",
    about: "follow links and read their click counts; checks that every redirect is counted once",
    needs: &[Offer::Links, Offer::Count],
    generate,
    setup,
    finale: read_all_keys,
    client: |net, deadline| http_client(net, deadline, invoke),
    // If the consistency model allows stale reads, a count may lag but must never exceed the number of attempted
    // increments. After the quiet period, the count must be exact.
    checkers: |guarantee| vec![Box::new(guarantee.counter_checker())],
    pure: |op| op.f == "read",
};

/// A variant of [`COUNTER`] with occasional bursts of requests and with link updates, which must not change the count.
pub const COUNTER_RETARGET: Workload = Workload {
    name: "counter-retarget",
    about: "like `counter`, with concurrent link updates and occasional bursts of requests",
    needs: &[Offer::Links, Offer::Count, Offer::Retarget],
    generate: generate_with_retargets,
    ..COUNTER
};

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    DEFAULT_ROTATION.generate(rng, shape, |rng, key_index, _| {
        let key = short_code(&initial_url(key_index));
        Op::on(&key, if rng.random_range(0..100) < 60 { "increment" } else { "read" }, &[])
    })
}

fn generate_with_retargets(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut op_count = 0;
    generate_scripts_with_bursts(rng, shape, |rng| {
        let key = short_code(&initial_url(DEFAULT_ROTATION.next_key(rng, op_count)));
        op_count += 1;
        match rng.random_range(0..100) {
            0..55 => Op::on(&key, "increment", &[]),
            55..65 => Op::on(&key, "write", &[&format!("https://example.com/{op_count}/new")]),
            _ => Op::on(&key, "read", &[]),
        }
    })
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    let mut client = LinkClient::new(client);
    match op.f.as_str() {
        "increment" => match client.click(node, op.key()).await? {
            Some(_) => Ok(Value::Nil),
            // A request for a missing link is not counted.
            None => Err(CallError::Refused("the link does not exist".into())),
        },
        "read" => u64_to_value(client.redirect_count(node, op.key()).await?),
        "write" => require_success(&client.retarget(node, op.key(), op.arg(0)).await?, op),
        "create" => require_success(&client.create(node, op.arg(0)).await?, op),
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}
