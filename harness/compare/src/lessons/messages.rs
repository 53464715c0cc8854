//! The messages of a lesson: which of a run are shown, and what they say.

use serde::Serialize;

use super::clients;
use super::lesson::Lesson;
use super::playback::{called, ms};
use crate::plan::CLIENTS;
use crate::report::flights::{self, Fate, Flight, host};
use crate::report::story::Story;

/// How often a link was followed is counted in all of these systems, and part of no lesson.
const COUNTS: [&str; 2] = ["INCR redirects:", "redirects after"];

/// A message under way.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Message {
    pub(super) from: String,
    pub(super) to: String,
    pub(super) sent: u64,
    /// When it arrived, or would have.
    pub(super) ends: u64,
    /// How long its way is; what a cut held waits in the middle.
    pub(super) takes: u64,
    /// Whether a fault took it.
    pub(super) lost: bool,
    /// What it carries: a value by its place, or a word.
    pub(super) value: Option<usize>,
    pub(super) word: String,
}

impl Message {
    pub(super) fn of(lesson: &Lesson, story: &Story<'_>, flight: &Flight<'_>) -> Message {
        let [from, to] = [flight.from, flight.to].map(|end| host(story, end));
        let is_client = [from, to].contains(&CLIENTS);
        let asked = clients::asked_with(story, flight).filter(|_| is_client);
        let client = asked.map_or(lesson.clients[0], |operation| clients::name(lesson, story, operation.process()));
        let name = |host| if host == CLIENTS { client.to_owned() } else { called(host) };
        let (value, word) = match asked {
            Some(operation) => clients::says(lesson, operation, from == CLIENTS),
            None => said_between_nodes(lesson, &flight.text()),
        };
        let takes = flights::latency(story, flight.from, flight.to);
        Message {
            from: name(from),
            to: name(to),
            sent: ms(flight.sent),
            ends: ms(flight.arrived().unwrap_or(flight.sent + takes)),
            takes: ms(takes),
            lost: matches!(flight.fate, Fate::Lost),
            value,
            word,
        }
    }
}

/// The messages about what the lesson is about, with the answers to them, and what clients ask and are told.
pub(super) fn shown<'a>(lesson: &Lesson, story: &Story<'a>, from: u64, to: u64) -> Vec<Flight<'a>> {
    let mut all = flights::of(story, |_, _| true);
    all.retain(|flight| !flight.is_opening());
    let is_about: Vec<bool> = all.iter().map(|flight| is_about(lesson, story, flight)).collect();
    let answers = |asked: &Flight<'_>| {
        let arrived = asked.arrived().filter(|_| !asked.text().starts_with('→'))?;
        all.iter().position(|flight| {
            let is_back = flight.from == asked.to && flight.to == asked.from;
            is_back && flight.connection.0 == asked.connection.0 && flight.sent >= arrived
        })
    };
    let answers: Vec<usize> =
        all.iter().zip(&is_about).filter(|(_, is)| **is).filter_map(|(flight, _)| answers(flight)).collect();
    // what nodes say once the last answer has left is no part of it
    let is_to_client = |flight: &Flight<'_>| host(story, flight.to) == CLIENTS;
    let answers_sent = all.iter().filter(|flight| is_to_client(flight) && ms(flight.sent) <= to);
    let last = answers_sent.map(|flight| flight.sent).max().unwrap_or_default();
    let is_seen = |at: usize| {
        let flight = &all[at];
        let is_in_time = flight.sent < last || (flight.sent == last && is_to_client(flight));
        (is_about[at] || answers.contains(&at)) && is_in_time && ms(flight.arrived().unwrap_or(flight.sent)) >= from
    };
    (0..all.len()).filter(|at| is_seen(*at)).map(|at| all[at].clone()).collect()
}

fn is_about(lesson: &Lesson, story: &Story<'_>, flight: &Flight<'_>) -> bool {
    let is_client = [flight.from, flight.to].iter().any(|end| host(story, *end) == CLIENTS);
    let text = flight.text();
    if COUNTS.iter().any(|part| text.contains(part)) || lesson.word_for(&text) == Some("") {
        return false;
    }
    is_client || lesson.names().any(|name| text.contains(name)) || lesson.word_for(&text).is_some()
}

fn said_between_nodes(lesson: &Lesson, text: &str) -> (Option<usize>, String) {
    let value = lesson.value_in(text);
    match lesson.word_for(text) {
        Some(word) => (None, word.to_owned()),
        None if value.is_some() => (value, String::new()),
        None => (None, if text.starts_with('→') { "ok" } else { "?" }.to_owned()),
    }
}
