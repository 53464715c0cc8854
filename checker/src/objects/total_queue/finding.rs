//! The finding for a message that a queue lost, invented or duplicated.

use super::ValueHistory;
use crate::Value;
use crate::finding::context::{format_times, format_value};
use crate::finding::{Anomaly, Context, Title};

/// A message whose number of deliveries does not match the number of times it was enqueued.
#[derive(Debug)]
pub(super) struct QueueAnomaly {
    pub(super) message: Value,
    /// The enqueues and dequeues of the message.
    pub(super) history: ValueHistory,
    /// The index of the last successful drain of the queue.
    pub(super) drain: Option<u64>,
}

impl Anomaly for QueueAnomaly {
    fn supporting_operations(&self) -> Vec<u64> {
        self.drain.filter(|_| self.history.dequeues.is_empty()).into_iter().collect()
    }

    fn title(&self, _: &Context<'_>) -> Title {
        if self.history.lost_count() > 0 {
            Title::new("Lost message", "never delivered an acknowledged message")
        } else if self.history.possible_enqueue_count() == 0 {
            Title::new("Unexpected message", "delivered a message that was never successfully enqueued")
        } else {
            Title::new("Duplicate delivery", "delivered a message more often than it was enqueued")
        }
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let (message, queue) = (format_value(&self.message), context.format_object("queue", key));
        let ValueHistory { acked_enqueues, pending_enqueues, failed_enqueues, dequeues } = &self.history;
        let enqueues = context.format_ops(&[&acked_enqueues[..], pending_enqueues].concat());
        let enqueue_sentence = match (acked_enqueues.len(), pending_enqueues.len()) {
            (0, 0) if failed_enqueues.is_empty() => format!("No client enqueued message {message} in {queue}"),
            (0, 0) => {
                format!(
                    "Every attempt to enqueue message {message} in {queue} failed ({})",
                    context.format_ops(failed_enqueues)
                )
            }
            (1, 0) => format!("Enqueue {enqueues} put message {message} in {queue} and was acknowledged"),
            (0, 1) => format!("Enqueue {enqueues} sent message {message} to {queue} once, with an unknown outcome"),
            _ => format!("Enqueues {enqueues} sent message {message} to {queue}"),
        };
        let delivery_sentence = match (dequeues.len(), self.drain) {
            (0, Some(drain)) => {
                format!("No dequeue returned it, and neither did the final drain {}", context.format_op(drain))
            }
            (0, None) => "No dequeue returned it".to_owned(),
            (count, _) => {
                let count = format_times(i64::try_from(count).unwrap_or(i64::MAX));
                format!("It was delivered {count}, to {}", context.format_ops(dequeues))
            }
        };
        format!("{enqueue_sentence}. {delivery_sentence}")
    }
}
