//! What nodes logged, as marks on their lines of the space-time diagram. A mark is always there; its text stands below it where there
//! is room, and in the table of events in any case.

use std::time::Duration;

use maud::{Markup, html};

use super::axis::{Axis, LEFT, Levels, RIGHT, text_width};
use super::log_relevance::{self, Ranked, Relevance};
use super::story::Story;
use super::words;

/// So many marks are drawn: a node that logs without end would hide its messages.
const MOST: usize = 80;
const LONGEST_LABEL: usize = 44;

/// A line of a log.
pub(super) struct Mark<'s> {
    host: &'s str,
    at: Duration,
    text: String,
}

/// Those on the axis.
pub(super) fn marks<'s>(story: &Story<'s>, axis: &Axis) -> Vec<Mark<'s>> {
    let mut seen = log_relevance::lines(story.case, &story.recording.log, |at| axis.shows(at, at));
    seen.retain(|one| one.relevance != Relevance::Routine);
    // Labels are placed in this order, too.
    seen.sort_by_key(|one| one.relevance);
    let mark = |Ranked { line, text, .. }| Mark { host: line.host, at: line.at, text: words::without_hosts(&text) };
    seen.into_iter().take(MOST).map(mark).collect()
}

/// Those of a host, on its line.
pub(super) fn drawn(marks: &[Mark<'_>], axis: &Axis, host: &str, y: u64) -> Markup {
    let mut levels = Levels::default();
    html! {
        @for mark in marks.iter().filter(|mark| mark.host == host) {
            @let x = axis.x(mark.at);
            @let label = words::clipped_to(&mark.text, LONGEST_LABEL);
            @let label_x = x.min(RIGHT.saturating_sub(text_width(&label))).max(LEFT);
            g.logged {
                title { (words::at(mark.at)) " " (host) ": " (words::clipped(&mark.text)) }
                path d=(format!("M{x} {}l4 5l-4 5l-4 -5z", y - 5)) {}
                @if levels.place(label_x, label_x + text_width(&label)) == 0 {
                    text x=(label_x) y=(y + 17) { (label) }
                }
            }
        }
    }
}
