//! Collects the network messages that the diagram shows.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::Serialize;

use super::labels::Label;
use super::timeline::Values;
use super::urls;
use crate::lessons;
use crate::lessons::playback::{display_name, to_millis};
use crate::report::context::ReportContext;
use crate::report::message_trace::{self, DeliveryOutcome, host_name};

/// A message in the diagram. Times are in milliseconds.
#[derive(Serialize)]
pub(super) struct Message {
    #[serde(flatten)]
    flight: lessons::messages::Message,
    /// Whether the message is background traffic, which the diagram draws faintly.
    is_routine: bool,
}

/// Returns the messages that were sent in `period_ms`.
pub(super) fn collect(context: &ReportContext<'_>, values: &Values, period_ms: &Range<u64>) -> Vec<Message> {
    let traces: Vec<_> =
        message_trace::trace_messages(context, |_, sent_at| period_ms.contains(&to_millis(sent_at))).collect();
    let mut messages = Vec::new();
    let mut routine_by_link = BTreeMap::new();

    for trace in &traces {
        // A connection attempt matters only if it fails, because the request then never appears.
        if trace.is_connection_attempt() && trace.outcome != DeliveryOutcome::Lost {
            continue;
        }

        let text = String::from_utf8_lossy(trace.content()).replace("%2F", "/").replace("%3A", ":");
        let value = urls::last_page(&text).and_then(|page| values.position(&page));
        let label = if trace.is_connection_attempt() { Label::CONNECT } else { Label::of(trace.content()) };

        let is_background = match label {
            Label::Plain(_) => false,
            Label::Routine(_) => true,
            Label::Reply(_) => routine_by_link.get(&(trace.to, trace.from)) != Some(&false),
        };
        let is_routine = is_background && value.is_none();
        routine_by_link.insert((trace.from, trace.to), is_routine);

        let hosts = [trace.from, trace.to].map(|host| display_name(host_name(context, host)));
        let flight = lessons::messages::Message::new(context, trace, hosts, value, label.text().to_owned());
        messages.push(Message { flight, is_routine });
    }
    messages
}
