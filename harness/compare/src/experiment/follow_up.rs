//! Chooses the runs that follow the first seed, for the figures that need more evidence.
//!
//! A share or a percentile gets one such round, because every further look at a confidence interval is another chance to
//! be wrong. A worst case only grows, so it can get several.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_nemesis::{Fault, Target};

use super::{Experiment, MeasureError, Save};
use crate::inputs::{ComparisonSettings, Situation};
use crate::metrics::observation::Observation;
use crate::metrics::stream::Downtime;
use crate::plan::case::Case;
use crate::plans::situations::set_faults;
use crate::plans::{Probe, Run, Scenario};
use crate::simulate;
use crate::statistics::{MAX_SAMPLES, SAMPLES_FOR_WORST_CASE};
use crate::table::Profile;
use crate::table::figures::Source;

/// The seeds of a share, a percentile or a mean, including the first.
pub(crate) const SEED_BUDGET: u64 = 5;

/// The seeds of each round, counted from the first seed.
pub(crate) const ROUNDS: [Range<usize>; 3] =
    [1..SAMPLES_FOR_WORST_CASE, SAMPLES_FOR_WORST_CASE..MAX_SAMPLES / 2, MAX_SAMPLES / 2..MAX_SAMPLES];

/// Returns whether `source` repeats a whole run of this seed.
fn includes(source: Source, Run { scenario, seed, .. }: &Run, settings: &ComparisonSettings) -> bool {
    let is_included = match source {
        Source::Workload => *scenario == Scenario::HEALTHY,
        Source::Redirects => [Scenario::HEALTHY, Scenario::Probe(Probe::Redirects)].contains(scenario),
        Source::Staleness => *scenario == Scenario::Probe(Probe::Staleness),
        Source::OwnWrites => matches!(scenario, Scenario::Probe(Probe::OwnWrites { .. })),
        Source::Convergence => matches!(scenario, Scenario::Probe(Probe::Convergence { .. })),
        Source::NewLinks | Source::Takedowns => scenario.probes_links_in(&Situation::Healthy),
        Source::Partitions => scenario.belongs_to(&Situation::Partition),
        Source::Faults => {
            matches!(scenario.situation(), Some(Situation::Partition | Situation::Nemesis(_)))
        }
        Source::RegionLosses => scenario.belongs_to(&Situation::RegionLoss),
        Source::HostFailovers | Source::RegionFailovers => false,
        Source::Situation(index) | Source::WorstOfSituation(index) => {
            let situation = &settings.all_situations()[index];
            scenario.belongs_to(situation) || settings.names(situation) && scenario.probes_links_in(situation)
        }
    };
    is_included && (source.is_worst_case() || *seed < SEED_BUDGET)
}

/// Returns whether the worst case of a source depends on the failover in a run of `scenario`.
fn needs_failover(sources: &BTreeSet<Source>, scenario: &Scenario) -> bool {
    sources.contains(&Source::HostFailovers) && scenario.belongs_to(&Situation::NodeLoss)
        || sources.contains(&Source::RegionFailovers) && scenario.belongs_to(&Situation::RegionLoss)
}

/// Returns the scenario and the pause of a failure that is worth repeating.
///
/// Only the first seed chooses the failovers, so a comparison with more seeds has all the samples of one with fewer.
fn failover(Observation { run, figures, .. }: &Observation) -> Option<(&Scenario, Duration)> {
    let Downtime::Recovered(pause) = figures.pause?.downtime else { return None };
    let has_effect = !pause.is_zero() || figures.loss.is_some_and(|loss| loss.count > 0);
    (run.has_first_seed && has_effect).then_some((&run.scenario, pause))
}

impl Experiment {
    /// Adds runs to `profile` for the figures that come from `sources`. The seeds of `round` count from the first seed.
    pub(crate) fn follow_up(
        &self,
        profile: &mut Profile,
        sources: &BTreeSet<Source>,
        round: Range<usize>,
        jobs: &Jobs<'_>,
        save: Save<'_>,
    ) -> Result<(), JobsError<MeasureError>> {
        let first_seed = profile.observations.first().map_or(0, |observation| observation.run.seed);
        let seeds: Vec<u64> = round.map(|offset| first_seed + offset as u64).collect();

        let silent_jobs = Jobs { progress: &|_, _| (), ..*jobs };
        let runs = silent_jobs.try_map(&seeds, |seed| self.select_runs(profile, sources, *seed))?;
        self.add_runs(profile, &runs.concat(), jobs, save)
    }

    /// Returns the runs of `seed` that `sources` need. A failover gets a fault that is only as long as necessary.
    fn select_runs(&self, profile: &Profile, sources: &BTreeSet<Source>, seed: u64) -> Result<Vec<Run>, MeasureError> {
        let is_done = |run: &Run, may_be_short: bool| {
            let mut others = profile.observations.iter().map(|observation| &observation.run);
            others.any(|other| {
                other.seed == seed && other.scenario == run.scenario && (may_be_short || !other.is_failover)
            })
        };
        let is_wanted = |run: &Run| sources.iter().any(|source| includes(*source, run, &self.settings));
        let (mut runs, mut others): (Vec<Run>, Vec<Run>) = self.runs_of_seed(seed).into_iter().partition(is_wanted);
        // A kind of run that the first seed has skipped gets no samples either.
        let is_skipped = |run: &Run| profile.skipped_runs.iter().any(|skipped| skipped.scenario == run.scenario);
        runs.retain(|run| !is_done(run, false) && !is_skipped(run));
        others.retain(|run| needs_failover(sources, &run.scenario) && !is_done(run, true));

        let failovers = profile.observations.iter().filter_map(failover);
        let (scenarios, pauses): (Vec<_>, Vec<_>) =
            failovers.filter(|(scenario, _)| needs_failover(sources, scenario)).unzip();
        let Some((pause, first)) = pauses.into_iter().max().zip(others.first()) else {
            return Ok(runs);
        };

        // The losses of one seed have the same leader, which only a simulated system reports.
        let can_lead_anywhere = self.compared_system.can_lead_anywhere();
        let leader = if can_lead_anywhere && !self.compared_system.is_real() { self.find_leader(first)? } else { None };
        others.retain(|run| match &leader {
            Some(leader) => run.scenario.hosts().contains(leader),
            None => can_lead_anywhere || scenarios.contains(&&run.scenario),
        });

        let fault_length = Some(self.length_for(pause).min(self.settings.scaled_fault_length()));
        runs.extend(others.into_iter().map(|run| Run { is_failover: true, fault_length, ..run }));
        Ok(runs)
    }

    /// Simulates the beginning of a run without its requests, and returns the node that then leads.
    fn find_leader(&self, run: &Run) -> Result<Option<String>, MeasureError> {
        const LENGTH_MS: u64 = 100;
        let mut case = run.plan(&self.compared_system, &self.settings)?;
        set_faults(&mut case, vec![Fault::PowerLoss { hosts: vec![Target::Leader], torn_permille: 0 }], 0, LENGTH_MS);
        case.plan.length_ms = case.start_ms + LENGTH_MS;
        case.plan.setup.clear();
        case.plan.scripts = vec![Vec::new()];
        let recording = simulate::run(&Case::from_plan(case.plan, &case.registry)?)?;
        Ok(recording.impacts.values().find_map(|impact| impact.hosts.first().cloned()))
    }
}
