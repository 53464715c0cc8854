//! A run as a reader can play it: what every host shows from moment to moment, and what is under way between them. All of it is
//! read from the run's own record.

use std::time::Duration;

use netsplit_nemesis::Fault;
use netsplit_runtime::node::REDIS;
use serde::Serialize;

use super::events::{self, Event};
use super::lesson::Lesson;
use super::messages::{self, Message};
use super::{clients, nodes};
use crate::report::story::Story;

/// A value of the lesson, with what the node says of it, such as its version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Held {
    /// Its place among the lesson's values, which gives it its colour.
    pub(super) value: usize,
    /// What stands before it: the name of its link, where a lesson has several.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) of: String,
    /// What stands behind it: its version.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) version: String,
}

/// What a host shows at a moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct View {
    /// A node's role, or what a client does.
    pub(super) role: String,
    /// Whether the node considers itself the leader.
    pub(super) is_leader: bool,
    /// Whether `holds` is the last value that the node received, because the node does not report its state.
    #[serde(skip)]
    pub(super) is_inferred: bool,
    /// What it has.
    pub(super) holds: Vec<Held>,
}

/// A time in which two groups of nodes can't reach one another.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Cut {
    pub(super) from: u64,
    pub(super) to: u64,
    pub(super) sides: Vec<Vec<String>>,
}

/// A run, from the moment on at which its lesson begins. Times are milliseconds of the run.
pub(super) struct Playback {
    pub(super) from: u64,
    pub(super) to: u64,
    /// Each host with what it shows from when on; the first view is that of the beginning.
    pub(super) hosts: Vec<(String, Vec<(u64, View)>)>,
    pub(super) messages: Vec<Message>,
    pub(super) cuts: Vec<Cut>,
    pub(super) events: Vec<Event>,
}

/// What a reader calls a host.
pub(super) fn called(host: &str) -> String {
    if host == REDIS { "Redis".to_owned() } else { host.to_owned() }
}

pub(super) fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

impl Playback {
    pub(super) fn of(lesson: &Lesson, story: &Story<'_>) -> Playback {
        let from = lesson.from_ms;
        let answered = story.operations.iter().filter_map(|operation| operation.completion.map(|event| event.time));
        let to = answered.max().map_or(from, ms);
        let flights = messages::shown(lesson, story, from, to);
        let mut hosts = nodes::views(lesson, story, &flights);
        hosts.extend(clients::views(lesson, story));
        for (name, views) in &mut hosts {
            // what a client did before is not part of the lesson
            if lesson.clients.contains(&name.as_str()) {
                views.retain(|(at, _)| *at > from);
            }
            begin_at(views, from);
            views.retain(|(at, _)| *at <= to);
        }
        let messages: Vec<Message> = flights.iter().map(|flight| Message::of(lesson, story, flight)).collect();
        let mut events = events::of(lesson, story, &hosts, &messages);
        events.retain(|event| event.at > from && event.at <= to);
        Playback { from, to, hosts, messages, cuts: cuts(story, to), events }
    }

    /// What a host shows at a moment.
    pub(super) fn view(&self, name: &str, at: u64) -> &View {
        let views = self.hosts.iter().find(|(host, _)| host == name).map(|(_, views)| views);
        let views = views.expect("a lesson names only hosts that are in its run");
        views
            .iter()
            .rev()
            .find(|(since, _)| *since <= at)
            .map(|(_, view)| view)
            .expect("the first view starts with the lesson")
    }
}

/// What came before is one view: that of the beginning.
fn begin_at(views: &mut Vec<(u64, View)>, from: u64) {
    let before = views.iter().rposition(|(at, _)| *at <= from);
    let first = before.map_or_else(View::default, |at| views[at].1.clone());
    views.retain(|(at, _)| *at > from);
    views.insert(0, (from, first));
}

fn cuts(story: &Story<'_>, to: u64) -> Vec<Cut> {
    let steps = story.case.schedule.iter().filter_map(|step| match &step.fault {
        Fault::Cut { sides, .. } => Some(Cut { from: step.at_ms, to: step.ends_ms(), sides: sides.clone() }),
        _ => None,
    });
    steps.filter(|cut| cut.from <= to).collect()
}
