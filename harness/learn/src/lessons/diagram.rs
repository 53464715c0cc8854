//! Renders the diagram for one point in time: hosts with their stored values, messages in flight, and network
//! partitions. The player animates the same HTML elements.

use std::collections::BTreeSet;

use maud::{Html, html};
use netsplit_compare::statistics::to_f64;

use super::lesson::Lesson;
use super::messages::Message;
use super::playback::{HostView, Partition, Playback, StoredValue};

/// A position in the diagram, as percentages of its width and height.
type Position = (f64, f64);

/// Renders the diagram at time `at_ms`, in milliseconds since the start of the run.
///
/// If `is_template` is true, the diagram is a template for the player. It then includes every partition, for the player
/// to show and hide, and no messages.
pub(super) fn render_at(lesson: &Lesson, playback: &Playback, at: u64, is_template: bool) -> Html {
    let position_of = |name: &str| host_position(lesson, name);
    let partitions =
        playback.partitions.iter().filter(|partition| is_template || (partition.from <= at && at < partition.to));
    let in_flight_messages = playback.messages.iter().filter(|message| !is_template && is_in_flight(message, at));
    html! {
        div.stage {
            svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true" {
                @for (a, b) in connected_pairs(playback) {
                    @let ((x1, y1), (x2, y2)) = (position_of(a), position_of(b));
                    line.link x1=(x1) y1=(y1) x2=(x2) y2=(y2) {}
                }
                @for partition in partitions {
                    @let ((x1, y1), (x2, y2)) = partition_line(lesson, partition);
                    line.wall data-from=[is_template.then_some(partition.from)] data-to=[is_template.then_some(partition.to)] x1=(x1) y1=(y1) x2=(x2) y2=(y2) {}
                }
            }
            @for (name, _) in &playback.hosts { (render_host(lesson, name, playback.view_at(name, at))) }
            @for message in in_flight_messages { (render_message(lesson, message, at)) }
        }
    }
}

fn host_position(lesson: &Lesson, name: &str) -> Position {
    let (_, x, y) = lesson
        .host_positions
        .iter()
        .find(|(host, ..)| *host == name)
        .expect("every host has a position in the diagram");
    (f64::from(*x), f64::from(*y))
}

/// Returns each pair of hosts that exchange at least one message in this run.
fn connected_pairs(playback: &Playback) -> Vec<(&str, &str)> {
    let host_index_pair = |message: &Message| {
        let host_index = |name: &str| playback.hosts.iter().position(|(host, _)| host == name).unwrap_or_default();
        let (from, to) = (host_index(&message.from), host_index(&message.to));
        (from.min(to), from.max(to))
    };
    let links: BTreeSet<(usize, usize)> = playback.messages.iter().map(host_index_pair).collect();
    links.into_iter().map(|(a, b)| (playback.hosts[a].0.as_str(), playback.hosts[b].0.as_str())).collect()
}

/// Returns the endpoints of the line that represents a partition. The line is horizontal or vertical, and lies halfway
/// between the centers of the two sides.
fn partition_line(lesson: &Lesson, partition: &Partition) -> (Position, Position) {
    let center_of = |side: &[String]| {
        let positions: Vec<Position> = side.iter().map(|name| host_position(lesson, name)).collect();
        let host_count = to_f64(positions.len().max(1) as u64);
        (
            positions.iter().map(|(x, _)| x).sum::<f64>() / host_count,
            positions.iter().map(|(_, y)| y).sum::<f64>() / host_count,
        )
    };
    let ((ax, ay), (bx, by)) = (center_of(&partition.sides[0]), center_of(&partition.sides[1]));
    let (x, y) = (f64::midpoint(ax, bx), f64::midpoint(ay, by));
    if (ax - bx).abs() >= (ay - by).abs() { ((x, 32.0), (x, 100.0)) } else { ((0.0, y), (100.0, y)) }
}

fn render_host(lesson: &Lesson, name: &str, view: &HostView) -> Html {
    let (x, y) = host_position(lesson, name);
    let css_class = if lesson.clients.contains(&name) { "client" } else { "node" };
    html! {
        div.host.leads[view.is_leader] .(css_class) data-host=(name) style=(format!("left:{x}%;top:{y}%")) {
            b { (name) } " " span.role { (view.role) }
            span.holds { @for stored_value in &view.holds { " " (render_value(lesson, stored_value)) } }
        }
    }
}

fn render_value(lesson: &Lesson, stored_value: &StoredValue) -> Html {
    html! {
        span.value .(format!("v{}", stored_value.value)) {
            @if !stored_value.of.is_empty() { small { (stored_value.of) " " } }
            (lesson.values[stored_value.value])
            @if !stored_value.version.is_empty() { small { " " (stored_value.version) } }
        }
    }
}

fn is_in_flight(message: &Message, at_ms: u64) -> bool {
    message.sent <= at_ms && at_ms < message.ends
}

fn render_message(lesson: &Lesson, message: &Message, at_ms: u64) -> Html {
    let ((x1, y1), (x2, y2)) = (host_position(lesson, &message.from), host_position(lesson, &message.to));
    let progress = message_progress(message, at_ms);
    let is_stopped = (progress - 0.5).abs() < f64::EPSILON;
    let style = format!("left:{:.1}%;top:{:.1}%", x1 + (x2 - x1) * progress, y1 + (y2 - y1) * progress);
    html! {
        span.message.lost[message.lost].stopped[is_stopped] .(message.value.map_or_else(String::new, |value| format!("v{value}"))) style=(style) {
            (message.value.map_or(message.word.as_str(), |value| lesson.values[value]))
        }
    }
}

/// Returns the fraction of its path that a message has covered at time `at_ms`.
///
/// A lost message stops at the midpoint. A message that a partition delays waits at the midpoint, and then covers the
/// second half just in time for its arrival.
fn message_progress(message: &Message, at_ms: u64) -> f64 {
    let fraction_of_latency = |duration_ms: u64| to_f64(duration_ms) / to_f64(message.takes.max(1));
    let first_half_progress = fraction_of_latency(at_ms - message.sent).min(0.5);
    if message.lost {
        first_half_progress
    } else {
        first_half_progress.max(1.0 - fraction_of_latency(message.ends - at_ms))
    }
}
