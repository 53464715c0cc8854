//! The `Cause` line: the flaw of the design, and the recorded steps.

use netsplit_core::judge::assessment::AnomalyClass;
use netsplit_core::judge::claims::is_trade_off;

use super::programs::checks::FailedCheck;
use super::step::{self, Step};
use super::{child_trace, formatting, programs, protocol_trace};
use crate::facts::account::{Account, FactKind};
use crate::facts::attribution::Attribution;
use crate::facts::context::ReportContext;
use crate::facts::failure_modes;

const KNOWN_COST: &str = "This is a known cost of the design";

/// Why a violation happened.
#[derive(Default)]
pub(crate) struct Cause {
    /// The sentences about the design: its flaw, or its reason for allowing the anomaly.
    pub(crate) flaw: Option<String>,
    /// The recorded events, in chronological order.
    pub(crate) steps: Vec<Step>,
}

impl Cause {
    pub(crate) fn new(context: &ReportContext<'_>, account: Option<&Account<'_>>) -> Cause {
        if let Some(check) = FailedCheck::first(context) {
            return Cause { flaw: None, steps: check.cause_steps(context) };
        }

        let steps = reported_steps(context, account);
        let flaw = describe_flaw(context, !steps.is_empty());
        Cause { flaw, steps: if steps.is_empty() { programs::cause::steps(context) } else { steps } }
    }

    /// Returns the steps and the flaw as one paragraph, or `None` if nothing is known about the cause.
    pub(crate) fn paragraph(self) -> Option<String> {
        let sentences: Vec<String> = self.steps.into_iter().map(|step| step.text).chain(self.flaw).collect();
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }
}

/// Describes the account and the protocol steps that the nodes reported.
fn reported_steps(context: &ReportContext<'_>, account: Option<&Account<'_>>) -> Vec<Step> {
    // The steps of one transaction cannot show how two of them conflicted.
    let mut facts = account.iter().flat_map(|account| &account.facts);
    let has_conflict = facts.any(|fact| matches!(fact.kind, FactKind::Conflicted { .. }));
    let mut steps = if has_conflict { Vec::new() } else { protocol_trace::describe_steps(context) };
    steps.extend(child_trace::describe_placement(context));
    if let Some(account) = account {
        // The steps of a protocol already say how the replicas changed.
        let has_protocol = !steps.is_empty();
        let is_decision = |kind: &FactKind| matches!(kind, FactKind::Decided(_));
        let is_change = |kind: &FactKind| matches!(kind, FactKind::Changed { .. });
        // A decision precedes the steps and changes that it causes at the same instant.
        steps.splice(..0, account.steps(is_decision));
        steps.extend(account.steps(|kind| !(is_decision(kind) || has_protocol && is_change(kind))));
    }
    step::sort(&mut steps);
    steps
}

/// Names the flaw. The typical course of a failure is a substitute for the events, if the nodes reported none.
fn describe_flaw(context: &ReportContext<'_>, has_events: bool) -> Option<String> {
    let attribution = context.attribution();
    let mut sentences: Vec<String> = attribution.iter().map(|attribution| attribution.describe(context)).collect();
    if matches!(attribution, Some(Attribution::Confirmed(..))) {
        return sentences.pop();
    }

    let class = context.class();
    let cause = failure_modes::find_cause(context);
    let gives_up = context.case.system.gives_up;
    match (class, cause) {
        // A buggy variant gives up the guarantee that its bug breaks, which does not explain an allowed anomaly.
        _ if context.exceeds_guarantee() && context.case.applicable_claim().weakened => {}
        (Some(AnomalyClass::TradeOff), Some(cause)) if has_events && attribution.is_none() => {
            sentences.push(format!("{KNOWN_COST}. {}", cause.steps.join(" ")));
        }
        (Some(AnomalyClass::TradeOff), _) if has_events && attribution.is_none() && !gives_up.is_empty() => {
            sentences.push(format!("{KNOWN_COST}, which gives up {gives_up}."));
        }
        (Some(AnomalyClass::OutsideClaim), _) if has_events => {
            sentences.push("This is the result of a fault that the design does not claim to tolerate.".to_owned());
        }
        (_, Some(cause)) if !has_events => {
            sentences.push(format!(
                "This is a known failure mode, which typically occurs as follows. {}",
                cause.steps.join(" ")
            ));
        }
        _ => {}
    }
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

impl Attribution {
    /// Returns the sentences for the `Cause` line.
    pub(crate) fn describe(&self, context: &ReportContext<'_>) -> String {
        match self {
            Attribution::Confirmed(system, bug) => {
                let is_inherited = system.name != context.case.system.name;
                let origin = if is_inherited { format!(", as in {}", system.name) } else { String::new() };
                let kind = if is_trade_off(system.name) { KNOWN_COST } else { "This variant has a deliberate bug" };
                format!("{kind}{origin}: {}.", bug.description)
            }
            Attribution::NoFailover => {
                "The primary did not change before the violation, so this variant's flaw was not involved.".to_owned()
            }
            Attribution::ControlFails(control) => format!(
                "This variant's flaw is not confirmed as the cause, because the same plan also fails on {}, which does \
                 not have the flaw.",
                control.name
            ),
            Attribution::NeedsFaults(families) => format!(
                "This variant's flaw is not confirmed as the cause. The violation disappears without the {} faults, \
                 which can cause a violation on their own.",
                formatting::format_list(families)
            ),
            Attribution::Untested => {
                "This variant's flaw is not confirmed as the cause, because a control run gave no result.".to_owned()
            }
        }
    }
}
