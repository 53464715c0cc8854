//! Renders a recording as a chronological transcript, and finds the first line in which two transcripts differ.

use std::fmt::Write;
use std::time::Duration;

use netsplit_runtime::net::message_log::MessageEvent;

use super::{Recording, digest};

/// The number of identical lines that are shown before a difference.
const CONTEXT_LINES: usize = 3;

/// Renders a recording with one line per history event or network message.
pub fn render_transcript(recording: &Recording) -> String {
    let history_text = digest::canonical_history(recording);
    let history_text = String::from_utf8_lossy(&history_text);
    let mut events = recording.history.events().zip(history_text.lines()).peekable();
    let mut text = String::new();
    for message in &recording.record.messages {
        while let Some((event, line)) = events.next_if(|(event, _)| event.time <= message.time()) {
            push_line(&mut text, event.time, line);
        }
        let host_name = |index: u16| recording.record.hosts[usize::from(index)].as_ref();
        let (from, to, port, size) = (host_name(message.from), host_name(message.to), message.port, message.size_bytes);
        let line = match message.what {
            MessageEvent::Connect => format!("{from} connects to {to}"),
            MessageEvent::Send => format!("{from} sends {size} bytes to {to} (port {port})"),
            MessageEvent::Lose => format!("{size} bytes from {from} to {to} are lost (port {port})"),
            MessageEvent::Deliver => format!("{to} receives {size} bytes from {from} (port {port})"),
        };
        push_line(&mut text, message.time(), &line);
    }
    events.for_each(|(event, line)| push_line(&mut text, event.time, line));

    let mut push_last_line = |line: &str| push_line(&mut text, recording.simulated, line);
    for stuck_node in &recording.stuck {
        push_last_line(&format!("{} failed to recover: {}", stuck_node.node, stuck_node.reason));
    }
    if let Some(panicked) = &recording.panicked {
        push_last_line(&format!("panic: {:?} at {}", panicked.message, panicked.location));
    }
    push_last_line("the run ends");
    text
}

fn push_line(text: &mut String, time: Duration, line: &str) {
    writeln!(text, "{:>4}.{:06} s  {line}", time.as_secs(), time.subsec_micros())
        .expect("writing to memory does not fail");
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
        let left: Vec<&str> = left.lines().collect();
        let right: Vec<&str> = right.lines().collect();
        let line = (0..left.len().max(right.len())).find(|&line| left.get(line) != right.get(line))?;
        Some(Difference {
            line,
            before: left[line.saturating_sub(CONTEXT_LINES)..line].iter().map(ToString::to_string).collect(),
            one: left.get(line).map(ToString::to_string),
            other: right.get(line).map(ToString::to_string),
        })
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
