//! Draws log lines as marks on each node's line in the space-time diagram.
//!
//! The text appears below a mark only if there is room. The event table shows the text in either case.

use std::time::Duration;

use maud::{Markup, html};

use super::axis::{Axis, LabelLayout, PLOT_LEFT, PLOT_RIGHT, text_width};
use crate::facts::context::ReportContext;
use crate::sentences::formatting;
use crate::sentences::programs::log_relevance::{self, RankedLine, Relevance};

/// The maximum number of marks. Without a limit, the marks of a verbose node would hide its messages.
const MAX_MARKS: usize = 80;
const MAX_LABEL_CHARS: usize = 44;

/// A log line to be marked in the diagram.
pub(crate) struct LogMark<'s> {
    host: &'s str,
    time: Duration,
    text: String,
}

/// Returns the marks for the most relevant log lines that fall on `axis`.
pub(crate) fn select_marks<'s>(context: &ReportContext<'s>, axis: &Axis) -> Vec<LogMark<'s>> {
    let mut entries = log_relevance::ranked_lines(context.case, &context.recording.log, |at| axis.overlaps(at, at));
    entries.retain(|entry| entry.relevance != Relevance::Routine);
    // Labels are also placed in this order, so the most relevant lines get a label first.
    entries.sort_by_key(|entry| entry.relevance);
    let to_mark = |RankedLine { line, text, .. }| LogMark {
        host: line.host,
        time: line.time,
        text: formatting::strip_url_hosts(&text),
    };
    entries.into_iter().take(MAX_MARKS).map(to_mark).collect()
}

/// Renders the marks of `host` on its line at height `y`.
pub(crate) fn render_marks(marks: &[LogMark<'_>], axis: &Axis, host: &str, y: u64) -> Markup {
    let mut label_layout = LabelLayout::default();
    html! {
        @for mark in marks.iter().filter(|mark| mark.host == host) {
            @let x = axis.x(mark.time);
            @let label = formatting::truncate_to(&mark.text, MAX_LABEL_CHARS);
            @let label_x = x.min(PLOT_RIGHT.saturating_sub(text_width(&label))).max(PLOT_LEFT);
            g.logged {
                title { (formatting::format_timestamp(mark.time)) " " (host) ": " (formatting::truncate(&mark.text)) }
                path d=(format!("M{x} {}l4 5l-4 5l-4 -5z", y - 5)) {}
                @if label_layout.place(label_x, label_x + text_width(&label)) == 0 {
                    text x=(label_x) y=(y + 17) { (label) }
                }
            }
        }
    }
}
