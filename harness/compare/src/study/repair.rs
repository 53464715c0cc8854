//! Looks for one parameter whose change would let a design meet the requirement that it misses.

use std::collections::BTreeSet;

use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_runtime::system::parameters::{Domain, Parameter, REGION};

use super::decision::Decision;
use super::evidence::Investigation;
use super::finding::Status;
use super::needs::is_always_needed;
use super::ranking::rank;
use super::requirement::Requirement;
use crate::experiment::{Experiment, Goal, MeasureError};
use crate::inputs::{ComparedSystem, ComparisonSettings};
use crate::plans::{Run, Scenario};
use crate::table::{Profile, Scorecard};

/// The search starts no further variant after this many runs.
const RUN_BUDGET: usize = 50;

/// The factor by which a duration is shortened or lengthened.
const DURATION_STEP: u32 = 5;

/// Tries the neighbors of the designs that miss a single requirement. The first neighbor that misses nothing in its samples
/// and in the search becomes the `repair` of its design's decision.
pub fn find_repair(
    profiles: &[Profile],
    decisions: &mut [Decision],
    settings: &ComparisonSettings,
    requirements: &[Requirement],
    jobs: &Jobs<'_>,
) -> Result<(), JobsError<MeasureError>> {
    let cards: Vec<Scorecard> = profiles.iter().map(Scorecard::new).collect();
    let candidates = rank(&cards, decisions).into_iter();
    let near_misses: Vec<usize> =
        candidates.filter(|design| design.decision.misses().count() == 1).map(|design| design.index).collect();

    let silent_jobs = Jobs { progress: &|_, _| (), ..*jobs };
    let mut tried_names: Vec<&str> = profiles.iter().map(|profile| profile.compared_system.system.name).collect();
    let mut run_count = 0;
    for index in near_misses {
        let first_kind = refuting_kind(&profiles[index], requirements);

        for (assignment, neighbor) in neighbors(&profiles[index]) {
            if tried_names.contains(&neighbor.system.name) {
                continue;
            }
            tried_names.push(neighbor.system.name);
            let Ok(experiment) = Experiment::plan(0, neighbor, settings) else { continue };

            let profile = run_until_miss(&experiment, first_kind, requirements, &silent_jobs)?;
            if Decision::new(&Scorecard::new(&profile), requirements).is_promising() {
                decisions[index].repair = Some(assignment);
                return Ok(());
            }

            run_count += profile.observations.len();
            (jobs.progress)(run_count.min(RUN_BUDGET) as u64, RUN_BUDGET as u64);
            if run_count >= RUN_BUDGET {
                return Ok(());
            }
        }
    }
    Ok(())
}

fn misses(profile: &Profile, requirements: &[Requirement]) -> bool {
    Decision::new(&Scorecard::new(profile), requirements).status == Status::Missed
}

/// Returns whether a run is of this kind, or is the first run without faults, which gives any part of a profile a verdict.
fn belongs_to(kind: &str, run: &Run) -> bool {
    run.scenario.name() == kind || run.plan_seed == 0 && run.scenario == Scenario::HEALTHY
}

/// Returns a kind of run that is enough to show a design's miss. Most of its neighbors fail in the same runs.
fn refuting_kind(profile: &Profile, requirements: &[Requirement]) -> &'static str {
    let kinds: BTreeSet<&str> = profile.observations.iter().map(|run| run.run.scenario.name()).collect();
    let is_enough = |kind: &&str| {
        let mut part = profile.clone();
        part.observations.retain(|run| belongs_to(kind, &run.run));
        misses(&part, requirements)
    };
    kinds.into_iter().find(is_enough).unwrap_or(Scenario::HEALTHY.name())
}

/// Executes one kind of run after another, and stops as soon as the design misses a requirement.
fn run_until_miss(
    experiment: &Experiment,
    first_kind: &str,
    requirements: &[Requirement],
    jobs: &Jobs<'_>,
) -> Result<Profile, JobsError<MeasureError>> {
    let save = &|_, _: &_| Ok(());
    let mut profile = experiment.clone().filter(|run| belongs_to(first_kind, run)).run(jobs, save)?;
    let is_needed = |run: &Run| {
        is_always_needed(&run.scenario, &profile.settings)
            || requirements.iter().any(|requirement| requirement.depends_on(&run.scenario))
    };
    let rest = experiment.clone().filter(|run| !belongs_to(first_kind, run) && is_needed(run));

    for runs in rest.runs().chunk_by(|a, b| a.scenario.name() == b.scenario.name()) {
        if !misses(&profile, requirements) {
            experiment.add_runs(&mut profile, runs, jobs, save)?;
        }
    }
    if !misses(&profile, requirements) && requirements.iter().any(Requirement::is_about_anomalies) {
        experiment.search(&mut profile, Goal::Until(&|profile| misses(profile, requirements)), jobs, save)?;
    }

    // The original design may have passed its first seed too.
    if !misses(&profile, requirements) {
        Investigation { experiment, requirements, save }.sample(&mut profile, false, jobs)?;
    }
    Ok(profile)
}

/// Returns the variants that differ in one parameter, each with its assignment, such as `wait=1`.
fn neighbors(profile: &Profile) -> Vec<(String, ComparedSystem)> {
    let ComparedSystem { system, registry, .. } = &profile.compared_system;
    let name = system.base_name();
    let given = registry.variant(system.name, None).map_or_default(|variant| variant.parameters);
    let assignments: Vec<String> = given.0.iter().map(|(name, value)| format!("{name}={value}")).collect();

    let mut neighbors = Vec::new();
    for parameter in registry.design(name).into_iter().flat_map(|design| design.parameters) {
        let prefix = format!("{}=", parameter.name);
        let current = assignments.iter().find_map(|text| text.strip_prefix(&prefix)).unwrap_or(parameter.default);

        for value in values_to_try(parameter, current, profile).into_iter().filter(|value| value != current) {
            let assignment = format!("{prefix}{value}");
            let others = assignments.iter().map(String::as_str).filter(|text| !text.starts_with(&prefix));
            let label = [name, &assignment].into_iter().chain(others).collect::<Vec<_>>().join(":");
            if let Ok(system) = registry.system(&label) {
                neighbors.push((assignment, ComparedSystem { label, system, registry: registry.clone() }));
            }
        }
    }
    neighbors
}

fn values_to_try(parameter: &Parameter, current: &str, profile: &Profile) -> Vec<String> {
    let words = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
    let regions = &profile.placement.regions.list;
    match parameter.domain {
        Domain::Quorum => {
            let sizes = [("majority", profile.nodes / 2 + 1), ("1", 1), ("all", profile.nodes)];
            sizes.iter().filter(|(name, _)| *name != current).map(|(_, size)| size.to_string()).collect()
        }
        Domain::OtherReplicas => words(&["majority", "0"]),
        Domain::Switch => words(&["true", "false"]),
        Domain::Choice(choices) => words(choices),
        Domain::Region if parameter.name == REGION.name && regions.len() > 1 => {
            regions.iter().map(|region| region.name.clone()).collect()
        }
        Domain::Duration(min, max) => {
            let times = match humantime::parse_duration(current) {
                Ok(time) => vec![time / DURATION_STEP, time * DURATION_STEP],
                // The default depends on the deployment.
                Err(_) => vec![min * DURATION_STEP],
            };
            times.into_iter().map(|time| format!("{}ms", time.clamp(min, max).as_millis())).collect()
        }
        Domain::Region | Domain::Nodes | Domain::Number(..) => Vec::new(),
    }
}
