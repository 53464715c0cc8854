//! Operations before they are invoked, as a plan holds them.

use std::time::Duration;

use netsplit_checker::Value;
use netsplit_runtime::clients::shortener::code;
use rand::Rng;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::Shape;
#[doc(hidden)]
pub use crate::compat::in_op::*;
use crate::transaction::TXN;

/// An operation: its name, its object, its arguments.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Op {
    /// `read`, `write`, `cas`, ….
    pub f: String,
    /// The independent object that it is about, if it is about one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// None, one, or several arguments, each any JSON.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub args: Vec<Json>,
}

impl Op {
    /// An operation on `key`, with texts as arguments.
    pub fn on(key: &str, f: &str, args: &[&str]) -> Op {
        Op { key: Some(key.into()), ..Op::new(f, args.iter().copied()) }
    }

    /// An operation on no key of its own: the system is one object, or the arguments say.
    pub fn new<A: Into<Json>>(f: &str, args: impl IntoIterator<Item = A>) -> Op {
        Op { f: f.into(), key: None, args: args.into_iter().map(Into::into).collect() }
    }

    /// The object, as a history shows it.
    pub fn key_value(&self) -> Value {
        self.key.as_deref().map_or(Value::Nil, Value::from)
    }

    /// The arguments, as a history shows them: nothing, one value, or a list of them, as a transaction's always is.
    pub fn value(&self) -> Value {
        match self.args.as_slice() {
            [] => Value::Nil,
            [arg] if self.f != TXN => json_to_value(arg),
            args => Value::list(args.iter().map(json_to_value)),
        }
    }

    /// The object; empty if there is none.
    pub fn key(&self) -> &str {
        self.key.as_deref().unwrap_or_default()
    }

    /// The text that is the argument at a position; empty if there is none.
    pub fn arg(&self, index: usize) -> &str {
        self.args.get(index).and_then(Json::as_str).unwrap_or_default()
    }

    /// The whole number that is the argument at a position, if there is one.
    pub fn number(&self, index: usize) -> Option<i64> {
        self.args.get(index)?.as_i64()
    }

    /// The arguments that are texts.
    pub fn string_args(&self) -> Vec<&str> {
        self.args.iter().filter_map(Json::as_str).collect()
    }
}

/// An argument, as a history shows it.
pub(crate) fn json_to_value(arg: &Json) -> Value {
    match arg {
        Json::Null => Value::Nil,
        Json::Bool(b) => Value::Bool(*b),
        Json::Number(n) => n.as_i64().map_or_else(|| Value::Number(n.to_string().into()), Value::Int),
        Json::String(text) => Value::from(text.as_str()),
        Json::Array(items) => Value::list(items.iter().map(json_to_value)),
        Json::Object(fields) => {
            Value::map(fields.iter().map(|(name, value)| (Value::text(name.as_str()), json_to_value(value))))
        }
    }
}

/// An operation with its time and the node that it is asked of.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Planned {
    /// The earliest time of its invocation, in milliseconds of simulated time.
    pub at_ms: u64,
    /// The node.
    pub node: String,
    /// What is asked.
    pub op: Op,
}

/// What one client does, in order.
pub type Script = Vec<Planned>;

/// Links, or other objects, of which only a few are in use at a time, so that clients meet at them; others take their
/// places after a while, so that the history of none grows long.
pub(crate) struct KeyRotation {
    /// How many are in use at a time.
    pub(crate) active_keys: usize,
    /// How many operations each gets.
    pub(crate) ops_per_key: usize,
}

/// The usual one.
pub(crate) const DEFAULT_ROTATION: KeyRotation = KeyRotation { active_keys: 3, ops_per_key: 40 };

impl KeyRotation {
    /// The number of the object that the next operation is about, after so many were dealt.
    pub(crate) fn next_key(&self, rng: &mut ChaCha8Rng, op_count: usize) -> usize {
        op_count / (self.active_keys * self.ops_per_key) * self.active_keys + rng.random_range(0..self.active_keys)
    }
}

/// So many operations come in a bunch.
const BATCH_SIZE: u64 = 4;

/// One bunch of so many is a surge: everybody asks at once, for as many operations as would come in [`BURST_SIZE`]
/// gaps. What is full or late only under load shows there, and the healthy time after it is as long.
const BURST_ONE_IN: u32 = 40;
const BURST_SIZE: u64 = 40;

/// Deals operations to the clients at the shape's rate: random client, random node. Every other bunch of operations, by
/// a coin, is spread evenly with jitter, and the rest come nearly at once: what a system does wrong when it is asked
/// for two things at the same time shows only there. `make_op` gives the operations in the order of their times.
pub fn generate_scripts(
    rng: &mut ChaCha8Rng,
    shape: &Shape,
    make_op: impl FnMut(&mut ChaCha8Rng) -> Op,
) -> Vec<Script> {
    generate_batches(rng, shape, |_| BATCH_SIZE, make_op)
}

/// The same, with a surge now and then.
pub(crate) fn generate_scripts_with_bursts(
    rng: &mut ChaCha8Rng,
    shape: &Shape,
    make_op: impl FnMut(&mut ChaCha8Rng) -> Op,
) -> Vec<Script> {
    generate_batches(rng, shape, |rng| if rng.random_ratio(1, BURST_ONE_IN) { BURST_SIZE } else { BATCH_SIZE }, make_op)
}

fn generate_batches(
    rng: &mut ChaCha8Rng,
    shape: &Shape,
    batch_size: fn(&mut ChaCha8Rng) -> u64,
    mut make_op: impl FnMut(&mut ChaCha8Rng) -> Op,
) -> Vec<Script> {
    let mut scripts = vec![Script::new(); shape.clients];
    let interval = Duration::from_secs(1) / shape.rate.max(1);
    let length_us = u64::try_from(shape.length.as_micros()).unwrap_or(u64::MAX);
    let interval_us = u64::try_from(interval.as_micros()).unwrap_or(u64::MAX).max(1);
    let mut batch_start_us = 0;
    while batch_start_us < length_us {
        let batch_size = batch_size(rng);
        let operations = (length_us - batch_start_us).div_ceil(interval_us).min(batch_size);
        for at_us in batch_start_times(rng, operations, batch_start_us, interval_us) {
            let client = rng.random_range(0..shape.clients);
            let node = shape.nodes.choose(rng).expect("a cluster has a node").clone();
            scripts[client].push(Planned { at_ms: at_us / 1000, node, op: make_op(rng) });
        }
        batch_start_us = batch_start_us.saturating_add(batch_size.saturating_mul(interval_us));
    }
    scripts
}

/// The times of so many operations that begin at `start_us`.
fn batch_start_times(rng: &mut ChaCha8Rng, op_count: u64, start_us: u64, interval_us: u64) -> Vec<u64> {
    let spread_us = if op_count <= BATCH_SIZE && rng.random() { interval_us } else { 0 };
    let mut times: Vec<u64> = (0..op_count)
        .map(|index| {
            start_us.saturating_add(spread_us.saturating_mul(index)).saturating_add(rng.random_range(0..interval_us))
        })
        .collect();
    times.sort_unstable();
    times
}

/// A read of every key that the scripts name: the final reads where every object is read alike.
pub fn read_all_keys(scripts: &[Script]) -> Vec<Op> {
    keys(scripts).iter().map(|key| Op::on(key, "read", &[])).collect()
}

/// The distinct keys of all scripts, in order.
pub fn keys(scripts: &[Script]) -> Vec<String> {
    let mut keys: Vec<String> = scripts.iter().flatten().filter_map(|planned| planned.op.key.clone()).collect();
    keys.sort();
    keys.dedup();
    keys
}

/// So many numbered urls are tried for the keys of a plan, which may come from a stranger: more than the largest plan uses.
const MAX_URLS: usize = 300_000;

/// Creates every link that the scripts name, whose key is the code of one of the numbered urls. How many operations there are
/// says nothing of the numbers: a plan that was shrunk has few, and keeps its keys.
pub(crate) fn create_link_ops(scripts: &[Script], url: fn(usize) -> String) -> Vec<Op> {
    let script_keys = keys(scripts);
    let urls = (0..MAX_URLS).map(url).map(|url| (code(&url), url));
    let links = urls.filter(|(key, _)| script_keys.binary_search(key).is_ok()).take(script_keys.len());
    links.map(|(key, url)| Op::on(&key, "create", &[&url])).collect()
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;

    #[test]
    fn operations_are_ordered_match_the_rate_and_sometimes_cluster() {
        let nodes = vec!["n1".to_owned()];
        let shape = Shape { nodes, clients: 1, rate: 50, length: Duration::from_secs(10) };
        let scripts = generate_scripts(&mut ChaCha8Rng::seed_from_u64(1), &shape, |_| Op::on("k", "read", &[]));
        let times: Vec<u64> = scripts[0].iter().map(|planned| planned.at_ms).collect();
        assert!(times.len() == 500 && times.is_sorted(), "{} operations", times.len());
        let close_pair_count = times.windows(2).filter(|pair| pair[1] - pair[0] < 5).count();
        assert!((100..200).contains(&close_pair_count), "{close_pair_count} of 499 come within 5 ms of the one before");
    }

    #[test]
    fn creates_links_regardless_of_operation_count() {
        let url = |number: usize| format!("https://example.com/{number}");
        let read = |number| Planned { at_ms: 0, node: "n1".into(), op: Op::on(&code(&url(number)), "read", &[]) };
        let scripts = [vec![read(140)], vec![read(7), read(140)]];
        let expected_ops = [7, 140].map(|number| Op::on(&code(&url(number)), "create", &[&url(number)]));
        assert_eq!(create_link_ops(&scripts, |number| format!("https://example.com/{number}")), expected_ops);
        let unknown_key_read = Planned { op: Op::on("strange", "read", &[]), ..read(0) };
        assert_eq!(create_link_ops(&[vec![unknown_key_read]], |number| format!("https://example.com/{number}")), []);
    }

    #[test]
    fn rotation_replaces_the_active_keys_each_round() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let key_indices: Vec<usize> = (0..360).map(|op_count| DEFAULT_ROTATION.next_key(&mut rng, op_count)).collect();
        for (round, key_indices) in key_indices.chunks(120).enumerate() {
            assert!(key_indices.iter().all(|number| number / 3 == round), "{key_indices:?}");
        }
    }
}
