//! Repeats the final reads about which the nodes disagree.
//!
//! A write with an unknown outcome can take effect between two final reads, even on a single copy of the data. It can do so
//! only once, so a second round tells a late write from replicas that never converge.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use netsplit_checker::data::DataType;
use netsplit_checker::{Actor, History, Kind, Value};
use netsplit_workloads::Op;
use tokio::time::{Instant, sleep};

use super::clients::{ClientTask, RETRY_DELAY};
use crate::plan::case::Case;

/// The first attempt at a read may use a connection that a fault has broken.
const MAX_ATTEMPTS: usize = 3;

/// The name, the key and the argument of a read.
type Request<'h> = (&'h str, &'h Value, &'h Value);

impl ClientTask {
    /// Waits for the settle time, and sends each disputed read to every node again. All final reads must have ended.
    ///
    /// A dispute that remains open, because a read fails or the recovery time passes, makes the run inconclusive.
    pub async fn repeat_disputed_reads(&mut self, case: &Case) {
        let reads = self.history_writer.inspect(|history| find_disputed_reads(case, history));
        if reads.is_empty() || !self.tracker.stuck_nodes(case).is_empty() {
            return;
        }

        sleep(Duration::from_millis(case.quiet_ms)).await;
        let deadline = Instant::now() + Duration::from_millis(case.recovery_ms);
        for op in reads {
            for node in &case.finale_nodes {
                if Instant::now() >= deadline {
                    return;
                }
                self.repeat_read(&node.as_str().into(), op).await;
            }
        }
    }

    async fn repeat_read(&mut self, node: &Arc<str>, op: &Op) {
        for _ in 0..MAX_ATTEMPTS {
            if !self.client.can_send(node, op) || self.invoke(node, op).await.is_ok() {
                return;
            }
            sleep(RETRY_DELAY).await;
        }
    }
}

/// Returns the final reads whose responses differ between the nodes, and that a write with an unknown outcome can affect.
fn find_disputed_reads<'c>(case: &'c Case, history: &History) -> Vec<&'c Op> {
    let Some(data_type) = case.workload.data_type() else { return Vec::new() };

    let mut responses = last_responses(history, case.settled_at());
    responses.retain(|_, by_node| {
        let mut values = by_node.values().map(|value| in_canonical_order(data_type, value));
        let first = values.next();
        values.any(|value| Some(value) != first)
    });
    if responses.is_empty() {
        return Vec::new();
    }

    // A transaction has no key of its own.
    let unknown_writes = history.events().filter(|event| event.is_client() && event.kind == Kind::Info);
    let written_keys: Vec<&Value> = unknown_writes.map(|event| event.key).collect();
    let is_disputed = |op: &&Op| {
        let key = op.key_value();
        (case.workload.pure)(op)
            && responses.contains_key(&(op.f.as_str(), &key, &op.value()))
            && written_keys.iter().any(|written| **written == key || written.is_nil() || key.is_nil())
    };
    case.finale.iter().filter(is_disputed).collect()
}

/// Returns each node's last response to each request that began at or after `since`.
fn last_responses(history: &History, since: Duration) -> BTreeMap<Request<'_>, BTreeMap<&str, &Value>> {
    let recent_events: Vec<_> = history.events().rev().take_while(|event| event.time >= since).collect();

    let mut open_requests = BTreeMap::new();
    let mut responses: BTreeMap<_, BTreeMap<_, _>> = BTreeMap::new();
    for event in recent_events.into_iter().rev() {
        let (Actor::Process(process), Some(node)) = (event.process, event.node) else { continue };
        if event.kind == Kind::Invoke {
            open_requests.insert(process, (event.f, event.key, event.value));
        } else if let Some(request) = open_requests.remove(&process).filter(|_| event.kind == Kind::Ok) {
            responses.entry(request).or_default().insert(node, event.value);
        }
    }
    responses
}

/// Returns the parts of a response. The elements of a set can arrive in any order.
fn in_canonical_order(data_type: DataType, response: &Value) -> Vec<&Value> {
    let Some(elements) = response.as_list().filter(|_| data_type == DataType::Set) else { return vec![response] };
    let mut elements: Vec<&Value> = elements.iter().collect();
    elements.sort_unstable();
    elements
}
