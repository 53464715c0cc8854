//! `netsplit compare`: runs several systems under the same faults and prints one table.

use std::path::{Path, PathBuf};
use std::time::Duration;

use netsplit_checker::formats::{self, Format};
use serde_json::json;

use super::config::{resolve_registry, with_observed_timeouts};
use super::planted_bugs::{emit_json_rows, write_file};
use super::progress_bar::with_bar;
use super::{CliError, cpu_count, create_output_dir, interrupt, output, print_important, print_info};
use crate::cluster::built_in::BuiltInServer;
use crate::plan::LinkLatency;
use crate::registry::Registry;
use crate::report::format_count;
use crate::rerun_command::Launcher;
use crate::untrusted::shell_quote;
use netsplit_campaign::jobs::JobsError;
use netsplit_compare::compare::page::{self, AnomalyExample};
use netsplit_compare::compare::profile::{Anomaly, AnomalySource, Profile};
use netsplit_compare::compare::{ComparedSystem, Experiment, Settings, tables};
use netsplit_compare::comparison::counterexamples;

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
const DEFAULT_SEED_COUNT: u64 = 1;
const DEFAULT_DURATION: Duration = Duration::from_secs(10);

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
    /// Number of seeds to run for each workload and each entry in --nemeses
    #[arg(long, value_name = "N", default_value_t = DEFAULT_SEED_COUNT, value_parser = clap::value_parser!(u64).range(1..=1000))]
    seeds: u64,
    /// Length of each run, in simulated time. The faults that measure availability and downtime last half as long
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
    /// Output directory for compare.html and compare.csv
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
        let duration =
            self.duration.unwrap_or(if has_real_programs { DEFAULT_REAL_PROGRAM_DURATION } else { DEFAULT_DURATION });
        Ok(Settings { nemeses, seeds: self.seeds, duration, nodes: self.nodes, latency: self.latency })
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
            (self.seeds != DEFAULT_SEED_COUNT).then(|| format!("--seeds {}", self.seeds)),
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
    let profiles = run_experiments(&experiments, arguments.jobs.map_or_else(cpu_count, usize::from))?;

    let examples = write_examples(&profiles, out_dir)?;
    let (title, csv_table) = (tables::title(&profiles, &settings), tables::csv_table(&profiles));
    let (html_path, csv_path) = (out_dir.join("compare.html"), out_dir.join("compare.csv"));
    write_file(&html_path, &page::render_html(&profiles, &settings, &examples, &arguments.rerun_command()))?;
    write_file(&csv_path, &csv_table.csv())?;

    emit_json_rows("compare", &csv_table);
    print_info(&format!("{title}\n"));
    tables::summary(&profiles).to_terminal_text().lines().for_each(print_important);
    for note in profiles.iter().filter_map(tables::describe_inconclusive) {
        print_info("");
        output::print_indented(&note);
    }
    if !examples.is_empty() {
        print_info("\nAnomalies, and the commands that show them:");
    }
    for AnomalyExample { description, command } in &examples {
        print_important(&format!("  {description}"));
        print_important(&format!("    {command}"));
    }
    print_info(&format!("\nCharts  {}\nCSV     {}", html_path.display(), csv_path.display()));
    Ok(0)
}

fn run_experiments(experiments: &[Experiment], jobs: usize) -> Result<Vec<Profile>, CliError> {
    let total_runs: usize = experiments.iter().map(Experiment::run_count).sum();
    let (mut profiles, mut finished_runs) = (Vec::new(), 0);
    for (number, experiment) in (1..).zip(experiments) {
        let (label, run_count) = (experiment.label(), experiment.run_count());
        output::print_progress(&format!(
            "[{number}/{}] Running {label} ({})",
            experiments.len(),
            format_count(run_count, "run")
        ));
        profiles.push(with_bar(jobs, |jobs, _| experiment.run(jobs)).map_err(|jobs_error| match jobs_error {
            JobsError::Stopped { done, .. } => {
                interrupt::nothing_written_error(finished_runs as u64 + done, total_runs as u64)
            }
            JobsError::Failed(error) => CliError::internal(format!("{label}: {error}")),
        })?);
        finished_runs += run_count;
    }
    output::print_progress("");
    Ok(profiles)
}

/// Writes the schedules and histories that the anomalies' commands need, and returns the commands.
///
/// With `--format json`, this also prints each anomaly.
fn write_examples(profiles: &[Profile], out_dir: &Path) -> Result<Vec<AnomalyExample>, CliError> {
    let mut examples = Vec::new();
    for profile in profiles {
        let write_file = |name: &str, extension: &str, text: &str| {
            let path = out_dir.join(counterexamples::dir_name(&profile.label, name)).with_extension(extension);
            write_file(&path, text).map(|()| shell_quote(&path.to_string_lossy()))
        };
        for anomaly in &profile.anomalies {
            let command = match &anomaly.source {
                AnomalySource::Run { caller, arguments, seed, schedule } => {
                    let file = schedule.as_ref().map(|text| write_file("partition", "toml", text)).transpose()?;
                    let schedule_flag = file.map(|file| format!(" --schedule {file}")).unwrap_or_default();
                    caller.run_command(&format!("run {arguments}{schedule_flag}"), &seed.to_string())
                }
                AnomalySource::History { history, model } => {
                    let mut bytes = Vec::new();
                    formats::write(Format::Jsonl, history, &mut bytes).expect("writing to memory cannot fail");
                    let file = write_file(&anomaly.name, "jsonl", &String::from_utf8_lossy(&bytes))?;
                    Launcher::for_system(profile.system.name).command(&format!("check {file} --model {model}"))
                }
            };
            let Anomaly { name, status, .. } = anomaly;
            output::emit_json(
                "anomaly",
                &json!({ "system": profile.label, "anomaly": name, "status": status, "command": command }),
            );
            examples.push(AnomalyExample { description: tables::describe_anomaly(profile, anomaly), command });
        }
    }
    Ok(examples)
}
