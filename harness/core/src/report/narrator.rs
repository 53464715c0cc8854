//! The sentences and sections that a deployment adds to a report.

use std::borrow::Cow;
use std::time::Duration;

use netsplit_checker::Evidence;
use netsplit_runtime::net::message_log::Message;

use super::facts::context::ReportContext;
use super::rendering::document::Section;
use super::sentences::step::Step;
use crate::plan::case::Case;
use crate::recording::log::{Log, LogLine};

/// The flags of `netsplit replay` that save the log and the nodes' files at the violation.
pub const SAVE_FLAGS: &str = "--until violation --out netsplit-debug";

/// The part of a deployment that explains what only it knows about a run.
pub trait Narrator {
    /// Returns the name of the whole system in a sentence.
    fn subject(&self, system: &'static str) -> &'static str {
        system
    }

    /// Returns the lines that describe the load of a run, if the default mix does not choose it.
    fn describe_load(&self, _case: &Case) -> Vec<String> {
        Vec::new()
    }

    /// Returns a line with the timeouts on which the lengths of the faults depend.
    fn describe_timeouts(&self) -> Option<String> {
        None
    }

    /// Returns the title of a report about `evidence`, if the deployment has found that violation itself.
    fn title(&self, _context: &ReportContext<'_>, _evidence: &Evidence) -> Option<String> {
        None
    }

    /// Returns the node to name in the title of `evidence`, in place of the whole system.
    fn failed_node(&self, _context: &ReportContext<'_>, _evidence: &Evidence) -> Option<String> {
        None
    }

    /// Returns the rule or the assertion whose violation `evidence` reports.
    fn broken_rule<'a>(
        &self,
        _context: &'a ReportContext<'_>,
        _evidence: &Evidence,
    ) -> Option<Box<dyn BrokenRule + 'a>> {
        None
    }

    /// Returns the steps of the cause, for a run whose nodes reported no state.
    fn cause_steps(&self, _context: &ReportContext<'_>) -> Vec<Step> {
        Vec::new()
    }

    /// Returns the last lines of the summary, each after its label.
    fn summary_lines(&self, _context: &ReportContext<'_>) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// Returns the sections about the deployment's own rules and actions.
    fn sections(&self, _context: &ReportContext<'_>) -> Vec<Section> {
        Vec::new()
    }

    /// Returns the flags of `netsplit replay` that stop a failed run at its first finding.
    fn inspection_flags(&self, _context: &ReportContext<'_>) -> Option<String> {
        Some(SAVE_FLAGS.to_owned())
    }

    /// Returns the lines of `log` whose time `is_included`.
    fn log_entries<'l>(&self, _case: &Case, log: &'l Log, is_included: &dyn Fn(Duration) -> bool) -> Vec<LogEntry<'l>> {
        let lines = log.host_lines().filter(|line| is_included(line.time));
        lines.map(|line| LogEntry { text: line.text.into(), line, relevance: Relevance::Other }).collect()
    }

    /// Returns a decoder for the protocols that cannot be read one packet at a time.
    fn message_decoder(&self) -> Option<Box<dyn MessageDecoder>> {
        None
    }

    /// Returns two sentences: what the checks cover, and how execution is simulated.
    fn limitations(&self) -> [&'static str; 2] {
        [
            "The checks cover the responses to clients and the state that nodes report: leaders, votes, committed \
             entries and restart counts.",
            "Time is simulated, and code takes no time to run. Slow processors and races between the threads of a node \
             are not simulated.",
        ]
    }
}

/// A violated rule or assertion of an application.
pub trait BrokenRule {
    /// Returns the `Expected` line.
    fn expected_line(&self) -> String;

    /// Returns the `Observed` line, without the final period.
    fn observed_line(&self) -> String;

    /// Returns the steps of the `Cause` line.
    fn cause_steps(&self) -> Vec<Step>;

    /// Returns the first and the last messages between services that carry the offending row.
    fn trail(&self) -> Vec<Hop<'_>>;

    /// Returns the section that lists the requests which mention the offending row, if there are any.
    fn requests_section(&self) -> Option<Section>;
}

/// A message between two services that carries the offending row of a [`BrokenRule`].
pub struct Hop<'a> {
    /// The time at which the message was sent.
    pub sent_at: Duration,
    /// The sender.
    pub from: &'a str,
    /// The receiver.
    pub to: &'a str,
    /// The label of its arrow in the diagram.
    pub label: String,
}

/// Decodes the connections of a run. It must receive all packets in send order.
pub trait MessageDecoder {
    /// Returns the text of each message that ends in this packet.
    fn read(&mut self, packet: &Message, bytes: &[u8]) -> Vec<String>;

    /// Stops decoding the connection that `packet` belongs to.
    fn stop_decoding(&mut self, packet: &Message);
}

/// A log line in the table of events.
pub struct LogEntry<'l> {
    /// The line as it was logged.
    pub line: LogLine<'l>,
    /// The text to show.
    pub text: Cow<'l, str>,
    /// Decides which lines a long table keeps.
    pub relevance: Relevance,
}

/// The relevance of a log line, from highest to lowest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Relevance {
    /// The line is about leadership.
    Leadership,
    /// The line reports an error or a warning.
    Problem,
    /// Any other line. All lines of Rust nodes have this rank, because these nodes log only relevant events.
    Other,
    /// The same line was logged before the workload started. Examples are banners and settings.
    Routine,
}
