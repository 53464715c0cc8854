//! What the nodes of a lesson show: their roles, and what they have, as they said it themselves.

use std::collections::BTreeMap;

use netsplit_runtime::node::REDIS;
use netsplit_runtime::node::monitor::states::Says;

use super::lesson::Lesson;
use super::playback::{Held, View, called, ms};
use crate::report::flights::{Flight, host};
use crate::report::story::Story;

/// The label of a node that does not report its state. It precedes the last value that the node received.
const LAST_SAW: &str = "last saw";

/// What each node shows, from when on. One that never says what it has can show what it last heard of it.
pub(super) fn views(lesson: &Lesson, story: &Story<'_>, flights: &[Flight<'_>]) -> Vec<(String, Vec<(u64, View)>)> {
    let redis = story.case.system.redis.map(|_| REDIS);
    let names = story.case.nodes.iter().map(String::as_str).chain(redis);
    let views = |name| match said(lesson, story, name) {
        None if lesson.shows_heard => heard(lesson, story, name, flights),
        said => said.unwrap_or_default(),
    };
    names.map(|name| (called(name), views(name))).collect()
}

fn said(lesson: &Lesson, story: &Story<'_>, name: &str) -> Option<Vec<(u64, View)>> {
    let mut views: Vec<(u64, View)> = Vec::new();
    let (mut role, mut holds) = (String::new(), BTreeMap::<usize, Vec<Held>>::new());
    let (mut is_leader, mut speaks) = (false, false);
    for (index, state) in story.recording.states.iter().enumerate().filter(|(_, state)| *state.node == *name) {
        match &state.says {
            Says::Nothing => (role, is_leader, holds) = Default::default(),
            // in which term or epoch is beside the point of every lesson
            Says::Role(said) => {
                let typed = story.recording.role(said);
                role.clone_from(typed.map_or(said, |typed| &typed.name));
                is_leader = typed.is_some_and(|typed| typed.is_leader);
            }
            Says::Holds(key, value) => {
                let Some(link) = lesson.link(key) else { continue };
                speaks = true;
                let version = story.recording.contents.annotations.versions.get(&index).copied();
                holds.insert(link, value.as_deref().map_or_else(Vec::new, |text| lesson.held(link, text, version)));
            }
        }
        let view = View {
            role: role.clone(),
            is_leader,
            is_inferred: false,
            holds: holds.values().flatten().cloned().collect(),
        };
        let at = ms(state.at);
        views.retain(|(since, _)| *since != at);
        if views.last().is_none_or(|(_, last)| *last != view) {
            views.push((at, view));
        }
    }
    speaks.then_some(views)
}

fn heard(lesson: &Lesson, story: &Story<'_>, name: &str, flights: &[Flight<'_>]) -> Vec<(u64, View)> {
    let mut heard: Vec<(u64, View)> = Vec::new();
    for flight in flights.iter().filter(|flight| host(story, flight.to) == name) {
        let (Some(at), Some(value)) = (flight.arrived(), lesson.value_in(&flight.text())) else { continue };
        let view = View {
            role: LAST_SAW.to_owned(),
            is_leader: false,
            is_inferred: true,
            holds: vec![Held { value, ..Held::default() }],
        };
        heard.push((ms(at), view));
    }
    heard.sort_by_key(|(at, _)| *at);
    heard.dedup_by(|next, last| next.1 == last.1);
    heard
}
