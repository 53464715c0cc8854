//! The timeline that the player shows: the state of each host over time and the messages in flight between hosts. All
//! data comes from the run's recording.

use netsplit_nemesis::Fault;
use netsplit_runtime::node::REDIS_HOST;
use serde::Serialize;

use super::events::{self, Event};
use super::lesson::Lesson;
use super::messages::{self, Message};
use super::{clients, nodes};
pub(crate) use crate::plan::to_millis;
use crate::report::context::ReportContext;

/// A lesson value that a host holds, with details such as its version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct StoredValue {
    /// The index into the lesson's values, which also determines the color.
    pub(crate) value: usize,
    /// The name of the link, shown before the value. Empty unless the lesson has several links.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) of: String,
    /// The version, shown after the value. Empty if no version is shown.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) version: String,
}

/// The state that the diagram shows for a host at one point in time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct HostView {
    /// A node's role, or a client's current activity.
    pub(crate) role: String,
    /// Whether the node considers itself the leader.
    pub(crate) is_leader: bool,
    /// Whether `holds` is the last value that the node received, because the node does not report its state.
    #[serde(skip)]
    pub(crate) is_inferred: bool,
    /// The values that the host holds.
    pub(crate) holds: Vec<StoredValue>,
}

/// The name of a host, and each of its views with the time in milliseconds at which the view starts.
pub(super) type HostViews = (String, Vec<(u64, HostView)>);

/// A network partition: a period in which two groups of nodes cannot reach each other.
#[derive(Clone, Debug)]
pub(super) struct Partition {
    /// The time at which the partition starts, in milliseconds.
    pub(super) from: u64,
    /// The time at which the partition heals, in milliseconds.
    pub(super) to: u64,
    /// The names of the hosts on each side of the partition.
    pub(super) sides: Vec<Vec<String>>,
}

/// The timeline of a run, starting at the lesson's start time. Times are in milliseconds since the start of the run.
pub(super) struct Playback {
    pub(super) start_ms: u64,
    pub(super) end_ms: u64,
    /// Each host's name and its views, each paired with its start time. The first view is the state when playback
    /// starts.
    pub(super) hosts: Vec<HostViews>,
    pub(super) messages: Vec<Message>,
    pub(super) partitions: Vec<Partition>,
    pub(super) events: Vec<Event>,
}

/// Returns the name that the lesson shows for a host.
pub(crate) fn display_name(host: &str) -> String {
    if host == REDIS_HOST { "Redis".to_owned() } else { host.to_owned() }
}

impl Playback {
    pub(super) fn new(lesson: &Lesson, context: &ReportContext<'_>) -> Playback {
        let start_ms = lesson.start_ms;
        let completion_times =
            context.operations.iter().filter_map(|operation| operation.completion().map(|event| event.time));
        let end_ms = completion_times.max().map_or(start_ms, to_millis);
        let traces = messages::visible_messages(lesson, context, start_ms, end_ms);
        let mut hosts = nodes::node_views(lesson, context, &traces);
        hosts.extend(clients::client_views(lesson, context));
        for (name, views) in &mut hosts {
            // A client's activity before the start time is not part of the lesson.
            if lesson.clients.contains(&name.as_str()) {
                views.retain(|(at_ms, _)| *at_ms > start_ms);
            }
            collapse_views_before(views, start_ms);
            views.retain(|(at_ms, _)| *at_ms <= end_ms);
        }
        let messages: Vec<Message> = traces.iter().map(|trace| Message::from_trace(lesson, context, trace)).collect();
        let mut events = events::collect_events(lesson, context, &hosts, &messages);
        events.retain(|event| event.at > start_ms && event.at <= end_ms);
        Playback { start_ms, end_ms, hosts, messages, partitions: collect_partitions(context, end_ms), events }
    }

    /// Returns the view of the host `name` at time `at_ms`.
    pub(super) fn view_at(&self, name: &str, at_ms: u64) -> &HostView {
        let (_, views) =
            self.hosts.iter().find(|(host, _)| host == name).expect("a lesson names only hosts that are in its run");
        let (_, view) =
            views.iter().rfind(|(start_ms, _)| *start_ms <= at_ms).expect("the first view starts with the lesson");
        view
    }
}

/// Replaces all views up to the time `start_ms` with a single initial view that starts at `start_ms`.
fn collapse_views_before(views: &mut Vec<(u64, HostView)>, start_ms: u64) {
    let initial_index = views.iter().rposition(|(at_ms, _)| *at_ms <= start_ms);
    let initial_view = initial_index.map_or_else(HostView::default, |index| views[index].1.clone());
    views.retain(|(at_ms, _)| *at_ms > start_ms);
    views.insert(0, (start_ms, initial_view));
}

/// Returns the partitions that start no later than `end_ms`.
fn collect_partitions(context: &ReportContext<'_>, end_ms: u64) -> Vec<Partition> {
    let partitions = context.case.schedule.iter().filter_map(|step| match &step.fault {
        Fault::Cut { sides, .. } => Some(Partition { from: step.at_ms, to: step.ends_ms(), sides: sides.clone() }),
        _ => None,
    });
    partitions.filter(|partition| partition.from <= end_ms).collect()
}
