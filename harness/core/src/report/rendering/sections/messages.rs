//! Selects the messages for the diagram of a run whose hosts report no state, such as a run of real programs. These messages
//! have no recorded parents, so only their contents and times connect them with an operation.

use std::collections::BTreeSet;

use netsplit_checker::Operation;

use super::events::search_terms;
use crate::report::facts::account::Account;
use crate::report::facts::account::lineage::{CausedMessage, Lineage};
use crate::report::facts::account::operations::last_event_time;
use crate::report::facts::context::ReportContext;
use crate::report::facts::counterexample::counterexample_operations;
use crate::report::facts::message_trace::SearchTerms;
use crate::report::facts::replicas::Replica;
use crate::report::sentences::formatting::truncate_to;

const MAX_OPERATIONS: usize = 12;
const MAX_PEER_MESSAGES: usize = 20;
const MAX_LABEL_CHARS: usize = 28;

/// Returns an account that has only operations and messages, or `None` if the counterexample does not fit in a figure.
pub(crate) fn select<'r>(context: &ReportContext<'r>) -> Option<Account<'r>> {
    let (_, evidence) = context.counterexample()?;
    let operations = counterexample_operations(context, evidence);
    if operations.len() > MAX_OPERATIONS || context.recording.record.messages.is_empty() {
        return None;
    }

    let ends = operations.iter().map(|operation| last_event_time(operation));
    let period = operations.first()?.invocation().time..=ends.max()?;
    let rule = context.broken_rule();
    let trail = rule.as_ref().map_or_default(|rule| rule.trail());
    let terms = search_terms(context, evidence, &operations);
    let terms = SearchTerms::new(terms.iter().filter(|term| term.len() > 1));
    let label = |message: &CausedMessage<'_>| {
        let hop = trail
            .iter()
            .find(|hop| (hop.sent_at, hop.from, hop.to) == (message.sent_at, message.sender, message.receiver));
        let is_searched = trail.is_empty() && period.contains(&message.sent_at);
        let text = if is_searched { message.text_mentioning(&terms)? } else { hop?.label.clone() };
        Some(truncate_to(&text, MAX_LABEL_CHARS))
    };

    let lineage = context.lineage();
    let mut messages: Vec<_> = operations.iter().flat_map(|operation| client_exchange(lineage, operation)).collect();
    let mut seen = BTreeSet::new();
    let between_hosts =
        lineage.iter().filter(|message| !message.involves_clients() && !message.is_connection_attempt());
    let labeled = between_hosts.filter_map(|message| Some((message, label(message)?)));
    for (message, label) in labeled
        .filter(|(message, label)| !trail.is_empty() || seen.insert((message.from, message.to, label.clone())))
        .take(MAX_PEER_MESSAGES)
    {
        let mut message = message.clone();
        message.label = Some(label);
        messages.push(message);
    }

    Some(Account {
        operations: operations.iter().map(|operation| operation.index()).collect(),
        replicas: Replica::all(context, &|_| false),
        messages,
        ..Account::default()
    })
}

/// Returns the response that arrived when the operation completed, and the request on the same connection. Without a
/// response, the request is the only one that the clients sent to the node when the operation started.
fn client_exchange<'r>(lineage: &Lineage<'r>, operation: &Operation<'_>) -> Vec<CausedMessage<'r>> {
    let node = operation.node();
    let (start, end) = (operation.invocation().time, operation.completion().map(|event| event.time));
    let messages = || lineage.iter().filter(|message| message.involves_clients() && start <= message.sent_at);
    let mut requests = messages().filter(|message| message.receiver == node);

    let response = end.and_then(|_| messages().find(|message| message.sender == node && message.arrival_time() == end));
    let request = if let Some(response) = response {
        requests.find(|message| message.connection.0 == response.connection.0 && Some(message.sent_at) < end)
    } else {
        let mut candidates = requests.filter(|message| message.sent_at == start);
        candidates.next().filter(|_| candidates.next().is_none())
    };

    let mut exchange: Vec<_> = [request, response].into_iter().map_while(Option::<&_>::cloned).collect();
    for message in &mut exchange {
        message.parents.operation = Some(operation.index());
    }
    exchange
}
