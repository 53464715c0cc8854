//! Builds the views of a lesson's nodes from the roles and stored values that the nodes report.

use std::collections::BTreeMap;

use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::node::monitor::states::StateChange;

use super::lesson::Lesson;
use super::playback::{HostView, StoredValue, display_name, to_millis};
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
) -> Vec<(String, Vec<(u64, HostView)>)> {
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
    let mut views: Vec<(u64, HostView)> = Vec::new();
    let (mut role, mut values_by_link) = (String::new(), BTreeMap::<usize, Vec<StoredValue>>::new());
    let (mut is_leader, mut has_reported_values) = (false, false);
    for (index, state) in context.recording.states.iter().enumerate().filter(|(_, state)| *state.node == *name) {
        match &state.says {
            StateChange::Nothing => (role, is_leader, values_by_link) = Default::default(),
            // Show only the name of the role, because no lesson needs the term or epoch.
            StateChange::Role(role_text) => {
                let typed_role = context.recording.typed_role(role_text);
                role.clone_from(typed_role.map_or(role_text, |typed_role| &typed_role.name));
                is_leader = typed_role.is_some_and(|typed_role| typed_role.is_leader);
            }
            StateChange::Holds(key, value) => {
                let Some(link_index) = lesson.link_index(key) else { continue };
                has_reported_values = true;
                let version = context.recording.contents.annotations.versions.get(&index).copied();
                values_by_link.insert(
                    link_index,
                    value
                        .as_deref()
                        .map_or_else(Vec::new, |text| lesson.parse_stored_values(link_index, text, version)),
                );
            }
        }
        let view = HostView {
            role: role.clone(),
            is_leader,
            is_inferred: false,
            holds: values_by_link.values().flatten().cloned().collect(),
        };
        let at_ms = to_millis(state.at);
        // If a node reports several states in the same millisecond, only the last state is shown.
        views.retain(|(start_ms, _)| *start_ms != at_ms);
        if views.last().is_none_or(|(_, last_view)| *last_view != view) {
            views.push((at_ms, view));
        }
    }
    has_reported_values.then_some(views)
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
