//! The definition of a lesson: its text, the plan of its original run, and the variations of that run.

use netsplit_checker::Value;
use netsplit_runtime::annotations::storage::{self, Version};
use netsplit_runtime::node::clock::START_TIME;

use super::playback::StoredValue;

/// A lesson that teaches one concept with an original run and several variations. Each variation changes one thing.
pub(super) struct Lesson {
    /// The name of the lesson's HTML file, without the extension.
    pub(super) name: &'static str,
    pub(super) title: &'static str,
    /// A short summary of the problem, shown below the title.
    pub(super) teaser: &'static str,
    /// The introductory paragraphs. A term in `*asterisks*` is marked up as a definition.
    pub(super) introduction: &'static [&'static str],
    /// The plan of the original run, as JSON.
    pub(super) plan_json: &'static str,
    /// The time at which playback starts, in milliseconds since the start of the run.
    pub(super) start_ms: u64,
    /// The position of each host in the diagram, as percentages of the width and height.
    pub(super) host_positions: &'static [(&'static str, u8, u8)],
    /// Whether a node that does not report its stored values shows the last value that it received instead.
    pub(super) shows_last_received: bool,
    /// Whether the diagram shows the version of each value.
    pub(super) shows_versions: bool,
    /// The names of the clients, in the order of the plan's scripts.
    pub(super) clients: &'static [&'static str],
    /// The code and display name of each short link (key) that the lesson uses. The name is empty if there is only one
    /// link.
    pub(super) links: &'static [(&'static str, &'static str)],
    /// The values that clients write. Each value gets its own color.
    pub(super) values: &'static [&'static str],
    /// The question that represents a read, such as `what is for lunch`.
    pub(super) read_question: &'static str,
    /// Pairs of a substring to match in a message between nodes and the label to show for that message. Each delivered
    /// message with a label becomes an event. An empty label hides the message.
    pub(super) message_labels: &'static [(&'static str, &'static str)],
    /// Pairs of a substring to match in a node's log and a description of the node's action. Each matching line becomes
    /// an event.
    pub(super) log_descriptions: &'static [(&'static str, &'static str)],
    /// The original run, followed by its variations.
    pub(super) scenarios: &'static [RunScript],
    /// The paragraphs that summarize the lesson after the runs.
    pub(super) key_points: &'static [&'static str],
}

impl Lesson {
    /// The defaults that most lessons share: one client named Ann, and one link that stores the lunch.
    pub(super) const DEFAULT: Lesson = Lesson {
        name: "",
        title: "",
        teaser: "",
        introduction: &[],
        plan_json: "",
        start_ms: 0,
        host_positions: &[],
        shows_last_received: false,
        shows_versions: false,
        clients: &["Ann"],
        links: &[("lunch", "")],
        values: &["soup", "pizza"],
        read_question: "what is for lunch",
        message_labels: &[],
        log_descriptions: &[],
        scenarios: &[],
        key_points: &[],
    };
}

/// The definition of one run of a lesson: either the original run or a variation.
pub(super) struct RunScript {
    /// The name of the run's capsule file, without the extension.
    pub(super) name: &'static str,
    /// The label of the button that selects this run. The label describes how the run differs from the original.
    pub(super) label: &'static str,
    pub(super) variation: Variation,
    /// The text shown before playback starts.
    pub(super) opening_text: &'static str,
    /// Pairs of an event's sentence and the note to show next to that event, in event order. The last note explains the
    /// outcome.
    pub(super) notes: &'static [(&'static str, &'static str)],
    pub(super) questions: &'static [Question],
}

/// The single change that distinguishes a run from the lesson's original run.
pub(super) enum Variation {
    None,
    /// The fault is removed.
    WithoutFault,
    /// The fault lasts this many milliseconds.
    FaultDurationMs(u64),
    /// The last operation of the first client starts at this time, in milliseconds.
    LastRequestAtMs(u64),
    /// The same plan runs against the system with this name.
    System(&'static str),
}

/// A quiz question that is shown after an event.
pub(super) struct Question {
    /// The sentence of the event that precedes the question.
    pub(super) after_event: &'static str,
    pub(super) prompt: &'static str,
    pub(super) choice_source: ChoiceSource,
    /// The text shown after the reader has picked a choice.
    pub(super) follow_up: &'static str,
}

/// Determines the choices of a quiz question and which choice is correct.
pub(super) enum ChoiceSource {
    /// The choices are the nodes. A node is correct if it stores this value at the time of the question.
    NodeStoring(&'static str),
    /// The choices are the lesson's values. The correct choice is the result of the next read.
    NextRead,
    /// A fixed list of choices, each with its explanation. The first choice is correct.
    Fixed(&'static [(&'static str, &'static str)]),
}

impl Lesson {
    /// Returns the index of the link that a node stores under `key`. Redis stores the link `a` under the key `link:a`.
    pub(super) fn link_index(&self, key: &str) -> Option<usize> {
        let code = key.strip_prefix("link:").unwrap_or(key);
        self.links.iter().position(|(link, _)| *link == code)
    }

    /// Returns the link codes and values that mark a message as relevant to the lesson.
    pub(super) fn keywords(&self) -> impl Iterator<Item = &'static str> {
        self.links.iter().map(|(code, _)| *code).chain(self.values.iter().copied())
    }

    /// Returns the index of the last lesson value that appears in `text`.
    pub(super) fn last_value_in(&self, text: &str) -> Option<usize> {
        self.values_in(text).pop()
    }

    /// Returns the indices of the lesson values that appear in `text`, in order of appearance.
    fn values_in(&self, text: &str) -> Vec<usize> {
        let mut occurrences: Vec<(usize, usize)> = (0..self.values.len())
            .flat_map(|value| text.match_indices(self.values[value]).map(move |(offset, _)| (offset, value)))
            .collect();
        occurrences.sort_unstable();
        occurrences.into_iter().map(|(_, value)| value).collect()
    }

    /// Returns the lesson's label for a message with this text, if it has one.
    pub(super) fn message_label(&self, text: &str) -> Option<&'static str> {
        self.message_labels.iter().find(|(pattern, _)| text.contains(pattern)).map(|(_, label)| *label)
    }

    /// Returns the lesson values that a node stores for a link. Only the first value shows the version, and only if the
    /// lesson shows versions.
    pub(super) fn shown_values(&self, link_index: usize, stored: &storage::StoredValue) -> Vec<StoredValue> {
        let link_name = self.links[link_index].1;
        let version = stored.version.as_ref().map(format_version);
        let mut values: Vec<usize> =
            [&stored.text].into_iter().chain(&stored.siblings).flat_map(|text| self.values_in(text)).collect();
        values.dedup();
        let to_stored_value = |(position, value)| StoredValue {
            value,
            of: link_name.to_owned(),
            version: version.clone().filter(|_| position == 0 && self.shows_versions).unwrap_or_default(),
        };
        values.into_iter().enumerate().map(to_stored_value).collect()
    }

    /// Returns the indices of the lesson values in the URLs of `value`, in order of appearance.
    fn values_in_urls(&self, value: &Value) -> Vec<usize> {
        match value {
            Value::Text(url) => self.values_in(url),
            Value::List(items) => items.iter().flat_map(|item| self.values_in_urls(item)).collect(),
            Value::Map(entries) => entries.values().flat_map(|entry| self.values_in_urls(entry)).collect(),
            _ => Vec::new(),
        }
    }

    /// Returns the index of the lesson value that a request with this argument writes.
    pub(super) fn written_value(&self, argument: &Value) -> Option<usize> {
        self.values_in_urls(argument).pop()
    }

    /// Returns the values in the response to a read. If the lesson has several links, the response is a map from each
    /// link to its URL.
    pub(super) fn read_values(&self, response: &Value) -> Vec<StoredValue> {
        let values_of_link = |(code, name): &(&str, &str)| {
            let urls = if self.links.len() == 1 {
                Some(response)
            } else {
                response.as_map().and_then(|links| links.get(&Value::text(*code)))
            };
            let mut values = urls.map_or_default(|urls| self.values_in_urls(urls));
            values.dedup();
            let to_stored_value = |value| StoredValue { value, of: (*name).to_owned(), ..StoredValue::default() };
            values.into_iter().map(to_stored_value).collect::<Vec<_>>()
        };
        self.links.iter().flat_map(values_of_link).collect()
    }

    /// Formats values as English, such as `soup` or `pizza for Monday and soup for Tuesday`.
    pub(super) fn format_values(&self, stored_values: &[StoredValue]) -> String {
        let format_value = |StoredValue { value, of, .. }: &StoredValue| {
            let name = self.values[*value];
            if of.is_empty() { name.to_owned() } else { format!("{name} for {of}") }
        };
        crate::report::formatting::format_list(&stored_values.iter().map(format_value).collect::<Vec<String>>())
    }
}

/// Formats a version. A clock timestamp is shown as seconds since the start of the run, and a counter is shown as in
/// `v3`.
fn format_version(version: &Version) -> String {
    match version {
        Version::Counter(number, _) => format!("v{number}"),
        Version::Timestamp(time) => {
            let offset = time.saturating_sub(START_TIME);
            format!("{}.{} s", offset.as_secs(), offset.subsec_millis() / 100)
        }
        other => other.to_string(),
    }
}
