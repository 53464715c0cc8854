//! Describes the guarantee that a run was checked for, which appears on the report's `Expected` line.

use netsplit_core::judge::claims::has_racy_clients;
use netsplit_core::judge::guarantee::Guarantee;
use netsplit_core::model;

use super::formatting;
use super::programs::checks::FailedCheck;
use crate::facts::classification::AnomalyClass;
use crate::facts::context::ReportContext;
use crate::facts::failure_modes::deliberate_bug;
use crate::judge::Overall;

/// Returns the guarantee of the checker that failed. If no checker failed, returns the guarantee of the workload's first
/// checker.
pub(crate) fn for_run(context: &ReportContext<'_>) -> Guarantee {
    if context.exceeds_guarantee() {
        return Guarantee::from_level(context.case.checked_level());
    }
    if let Some((checker, evidence)) = context.counterexample() {
        return Guarantee::for_finding(context.case, checker, &evidence.anomaly).unwrap_or_else(|| {
            let checker = formatting::truncate(checker);
            Guarantee::new(&checker, &format!("The history passes the {checker} checker"))
        });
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
    if let Some(check) = FailedCheck::first(context) {
        return check.expected_line(context);
    }
    let guarantee = for_run(context);
    let Guarantee { name, definition: meaning, .. } = &guarantee;
    let system = context.case.system;
    if has_racy_clients(context.case.workload) {
        return format!(
            "{meaning} ({name}). No store guarantees this here, because the clients read and write back without a lock."
        );
    }
    if context.exceeds_guarantee() {
        return format!(
            "{meaning} ({name}). This test asks for more than {} guarantees, which is {}.",
            system.name,
            model::name(context.case.claimed_level())
        );
    }

    let families = context.fault_families();
    let class = AnomalyClass::of_run(context);
    let is_trade_off = match class {
        Some(class) => class == AnomalyClass::TradeOff,
        None => {
            context.case.applicable_claim().weakened && AnomalyClass::of_variant(system.name) == AnomalyClass::TradeOff
        }
    };
    if is_trade_off && context.case.settings().has_known_design {
        return format!("{meaning} ({name}). This test asks for more than {} guarantees.", system.name);
    }
    if deliberate_bug(context).is_some() {
        return format!("{meaning} ({name}).");
    }

    let Some(claim) = system.claim_under(&families) else {
        let unclaimed_faults = describe_fault_condition(&context.case.unclaimed_families());
        return format!("{meaning} ({name}). {} does not guarantee this {unclaimed_faults}.", system.name);
    };
    if !context.case.settings().has_known_design {
        let disclaimer =
            if guarantee.is_disclaimed(context.case) { ", which this configuration does not guarantee" } else { "" };
        format!("{meaning}. The run was checked for {name}{disclaimer}.")
    } else if !model::implies(context.case.claimed_level(), context.case.checked_level()) {
        format!("{meaning} ({name}). {} guarantees only {}.", system.name, model::name(context.case.claimed_level()))
    } else if !claim.weakened {
        format!("{meaning} ({name}). {} guarantees this {}.", system.name, describe_fault_condition(&families))
    } else if context.has_violation() {
        format!("{meaning} ({name}).")
    } else {
        format!("{meaning} ({name}). This variant has a deliberate bug, so other runs may fail.")
    }
}

fn describe_fault_condition(families: &[&str]) -> String {
    let faults: Vec<String> =
        families.iter().copied().filter(|family| *family != "none").map(formatting::truncate).collect();
    if faults.is_empty() {
        "when there are no faults".to_owned()
    } else {
        format!("under {} faults", formatting::format_list(&faults))
    }
}

#[cfg(test)]
mod tests {
    use netsplit_core::judge::guarantee::DISCLAIMED_GUARANTEES;
    use netsplit_programs::servers::BUILT_IN_CLUSTERS;

    #[test]
    fn every_disclaimer_belongs_to_a_built_in_server() {
        for name in DISCLAIMED_GUARANTEES.iter().flat_map(|(servers, _)| *servers) {
            assert!(BUILT_IN_CLUSTERS.iter().any(|server| server.name == *name), "{name}");
        }
    }
}
