//! The `ping` workload makes producers send pings, and reads each producer's count from the consumers.

use std::sync::Arc;

use futures::FutureExt;
use netsplit_checker::registers::monotonic::Monotonic;
use netsplit_checker::{Checker, Value};
use netsplit_runtime::clients::ping_pong::PingClient;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::Rng;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::op::generate_scripts;
use crate::{ConsistencyGuarantee, Invocation, Op, Script, Workload, WorkloadShape, over_http};

/// The `ping` workload, which checks the ping counts that consumers report.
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

/// Generates pings and reads. The key of each operation is the name of a producer.
fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut scripts = generate_scripts(rng, shape, |rng| {
        let producer = shape.nodes.choose(rng).expect("a cluster has a node");
        Op::on(producer, if rng.random() { "add" } else { "read" }, &[])
    });
    for planned_op in scripts.iter_mut().flatten().filter(|planned_op| planned_op.op.f == "add") {
        planned_op.op.key = Some(planned_op.node.clone());
    }
    scripts
}

/// Returns a read of each producer's count. Every read is sent to every node.
fn final_reads(scripts: &[Script]) -> Vec<Op> {
    let mut nodes: Vec<&str> = scripts.iter().flatten().map(|planned_op| planned_op.node.as_str()).collect();
    nodes.sort_unstable();
    nodes.dedup();
    nodes.into_iter().map(|node| Op::on(node, "read", &[])).collect()
}

/// Returns the checkers. A consumer's count may lag if the model allows stale reads. It must never include an unsent ping
/// or decrease while the node is up. After the quiet period, every consumer must report each producer's exact count.
fn checkers(guarantee: ConsistencyGuarantee) -> Vec<Box<dyn Checker>> {
    vec![Box::new(guarantee.counter_checker()), Box::new(Monotonic { forgetful: crate::presence::FATAL_EVENTS })]
}

fn invoke<'a>(client: &'a mut Client, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
    async move {
        let mut client = PingClient::new(client);
        match op.f.as_str() {
            // The checker counts the pings itself and ignores the count that the producer returns.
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
            unknown_op => Err(CallError::NotSent(format!("no operation `{unknown_op}` in this workload"))),
        }
    }
    .boxed_local()
}

/// Converts a number to a history value. A number that does not fit in an `i64` is treated as a lost response.
pub(crate) fn u64_to_value(number: u64) -> Result<Value, CallError> {
    i64::try_from(number).map(Value::from).map_err(|error| CallError::Lost(error.to_string()))
}
