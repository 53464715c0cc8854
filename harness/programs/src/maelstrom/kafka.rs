//! The `kafka` workload. Clients append messages to logs, and poll their assigned logs from their current offsets.

use std::collections::BTreeMap;
use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::op::generate_scripts;
use netsplit_workloads::{Op, Script, WorkloadShape};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde_json::{Map, Value as Json, json};

use super::Maelstrom;
use super::client::history_value;
use super::errors::RequestError;
use super::rpc::RpcClient;
use super::transactions::KeyPool;

/// On average, one in this many client operations is an `assign`, which selects the logs to poll.
const ASSIGN_ONE_IN: u32 = 16;

/// The number of logs that each final poll requests.
const FINAL_POLL_BATCH_SIZE: usize = 10;

/// The number of consecutive empty responses after which a final poll has reached the end of its logs. Maelstrom also
/// repeats its final polls, because a node may read a stale log from `seq-kv`.
const FINAL_EMPTY_POLLS: usize = 10;

/// A client's position in each of its assigned logs.
#[derive(Default)]
pub(super) struct Consumer {
    next_offsets: BTreeMap<String, i64>,
}

/// Generates the client scripts, which mix `assign`, `send` and `poll` operations.
pub(super) fn generate_kafka_scripts(options: &Maelstrom, rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut key_pool = KeyPool::new(options);
    let mut scripts = generate_scripts(rng, shape, |rng| {
        if rng.random_ratio(1, ASSIGN_ONE_IN) {
            return Op::new("assign", key_pool.active_key_names());
        }
        if rng.random() {
            return Op::new("poll", [json!([["poll"]])]);
        }
        let (key, message) = key_pool.next_write(rng);
        Op::new("send", [json!([["send", key.to_string(), message]])])
    });
    for script in &mut scripts {
        // Start with an `assign`, because a client without assigned logs has nothing to poll.
        if let Some(first_op) = script.first_mut() {
            first_op.op = Op::new("assign", KeyPool::new(options).active_key_names());
        }
    }
    scripts
}

/// Returns the final polls, which read every log that was written from its beginning.
pub(super) fn final_polls(scripts: &[Script]) -> Vec<Op> {
    let sends = scripts.iter().flatten().filter(|planned_op| planned_op.op.f == "send");
    let mut keys: Vec<&str> = sends.filter_map(|planned_op| planned_op.op.args[0][0][1].as_str()).collect();
    keys.sort_unstable();
    keys.dedup();
    let poll_op = |keys: &[&str]| Op { key: Some(keys.join(" ")), ..Op::new("poll", [json!([["poll"]])]) };
    keys.chunks(FINAL_POLL_BATCH_SIZE).map(poll_op).collect()
}

impl Consumer {
    pub(super) async fn invoke(&mut self, rpc: &mut RpcClient, node: &Arc<str>, op: &Op) -> Result<Value, CallError> {
        match op.f.as_str() {
            "assign" => self.assign(rpc, node, op).await,
            "send" => {
                let micro_op = &op.args[0][0];
                let response = rpc.call(node, "send", json!({ "key": micro_op[1], "msg": micro_op[2] })).await?;
                Ok(history_value(json!([["send", micro_op[1], [response["offset"], micro_op[2]]]])))
            }
            _ if op.key.is_some() => poll_all(rpc, node, op.key()).await,
            _ => {
                let previous_offsets = self.next_offsets.clone();
                let messages = self.poll(rpc, node).await?;
                let last_offsets = messages
                    .iter()
                    .filter_map(|(key, pairs)| Some((key.clone(), pairs.as_array()?.last()?[0].clone())));
                let offsets: Map<String, Json> = last_offsets.collect();
                if !offsets.is_empty()
                    && let Err(error) = rpc.call(node, "commit_offsets", json!({ "offsets": offsets })).await
                {
                    // The history does not record the messages of a failed poll, so the next poll must not skip them.
                    self.next_offsets = previous_offsets;
                    return Err(error.into());
                }
                Ok(history_value(json!([["poll", messages]])))
            }
        }
    }

    /// Assigns the logs in `op` to this consumer. Each log resumes from the consumer's own position if it has one.
    /// Maelstrom's client requests the committed offsets too, but always starts a new log at offset 0.
    async fn assign(&mut self, rpc: &mut RpcClient, node: &Arc<str>, op: &Op) -> Result<Value, CallError> {
        rpc.call(node, "list_committed_offsets", json!({ "keys": op.args })).await?;
        let start_offset = |key: &str| self.next_offsets.get(key).copied().unwrap_or_default();
        self.next_offsets =
            op.args.iter().filter_map(Json::as_str).map(|key| (key.to_owned(), start_offset(key))).collect();
        Ok(Value::list(op.args.iter().filter_map(Json::as_str).map(Value::from)))
    }

    async fn poll(&mut self, rpc: &mut RpcClient, node: &Arc<str>) -> Result<Map<String, Json>, RequestError> {
        let response = rpc.call(node, "poll", json!({ "offsets": self.next_offsets })).await?;
        let mut messages = response["msgs"].as_object().cloned().unwrap_or_default();
        messages.retain(|key, pairs| self.next_offsets.contains_key(key) && !pairs.is_null());
        for (key, pairs) in &messages {
            let last_offset = pairs.as_array().and_then(|pairs| pairs.iter().filter_map(|pair| pair[0].as_i64()).max());
            if let (Some(last_offset), Some(next_offset)) = (last_offset, self.next_offsets.get_mut(key)) {
                *next_offset = (*next_offset).max(last_offset.saturating_add(1));
            }
        }
        Ok(messages)
    }
}

/// Polls the logs in `keys` until no new messages arrive. Some nodes reject a poll that includes a log with no
/// messages, in which case each log is polled separately.
async fn poll_all(rpc: &mut RpcClient, node: &Arc<str>, keys: &str) -> Result<Value, CallError> {
    let keys: Vec<&str> = keys.split(' ').collect();
    let mut messages_by_key = BTreeMap::new();
    match poll_to_end(rpc, node, &keys, &mut messages_by_key).await {
        Err(error) if error.is_missing_key() => {
            messages_by_key.clear();
            for key in keys {
                match poll_to_end(rpc, node, &[key], &mut messages_by_key).await {
                    Err(error) if !error.is_missing_key() => return Err(error.into()),
                    _ => {}
                }
            }
        }
        result => result?,
    }
    Ok(history_value(json!([["poll", messages_by_key]])))
}

async fn poll_to_end(
    rpc: &mut RpcClient,
    node: &Arc<str>,
    keys: &[&str],
    messages_by_key: &mut BTreeMap<String, Vec<Json>>,
) -> Result<(), RequestError> {
    let mut consumer = Consumer { next_offsets: keys.iter().map(|&key| (key.to_owned(), 0)).collect() };
    let mut empty_polls = 0;
    while empty_polls < FINAL_EMPTY_POLLS {
        let mut has_more = false;
        for (key, pairs) in consumer.poll(rpc, node).await? {
            let pairs = pairs.as_array().cloned().unwrap_or_default();
            has_more |= !pairs.is_empty();
            messages_by_key.entry(key).or_default().extend(pairs);
        }
        empty_polls = if has_more { 0 } else { empty_polls + 1 };
    }
    Ok(())
}
