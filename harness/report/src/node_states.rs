//! Collects the state that each node reported at given times: its role, and its stored values for the keys in the
//! counterexample.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_runtime::node::REDIS;
use netsplit_runtime::node::monitor::states::StateChange;

use super::story::ReportContext;
use super::words;

/// The column headings. A column is omitted if no node ever reports a value for it.
const COLUMNS: [&str; 2] = ["role", "stored value"];

/// A state change: the index of the first timestamp at which the state applies, and the text of each column.
pub(super) type Change = (usize, Vec<String>);

/// The states of all nodes over time.
pub(super) struct States {
    pub(super) headings: Vec<&'static str>,
    /// The state changes of each node, including Redis if the system uses it.
    pub(super) nodes: Vec<(String, Vec<Change>)>,
}

/// The current state of a node while its state reports are replayed.
#[derive(Default)]
struct CurrentState<'r> {
    role: &'r str,
    stored_values: BTreeMap<&'r str, &'r str>,
}

/// Returns the state of each node at each of the given times. Only the keys in `names` are included.
pub(super) fn states_at(story: &ReportContext<'_>, names: &BTreeSet<String>, times: &[Duration]) -> States {
    let nodes = story.case.nodes.iter().map(String::as_str);
    let redis = story.case.system.redis.map(|_| REDIS);
    let mut nodes: Vec<(String, Vec<Change>)> =
        nodes.chain(redis).map(|node| (node.to_owned(), state_changes(story, node, names, times))).collect();
    let has_content =
        |column: usize| nodes.iter().flat_map(|(_, changes)| changes).any(|(_, texts)| !texts[column].is_empty());
    let used_columns: Vec<usize> = (0..COLUMNS.len()).filter(|column| has_content(*column)).collect();
    for (_, texts) in nodes.iter_mut().flat_map(|(_, changes)| changes) {
        *texts = used_columns.iter().map(|column| std::mem::take(&mut texts[*column])).collect();
    }
    States { headings: used_columns.iter().map(|column| COLUMNS[*column]).collect(), nodes }
}

fn state_changes(story: &ReportContext<'_>, node: &str, names: &BTreeSet<String>, times: &[Duration]) -> Vec<Change> {
    let mut states = story.states().iter().filter(|state| *state.node == *node).peekable();
    let mut current_state = CurrentState::default();
    let mut changes: Vec<Change> = Vec::new();
    for (index, time) in times.iter().enumerate() {
        while let Some(state) = states.next_if(|state| state.at <= *time) {
            match &state.says {
                StateChange::Nothing => current_state = CurrentState::default(),
                StateChange::Role(role) => current_state.role = role,
                StateChange::Holds(key, Some(value)) if is_relevant_key(names, key) => {
                    _ = current_state.stored_values.insert(key, value);
                }
                StateChange::Holds(key, _) => _ = current_state.stored_values.remove(key.as_str()),
            }
        }
        let texts = vec![current_state.role.to_owned(), format_values(&current_state.stored_values)];
        if changes.last().is_none_or(|(_, previous_texts)| *previous_texts != texts) {
            changes.push((index, texts));
        }
    }
    changes
}

/// Returns whether `key` is in `names`, either directly or after removing a Redis key prefix, as in `redirects:a`.
fn is_relevant_key(names: &BTreeSet<String>, key: &str) -> bool {
    names.contains(key) || key.split_once(':').is_some_and(|(_, name)| names.contains(name))
}

fn format_values(stored_values: &BTreeMap<&str, &str>) -> String {
    let format_entry = |(key, value): (&&str, &&str)| match stored_values.len() {
        1 => words::truncate(&words::strip_url_hosts(value)),
        _ => format!("{key}: {}", words::truncate(&words::strip_url_hosts(value))),
    };
    stored_values.iter().map(format_entry).collect::<Vec<String>>().join("; ")
}
