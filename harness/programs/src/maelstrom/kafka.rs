//! `kafka`: clients send messages to logs, and poll those that they follow, from where they were.

use std::collections::BTreeMap;
use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::op::deal;
use netsplit_workloads::{Op, Script, Shape};
use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde_json::{Map, Value as Json, json};

use super::Maelstrom;
use super::client::Asker;
use super::errors::RequestError;
use super::transactions::Keys;

/// One in so many operations of a client chooses the logs that it follows.
const ASSIGNS: u32 = 16;

/// The last polls ask for so many logs at once.
const AT_ONCE: usize = 10;

/// Where a client is in the logs that it follows.
#[derive(Default)]
pub(super) struct Consumer {
    next: BTreeMap<String, i64>,
}

/// What each client does: it follows some logs, sends to any, and polls.
pub(super) fn scripts(options: &Maelstrom, rng: &mut ChaCha8Rng, shape: &Shape) -> Vec<Script> {
    let mut keys = Keys::of(options);
    let mut scripts = deal(rng, shape, |rng| {
        if rng.random_ratio(1, ASSIGNS) {
            return Op::new("assign", keys.present());
        }
        if rng.random() {
            return Op::new("poll", [json!([["poll"]])]);
        }
        let (key, message) = keys.write(rng);
        Op::new("send", [json!([["send", key.to_string(), message]])])
    });
    for script in &mut scripts {
        // Whoever follows nothing polls nothing.
        if let Some(first) = script.first_mut() {
            first.op = Op::new("assign", Keys::of(options).present());
        }
    }
    scripts
}

/// Polls of all logs that were sent to, from their beginning.
pub(super) fn finale(scripts: &[Script]) -> Vec<Op> {
    let sent = scripts.iter().flatten().filter(|planned| planned.op.f == "send");
    let mut keys: Vec<&str> = sent.filter_map(|planned| planned.op.args[0][0][1].as_str()).collect();
    keys.sort_unstable();
    keys.dedup();
    let poll = |keys: &[&str]| Op { key: Some(keys.join(" ")), ..Op::new("poll", [json!([["poll"]])]) };
    keys.chunks(AT_ONCE).map(poll).collect()
}

impl Consumer {
    pub(super) async fn invoke(&mut self, asker: &mut Asker, node: &Arc<str>, op: &Op) -> Result<Value, CallError> {
        match op.f.as_str() {
            "assign" => self.assign(asker, node, op).await,
            "send" => {
                let sent = &op.args[0][0];
                let answer = Json::Object(asker.ask(node, "send", json!({ "key": sent[1], "msg": sent[2] })).await?);
                Ok(Op::new("", [json!([["send", sent[1], [answer["offset"], sent[2]]]])]).value())
            }
            _ if op.key.is_some() => poll_all(asker, node, op.key()).await,
            _ => {
                let before = self.next.clone();
                let polled = self.poll(asker, node).await?;
                let last =
                    polled.iter().filter_map(|(key, pairs)| Some((key.clone(), pairs.as_array()?.last()?[0].clone())));
                let offsets: Map<String, Json> = last.collect();
                if !offsets.is_empty()
                    && let Err(error) = asker.ask(node, "commit_offsets", json!({ "offsets": offsets })).await
                {
                    // The history does not record the messages of a failed poll, so the next poll must not skip them.
                    self.next = before;
                    return Err(error.into());
                }
                Ok(Op::new("", [json!([["poll", polled]])]).value())
            }
        }
    }

    /// Follows these logs from where it was in them, or else from where somebody has committed to be.
    async fn assign(&mut self, asker: &mut Asker, node: &Arc<str>, op: &Op) -> Result<Value, CallError> {
        let answer = Json::Object(asker.ask(node, "list_committed_offsets", json!({ "keys": op.args })).await?);
        let committed =
            |key: &str| answer["offsets"].get(key).and_then(Json::as_i64).map(|offset| offset.saturating_add(1));
        let from = |key: &str| self.next.get(key).copied().or_else(|| committed(key)).unwrap_or_default();
        self.next = op.args.iter().filter_map(Json::as_str).map(|key| (key.to_owned(), from(key))).collect();
        Ok(Value::list(op.args.iter().filter_map(Json::as_str).map(Value::from)))
    }

    async fn poll(&mut self, asker: &mut Asker, node: &Arc<str>) -> Result<Map<String, Json>, RequestError> {
        let answer = Json::Object(asker.ask(node, "poll", json!({ "offsets": self.next })).await?);
        let polled = answer["msgs"].as_object().cloned().unwrap_or_default();
        for (key, pairs) in &polled {
            let last = pairs.as_array().and_then(|pairs| pairs.iter().filter_map(|pair| pair[0].as_i64()).max());
            if let (Some(last), Some(next)) = (last, self.next.get_mut(key)) {
                *next = (*next).max(last.saturating_add(1));
            }
        }
        Ok(polled)
    }
}

/// Polls these logs until nothing new comes. Some nodes refuse to poll a log that nobody has sent to yet: then each is polled alone.
async fn poll_all(asker: &mut Asker, node: &Arc<str>, keys: &str) -> Result<Value, CallError> {
    let keys: Vec<&str> = keys.split(' ').collect();
    let mut all = BTreeMap::new();
    match poll_to_end(asker, node, &keys, &mut all).await {
        Err(error) if error.is_missing_key() => {
            all.clear();
            for key in keys {
                match poll_to_end(asker, node, &[key], &mut all).await {
                    Err(error) if !error.is_missing_key() => return Err(error.into()),
                    _ => {}
                }
            }
        }
        ended => ended?,
    }
    Ok(Op::new("", [json!([["poll", all]])]).value())
}

async fn poll_to_end(
    asker: &mut Asker,
    node: &Arc<str>,
    keys: &[&str],
    all: &mut BTreeMap<String, Vec<Json>>,
) -> Result<(), RequestError> {
    let mut consumer = Consumer { next: keys.iter().map(|&key| (key.to_owned(), 0)).collect() };
    loop {
        let mut is_more = false;
        for (key, pairs) in consumer.poll(asker, node).await? {
            let pairs = pairs.as_array().cloned().unwrap_or_default();
            is_more |= !pairs.is_empty();
            all.entry(key).or_default().extend(pairs);
        }
        if !is_more {
            return Ok(());
        }
    }
}
