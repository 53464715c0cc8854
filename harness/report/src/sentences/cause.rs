//! The `Cause` line: the setting that an experiment has identified, and the recorded steps.

use netsplit_core::judge::assessment::AnomalyClass;
use netsplit_core::judge::claims::is_trade_off;
use netsplit_core::system_name::SystemName;

use super::programs::checks::FailedCheck;
use super::step::{self, Step};
use super::{child_trace, programs};
use crate::facts::account::Account;
use crate::facts::attribution::Change;
use crate::facts::context::ReportContext;

const KNOWN_COST: &str = "This is a known cost of the design";

/// Why a violation happened.
#[derive(Default)]
pub(crate) struct Cause {
    /// The sentences about the design.
    pub(crate) flaw: Option<String>,
    /// The recorded events, in chronological order.
    pub(crate) steps: Vec<Step>,
}

impl Cause {
    pub(crate) fn new(context: &ReportContext<'_>, account: Option<&Account<'_>>) -> Cause {
        if let Some(check) = FailedCheck::first(context) {
            return Cause { flaw: None, steps: check.cause_steps(context) };
        }

        let mut steps = child_trace::describe_placement(context);
        steps.extend(account.map_or_else(|| programs::cause::steps(context), |account| account.steps(context)));
        if account.is_some() {
            step::sort(&mut steps);
        }
        Cause { flaw: describe_flaw(context), steps }
    }

    /// Returns the steps and the flaw as one paragraph, or `None` if nothing is known about the cause.
    pub(crate) fn paragraph(self) -> Option<String> {
        let sentences: Vec<String> = self.steps.into_iter().map(|step| step.text).chain(self.flaw).collect();
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }
}

fn describe_flaw(context: &ReportContext<'_>) -> Option<String> {
    let system = context.case.system;
    match context.attribution().map(|attribution| attribution.change) {
        Some(Change::Setting { parameter, from, weakness: Some(weakness), .. }) => {
            Some(format!("With `{}={from}`, {}.", parameter.name, weakness.effect))
        }
        Some(Change::Setting { parameter, from, .. }) => {
            Some(format!("The violation needs `{}={from}`.", parameter.name))
        }
        Some(Change::Remedy(_, Some(bug))) => {
            let is_inherited = bug.system != SystemName::parse(system.name).base;
            let origin = if is_inherited { format!(", as in {}", bug.system) } else { String::new() };
            let kind = if is_trade_off(bug.system) { KNOWN_COST } else { "This variant has a deliberate bug" };
            Some(format!("{kind}{origin}: {}.", bug.description))
        }
        _ if !context.is_small() || !context.case.settings().has_known_design => None,
        _ => match context.class()? {
            AnomalyClass::TradeOff => Some(format!("The design allows this. {}", system.story.mechanism)),
            AnomalyClass::OutsideClaim => {
                Some("The run has a fault that the design does not claim to tolerate.".to_owned())
            }
            AnomalyClass::Bug => None,
        },
    }
}
