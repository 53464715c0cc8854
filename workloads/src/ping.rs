//! `ping`: producers ping, and consumers are asked what they have counted of each.

use std::sync::Arc;

use futures::FutureExt;
use netsplit_checker::counter::Counter;
use netsplit_checker::monotonic::Monotonic;
use netsplit_checker::{Checker, Value};
use netsplit_runtime::clients::ping_pong::PingClient;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::Rng;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::op::generate_scripts;
use crate::{ConsistencyGuarantee, Invocation, Op, Script, Shape, Workload, over_http};

/// The workload.
pub const PING: Workload = Workload {
    name: "ping",
    about: "send pings to every node and read each producer's count from every consumer",
    needs: &[Offer::Pings],
    generate,
    setup: |_| Vec::new(),
    finale: final_reads,
    client: |net, deadline| over_http(net, deadline, invoke),
    checkers,
    pure: |op| op.f != "add",
};

/// Faults that a consumer that keeps nothing on disk may forget its counts at.
const STATE_LOSING_FAULTS: &[&str] = &["crash", "power-loss"];

/// The key of an operation is the producer that it is about.
fn generate(rng: &mut ChaCha8Rng, shape: &Shape) -> Vec<Script> {
    let mut scripts = generate_scripts(rng, shape, |rng| {
        let producer = shape.nodes.choose(rng).expect("a cluster has a node");
        Op::on(producer, if rng.random() { "add" } else { "read" }, &[])
    });
    for planned in scripts.iter_mut().flatten().filter(|planned| planned.op.f == "add") {
        planned.op.key = Some(planned.node.clone());
    }
    scripts
}

/// Every node's count is asked of every node.
fn final_reads(scripts: &[Script]) -> Vec<Op> {
    let mut nodes: Vec<&str> = scripts.iter().flatten().map(|planned| planned.node.as_str()).collect();
    nodes.sort_unstable();
    nodes.dedup();
    nodes.into_iter().map(|node| Op::on(node, "read", &[])).collect()
}

/// A consumer may lag, but never shows a ping that nobody sent and never goes back while its node lives; when all is
/// quiet, every consumer shows every producer's count.
fn checkers(promise: ConsistencyGuarantee) -> Vec<Box<dyn Checker>> {
    let counter_checker = Counter { initial: 0, settled_from: Some(promise.settled_from), may_lag: true };
    vec![Box::new(counter_checker), Box::new(Monotonic { forgetful: STATE_LOSING_FAULTS })]
}

fn invoke<'a>(client: &'a mut Client, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
    async move {
        let mut client = PingClient::new(client);
        match op.f.as_str() {
            // The checker counts pings, not what the producer says that it has counted.
            "add" => client.ping(node).await.map(|_| Value::Nil),
            "read" => u64_to_value(client.count(node, op.key()).await?),
            "total" => u64_to_value(client.total(node).await?),
            "counts" => {
                let counts = client.counts(node).await?;
                let entries: Result<Vec<_>, CallError> = counts
                    .into_iter()
                    .map(|(node, count)| Ok((Value::text(node), count.map_or(Ok(Value::Nil), u64_to_value)?)))
                    .collect();
                entries.map(Value::map)
            }
            other => Err(CallError::NotSent(format!("no operation `{other}` in this workload"))),
        }
    }
    .boxed_local()
}

/// A number as a history shows it; one that is too large for that is no observation.
pub(crate) fn u64_to_value(number: u64) -> Result<Value, CallError> {
    i64::try_from(number).map(Value::from).map_err(|error| CallError::Lost(error.to_string()))
}
