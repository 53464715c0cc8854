//! Collects the state that each node reported at given times: its role, and its stored values for the keys in the
//! counterexample.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::node::monitor::states::StateChange;

use crate::facts::context::ReportContext;
use crate::sentences::formatting;

/// The column headings. A column is omitted if no node ever reports a value for it.
const COLUMNS: [&str; 2] = ["role", "stored value"];

/// A snapshot of a node's state: the index of the first timestamp at which the state applies, and the text of each
/// column.
pub(crate) type StateSnapshot = (usize, Vec<String>);

/// The states of all nodes over time.
pub(crate) struct NodeStateTable {
    pub(crate) headings: Vec<&'static str>,
    /// The state changes of each node, including Redis if the system uses it.
    pub(crate) changes_by_node: Vec<(String, Vec<StateSnapshot>)>,
}

/// The current state of a node while its state reports are replayed.
#[derive(Default)]
struct CurrentState<'r> {
    role: &'r str,
    stored_values: BTreeMap<&'r str, &'r str>,
}

/// Returns the state of each node at each of the given times. Only the keys in `keys` are included.
pub(crate) fn states_at(context: &ReportContext<'_>, keys: &BTreeSet<String>, times: &[Duration]) -> NodeStateTable {
    let nodes = context.case.nodes.iter().map(String::as_str);
    let redis = context.case.system.redis.map(|_| REDIS_HOST);
    let mut nodes: Vec<(String, Vec<StateSnapshot>)> =
        nodes.chain(redis).map(|node| (node.to_owned(), state_changes(context, node, keys, times))).collect();
    let has_content =
        |column: usize| nodes.iter().flat_map(|(_, changes)| changes).any(|(_, texts)| !texts[column].is_empty());
    let used_columns: Vec<usize> = (0..COLUMNS.len()).filter(|column| has_content(*column)).collect();
    for (_, texts) in nodes.iter_mut().flat_map(|(_, changes)| changes) {
        *texts = used_columns.iter().map(|column| std::mem::take(&mut texts[*column])).collect();
    }
    NodeStateTable { headings: used_columns.iter().map(|column| COLUMNS[*column]).collect(), changes_by_node: nodes }
}

fn state_changes(
    context: &ReportContext<'_>,
    node: &str,
    keys: &BTreeSet<String>,
    times: &[Duration],
) -> Vec<StateSnapshot> {
    let mut states = context.states().iter().filter(|state| *state.node == *node).peekable();
    let mut current_state = CurrentState::default();
    let mut changes: Vec<StateSnapshot> = Vec::new();
    for (index, time) in times.iter().enumerate() {
        while let Some(state) = states.next_if(|state| state.at <= *time) {
            match &state.says {
                StateChange::Nothing => current_state = CurrentState::default(),
                StateChange::Role(role) => current_state.role = role,
                StateChange::Holds(key, Some(value)) if is_relevant_key(keys, key) => {
                    _ = current_state.stored_values.insert(key, value);
                }
                StateChange::Holds(key, _) => _ = current_state.stored_values.remove(key.as_str()),
            }
        }
        let column_texts = vec![current_state.role.to_owned(), format_values(&current_state.stored_values)];
        if changes.last().is_none_or(|(_, previous_texts)| *previous_texts != column_texts) {
            changes.push((index, column_texts));
        }
    }
    changes
}

/// Returns whether `key` is in `keys`, either directly or after removing a Redis key prefix, as in `redirects:a`.
fn is_relevant_key(keys: &BTreeSet<String>, key: &str) -> bool {
    keys.contains(key) || key.split_once(':').is_some_and(|(_, name)| keys.contains(name))
}

fn format_values(stored_values: &BTreeMap<&str, &str>) -> String {
    let format_entry = |(key, value): (&&str, &&str)| {
        let text = formatting::truncate(&formatting::strip_url_hosts(value));
        if stored_values.len() == 1 { text } else { format!("{key}: {text}") }
    };
    stored_values.iter().map(format_entry).collect::<Vec<String>>().join("; ")
}
