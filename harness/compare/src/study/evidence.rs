//! Gathers the evidence that a decision needs: the planned runs, the search for anomalies, and more samples of uncertain figures.

use std::collections::BTreeMap;

use netsplit_campaign::jobs::{Jobs, JobsError};

use super::decision::{decide, open_sources};
use super::needs::{is_always_needed, open_requirements};
use super::ranking::rank;
use super::requirement::Requirement;
use crate::experiment::follow_up::ROUNDS;
use crate::experiment::{Experiment, Goal, MeasureError, Save};
use crate::metrics::anomaly::STALE_READ;
use crate::plans::Run;
use crate::table::figures::Source;
use crate::table::{Occurrence, Profile, Scorecard};

/// Adds runs to the profile of one design.
pub struct Investigation<'a> {
    /// The experiment from which the profile came.
    pub experiment: &'a Experiment,
    /// The requirements of the study, if there is one.
    pub requirements: &'a [Requirement],
    /// Stores the history of each run.
    pub save: Save<'a>,
}

impl Investigation<'_> {
    /// Executes the planned runs and the search, and then adds samples.
    pub fn measure(&self, has_chosen_seeds: bool, jobs: &Jobs<'_>) -> Result<Profile, JobsError<MeasureError>> {
        let mut profile = self.unmeasured_profile();
        self.finish(&mut profile, has_chosen_seeds, jobs)?;
        Ok(profile)
    }

    /// Like [`Investigation::measure`], but skips the runs that cannot change the result of a requirement.
    pub fn measure_required(
        &self,
        has_chosen_seeds: bool,
        jobs: &Jobs<'_>,
    ) -> Result<Profile, JobsError<MeasureError>> {
        let mut profile = self.unmeasured_profile();
        let settings = profile.settings.clone();
        self.run_skipped(&mut profile, |run| is_always_needed(&run.scenario, &settings), jobs)?;

        self.add_required_runs(&mut profile, jobs)?;
        self.sample(&mut profile, has_chosen_seeds, jobs)?;
        Ok(profile)
    }

    /// Executes the runs and the search that `profile` has skipped.
    pub fn finish(
        &self,
        profile: &mut Profile,
        has_chosen_seeds: bool,
        jobs: &Jobs<'_>,
    ) -> Result<(), JobsError<MeasureError>> {
        self.run_skipped(profile, |_| true, jobs)?;
        if profile.has_skipped_search {
            self.experiment.search(profile, Goal::EveryFamily, jobs, self.save)?;
        }
        self.sample(profile, has_chosen_seeds, jobs)
    }

    fn unmeasured_profile(&self) -> Profile {
        Profile {
            skipped_runs: self.experiment.runs().to_vec(),
            has_skipped_search: true,
            ..self.experiment.empty_profile()
        }
    }

    fn run_skipped(
        &self,
        profile: &mut Profile,
        is_wanted: impl Fn(&Run) -> bool,
        jobs: &Jobs<'_>,
    ) -> Result<(), JobsError<MeasureError>> {
        let runs: Vec<Run> = profile.skipped_runs.extract_if(.., |run| is_wanted(run)).collect();
        self.experiment.add_runs(profile, &runs, jobs, self.save)
    }

    /// Executes one kind of run after another, and then the search, for as long as a requirement depends on them.
    fn add_required_runs(&self, profile: &mut Profile, jobs: &Jobs<'_>) -> Result<(), JobsError<MeasureError>> {
        let still_open = |profile: &Profile| open_requirements(&Scorecard::new(profile), self.requirements);
        loop {
            let requirements = still_open(profile);
            let is_needed = |run: &Run| requirements.iter().any(|requirement| requirement.depends_on(&run.scenario));
            let Some(kind) = profile.skipped_runs.iter().find(|run| is_needed(run)).map(|run| run.scenario.name())
            else {
                break;
            };
            self.run_skipped(profile, |run| run.scenario.name() == kind && is_needed(run), jobs)?;
        }

        let is_enough = |profile: &Profile| !still_open(profile).into_iter().any(Requirement::is_about_anomalies);
        if is_enough(profile) {
            Ok(())
        } else {
            self.experiment.search(profile, Goal::Until(&is_enough), jobs, self.save)
        }
    }

    /// Repeats runs for as long as they can change the answer.
    ///
    /// If the user `has_chosen_seeds`, a single seed is final. Several seeds are final except for the worst cases, which
    /// must not rest on fewer samples than they do by default.
    pub(super) fn sample(
        &self,
        profile: &mut Profile,
        has_chosen_seeds: bool,
        jobs: &Jobs<'_>,
    ) -> Result<(), JobsError<MeasureError>> {
        if has_chosen_seeds && profile.settings.seeds == 1 {
            return Ok(());
        }
        let max_rounds = |source: Source| match source.is_worst_case() {
            true if self.requirements.is_empty() => 1,
            true => ROUNDS.len(),
            false => usize::from(!has_chosen_seeds),
        };

        let mut finished_rounds: BTreeMap<Source, usize> = BTreeMap::new();
        loop {
            let next_round = |source: &Source| finished_rounds.get(source).copied().unwrap_or_default();
            let mut sources = open_sources(&Scorecard::new(profile), self.requirements);
            sources.retain(|source| next_round(source) < max_rounds(*source));
            let Some(round) = sources.iter().map(next_round).min() else { return Ok(()) };
            sources.retain(|source| next_round(source) == round);

            self.experiment.follow_up(profile, &sources, ROUNDS[round].clone(), jobs, self.save)?;
            finished_rounds.extend(sources.into_iter().map(|source| (source, round + 1)));
        }
    }
}

/// Returns the position of a finalist that has skipped runs, which can reveal a reason to choose another design. The finalists
/// are the choice and the runner-up, or else the closest design.
pub fn unfinished_finalist(profiles: &[Profile], requirements: &[Requirement]) -> Option<usize> {
    let cards: Vec<Scorecard> = profiles.iter().map(Scorecard::new).collect();
    let decisions = decide(&cards, requirements);
    let finalist_count = if decisions.iter().any(|decision| decision.chosen) { 2 } else { 1 };
    let mut finalists = rank(&cards, &decisions).into_iter().take(finalist_count);
    finalists.find(|finalist| finalist.card.has_skipped_runs).map(|finalist| finalist.index)
}

/// Returns the anomalies that get a report. For a design that is no finalist, an allowed stale read needs a requirement about it.
pub fn reported_anomalies<'p>(profile: &'p Profile, requirements: &[Requirement]) -> Vec<Occurrence<'p>> {
    let needs_stale_reads = !profile.has_skipped_runs() || requirements.iter().any(Requirement::is_about_freshness);
    let mut occurrences = profile.anomalies();
    occurrences.retain(|Occurrence { anomaly, .. }| {
        needs_stale_reads || anomaly.name != STALE_READ || anomaly.refutes_claim()
    });
    occurrences
}
