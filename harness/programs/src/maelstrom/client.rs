//! The client for Maelstrom nodes, which translates operations to requests and responses to history values.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use netsplit_checker::Value;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_workloads::{Client, Invocation, Op};
use serde_json::{Value as Json, json};

use super::Maelstrom;
use super::errors::RequestError;
use super::kafka::Consumer;
use super::options::WorkloadKind::{self, Broadcast, GSet, Kafka, LinKv, TxnListAppend, TxnRwRegister};
use super::rpc::RpcClient;

struct MaelstromClient {
    rpc: RpcClient,
    workload: WorkloadKind,
    nodes: Vec<Arc<str>>,
    consumer: Consumer,
    has_main_phase_ended: bool,
    /// The node that served the last operation, if the planned node declined it.
    substitute: Option<Arc<str>>,
}

/// Creates a client whose requests time out after `request_timeout`.
pub(crate) fn new_client(
    options: &Maelstrom,
    net: &Net,
    request_timeout: Duration,
    nodes: &[String],
) -> Box<dyn Client> {
    Box::new(MaelstromClient {
        rpc: RpcClient::new(net.clone(), options.workload, request_timeout),
        workload: options.workload,
        nodes: nodes.iter().map(|node| node.as_str().into()).collect(),
        consumer: Consumer::default(),
        has_main_phase_ended: false,
        substitute: None,
    })
}

impl Client for MaelstromClient {
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        self.substitute = None;
        match self.workload {
            Kafka => self.consumer.invoke(&mut self.rpc, node, op).boxed_local(),
            LinKv | TxnListAppend | TxnRwRegister if self.has_main_phase_ended => {
                self.read_from_any_node(node, op).boxed_local()
            }
            _ => async { Ok(self.request(node, op).await?) }.boxed_local(),
        }
    }

    /// The final operations of the other workloads exist only to test a restart that no other request followed.
    fn can_send(&self, node: &str, _op: &Op) -> bool {
        self.workload.needs_convergence() || self.workload == LinKv || !self.rpc.is_original_process(node)
    }

    fn ended_at(&self) -> Option<Arc<str>> {
        self.substitute.clone()
    }

    fn stop_failover(&mut self) {
        self.has_main_phase_ended = true;
    }
}

/// Converts the result of a request to its value in the history.
pub(super) fn history_value(result: Json) -> Value {
    Op::new("", [result]).value()
}

/// Converts a list to the elements of a set. Maelstrom accepts `null` for an empty list, and ignores repetitions.
fn set_elements(list: Json) -> Value {
    let list = history_value(list);
    let mut seen = BTreeSet::new();
    Value::list(list.as_list().unwrap_or_default().iter().filter(|element| seen.insert(*element)).cloned())
}

/// Replaces each read of 0 with a read of an empty register. No client writes 0, and Maelstrom accepts it for a missing
/// key. A Go map returns 0 in that case.
fn without_zero_reads(mut txn: Json) -> Json {
    for step in txn.as_array_mut().into_iter().flatten().filter(|step| step[2] == 0) {
        step[2] = Json::Null;
    }
    txn
}

impl MaelstromClient {
    /// Performs a final read. A correct node may decline every request, for example while it is not the leader, so an
    /// error response counts as recovery if another node serves the read.
    async fn read_from_any_node(&mut self, node: &Arc<str>, op: &Op) -> Result<Value, CallError> {
        let error = match self.request(node, op).await {
            Err(error) if error.is_error_response() => error,
            result => return Ok(result?),
        };

        for peer in self.nodes.clone().into_iter().filter(|peer| peer != node) {
            if let Ok(value) = self.request(&peer, op).await {
                self.substitute = Some(peer);
                return Ok(value);
            }
        }
        Err(error.into())
    }

    async fn request(&mut self, node: &Arc<str>, op: &Op) -> Result<Value, RequestError> {
        let first_arg = || op.args.first().cloned().unwrap_or_default();
        let key = || json!(op.key().trim_start_matches('k').parse::<i64>().unwrap_or_default());
        let request = match (op.f.as_str(), self.workload) {
            ("echo", _) => json!({ "echo": first_arg() }),
            ("broadcast", _) => json!({ "message": first_arg() }),
            ("add", GSet) => json!({ "element": first_arg() }),
            ("add", _) => json!({ "delta": first_arg() }),
            ("read", LinKv) => json!({ "key": key() }),
            ("write", _) => json!({ "key": key(), "value": first_arg() }),
            ("cas", _) => json!({ "key": key(), "from": first_arg(), "to": op.args.get(1) }),
            ("txn", _) => json!({ "txn": op.args }),
            _ => json!({}),
        };

        let mut body = match self.rpc.call(node, &op.f, request).await {
            // A missing key means that the register is empty, which is a successful read.
            Err(error) if error.is_missing_key() && op.f == "read" && self.workload == LinKv => return Ok(Value::Nil),
            result => result?,
        };

        Ok(match (op.f.as_str(), self.workload) {
            ("echo", _) => history_value(body["echo"].take()),
            ("generate", _) => history_value(body["id"].take()),
            ("read", Broadcast) => set_elements(body["messages"].take()),
            ("read", GSet) => set_elements(body["value"].take()),
            ("read", _) => history_value(body["value"].take()),
            ("txn", TxnRwRegister) => history_value(without_zero_reads(body["txn"].take())),
            ("txn", _) => history_value(body["txn"].take()),
            _ => op.value(),
        })
    }
}
