//! The `Fix` line: the change that removed the violation in an experiment, and what that change gave up.

use super::formatting::{format_list, references};
use super::guarantee;
use crate::judge::Overall;
use crate::judge::attribution::{Attribution, Change, Price};
use crate::report::facts::context::ReportContext;
use netsplit_nemesis::family::Family;

/// Returns the line, or `None` if no fix is known and no experiment has looked for one.
pub(crate) fn fix_line(context: &ReportContext<'_>) -> Option<String> {
    if let Some(advice) = advise_replacement(context) {
        return Some(advice);
    }
    if let Some(attribution) = context.attribution {
        return Some(describe_fix(context, attribution));
    }
    (Attribution::is_possible(context) && context.case.settings().has_known_design).then(|| {
        let property = guarantee::for_run(context).name;
        format!("The experiments found no setting or related design that guarantees {property} in this situation.")
    })
}

/// Returns the advice for a run whose only untolerated fault is `amnesia`, if the design tolerates an announced loss.
fn advise_replacement(context: &ReportContext<'_>) -> Option<String> {
    let case = context.case;
    let mut families = case.families_in_plan();
    let amnesia = families.iter_mut().find(|family| **family == Family::Amnesia.name())?;
    *amnesia = Family::Replace.name();

    let is_tolerated = case.system.claim_under(&families).is_some_and(|claim| !claim.weakened);
    let is_unannounced_loss = case.has_unclaimed_faults() && case.settings().has_known_design;
    (context.results.overall == Overall::Invalid && is_tolerated && is_unannounced_loss).then(|| {
        format!(
            "An empty node must catch up before it counts toward a majority. `{}` does so when the node is told that it is \
             a replacement, as in the fault `replace`. Under `amnesia`, nobody tells it.",
            case.system.name
        )
    })
}

fn describe_fix(context: &ReportContext<'_>, Attribution { change, control }: &Attribution) -> String {
    let variant = control.case.system.name;
    let advice = match change {
        Change::Setting { parameter, to, .. } => format!("Set `{}={to}`. On `{variant}`", parameter.name),
        Change::Remedy(failure, _) => format!("{} On `{variant}`, which has this fix", failure.remedy),
        Change::Design => format!("Use another design. On `{variant}`"),
    };
    let faults = if context.case.schedule.is_empty() { "" } else { " and faults" };
    let names = |indexes: &[u64]| format_list(&references(indexes));
    let price = match &control.price {
        Price::Nothing => String::new(),
        Price::Slower(first, second) => format!(", but #{first} is slower and has not completed when #{second} starts"),
        Price::Refused(indexes) => format!(", and it refuses {}", names(indexes)),
        Price::Unavailable(indexes) => format!(", but it gives up availability: it does not serve {}", names(indexes)),
    };

    let line = format!("{advice}, the same operations{faults} cause no violation{price}.");
    let property = guarantee::for_run(context).name;
    if !control.is_guaranteed {
        return format!("{line} It still does not guarantee {property}, so other runs may fail.");
    }

    // Shrinking removes nodes, and fixed quorum sizes can be enough for the smaller cluster only.
    let level = |node_count| {
        let system = control.case.registry.variant(variant, Some(node_count)).ok()?.system;
        Some(system.claim_under(&[])?.level)
    };
    let usual_count = context.case.settings().default_nodes;
    match level(usual_count).filter(|usual| level(control.case.nodes.len()).is_some_and(|own| own != *usual)) {
        Some(usual) if usual_count > control.case.nodes.len() => {
            format!("{line} With the default {usual_count} nodes, that variant is only {}.", usual.description())
        }
        _ => line,
    }
}
