//! What a lesson is made of: its texts, the plan of its run, and what is changed in it.

use super::playback::Held;

/// One idea, shown by one run and by others that differ from it in one thing.
pub(super) struct Lesson {
    /// The name of its file.
    pub(super) name: &'static str,
    pub(super) title: &'static str,
    /// What it asks, in a sentence.
    pub(super) teaser: &'static str,
    /// What to know before: paragraphs in which `*words*` are explained.
    pub(super) before: &'static [&'static str],
    /// The plan of its run.
    pub(super) plan: &'static str,
    /// When it begins, in milliseconds of the run.
    pub(super) from_ms: u64,
    /// Where its hosts stand, in percent of the picture's width and height.
    pub(super) places: &'static [(&'static str, u8, u8)],
    /// Whether a node that does not say what it has shows what it last heard.
    pub(super) shows_heard: bool,
    /// Whether the versions of values are part of it.
    pub(super) shows_versions: bool,
    /// Its clients, in the order of the plan's scripts.
    pub(super) clients: &'static [&'static str],
    /// The codes of its links, with a name where there are several.
    pub(super) links: &'static [(&'static str, &'static str)],
    /// The values that are written, each with a colour of its own.
    pub(super) values: &'static [&'static str],
    /// What a read asks.
    pub(super) question: &'static str,
    /// What messages between nodes say in the words of the lesson, by a part of their text: each is an event. One without a word is left out.
    pub(super) messages: &'static [(&'static str, &'static str)],
    /// What a node does by itself, by a part of what it logs.
    pub(super) logged: &'static [(&'static str, &'static str)],
    /// The run as it is, and what can be changed in it.
    pub(super) takes: &'static [Take],
    /// The idea, once it was seen.
    pub(super) idea: &'static [&'static str],
}

impl Lesson {
    /// What most lessons have in common: Ann, and the link behind which the lunch is.
    pub(super) const OF_LUNCH: Lesson = Lesson {
        name: "",
        title: "",
        teaser: "",
        before: &[],
        plan: "",
        from_ms: 0,
        places: &[],
        shows_heard: false,
        shows_versions: false,
        clients: &["Ann"],
        links: &[("lunch", "")],
        values: &["soup", "pizza"],
        question: "what is for lunch",
        messages: &[],
        logged: &[],
        takes: &[],
        idea: &[],
    };
}

/// One run of a lesson.
pub(super) struct Take {
    /// The name of its capsule.
    pub(super) name: &'static str,
    /// What is different, as a choice.
    pub(super) label: &'static str,
    pub(super) difference: Difference,
    /// What is said before it begins.
    pub(super) begins: &'static str,
    /// What to say beside events, each by the sentence that the run gives for it; the last says what came of it.
    pub(super) notes: &'static [(&'static str, &'static str)],
    pub(super) questions: &'static [Question],
}

/// The one thing in which a run differs from the first.
pub(super) enum Difference {
    None,
    /// The fault is left out.
    WithoutFault,
    /// The fault lasts so many milliseconds.
    FaultLasts(u64),
    /// The last operation of the first client begins at this time, in milliseconds.
    LastAsksAt(u64),
    /// The same is done to another system.
    System(&'static str),
}

/// A question that stands after an event.
pub(super) struct Question {
    /// The sentence of the event.
    pub(super) after: &'static str,
    pub(super) asks: &'static str,
    pub(super) answers: Answers,
    /// What to say once it was answered.
    pub(super) then: &'static str,
}

/// What can be answered, and what is right by the run.
pub(super) enum Answers {
    /// A node that has this value at that moment.
    Holder(&'static str),
    /// What the next read is answered.
    NextRead,
    /// One of these; each with its reply, the first is right.
    Said(&'static [(&'static str, &'static str)]),
}

/// What every simulated clock shows at the beginning of a run, in nanoseconds.
const CLOCKS_BEGIN_NS: u64 = 1_000_000_000_000_000;

impl Lesson {
    /// The place of the link that a node names so: Redis has `link:a` for `a`.
    pub(super) fn link(&self, key: &str) -> Option<usize> {
        let code = key.strip_prefix("link:").unwrap_or(key);
        self.links.iter().position(|(link, _)| *link == code)
    }

    /// What the messages of the lesson name.
    pub(super) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.links.iter().map(|(code, _)| *code).chain(self.values.iter().copied())
    }

    /// The value that a text names last.
    pub(super) fn value_in(&self, text: &str) -> Option<usize> {
        self.values_in(text).pop()
    }

    fn values_in(&self, text: &str) -> Vec<usize> {
        let mut found: Vec<(usize, usize)> = (0..self.values.len())
            .flat_map(|value| text.match_indices(self.values[value]).map(move |(at, _)| (at, value)))
            .collect();
        found.sort_unstable();
        found.into_iter().map(|(_, value)| value).collect()
    }

    pub(super) fn word_for(&self, text: &str) -> Option<&'static str> {
        self.messages.iter().find(|(part, _)| text.contains(part)).map(|(_, word)| *word)
    }

    /// What a node says that it has of a link.
    pub(super) fn held(&self, link: usize, text: &str, number: Option<u64>) -> Vec<Held> {
        let of = self.links[link].1;
        let version = number.map(version);
        let mut values = self.values_in(text);
        values.dedup();
        let held = |(at, value)| Held {
            value,
            of: of.to_owned(),
            version: version.clone().filter(|_| at == 0 && self.shows_versions).unwrap_or_default(),
        };
        values.into_iter().enumerate().map(held).collect()
    }

    /// What a client was answered: a value, or one for each link.
    pub(super) fn answered(&self, text: &str) -> Vec<Held> {
        if let [_] = self.links {
            return self.held(0, text, None);
        }
        let of_link = |link: usize| {
            let (_, rest) = text.split_once(self.links[link].0)?;
            let value = self.values_in(rest).into_iter().next()?;
            Some(Held { value, of: self.links[link].1.to_owned(), ..Held::default() })
        };
        (0..self.links.len()).filter_map(of_link).collect()
    }

    /// `soup`, or `pizza for Monday and soup for Tuesday`.
    pub(super) fn in_words(&self, held: &[Held]) -> String {
        let of = |held: &Held| if held.of.is_empty() { String::new() } else { format!(" for {}", held.of) };
        let one = |held: &Held| format!("{}{}", self.values[held.value], of(held));
        crate::report::words::listed(&held.iter().map(one).collect::<Vec<String>>())
    }
}

/// A version by a clock as the time that it shows, any other as it is.
fn version(number: u64) -> String {
    match number.checked_sub(CLOCKS_BEGIN_NS) {
        Some(ns) => format!("{}.{} s", ns / 1_000_000_000, ns / 100_000_000 % 10),
        None => format!("v{number}"),
    }
}
