//! `map-reduce`: counts the words in a text that is split into chunks, tolerating worker crashes and duplicate
//! messages.
//!
//! A job's *coordinator* assigns each chunk to a worker, and reassigns the chunk until it is done. A *worker* counts
//! the words in its chunk and sends each reducer its partition of the counts, retrying if there is no acknowledgment. A
//! *reducer* stores deliveries by chunk number, so duplicates count only once. A reducer loses its data when it
//! crashes, and the chunks are then mapped again. Source: Dean and Ghemawat, OSDI 2004, sections 3.1 and 3.3.
//!
//! | Module | Purpose |
//! |---|---|
//! | `words` | Splits text, counts words, and assigns words to reducers |
//! | `reducer` | Stores the counts delivered to this node, by job and chunk |
//! | `worker` | Maps a chunk and delivers the counts |
//! | `coordinator` | Persists this node's jobs and runs them to completion |
//! | [`api`], [`client`](netsplit_runtime::clients::map_reduce) | The HTTP API and its client |

pub mod api;
mod coordinator;
mod reducer;
mod words;
mod worker;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::net::call::CallError;
use crate::net::peers::Peers;
use crate::node::monitor::InvariantMonitor;
use crate::node::{Node, NodeFuture, spawn};
use crate::servers::serve;
use crate::system::bugs::{Flaw, Trigger, source_file};
use crate::system::description::SystemDescription;
use crate::system::{Offer, System, claims, fixed_in};
use coordinator::{Coordinator, JobStatus};
use reducer::{DeliveryKey, Reducer};
pub use words::WordCounts;

/// The correct implementation, in which every count is exact.
pub const MAP_REDUCE: System = System {
    name: "map-reduce",
    about: "MapReduce word count with at-least-once delivery; reducers deduplicate by chunk ID",
    gives_up: "availability: a job waits until its coordinator and all reducers are up",
    source: "Dean & Ghemawat 2004, \"MapReduce: simplified data processing on large clusters\"",
    offers: &[Offer::WordCounts],
    redis: None,
    leads: false,
    claims: claims::LINEARIZABLE,
    story: SystemDescription {
        mechanism: "The coordinator stores the job on disk and assigns its chunks to workers. Workers resend their \
                    counts until the reducers acknowledge them, and each reducer keeps one result per chunk ID. When \
                    the reducers have every chunk, the coordinator adds up the totals.",
        failures: &[],
    },
    start: |node| start(node, DeliveryKey::ByChunk),
};

/// A buggy variant whose reducers add up every delivery, including duplicates.
pub const MAP_REDUCE_NO_IDS: System = System {
    name: "map-reduce-no-ids",
    about: "`map-reduce` without deduplication: reducers add up every delivery",
    gives_up: "exact counts: a chunk that is delivered twice is counted twice",
    claims: claims::WEAKENED_LINEARIZABLE,
    story: SystemDescription {
        mechanism: "Workers resend their counts until a reducer acknowledges them. The reducer adds up every delivery \
                    and finishes when it has received as many deliveries as there are chunks.",
        failures: &[fixed_in(
            "map-reduce",
            &["double-counted", "under-counted"],
            "Send the chunk ID with the counts, and keep one result per chunk.",
            "Each reducer must remember which chunks it has received.",
        )],
    },
    start: |node| start(node, DeliveryKey::ByArrival),
    ..MAP_REDUCE
};

pub(crate) const MAP_REDUCE_NO_IDS_FLAW: Flaw = Flaw::bug(
    &MAP_REDUCE_NO_IDS,
    "map-reduce",
    "a reducer does not check which chunk a result belongs to",
    source_file!("map_reduce/reducer.rs"),
    &[Trigger::new("words", "crash", &["double-counted", "under-counted"])],
);

/// The timeout for a request to another node.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(300);

/// The timeout for mapping a chunk. It is longer than other timeouts, because the worker may retry its deliveries.
const MAP_TIMEOUT: Duration = Duration::from_secs(1);

/// A request from one node to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Request {
    /// Submits a job to its coordinator.
    Submit { job: String, text: String },
    /// Queries the status of a job.
    Ask { job: String },
    /// Instructs a worker to count the words in a chunk and deliver the counts.
    Map { job: String, chunk: u32, text: String },
    /// Delivers a reducer's partition of the word counts for one chunk.
    Deliver { job: String, chunk: u32, counts: WordCounts },
    /// Queries a reducer for the chunks and counts that it has received for a job.
    Collect { job: String },
}

/// The response to a [`Request`].
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Reply {
    /// The request succeeded.
    Done,
    /// The status of the queried job.
    State(JobStatus),
    /// The chunks that a reducer has received, and the sum of their counts.
    Held(BTreeSet<u32>, WordCounts),
    /// The request failed for the given reason.
    Failed(String),
}

/// A node that acts as coordinator, worker and reducer. Clones share the same state.
#[derive(Clone, Debug)]
struct MapReduceNode {
    node_id: Arc<str>,
    all_nodes: Arc<[Arc<str>]>,
    peers: Peers<Request, Reply>,
    reducer: Reducer,
    coordinator: Coordinator,
    monitor: InvariantMonitor,
}

/// The invariant monitor's label for an accepted job, which the coordinator must keep across restarts.
const JOB_LABEL: &str = "job";

impl MapReduceNode {
    /// Sends `request` to a node, which may be the local node.
    async fn send_request(&self, target: &Arc<str>, request: Request, timeout: Duration) -> Result<Reply, CallError> {
        if *target == self.node_id {
            // Local requests use the same handler as requests from peers.
            return Ok(Box::pin(self.clone().handle_request(request)).await);
        }
        let submitted_job = if let Request::Submit { job, .. } = &request { Some(job.clone()) } else { None };
        let reply = self.peers.request(target, request, timeout * self.peers.timeout_scale()).await?;
        if let (Some(job), Reply::Done) = (submitted_job, &reply) {
            self.monitor.record_acknowledged(target, JOB_LABEL, &job, (1, 0));
        }
        Ok(reply)
    }

    async fn handle_request(self, request: Request) -> Reply {
        match request {
            Request::Submit { job, text } => match self.submit(job, text).await {
                Ok(()) => Reply::Done,
                Err(error) => Reply::Failed(error.to_string()),
            },
            Request::Ask { job } => Reply::State(self.coordinator.job_status(&job)),
            Request::Map { job, chunk, text } => {
                self.map_chunk(job, chunk, &text).await;
                Reply::Done
            }
            Request::Deliver { job, chunk, counts } => {
                self.reducer.deliver(&job, chunk, counts);
                Reply::Done
            }
            Request::Collect { job } => {
                let (chunks, counts) = self.reducer.collect_counts(&job);
                Reply::Held(chunks, counts)
            }
        }
    }

    /// Returns the node that coordinates `job`.
    fn coordinator_for(&self, job: &str) -> &Arc<str> {
        &self.all_nodes[crc32fast::hash(job.as_bytes()) as usize % self.all_nodes.len()]
    }
}

fn start(node: Node, delivery_key: DeliveryKey) -> NodeFuture {
    Box::pin(async move {
        let (coordinator, unfinished_jobs) = Coordinator::open(&node.disk)?;
        node.board.check_recovered(&node.id, JOB_LABEL, |job| {
            (coordinator.job_status(job) != JobStatus::Unknown).then_some((1, 0))
        });
        let local_node = MapReduceNode {
            node_id: node.id.clone(),
            all_nodes: node.all_nodes().into(),
            peers: Peers::new(&node),
            reducer: Reducer::new(delivery_key, node.state_log()),
            coordinator,
            monitor: node.board.clone(),
        };
        for (job, text) in unfinished_jobs {
            spawn(local_node.clone().run_job(job, text));
        }
        let handler_node = local_node.clone();
        let handler = move |_, request| handler_node.clone().handle_request(request);
        serve(&node, api::router(local_node), handler).await
    })
}
