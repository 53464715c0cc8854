//! The command-line flags that select plans, shared by every command that generates plans.

mod header;
mod ignored;
mod inline_faults;
pub(super) mod start_date;
mod target;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use netsplit_core::exhaustive::placements::choose_families;
use netsplit_core::exhaustive::{Search, SearchError};
use netsplit_core::model::{self, Model};
use netsplit_core::plan::case::Case;
use netsplit_core::plan::schedule::{self, ScheduleError};
use netsplit_core::plan::{BadConfig, Config, LinkLatency, RedisKind, Setting, default_mix, seeds};
use netsplit_core::registry::Registry;
use netsplit_core::rerun_command::Launcher;
use netsplit_core::untrusted;
use netsplit_nemesis::NONE;
use netsplit_nemesis::hooks::THRESHOLDS;
use netsplit_runtime::system::System;
pub(super) use start_date::DateArgument;
pub(super) use target::{config_path, find_server, resolve_registry};

use super::{CliError, Result};

/// The maximum size of a fault schedule file.
const MAX_SCHEDULE_BYTES: u64 = 4 << 20;

/// The flag that replaces a system's own guarantee.
#[derive(clap::Args)]
pub(super) struct ModelArgument {
    /// Check for a consistency model, such as `linearizable`. `durable` fails only on lost writes. The others are
    /// serializable, sequential, causal, timeline and eventual [default: the system's own guarantee]
    #[arg(id = "model", long, value_name = "MODEL", value_parser = model::parse)]
    pub(super) level: Option<Model>,
}

/// The flags that select the system, the workload and the faults.
#[derive(clap::Args)]
#[command(next_help_heading = "Test options")]
pub(super) struct PlanArguments {
    /// A system from `netsplit list`, with optional parameters as in `quorum:r=1`, or the path to a config file [default:
    /// the first system in the output of `netsplit list systems`]
    #[arg(value_name = "SYSTEM|FILE", help_heading = None)]
    target: Option<String>,
    /// The operations that clients perform. See `netsplit list workloads` [default: one of the system's supported
    /// workloads, depending on the seed]
    #[arg(long, value_name = "NAME")]
    workload: Option<String>,
    /// Random faults, such as `partition+crash` or `none`. See `netsplit list faults` [default: partitions, crashes and
    /// other faults that the system claims to tolerate, depending on the seed]
    #[arg(long, aliases = ["faults", "nemeses"], value_name = "FAULTS", value_parser = parse_faults_of_one_run)]
    nemesis: Option<String>,
    #[command(flatten)]
    model: ModelArgument,
    /// Inject the faults listed in this TOML file instead of random faults
    ///
    /// Use `netsplit plan` to generate a file that you can edit.
    #[arg(long, value_name = "FILE", conflicts_with = "nemesis")]
    schedule: Option<PathBuf>,
    /// One timed fault, such as `isolate=n1,at=2s,for=3s`. It has the keys of a schedule file, and it replaces the random
    /// faults. A list of hosts is `[n1,n2]`. Repeat the option for several faults
    #[arg(long, value_name = "KEYS", value_parser = inline_faults::parse, conflicts_with_all = ["nemesis", "schedule"])]
    fault: Vec<String>,
    /// Number of nodes [default: 5, or 3 to 5 by seed under the default faults]
    ///
    /// Only the example systems vary in size, and a config file has its own number.
    /// For a service of a Compose file, set `override.NAME.replicas` in the config file instead.
    #[arg(long, value_name = "N")]
    nodes: Option<usize>,
    /// Number of clients [default: 10, or by seed for real programs and under the default faults]
    #[arg(long, value_name = "N")]
    clients: Option<usize>,
    /// Simulated length of each run [default: 30s, or 15s to 30s by seed under the default faults]
    ///
    /// Only the example systems get the shorter runs. For an application, the default depends on the seed.
    #[arg(long = "duration", alias = "time-limit", value_name = "TIME", value_parser = humantime::parse_duration)]
    time_limit: Option<Duration>,
    /// Total operations per simulated second [default: 70, or by seed for real programs and under the default faults]
    #[arg(long, value_name = "N")]
    rate: Option<u32>,
    /// One-way network latency. Use a value such as `20ms`. If you give a range, each network link gets a random latency in that
    /// range
    #[arg(long, value_name = "TIME", default_value_t)]
    latency: LinkLatency,
    /// The kind of Redis server to use for systems that store their data in Redis
    #[arg(long, value_name = "KIND", value_enum, default_value_t = RedisKind::Embedded)]
    pub(super) redis: RedisKind,
    /// Run real programs, such as your server, as ordinary processes in real time instead of simulated time. The run
    /// cannot be replayed, and the programs are not isolated from the host
    #[arg(long)]
    real_time: bool,
    #[command(flatten)]
    date: DateArgument,
    /// Allow `--nemesis swarm` (a random mix of faults) to inject faults that the system does not claim to tolerate
    #[arg(long = "unclaimed-faults", alias = "beyond")]
    beyond: bool,
    /// When the workload ends, permanently stop a random minority of the nodes, so that the remaining majority must
    /// recover on its own
    #[arg(long)]
    core: bool,
}

/// Refuses a comma, which separates runs in `campaign` and `compare`.
fn parse_faults_of_one_run(text: &str) -> Result<String, String> {
    if text.contains(',') {
        return Err(format!("`+` joins the faults of one run; write `{}`", text.replace(',', "+").escape_debug()));
    }
    Ok(text.to_owned())
}

/// The config of a command, with the registry that has its names.
pub(super) struct PlanSource {
    pub(super) config: Config,
    pub(super) registry: Registry,
    /// The system's name with every parameter that the user gave, even if it has its default value.
    pub(super) given_name: &'static str,
}

impl PlanArguments {
    /// Turns the flags into a config. Fails if a name is unknown or if the schedule file cannot be read.
    pub(super) fn plan_source(&self, registry: &Registry) -> Result<PlanSource> {
        let registry = self.target_registry(registry)?;
        let given_name = self.system(&registry)?.name;
        super::ignored_flags::warn_about_nodes(&registry, [given_name], self.nodes);

        let defaults = Config::default();
        let config = Config {
            system: given_name.to_owned(),
            model: self.model.level,
            workload: self.workload.clone().unwrap_or(defaults.workload),
            nemesis: self.nemesis.clone().unwrap_or(defaults.nemesis),
            nodes: self.nodes.unwrap_or_else(|| Config::default_nodes(&registry)),
            clients: self.clients.unwrap_or(defaults.clients),
            time_limit: self.time_limit.unwrap_or(defaults.time_limit),
            rate: self.rate.unwrap_or(defaults.rate),
            redis: self.redis,
            beyond: self.beyond,
            core: self.core,
            latency: self.latency,
            schedule: None,
            left_to_seed: self.left_to_seed(),
        };
        let config = config.normalized(&registry)?;
        self.check_system(&config, &registry)?;

        let source = PlanSource { config, registry, given_name };
        source.with_schedule(self.schedule.as_deref())?.with_inline_faults(&self.fault)
    }

    /// Returns the settings that have no flag. The size varies only together with the faults.
    fn left_to_seed(&self) -> BTreeSet<Setting> {
        let has_default_faults = self.nemesis.is_none() && self.schedule.is_none() && self.fault.is_empty();
        let settings = [
            self.workload.is_none().then_some(Setting::Workload),
            has_default_faults.then_some(Setting::Nemesis),
            (has_default_faults && self.nodes.is_none()).then_some(Setting::Nodes),
            self.time_limit.is_none().then_some(Setting::Duration),
            self.clients.is_none().then_some(Setting::Clients),
            self.rate.is_none().then_some(Setting::Rate),
        ];
        settings.into_iter().flatten().collect()
    }

    /// Fails if the system lacks something that the flags rely on.
    fn check_system(&self, config: &Config, registry: &Registry) -> Result<()> {
        let system = config.variant(registry)?.system;
        let name = system.name;
        if self.workload.is_none() && registry.first_supported_workload(system).is_none() {
            return Err(CliError::usage(format!("system `{name}` supports none of the registered workloads")));
        }

        let names_thresholds = config.nemesis.split('+').any(|name| name == THRESHOLDS.name);
        if names_thresholds && registry.hooks(system).thresholds.is_empty() {
            return Err(CliError::usage(format!("system `{name}` declares no `threshold!`; remove `thresholds`")));
        }
        Ok(())
    }

    /// Returns the specified system, or the first registered system by default.
    fn system(&self, registry: &Registry) -> Result<&'static System> {
        let Some(name) = self.system_name() else {
            return registry.systems().first().copied().ok_or_else(|| CliError::usage("no system is registered"));
        };

        Ok(registry.system(name)?)
    }
}

/// Returns the default config of the first registered system.
pub(super) fn first_system_config(registry: &Registry) -> Result<Config> {
    Config::for_first_system(registry).ok_or_else(|| CliError::usage("no system is registered"))
}

impl PlanSource {
    /// Creates a source that uses `config` for every seed. Names in `config` are looked up in `registry`.
    pub(super) fn from_config(config: Config, registry: &Registry) -> Result<PlanSource> {
        let given_name = registry.system(&config.system)?.name;
        Ok(PlanSource { config, registry: registry.clone(), given_name })
    }

    /// Replaces the random faults with the schedule in the file at `path`, if a path is given.
    pub(super) fn with_schedule(self, path: Option<&Path>) -> Result<PlanSource> {
        let Some(path) = path else { return Ok(self) };
        let text = untrusted::read_text(path, MAX_SCHEDULE_BYTES).map_err(|error| CliError::in_file(path, error))?;
        self.with_schedule_text(&text, &path.display().to_string(), |error| error.to_string())
    }

    /// Replaces the random faults with the values of `--fault`, if there are any.
    fn with_inline_faults(self, faults: &[String]) -> Result<PlanSource> {
        if faults.is_empty() {
            return Ok(self);
        }
        let describe = |error: ScheduleError| format!("`{}`: {}", faults[error.line - 1], error.reason);
        self.with_schedule_text(&inline_faults::to_schedule(faults), "--fault", describe)
    }

    /// Validates a schedule against the hosts and the duration of the runs. Each error starts with `origin`.
    fn with_schedule_text(
        mut self,
        text: &str,
        origin: &str,
        describe: impl Fn(ScheduleError) -> String,
    ) -> Result<PlanSource> {
        let invalid = |reason: String| CliError::usage(format!("{origin}: {reason}"));
        self.config.nemesis = NONE.name.into();
        let case = self.generate_case(0)?;
        let schedule = schedule::read(text, &case.cluster(), case.main_phase().end);

        self.config.schedule = Some(schedule.map_err(describe).map_err(invalid)?);
        self.generate_case(0).map_err(|error| invalid(error.to_string()))?;
        Ok(self)
    }

    pub(super) fn config_for_seed(&self, seed: u64) -> Config {
        self.config.for_seed(seed, &self.registry)
    }

    /// Generates the test case for `seed`.
    pub(super) fn generate_case(&self, seed: u64) -> Result<Case, BadConfig> {
        Case::generate(seed, &self.config, &self.registry)
    }

    /// Prepares the exhaustive search with the seed of `case`.
    pub(super) fn search(&self, case: &Case) -> Result<Search, SearchError> {
        let named_faults = (!self.config.is_left_to_seed(Setting::Nemesis)).then_some(&*self.config.nemesis);
        let families = choose_families(case, named_faults)?;
        let workloads = if self.config.is_left_to_seed(Setting::Workload) {
            default_mix::workloads_for_model(&self.registry, case.system, case.model)
        } else {
            vec![case.workload]
        };
        let generate = |config: &Config| Case::generate(case.seed, config, &self.registry);
        Search::new(&self.config_for_seed(case.seed), &workloads, &families, &generate)
    }

    /// Returns the seeds that run the same workload under the same main fault as `case`, at other random times.
    pub(super) fn replacement_seeds(&self, case: &Case) -> impl Iterator<Item = u64> + use<'_> {
        // A varied mix has too many combinations of background faults for all of them to recur.
        let fault_count = if case.settings().varies_default_mix { 1 } else { usize::MAX };
        let scenario = move |seed| {
            let Config { workload, nemesis, .. } = self.config_for_seed(seed);
            (workload, nemesis.split(',').take(fault_count).map(str::to_owned).collect::<Vec<_>>())
        };
        let own_scenario = scenario(case.seed);
        let candidates =
            seeds::replacements(case.seed, &case.nemesis, &*case.deployment).filter(|_| self.config.schedule.is_none());
        candidates.filter(move |seed| scenario(*seed) == own_scenario)
    }

    /// Returns the command that runs `case` with faults from a schedule file.
    pub(super) fn schedule_command(&self, case: &Case) -> String {
        // Omit `--unclaimed-faults`, which applies only to the swarm nemesis.
        let flags = Config { beyond: false, ..self.config_for_seed(case.seed) }.non_default_flags(&self.registry);
        let mut system = case.system.name.to_owned();
        system.extend(case.thresholds.iter().map(|(name, value)| format!(":{name}={value}")));
        let (system, workload) = (case.system_flags(&system), case.workload.name);
        let args = format!("run {system} --schedule FILE --workload {workload}{flags} --seed {}", case.seed);
        Launcher::current().command(&args)
    }
}
