//! A worker: counts the words of a chunk and delivers the counts, at least once.

use std::sync::Arc;

use futures::future::join_all;

use super::words::{Counts, count_words, partition_counts};
use super::{MapReduceNode, REQUEST_TIMEOUT, Reply, Request};

/// How often a delivery is tried, until the coordinator has to see to it.
const MAX_DELIVERY_ATTEMPTS: usize = 3;

impl MapReduceNode {
    /// Counts a chunk, and delivers every reducer its share, if only to say that it has none.
    pub(super) async fn map_chunk(&self, job: String, chunk: u32, text: &str) {
        let partitions = partition_counts(count_words(text), self.all_nodes.len());
        let deliveries = self.all_nodes.iter().zip(partitions);
        join_all(deliveries.map(|(reducer, partition)| self.deliver(reducer, &job, chunk, partition))).await;
    }

    async fn deliver(&self, reducer: &Arc<str>, job: &str, chunk: u32, counts: Counts) {
        let request = Request::Deliver { job: job.to_owned(), chunk, counts };
        for _ in 0..MAX_DELIVERY_ATTEMPTS {
            // No answer does not mean that it was not delivered.
            if let Ok(Reply::Done) = self.send_request(reducer, request.clone(), REQUEST_TIMEOUT).await {
                return;
            }
        }
    }
}
