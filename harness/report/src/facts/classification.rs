//! Decides whether an anomaly is a bug, a known cost of the design, or the result of a fault outside its claim. Reports,
//! comparisons, the catalog and the playground all use this decision. It never affects a verdict.

use netsplit_core::judge::claims::is_trade_off;
use netsplit_core::judge::guarantee::Guarantee;
use netsplit_core::variant::split_name;
use netsplit_runtime::catalog::Catalog;
use netsplit_runtime::system::System;
use netsplit_runtime::system::parameters::Parameters;

use super::attribution::Attribution;
use super::context::ReportContext;
use super::failure_modes;
use super::unclaimed_faults;
use crate::judge::signature::Signature;
use crate::plan::case::Case;

/// What an anomaly says about a system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnomalyClass {
    /// The system breaks a guarantee that it is meant to provide.
    Bug,
    /// The design accepts the anomaly in return for speed or availability.
    TradeOff,
    /// The anomaly needs a fault that the design does not claim to tolerate.
    OutsideClaim,
}

impl AnomalyClass {
    /// Returns the class of the anomalies that the variant with this name is expected to have.
    pub fn of_variant(name: &str) -> AnomalyClass {
        if is_trade_off(name) { AnomalyClass::TradeOff } else { AnomalyClass::Bug }
    }

    /// Returns the class of an anomaly under fault families for which the system makes no guarantee. It is a trade-off
    /// if a parameter gave up a guarantee of the default settings, as `fsync=everysec` does.
    pub fn of_unclaimed_faults(case: &Case, families: &[&str]) -> AnomalyClass {
        let covers_faults = |defaults: &System| defaults.claim_under(families).is_some();
        if case.cluster.is_none() && case.registry.system(split_name(case.system.name).0).is_ok_and(covers_faults) {
            AnomalyClass::TradeOff
        } else {
            AnomalyClass::OutsideClaim
        }
    }

    /// Returns the class of a finding. If both a variant's flaw and an unclaimed fault could have caused the finding,
    /// experiments decide.
    pub fn of_finding(context: &ReportContext<'_>, finding: &Signature) -> AnomalyClass {
        if context.exceeds_guarantee() {
            return AnomalyClass::TradeOff;
        }

        let case = context.case;
        let is_outside = context.is_outside_guarantees();
        if is_outside || unclaimed_faults::has_unclaimed_duplication(context) {
            if let Some(Attribution::Confirmed(system, _)) = context.attribution() {
                return AnomalyClass::of_variant(system.name);
            }
            if unclaimed_faults::duplication_failure(context).is_some() {
                return AnomalyClass::OutsideClaim;
            }
        }

        if is_outside {
            return AnomalyClass::of_unclaimed_faults(case, &context.fault_families());
        }
        let guarantee = Guarantee::for_finding(case, &finding.checker, &finding.anomaly);
        if guarantee.is_some_and(|guarantee| guarantee.is_disclaimed(case)) {
            return AnomalyClass::TradeOff;
        }
        if case.applicable_claim().weakened { AnomalyClass::of_variant(case.system.name) } else { AnomalyClass::Bug }
    }

    /// Returns the class of the anomaly that a report describes, or `None` if the run has no counterexample.
    pub fn of_run(context: &ReportContext<'_>) -> Option<AnomalyClass> {
        let (checker, evidence) = context.counterexample()?;
        if let Some(Attribution::Confirmed(system, _)) = context.attribution() {
            return Some(AnomalyClass::of_variant(system.name));
        }
        let system = context.case.system.name.to_owned();
        let finding = Signature { system, checker: checker.to_owned(), anomaly: evidence.anomaly.clone() };
        Some(AnomalyClass::of_finding(context, &finding))
    }
}

/// Returns the preset that has the flaw of the run's parameters. If only the parameters of a preset are given, it is that
/// preset. Otherwise, the parameters must have a single failure mode that can explain the run, and a preset must have its remedy.
pub(crate) fn preset_with_same_flaw(context: &ReportContext<'_>) -> Option<&'static System> {
    let case = context.case;
    let design = case.registry.design(split_name(case.system.name).0)?;
    let given = case.registry.variant(case.system.name, None).ok()?.parameters;
    let is_given =
        |preset: &Parameters| design.parameters.iter().all(|parameter| preset.get(parameter) == given.get(parameter));
    if let Some((name, _)) = design.presets.iter().find(|(_, preset)| is_given(preset)) {
        return case.registry.system(name).ok();
    }

    let (_, evidence) = context.counterexample().filter(|_| !given.is_empty())?;
    let causes = failure_modes::possible_causes(context, case.system.story.explanations(&evidence.anomaly));
    let [only_cause] = causes.as_slice() else { return None };
    let names = design.presets.iter().map(|(name, _)| *name).chain([design.system]);
    let has_remedy = |preset: &&System| {
        preset.story.failures.first().is_some_and(|failure| failure.remedy == only_cause.failure.remedy)
    };
    let preset = names.filter_map(|name| case.registry.system(name).ok()).find(has_remedy);

    // Parameters can also select the code of a variant that is not a preset, and then they share its failure mode.
    let mut variants = Catalog::linked().bugs.iter().filter_map(|bug| case.registry.system(bug.system).ok());
    preset.or_else(|| variants.find(|variant| variant.story.failures.first() == Some(only_cause.failure)))
}
