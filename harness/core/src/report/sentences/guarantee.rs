//! Describes the guarantee that a run was checked for, which appears on the report's `Expected` line.

use super::formatting::{format_list, truncate};
use crate::judge::Overall;
use crate::judge::assessment::Basis;
use crate::judge::guarantee::Guarantee;
use crate::report::facts::context::ReportContext;

/// Returns the guarantee of the checker that failed. If no checker failed, returns the guarantee of the workload's first
/// checker.
pub(crate) fn for_run(context: &ReportContext<'_>) -> Guarantee {
    if let Some(guarantee) = context.counterexample().and_then(|(checker, _)| context.assessment().guarantee(checker)) {
        return guarantee.clone();
    }
    if context.results.overall == Overall::Liveness && context.has_stuck_operation() {
        return Guarantee::new(
            "recovery",
            "Every deploy, replacement, restore and resize completes after all faults have ended",
        );
    }
    if context.results.overall == Overall::Liveness {
        return Guarantee::new("recovery", "Every node serves requests again after all faults have ended");
    }
    let mut guarantees =
        context.results.verdicts.iter().filter_map(|result| Guarantee::for_checker(context.case, &result.checker));
    guarantees.next().unwrap_or_else(|| Guarantee::from_level(context.case.checked_level()))
}

/// Returns the `Expected` line: the guarantee, and whether the system claims it under the faults of the run.
pub(crate) fn expected_line(context: &ReportContext<'_>) -> String {
    if let Some(rule) = context.broken_rule() {
        return rule.expected_line();
    }
    let Guarantee { name, definition, .. } = for_run(context);
    let case = context.case;
    let system = case.system.name;
    let has_known_design = case.settings().has_known_design;

    let relation = match context.basis() {
        Basis::RacyClients => {
            " No store guarantees this here, because the clients read and write back without a lock.".to_owned()
        }
        _ if context.is_caused_by_bug() => String::new(),
        Basis::UncoveredFaults => {
            let families: Vec<&str> = context.assessment().uncovered_faults.iter().map(String::as_str).collect();
            format!(" {system} does not guarantee this {}.", describe_fault_condition(&families))
        }
        Basis::NotGuaranteed if case.has_stricter_model() && !context.is_outside_guarantees() => {
            format!(" This test asks for more than {system} guarantees, which is {}.", case.claimed_level().name())
        }
        Basis::NotGuaranteed if has_known_design => format!(" This test asks for more than {system} guarantees."),
        Basis::NotGuaranteed => {
            return format!(
                "{definition}. The run was checked for {name}, which this configuration does not guarantee."
            );
        }
        _ if !has_known_design => return format!("{definition}. The run was checked for {name}."),
        Basis::DeliberateBug if context.has_violation() => String::new(),
        Basis::DeliberateBug => " This variant has a deliberate bug, so other runs may fail.".to_owned(),
        _ => {
            // A requested fault that the run did not have may be outside the guarantee.
            let families = if case.has_unclaimed_faults() { case.families_in_plan() } else { context.fault_families() };
            format!(" {system} guarantees this {}.", describe_fault_condition(&families))
        }
    };
    format!("{definition} ({}).{relation}", truncate(&name))
}

fn describe_fault_condition(families: &[&str]) -> String {
    list_families(families).map_or("when there are no faults".to_owned(), |list| format!("under {list} faults"))
}

/// Joins fault families into an English list. Returns `None` if there are no faults.
pub(super) fn list_families(families: &[&str]) -> Option<String> {
    let faults: Vec<String> = families.iter().copied().filter(|family| *family != "none").map(truncate).collect();
    (!faults.is_empty()).then(|| format_list(&faults))
}
