//! `netsplit compare`: runs several systems under the same faults and prints one table.

mod examples;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use netsplit_checker::History;
use netsplit_checker::formats::{self, Format};

use super::config::{resolve_registry, with_observed_timeouts};
use super::planted_bugs::{emit_json_rows, write_file};
use super::progress_bar::with_bar;
use super::{CliError, cpu_count, create_output_dir, interrupt, output, print_important, print_info, write_error};
use crate::cluster::built_in::BuiltInServer;
use crate::plan::LinkLatency;
use crate::registry::Registry;
use crate::report::format_count;
use crate::rerun_command::Launcher;
use crate::untrusted::shell_quote;
use netsplit_campaign::jobs::JobsError;
use netsplit_compare::matrix::counterexamples::dir_name;
use netsplit_compare::measure::{ComparedSystem, Experiment, MeasureError, Profile, Settings};
use netsplit_compare::side_by_side::{self, ListedAnomaly};

const EXAMPLES: &str = "\
Examples:
  netsplit compare
      Compare a ping-pong service and three link shorteners (Redis, quorum
      and CRDT).
  netsplit compare raft redis-failover ./netsplit.toml
      Compare two example systems with your own server.
  netsplit compare --nemeses power-loss --seeds 10 redis redis-everysec
      Compare two systems under power loss, with 10 seeds.

The exit code is 0 if the table was written, even if it shows violations.";

const DEFAULT_SYSTEMS: [&str; 4] = ["ping-pong", "redis", "quorum", "crdt"];
const DEFAULT_NEMESES: &str = "partition,crash";
const DEFAULT_SEED_COUNT: u64 = 2;

/// The directory for the history of every run, below the output directory.
const RUNS_DIR: &str = "compare-runs";

/// The width of the table and of the text around it.
const COLUMNS: usize = 80;

/// The default run duration for real programs, which often need more than ten seconds to detect a failure and elect a
/// new leader.
const DEFAULT_REAL_PROGRAM_DURATION: Duration = Duration::from_secs(30);

/// Arguments of `compare`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// Systems to compare. Each is a name from `netsplit list systems` or the path to a config file [default: ping-pong
    /// redis quorum crdt]
    #[arg(value_name = "SYSTEM")]
    systems: Vec<String>,
    /// Comma-separated list of faults to inject. Each entry is tested separately. Use `+` to combine faults in the same
    /// run, as in `partition+crash`
    #[arg(long, alias = "nemesis", value_name = "NAMES", value_delimiter = ',', default_value = DEFAULT_NEMESES)]
    nemeses: Vec<String>,
    /// Number of times to repeat every measurement, with new requests, link latencies and faults [default: 2, or 1 when
    /// testing real programs]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=1000))]
    seeds: Option<u64>,
    /// Length of each run, in simulated time. The faults that measure availability and downtime last half as long,
    /// but at least 4s
    /// [default: 10s, or 30s when testing real programs]
    #[arg(long, alias = "time-limit", value_name = "TIME", value_parser = humantime::parse_duration)]
    duration: Option<Duration>,
    /// Number of nodes [default: 5, or the number in the config file]
    #[arg(long, value_name = "N")]
    nodes: Option<usize>,
    /// One-way network latency: a fixed value such as `20ms`, or a range such as `5ms..15ms`
    #[arg(long, value_name = "TIME", default_value_t)]
    latency: LinkLatency,
    /// Number of parallel runs [default: the number of CPU cores]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Output directory for the page, the CSV file, the reports and the histories
    #[arg(long, value_name = "DIR", default_value = "results/compare")]
    out: PathBuf,
}

impl Arguments {
    fn settings(&self, systems: &[ComparedSystem], registry: &Registry) -> Result<Settings, CliError> {
        let canonical_name = |name: &String| {
            let nemeses = registry.parse_nemesis_list(name).map_err(CliError::usage)?;
            Ok(nemeses.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join("+"))
        };
        let nemeses = self.nemeses.iter().map(canonical_name).collect::<Result<_, CliError>>()?;
        let has_real_programs = systems.iter().any(|system| system.registry.cluster().is_some());
        let duration = self.duration.unwrap_or(if has_real_programs {
            DEFAULT_REAL_PROGRAM_DURATION
        } else {
            Settings::DEFAULT_DURATION
        });
        let seeds = self.seeds.unwrap_or(if has_real_programs { 1 } else { DEFAULT_SEED_COUNT });
        Ok(Settings { nemeses, seeds, duration, nodes: self.nodes, latency: self.latency })
    }

    /// Looks up the systems to compare. If none is specified and the default systems are not registered, as in a user's
    /// own binary, returns all registered systems.
    fn resolve_systems(&self, registry: &Registry) -> Result<Vec<ComparedSystem>, CliError> {
        let names: Vec<&str> = if !self.systems.is_empty() {
            self.systems
                .iter()
                .flat_map(|name| if is_config_path(name) { vec![&**name] } else { name.split(',').collect() })
                .collect()
        } else if DEFAULT_SYSTEMS.iter().all(|name| registry.system(name).is_ok()) {
            DEFAULT_SYSTEMS.to_vec()
        } else {
            registry.systems().iter().map(|system| system.name).collect()
        };
        if let Some((_, name)) = names.iter().enumerate().find(|(index, name)| names[..*index].contains(name)) {
            return Err(CliError::usage(format!("`{name}` is listed twice")));
        }
        let mut systems = names.iter().map(|name| resolve_system(name, registry)).collect::<Result<Vec<_>, _>>()?;
        // Two config files can describe systems with the same name, so label such systems by their paths.
        let system_names: Vec<&str> = systems.iter().map(|compared_system| compared_system.system.name).collect();
        for (compared_system, name) in systems.iter_mut().zip(names) {
            if system_names.iter().filter(|other_name| **other_name == compared_system.system.name).count() > 1 {
                name.clone_into(&mut compared_system.label);
            }
        }
        Ok(systems)
    }

    /// Returns the command that produces the same results.
    fn rerun_command(&self) -> String {
        let nemeses = self.nemeses.join(",");
        let duration = self.duration.map(|duration| humantime::format_duration(duration).to_string().replace(' ', ""));
        let flags = [
            (nemeses != DEFAULT_NEMESES).then(|| format!("--nemeses {nemeses}")),
            self.seeds.map(|seeds| format!("--seeds {seeds}")),
            duration.map(|duration| format!("--duration {duration}")),
            self.nodes.map(|nodes| format!("--nodes {nodes}")),
            (!self.latency.is_default()).then(|| format!("--latency {}", self.latency)),
        ];
        let args = self.systems.iter().map(|name| shell_quote(name)).chain(flags.into_iter().flatten());
        Launcher::current().command(&std::iter::once("compare".to_owned()).chain(args).collect::<Vec<_>>().join(" "))
    }
}

/// Returns `true` if `name` is the path of a config file. System names contain neither dots nor path separators.
fn is_config_path(name: &str) -> bool {
    name.contains(['.', '/', '\\'])
}

fn resolve_system(name: &str, registry: &Registry) -> Result<ComparedSystem, CliError> {
    let config_path = is_config_path(name).then(|| Path::new(name));
    let builtin_server = registry.builtin_servers().iter().find(|server| server.name == name);
    if let Some(install_hint) = builtin_server.and_then(BuiltInServer::install_hint) {
        return Err(CliError::internal(format!("{name}: {install_hint}")));
    }
    let registry = with_observed_timeouts(resolve_registry(config_path, Some(name), registry)?);
    let system = match registry.cluster() {
        Some(cluster) => cluster.system(),
        None => registry.system(name).map_err(CliError::usage)?,
    };
    Ok(ComparedSystem { label: system.name.to_owned(), system, registry })
}

pub(super) fn compare(arguments: &Arguments, registry: &Registry) -> Result<u8, CliError> {
    let systems = arguments.resolve_systems(registry)?;
    let settings = arguments.settings(&systems, registry)?;
    let plan_experiment = |system: ComparedSystem| {
        let label = system.label.clone();
        Experiment::plan(system, &settings).map_err(|error| CliError::usage(format!("{label}: {error}")))
    };
    let experiments = systems.into_iter().map(plan_experiment).collect::<Result<Vec<_>, _>>()?;
    let out_dir = &arguments.out;
    create_output_dir(out_dir)?;
    interrupt::install_handlers("stopping after the current runs");
    let jobs = arguments.jobs.map_or_else(cpu_count, usize::from);
    // An interrupted comparison leaves the previous results whole.
    let staging_dir = tempfile::tempdir_in(out_dir).map_err(|error| write_error(out_dir, &error))?;
    let new_runs_dir = staging_dir.path().join(RUNS_DIR);
    create_output_dir(&new_runs_dir)?;
    let profiles = run_experiments(&experiments, jobs, &new_runs_dir)?;
    let shrunk_anomalies = examples::shrink_all(&profiles, jobs)?;
    output::print_progress("");

    let runs_table =
        side_by_side::runs_table(&profiles, &|column, run| history_file(column, profiles[column].label(), run));
    write_file(&new_runs_dir.join("runs.csv"), &runs_table.csv())?;
    replace_dir(&new_runs_dir, &out_dir.join(RUNS_DIR))?;
    let anomalies = examples::write_all(&shrunk_anomalies, out_dir)?;
    let results_table = side_by_side::results_table(&profiles);
    let html_path = out_dir.join("compare.html");
    let csv_path = out_dir.join("compare.csv");
    write_file(&html_path, &side_by_side::render_html(&profiles, &settings, &anomalies, &arguments.rerun_command()))?;
    write_file(&csv_path, &results_table.csv())?;

    emit_json_rows("compare", &results_table);
    print_results(&profiles, &settings, &anomalies);
    print_info(&format!("\nCharts  {}\nCSV     {}", html_path.display(), csv_path.display()));
    Ok(0)
}

/// Returns the name of the file for a run's history. It starts with the column, because labels can be similar.
fn history_file(column: usize, label: &str, run: usize) -> String {
    format!("{}-{}.jsonl", column + 1, dir_name(label, &format!("{run:03}")))
}

/// Runs the experiments, and saves all histories in `runs_dir`.
fn run_experiments(experiments: &[Experiment], jobs: usize, runs_dir: &Path) -> Result<Vec<Profile>, CliError> {
    let total_runs: usize = experiments.iter().map(Experiment::run_count).sum();
    let mut profiles = Vec::new();
    let mut finished_runs = 0;
    for (column, experiment) in experiments.iter().enumerate() {
        let label = experiment.label();
        let run_count = format_count(experiment.run_count(), "run");
        output::print_progress(&format!("[{}/{}] Running {label} ({run_count})", column + 1, experiments.len()));
        let save = |run: usize, history: &History| {
            let mut bytes = Vec::new();
            formats::write(Format::Jsonl, history, &mut bytes)?;
            fs::write(runs_dir.join(history_file(column, label, run)), bytes)
        };
        let profile = with_bar(jobs, |jobs, _| experiment.run(jobs, &save));
        profiles.push(profile.map_err(|error| jobs_error(error, label, finished_runs, total_runs))?);
        finished_runs += experiment.run_count();
    }
    Ok(profiles)
}

/// Describes why a batch of runs ended early. `earlier_runs` of `total_runs` had finished before the batch.
fn jobs_error(error: JobsError<MeasureError>, subject: &str, earlier_runs: usize, total_runs: usize) -> CliError {
    match error {
        JobsError::Stopped { done, .. } => {
            interrupt::nothing_written_error(earlier_runs as u64 + done, total_runs as u64)
        }
        JobsError::Failed(MeasureError::Plan(error)) => CliError::usage(format!("{subject}: {error}")),
        JobsError::Failed(error) => CliError::internal(format!("{subject}: {error}")),
    }
}

fn replace_dir(new_dir: &Path, dir: &Path) -> Result<(), CliError> {
    if dir.exists() {
        fs::remove_dir_all(dir).map_err(|error| write_error(dir, &error))?;
    }
    fs::rename(new_dir, dir).map_err(|error| write_error(dir, &error))
}

fn print_results(profiles: &[Profile], settings: &Settings, anomalies: &[ListedAnomaly]) {
    let wrap = |text: &str| {
        let options = textwrap::Options::new(COLUMNS).subsequent_indent("  ").break_words(false);
        textwrap::fill(text, options.word_splitter(textwrap::WordSplitter::NoHyphenation))
    };
    print_info(&format!("{}\n", wrap(&side_by_side::title(profiles, settings))));
    side_by_side::summary(profiles).to_terminal_text().lines().for_each(print_important);
    for paragraphs in [side_by_side::notes(profiles, settings), side_by_side::trade_offs(profiles)] {
        print_info("");
        for paragraph in paragraphs {
            wrap(&paragraph).lines().for_each(print_important);
        }
    }
    if !anomalies.is_empty() {
        print_info("\nAnomalies, and the commands that show them:");
    }
    for ListedAnomaly { description, command, .. } in anomalies {
        print_important(&format!("  {description}"));
        print_important(&format!("    {command}"));
    }
}
