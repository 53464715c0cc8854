//! `netsplit compare`: runs several systems under the same faults and prints one table.

mod examples;
mod latency;
mod progress;
mod systems;
mod terminal;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use latency::Latency;
use netsplit_campaign::jobs::{Jobs, JobsError};
use netsplit_checker::History;
use netsplit_checker::formats::{self, Format};
use netsplit_compare::experiment::example::dir_name;
use netsplit_compare::experiment::{Experiment, MeasureError};
use netsplit_compare::inputs::{ComparisonSettings, NamedSituation, Regions};
use netsplit_compare::side_by_side::{self, Conclusions, ListedAnomaly};
use netsplit_compare::study::{
    self, Baseline, Change, Changes, Decision, Direction, Investigation, MAX_SEEDS, METRICS_FILE, Status, Study,
};
use netsplit_compare::table::{Profile, Scorecard};
use netsplit_core::exhaustive::SearchError;
use netsplit_core::judge::assessment::DISAGREEMENT;
use netsplit_core::pipeline::Trial;
use netsplit_core::registry::Registry;
use netsplit_core::report::table::Table;
use netsplit_core::rerun_command::Launcher;
use netsplit_core::untrusted::shell_quote;
use netsplit_programs::config_types::ProgramConfig;
use progress::Progress;
use systems::Column;

use super::arguments::{JobsArgument, OpenArgument, SeedArguments, SystemArguments, with_default};
use super::output::{self, emit_json, emit_json_rows};
use super::{
    CliError, Result, interrupt, prepare_output_dir, prepare_runs_dir, print_info, saved_results, write_error,
    write_file,
};

const EXAMPLES: &str = "\
Examples:
  netsplit compare
      Compare a ping-pong service and four link shorteners (Redis, quorum,
      Raft and CRDT).
  netsplit compare quorum:w=1,2,3 --nodes 3
      Compare three choices of W.
  netsplit compare --study study.toml
      Find the designs that meet your requirements in your regions.
  netsplit compare raft redis-failover ./netsplit.toml
      Compare two example systems with your own server.
  netsplit compare redis redis-everysec --nemeses power-loss --seeds 0..10
      Compare two systems under power loss, with 10 seeds.

The exit code is 0 even if the table shows violations. It is 1 if every design
misses a requirement of the study or a figure is worse than in the baseline, and
2 if it is unknown whether any design meets the requirements.";

/// The directory for the history of every run, below the output directory.
const RUNS_DIR: &str = "compare-runs";

const PAGE_FILE: &str = "compare.html";
const MARKDOWN_FILE: &str = "compare.md";
const RESULTS_FILE: &str = "compare.csv";
const STALENESS_FILE: &str = "staleness.csv";
const TABLE_FILES: [&str; 5] = [PAGE_FILE, MARKDOWN_FILE, RESULTS_FILE, METRICS_FILE, STALENESS_FILE];

/// The default run duration for real programs, which often need more than ten seconds to detect a failure and elect a
/// new leader.
const DEFAULT_REAL_PROGRAM_DURATION: Duration = Duration::from_secs(30);

/// Arguments of `compare`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("names", with_default("ping-pong redis quorum raft crdt; a study has its own systems")))]
#[command(mut_arg("seeds", with_default("seed 0, and further seeds where they can change the answer")))]
pub(super) struct Arguments {
    #[command(flatten)]
    systems: SystemArguments,
    /// A TOML file with systems, regions, round trips, a workload and requirements. Other flags override its keys
    #[arg(long, value_name = "FILE")]
    study: Option<PathBuf>,
    /// The output directory of an earlier comparison. Shows the figures that differ from it beyond the noise
    #[arg(long, value_name = "DIR")]
    baseline: Option<PathBuf>,
    /// Measure every figure of every design, including staleness over time, convergence and messages. Print them all, and a
    /// command for each anomaly
    #[arg(long)]
    detailed: bool,
    /// Faults to inject: `+` joins the faults of one run, and a comma separates runs [default: partition,crash]
    #[arg(long, aliases = ["nemesis", "faults"], value_name = "FAULTS", value_delimiter = ',')]
    nemeses: Vec<String>,
    #[command(flatten)]
    seeds: SeedArguments,
    /// Simulated length of each run with random faults. The faults that measure availability and downtime last
    /// two fifths as long, but at least 4s
    /// [default: 10s; 30s when testing real programs]
    #[arg(long, alias = "time-limit", value_name = "TIME", value_parser = humantime::parse_duration)]
    duration: Option<Duration>,
    /// Number of nodes [default: 5; a config file has its own number]
    #[arg(long, value_name = "N")]
    nodes: Option<usize>,
    /// One-way network latency: a fixed value such as `20ms`, or a range such as `5ms..15ms`
    #[arg(long, value_name = "TIME", default_value_t)]
    latency: Latency,
    #[command(flatten)]
    jobs: JobsArgument,
    /// Output directory. It gets the page, the Markdown table, the CSV files, the reports and the histories
    #[arg(short, long, alias = "output", value_name = "DIR", default_value = "results/compare")]
    out: PathBuf,
    #[command(flatten)]
    open: OpenArgument,
}

impl Arguments {
    fn settings(&self, study: &Study, columns: &[Column], registry: &Registry) -> Result<ComparisonSettings> {
        let canonical_name = |name: &String| {
            let nemeses = registry.parse_nemesis_list(name)?;
            Ok(nemeses.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join("+"))
        };
        let names = if self.nemeses.is_empty() { &study.nemeses } else { &self.nemeses };
        let nemeses: Vec<String> = names.iter().map(canonical_name).collect::<Result<_, CliError>>()?;
        let mut situations = study.situations.clone();
        situations.extend(nemeses.iter().map(|name| NamedSituation::of_nemesis(name)));

        if study.regions.is_some() && self.latency != Latency::default() {
            return Err(CliError::usage("the study gives the round trips; remove --latency"));
        }

        let has_real_programs = columns.iter().any(|column| column.system.registry.program_config().is_some());
        let default_duration =
            if has_real_programs { DEFAULT_REAL_PROGRAM_DURATION } else { ComparisonSettings::DEFAULT_DURATION };

        let (latency, regions) = match (study.regions.clone(), self.latency) {
            (Some(regions), _) => (regions.equivalent_latency(), Some(regions)),
            (None, Latency::Fine(ms)) => (Regions::uniform(ms).equivalent_latency(), Some(Regions::uniform(ms))),
            (None, Latency::Coarse(latency)) => (latency, None),
        };

        Ok(ComparisonSettings {
            nemeses: if nemeses.is_empty() {
                ComparisonSettings::DEFAULT_NEMESES.map(str::to_owned).into()
            } else {
                nemeses
            },
            situations,
            seeds: self.seeds.given().map(|seeds| seeds.end - seeds.start).or(study.seeds).unwrap_or(1),
            duration: self.duration.unwrap_or(default_duration),
            nodes: self.nodes.or(study.nodes),
            latency,
            regions,
            traffic: study.traffic,
            disk_sync: study.disk_sync,
            is_detailed: self.detailed
                || self.study.is_some()
                || columns.iter().any(|column| column.system.has_parameters()),
            ..ComparisonSettings::default()
        })
    }

    /// Returns the command that produces the same results.
    fn rerun_command(&self) -> String {
        let path_flag = |flag: &str, path: &PathBuf| format!("{flag} {}", shell_quote(&path.to_string_lossy()));
        let duration = self.duration.map(|duration| humantime::format_duration(duration).to_string().replace(' ', ""));
        let flags = [
            self.study.as_ref().map(|path| path_flag("--study", path)),
            self.baseline.as_ref().map(|path| path_flag("--baseline", path)),
            self.detailed.then(|| "--detailed".to_owned()),
            (!self.nemeses.is_empty()).then(|| format!("--nemeses {}", shell_quote(&self.nemeses.join(",")))),
            self.seeds.given().map(|seeds| format!("--seeds {seeds:?}")),
            duration.map(|duration| format!("--duration {duration}")),
            self.nodes.map(|nodes| format!("--nodes {nodes}")),
            (self.latency != Latency::default()).then(|| format!("--latency {}", self.latency)),
        ];
        let args = self.systems.lists().into_iter().map(|name| shell_quote(&name)).chain(flags.into_iter().flatten());
        Launcher::current().command(&std::iter::once("compare".to_owned()).chain(args).collect::<Vec<_>>().join(" "))
    }
}

pub(super) fn compare(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    arguments.seeds.validate(MAX_SEEDS)?;
    let comparison = Comparison::plan(arguments, registry)?;

    // The histories go to a staging directory, so an interrupted comparison leaves the previous results whole.
    let out_dir = &arguments.out;
    comparison.prepare_output()?;
    interrupt::install_handlers("stopping after the current runs");
    let staging_dir = tempfile::tempdir_in(out_dir).map_err(|error| write_error(out_dir, &error))?;

    let jobs = arguments.jobs.count();
    let mut progress = Progress::new(jobs);
    let profiles = comparison.measure(&mut progress, staging_dir.path())?;
    let decisions = comparison.decide(&profiles, &mut progress)?;
    drop(progress);
    terminal::print_result(&profiles, &comparison.settings, &decisions, arguments.detailed);

    let shrunk_anomalies = examples::shrink_all(&profiles, &comparison.study.requirements, jobs)?;
    save_runs(&profiles, staging_dir.path(), out_dir)?;
    let anomalies = examples::write_all(&shrunk_anomalies, out_dir)?;

    let outcome = comparison.evaluate(profiles, decisions, anomalies);
    comparison.write_files(&outcome)?;
    comparison.print(&outcome);
    arguments.open.show_file(&out_dir.join(PAGE_FILE));
    Ok(outcome.exit_code())
}

/// A comparison whose inputs are valid and whose runs are planned.
struct Comparison<'a> {
    arguments: &'a Arguments,
    study: Study,
    settings: ComparisonSettings,
    baseline: Option<Baseline>,
    experiments: Vec<Experiment>,
}

impl<'a> Comparison<'a> {
    fn plan(arguments: &'a Arguments, registry: &Registry) -> Result<Comparison<'a>> {
        let study = match &arguments.study {
            Some(path) => Study::read(path).map_err(CliError::usage)?,
            None => Study::default(),
        };
        for note in &study.notes {
            output::warn(&format!("note: {note}"));
        }

        let columns = systems::resolve(arguments, &study, registry)?;
        let settings = arguments.settings(&study, &columns, registry)?;

        systems::warn_about_ignored_flags(&columns, &study, &settings, registry);

        // The baseline can be the output directory, which this comparison overwrites.
        let labels: Vec<&str> = columns.iter().map(|column| column.system.label.as_str()).collect();
        let baseline = match &arguments.baseline {
            Some(dir) => Some(Baseline::read(dir, &labels).map_err(CliError::usage)?),
            None => None,
        };

        let first_seed = arguments.seeds.given().map_or(0, |seeds| seeds.start);
        let experiments = columns.iter().map(|column| column.plan(first_seed, &settings)).collect::<Result<_, _>>()?;
        Ok(Comparison { arguments, study, settings, baseline, experiments })
    }

    /// Creates the output directory. Fails if the results would replace a file of the user.
    fn prepare_output(&self) -> Result<()> {
        let out_dir = &self.arguments.out;
        prepare_output_dir(out_dir, &[&[RUNS_DIR][..], &TABLE_FILES].concat())?;

        let labels: Vec<&str> = self.experiments.iter().map(Experiment::label).collect();
        prepare_runs_dir(out_dir, |name| examples::may_write(&out_dir.join(name), &labels))
    }

    /// Runs the experiments, and saves all histories in `runs_dir`. In a study, only the best designs get every run.
    fn measure(&self, progress: &mut Progress, runs_dir: &Path) -> Result<Vec<Profile>> {
        let requirements = &self.study.requirements;
        let has_chosen_seeds = self.has_chosen_seeds();
        let needs_every_run = requirements.is_empty() || self.arguments.detailed || self.baseline.is_some();

        let mut profiles = Vec::new();
        for column in 0..self.experiments.len() {
            profiles.push(self.investigate(column, "", progress, runs_dir, |investigation, jobs| {
                if needs_every_run {
                    investigation.measure(has_chosen_seeds, jobs)
                } else {
                    investigation.measure_required(has_chosen_seeds, jobs)
                }
            })?);
        }

        while let Some(column) = study::unfinished_finalist(&profiles, requirements) {
            self.investigate(column, "the rest of ", progress, runs_dir, |investigation, jobs| {
                investigation.finish(&mut profiles[column], has_chosen_seeds, jobs)
            })?;
        }
        Ok(profiles)
    }

    /// Calls `work` for the design in `column`. The progress shows its label after `prefix`.
    fn investigate<T>(
        &self,
        column: usize,
        prefix: &str,
        progress: &mut Progress,
        runs_dir: &Path,
        work: impl FnOnce(&Investigation<'_>, &Jobs<'_>) -> Result<T, JobsError<MeasureError>>,
    ) -> Result<T> {
        let experiment = &self.experiments[column];
        let label = experiment.label();
        let save = |run: usize, history: &History| {
            let mut bytes = Vec::new();
            formats::write(Format::Jsonl, history, &mut bytes)?;
            fs::write(runs_dir.join(history_file(column, label, run)), bytes)
        };

        let investigation = Investigation { experiment, requirements: &self.study.requirements, save: &save };
        let result = progress.step(&format!("{prefix}{label}"), |jobs| work(&investigation, jobs));
        result.map_err(|error| self.describe_failure(error, label))
    }

    /// Decides about each design. If all miss a requirement, looks for a repair.
    fn decide(&self, profiles: &[Profile], progress: &mut Progress) -> Result<Vec<Decision>> {
        let requirements = &self.study.requirements;
        let mut decisions = study::decide(&profiles.iter().map(Scorecard::new).collect::<Vec<_>>(), requirements);

        let best_status = decisions.iter().map(|decision| decision.status).min();
        if best_status == Some(Status::Missed) && !self.has_chosen_seeds() {
            let result = progress.step("other parameters", |jobs| {
                study::find_repair(profiles, &mut decisions, &self.settings, requirements, jobs)
            });
            result.map_err(|error| self.describe_failure(error, "other parameters"))?;
        }
        Ok(decisions)
    }

    fn describe_failure(&self, error: JobsError<MeasureError>, subject: &str) -> CliError {
        if let JobsError::Failed(MeasureError::Disagreement(trial)) = &error {
            return keep_disputed_run(trial, &self.arguments.out);
        }
        jobs_error(error, subject)
    }

    fn has_chosen_seeds(&self) -> bool {
        self.arguments.seeds.given().is_some() || self.study.seeds.is_some()
    }

    /// Tabulates the measurements, and checks them against the baseline.
    fn evaluate(&self, profiles: Vec<Profile>, decisions: Vec<Decision>, anomalies: Vec<ListedAnomaly>) -> Outcome {
        let cards: Vec<Scorecard> = profiles.iter().map(Scorecard::new).collect();

        let results_table = side_by_side::results_table(&profiles);
        let metrics_table = study::metrics_table(&cards, &self.settings);
        let changes = self.baseline.as_ref().map(|baseline| baseline.compare(&metrics_table));

        Outcome { profiles, anomalies, cards, decisions, results_table, metrics_table, changes }
    }

    fn write_files(&self, outcome: &Outcome) -> Result<()> {
        let command = self.arguments.rerun_command();
        let Outcome { profiles, results_table, metrics_table, .. } = outcome;
        // The contents are in the order of `TABLE_FILES`.
        let contents = [
            side_by_side::render_html(profiles, &self.settings, &outcome.conclusions(), &command),
            side_by_side::render_markdown(profiles, &self.settings, &outcome.conclusions(), &command),
            results_table.csv(),
            metrics_table.csv(),
            side_by_side::staleness_table(profiles).csv(),
        ];

        let out_dir = &self.arguments.out;
        if saved_results::has_other_system(&out_dir.join(RESULTS_FILE), results_table) {
            saved_results::keep_tables(out_dir, "comparison", &TABLE_FILES)?;
        }
        TABLE_FILES.iter().zip(&contents).try_for_each(|(name, text)| write_file(&out_dir.join(name), text))
    }

    /// Prints the outcome as JSON, or the text that follows the result, depending on the output mode.
    fn print(&self, outcome: &Outcome) {
        emit_json_rows("compare", &outcome.results_table);
        if self.settings.is_detailed {
            emit_json_rows("metric", &outcome.metrics_table);
        }
        for decision in &outcome.decisions {
            emit_json("decision", decision);
        }
        for change in outcome.changed_figures() {
            emit_json("change", change);
        }

        terminal::print_rest(&outcome.profiles, &self.settings, &outcome.conclusions(), self.arguments.detailed);
        print_info(&format!("Charts and details: {}", self.arguments.out.join(PAGE_FILE).display()));
        if let Some(command) = self.next_command(outcome).filter(|_| outcome.decisions.is_empty()) {
            print_info(&format!("Try next: {command}"));
        }
    }

    fn next_command(&self, outcome: &Outcome) -> Option<String> {
        let comparison =
            side_by_side::next_comparison(&outcome.cards).map(|arguments| Launcher::current().command(arguments));
        let explanation = outcome.anomalies.first().map(|anomaly| anomaly.command.clone());
        let details = (!self.arguments.detailed).then(|| format!("{} --detailed", self.arguments.rerun_command()));
        comparison.or(explanation).or(details)
    }
}

/// The measurements of a comparison, and the conclusions from them.
struct Outcome {
    profiles: Vec<Profile>,
    anomalies: Vec<ListedAnomaly>,
    cards: Vec<Scorecard>,
    decisions: Vec<Decision>,
    results_table: Table,
    metrics_table: Table,
    changes: Option<Changes>,
}

impl Outcome {
    fn conclusions(&self) -> Conclusions<'_> {
        Conclusions {
            cards: &self.cards,
            anomalies: &self.anomalies,
            decisions: &self.decisions,
            changes: self.changes.as_ref(),
        }
    }

    fn changed_figures(&self) -> impl Iterator<Item = &Change> {
        self.changes.iter().flat_map(|changes| &changes.list)
    }

    fn exit_code(&self) -> u8 {
        if self.changed_figures().any(|change| change.direction == Direction::Worse) {
            return 1;
        }
        study::exit_code(&self.decisions)
    }
}

/// Returns the name of the file for a run's history. It starts with the column, because labels can be similar.
fn history_file(column: usize, label: &str, run: usize) -> String {
    format!("{}-{}.jsonl", column + 1, dir_name(label, &format!("{run:03}")))
}

/// Describes why the runs of `subject` ended early. Their total is unknown, because results decide which runs follow.
fn jobs_error(error: JobsError<MeasureError>, subject: &str) -> CliError {
    match error {
        JobsError::Stopped { .. } => CliError::interrupted(format!("{subject}: interrupted; nothing was written")),
        JobsError::Failed(MeasureError::Plan(error) | MeasureError::Search(SearchError::Plan(error))) => {
            CliError::usage(format!("{subject}: {error}"))
        }
        JobsError::Failed(error) => CliError::internal(format!("{subject}: {error}")),
    }
}

/// Writes a run on which the two checkers disagree, and returns the error that names its directory.
fn keep_disputed_run(trial: &Trial, out_dir: &Path) -> CliError {
    let dir = out_dir.join(netsplit_core::capsule::run_dir_name(&trial.case));
    match trial.write(&dir).and_then(|()| netsplit_core::capsule::update_latest_link(&dir)) {
        Ok(()) => CliError::internal(format!("{DISAGREEMENT} with the files in {}", dir.display())),
        Err(error) => write_error(&dir, &error),
    }
}

/// Moves the histories from `staging_dir` to the output directory, and lists them in a table.
fn save_runs(profiles: &[Profile], staging_dir: &Path, out_dir: &Path) -> Result<()> {
    let table = side_by_side::runs_table(profiles, &|column, run| history_file(column, profiles[column].label(), run));
    let runs_dir = out_dir.join(RUNS_DIR);
    replace_runs(&runs_dir, staging_dir, &table.csv()).map_err(|error| write_error(&runs_dir, &error))
}

/// Replaces the contents of `runs_dir` with the histories in `new_runs_dir` and the table of the runs.
fn replace_runs(runs_dir: &Path, new_runs_dir: &Path, runs_csv: &str) -> std::io::Result<()> {
    let claim = netsplit_core::output_dir::claim_and_clear(runs_dir)?;
    claim.write(&format!("{RUNS_DIR}/runs.csv"), runs_csv)?;
    for entry in fs::read_dir(new_runs_dir)? {
        let entry = entry?;
        fs::rename(entry.path(), runs_dir.join(entry.file_name()))?;
    }
    Ok(())
}
