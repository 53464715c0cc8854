//! Looks for each anomaly in every [placement](netsplit_core::exhaustive) of one fault.
//!
//! The search of a fault family ends when each anomaly has an example there, or is ruled out. Only the runs that show
//! something new join the profile.

use std::collections::{BTreeMap, VecDeque};

use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_core::exhaustive::placements::{Placements, supported_families};
use netsplit_core::exhaustive::{Attempt, Search, Write};
use netsplit_core::plan::default_mix::rotated_workloads;
use netsplit_nemesis::family::Family;
use netsplit_nemesis::{Fault, NONE};

use super::seeds::Group;
use super::{Experiment, MeasureError, Save};
use crate::inputs::Situation;
use crate::judge::Overall;
use crate::metrics::anomaly::{DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};
use crate::metrics::claim::Observed;
use crate::metrics::observation::Observation;
use crate::plans::{Run, Scenario};
use crate::table::Profile;
use crate::table::sightings::{Cause, Sightings};

/// The most runs of one family between two looks at the results. The number of jobs therefore changes nothing.
const MAX_BATCH: usize = 8;

/// The same, if one example can end the search.
const MAX_BATCH_FOR_EXAMPLE: usize = 2;

/// The goal of a search.
#[derive(Clone, Copy)]
pub(crate) enum Goal<'a> {
    /// An example of each anomaly under each fault family. The families advance together.
    EveryFamily,
    /// Examples with which the profile satisfies this condition. The families come one after another, starting with the partitions, which
    /// reveal the most. A search that reaches this goal early counts as skipped.
    Until(&'a dyn Fn(&Profile) -> bool),
}

impl Experiment {
    /// Searches the design with the first seed of `profile`, and adds the examples to it.
    pub(crate) fn search(
        &self,
        profile: &mut Profile,
        goal: Goal<'_>,
        jobs: &Jobs<'_>,
        save: Save<'_>,
    ) -> Result<(), JobsError<MeasureError>> {
        profile.has_skipped_search = false;
        // A wrong setup would look like an anomaly.
        if profile.claim().is_none() {
            return Ok(());
        }

        let families = self.families();
        let mut searched = Placements::new(&self.sample, &families);
        if families.iter().chain([&NONE.name]).all(|family| open_anomalies(profile, family).is_empty()) {
            profile.searched = searched;
            return Ok(());
        }

        let seed = profile.observations[0].run.seed;
        let search = self.prepare_search(seed, &families)?;
        let mut queues: BTreeMap<&str, VecDeque<Attempt<'_>>> = BTreeMap::new();
        for attempt in search.attempts().into_iter().filter(|attempt| self.needs(attempt)) {
            queues.entry(attempt.fault.map_or(NONE.name, Fault::family)).or_default().push_back(attempt);
        }

        let total = queues.values().flatten().count() as u64;
        let silent_jobs = Jobs { progress: &|_, _| (), ..*jobs };
        let mut batch_size = 1;
        while let Some(batch) = next_batch(profile, &mut queues, goal, batch_size) {
            let results = silent_jobs.try_map(&batch, |attempt| {
                let case = search.plan(*attempt)?;
                let run = Run::new(Scenario::Placement(Box::new(case.plan)), case.workload.name, seed, seed);
                self.observe(&run)
            })?;

            for (Attempt { fault, .. }, (observation, history)) in batch.iter().zip(results) {
                if !matches!(observation.verdict, None | Some(Overall::Valid | Overall::Invalid)) {
                    let count = searched.faults.len();
                    searched.faults.retain(|other| fault.is_some_and(|fault| fault != other));
                    searched.left_out += (count - searched.faults.len()) as u128;
                }
                if is_new(profile, &observation) {
                    save(profile.observations.len(), &history).map_err(MeasureError::from)?;
                    profile.observations.push(observation);
                }
            }

            if let Goal::Until(is_enough) = goal
                && is_enough(profile)
            {
                profile.has_skipped_search = true;
                return Ok(());
            }
            batch_size = MAX_BATCH.min(2 * batch_size);
            (jobs.progress)(total - queues.values().flatten().count() as u64, total);
        }

        profile.searched = searched;
        let is_measured = !profile.runs_in(Situation::PowerLoss).list.is_empty();
        if Sightings::new(profile, LOST_WRITE).occurs_with(&Cause::PowerLoss) && !is_measured {
            let runs: Vec<Run> =
                self.power_losses().map(|scenario| self.to_run(Group::PowerLoss, scenario, seed)).collect();
            self.add_runs(profile, &runs, &silent_jobs, save)?;
        }
        Ok(())
    }

    /// Returns the families to search. A simulated link shortener must also show what it loses beyond its claims.
    fn families(&self) -> Vec<&'static str> {
        let system = &self.compared_system;
        let is_relevant = |family: &&str| {
            let is_named = self.settings.names(&Situation::from_name(family));
            is_named || system.system.claim_under(&[family]).is_some() || system.is_shortener() && !system.is_real()
        };
        let mut families: Vec<&str> = supported_families(&self.sample).filter(is_relevant).collect();

        let amnesia = Family::Amnesia.name();
        families.extend(self.settings.names(&Situation::from_name(amnesia)).then_some(amnesia));
        families
    }

    fn prepare_search(&self, seed: u64, families: &[&str]) -> Result<Search, MeasureError> {
        let Experiment { compared_system, settings, .. } = self;
        let mut workloads = rotated_workloads(&compared_system.registry, compared_system.system);
        workloads.sort_by_key(|workload| workload.name != self.sample.workload.name);

        let run =
            Run::new(Scenario::Placement(Box::new(self.sample.plan.clone())), self.sample.workload.name, seed, seed);
        let generate = |config: &_| run.generate(config, compared_system, settings).map(|(case, _)| case);
        Ok(Search::new(&run.config(compared_system, settings), &workloads, families, &generate)?)
    }

    /// Under a fault, an example system gets only the writes that compete. Its own tests send the others.
    fn needs(&self, Attempt { fault, load, .. }: &Attempt<'_>) -> bool {
        let is_minor = matches!(load.writes[..], [Write::CompareAndSet | Write::Delete | Write::Click]);
        !(is_minor && fault.is_some() && self.compared_system.is_example())
    }
}

/// Returns the anomalies that still need a search under a fault family. Any violation of an untested claim counts as one.
fn open_anomalies(profile: &Profile, family: &str) -> Vec<&'static str> {
    let system = &profile.compared_system;
    let is_open = |anomaly: &&str| {
        let sightings = Sightings::new(profile, anomaly);
        let has_example =
            sightings.occurs_with(&Cause::of_fault(family)) || family == NONE.name && sightings.has(&Cause::Race);
        !has_example && !system.rules_out(anomaly, family)
    };
    let mut anomalies: Vec<&str> = [LOST_WRITE, STALE_READ, DUPLICATE_ALIAS].into_iter().filter(is_open).collect();

    let has_own_claim = !system.is_example() && system.system.claim_under(&[family]).is_some();
    if has_own_claim && profile.observed() != Observed::Refuted {
        anomalies.push("violation");
    }
    anomalies
}

/// Takes the next useful runs. In a search of every family, those without a fault come first, because their examples end the
/// other searches.
fn next_batch<'s>(
    profile: &Profile,
    queues: &mut BTreeMap<&str, VecDeque<Attempt<'s>>>,
    goal: Goal<'_>,
    size: usize,
) -> Option<Vec<Attempt<'s>>> {
    for (family, queue) in queues.iter_mut() {
        match open_anomalies(profile, family)[..] {
            [] => queue.clear(),
            [DUPLICATE_ALIAS] => queue.retain(|attempt| attempt.load.writes.contains(&Write::Claim)),
            _ => {}
        }
    }
    queues.retain(|_, queue| !queue.is_empty());

    if let Goal::Until(_) = goal {
        let (_, queue) = queues.iter_mut().min_by_key(|(family, _)| **family != Family::Partition.name())?;
        return Some(queue.drain(..MAX_BATCH_FOR_EXAMPLE.min(queue.len())).collect());
    }

    let take = |queue: &mut VecDeque<Attempt<'s>>| queue.drain(..size.min(queue.len())).collect::<Vec<_>>();
    let batch = queues.get_mut(NONE.name).map(take).unwrap_or_else(|| queues.values_mut().flat_map(take).collect());
    (!batch.is_empty()).then_some(batch)
}

/// Returns whether a run differs from the earlier runs of its family in its verdict or its anomalies.
fn is_new(profile: &Profile, new: &Observation) -> bool {
    let is_alike = |old: &&Observation| {
        matches!(old.run.scenario, Scenario::Placement(_)) && old.run.scenario.nemesis() == new.run.scenario.nemesis()
    };
    let earlier = || profile.observations.iter().filter(is_alike);

    let kinds = |run: &'_ Observation| -> Vec<_> {
        run.anomalies.iter().map(|anomaly| (anomaly.name.clone(), anomaly.status, anomaly.reason)).collect()
    };
    let known_kinds: Vec<_> = earlier().flat_map(kinds).collect();
    earlier().all(|old| old.verdict != new.verdict) || kinds(new).iter().any(|kind| !known_kinds.contains(kind))
}
