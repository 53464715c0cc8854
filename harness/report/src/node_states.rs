//! What each node said of itself at the moments of a report: its role, and what it held of the objects of the witness.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_runtime::node::REDIS;
use netsplit_runtime::node::monitor::states::Says;

use super::story::Story;
use super::words;

/// What the columns say; one in which no node ever says anything is left out.
const COLUMNS: [&str; 2] = ["role", "stored value"];

/// From the moment of this number on: the text of each column.
pub(super) type Change = (usize, Vec<String>);

/// The states of a run's nodes from moment to moment.
pub(super) struct States {
    pub(super) headings: Vec<&'static str>,
    /// Every node, and Redis if there is one, with what changed of it.
    pub(super) nodes: Vec<(String, Vec<Change>)>,
}

/// What is known of a node while its states are read.
#[derive(Default)]
struct Known<'r> {
    role: &'r str,
    holds: BTreeMap<&'r str, &'r str>,
}

pub(super) fn at(story: &Story<'_>, names: &BTreeSet<String>, moments: &[Duration]) -> States {
    let nodes = story.case.nodes.iter().map(String::as_str);
    let redis = story.case.system.redis.map(|_| REDIS);
    let mut nodes: Vec<(String, Vec<Change>)> =
        nodes.chain(redis).map(|node| (node.to_owned(), changes(story, node, names, moments))).collect();
    let says =
        |column: usize| nodes.iter().flat_map(|(_, changes)| changes).any(|(_, texts)| !texts[column].is_empty());
    let kept: Vec<usize> = (0..COLUMNS.len()).filter(|column| says(*column)).collect();
    for (_, texts) in nodes.iter_mut().flat_map(|(_, changes)| changes) {
        *texts = kept.iter().map(|column| std::mem::take(&mut texts[*column])).collect();
    }
    States { headings: kept.iter().map(|column| COLUMNS[*column]).collect(), nodes }
}

fn changes(story: &Story<'_>, node: &str, names: &BTreeSet<String>, moments: &[Duration]) -> Vec<Change> {
    let mut states = story.states().iter().filter(|state| *state.node == *node).peekable();
    let mut known = Known::default();
    let mut changes: Vec<Change> = Vec::new();
    for (number, moment) in moments.iter().enumerate() {
        while let Some(state) = states.next_if(|state| state.at <= *moment) {
            match &state.says {
                Says::Nothing => known = Known::default(),
                Says::Role(role) => known.role = role,
                Says::Holds(key, Some(value)) if is_named(names, key) => _ = known.holds.insert(key, value),
                Says::Holds(key, _) => _ = known.holds.remove(key.as_str()),
            }
        }
        let texts = vec![known.role.to_owned(), in_words(&known.holds)];
        if changes.last().is_none_or(|(_, before)| *before != texts) {
            changes.push((number, texts));
        }
    }
    changes
}

/// Whether a key is that of an object, or one that Redis has for it, such as `redirects:a`.
fn is_named(names: &BTreeSet<String>, key: &str) -> bool {
    names.contains(key) || key.split_once(':').is_some_and(|(_, name)| names.contains(name))
}

fn in_words(holds: &BTreeMap<&str, &str>) -> String {
    let said = |(key, value): (&&str, &&str)| match holds.len() {
        1 => words::clipped(&words::without_hosts(value)),
        _ => format!("{key}: {}", words::clipped(&words::without_hosts(value))),
    };
    holds.iter().map(said).collect::<Vec<String>>().join("; ")
}
