//! What happens in a run, a sentence for each event: the steps of a lesson. They are made from the run, so that none can be false of it.

use std::time::Duration;

use netsplit_nemesis::{Fault, Skew};
use serde::Serialize;

use super::clients;
use super::lesson::Lesson;
use super::messages::Message;
use super::playback::{Held, View, ms};
use crate::recording::log;
use crate::report::story::Story;
use crate::report::words;

/// Nodes that change alike within this time do so in one event.
const TOGETHER_MS: u64 = 90;

/// Something that happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Event {
    /// When, in milliseconds of the run.
    pub(super) at: u64,
    /// What, as a sentence.
    pub(super) says: String,
    /// The values that a read returned, if this event is the response to a successful read.
    #[serde(skip)]
    pub(super) read: Option<Vec<usize>>,
}

impl Event {
    /// Creates an event that is not the response to a read.
    pub(super) fn new(at: u64, says: String) -> Event {
        Event { at, says, read: None }
    }
}

/// What a node changed, and which other nodes did, too.
struct Change<'a> {
    at: u64,
    since: u64,
    nodes: Vec<&'a str>,
    before: &'a View,
    after: &'a View,
}

/// The events of a run, in order; of those of one moment first what nodes hear, then what they do, then what they answer.
pub(super) fn of(
    lesson: &Lesson,
    story: &Story<'_>,
    hosts: &[(String, Vec<(u64, View)>)],
    messages: &[Message],
) -> Vec<Event> {
    let mut events = of_faults(story);
    events.extend(of_messages(lesson, messages));
    events.extend(of_logs(lesson, story));
    for change in changes(lesson, hosts) {
        let sentences = [role(&change), holds(lesson, &change)];
        let says = sentences.into_iter().flatten().collect::<Vec<String>>().join(" ");
        if !says.is_empty() {
            events.push(Event::new(change.at, says));
        }
    }
    events.extend(story.operations.iter().flat_map(|operation| clients::events(lesson, story, operation)));
    events.sort_by_key(|event| event.at);
    events
}

/// What nodes tell one another in the words of the lesson: `n1 tells n2 and n3: prepare.`
fn of_messages(lesson: &Lesson, messages: &[Message]) -> Vec<Event> {
    let mut described: Vec<(u64, Vec<&str>, Vec<&str>, &str)> = Vec::new();
    let is_of_lesson = |word: &str| !word.is_empty() && lesson.messages.iter().any(|(_, known)| *known == word);
    let is_told = |message: &&Message| is_of_lesson(&message.word) && !message.lost;
    let mut arrived: Vec<&Message> = messages.iter().filter(is_told).collect();
    arrived.sort_by_key(|message| message.ends);
    for message in arrived {
        let (from, to) = (message.from.as_str(), message.to.as_str());
        let same = described.iter_mut().find(|(at, froms, tos, word)| {
            *word == message.word && message.ends - *at <= TOGETHER_MS && (*froms == [from] || *tos == [to])
        });
        match same {
            Some((at, froms, tos, _)) => {
                *at = message.ends;
                for (names, name) in [(froms, from), (tos, to)] {
                    if !names.contains(&name) {
                        names.push(name);
                    }
                }
            }
            None => described.push((message.ends, vec![from], vec![to], &message.word)),
        }
    }
    let event = |(at, from, to, word): (u64, Vec<&str>, Vec<&str>, &str)| {
        let tell = if from.len() == 1 { "tells" } else { "tell" };
        Event::new(at, format!("{} {tell} {}: {word}.", words::listed(&from), words::listed(&to)))
    };
    described.into_iter().map(event).collect()
}

/// What nodes log and a lesson tells.
fn of_logs(lesson: &Lesson, story: &Story<'_>) -> Vec<Event> {
    let lines = log::lines(&story.recording.log);
    let described = lines.filter_map(|line| {
        let (_, does) = lesson.logged.iter().find(|(part, _)| line.text.contains(part))?;
        Some(Event::new(ms(line.at), format!("{} {does}.", line.host)))
    });
    described.collect()
}

fn of_faults(story: &Story<'_>) -> Vec<Event> {
    let of_step = |step: &netsplit_nemesis::Step| -> Vec<Event> {
        let both = |begins: String, ends: &str| {
            vec![Event::new(step.at_ms, begins), Event::new(step.ends_ms(), ends.to_owned())]
        };
        match &step.fault {
            Fault::Cut { sides, .. } => {
                let sides: Vec<String> = sides.iter().map(|side| words::listed(side)).collect();
                both(format!("A partition begins: {}.", sides.join(" cannot reach ")), "The partition heals.")
            }
            Fault::Skew { clock: Skew::Jump(by_ms), .. } => {
                let nodes = words::listed(&crate::report::flights::aimed_at(story, step));
                let by = words::about(Duration::from_millis(by_ms.unsigned_abs()));
                let way = if *by_ms < 0 { "behind" } else { "ahead" };
                both(format!("The clock of {nodes} is now {by} {way}."), "The clock is accurate again.")
            }
            _ => both(format!("A {} fault begins.", step.fault.family()), "The fault ends."),
        }
    };
    story.case.schedule.iter().flat_map(of_step).collect()
}

/// What the nodes changed, those together that did the same at about the same time.
fn changes<'a>(lesson: &Lesson, hosts: &'a [(String, Vec<(u64, View)>)]) -> Vec<Change<'a>> {
    let is_node = |name: &str| !lesson.clients.contains(&name);
    let mut all: Vec<(u64, &str, &View, &View)> = Vec::new();
    for (name, views) in hosts.iter().filter(|(name, _)| is_node(name)) {
        all.extend(views.windows(2).map(|pair| (pair[1].0, name.as_str(), &pair[0].1, &pair[1].1)));
    }
    all.sort_by_key(|(at, name, ..)| (*at, *name));
    let mut changes: Vec<Change<'_>> = Vec::new();
    for (at, name, before, after) in all {
        let is_same = |change: &&mut Change<'_>| {
            let is_alike = change.before == before && change.after == after;
            is_alike && at - change.since <= TOGETHER_MS && !change.nodes.contains(&name)
        };
        match changes.iter_mut().find(is_same) {
            Some(same) => {
                same.nodes.push(name);
                same.nodes.sort_unstable();
                same.at = at;
            }
            None => changes.push(Change { at, since: at, nodes: vec![name], before, after }),
        }
    }
    changes
}

/// `n2 is now the primary, epoch 1.`
fn role(change: &Change<'_>) -> Option<String> {
    let role = &change.after.role;
    // what a node heard is told by the message
    if *role == change.before.role || role.is_empty() || change.after.is_inferred {
        return None;
    }
    let verb = match change.nodes.as_slice() {
        [_] if change.after.is_leader => "is now the",
        [_] => "is now a",
        _ => "each become a",
    };
    Some(format!("{} {verb} {role}.", words::listed(&change.nodes)))
}

/// `n1 replaces soup with pizza.`
fn holds(lesson: &Lesson, change: &Change<'_>) -> Option<String> {
    let (before, after) = (&change.before.holds, &change.after.holds);
    if before == after || change.after.is_inferred {
        return None;
    }
    let verb = |one: &'static str, many| if change.nodes.len() == 1 { one } else { many };
    let nodes = words::listed(&change.nodes);
    Some(match (before.as_slice(), after.as_slice()) {
        (_, []) => format!("{nodes} {} {}.", verb("deletes", "delete"), lesson.in_words(before)),
        ([], _) => format!("{nodes} {} {}.", verb("stores", "store"), lesson.in_words(after)),
        _ => {
            let is_same_link =
                before.len() == after.len() && before.iter().zip(after).all(|(one, other)| one.of == other.of);
            let place =
                |held: &Held| if is_same_link { Held { of: String::new(), ..held.clone() } } else { held.clone() };
            let before: Vec<Held> = before.iter().map(place).collect();
            let (after, before) = (lesson.in_words(after), lesson.in_words(&before));
            format!("{nodes} {} {before} with {after}.", verb("replaces", "replace"))
        }
    })
}
