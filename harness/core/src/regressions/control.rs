//! Verifies that a system which did not show a bug works at all.
//!
//! A shrunk scenario may have a single request, which a fixed system rightly rejects during the fault. A dead system
//! rejects it too. Two *control runs* without faults tell them apart: the scenario itself, and an ordinary workload.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::Kind;

use crate::capsule::Bug;
use crate::pipeline::Trial;
use crate::plan::Config;
use crate::plan::case::Case;
use crate::recording::action_record::is_success;
use crate::simulate::SimulationError;
use crate::untrusted::sanitize;

/// The length of a control run, unless a rule needs the data of a full run.
const SHORT_RUN: Duration = Duration::from_secs(4);

/// The number of failures after which a conditional operation, such as a compare-and-set, counts as broken.
const MIN_ATTEMPTS: usize = 5;

/// Returns the reason if the operations or the rule of the scenario do not work even without faults. `baseline` is the
/// run of the scenario.
pub(super) fn find_defect(baseline: &Trial, bug: &Bug) -> Result<Option<String>, SimulationError> {
    let case = &baseline.case;
    if let Some(defect) = find_refused_scenario(baseline, bug)? {
        return Ok(Some(defect));
    }
    let lacks_data = bug.rule_status(baseline).doubt.is_some();
    let config = Config {
        system: case.plan.system.clone(),
        model: case.model,
        workload: case.plan.workload.clone(),
        nemesis: "none".into(),
        nodes: case.deployment.count_scalable_nodes(&case.nodes).max(1),
        time_limit: if lacks_data { Config::default().time_limit } else { SHORT_RUN },
        redis: case.redis,
        ..Config::default().with_default_load(0, &case.registry)
    };
    let control = match Case::generate(0, &config, &case.registry) {
        Ok(case) => Trial::run(case)?,
        Err(error) => return Ok(Some(error.to_string())),
    };
    if !control.results.was_checked() {
        return Ok(control.results.vacuous);
    }
    let rule_defect = || if lacks_data { bug.rule_status(&control).doubt } else { None };
    Ok(find_dead_operation(case, &control).or_else(rule_defect))
}

/// Returns the reason if the application now refuses the stored actions, for example because they need another action
/// first. An expected refusal can be the fix, provided that the rule still sees data.
fn find_refused_scenario(baseline: &Trial, bug: &Bug) -> Result<Option<String>, SimulationError> {
    let case = &baseline.case;
    let mut actions: Vec<&str> = bug.operations.iter().map(|operation| operation.op.f.as_str()).collect();
    if actions.is_empty() {
        actions.extend(case.scripted_ops().map(|op| op.f.as_str()));
    }
    let is_accepted = |trial: &Trial| {
        let has_data = bug.rule_status(trial).doubt.is_none();
        let mut events = trial.recording.history.events().filter(|event| actions.contains(&event.f));
        events.any(|event| event.kind == Kind::Ok || has_data && is_success(event))
    };
    if !case.runs_actions() || actions.is_empty() || is_accepted(baseline) {
        return Ok(None);
    }
    let mut calm_case = case.clone();
    calm_case.plan.schedule.clear();
    if is_accepted(&Trial::run(calm_case)?) {
        return Ok(None);
    }
    let error = baseline.recording.history.events().find_map(|event| event.error).unwrap_or("not sent");
    Ok(Some(sanitize(
        &format!(
            "the saved `{}` did not succeed ({}); repair the application, or save a new test",
            actions[0],
            error.trim_end()
        ),
        400,
    )))
}

fn find_dead_operation(scenario: &Case, control: &Trial) -> Option<String> {
    let names: BTreeSet<&str> = scenario.ops().map(|op| op.f.as_str()).collect();
    let min_attempts = if scenario.runs_actions() { 1 } else { MIN_ATTEMPTS };
    names.into_iter().find_map(|name| {
        let events = control.recording.history.events();
        let completions: Vec<_> = events.filter(|event| event.f == name && event.kind != Kind::Invoke).collect();
        // An inconclusive run shows that the config does not expect an action to be refused every time.
        let allows_refusals = control.results.vacuous.is_none() || !scenario.runs_actions();
        if completions.len() < min_attempts
            || completions.iter().any(|event| event.kind == Kind::Ok || allows_refusals && is_success(*event))
        {
            return None;
        }
        let error = completions[0].error.unwrap_or_default();
        Some(sanitize(&format!("`{name}` did not succeed ({})", error.trim_end()), 300))
    })
}
