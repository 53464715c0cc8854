//! Finds the requests between services, such as SQL statements, that mention the offending row of a failed check.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_nemesis::CLIENTS;

use super::FailedCheck;
use crate::facts::context::ReportContext;
use crate::facts::message_trace::{self, DeliveryOutcome, SearchTerms, TracedMessage, host_name};
use crate::rendering::document::{Block, Section};
use crate::rendering::table::captioned::CaptionedTable;
use crate::sentences::formatting;

/// The maximum number of rows in the table.
const MAX_ROWS: usize = 30;

/// The number of rows at the start that a long table keeps. The remaining rows come from the end.
const LEADING_ROWS: usize = 10;

/// The number of characters that are kept at the start and at the end of a long request. The parameters of a prepared
/// statement come last.
const KEPT_CHARS: [usize; 2] = [120, 70];

/// The maximum delay between two packets of one request, such as the head and the body of an HTTP request.
const MAX_PACKET_GAP: Duration = Duration::from_millis(5);

/// A request from one service to another.
pub(super) struct Statement<'a> {
    /// The time at which the request was sent.
    pub(super) sent_at: Duration,
    /// The node that sent the request.
    pub(super) from: &'a str,
    /// The node that the request was sent to.
    pub(super) to: &'a str,
    /// The decoded request.
    pub(super) text: String,
    /// Whether and when the request arrived.
    pub(super) outcome: DeliveryOutcome,
    /// The decoded start of the response, and whether it arrived.
    pub(super) response: Option<(String, DeliveryOutcome)>,
    /// The time of the response, if only the response mentions the row. A worker gets its jobs in this way.
    pub(super) returned_at: Option<Duration>,
}

/// The packets of a request and the first packet of its response.
struct Exchange<'m, 'a> {
    request: Vec<&'m TracedMessage<'a>>,
    response: Option<&'m TracedMessage<'a>>,
}

/// Returns the requests up to the violation that mention the offending row, in the order in which they were sent.
pub(super) fn find<'a>(context: &ReportContext<'a>, check: FailedCheck<'_>) -> Vec<Statement<'a>> {
    find_with_values(context, check, &[])
}

/// Returns the requests of [`find`] that also mention one of `values`, or all of those requests if `values` is empty.
pub(super) fn find_with_values<'a>(
    context: &ReportContext<'a>,
    check: FailedCheck<'_>,
    values: &[String],
) -> Vec<Statement<'a>> {
    let mut statements = find_in_both_directions(context, check, values);
    statements.retain(|statement| statement.returned_at.is_none());
    statements
}

/// Like [`find_with_values`], but also returns the requests whose response mentions the row.
pub(super) fn find_in_both_directions<'a>(
    context: &ReportContext<'a>,
    check: FailedCheck<'_>,
    values: &[String],
) -> Vec<Statement<'a>> {
    // A single character would match every message.
    if check.evidence.key.len() < 2 {
        return Vec::new();
    }
    let terms = SearchTerms::new([&check.evidence.key]);
    let messages = message_trace::trace_messages(context, |sent_at, _| sent_at <= check.violation.at);
    let mut exchanges = group_exchanges(context, &messages);
    let value_terms = (!values.is_empty()).then(|| SearchTerms::new(values));
    let mentions_row = |packets: &[&TracedMessage<'_>]| {
        std::iter::once(&terms).chain(&value_terms).all(|terms| packets.iter().any(|packet| packet.has_word(terms)))
    };
    exchanges.retain(|exchange| mentions_row(&exchange.request) || mentions_row(exchange.response.as_slice()));
    let statements = exchanges.iter().filter_map(|Exchange { request, response }| {
        let (first_packet, last_packet) = (request.first()?, request.last()?);
        Some(Statement {
            sent_at: first_packet.sent_at,
            from: host_name(context, first_packet.from),
            to: host_name(context, first_packet.to),
            text: abbreviate(&request.iter().map(|packet| packet.text()).collect::<Vec<_>>().join(" ")),
            outcome: last_packet.outcome,
            returned_at: response.filter(|_| !mentions_row(request)).map(|response| response.sent_at),
            response: response.map(|response| (abbreviate(&response.text()), response.outcome)),
        })
    });
    statements.collect()
}

/// Groups the packets between services into requests, and pairs each request with its response.
fn group_exchanges<'m, 'a>(context: &ReportContext<'_>, messages: &'m [TracedMessage<'a>]) -> Vec<Exchange<'m, 'a>> {
    let mut exchanges: Vec<Exchange<'m, 'a>> = Vec::new();
    let mut last_by_connection: BTreeMap<(u16, u16, u16), usize> = BTreeMap::new();
    // With several requests in flight, the packets do not show which response belongs to which request.
    let mut pipelined_connections = BTreeSet::new();
    let involves_clients = |message: &TracedMessage<'_>| {
        [message.from, message.to].iter().any(|host| host_name(context, *host) == CLIENTS)
    };
    for message in messages.iter().filter(|message| !message.is_connection_attempt() && !involves_clients(message)) {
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

/// Returns the section that lists the requests, or `None` if no request mentions the offending row.
pub(super) fn section(context: &ReportContext<'_>, check: FailedCheck<'_>) -> Option<Section> {
    let mut statements = find_in_both_directions(context, check, &[]);
    // A service that keeps reading a list gets the row every time.
    let mut readers = BTreeSet::new();
    statements.retain(|statement| {
        statement.returned_at.is_none() || readers.insert((statement.from, statement.text.clone()))
    });
    statements.sort_by_key(|statement| statement.returned_at.unwrap_or(statement.sent_at));
    let total_count = statements.len();
    // Polling repeats the same requests after the workload has ended.
    let mut late_requests = BTreeSet::new();
    statements.retain(|statement| {
        let Statement { sent_at, from, to, text, .. } = statement;
        *sent_at < context.heal_time() || late_requests.insert((*from, *to, text.clone()))
    });
    if statements.len() > MAX_ROWS {
        statements.drain(LEADING_ROWS..statements.len() - (MAX_ROWS - LEADING_ROWS));
    }
    let caption = format!("Requests that mention {}", formatting::truncate(&check.evidence.key));
    let mut table = CaptionedTable::new_text(caption, &["time", "from", "to", "request and response"]);
    for Statement { sent_at, from, to, text, outcome, response, returned_at } in &statements {
        let delay = returned_at.map(|time| format!(" (at {})", formatting::format_timestamp(time))).unwrap_or_default();
        let response = response.as_ref().map(|(text, outcome)| {
            format!(" → {}{delay}{}", formatting::truncate(text.trim_start_matches("→ ")), delivery_note(*outcome))
        });
        let exchange = format!("{text}{}{}", delivery_note(*outcome), response.unwrap_or_default());
        table.add_row([formatting::format_timestamp(*sent_at), (*from).to_owned(), (*to).to_owned(), exchange]);
    }
    let omitted_count = total_count - statements.len();
    let note = (omitted_count > 0)
        .then(|| Block::Note(format!("Not shown: {}.", formatting::format_count(omitted_count, "other request"))));
    let blocks = std::iter::once(Block::Table(table)).chain(note).collect();
    (total_count > 0).then(|| Section::new("statements", "Requests between services", blocks))
}

fn delivery_note(outcome: DeliveryOutcome) -> String {
    match outcome {
        DeliveryOutcome::Arrived(_) => String::new(),
        DeliveryOutcome::Delayed(at) => format!(" (delayed until {})", formatting::format_timestamp(at)),
        DeliveryOutcome::Lost => " (lost)".to_owned(),
        DeliveryOutcome::Unread => " (not delivered)".to_owned(),
    }
}
