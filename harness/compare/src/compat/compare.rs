//! The former interface of `netsplit compare`, on top of [`crate::measure`] and [`crate::side_by_side`].

#![expect(missing_docs, reason = "the items are hidden, and their replacements are documented")]

use std::time::Duration;

use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_checker::data::DataType;

pub use crate::measure::ComparedSystem;
use crate::measure::metrics::availability::Availability;
use crate::measure::scenario::Scenario;
use crate::measure::{self, MeasureError};
use crate::plan::schedule::{self, ScheduleFile};
use crate::plan::{BadConfig, LinkLatency};
use crate::rerun_command::Launcher;
use crate::simulate::{self, SimulationError};
use profile::{Anomaly, AnomalySource, Profile};

#[derive(Clone, Debug)]
pub struct Settings {
    pub nemeses: Vec<String>,
    pub seeds: u64,
    pub duration: Duration,
    pub nodes: Option<usize>,
    pub latency: LinkLatency,
}

impl Settings {
    pub const DEFAULT_DURATION: Duration = measure::Settings::DEFAULT_DURATION;

    fn convert(&self) -> measure::Settings {
        let Settings { nemeses, seeds, duration, nodes, latency } = self.clone();
        measure::Settings { nemeses, seeds, duration, nodes, latency, ..measure::Settings::default() }
    }
}

pub struct Experiment(measure::Experiment);

impl Experiment {
    pub fn plan(compared_system: ComparedSystem, settings: &Settings) -> Result<Experiment, BadConfig> {
        let experiment = measure::Experiment::plan(compared_system, &settings.convert())?;
        experiment.validate(settings.seeds)?;
        Ok(Experiment(experiment))
    }

    pub fn label(&self) -> &str {
        self.0.label()
    }

    pub fn run_count(&self) -> usize {
        self.0.run_count()
    }

    pub fn run(&self, jobs: &Jobs<'_>) -> Result<Profile, JobsError<SimulationError>> {
        let measured = self.0.run(jobs, &|_, _| Ok(())).map_err(|error| match error {
            JobsError::Stopped { done, all } => JobsError::Stopped { done, all },
            JobsError::Failed(MeasureError::Simulation(error)) => JobsError::Failed(error),
            JobsError::Failed(error) => {
                unreachable!("all plans are valid, nothing is saved, and the checkers agree: {error}")
            }
        })?;
        Ok(Profile {
            label: measured.label().to_owned(),
            system: measured.compared_system.system,
            nodes: measured.nodes,
            availability: Availability {
                majority: measured.majority_availability().worst.total,
                minority: measured.minority_availability().worst.total,
            },
            anomalies: measured
                .anomalies()
                .into_iter()
                .map(|anomaly| convert(&measured, anomaly))
                .collect::<Result<_, _>>()?,
            measured,
        })
    }
}

fn convert(profile: &measure::Profile, anomaly: &measure::Anomaly) -> Result<Anomaly, SimulationError> {
    let run = &anomaly.run;
    let case = run.plan(&profile.compared_system, &profile.settings).expect("the plan has already run");
    let source = if let Some(data_type) = case.workload.data_type().filter(|_| anomaly.key.is_some()) {
        AnomalySource::History { history: simulate::run(&case)?.history, model: strict_model(data_type) }
    } else {
        let flags = run.config(&profile.compared_system, &profile.settings).non_default_flags(&case.registry);
        let is_generated = matches!(run.scenario, Scenario::Stress { .. });
        let nemesis_flag = if is_generated { format!(" --nemesis {}", run.scenario.nemesis()) } else { String::new() };
        let schedule_file = ScheduleFile { schedule: case.schedule.clone(), ..ScheduleFile::default() };
        AnomalySource::Run {
            caller: Launcher::for_system(case.system.name),
            arguments: format!(
                "{} --workload {}{nemesis_flag}{flags}",
                case.system_flags(case.system.name),
                run.workload
            ),
            seed: case.seed,
            schedule: (!is_generated).then(|| schedule::write(&schedule_file)),
        }
    };
    let nemesis = run.scenario.hosts().is_empty().then(|| run.scenario.nemesis().to_owned());
    Ok(Anomaly { name: anomaly.name.clone(), nemesis, status: anomaly.status, source })
}

/// Returns the model with which `netsplit check` rejects a stale read of this object.
fn strict_model(data_type: DataType) -> &'static str {
    match data_type {
        DataType::Register => "cas-register",
        DataType::Counter => "counter",
        DataType::List => "list-append",
        _ => "set-full",
    }
}

fn scorecards(profiles: &[Profile]) -> Vec<measure::Scorecard> {
    profiles.iter().map(|profile| measure::Scorecard::new(&profile.measured)).collect()
}

fn unwrap_profiles(profiles: &[Profile]) -> Vec<measure::Profile> {
    let unwrap = |profile: &Profile| {
        let mut measured = profile.measured.clone();
        measured.compared_system.label.clone_from(&profile.label);
        measured
    };
    profiles.iter().map(unwrap).collect()
}

pub mod profile {
    pub use crate::measure::AnomalyStatus;

    #[derive(Clone)]
    pub struct Profile {
        pub label: String,
        pub system: &'static netsplit_runtime::system::System,
        pub nodes: usize,
        pub availability: super::Availability,
        pub anomalies: Vec<Anomaly>,
        pub(super) measured: crate::measure::Profile,
    }

    #[derive(Clone, Debug)]
    pub struct Anomaly {
        pub name: String,
        pub nemesis: Option<String>,
        pub status: AnomalyStatus,
        pub source: AnomalySource,
    }

    #[derive(Clone, Debug)]
    pub enum AnomalySource {
        Run { caller: super::Launcher, arguments: String, seed: u64, schedule: Option<String> },
        History { history: netsplit_checker::History, model: &'static str },
    }
}

pub mod tables {
    use super::{Anomaly, Profile, Settings, unwrap_profiles};
    use crate::side_by_side;

    pub fn summary(profiles: &[Profile]) -> side_by_side::summary::Summary {
        side_by_side::summary(&unwrap_profiles(profiles))
    }

    pub fn title(profiles: &[Profile], settings: &Settings) -> String {
        side_by_side::title(&unwrap_profiles(profiles), &super::scorecards(profiles), &settings.convert())
    }

    pub fn describe_anomaly(profile: &Profile, anomaly: &Anomaly) -> String {
        match profile
            .measured
            .all_anomalies()
            .find(|other| other.name == anomaly.name && other.status == anomaly.status)
        {
            Some(anomaly) => side_by_side::describe_anomaly(&profile.measured, anomaly),
            None => format!("{}: {}", profile.label, anomaly.name),
        }
    }

    pub fn describe_inconclusive(profile: &Profile) -> Option<String> {
        side_by_side::describe_inconclusive(&profile.measured)
    }

    pub fn csv_table(profiles: &[Profile]) -> netsplit_report::table::Table {
        side_by_side::results_table(&unwrap_profiles(profiles))
    }
}

pub mod page {
    use super::{Profile, Settings, unwrap_profiles};
    use crate::side_by_side::{self, Conclusions, ListedAnomaly};

    pub struct AnomalyExample {
        pub description: String,
        pub command: String,
    }

    pub fn render_html(
        profiles: &[Profile],
        settings: &Settings,
        examples: &[AnomalyExample],
        command: &str,
    ) -> String {
        let convert =
            |example: &AnomalyExample| ListedAnomaly::new(example.description.clone(), example.command.clone(), None);
        let anomalies: Vec<ListedAnomaly> = examples.iter().map(convert).collect();
        let cards = super::scorecards(profiles);
        let conclusions = Conclusions { cards: &cards, anomalies: &anomalies, decisions: &[], changes: None };
        side_by_side::render_html(&unwrap_profiles(profiles), &settings.convert(), &conclusions, command)
    }
}
