//! The worker counts the words in a chunk and delivers the counts with at-least-once semantics.

use std::sync::Arc;

use futures::future::join_all;

use super::words::{WordCounts, count_words, partition_counts};
use super::{MapReduceNode, REQUEST_TIMEOUT, Reply, Request};

/// The maximum number of attempts for one delivery. After that, the coordinator must reassign the chunk.
const MAX_DELIVERY_ATTEMPTS: usize = 3;

impl MapReduceNode {
    /// Counts the words in a chunk and sends each reducer its partition, even if the partition is empty.
    pub(super) async fn map_chunk(&self, job: String, chunk_index: u32, text: &str) {
        let partitions = partition_counts(count_words(text), self.all_nodes.len());
        let deliveries = self.all_nodes.iter().zip(partitions);
        join_all(deliveries.map(|(reducer, partition)| self.deliver(reducer, &job, chunk_index, partition))).await;
    }

    async fn deliver(&self, reducer: &Arc<str>, job: &str, chunk_index: u32, counts: WordCounts) {
        let request = Request::Deliver { job: job.to_owned(), chunk: chunk_index, counts };
        for _ in 0..MAX_DELIVERY_ATTEMPTS {
            // A request that timed out may still have been delivered, so a retry can create a duplicate.
            if let Ok(Reply::Done) = self.send_request(reducer, request.clone(), REQUEST_TIMEOUT).await {
                return;
            }
        }
    }
}
