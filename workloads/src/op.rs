//! Planned operations and client scripts, and the functions that generate them.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::Value;
use netsplit_checker::specification::request_name;
use netsplit_runtime::clients::shortener::short_code;
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::WorkloadShape;
use crate::load::KeyDistribution;
use crate::transaction::TXN;

/// An operation, consisting of a name, an optional key and arguments.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Op {
    /// The name of the operation, such as `read`, `write` or `cas`.
    pub f: String,
    /// The key of the independent object that the operation accesses, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The arguments, which can be any JSON values.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub args: Vec<Json>,
}

impl Op {
    /// Creates an operation on `key` with string arguments.
    pub fn on(key: &str, op_name: &str, args: &[&str]) -> Op {
        Op::new(op_name, args.iter().copied()).with_key(key)
    }

    /// Creates an operation without a key. Either the system is a single object, or the arguments identify the object.
    pub fn new<A: Into<Json>>(op_name: &str, args: impl IntoIterator<Item = A>) -> Op {
        Op { f: op_name.into(), key: None, args: args.into_iter().map(Into::into).collect() }
    }

    /// Creates an operation without a key or arguments.
    pub(crate) fn named(op_name: &str) -> Op {
        Op::new::<Json>(op_name, [])
    }

    /// Returns the same operation on `key`.
    pub(crate) fn with_key(self, key: &str) -> Op {
        Op { key: Some(key.into()), ..self }
    }

    /// Returns the name of the request, which is the same in the main phase and in the [quiet phase](crate::quiet).
    pub fn request(&self) -> &str {
        request_name(&self.f)
    }

    /// Returns the key as a history value.
    pub fn key_value(&self) -> Value {
        self.key.as_deref().map_or(Value::Nil, Value::from)
    }

    /// Returns the arguments as a history value: nil, a single value or a list. The steps of a transaction form a list
    /// even if there is only one step.
    pub fn value(&self) -> Value {
        match self.args.as_slice() {
            [] => Value::Nil,
            [arg] if self.f != TXN => json_to_value(arg),
            args => Value::list(args.iter().map(json_to_value)),
        }
    }

    /// Returns the key, or an empty string if there is none.
    pub fn key(&self) -> &str {
        self.key.as_deref().unwrap_or_default()
    }

    /// Returns the string argument at `index`, or an empty string if there is none.
    pub fn arg(&self, index: usize) -> &str {
        self.args.get(index).and_then(Json::as_str).unwrap_or_default()
    }

    /// Returns the integer argument at `index`, if there is one.
    pub fn number(&self, index: usize) -> Option<i64> {
        self.args.get(index)?.as_i64()
    }

    /// Returns the arguments that are strings.
    pub fn string_args(&self) -> Vec<&str> {
        self.args.iter().filter_map(Json::as_str).collect()
    }
}

/// Converts a JSON argument to a history value.
pub(crate) fn json_to_value(arg: &Json) -> Value {
    match arg {
        Json::Null => Value::Nil,
        Json::Bool(flag) => Value::Bool(*flag),
        Json::Number(number) => number.as_i64().map_or_else(|| Value::Number(number.to_string().into()), Value::Int),
        Json::String(text) => Value::from(text.as_str()),
        Json::Array(items) => Value::list(items.iter().map(json_to_value)),
        Json::Object(fields) => {
            Value::map(fields.iter().map(|(name, value)| (Value::text(name.as_str()), json_to_value(value))))
        }
    }
}

/// An operation with its planned time and target node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlannedOp {
    /// The earliest time at which the operation is invoked, in milliseconds of simulated time.
    pub at_ms: u64,
    /// The name of the node that receives the request.
    pub node: String,
    /// The operation to perform.
    pub op: Op,
}

/// The operations of one client, in order.
pub type Script = Vec<PlannedOp>;

/// The default key rotation.
pub(crate) const DEFAULT_ROTATION: KeyDistribution = KeyDistribution::DEFAULT_FOR_OPERATIONS;

impl KeyDistribution {
    /// Like [`generate_scripts`], but also passes `make_op` the index of the operation's key and the number of the
    /// operation, starting at 1.
    pub(crate) fn generate(
        &self,
        rng: &mut ChaCha8Rng,
        shape: &WorkloadShape,
        mut make_op: impl FnMut(&mut ChaCha8Rng, usize, usize) -> Op,
    ) -> Vec<Script> {
        let mut op_count = 0;
        generate_scripts(rng, shape, |rng| {
            let key_index = self.next_key(rng, op_count);
            op_count += 1;
            make_op(rng, key_index, op_count)
        })
    }
}

/// The number of operations in a normal batch.
const BATCH_SIZE: u64 = 4;

/// On average, one batch in this many is a burst, in which [`BURST_SIZE`] operations start at almost the same time.
/// Bursts expose overflows and delays that occur only under load. An idle period follows each burst, so the average
/// rate is unchanged.
const BURST_ONE_IN: u32 = 40;
const BURST_SIZE: u64 = 40;

/// Generates scripts at the rate in `shape`, assigning each operation to a random client and a random node.
///
/// Operations are generated in batches. With equal probability, a batch is either spread evenly with jitter or starts
/// almost simultaneously, which exposes concurrency bugs. `make_op` is called once per operation, in order of planned
/// time.
pub fn generate_scripts(
    rng: &mut ChaCha8Rng,
    shape: &WorkloadShape,
    make_op: impl FnMut(&mut ChaCha8Rng) -> Op,
) -> Vec<Script> {
    generate_batches(rng, shape, |_| BATCH_SIZE, make_op)
}

/// Like [`generate_scripts`], but with occasional bursts of operations.
pub(crate) fn generate_scripts_with_bursts(
    rng: &mut ChaCha8Rng,
    shape: &WorkloadShape,
    make_op: impl FnMut(&mut ChaCha8Rng) -> Op,
) -> Vec<Script> {
    generate_batches(rng, shape, |rng| if rng.random_ratio(1, BURST_ONE_IN) { BURST_SIZE } else { BATCH_SIZE }, make_op)
}

fn generate_batches(
    rng: &mut ChaCha8Rng,
    shape: &WorkloadShape,
    choose_batch_size: fn(&mut ChaCha8Rng) -> u64,
    mut make_op: impl FnMut(&mut ChaCha8Rng) -> Op,
) -> Vec<Script> {
    let mut scripts = vec![Script::new(); shape.clients];
    let interval = Duration::from_secs(1) / shape.rate.max(1);
    let duration_us = u64::try_from(shape.length.as_micros()).unwrap_or(u64::MAX);
    let interval_us = u64::try_from(interval.as_micros()).unwrap_or(u64::MAX).max(1);
    let mut batch_start_us = 0;
    while batch_start_us < duration_us {
        let batch_size = choose_batch_size(rng);
        let op_count = (duration_us - batch_start_us).div_ceil(interval_us).min(batch_size);
        for at_us in batch_start_times(rng, op_count, batch_start_us, interval_us) {
            let client_index = rng.random_range(0..shape.clients);
            let node = shape.nodes.choose(rng).expect("a cluster has a node").clone();
            scripts[client_index].push(PlannedOp { at_ms: at_us / 1000, node, op: make_op(rng) });
        }
        batch_start_us = batch_start_us.saturating_add(batch_size.saturating_mul(interval_us));
    }
    scripts
}

/// Returns the sorted start times, in microseconds, of a batch of operations that begins at `start_us`.
fn batch_start_times(rng: &mut ChaCha8Rng, op_count: u64, start_us: u64, interval_us: u64) -> Vec<u64> {
    let spread_us = if op_count <= BATCH_SIZE && rng.random() { interval_us } else { 0 };
    let mut start_times_us: Vec<u64> = (0..op_count)
        .map(|index| {
            start_us.saturating_add(spread_us.saturating_mul(index)).saturating_add(rng.random_range(0..interval_us))
        })
        .collect();
    start_times_us.sort_unstable();
    start_times_us
}

/// Returns a `read` of every key in the scripts. Workloads that read all objects in the same way use these as their
/// final reads.
pub fn read_all_keys(scripts: &[Script]) -> Vec<Op> {
    keys(scripts).iter().map(|key| Op::on(key, "read", &[])).collect()
}

/// Returns the operations of all scripts in the order of their planned times.
pub fn in_planned_order(scripts: &mut [Script]) -> impl Iterator<Item = &mut Op> {
    let mut planned_ops: Vec<&mut PlannedOp> = scripts.iter_mut().flatten().collect();
    planned_ops.sort_by_key(|planned_op| planned_op.at_ms);
    planned_ops.into_iter().map(|planned_op| &mut planned_op.op)
}

/// Returns the distinct keys of all scripts, sorted.
pub fn keys(scripts: &[Script]) -> Vec<String> {
    let keys: BTreeSet<_> = scripts.iter().flatten().filter_map(|planned_op| planned_op.op.key.as_ref()).collect();
    keys.into_iter().cloned().collect()
}

/// Pairs each of `urls` with its short code, and skips a URL whose code is taken. A code has only 32 bits, so a long run
/// has collisions.
pub(crate) fn links_with_distinct_codes(
    urls: impl Iterator<Item = String>,
    taken_codes: Vec<String>,
) -> impl Iterator<Item = (String, String)> {
    let mut codes = BTreeSet::from_iter(taken_codes);
    urls.map(|url| (short_code(&url), url)).filter(move |(code, _)| codes.insert(code.clone()))
}

/// The maximum number of URLs that are searched for a plan's keys. The limit is needed because plans can be untrusted.
/// It exceeds the number of URLs in the largest plan.
const MAX_URLS: usize = 300_000;

/// Returns a `create` operation for every key in the scripts that is the code of a numbered URL. The search cannot be
/// bounded by the operation count, because a shrunk plan has few operations but keeps its original keys.
pub(crate) fn create_link_ops(scripts: &[Script], url: fn(usize) -> String) -> Vec<Op> {
    let script_keys = keys(scripts);
    let urls = links_with_distinct_codes((0..MAX_URLS).map(url), Vec::new());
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
        let shape = WorkloadShape { nodes, clients: 1, rate: 50, length: Duration::from_secs(10) };
        let scripts = generate_scripts(&mut ChaCha8Rng::seed_from_u64(1), &shape, |_| Op::on("k", "read", &[]));
        let start_times_ms: Vec<u64> = scripts[0].iter().map(|planned_op| planned_op.at_ms).collect();
        assert!(start_times_ms.len() == 500 && start_times_ms.is_sorted(), "{} operations", start_times_ms.len());
        let close_pair_count = start_times_ms.windows(2).filter(|pair| pair[1] - pair[0] < 5).count();
        assert!((100..200).contains(&close_pair_count), "{close_pair_count} of 499 come within 5 ms of the one before");
    }

    #[test]
    fn creates_links_regardless_of_operation_count() {
        let url_for = |number: usize| format!("https://example.com/{number}");
        let planned_read =
            |number| PlannedOp { at_ms: 0, node: "n1".into(), op: Op::on(&short_code(&url_for(number)), "read", &[]) };
        let scripts = [vec![planned_read(140)], vec![planned_read(7), planned_read(140)]];
        let expected_ops = [7, 140].map(|number| Op::on(&short_code(&url_for(number)), "create", &[&url_for(number)]));
        assert_eq!(create_link_ops(&scripts, |number| format!("https://example.com/{number}")), expected_ops);
        let unknown_key_read = PlannedOp { op: Op::on("strange", "read", &[]), ..planned_read(0) };
        assert_eq!(create_link_ops(&[vec![unknown_key_read]], |number| format!("https://example.com/{number}")), []);
    }

    #[test]
    fn rotation_replaces_the_active_keys_each_round() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let key_indices: Vec<usize> = (0..360).map(|op_count| DEFAULT_ROTATION.next_key(&mut rng, op_count)).collect();
        for (round, round_indices) in key_indices.chunks(120).enumerate() {
            assert!(round_indices.iter().all(|key_index| key_index / 3 == round), "{round_indices:?}");
        }
    }
}
