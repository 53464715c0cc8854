//! The `Cause` line: the deciding event, the setting that an experiment has identified, and the recorded steps.

use netsplit_runtime::system::parameters::Domain;

use super::step::Step;
use super::{child_trace, deciding, formatting};
use crate::judge::assessment::AnomalyClass;
use crate::judge::attribution::Change;
use crate::judge::claims::is_trade_off;
use crate::report::facts::account::Account;
use crate::report::facts::context::ReportContext;

const KNOWN_COST: &str = "This is a known cost of the design";
const UNCLAIMED_FAULT: &str = "The run has a fault that the design does not claim to tolerate.";

/// Why a violation happened.
#[derive(Default)]
pub(crate) struct Cause {
    /// The sentences about the deciding event and the setting.
    pub(crate) sentences: Vec<String>,
    /// The recorded events, in chronological order.
    pub(crate) steps: Vec<Step>,
}

impl Cause {
    pub(crate) fn new(context: &ReportContext<'_>, account: Option<&Account<'_>>) -> Cause {
        if let Some(rule) = context.broken_rule() {
            return Cause { sentences: Vec::new(), steps: rule.cause_steps() };
        }

        let mut steps = child_trace::describe_placement(context);
        steps.extend(
            account.map_or_else(|| context.case.deployment.cause_steps(context), |account| account.steps(context)),
        );
        if account.is_some() {
            steps.sort_by_key(|step| step.at);
        }

        let clauses = account.map_or_default(|account| deciding::clauses(context, account));
        let sentences = clauses.iter().map(|clause| formatting::to_sentence(context, clause));
        let is_unclaimed =
            context.class() == Some(AnomalyClass::OutsideClaim) && context.case.settings().has_known_design;
        let flaw = describe_flaw(context).or((is_unclaimed && context.is_small()).then(|| UNCLAIMED_FAULT.to_owned()));
        Cause { sentences: sentences.chain(flaw).collect(), steps }
    }

    /// Returns the sentences and the steps as one paragraph, or `None` if nothing is known about the cause.
    pub(crate) fn paragraph(mut self) -> Option<String> {
        self.sentences.extend(self.steps.into_iter().map(|step| step.text));
        (!self.sentences.is_empty()).then(|| self.sentences.join(" "))
    }
}

fn describe_flaw(context: &ReportContext<'_>) -> Option<String> {
    let system = context.case.system;
    let quorums = context.annotations().quorum_sizes;
    let may_be_disjoint = quorums.is_some_and(|sizes| sizes.read + sizes.write <= context.case.nodes.len());
    match context.attribution?.change {
        Change::Setting { parameter, from, .. } if matches!(parameter.domain, Domain::Quorum) && may_be_disjoint => {
            Some(format!("With `{}={from}`, R + W ≤ N, so two quorums need not overlap.", parameter.name))
        }
        Change::Setting { parameter, from, weakness: Some(weakness), .. } => {
            Some(format!("With `{}={from}`, {}.", parameter.name, weakness.effect))
        }
        Change::Setting { parameter, from, .. } => Some(format!("The violation needs `{}={from}`.", parameter.name)),
        Change::Remedy(_, Some(bug)) => {
            let is_inherited = bug.system != system.base_name();
            let origin = if is_inherited { format!(", as in {}", bug.system) } else { String::new() };
            let kind = if is_trade_off(bug.system) { KNOWN_COST } else { "This variant has a deliberate bug" };
            Some(format!("{kind}{origin}: {}.", bug.description))
        }
        Change::Remedy(_, None) | Change::Design => None,
    }
}
