//! Joins the messages of a run with their recorded parents.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;

use netsplit_checker::Operation;
use netsplit_runtime::causes::{MessageId, Parents};

use super::operations::reads_whole_set;
use crate::report::facts::context::ReportContext;
use crate::report::facts::message_trace::{self, DeliveryOutcome, TracedMessage};

/// A message, and the work that its sender was doing. Its send time is the time at which it left the node's code.
#[derive(Clone, Debug)]
pub(crate) struct CausedMessage<'r> {
    /// The position in the [`Lineage`].
    pub(crate) position: usize,
    pub(crate) parents: Parents,
    /// Whether the network made the message as a copy of an earlier one.
    pub(crate) is_duplicate: bool,
    /// The text for a figure, if the message has no parents from which to derive it.
    pub(crate) label: Option<String>,
    /// The number of earlier frames in the same write.
    frame_position: usize,
    trace: TracedMessage<'r>,
}

impl CausedMessage<'_> {
    /// Returns whether the sender opened the connection.
    pub(crate) fn is_request(&self) -> bool {
        self.connection.1
    }

    /// Returns whether the network or the sender sent an earlier request again.
    pub(super) fn repeats(&self, earlier: &CausedMessage<'_>) -> bool {
        let is_resent = self.connection != earlier.connection && self.text() == earlier.text();
        self.is_request() && self.position != earlier.position && (self.is_duplicate || is_resent)
    }

    /// Returns whether the message is between two hosts, in either direction.
    pub(crate) fn connects(&self, a: &str, b: &str) -> bool {
        [[a, b], [b, a]].contains(&[self.sender, self.receiver])
    }

    /// Returns the name of a request, such as `append` or `GET`, if its wire format has one.
    fn name(&self) -> Option<String> {
        let text = String::from_utf8_lossy(self.content());
        let mut frames = text.match_indices(r#"{""#).filter_map(|(start, _)| {
            let frame = &text[start + 2..];
            let numbered = frame.strip_prefix(r#"Ask":["#).and_then(|rest| Some(rest.split_once(',')?.1));
            numbered.or_else(|| frame.strip_prefix(r#"Tell":"#))
        });
        if let Some(name) = name_variants(frames.nth(self.frame_position).unwrap_or(&text)) {
            return Some(name);
        }

        // A request of Redis or HTTP starts with its command.
        let decoded = self.text();
        let mut commands = decoded.split(" · ").filter_map(|command| command.split(' ').next());
        let command = commands.find(|command| *command != "MULTI")?;
        command.bytes().all(|byte| byte.is_ascii_uppercase()).then(|| command.to_owned())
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

    // The steps name the client's operation, so the inner variant would add nothing.
    if names.first() == Some(&"Client") {
        names = vec!["Forwarded"];
    }

    let mut words = String::new();
    for letter in names.concat().chars() {
        if letter.is_ascii_uppercase() && !words.is_empty() {
            words.push(' ');
        }
        words.push(letter.to_ascii_lowercase());
    }
    (!words.is_empty()).then_some(words)
}

impl<'r> Deref for CausedMessage<'r> {
    type Target = TracedMessage<'r>;

    fn deref(&self) -> &TracedMessage<'r> {
        &self.trace
    }
}

/// What a message is for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum MessageKind {
    ConnectionAttempt,
    /// A request, with its name if it has one.
    Request(Option<String>),
    /// The reply to a request with this name.
    Reply(Option<String>),
    /// The reply to a request for a peer's changes.
    Gossip,
}

/// The messages of a run, in the order in which they reached the network. Those that never did come last.
#[derive(Debug, Default)]
pub(crate) struct Lineage<'r> {
    messages: Vec<CausedMessage<'r>>,
    positions: BTreeMap<MessageId, usize>,
    has_only_gossip: bool,
}

impl<'r> Deref for Lineage<'r> {
    type Target = [CausedMessage<'r>];

    fn deref(&self) -> &[CausedMessage<'r>] {
        &self.messages
    }
}

/// Selects among the messages for the reads of a whole set, which can be most of a run's messages.
struct SetReadFilter {
    /// The indexes of these operations.
    operations: BTreeSet<u64>,
    requests: BTreeSet<MessageId>,
}

impl SetReadFilter {
    fn new(context: &ReportContext<'_>, mut requests: BTreeSet<MessageId>) -> SetReadFilter {
        let set_reads = context.operations.iter().filter(|operation| reads_whole_set(operation));
        let operations: BTreeSet<u64> = set_reads.map(Operation::index).collect();

        let messages = &context.annotations().causes.messages;
        for index in &operations {
            let last_response = messages.iter().rfind(|message| message.parents.operation == Some(*index));
            requests.extend(last_response.and_then(|response| response.parents.request));
        }
        SetReadFilter { operations, requests }
    }

    fn keeps(&self, id: MessageId, parents: Parents) -> bool {
        let related_ids = [Some(id), parents.request, parents.message];
        parents.operation.is_none_or(|index| !self.operations.contains(&index))
            || related_ids.iter().flatten().any(|id| self.requests.contains(id))
    }
}

impl<'r> Lineage<'r> {
    /// Joins the messages with their parents. Of the messages for the read of a whole set, it keeps only `requests`, the
    /// last request, and the messages that they caused.
    pub(crate) fn new(context: &ReportContext<'r>, requests: BTreeSet<MessageId>) -> Lineage<'r> {
        let causes = &context.annotations().causes;
        let filter = SetReadFilter::new(context, requests);
        let mut lineage = Lineage { has_only_gossip: causes.has_only_gossip, ..Lineage::default() };
        let mut frames = causes.messages_with_ids().peekable();

        for trace in message_trace::trace_messages(context, |_, _| true) {
            let write = lineage.wrap(trace, Parents::default());
            let mut frame_count = 0;
            while let Some((id, sent)) = frames.next_if(|(_, sent)| sent.log_index == write.log_index) {
                frame_count += 1;
                if !filter.keeps(id, sent.parents) {
                    continue;
                }

                let mut frame =
                    CausedMessage { parents: sent.parents, is_duplicate: sent.is_duplicate, ..write.clone() };
                frame.position = lineage.len();
                frame.frame_position = frame_count - 1;
                if let Some(held_since) = sent.held_since {
                    frame.trace.sent_at = held_since;
                    frame.trace.outcome = frame.arrival_time().map_or(frame.outcome, DeliveryOutcome::Delayed);
                }
                lineage.positions.insert(id, frame.position);
                lineage.messages.push(frame);
            }

            // Connection attempts, datagrams and the packets of real programs have no parents.
            if frame_count == 0 {
                lineage.messages.push(write);
            }
        }

        for request in &causes.unsent_requests {
            let message =
                message_trace::trace_unsent(context, request).map(|trace| lineage.wrap(trace, request.parents));
            lineage.messages.extend(message);
        }
        lineage
    }

    /// Prepares a message for the next position.
    fn wrap(&self, trace: TracedMessage<'r>, parents: Parents) -> CausedMessage<'r> {
        CausedMessage { position: self.len(), parents, is_duplicate: false, label: None, frame_position: 0, trace }
    }

    fn find(&self, id: Option<MessageId>) -> Option<&CausedMessage<'r>> {
        Some(&self[*self.positions.get(&id?)?])
    }

    /// Returns the message to which a host reacted.
    pub(crate) fn trigger(&self, parents: Parents) -> Option<&CausedMessage<'r>> {
        self.find(parents.trigger())
    }

    /// Returns the request that a message responds to.
    fn request_of(&self, response: &CausedMessage<'_>) -> Option<&CausedMessage<'r>> {
        let mut parents =
            [response.parents.request, response.parents.message].into_iter().filter_map(|id| self.find(id));
        parents.find(|request| request.from == response.to && response.connection == (request.connection.0, false))
    }

    /// Returns the first message that the receiver of `request` sent back on its connection while handling it.
    pub(crate) fn response_to(&self, request: &CausedMessage<'_>) -> Option<&CausedMessage<'r>> {
        let mut later_messages = self[request.position..].iter();
        later_messages.find(|message| self.request_of(message).is_some_and(|own| own.position == request.position))
    }

    pub(crate) fn kind(&self, message: &CausedMessage<'_>) -> MessageKind {
        let is_gossip = self.has_only_gossip && !message.involves_clients();
        match (message.is_request(), is_gossip) {
            _ if message.is_connection_attempt() => MessageKind::ConnectionAttempt,
            (true, true) => MessageKind::Request(Some("gossip".to_owned())),
            (true, false) => MessageKind::Request(message.name()),
            (false, true) => MessageKind::Gossip,
            (false, false) => MessageKind::Reply(self.request_of(message).and_then(CausedMessage::name)),
        }
    }
}
