//! Explains the runs of real programs in a report. They report no state, so only their requests, faults and logs are known.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`cause`] | The steps that led to a wrong result or a crash |
//! | [`turn`] | The last good read and the first bad read |
//! | [`checks`] | An application's rules, and the steps that broke one |
//! | [`rules`] | The tables of an application's rules, actions and requests |
//! | [`log_format`], [`log_relevance`] | Format and rank log lines. |

mod cause;
mod checks;
mod load;
mod log_format;
mod log_relevance;
mod rules;
#[cfg(test)]
mod tests;
mod turn;

use std::time::Duration;

use netsplit_checker::Evidence;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::log::Log;
use netsplit_core::report::context::ReportContext;
use netsplit_core::report::formatting::capitalize;
use netsplit_core::report::rendering::document::Section;
use netsplit_core::report::sentences::step::Step;
use netsplit_core::report::{BrokenRule, LogEntry, MessageDecoder, Narrator};

use self::checks::FailedCheck;
use crate::config_types::ProgramCluster;
use crate::diagnosis::protocol_decoders::ConnectionDecoders;
use crate::diagnosis::recovery::{RecoveryAnalysis, describe_recovery_time};
use crate::diagnosis::violation_time::ViolationTime;
use crate::diagnosis::{exits, guesses};

/// A timestamp and a sentence. Facts are sorted by timestamp.
type Fact = (Duration, String);

impl ProgramCluster {
    /// Returns whether the nodes run different services.
    fn has_several_services(&self) -> bool {
        self.file.is_some() && self.services().len() > 1
    }
}

impl Narrator for ProgramCluster {
    fn describe_load(&self, case: &Case) -> Vec<String> {
        load::describe_load(case)
    }

    fn describe_timeouts(&self) -> Option<String> {
        load::describe_timeouts(self)
    }

    /// The default name of an application is that of one service, which may not be at fault.
    fn subject(&self, system: &'static str) -> &'static str {
        if self.name.is_none() && self.has_several_services() { "the application" } else { system }
    }

    fn title(&self, context: &ReportContext<'_>, evidence: &Evidence) -> Option<String> {
        if let Some(check) = FailedCheck::from_evidence(context, evidence) {
            return Some(check.title());
        }

        let analysis =
            RecoveryAnalysis::new(context.case, context.recording, &context.operations, &context.results.verdicts)?;
        let finding = analysis.findings().into_iter().find(|finding| finding.anomaly() == evidence.anomaly)?;
        Some(finding.title(self.failed_node(context, evidence).as_deref().unwrap_or(context.subject())))
    }

    fn failed_node(&self, context: &ReportContext<'_>, evidence: &Evidence) -> Option<String> {
        let failure = exits::find_failure(context.case, context.recording, &evidence.anomaly)?;
        self.has_several_services().then_some(failure.node)
    }

    fn broken_rule<'a>(&self, context: &'a ReportContext<'_>, evidence: &Evidence) -> Option<Box<dyn BrokenRule + 'a>> {
        Some(Box::new(FailedCheck::from_evidence(context, evidence)?))
    }

    fn cause_steps(&self, context: &ReportContext<'_>) -> Vec<Step> {
        cause::steps(context)
    }

    fn summary_lines(&self, context: &ReportContext<'_>) -> Vec<(&'static str, String)> {
        let recovery_time =
            describe_recovery_time(context.case, context.recording, &context.operations, context.results);
        let mut lines = Vec::from_iter(recovery_time.map(|text| ("Recovery", format!("{}.", capitalize(&text)))));
        lines.extend(guesses::describe_all(context.recording).into_iter().map(|guess| ("Guess", format!("{guess}."))));
        lines
    }

    fn sections(&self, context: &ReportContext<'_>) -> Vec<Section> {
        rules::rules_section(context).into_iter().chain(rules::actions_section(context)).collect()
    }

    fn inspection_flags(&self, context: &ReportContext<'_>) -> Option<String> {
        ViolationTime::replay_flags(context.case, context.recording, context.results)
    }

    fn log_entries<'l>(&self, case: &Case, log: &'l Log, is_included: &dyn Fn(Duration) -> bool) -> Vec<LogEntry<'l>> {
        log_relevance::ranked_lines(case, log, is_included)
    }

    fn message_decoder(&self) -> Option<Box<dyn MessageDecoder>> {
        Some(Box::new(ConnectionDecoders::default()))
    }

    fn limitations(&self) -> [&'static str; 2] {
        [
            "The checks cover the responses to clients, program crashes, and the numbers under `[monotonic]` in the \
     config file.",
            "In simulated time, code takes no time to run and only one thread runs at once. Only the interleave nemesis \
     looks for races between threads. Memory-ordering bugs cannot be found.",
        ]
    }
}
