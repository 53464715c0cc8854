//! What a lesson is made of: its texts, the plan of its run, and what is changed in it.

use super::playback::StoredValue;

/// One idea, shown by one run and by others that differ from it in one thing.
pub(super) struct Lesson {
    /// The name of its file.
    pub(super) name: &'static str,
    pub(super) title: &'static str,
    /// What it asks, in a sentence.
    pub(super) teaser: &'static str,
    /// What to know before: paragraphs in which `*words*` are explained.
    pub(super) introduction: &'static [&'static str],
    /// The plan of its run.
    pub(super) plan: &'static str,
    /// When it begins, in milliseconds of the run.
    pub(super) start_ms: u64,
    /// Where its hosts stand, in percent of the picture's width and height.
    pub(super) host_positions: &'static [(&'static str, u8, u8)],
    /// Whether a node that does not say what it has shows what it last heard.
    pub(super) shows_last_received: bool,
    /// Whether the versions of values are part of it.
    pub(super) shows_versions: bool,
    /// Its clients, in the order of the plan's scripts.
    pub(super) clients: &'static [&'static str],
    /// The codes of its links, with a name where there are several.
    pub(super) links: &'static [(&'static str, &'static str)],
    /// The values that are written, each with a colour of its own.
    pub(super) values: &'static [&'static str],
    /// What a read asks.
    pub(super) read_question: &'static str,
    /// What messages between nodes say in the words of the lesson, by a part of their text: each is an event. One without a word is left out.
    pub(super) message_labels: &'static [(&'static str, &'static str)],
    /// What a node does by itself, by a part of what it logs.
    pub(super) log_descriptions: &'static [(&'static str, &'static str)],
    /// The run as it is, and what can be changed in it.
    pub(super) scenarios: &'static [Scenario],
    /// The idea, once it was seen.
    pub(super) key_points: &'static [&'static str],
}

impl Lesson {
    /// What most lessons have in common: Ann, and the link behind which the lunch is.
    pub(super) const DEFAULT: Lesson = Lesson {
        name: "",
        title: "",
        teaser: "",
        introduction: &[],
        plan: "",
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

/// One run of a lesson.
pub(super) struct Scenario {
    /// The name of its capsule.
    pub(super) name: &'static str,
    /// What is different, as a choice.
    pub(super) label: &'static str,
    pub(super) variation: Variation,
    /// What is said before it begins.
    pub(super) opening_text: &'static str,
    /// What to say beside events, each by the sentence that the run gives for it; the last says what came of it.
    pub(super) notes: &'static [(&'static str, &'static str)],
    pub(super) questions: &'static [Question],
}

/// The one thing in which a run differs from the first.
pub(super) enum Variation {
    None,
    /// The fault is left out.
    WithoutFault,
    /// The fault lasts so many milliseconds.
    FaultDurationMs(u64),
    /// The last operation of the first client begins at this time, in milliseconds.
    LastRequestAtMs(u64),
    /// The same is done to another system.
    System(&'static str),
}

/// A question that stands after an event.
pub(super) struct Question {
    /// The sentence of the event.
    pub(super) after_event: &'static str,
    pub(super) prompt: &'static str,
    pub(super) choice_source: ChoiceSource,
    /// What to say once it was answered.
    pub(super) follow_up: &'static str,
}

/// What can be answered, and what is right by the run.
pub(super) enum ChoiceSource {
    /// A node that has this value at that moment.
    NodeStoring(&'static str),
    /// What the next read is answered.
    NextRead,
    /// One of these; each with its reply, the first is right.
    Fixed(&'static [(&'static str, &'static str)]),
}

/// What every simulated clock shows at the beginning of a run, in nanoseconds.
const INITIAL_CLOCK_NS: u64 = 1_000_000_000_000_000;

impl Lesson {
    /// The place of the link that a node names so: Redis has `link:a` for `a`.
    pub(super) fn link_index(&self, key: &str) -> Option<usize> {
        let code = key.strip_prefix("link:").unwrap_or(key);
        self.links.iter().position(|(link, _)| *link == code)
    }

    /// What the messages of the lesson name.
    pub(super) fn keywords(&self) -> impl Iterator<Item = &'static str> {
        self.links.iter().map(|(code, _)| *code).chain(self.values.iter().copied())
    }

    /// The value that a text names last.
    pub(super) fn last_value_in(&self, text: &str) -> Option<usize> {
        self.values_in(text).pop()
    }

    fn values_in(&self, text: &str) -> Vec<usize> {
        let mut occurrences: Vec<(usize, usize)> = (0..self.values.len())
            .flat_map(|value| text.match_indices(self.values[value]).map(move |(offset, _)| (offset, value)))
            .collect();
        occurrences.sort_unstable();
        occurrences.into_iter().map(|(_, value)| value).collect()
    }

    pub(super) fn message_label(&self, text: &str) -> Option<&'static str> {
        self.message_labels.iter().find(|(pattern, _)| text.contains(pattern)).map(|(_, label)| *label)
    }

    /// What a node says that it has of a link.
    pub(super) fn parse_stored_values(
        &self,
        link_index: usize,
        text: &str,
        version_number: Option<u64>,
    ) -> Vec<StoredValue> {
        let link_name = self.links[link_index].1;
        let version = version_number.map(format_version);
        let mut values = self.values_in(text);
        values.dedup();
        let to_stored_value = |(position, value)| StoredValue {
            value,
            of: link_name.to_owned(),
            version: version.clone().filter(|_| position == 0 && self.shows_versions).unwrap_or_default(),
        };
        values.into_iter().enumerate().map(to_stored_value).collect()
    }

    /// What a client was answered: a value, or one for each link.
    pub(super) fn parse_response(&self, text: &str) -> Vec<StoredValue> {
        if let [_] = self.links {
            return self.parse_stored_values(0, text, None);
        }
        let value_for_link = |link: usize| {
            let (_, rest) = text.split_once(self.links[link].0)?;
            let value = self.values_in(rest).into_iter().next()?;
            Some(StoredValue { value, of: self.links[link].1.to_owned(), ..StoredValue::default() })
        };
        (0..self.links.len()).filter_map(value_for_link).collect()
    }

    /// `soup`, or `pizza for Monday and soup for Tuesday`.
    pub(super) fn format_values(&self, stored: &[StoredValue]) -> String {
        let link_suffix =
            |stored: &StoredValue| if stored.of.is_empty() { String::new() } else { format!(" for {}", stored.of) };
        let format_value = |stored: &StoredValue| format!("{}{}", self.values[stored.value], link_suffix(stored));
        crate::report::words::format_list(&stored.iter().map(format_value).collect::<Vec<String>>())
    }
}

/// A version by a clock as the time that it shows, any other as it is.
fn format_version(number: u64) -> String {
    match number.checked_sub(INITIAL_CLOCK_NS) {
        Some(ns) => format!("{}.{} s", ns / 1_000_000_000, ns / 100_000_000 % 10),
        None => format!("v{number}"),
    }
}
