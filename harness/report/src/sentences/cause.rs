//! The `Cause` line: what the recording shows, followed by the flaw of the design.

use super::{child_trace, programs, protocol_trace};
use crate::facts::account::FactKind;
use crate::facts::attribution::Attribution;
use crate::facts::classification::AnomalyClass;
use crate::facts::context::ReportContext;
use crate::rendering::sections::mechanism;

/// Returns the line, or `None` if nothing is known about the cause.
pub(crate) fn cause_line(context: &ReportContext<'_>) -> Option<String> {
    let events = describe_events(context);
    let flaw = describe_flaw(context, events.is_some());
    let sentences: Vec<String> =
        events.or_else(|| programs::cause::cause_line(context)).into_iter().chain(flaw).collect();
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

/// Describes the account and the protocol steps that the nodes reported, in chronological order.
pub(crate) fn describe_events(context: &ReportContext<'_>) -> Option<String> {
    let mut sentences = protocol_trace::describe_steps(context);
    sentences.extend(child_trace::describe_placement(context));
    if let Some(account) = context.account() {
        // The steps of a protocol already say how the replicas changed.
        let has_steps = !sentences.is_empty();
        let is_decision = |kind: &FactKind| matches!(kind, FactKind::Decided(_));
        let is_change = |kind: &FactKind| matches!(kind, FactKind::Changed { .. });
        // A decision precedes the steps and changes that it causes at the same instant.
        sentences.splice(..0, account.sentences(is_decision));
        sentences.extend(account.sentences(|kind| !(is_decision(kind) || has_steps && is_change(kind))));
    }
    sentences.sort_by_key(|(at, _)| *at);
    sentences.into_iter().map(|(_, sentence)| sentence).reduce(|text, next| format!("{text} {next}"))
}

/// Names the flaw. The typical course of a failure is a substitute for the events, if the nodes reported none.
fn describe_flaw(context: &ReportContext<'_>, has_events: bool) -> Option<String> {
    let attribution = context.attribution();
    let mut sentences: Vec<String> = attribution.iter().map(|attribution| attribution.describe(context)).collect();
    if matches!(attribution, Some(Attribution::Confirmed(..))) {
        return sentences.pop();
    }

    let class = AnomalyClass::of_run(context);
    let cause = mechanism::find_cause(context);
    let gives_up = context.case.system.gives_up;
    match (class, cause) {
        // A buggy variant gives up the guarantee that its bug breaks, which does not explain an allowed anomaly.
        _ if context.exceeds_guarantee() && context.case.applicable_claim().weakened => {}
        (Some(class @ AnomalyClass::TradeOff), _) if has_events && attribution.is_none() && !gives_up.is_empty() => {
            sentences.push(format!("This is {}, which gives up {gives_up}.", class.description()));
        }
        (Some(class @ AnomalyClass::OutsideClaim), _) if has_events => {
            sentences.push(format!("This is {}.", class.description()));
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
