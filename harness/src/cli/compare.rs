//! `netsplit compare`: runs several systems under the same faults and prints one table.

use std::path::{Path, PathBuf};
use std::time::Duration;

use netsplit_checker::formats::{self, Format};
use serde_json::json;

use super::bar::with_bar;
use super::config::{resolve_registry, with_observed_timeouts};
use super::planted_bugs::{emit_json_rows, write_file};
use super::{CliError, cpu_count, create_output_dir, interrupt, output, print_important, print_info};
use crate::cluster::ready_made::BuiltInServer;
use crate::plan::LinkLatency;
use crate::registry::Registry;
use crate::report::count;
use crate::rerun_command::Launcher;
use crate::untrusted::shell_quote;
use netsplit_campaign::jobs::JobsError;
use netsplit_compare::compare::page::{self, Example};
use netsplit_compare::compare::profile::{Anomaly, Profile, Source};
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
const DEFAULT_SEEDS: u64 = 1;
const DEFAULT_DURATION: Duration = Duration::from_secs(10);

/// Real servers often need more than ten seconds to detect a failure and elect a new leader.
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
    #[arg(long, value_name = "N", default_value_t = DEFAULT_SEEDS, value_parser = clap::value_parser!(u64).range(1..=1000))]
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
    fn settings(&self, subjects: &[ComparedSystem], registry: &Registry) -> Result<Settings, CliError> {
        let canonical_name = |name: &String| {
            let nemeses = registry.nemeses_named(name).map_err(CliError::usage)?;
            Ok(nemeses.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join("+"))
        };
        let nemeses = self.nemeses.iter().map(canonical_name).collect::<Result<_, CliError>>()?;
        let has_programs = subjects.iter().any(|subject| subject.registry.cluster().is_some());
        let duration =
            self.duration.unwrap_or(if has_programs { DEFAULT_REAL_PROGRAM_DURATION } else { DEFAULT_DURATION });
        Ok(Settings { nemeses, seeds: self.seeds, duration, nodes: self.nodes, latency: self.latency })
    }

    /// Looks up the systems to compare. If none is specified and the default systems are not registered, as in a user's
    /// own binary, returns all registered systems.
    fn subjects(&self, registry: &Registry) -> Result<Vec<ComparedSystem>, CliError> {
        let names: Vec<&str> = if !self.systems.is_empty() {
            self.systems
                .iter()
                .flat_map(|name| if is_config(name) { vec![&**name] } else { name.split(',').collect() })
                .collect()
        } else if DEFAULT_SYSTEMS.iter().all(|name| registry.system(name).is_ok()) {
            DEFAULT_SYSTEMS.to_vec()
        } else {
            registry.systems().iter().map(|system| system.name).collect()
        };
        if let Some((_, name)) = names.iter().enumerate().find(|(index, name)| names[..*index].contains(name)) {
            return Err(CliError::usage(format!("`{name}` is listed twice")));
        }
        let mut subjects = names.iter().map(|name| resolve_subject(name, registry)).collect::<Result<Vec<_>, _>>()?;
        // Two config files can describe systems with the same name, so label such systems by their paths.
        let system_names: Vec<&str> = subjects.iter().map(|subject| subject.system.name).collect();
        for (subject, name) in subjects.iter_mut().zip(names) {
            if system_names.iter().filter(|other| **other == subject.system.name).count() > 1 {
                name.clone_into(&mut subject.label);
            }
        }
        Ok(subjects)
    }

    /// Returns the command that produces the same results.
    fn command(&self) -> String {
        let nemeses = self.nemeses.join(",");
        let duration = self.duration.map(|duration| humantime::format_duration(duration).to_string().replace(' ', ""));
        let flags = [
            (nemeses != DEFAULT_NEMESES).then(|| format!("--nemeses {nemeses}")),
            (self.seeds != DEFAULT_SEEDS).then(|| format!("--seeds {}", self.seeds)),
            duration.map(|duration| format!("--duration {duration}")),
            self.nodes.map(|nodes| format!("--nodes {nodes}")),
            (!self.latency.is_default()).then(|| format!("--latency {}", self.latency)),
        ];
        let args = self.systems.iter().map(|name| shell_quote(name)).chain(flags.into_iter().flatten());
        Launcher::current().command(&std::iter::once("compare".to_owned()).chain(args).collect::<Vec<_>>().join(" "))
    }
}

/// Returns `true` if `name` is the path of a config file. System names contain neither dots nor path separators.
fn is_config(name: &str) -> bool {
    name.contains(['.', '/', '\\'])
}

fn resolve_subject(name: &str, registry: &Registry) -> Result<ComparedSystem, CliError> {
    let config = is_config(name).then(|| Path::new(name));
    let built_in = registry.builtin_servers().iter().find(|server| server.name == name);
    if let Some(install_hint) = built_in.and_then(BuiltInServer::install_hint) {
        return Err(CliError::internal(format!("{name}: {install_hint}")));
    }
    let registry = with_observed_timeouts(resolve_registry(config, Some(name), registry)?);
    let system = match registry.cluster() {
        Some(cluster) => cluster.system(),
        None => registry.system(name).map_err(CliError::usage)?,
    };
    Ok(ComparedSystem { label: system.name.to_owned(), system, registry })
}

pub(super) fn compare(arguments: &Arguments, registry: &Registry) -> Result<u8, CliError> {
    let subjects = arguments.subjects(registry)?;
    let settings = arguments.settings(&subjects, registry)?;
    let plan = |subject: ComparedSystem| {
        let label = subject.label.clone();
        Experiment::plan(subject, &settings).map_err(|error| CliError::usage(format!("{label}: {error}")))
    };
    let experiments = subjects.into_iter().map(plan).collect::<Result<Vec<_>, _>>()?;
    let out = &arguments.out;
    create_output_dir(out)?;
    interrupt::install_handlers("stopping after the current runs");
    let profiles = measure(&experiments, arguments.jobs.map_or_else(cpu_count, usize::from))?;

    let examples = write_examples(&profiles, out)?;
    let (title, csv) = (tables::title(&profiles, &settings), tables::csv(&profiles));
    let (html_path, csv_path) = (out.join("compare.html"), out.join("compare.csv"));
    write_file(&html_path, &page::html(&profiles, &settings, &examples, &arguments.command()))?;
    write_file(&csv_path, &csv.csv())?;

    emit_json_rows("compare", &csv);
    print_info(&format!("{title}\n"));
    tables::summary(&profiles).terminal().lines().for_each(print_important);
    for note in profiles.iter().filter_map(tables::describe_inconclusive) {
        print_info("");
        output::print_indented(&note);
    }
    if !examples.is_empty() {
        print_info("\nAnomalies, and the commands that show them:");
    }
    for Example { description, command } in &examples {
        print_important(&format!("  {description}"));
        print_important(&format!("    {command}"));
    }
    print_info(&format!("\nCharts  {}\nCSV     {}", html_path.display(), csv_path.display()));
    Ok(0)
}

fn measure(experiments: &[Experiment], jobs: usize) -> Result<Vec<Profile>, CliError> {
    let total: usize = experiments.iter().map(Experiment::run_count).sum();
    let (mut profiles, mut finished_runs) = (Vec::new(), 0);
    for (number, experiment) in (1..).zip(experiments) {
        let (label, runs) = (experiment.label(), experiment.run_count());
        output::progress(&format!("[{number}/{}] Running {label} ({})", experiments.len(), count(runs, "run")));
        profiles.push(with_bar(jobs, |jobs, _| experiment.run(jobs)).map_err(|halted| match halted {
            JobsError::Stopped { done, .. } => {
                interrupt::nothing_written_error(finished_runs as u64 + done, total as u64)
            }
            JobsError::Failed(error) => CliError::internal(format!("{label}: {error}")),
        })?);
        finished_runs += runs;
    }
    output::progress("");
    Ok(profiles)
}

/// Writes the schedules and histories that the anomalies' commands need, and returns the commands.
///
/// With `--format json`, this also prints each anomaly.
fn write_examples(profiles: &[Profile], out: &Path) -> Result<Vec<Example>, CliError> {
    let mut examples = Vec::new();
    for profile in profiles {
        let write_file = |name: &str, extension: &str, text: &str| {
            let path = out.join(counterexamples::dir_name(&profile.label, name)).with_extension(extension);
            write_file(&path, text).map(|()| shell_quote(&path.to_string_lossy()))
        };
        for anomaly in &profile.anomalies {
            let command = match &anomaly.source {
                Source::Run { caller, arguments, seed, schedule } => {
                    let file = schedule.as_ref().map(|text| write_file("partition", "toml", text)).transpose()?;
                    let flag = file.map(|file| format!(" --schedule {file}")).unwrap_or_default();
                    caller.run_command(&format!("run {arguments}{flag}"), &seed.to_string())
                }
                Source::History { history, model } => {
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
            examples.push(Example { description: tables::describe_anomaly(profile, anomaly), command });
        }
    }
    Ok(examples)
}
