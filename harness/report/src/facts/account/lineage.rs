//! Joins the messages of a run with their recorded parents.

use std::ops::Deref;

use netsplit_runtime::causes::{MessageId, Parents};

use crate::facts::context::ReportContext;
use crate::facts::message_trace::{self, DeliveryOutcome, TracedMessage};

/// A message, and the work that its sender was doing. Its send time is the time at which it left the node's code.
#[derive(Clone, Debug)]
pub(crate) struct CausedMessage<'r> {
    pub(crate) id: MessageId,
    pub(crate) parents: Parents,
    /// Whether the network made the message as a copy of an earlier one.
    pub(crate) is_duplicate: bool,
    /// Whether the message was read much later than the latency of its link allows.
    pub(crate) is_late: bool,
    trace: TracedMessage<'r>,
}

impl<'r> Deref for CausedMessage<'r> {
    type Target = TracedMessage<'r>;

    fn deref(&self) -> &TracedMessage<'r> {
        &self.trace
    }
}

/// The messages whose parents were recorded, in the order of their IDs.
pub(crate) struct Lineage<'r>(Vec<CausedMessage<'r>>);

impl<'r> Lineage<'r> {
    pub(crate) fn new(context: &ReportContext<'r>) -> Lineage<'r> {
        let traces = message_trace::trace_messages(context, |_, _| true);
        let sent_messages = context.recording.contents.annotations.causes.messages_with_ids();

        let messages = sent_messages.filter_map(|(id, sent)| {
            let position = traces.binary_search_by_key(&sent.log_index, |trace| trace.log_index).ok()?;
            let mut trace = traces[position].clone();
            if let Some(held_since) = sent.held_since {
                trace.sent_at = held_since;
                trace.outcome = trace.arrival_time().map_or(trace.outcome, DeliveryOutcome::Delayed);
            }
            let is_late = message_trace::is_late(context, &trace);
            Some(CausedMessage { id, parents: sent.parents, is_duplicate: sent.is_duplicate, is_late, trace })
        });
        Lineage(messages.collect())
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &CausedMessage<'r>> {
        self.0.iter()
    }

    pub(crate) fn get(&self, id: MessageId) -> Option<&CausedMessage<'r>> {
        let position = self.0.binary_search_by_key(&id, |message| message.id).ok()?;
        Some(&self.0[position])
    }

    /// Returns the first message that the receiver of `request` sent back on its connection while handling it.
    pub(crate) fn response_to(&self, request: &CausedMessage<'r>) -> Option<&CausedMessage<'r>> {
        let (port, is_from_initiator) = request.connection;
        if !is_from_initiator {
            return None;
        }

        let later_messages = &self.0[self.0.partition_point(|message| message.id <= request.id)..];
        later_messages.iter().find(|message| {
            message.parents.handles(request.id) && message.to == request.from && message.connection == (port, false)
        })
    }
}
