//! Builds the views of a lesson's nodes from the roles and stored values that the nodes report.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_core::report::replicas::{FOREVER, Replica};
use netsplit_runtime::node::REDIS_HOST;

use super::lesson::Lesson;
use super::playback::{HostView, HostViews, StoredValue, display_name, to_millis};
use crate::report::context::ReportContext;
use crate::report::message_trace::{TracedMessage, host_name};

/// The label of a node that does not report its state. It precedes the last value that the node received.
const LAST_SAW_LABEL: &str = "last saw";

/// Returns each node's name and its views. Each view is paired with its start time in milliseconds.
///
/// If the lesson enables it, a node that never reports a stored value shows the last value that it received.
pub(super) fn node_views(
    lesson: &Lesson,
    context: &ReportContext<'_>,
    messages: &[TracedMessage<'_>],
) -> Vec<HostViews> {
    let redis = context.case.system.redis.map(|_| REDIS_HOST);
    let names = context.case.nodes.iter().map(String::as_str).chain(redis);
    let views_of_node = |name| match reported_views(lesson, context, name) {
        None if lesson.shows_last_received => inferred_views(lesson, context, name, messages),
        views => views.unwrap_or_default(),
    };
    names.map(|name| (display_name(name), views_of_node(name))).collect()
}

/// Builds a node's views from the state that it reported. Returns `None` if the node never reported the state of one of
/// the lesson's links.
fn reported_views(lesson: &Lesson, context: &ReportContext<'_>, name: &str) -> Option<Vec<(u64, HostView)>> {
    let replicas = Replica::all(context, &|key| lesson.link_index(key).is_some());
    let replica = replicas.iter().find(|replica| replica.name == name)?;
    if replica.copies.is_empty() && replica.roles.is_empty() {
        return None;
    }
    let periods = replica.copies.iter().map(|copy| &copy.period).chain(replica.roles.iter().map(|(period, _)| period));
    let times: BTreeSet<Duration> =
        periods.flat_map(|period| [period.start, period.end]).chain([Duration::ZERO]).collect();

    let mut views: Vec<(u64, HostView)> = Vec::new();
    for &time in times.range(..FOREVER) {
        let values_by_link: BTreeMap<usize, _> =
            replica.copies_at(time).filter_map(|copy| Some((lesson.link_index(copy.key)?, &copy.value))).collect();
        let role = replica.role_at(time);
        let view = HostView {
            // No lesson needs the term or epoch.
            role: role.map_or_default(|role| role.name.clone()),
            is_leader: role.is_some_and(|role| role.is_leader),
            is_inferred: false,
            holds: values_by_link.into_iter().flat_map(|(link, value)| lesson.shown_values(link, value)).collect(),
        };
        if views.last().is_none_or(|(_, last_view)| *last_view != view) {
            views.push((to_millis(time), view));
        }
    }
    Some(views)
}

/// Builds a node's views from the values in the messages that it received.
fn inferred_views(
    lesson: &Lesson,
    context: &ReportContext<'_>,
    name: &str,
    messages: &[TracedMessage<'_>],
) -> Vec<(u64, HostView)> {
    let mut views: Vec<(u64, HostView)> = Vec::new();
    for message in messages.iter().filter(|message| host_name(context, message.to) == name) {
        let (Some(arrival_time), Some(value)) = (message.arrival_time(), lesson.last_value_in(&message.text())) else {
            continue;
        };
        let view = HostView {
            role: LAST_SAW_LABEL.to_owned(),
            is_leader: false,
            is_inferred: true,
            holds: vec![StoredValue { value, ..StoredValue::default() }],
        };
        views.push((to_millis(arrival_time), view));
    }
    views.sort_by_key(|(arrival_time, _)| *arrival_time);
    views.dedup_by(|next, last| next.1 == last.1);
    views
}
