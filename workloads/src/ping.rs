//! The `ping` workload makes producers send pings, and reads each producer's count from the consumers.

use std::collections::BTreeSet;
use std::sync::Arc;

use netsplit_checker::registers::monotonic::Monotonic;
use netsplit_checker::{Checker, Value};
use netsplit_runtime::clients::ping_pong::PingClient;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::op::generate_scripts;
use crate::{ConsistencyGuarantee, Op, OpResult, Script, Workload, WorkloadShape, http_client, unknown_operation};

/// The `ping` workload, which checks the ping counts that consumers report.
pub const PING: Workload = Workload {
    name: "ping",
    about: "send pings to every node and read each producer's count from every consumer",
    needs: &[Offer::Pings],
    generate,
    setup: |_| Vec::new(),
    finale: final_reads,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers,
    pure: |op| !matches!(op.request(), "add" | "ping"),
};

/// [`PING`], followed by a [quiet phase](crate::quiet) that uses all four routes.
pub const PING_API: Workload =
    Workload { name: "ping-api", about: "like `ping`, and then send every request; checks each response", ..PING };

/// Sends every read to every node, before and after a ping of each node. The first argument names the receiver.
pub(crate) fn quiet_sequence(nodes: &[String]) -> Vec<Op> {
    let to_all = |name: &'static str| nodes.iter().map(move |node| Op::new(name, [node.as_str()]));
    let producers = nodes.iter().rev().map(String::as_str).chain(["unknown"]);
    let counts = nodes.iter().cycle().zip(producers).map(|(node, producer)| Op::new("count", [node, producer]));

    let reads: Vec<Op> = counts.chain(to_all("total")).chain(to_all("counts")).collect();
    [reads.clone(), to_all("ping").collect(), reads].concat()
}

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
    let nodes: BTreeSet<&str> = scripts.iter().flatten().map(|planned_op| planned_op.node.as_str()).collect();
    nodes.into_iter().map(|node| Op::on(node, "read", &[])).collect()
}

/// Returns the checkers. A consumer's count may lag if the model allows stale reads. It must never include an unsent ping
/// or decrease while the node is up. After the quiet period, every consumer must report each producer's exact count.
fn checkers(guarantee: ConsistencyGuarantee) -> Vec<Box<dyn Checker>> {
    vec![Box::new(guarantee.counter_checker()), Box::new(Monotonic { forgetful: crate::presence::FATAL_EVENTS })]
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    let mut client = PingClient::new(client);
    match op.request() {
        // The checker counts the pings itself and ignores the count that the producer returns.
        "add" => client.ping(node).await.map(|_| Value::Nil),
        "read" => u64_to_value(client.count(node, op.key()).await?),
        "ping" => u64_to_value(client.ping(node).await?),
        "count" => u64_to_value(client.count(node, op.arg(1)).await?),
        "total" => u64_to_value(client.total(node).await?),
        "counts" => {
            let counts = client.counts(node).await?;
            let entries: Result<Vec<_>, CallError> = counts
                .into_iter()
                .map(|(node, count)| Ok((Value::text(node), count.map_or(Ok(Value::Nil), u64_to_value)?)))
                .collect();
            entries.map(Value::map)
        }
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}

/// Converts a number to a history value. A number that does not fit in an `i64` is treated as a lost response.
pub(crate) fn u64_to_value(number: u64) -> OpResult {
    i64::try_from(number).map(Value::from).map_err(|error| CallError::Lost(error.to_string()))
}
