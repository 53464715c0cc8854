//! Finds the cause of a violation by experiment. The run is repeated with one setting changed at a time, and the
//! setting that removes the violation is its cause. A deliberate bug counts as a setting.

use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::system::System;
use netsplit_runtime::system::parameters::{Domain, Hazard, Parameter, Value};

use super::context::ReportContext;
use super::control::{plan_on, with_warm_up};
use super::counterexample::has_failover;
use crate::judge::assessment::Basis;
use crate::judge::attribution::{Attribution, Change, Control};
use crate::plan::case::Case;
use crate::settings::VariantSettings;

impl Attribution {
    /// Runs the experiments. Returns `None` if the run is not shrunk, or if no control removes the violation.
    pub(crate) fn for_run(context: &ReportContext<'_>) -> Option<Attribution> {
        if !Attribution::is_possible(context) {
            return None;
        }
        change_one_setting(context, context.case).or_else(|| change_design(context))
    }

    /// Returns whether a run gets experiments. If a correct design breaks its guarantee, a setting could only hide the bug.
    pub(crate) fn is_possible(context: &ReportContext<'_>) -> bool {
        context.counterexample().is_some() && context.is_small() && context.basis() != Basis::Guaranteed
    }

    /// Returns the place in the code at which the cause is marked.
    pub(crate) fn code(&self) -> Option<&'static DeliberateBug> {
        match self.change {
            Change::Setting { weakness, .. } => DeliberateBug::for_system(weakness?.example?),
            Change::Remedy(_, bug) => bug,
            Change::Design => None,
        }
    }
}

/// Searches the neighbors of `case`, which has the violation.
fn change_one_setting(context: &ReportContext<'_>, case: &Case) -> Option<Attribution> {
    if let Some(settings) = VariantSettings::new(&case.registry, case.system, case.nodes.len()) {
        return change_parameter(context, &settings);
    }

    let bug = DeliberateBug::for_system(case.system.base_name());
    if bug.is_none() && case.settings().has_known_design {
        return None;
    }

    let failure = case.system.story.failures.first()?;
    let fixed_case = plan_on(context, &format!("{}{}", failure.variant?, case.variant().parameters))?;
    match Control::run(context, fixed_case.clone()) {
        Some(control) if bug.is_some() && needs_unclaimed_faults(context, &control) => None,
        Some(control) => Some(Attribution { change: Change::Remedy(failure, bug), control }),
        // A variant can inherit a flaw from the system that it is derived from.
        None => change_one_setting(context, &fixed_case),
    }
}

/// Returns whether the violation needs faults that the control survived without a guarantee, and thus maybe by chance.
fn needs_unclaimed_faults(context: &ReportContext<'_>, control: &Control) -> bool {
    let families = control.case.unclaimed_families();
    let mut case = context.case.clone();
    case.plan.schedule.retain(|step| !families.contains(&step.fault.family()));

    context.is_outside_guarantees()
        && case.schedule.len() < context.case.schedule.len()
        && Control::run(context, case).is_some()
}

/// Prefers a setting that is not the default, then a change that brings a guarantee, and then the lowest price.
fn change_parameter(context: &ReportContext<'_>, settings: &VariantSettings) -> Option<Attribution> {
    let mut results = Vec::new();
    for setting in &settings.values {
        let parameter = setting.parameter;
        let weakness = settings.design.weaknesses.iter().find(|weakness| {
            weakness.parameter == parameter.name && weakness.value.is_none_or(|value| value == setting.value)
        });
        let values = match weakness {
            Some(weakness) => weakness.safer_values.to_vec(),
            None if settings.design.weaknesses.is_empty() => all_values(parameter),
            None => continue,
        };
        let is_plausible = weakness.is_some_and(|weakness| match weakness.hazard {
            Some(Hazard::Fault(family)) => context.case.families_in_plan().contains(&family),
            Some(Hazard::Failover) => has_failover(context),
            None => true,
        });

        for to in values.into_iter().filter(|to| is_safer(parameter, setting.value, *to, context.case.nodes.len())) {
            let control =
                plan_on(context, &settings.name_with(parameter, to)).and_then(|case| Control::run(context, case));
            if let Some(control) = control.filter(|control| control.is_guaranteed || is_plausible) {
                let rank = (!setting.is_given, !control.is_guaranteed, control.price.clone());
                let change = Change::Setting { parameter, from: setting.value, to, weakness };
                results.push((rank, Attribution { change, control }));
            }
        }
    }
    results.into_iter().min_by_key(|(rank, _)| rank.clone()).map(|(_, attribution)| attribution)
}

fn all_values(parameter: &Parameter) -> Vec<Value> {
    match parameter.domain {
        Domain::Switch => vec![Value::Switch(true), Value::Switch(false)],
        Domain::Choice(words) => words.iter().copied().map(Value::Word).collect(),
        Domain::Quorum | Domain::OtherReplicas => vec![Value::Majority, Value::All],
        _ => Vec::new(),
    }
}

/// Returns whether a change makes a count larger or a duration shorter. Other values have no order.
fn is_safer(parameter: &Parameter, from: Value, to: Value, node_count: usize) -> bool {
    match (from, to, from.count(parameter, node_count)) {
        (Value::Duration(from), Value::Duration(to), _) => to < from,
        (_, _, Some(count)) => to.count(parameter, node_count) > Some(count),
        _ => from != to,
    }
}

/// Tries the designs that the system's description recommends, and those that they recommend in turn.
fn change_design(context: &ReportContext<'_>) -> Option<Attribution> {
    let mut systems: Vec<&System> = vec![context.case.system];
    let mut controls = Vec::new();
    let mut position = 0;
    while let Some(system) = systems.get(position).copied() {
        position += 1;
        for case in system.story.failures.iter().filter_map(|failure| plan_on(context, failure.variant?)) {
            if systems.iter().all(|known| known.name != case.system.name) {
                systems.push(case.system);
                controls.extend(Control::run(context, with_warm_up(case)).filter(|control| control.is_guaranteed));
            }
        }
    }

    let control = controls.into_iter().min_by_key(|control| control.price.clone())?;
    Some(Attribution { change: Change::Design, control })
}
