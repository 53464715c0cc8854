//! Renders a lesson as a self-contained HTML page.
//!
//! Without JavaScript, the page shows text and static diagrams. With JavaScript, the reader can play the run and move
//! through it with a slider.

use std::collections::BTreeSet;

use maud::{Html, html};
use serde_json::{Value, json};

use super::diagram;
use super::lesson::Lesson;
use super::lesson_run::{LessonRun, QuizQuestion};
use crate::report::formatting;
use crate::report::layout::Page;

/// The JavaScript source of the player that animates a lesson.
pub const SCRIPT: &str = concat!(include_str!("stage.js"), include_str!("player.js"));

const STYLE: &str = include_str!("lesson.css");

/// The maximum idle time that is played at full length, in milliseconds. Longer gaps are shortened to this length.
const MAX_IDLE_MS: u64 = 70;

/// The distance on the slider between events that have the same timestamp.
const SIMULTANEOUS_EVENT_SPACING: u64 = 5;

/// Renders the HTML page of the lesson at index `lesson_index` in `lessons`.
pub(crate) fn render_html(lessons: &[Lesson], lesson_index: usize, runs: &[LessonRun]) -> String {
    let lesson = &lessons[lesson_index];
    let title = format!("{}: a netsplit lesson", lesson.title);
    let page = Page { title: &title, style: STYLE, scripts: &[SCRIPT], allows_forms: false };
    let header = html! {
        p.run { a href="../index.html" { "Six lessons" } " · " (lesson_index + 1) " of " (lessons.len()) }
        h1 { (lesson.title) }
        p.teaser { (lesson.teaser) }
    };
    let main = html! {
        section.before { @for text in lesson.introduction { p { (render_with_definitions(text)) } } }
        (render_player(lesson, runs))
        section.told {
            h2 { "What happens" }
            (render_transcript(lesson, &runs[0]))
            h2 { "Change one thing" }
            p { "Each run below repeats the scenario with one change." }
            @for run in &runs[1..] { h3 { (run.scenario.label) } (render_transcript(lesson, run)) }
        }
        @if let Some(figure) = &runs[0].account {
            details {
                summary { "Show the cause in one picture" }
                (figure)
            }
        }
        section.idea { h2 { "Key points" } @for text in lesson.key_points { p { (render_with_definitions(text)) } } }
        (render_reproduction_steps(runs))
        nav.onward aria-label="Lessons" {
            @if let Some(next_lesson) = lessons.get(lesson_index + 1) {
                a href=(format!("{}.html", next_lesson.name)) { "Next: " (next_lesson.title) }
            } @else { a href="../index.html#exercises" { "Next: Exercises" } }
        }
        script #runs type="application/json" { (Html::from_already_escaped(player_json(lesson, runs))) }
    };
    page.render(Some("lesson"), &header, &main)
}

/// Renders a paragraph, marking each term in `*asterisks*` as a definition.
fn render_with_definitions(text: &str) -> Html {
    html! {
        @for (index, part) in text.split('*').enumerate() {
            @if index % 2 == 1 { dfn { (part) } } @else { (part) }
        }
    }
}

/// Renders the player, which stays empty and hidden until the script fills it in.
fn render_player(lesson: &Lesson, runs: &[LessonRun]) -> Html {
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
                @for (run_index, run) in runs.iter().enumerate() {
                    button type="button" data-take=(run_index) aria-pressed=(if run_index == 0 { "true" } else { "false" }) {
                        span { (run.scenario.label) } small { (last_event_text(run)) }
                    }
                }
            }
        }
        @for run in runs { template.stage-of { (diagram::render_at(lesson, &run.playback, run.playback.start_ms, true)) } }
    }
}

/// Returns the sentence of the run's last event, which is the final response to a client.
fn last_event_text(run: &LessonRun) -> &str {
    run.playback.events.last().map_or("", |event| event.says.as_str())
}

/// Renders a run as a list of steps, with a diagram at each quiz question and at the last event.
fn render_transcript(lesson: &Lesson, run: &LessonRun) -> Html {
    let last_event_index = run.playback.events.len().saturating_sub(1);
    let events_with_diagram: BTreeSet<usize> =
        run.questions.iter().map(|quiz_question| quiz_question.event).chain([last_event_index]).collect();
    html! {
        ol.steps {
            @for (event_index, event) in run.playback.events.iter().enumerate() {
                li {
                    (event.says) @if let Some(note) = run.notes[event_index] { " " span.note { (note) } }
                    @if events_with_diagram.contains(&event_index) {
                        figure { (diagram::render_at(lesson, &run.playback, event.at, false)) figcaption { (format_time(event.at)) } }
                    }
                    @for quiz_question in run.questions.iter().filter(|quiz_question| quiz_question.event == event_index) { (render_question(quiz_question)) }
                }
            }
        }
    }
}

fn render_question(quiz_question: &QuizQuestion) -> Html {
    let correct_choice = quiz_question.choices.iter().find(|choice| choice.is_right);
    html! {
        p.question { (quiz_question.asks) }
        details { summary { "Show the answer" } p { (correct_choice.map_or("", |choice| &choice.explanation)) " " (quiz_question.then) } }
    }
}

fn format_time(ms: u64) -> String {
    formatting::format_timestamp(std::time::Duration::from_millis(ms))
}

/// Renders the section that lists each run's verdict and explains how to reproduce the runs.
fn render_reproduction_steps(runs: &[LessonRun]) -> Html {
    html! {
        details.proof {
            summary { "Reproduce these runs" }
            p { "The diagrams are generated from simulations that netsplit ran and checked. Each run is listed with its verdict and its replay file:" }
            ul {
                @for run in runs {
                    li { (run.scenario.label) ": " (run.capsule.verdict.label()) ", " code { (capsule_path(run)) } }
                }
            }
            p { "To replay the first run and print each message:" }
            pre.command tabindex="0" { code { "netsplit explain " (capsule_path(&runs[0])) } }
            p { "To change the first run yourself, in a browser:" }
            pre.command tabindex="0" { code { "netsplit playground " (capsule_path(&runs[0])) } }
            p { "To regenerate all lessons:" }
            pre.command tabindex="0" { code { "netsplit matrix --lessons" } }
        }
    }
}

fn capsule_path(run: &LessonRun) -> String {
    format!("results/{}/{}/{}.json", super::LESSONS_DIR, super::RUNS_DIR, run.scenario.name)
}

/// Serializes the runs as JSON for the player. Every `<` is escaped so that the JSON cannot close the enclosing
/// `script` element.
fn player_json(lesson: &Lesson, runs: &[LessonRun]) -> String {
    let runs: Vec<Value> = runs.iter().map(run_to_json).collect();
    json!({ "values": lesson.values, "runs": runs }).to_string().replace('<', "\\u003c")
}

fn run_to_json(run: &LessonRun) -> Value {
    let SliderScale { points, event_positions } = SliderScale::from_run(run);
    let annotated_events = run.playback.events.iter().zip(&run.notes).zip(event_positions);
    let annotated_events: Vec<Value> =
        annotated_events.map(|((event, note), slider_position)| json!([slider_position, event.says, note])).collect();
    json!({
        "begins": run.scenario.opening_text,
        "hosts": run.playback.hosts,
        "messages": run.playback.messages,
        "events": annotated_events,
        "questions": run.questions,
        "pace": points,
    })
}

/// Maps simulated time to slider positions. Long idle periods are shortened, and every event gets a distinct position.
struct SliderScale {
    /// Pairs of a time in milliseconds since the start of the run and the corresponding slider position.
    points: Vec<(u64, u64)>,
    /// The slider position of each event.
    event_positions: Vec<u64>,
}

impl SliderScale {
    fn from_run(run: &LessonRun) -> SliderScale {
        let playback = &run.playback;
        let message_times = playback.messages.iter().flat_map(|message| [message.sent, message.ends]);
        let times: BTreeSet<u64> = message_times
            .chain(playback.events.iter().map(|event| event.at))
            .chain([playback.start_ms, playback.end_ms])
            .collect();
        let mut slider = SliderScale { points: vec![(playback.start_ms, 0)], event_positions: Vec::new() };
        for time in times.into_iter().filter(|time| (playback.start_ms..=playback.end_ms).contains(time)) {
            let (previous_time, position) = slider.points[slider.points.len() - 1];
            let mut position = position + (time - previous_time).min(MAX_IDLE_MS);
            slider.points.push((time, position));
            for _ in playback.events.iter().filter(|event| event.at == time) {
                if slider.event_positions.last() == Some(&position) {
                    position += SIMULTANEOUS_EVENT_SPACING;
                    slider.points.push((time, position));
                }
                slider.event_positions.push(position);
            }
        }
        slider
    }
}
