//! The picture of a moment: hosts as boxes with what they have, what is under way between them, and where the network is cut. The
//! player moves the same elements.

use maud::{Markup, html};

use super::lesson::Lesson;
use super::messages::Message;
use super::playback::{Cut, Held, Playback, View};

/// A place in the picture, in percent of its width and height.
type Place = (f64, f64);

/// The run at a moment; `is_whole` leaves in what belongs to other moments, for the player to show and hide.
pub(super) fn at(lesson: &Lesson, playback: &Playback, at: u64, is_whole: bool) -> Markup {
    let place = |name: &str| place(lesson, name);
    let cuts = playback.cuts.iter().filter(|cut| is_whole || (cut.from <= at && at < cut.to));
    let under_way = playback.messages.iter().filter(|message| !is_whole && is_under_way(message, at));
    html! {
        div.stage {
            svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true" {
                @for (a, b) in links(playback) {
                    @let ((x1, y1), (x2, y2)) = (place(a), place(b));
                    line.link x1=(x1) y1=(y1) x2=(x2) y2=(y2) {}
                }
                @for cut in cuts {
                    @let ((x1, y1), (x2, y2)) = wall(lesson, cut);
                    line.wall data-from=[is_whole.then_some(cut.from)] data-to=[is_whole.then_some(cut.to)] x1=(x1) y1=(y1) x2=(x2) y2=(y2) {}
                }
            }
            @for (name, _) in &playback.hosts { (host(lesson, name, playback.view(name, at))) }
            @for message in under_way { (shown(lesson, message, at)) }
        }
    }
}

fn place(lesson: &Lesson, name: &str) -> Place {
    let (_, x, y) =
        lesson.places.iter().find(|(host, ..)| *host == name).expect("every host has a position in the diagram");
    (f64::from(*x), f64::from(*y))
}

/// Between which hosts a message passes in this run.
fn links(playback: &Playback) -> Vec<(&str, &str)> {
    let ordered = |message: &'_ Message| -> (usize, usize) {
        let at = |name: &str| playback.hosts.iter().position(|(host, _)| host == name).unwrap_or_default();
        let (from, to) = (at(&message.from), at(&message.to));
        (from.min(to), from.max(to))
    };
    let mut links: Vec<(usize, usize)> = playback.messages.iter().map(ordered).collect();
    links.sort_unstable();
    links.dedup();
    links.into_iter().map(|(a, b)| (playback.hosts[a].0.as_str(), playback.hosts[b].0.as_str())).collect()
}

/// A wall between the middles of two sides, across the way from one to the other.
fn wall(lesson: &Lesson, cut: &Cut) -> (Place, Place) {
    let middle = |side: &Vec<String>| -> Place {
        let places: Vec<Place> = side.iter().map(|name| place(lesson, name)).collect();
        let count = f64::from(u32::try_from(places.len().max(1)).unwrap_or(1));
        (places.iter().map(|(x, _)| x).sum::<f64>() / count, places.iter().map(|(_, y)| y).sum::<f64>() / count)
    };
    let ((ax, ay), (bx, by)) = (middle(&cut.sides[0]), middle(&cut.sides[1]));
    let (x, y) = (f64::midpoint(ax, bx), f64::midpoint(ay, by));
    if (ax - bx).abs() >= (ay - by).abs() { ((x, 32.0), (x, 100.0)) } else { ((0.0, y), (100.0, y)) }
}

fn host(lesson: &Lesson, name: &str, view: &View) -> Markup {
    let (x, y) = place(lesson, name);
    let kind = if lesson.clients.contains(&name) { "client" } else { "node" };
    html! {
        div.host.leads[view.is_leader] .(kind) data-host=(name) style=(format!("left:{x}%;top:{y}%")) {
            b { (name) } " " span.role { (view.role) }
            span.holds { @for held in &view.holds { " " (value(lesson, held)) } }
        }
    }
}

fn value(lesson: &Lesson, held: &Held) -> Markup {
    html! {
        span.value .(format!("v{}", held.value)) {
            @if !held.of.is_empty() { small { (held.of) " " } }
            (lesson.values[held.value])
            @if !held.version.is_empty() { small { " " (held.version) } }
        }
    }
}

fn is_under_way(message: &Message, at: u64) -> bool {
    message.sent <= at && at < message.ends
}

fn shown(lesson: &Lesson, message: &Message, at: u64) -> Markup {
    let ((x1, y1), (x2, y2)) = (place(lesson, &message.from), place(lesson, &message.to));
    let way = way(message, at);
    let is_stopped = (way - 0.5).abs() < f64::EPSILON;
    let style = format!("left:{:.1}%;top:{:.1}%", x1 + (x2 - x1) * way, y1 + (y2 - y1) * way);
    html! {
        span.message.lost[message.lost].stopped[is_stopped] .(message.value.map_or_else(String::new, |value| format!("v{value}"))) style=(style) {
            (message.value.map_or(message.word.as_str(), |value| lesson.values[value]))
        }
    }
}

/// How much of its way a message has behind it. At a cut it ends or waits, until the second half of its way.
fn way(message: &Message, at: u64) -> f64 {
    let part = |time: u64| {
        f64::from(u32::try_from(time).unwrap_or(u32::MAX))
            / f64::from(u32::try_from(message.takes.max(1)).unwrap_or(u32::MAX))
    };
    let begun = part(at - message.sent).min(0.5);
    if message.lost { begun } else { begun.max(1.0 - part(message.ends - at)) }
}
