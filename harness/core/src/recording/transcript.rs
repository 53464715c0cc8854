//! Renders a recording as a chronological transcript, and finds the first line in which two transcripts differ.

use std::fmt::Write;

use netsplit_runtime::net::message_log::MessageEvent;

use super::{Recording, digest};
#[doc(hidden)]
pub use crate::compat::in_recording_transcript::*;

/// The number of identical lines that are shown before a difference.
const CONTEXT_LINES: usize = 3;

/// Renders a recording with one line per history event or network message.
pub fn render_transcript(recording: &Recording) -> String {
    let history_text = digest::canonical_history(recording);
    let history_text = String::from_utf8_lossy(&history_text);
    let mut events = recording.history.events.iter().zip(history_text.lines()).peekable();
    let mut text = String::new();
    for message in &recording.record.messages {
        while let Some((event, line)) =
            events.next_if(|(event, _)| event.time.as_nanos() <= u128::from(message.time_ns))
        {
            push_line(&mut text, event.time.as_nanos(), line);
        }
        let host_name = |index: u16| recording.record.hosts[usize::from(index)].as_ref();
        let (from, to, port, size) = (host_name(message.from), host_name(message.to), message.port, message.size_bytes);
        let line = match message.what {
            MessageEvent::Connect => format!("{from} connects to {to}"),
            MessageEvent::Send => format!("{from} sends {size} bytes to {to} (port {port})"),
            MessageEvent::Lose => format!("{size} bytes from {from} to {to} are lost (port {port})"),
            MessageEvent::Deliver => format!("{to} receives {size} bytes from {from} (port {port})"),
        };
        push_line(&mut text, u128::from(message.time_ns), &line);
    }
    events.for_each(|(event, line)| push_line(&mut text, event.time.as_nanos(), line));
    for stuck_node in &recording.stuck {
        push_line(
            &mut text,
            recording.simulated.as_nanos(),
            &format!("{} failed to recover: {}", stuck_node.node, stuck_node.reason),
        );
    }
    if let Some(panicked) = &recording.panicked {
        push_line(
            &mut text,
            recording.simulated.as_nanos(),
            &format!("panic: {:?} at {}", panicked.message, panicked.location),
        );
    }
    push_line(&mut text, recording.simulated.as_nanos(), "the run ends");
    text
}

fn push_line(text: &mut String, time_ns: u128, line: &str) {
    let (seconds, micros) = (time_ns / 1_000_000_000, time_ns / 1000 % 1_000_000);
    writeln!(text, "{seconds:>4}.{micros:06} s  {line}").expect("writing to memory does not fail");
}

/// The first line in which two texts differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The line number, starting at 0.
    pub line: usize,
    /// The identical lines that precede the difference.
    pub before: Vec<String>,
    /// The line in the first text, or `None` if that text has ended.
    pub one: Option<String>,
    /// The line in the second text, or `None` if that text has ended.
    pub other: Option<String>,
}

impl Difference {
    /// Returns the first difference between two texts, or `None` if they are equal.
    pub fn find_first(left: &str, right: &str) -> Option<Difference> {
        let take_lines = |text: &str, from: usize, count: usize| -> Vec<String> {
            text.lines().skip(from).take(count).map(str::to_owned).collect()
        };
        let (mut left_lines, mut right_lines) = (left.lines(), right.lines());
        let mut line_index = 0_usize;
        loop {
            match (left_lines.next(), right_lines.next()) {
                (None, None) => return None,
                (left_line, right_line) if left_line == right_line => line_index += 1,
                (left_line, right_line) => {
                    let from = line_index.saturating_sub(CONTEXT_LINES);
                    let context_lines = take_lines(left, from, line_index - from);
                    return Some(Difference {
                        line: line_index,
                        before: context_lines,
                        one: left_line.map(str::to_owned),
                        other: right_line.map(str::to_owned),
                    });
                }
            }
        }
    }

    /// Formats the preceding lines, followed by the two differing lines with the given labels.
    pub fn describe(&self, left_label: &str, right_label: &str) -> String {
        let width = left_label.len().max(right_label.len());
        let mut text = String::new();
        for line in &self.before {
            write!(text, "\n  {:width$}  {line}", "").expect("writing to memory does not fail");
        }
        for (label, line) in [(left_label, &self.one), (right_label, &self.other)] {
            let line = line.as_deref().unwrap_or("(end of transcript)");
            write!(text, "\n  {label:width$}  {line}").expect("writing to memory does not fail");
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_the_first_difference_with_context() {
        assert_eq!(Difference::find_first("a\nb\n", "a\nb\n"), None);
        let difference = Difference::find_first("a\nb\nc\nd\ne\n", "a\nb\nc\nd\nx\n").expect("they differ");
        assert_eq!((difference.line, difference.before.as_slice()), (4, ["b", "c", "d"].map(String::from).as_slice()));
        assert!(difference.describe("here", "there").ends_with("\n  here   e\n  there  x"));
        let length_difference = Difference::find_first("a\n", "a\nb\n").expect("they differ");
        assert_eq!((length_difference.one, length_difference.other), (None, Some("b".into())));
    }
}
