//! Joins the messages of a run with their recorded parents.

use std::collections::BTreeSet;
use std::ops::Deref;

use netsplit_checker::Operation;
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
    /// The number of earlier frames in the same write.
    frame_position: usize,
    trace: TracedMessage<'r>,
}

impl CausedMessage<'_> {
    /// Returns the kind of the message, such as `consensus append` or `GET`, if its wire format names one.
    pub(crate) fn kind(&self) -> Option<String> {
        let text = String::from_utf8_lossy(self.content());
        let mut frames = text.match_indices(r#"{""#).filter_map(|(start, _)| {
            let frame = &text[start + 2..];
            let numbered = frame.strip_prefix(r#"Ask":["#).or_else(|| frame.strip_prefix(r#"Reply":["#));
            numbered.and_then(|rest| Some(rest.split_once(',')?.1)).or_else(|| frame.strip_prefix(r#"Tell":"#))
        });
        if let Some(payload) = frames.nth(self.frame_position) {
            return name_variants(payload);
        }

        // A request of Redis or HTTP starts with its command.
        let (_, is_request) = self.connection;
        let decoded = self.text();
        let mut commands = decoded.split(" · ").filter_map(|command| command.split(' ').next());
        let command = commands.find(|command| *command != "MULTI")?;
        (is_request && command.bytes().all(|byte| byte.is_ascii_uppercase())).then(|| command.to_owned())
    }
}

/// Returns the nested enum variants at the start of a JSON value. Unlike the name of a field, theirs have a capital
/// letter.
fn name_variants(mut json: &str) -> Option<String> {
    let mut names = Vec::new();
    while let Some((name, rest)) = json.trim_start_matches('{').strip_prefix('"').and_then(|rest| rest.split_once('"'))
    {
        if !name.starts_with(|c: char| c.is_ascii_uppercase()) || !name.bytes().all(|byte| byte.is_ascii_alphabetic()) {
            break;
        }
        names.push(name);
        json = rest.strip_prefix(':').filter(|rest| rest.starts_with('{')).unwrap_or_default();
    }
    (!names.is_empty()).then(|| names.join(" ").to_lowercase())
}

impl<'r> Deref for CausedMessage<'r> {
    type Target = TracedMessage<'r>;

    fn deref(&self) -> &TracedMessage<'r> {
        &self.trace
    }
}

/// The messages whose parents were recorded, in the order of their IDs.
#[derive(Debug, Default)]
pub(crate) struct Lineage<'r>(Vec<CausedMessage<'r>>);

impl<'r> Lineage<'r> {
    pub(crate) fn new(context: &ReportContext<'r>) -> Lineage<'r> {
        let traces = message_trace::trace_messages(context, |_, _| true);
        let sent_messages = context.recording.contents.annotations.causes.messages_with_ids();

        let mut previous_index = None;
        let mut frame_position = 0;
        let messages = sent_messages.filter_map(|(id, sent)| {
            let position = traces.binary_search_by_key(&sent.log_index, |trace| trace.log_index).ok()?;
            let mut trace = traces[position].clone();
            if let Some(held_since) = sent.held_since {
                trace.sent_at = held_since;
                trace.outcome = trace.arrival_time().map_or(trace.outcome, DeliveryOutcome::Delayed);
            }
            let is_late = message_trace::is_late(context, &trace);
            frame_position =
                if previous_index.replace(sent.log_index) == Some(sent.log_index) { frame_position + 1 } else { 0 };
            Some(CausedMessage {
                id,
                parents: sent.parents,
                is_duplicate: sent.is_duplicate,
                is_late,
                frame_position,
                trace,
            })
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

/// Returns the positions in the message log of the messages that belong to `operations` or to the run's account.
pub(crate) fn related_log_indexes(context: &ReportContext<'_>, operations: &[&Operation<'_>]) -> BTreeSet<usize> {
    let indexes: BTreeSet<u64> = operations.iter().map(|operation| operation.index()).collect();
    let sent_messages = context.recording.contents.annotations.causes.messages.iter();
    let own_messages =
        sent_messages.filter(|sent| sent.parents.operation.is_some_and(|index| indexes.contains(&index)));

    let mut log_indexes: BTreeSet<usize> = own_messages.map(|sent| sent.log_index).collect();
    log_indexes.extend(context.account().iter().flat_map(|account| &account.messages).map(|message| message.log_index));
    log_indexes
}
