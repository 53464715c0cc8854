//! Finds the requests between services, such as SQL statements, that mention the offending row of a failed check.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_core::report::facts::context::ReportContext;
use netsplit_core::report::facts::message_trace::{self, DeliveryOutcome, SearchTerms, TracedMessage};
use netsplit_core::report::sentences::formatting::format_timestamp;

use super::FailedCheck;
use crate::config_types::ProgramConfig;
use crate::diagnosis::checks::describe::code;

/// The number of characters that are kept at the start and at the end of a long request. The parameters of a prepared
/// statement come last.
const KEPT_CHARS: [usize; 2] = [120, 70];

/// The maximum delay between two packets of one request, such as the head and the body of an HTTP request.
const MAX_PACKET_GAP: Duration = Duration::from_millis(5);

/// A request from one service to another.
pub(crate) struct Statement<'a> {
    /// The time at which the request was sent.
    pub(crate) sent_at: Duration,
    /// The node that sent the request.
    pub(crate) from: &'a str,
    /// The node that the request was sent to.
    pub(crate) to: &'a str,
    /// The decoded request.
    pub(crate) text: String,
    /// Whether and when the request arrived.
    pub(crate) outcome: DeliveryOutcome,
    /// The decoded start of the response, and whether it arrived.
    pub(crate) response: Option<(String, DeliveryOutcome)>,
    /// The time of the response, if only the response mentions the row. A worker gets its jobs in this way.
    pub(crate) returned_at: Option<Duration>,
}

impl Statement<'_> {
    /// Returns a clause that says who sent which request to whom, and when.
    pub(super) fn describe(&self) -> String {
        format!("{} sent {} to {} at {}", self.from, code(&self.text), self.to, format_timestamp(self.sent_at))
    }
}

/// The packets of a request and the first packet of its response.
struct Exchange<'m, 'a> {
    request: Vec<&'m TracedMessage<'a>>,
    response: Option<&'m TracedMessage<'a>>,
}

/// Returns the requests up to the violation that mention the offending row, in the order in which they were sent.
/// Unless `values` is empty, a request must also mention one of them.
pub(super) fn find<'a>(check: FailedCheck<'a, '_>, values: &[String]) -> Vec<Statement<'a>> {
    let mut statements = find_in_both_directions(check, values);
    statements.retain(|statement| statement.returned_at.is_none());
    statements
}

/// Like [`find`], but also returns the requests whose response mentions the row.
pub(crate) fn find_in_both_directions<'a>(check: FailedCheck<'a, '_>, values: &[String]) -> Vec<Statement<'a>> {
    // A single character would match every message.
    if check.evidence.key.len() < 2 {
        return Vec::new();
    }
    let terms = SearchTerms::new([&check.evidence.key]);
    let messages: Vec<_> =
        message_trace::trace_messages(check.context, |_, sent_at| sent_at <= check.violation.at).collect();
    let mut exchanges = group_exchanges(&messages);
    let value_terms = (!values.is_empty()).then(|| SearchTerms::new(values));
    let mentions_row = |packets: &[&TracedMessage<'_>]| {
        std::iter::once(&terms).chain(&value_terms).all(|terms| packets.iter().any(|packet| packet.has_word(terms)))
    };
    exchanges.retain(|exchange| mentions_row(&exchange.request) || mentions_row(exchange.response.as_slice()));
    let statements = exchanges.iter().filter_map(|Exchange { request, response }| {
        let (first_packet, last_packet) = (request.first()?, request.last()?);
        Some(Statement {
            sent_at: first_packet.sent_at,
            from: first_packet.sender,
            to: first_packet.receiver,
            text: abbreviate(&request.iter().map(|packet| packet.text()).collect::<Vec<_>>().join(" ")),
            outcome: last_packet.outcome,
            returned_at: response.filter(|_| !mentions_row(request)).map(|response| response.sent_at),
            response: response.map(|response| (abbreviate(&response.text()), response.outcome)),
        })
    });
    statements.collect()
}

/// Groups the packets between services into requests, and pairs each request with its response.
fn group_exchanges<'m, 'a>(messages: &'m [TracedMessage<'a>]) -> Vec<Exchange<'m, 'a>> {
    let mut exchanges: Vec<Exchange<'m, 'a>> = Vec::new();
    let mut last_by_connection: BTreeMap<(u16, u16, u16), usize> = BTreeMap::new();
    // With several requests in flight, the packets do not show which response belongs to which request.
    let mut pipelined_connections = BTreeSet::new();
    for message in messages.iter().filter(|message| !message.is_connection_attempt() && !message.involves_clients()) {
        let (port, is_request) = message.connection;
        let connection = if is_request { (message.from, message.to, port) } else { (message.to, message.from, port) };
        let unanswered = last_by_connection.get(&connection).map(|index| &mut exchanges[*index]);
        let unanswered = unanswered.filter(|exchange| exchange.response.is_none());
        let continues = |exchange: &Exchange<'_, '_>| {
            !message.is_redis_command() && message.sent_at <= exchange.request[0].sent_at + MAX_PACKET_GAP
        };
        match unanswered {
            Some(exchange) if is_request && continues(exchange) => exchange.request.push(message),
            unanswered if is_request => {
                if unanswered.is_some() {
                    pipelined_connections.insert(connection);
                }
                last_by_connection.insert(connection, exchanges.len());
                exchanges.push(Exchange { request: vec![message], response: None });
            }
            Some(exchange) if !pipelined_connections.contains(&connection) => exchange.response = Some(message),
            _ => {}
        }
    }
    exchanges
}

/// Puts `text` on one line, and removes the middle of a long text.
fn abbreviate(text: &str) -> String {
    let characters: Vec<char> = text.split_whitespace().collect::<Vec<_>>().join(" ").chars().collect();
    let [head, tail] = KEPT_CHARS;
    if characters.len() <= head + tail {
        return characters.into_iter().collect();
    }
    characters[..head].iter().chain(&['…']).chain(&characters[characters.len() - tail..]).collect()
}

/// Returns `false` if the operation is known to be read-only.
pub(super) fn may_write(context: &ReportContext<'_>, operation: &Operation<'_>) -> bool {
    match context.case.application().actions.get(operation.f()) {
        Some(action) => action.all_steps().iter().any(|step| step.get.is_none() && step.head.is_none()),
        None => operation.f() != "read",
    }
}

pub(super) fn has_arrived(outcome: DeliveryOutcome) -> bool {
    matches!(outcome, DeliveryOutcome::Arrived(_) | DeliveryOutcome::Delayed(_))
}
