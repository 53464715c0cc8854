//! The `register` workload treats each link as a register with read, write and compare-and-set operations.
//!
//! URLs are unique, so each read identifies the write that it observed. Keys rotate to keep each key's history short.

use std::collections::BTreeMap;
use std::sync::Arc;

use netsplit_checker::{Value, linearizable};
use netsplit_runtime::clients::shortener::{LinkClient, WriteResult};
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::lasting::with_lasting_writes;
use crate::op::{DEFAULT_ROTATION, read_all_keys};
use crate::retarget::{WITHOUT_CACHE, WITHOUT_CLICK};
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, unknown_operation};

/// The `register` workload, which checks each link as a separate register.
pub const REGISTER: Workload = Workload {
    name: "register",
    about: "read, update and compare-and-set links; checks each link as a separate register",
    needs: &[Offer::Links, Offer::Retarget, Offer::Claim, Offer::CompareAndSet],
    generate: |rng, shape| with_lasting_writes(generate(rng, shape), "claim", &["write"]),
    setup: |_| Vec::new(),
    finale: read_all_keys,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |guarantee| guarantee.register_checkers(linearizable::cas_register()),
    pure: |op| op.f == "read",
};

/// Generates the operations on the links for which the clients compete.
pub fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut write_state_by_key: BTreeMap<String, (usize, String)> = BTreeMap::new();
    DEFAULT_ROTATION.generate(rng, shape, |rng, key_index, _| {
        let key = format!("k{key_index}");
        let Some((write_count, target)) = write_state_by_key.get_mut(&key) else {
            let url = target_url(&key, 0);
            write_state_by_key.insert(key.clone(), (0, url.clone()));
            return Op::on(&key, "claim", &[&url]);
        };
        match rng.random_range(0..100) {
            0..50 => Op::on(&key, "read", &[]),
            50..80 => {
                *write_count += 1;
                *target = target_url(&key, *write_count);
                Op::on(&key, "write", &[target])
            }
            _ => {
                *write_count += 1;
                let old_target = std::mem::replace(target, target_url(&key, *write_count));
                Op::on(&key, "cas", &[&old_target, target])
            }
        }
    })
}

fn target_url(key: &str, write_index: usize) -> String {
    format!("https://example.com/{key}/{write_index}")
}

/// Performs one operation on a link. Several workloads share this function.
pub(crate) async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    let mut client = LinkClient::new(client);
    let response = match op.request() {
        "read" => return read_link(&mut client, node, op).await,
        "create" => client.create(node, op.arg(0)).await?,
        "claim" => client.claim(node, op.key(), op.arg(0)).await?,
        "write" | "put" => client.retarget(node, op.key(), op.arg(0)).await?,
        "delete" => client.delete(node, op.key()).await?,
        "cas" => client.compare_and_set(node, op.key(), op.arg(0), op.arg(1)).await?,
        unknown_op => return Err(unknown_operation(unknown_op)),
    };
    Ok(write_response_to_value(response, op))
}

/// Returns the target of a link. The read counts a click, unless its argument is [`WITHOUT_CLICK`].
async fn read_link(client: &mut LinkClient<'_>, node: &Arc<str>, op: &Op) -> OpResult {
    let target = match op.arg(0) {
        WITHOUT_CLICK => client.look(node, op.key()).await?,
        WITHOUT_CACHE => client.follow_fresh(node, op.key()).await?,
        _ => client.follow(node, op.key()).await?,
    };
    Ok(target.as_deref().map_or(Value::Nil, Value::from))
}

/// Converts the response to a write into a history value: the operation's arguments on success, or a refusal with the
/// current target.
pub(crate) fn write_response_to_value(response: WriteResult, op: &Op) -> Value {
    match response {
        WriteResult::Done => op.value(),
        WriteResult::Absent | WriteResult::Refused(None) => Value::refused(Value::Nil),
        WriteResult::Refused(Some(current_url)) => Value::refused(current_url.as_str().into()),
    }
}
