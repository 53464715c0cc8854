//! Gathers the further evidence that a decision needs: the search for anomalies, and more samples of uncertain figures.

use std::collections::BTreeMap;

use netsplit_campaign::jobs::{Jobs, JobsError};

use super::decision::open_sources;
use super::requirement::Requirement;
use crate::experiment::follow_up::ROUNDS;
use crate::experiment::{Experiment, MeasureError, Save};
use crate::table::figures::Source;
use crate::table::{Profile, Scorecard};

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
        let mut profile = self.experiment.run(jobs, self.save)?;
        self.experiment.search(&mut profile, jobs, self.save)?;
        self.sample(&mut profile, has_chosen_seeds, jobs)?;
        Ok(profile)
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
