//! The parts of a report that describe an application's checks: the title and the summary lines.
//!
//! | Module | Purpose |
//! |---|---|
//! | `cause` | Builds the `Cause` line from recorded facts. |
//! | `disagreement` | Traces the values on which two queries disagree. |
//! | `statements` | Finds the requests between services that mention the offending row. |

pub(crate) mod cause;
mod disagreement;
pub(crate) mod statements;

use netsplit_checker::Evidence;
use netsplit_core::report::facts::context::ReportContext;
use netsplit_core::report::rendering::document::Section;
use netsplit_core::report::sentences::formatting;
use netsplit_core::report::sentences::step::Step;
use netsplit_core::report::{BrokenRule, Hop};

use crate::config_types::application::checks::{Check, Condition};
use crate::config_types::{ProgramCluster, ProgramConfig};
use crate::diagnosis::checks::describe::{self, code};
use crate::diagnosis::checks::find_violation;
use crate::diagnosis::records::checks::{CheckKind, CheckRecord, CheckViolation, Mismatch};

/// The maximum number of messages that the diagram labels, and the maximum length of the request in a label.
const MAX_HOPS: usize = 6;
const MAX_LABEL_CHARS: usize = 24;

/// A failed check, together with the evidence that reports it.
#[derive(Clone, Copy)]
pub(crate) struct FailedCheck<'a, 'r> {
    pub(crate) context: &'a ReportContext<'r>,
    record: &'a CheckRecord,
    violation: &'a CheckViolation,
    pub(crate) evidence: &'a Evidence,
}

impl<'a, 'r> FailedCheck<'a, 'r> {
    /// Returns the failed check that `evidence` reports, or `None` if it reports another kind of finding.
    pub(crate) fn from_evidence(context: &'a ReportContext<'r>, evidence: &Evidence) -> Option<FailedCheck<'a, 'r>> {
        let (checker, evidence) = context.results.evidence().find(|(_, candidate)| *candidate == evidence)?;
        let (record, violation) = find_violation(context.recording, checker, evidence)?;
        Some(FailedCheck { context, record, violation, evidence })
    }

    /// Returns a title such as `Broken rule: shop violated "stock is never negative"`.
    pub(crate) fn title(self) -> String {
        let name = formatting::truncate(&self.record.name);
        let asserting_node = self.violation.observation.node.as_deref().filter(|_| {
            self.record.is_assertion
                && self.context.case.program_config().is_some_and(ProgramCluster::has_several_services)
        });
        let system = asserting_node.unwrap_or(self.context.subject());
        match self.record.kind {
            CheckKind::Unreachable => format!("Failed assertion: {system} reached \"{name}\""),
            _ if self.record.is_assertion => format!("Failed assertion: {system} violated \"{name}\""),
            CheckKind::Eventually if self.violation.last_held_at.is_none() => {
                format!("Broken rule: {system} did not satisfy \"{name}\" in time")
            }
            _ => format!("Broken rule: {system} violated \"{name}\""),
        }
    }

    fn mismatch(self) -> &'a Mismatch {
        &self.violation.observation.mismatch
    }
}

impl BrokenRule for FailedCheck<'_, '_> {
    fn expected_line(&self) -> String {
        let subject = formatting::capitalize(&describe::subject(self.record));
        let mut checks = self.context.case.application().checks();
        let is_this_check =
            |kind, name| !self.record.is_assertion && (kind, name) == (self.record.kind, &*self.record.name);
        let Some((kind, _, check)) = checks.find(|(kind, name, _)| is_this_check(*kind, *name)) else {
            return match self.record.kind {
                CheckKind::Unreachable => format!("{subject} is never reached."),
                _ if !self.record.is_assertion => "Every test command exits with status 0.".to_owned(),
                _ => format!("{subject} is true whenever a program reaches it."),
            };
        };
        let when = if kind == CheckKind::Eventually {
            let limit = describe::format_seconds(check.time_limit(self.context.case.largest_clock_step()));
            format!("within {limit} {}", describe::after_main_phase(has_faults(self.context)))
        } else {
            "throughout the run".to_owned()
        };
        format!("{subject} holds {when}: {}.", describe_condition(check))
    }

    fn observed_line(&self) -> String {
        describe::violation(self.context.recording.checks(), self.record, self.violation, has_faults(self.context))
    }

    fn trail(&self) -> Vec<Hop<'_>> {
        let mut hops: Vec<Hop<'_>> = Vec::new();
        for statement in statements::find_in_both_directions(*self, &[]) {
            let command: String =
                statement.text.split(' ').take(2).collect::<Vec<_>>().join(" ").chars().take(MAX_LABEL_CHARS).collect();
            let hop = match statement.returned_at {
                Some(sent_at) => {
                    Hop { sent_at, from: statement.to, to: statement.from, label: format!("reply to {command}") }
                }
                None => Hop { sent_at: statement.sent_at, from: statement.from, to: statement.to, label: command },
            };
            if statement.returned_at.is_none()
                || !hops.iter().any(|other| other.to == hop.to && other.label == hop.label)
            {
                hops.push(hop);
            }
        }
        hops.sort_by_key(|hop| hop.sent_at);
        if hops.len() > MAX_HOPS {
            hops.drain(MAX_HOPS / 2..hops.len() - MAX_HOPS / 2);
        }
        hops
    }

    fn cause_steps(&self) -> Vec<Step> {
        cause::steps(*self)
    }

    fn requests_section(&self) -> Option<Section> {
        super::rules::statements_section(*self)
    }
}

fn has_faults(context: &ReportContext<'_>) -> bool {
    !context.case.schedule.is_empty()
}

/// Describes the condition of a check as a clause.
fn describe_condition(check: &Check) -> String {
    let subject = match (&check.run, check.is_http()) {
        (Some(_), _) => "its command",
        (None, true) => "its request",
        (None, false) => "its query",
    };
    let predicate = match check.condition() {
        Condition::NoRows => "returns no rows".to_owned(),
        Condition::SomeRows => "returns at least one row".to_owned(),
        Condition::Equals(value) => {
            format!("returns {}", code(&value.as_str().map_or_else(|| value.to_string(), str::to_owned)))
        }
        Condition::InRange { min, max } => {
            let limits = [min.map(|min| format!("at least {min}")), max.map(|max| format!("at most {max}"))];
            format!("returns values that are {}", limits.into_iter().flatten().collect::<Vec<_>>().join(" and "))
        }
        Condition::Unique => "returns no value more than once".to_owned(),
        Condition::SameAs(_) if check.allow_missing => {
            "returns nothing, or the same result as a second query".to_owned()
        }
        Condition::SameAs(_) => "returns the same result as a second query".to_owned(),
        Condition::Contains(action) => {
            let deletions =
                if check.deleted_by.iter().flatten().next().is_some() { " or of a deleted object" } else { "" };
            format!(
                "returns the ID of every acknowledged {} operation, and no ID of a refused operation{deletions}",
                code(action)
            )
        }
        Condition::Succeeds if check.run.is_some() => format!("exits with status {}", check.status.unwrap_or(0)),
        Condition::Succeeds => {
            check.status.map_or_else(|| "returns a 2xx status".to_owned(), |status| format!("returns status {status}"))
        }
    };
    let scope = if check.for_each.is_some() { "for each key, " } else { "" };
    format!("{scope}{subject} {predicate}")
}

/// Returns the result of a rule, for its row in the table of rules.
pub(crate) fn describe_result(context: &ReportContext<'_>, record: &CheckRecord) -> String {
    if let Some(violation) = &record.violation {
        return format!("failed at {}", formatting::format_timestamp(violation.at));
    }
    match (record.kind, record.held_since) {
        _ if record.inconclusive.is_some() => "inconclusive".to_owned(),
        (CheckKind::Sometimes | CheckKind::Reachable, _) if record.last_held_at.is_some() => "observed".to_owned(),
        (CheckKind::Sometimes | CheckKind::Reachable, _) => "not observed in this run".to_owned(),
        (CheckKind::Eventually, Some(since)) => {
            let delay = describe::format_seconds(since.saturating_sub(context.recording.checks().faults_ended_at));
            format!("held {delay} {}", describe::after_main_phase(has_faults(context)))
        }
        (_, Some(_)) => "held at every evaluation".to_owned(),
        (_, None) if record.is_assertion => "not reached".to_owned(),
        (_, None) => "undecided when the run ended".to_owned(),
    }
}
