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
use crate::report::story::ReportContext;

/// A value of the lesson, with what the node says of it, such as its version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct StoredValue {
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
pub(super) struct HostView {
    /// A node's role, or what a client does.
    pub(super) role: String,
    /// Whether the node considers itself the leader.
    pub(super) is_leader: bool,
    /// Whether `holds` is the last value that the node received, because the node does not report its state.
    #[serde(skip)]
    pub(super) is_inferred: bool,
    /// What it has.
    pub(super) holds: Vec<StoredValue>,
}

/// A time in which two groups of nodes can't reach one another.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Partition {
    pub(super) from: u64,
    pub(super) to: u64,
    pub(super) sides: Vec<Vec<String>>,
}

/// A run, from the moment on at which its lesson begins. Times are milliseconds of the run.
pub(super) struct Playback {
    pub(super) start_ms: u64,
    pub(super) end_ms: u64,
    /// Each host with what it shows from when on; the first view is that of the beginning.
    pub(super) hosts: Vec<(String, Vec<(u64, HostView)>)>,
    pub(super) messages: Vec<Message>,
    pub(super) partitions: Vec<Partition>,
    pub(super) events: Vec<Event>,
}

/// What a reader calls a host.
pub(super) fn display_name(host: &str) -> String {
    if host == REDIS { "Redis".to_owned() } else { host.to_owned() }
}

pub(super) fn to_millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

impl Playback {
    pub(super) fn new(lesson: &Lesson, run: &ReportContext<'_>) -> Playback {
        let start_ms = lesson.start_ms;
        let completion_times =
            run.operations.iter().filter_map(|operation| operation.completion.map(|event| event.time));
        let end_ms = completion_times.max().map_or(start_ms, to_millis);
        let flights = messages::visible_flights(lesson, run, start_ms, end_ms);
        let mut hosts = nodes::node_views(lesson, run, &flights);
        hosts.extend(clients::client_views(lesson, run));
        for (name, views) in &mut hosts {
            // what a client did before is not part of the lesson
            if lesson.clients.contains(&name.as_str()) {
                views.retain(|(at_ms, _)| *at_ms > start_ms);
            }
            collapse_views_before(views, start_ms);
            views.retain(|(at_ms, _)| *at_ms <= end_ms);
        }
        let messages: Vec<Message> = flights.iter().map(|flight| Message::from_flight(lesson, run, flight)).collect();
        let mut events = events::collect_events(lesson, run, &hosts, &messages);
        events.retain(|event| event.at > start_ms && event.at <= end_ms);
        Playback { start_ms, end_ms, hosts, messages, partitions: collect_partitions(run, end_ms), events }
    }

    /// What a host shows at a moment.
    pub(super) fn view_at(&self, name: &str, at_ms: u64) -> &HostView {
        let views = self.hosts.iter().find(|(host, _)| host == name).map(|(_, views)| views);
        let views = views.expect("a lesson names only hosts that are in its run");
        views
            .iter()
            .rev()
            .find(|(view_start_ms, _)| *view_start_ms <= at_ms)
            .map(|(_, view)| view)
            .expect("the first view starts with the lesson")
    }
}

/// What came before is one view: that of the beginning.
fn collapse_views_before(views: &mut Vec<(u64, HostView)>, start_ms: u64) {
    let initial_index = views.iter().rposition(|(at, _)| *at <= start_ms);
    let initial_view = initial_index.map_or_else(HostView::default, |at| views[at].1.clone());
    views.retain(|(at, _)| *at > start_ms);
    views.insert(0, (start_ms, initial_view));
}

fn collect_partitions(run: &ReportContext<'_>, end_ms: u64) -> Vec<Partition> {
    let partitions = run.case.schedule.iter().filter_map(|step| match &step.fault {
        Fault::Cut { sides, .. } => Some(Partition { from: step.at_ms, to: step.ends_ms(), sides: sides.clone() }),
        _ => None,
    });
    partitions.filter(|partition| partition.from <= end_ms).collect()
}
