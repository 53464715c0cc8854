//! Collects the state that each node reported at given times: its role, and its stored values for the keys in the
//! counterexample.

use std::collections::BTreeSet;
use std::time::Duration;

use super::events::abbreviate;
use crate::report::facts::account::scene::client_key;
use crate::report::facts::context::ReportContext;
use crate::report::facts::replicas::{Replica, ValueCopy};
use crate::report::sentences::account::describe_role;

/// The column headings. A column is omitted if no node ever reports a value for it.
const COLUMNS: [&str; 2] = ["role", "stored value"];

/// A snapshot of a node's state: the index of the first timestamp at which the state applies, and the text of each
/// column.
pub(crate) type StateSnapshot = (usize, Vec<String>);

/// The states of all nodes over time.
pub(super) struct NodeStateTable {
    pub(super) headings: Vec<&'static str>,
    /// The state changes of each node, including Redis if the system uses it.
    pub(super) changes_by_node: Vec<(String, Vec<StateSnapshot>)>,
}

/// Returns the state of each node at each of the given times. Only the keys in `keys` are included.
pub(crate) fn states_at(context: &ReportContext<'_>, keys: &BTreeSet<String>, times: &[Duration]) -> NodeStateTable {
    let replicas = Replica::all(context, &|key| keys.contains(key) || keys.contains(client_key(key)));
    let mut nodes: Vec<_> =
        replicas.iter().map(|replica| (replica.name.clone(), state_changes(replica, times))).collect();
    let has_content =
        |column: &usize| nodes.iter().flat_map(|(_, changes)| changes).any(|(_, texts)| !texts[*column].is_empty());
    let used_columns: Vec<usize> = (0..COLUMNS.len()).filter(has_content).collect();
    for (_, texts) in nodes.iter_mut().flat_map(|(_, changes)| changes) {
        *texts = used_columns.iter().map(|column| std::mem::take(&mut texts[*column])).collect();
    }
    NodeStateTable { headings: used_columns.iter().map(|column| COLUMNS[*column]).collect(), changes_by_node: nodes }
}

fn state_changes(replica: &Replica<'_>, times: &[Duration]) -> Vec<StateSnapshot> {
    let texts_at = |at: &Duration| {
        let role = replica.role_at(*at).map_or_default(describe_role);
        vec![role, format_values(replica.copies_at(*at).collect())]
    };
    let mut changes: Vec<StateSnapshot> = times.iter().map(texts_at).enumerate().collect();
    changes.dedup_by(|(_, later), (_, earlier)| later == earlier);
    changes
}

fn format_values(mut copies: Vec<&ValueCopy<'_>>) -> String {
    copies.sort_by_key(|copy| copy.key);
    let format_copy = |copy: &&ValueCopy<'_>| {
        let text = abbreviate(&copy.value.to_string());
        if copies.len() == 1 { text } else { format!("{}: {text}", copy.key) }
    };
    copies.iter().map(format_copy).collect::<Vec<String>>().join("; ")
}
