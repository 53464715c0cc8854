//! A lesson as a page: one file that loads nothing. Without JavaScript it is a text with pictures; with it the reader has time under
//! the hand.

use std::collections::BTreeSet;

use maud::{Markup, PreEscaped, html};
use serde_json::{Value, json};

use super::lesson::Lesson;
use super::stage;
use super::take::{Asked, Done};
use crate::report::layout::Page;
use crate::report::words;

/// What makes a lesson move.
pub const SCRIPT: &str = include_str!("player.js");

const STYLE: &str = include_str!("lesson.css");

/// The longest time without an event, in milliseconds, that is played as long as it is.
const LONGEST_WAIT: u64 = 70;

/// How far apart events of one moment are on the slider.
const BETWEEN_EVENTS: u64 = 5;

/// The page of the lesson at a place among all.
pub(crate) fn html(lessons: &[Lesson], at: usize, runs: &[Done]) -> String {
    let lesson = &lessons[at];
    let title = format!("{}: a netsplit lesson", lesson.title);
    let page = Page { title: &title, style: STYLE, scripts: &[SCRIPT], may_ask: false };
    let header = html! {
        p.run { a href="../index.html" { "Six lessons" } " · " (at + 1) " of " (lessons.len()) }
        h1 { (lesson.title) }
        p.teaser { (lesson.teaser) }
    };
    let main = html! {
        section.before { @for text in lesson.before { p { (explained(text)) } } }
        (player(lesson, runs))
        section.told {
            h2 { "What happens" }
            (told(lesson, &runs[0]))
            h2 { "Change one thing" }
            p { "Each run below repeats the scenario with one change." }
            @for run in &runs[1..] { h3 { (run.take.label) } (told(lesson, run)) }
        }
        section.idea { h2 { "Key points" } @for text in lesson.idea { p { (explained(text)) } } }
        (proof(runs))
        nav.onward aria-label="Lessons" {
            @if let Some(next) = lessons.get(at + 1) {
                a href=(format!("{}.html", next.name)) { "Next: " (next.title) }
            } @else { a href="../index.html#exercises" { "Next: Exercises" } }
        }
        script #runs type="application/json" { (PreEscaped(data(lesson, runs))) }
    };
    page.html(Some("lesson"), &header, &main)
}

/// A text in which `*words*` are explained by what stands around them.
fn explained(text: &str) -> Markup {
    html! {
        @for (at, part) in text.split('*').enumerate() {
            @if at % 2 == 1 { dfn { (part) } } @else { (part) }
        }
    }
}

/// Empty until the script fills it.
fn player(lesson: &Lesson, runs: &[Done]) -> Markup {
    html! {
        section #player hidden aria-label="The run" {
            div.screen {}
            div.controls {
                button.back type="button" { "Back" }
                button.play type="button" { "Play" }
                button.next type="button" { "Next" }
                div.time { input type="range" min="0" step="1" aria-label="Time"; output {} }
            }
            div.words aria-live="polite" { p.says {} p.note {} }
            div.ask {}
            div.takes {
                h2 { "Change one thing" }
                p { "Each button repeats the scenario with one change. Select a change to see whether the outcome differs." }
                @for (at, run) in runs.iter().enumerate() {
                    button type="button" data-take=(at) aria-pressed=(if at == 0 { "true" } else { "false" }) {
                        span { (run.take.label) } small { (ending(run)) }
                    }
                }
            }
        }
        @for run in runs { template.stage-of { (stage::at(lesson, &run.playback, run.playback.from, true)) } }
    }
}

/// What the last client was told.
fn ending(run: &Done) -> &str {
    run.playback.events.last().map_or("", |event| event.says.as_str())
}

/// The run as a text, with a picture of the moments that decide.
fn told(lesson: &Lesson, run: &Done) -> Markup {
    let last = run.playback.events.len().saturating_sub(1);
    let drawn: BTreeSet<usize> = run.questions.iter().map(|asked| asked.event).chain([last]).collect();
    html! {
        ol.steps {
            @for (at, event) in run.playback.events.iter().enumerate() {
                li {
                    (event.says) @if let Some(note) = run.notes[at] { " " span.note { (note) } }
                    @if drawn.contains(&at) {
                        figure { (stage::at(lesson, &run.playback, event.at, false)) figcaption { (seconds(event.at)) } }
                    }
                    @for asked in run.questions.iter().filter(|asked| asked.event == at) { (question(asked)) }
                }
            }
        }
    }
}

fn question(asked: &Asked) -> Markup {
    let right = asked.choices.iter().find(|choice| choice.is_right);
    html! {
        p.question { (asked.asks) }
        details { summary { "Show the answer" } p { (right.map_or("", |choice| &choice.explanation)) " " (asked.then) } }
    }
}

fn seconds(ms: u64) -> String {
    words::at(std::time::Duration::from_millis(ms))
}

/// That it was so, and how to see it again.
fn proof(runs: &[Done]) -> Markup {
    html! {
        details.proof {
            summary { "Reproduce these runs" }
            p { "The diagrams are generated from simulations that netsplit ran and checked. Each run is listed with its verdict and its replay file:" }
            ul {
                @for run in runs {
                    li { (run.take.label) ": " (run.capsule.verdict.label()) ", " code { (file(run)) } }
                }
            }
            p { "To replay the first run and print each message:" }
            pre.command { code { "netsplit explain " (file(&runs[0])) } }
            p { "To regenerate all lessons:" }
            pre.command { code { "netsplit matrix --lessons" } }
        }
    }
}

fn file(run: &Done) -> String {
    format!("results/{}/{}/{}.json", super::FOLDER, super::RUNS, run.take.name)
}

/// What the player needs of the runs; no `<` of it can end the element that it is in.
fn data(lesson: &Lesson, runs: &[Done]) -> String {
    let runs: Vec<Value> = runs.iter().map(of_run).collect();
    json!({ "values": lesson.values, "runs": runs }).to_string().replace('<', "\\u003c")
}

fn of_run(run: &Done) -> Value {
    let Pace { points, events } = Pace::of(run);
    let told = run.playback.events.iter().zip(&run.notes).zip(events);
    let told: Vec<Value> = told.map(|((event, note), place)| json!([place, event.says, note])).collect();
    json!({
        "begins": run.take.begins,
        "hosts": run.playback.hosts,
        "messages": run.playback.messages,
        "events": told,
        "questions": run.questions,
        "pace": points,
    })
}

/// Where the slider is at which time: long waits are short, and every event has a place of its own.
struct Pace {
    /// Milliseconds of the run, and the place.
    points: Vec<(u64, u64)>,
    /// The place of each event.
    events: Vec<u64>,
}

impl Pace {
    fn of(run: &Done) -> Pace {
        let playback = &run.playback;
        let messages = playback.messages.iter().flat_map(|message| [message.sent, message.ends]);
        let times: BTreeSet<u64> =
            messages.chain(playback.events.iter().map(|event| event.at)).chain([playback.from, playback.to]).collect();
        let mut slider = Pace { points: vec![(playback.from, 0)], events: Vec::new() };
        for time in times.into_iter().filter(|time| (playback.from..=playback.to).contains(time)) {
            let (last, place) = slider.points[slider.points.len() - 1];
            let mut place = place + (time - last).min(LONGEST_WAIT);
            slider.points.push((time, place));
            for _ in playback.events.iter().filter(|event| event.at == time) {
                if slider.events.last() == Some(&place) {
                    place += BETWEEN_EVENTS;
                    slider.points.push((time, place));
                }
                slider.events.push(place);
            }
        }
        slider
    }
}
