//! Combines the runs of one system into the figures of its column and a list of the anomalies that they showed.

use std::time::Duration;

use netsplit_checker::History;
use netsplit_runtime::system::{Level, System};
use serde::Serialize;

use super::freshness::{self, Freshness, ObjectKind};
use super::{ComparedSystem, PlannedRun, RunPurpose};
use crate::comparison::aggregate::Aggregate;
use crate::comparison::long_partition::{self, Availability};
use crate::comparison::measure::{Measurement, Ratio, service_stats, with_writes_for_creations};
use crate::costs::{self, Downtime};
use crate::judge::Overall;
use crate::judge::signature::Signature;
use crate::pipeline::Trial;
use crate::plan::schedule::{self, ScheduleFile};
use crate::rerun_command::Launcher;
use crate::simulate::{self, SimulationError};

/// The measurements of one run. The recording is dropped, because it is large.
pub(super) enum Observation {
    Checked(Box<CheckedRun>),
    Downtime(Option<Downtime>),
}

/// The measurements of a run whose history was checked.
pub(super) struct CheckedRun {
    verdict: Overall,
    /// The reason why the run was inconclusive.
    inconclusive_reason: Option<String>,
    measurement: Measurement,
    freshness: Freshness,
    /// The operations on a key that had a stale read, and the model that rejects them.
    stale_history: Option<(History, &'static str)>,
    availability: Option<Availability>,
}

impl Observation {
    pub(super) fn measure(run: &PlannedRun) -> Result<Observation, SimulationError> {
        let case = &run.case;
        if run.purpose == RunPurpose::HostFailure {
            return Ok(Observation::Downtime(costs::compute_downtime(case, &simulate::run(case)?.history)));
        }
        let trial = Trial::run(case.clone())?;
        let history = &trial.recording.history;
        let (mut freshness, mut stale_history) = (Freshness::default(), None);
        if let Some(object_kind) = ObjectKind::from_workload(case.workload.name).filter(|_| trial.results.was_checked())
        {
            let mut history = with_writes_for_creations(history);
            freshness = freshness::count_anomalies(object_kind, &history, Duration::from_millis(case.settled_ms()));
            stale_history = freshness.stale_key.as_ref().map(|key| {
                history.events.retain(|event| event.key == *key);
                (history, object_kind.strict_model())
            });
        }
        // If the test setup is wrong, for example because no write was ever read back, the history proves nothing.
        let mut measurement =
            if trial.results.was_checked() { Measurement::from_trial(&trial) } else { Measurement::default() };
        if run.purpose == RunPurpose::Baseline {
            // The first requests wait for a leader election or for new connections, which would dominate the p99.
            let warmup_end = Duration::from_millis(case.start_ms) + run.config.time_limit / 5;
            let mut operations = history.operations().unwrap_or_default();
            operations.retain(|operation| operation.invocation.time >= warmup_end);
            measurement.service = service_stats(case, &operations);
        }
        let measures_availability = run.purpose == RunPurpose::LongPartition && run.has_main_workload;
        Ok(Observation::Checked(Box::new(CheckedRun {
            verdict: trial.results.overall,
            inconclusive_reason: trial.results.vacuous.clone(),
            measurement,
            freshness,
            stale_history,
            availability: measures_availability.then(|| long_partition::compute_availability(case, history)),
        })))
    }
}

/// The strongest consistency model that held in every run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Consistency {
    /// This model held in every run.
    Held(Level),
    /// The runs violated every model that was checked, or lost acknowledged writes.
    None,
    /// No run was conclusive.
    Unknown,
}

impl Consistency {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Consistency::Held(Level::Linearizable) => "linearizable",
            Consistency::Held(Level::Sequential) => "sequential",
            Consistency::Held(Level::Timeline) => "timeline",
            Consistency::Held(Level::Causal) => "causal",
            Consistency::Held(Level::Serializable) => "serializable",
            Consistency::Held(Level::Eventual) => "eventual",
            Consistency::Held(Level::Fifo) => "FIFO",
            Consistency::None => "none",
            Consistency::Unknown => "unknown",
        }
    }
}

/// An anomaly and the information needed to reproduce it.
#[derive(Clone, Debug)]
pub struct Anomaly {
    /// The checker's name for the anomaly, such as `stale-read`.
    pub name: String,
    /// The nemesis of the first run that had the anomaly, or `None` if that run was the long partition.
    pub nemesis: Option<String>,
    /// How the anomaly relates to the guarantee.
    pub status: AnomalyStatus,
    /// The run or history that shows the anomaly.
    pub source: AnomalySource,
}

/// How an anomaly relates to the system's guarantee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum AnomalyStatus {
    /// The anomaly violates the guarantee.
    Violation,
    /// The system does not claim to tolerate the faults of the run.
    UntoleratedFault,
    /// The system's consistency model allows the anomaly.
    Allowed,
}

/// The input of the command that shows an anomaly.
#[derive(Clone, Debug)]
pub enum AnomalySource {
    /// The arguments of `netsplit run`, its seed, and its schedule file if the faults were not random.
    Run {
        /// The program that knows the system.
        caller: Launcher,
        /// The arguments, without the seed.
        arguments: String,
        /// The seed of the run.
        seed: u64,
        /// The contents of the schedule file.
        schedule: Option<String>,
    },
    /// A history for `netsplit check`, and the model that rejects it.
    History {
        /// The history to check.
        history: History,
        /// The name of the model.
        model: &'static str,
    },
}

impl AnomalySource {
    fn from_run(run: &PlannedRun) -> AnomalySource {
        let PlannedRun { config, case, .. } = run;
        let schedule = (run.purpose == RunPurpose::LongPartition)
            .then(|| schedule::write(&ScheduleFile { schedule: case.schedule.clone(), ..ScheduleFile::default() }));
        let nemesis_flag = if schedule.is_some() { String::new() } else { format!(" --nemesis {}", config.nemesis) };
        let (system_flags, config_flags) =
            (case.system_flags(case.system.name), config.non_default_flags(&case.registry));
        let arguments = format!("{system_flags} --workload {}{nemesis_flag}{config_flags}", config.workload);
        AnomalySource::Run { caller: Launcher::for_system(case.system.name), arguments, seed: case.seed, schedule }
    }
}

/// All results that the comparison reports for one system.
#[derive(Clone)]
pub struct Profile {
    /// The heading of the system's column.
    pub label: String,
    /// The system that was measured.
    pub system: &'static System,
    /// The number of nodes.
    pub nodes: usize,
    /// The valid runs among those that were checked.
    pub(crate) valid_runs: Ratio,
    /// The runs that were invalid or failed to recover.
    pub(crate) failed_runs: u64,
    pub(crate) inconclusive_reason: Option<String>,
    pub(crate) lost_writes: Ratio,
    pub(crate) stale_reads: Ratio,
    /// The availability during the long partition.
    pub availability: Availability,
    pub(crate) downtime: Option<Downtime>,
    /// The measurements from the run without faults.
    pub(crate) baseline: Aggregate,
    /// The first occurrence of each anomaly.
    pub anomalies: Vec<Anomaly>,
    /// The checked runs, combined as the matrix combines them.
    checked_runs: Aggregate,
    /// The weakest model that any valid run was checked for.
    weakest_passed_level: Option<Level>,
    /// The weakest model that any run violated.
    weakest_violated_level: Option<Level>,
}

impl Profile {
    pub(super) fn new<'a>(
        compared_system: &ComparedSystem,
        runs: impl Iterator<Item = (&'a PlannedRun, Observation)>,
    ) -> Profile {
        let mut profile = Profile {
            label: compared_system.label.clone(),
            system: compared_system.system,
            nodes: 0,
            valid_runs: Ratio::default(),
            failed_runs: 0,
            inconclusive_reason: None,
            lost_writes: Ratio::default(),
            stale_reads: Ratio::default(),
            availability: Availability::default(),
            downtime: None,
            baseline: Aggregate::default(),
            anomalies: Vec::new(),
            checked_runs: Aggregate::default(),
            weakest_passed_level: None,
            weakest_violated_level: None,
        };
        let mut downtimes = Vec::new();
        for (run, observation) in runs {
            match observation {
                Observation::Checked(checked_run) => profile.add_run(run, *checked_run),
                Observation::Downtime(downtime) => downtimes.push(downtime),
            }
        }
        // The worst case is unknown unless the failure of every host was measured.
        profile.downtime =
            downtimes.into_iter().collect::<Option<Vec<_>>>().and_then(|measured| measured.into_iter().max());
        // A set shows every write. A register shows only the latest, so it is the fallback for systems without a set.
        if profile.checked_runs.lost.all > 0 {
            profile.lost_writes = profile.checked_runs.lost;
        }
        profile
    }

    fn add_run(&mut self, run: &PlannedRun, checked_run: CheckedRun) {
        let CheckedRun { verdict, inconclusive_reason, measurement, freshness, stale_history, availability } =
            checked_run;
        self.nodes = run.config.nodes;
        self.valid_runs.record(verdict == Overall::Valid);
        self.failed_runs += u64::from(matches!(verdict, Overall::Invalid | Overall::Liveness));
        self.inconclusive_reason = self.inconclusive_reason.take().or(inconclusive_reason);
        let level = Some(run.case.applicable_claim().level);
        match verdict {
            Overall::Valid => self.weakest_passed_level = self.weakest_passed_level.max(level),
            Overall::Invalid => self.weakest_violated_level = self.weakest_violated_level.max(level),
            Overall::Vacuous | Overall::Unknown | Overall::Liveness => {}
        }
        self.stale_reads.add(freshness.stale_reads);
        self.lost_writes.add(freshness.lost_writes);
        self.availability = availability.unwrap_or(self.availability);
        self.add_anomalies(run, &measurement.signatures, stale_history.filter(|_| verdict == Overall::Valid));
        if run.purpose == RunPurpose::Baseline {
            self.baseline.add(run.case.workload.name, run.case.seed, measurement.clone());
        }
        self.checked_runs.add(run.case.workload.name, run.case.seed, measurement);
    }

    fn add_anomalies(
        &mut self,
        run: &PlannedRun,
        signatures: &[Signature],
        allowed_stale_history: Option<(History, &'static str)>,
    ) {
        let nemesis = (run.purpose != RunPurpose::LongPartition).then(|| run.config.nemesis.clone());
        let status =
            if run.case.has_unclaimed_faults() { AnomalyStatus::UntoleratedFault } else { AnomalyStatus::Violation };
        let violations =
            signatures.iter().map(|signature| (signature.anomaly.clone(), status, AnomalySource::from_run(run)));
        let allowed_anomaly = allowed_stale_history.map(|(history, model)| {
            ("stale-read".to_owned(), AnomalyStatus::Allowed, AnomalySource::History { history, model })
        });
        for (name, status, source) in violations.chain(allowed_anomaly) {
            if !self.anomalies.iter().any(|existing| existing.name == name && existing.status == status) {
                self.anomalies.push(Anomaly { name, nemesis: nemesis.clone(), status, source });
            }
        }
    }

    /// Returns the strongest model that the runs confirmed and that no run violated.
    pub(crate) fn consistency(&self) -> Consistency {
        if self.lost_writes.hits > 0 {
            return Consistency::None;
        }
        let register_level = match self.checked_runs.rungs.strongest_rank() {
            Some(4) => Some(Level::Linearizable),
            Some(3) => Some(Level::Sequential),
            Some(2) => Some(Level::Causal),
            _ => None,
        };
        // A few short runs can satisfy a stronger model than the system provides, so the guarantee is the upper limit.
        let confirmed_level = match (self.weakest_passed_level, self.weakest_violated_level) {
            (None, None) => return Consistency::Unknown,
            (passed_level, None) => passed_level,
            (_, Some(violated_level)) => {
                let (converged_runs, _) = self.checked_runs.converged;
                let eventual_level =
                    (self.stale_reads.all > 0 && converged_runs.hits == converged_runs.all).then_some(Level::Eventual);
                register_level.or(eventual_level).filter(|weaker| *weaker > violated_level)
            }
        };
        confirmed_level.map_or(Consistency::None, Consistency::Held)
    }
}
