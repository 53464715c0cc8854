//! The flags that say which plans: shared by every command that draws some.

use std::path::{Path, PathBuf};
use std::time::Duration;

use netsplit_nemesis::NONE;
use netsplit_systems::system::System;

use super::Failure;
use crate::cluster::{self, ProgramCluster, Timeout};
use crate::date;
use crate::plan::case::Case;
use crate::plan::default_mix::{self, choose};
use crate::plan::schedule::{self, ByHand};
pub(super) use crate::plan::seeds::parse as seeds;
use crate::plan::{BY_HAND, BadConfig, Config, LinkLatency, Plan, RedisKind};
use crate::registry::Registry;
use crate::report::count;
use crate::simulate::timeouts;
use crate::untrusted;

/// The largest schedule that is read, in bytes.
const LARGEST_SCHEDULE_BYTES: u64 = 4 << 20;

/// Which plans.
#[derive(clap::Args)]
#[command(next_help_heading = "What is run")]
pub(super) struct PlanArguments {
    /// The system under test: the first of `netsplit list systems` if left out
    #[arg(long)]
    system: Option<String>,
    /// Test a server of your own: a TOML file says how it is started, and by which requests clients use it
    #[arg(long, value_name = "FILE", conflicts_with_all = ["system", "redis"])]
    cluster: Option<PathBuf>,
    /// Run the programs of `--cluster` or of a built-in server as ordinary processes in real time: no replay, and no isolation from the host
    #[arg(long)]
    real_time: bool,
    /// The day that the clocks of real programs show when a run begins, such as 2027-03-01 [default: today]
    #[arg(long, value_name = "DAY", value_parser = day)]
    date: Option<String>,
    /// What the clients do (see `netsplit list workloads`); if left out, the seeds take turns with all that suit the system
    #[arg(long)]
    workload: Option<String>,
    /// Where the faults come from, joined by commas (see `netsplit list nemeses`); if left out, others for every seed, within
    /// what the system tolerates
    #[arg(long)]
    nemesis: Option<String>,
    /// A TOML file of faults in place of drawn ones, as `netsplit plan` prints it
    #[arg(long, value_name = "FILE", conflicts_with = "nemesis")]
    schedule: Option<PathBuf>,
    /// How many nodes [default: 5, or what the file of `--cluster` says]
    #[arg(long)]
    nodes: Option<usize>,
    /// How many clients [default: 10; of real programs each seed but 0 draws it]
    #[arg(long)]
    clients: Option<usize>,
    /// Length of the main phase, in simulated time
    #[arg(long, default_value = "30s", value_parser = humantime::parse_duration)]
    time_limit: Duration,
    /// Operations per second of simulated time, of all clients together [default: 70; drawn like `--clients`]
    #[arg(long)]
    rate: Option<u32>,
    /// How long a message takes one way: `20ms`, or a range from which that of each link is drawn
    #[arg(long, value_name = "TIME", default_value_t)]
    latency: LinkLatency,
    /// Which Redis: one inside the simulation, or a real `redis-server` started for each run
    #[arg(long, value_enum, default_value_t = RedisKind::Embedded)]
    pub(super) redis: RedisKind,
    /// Let `--nemesis swarm` draw fault families that the system does not say it tolerates
    #[arg(long = "unclaimed-faults", alias = "beyond")]
    beyond: bool,
    /// At the end heal a random majority of the nodes only; the others stay dead
    #[arg(long)]
    core: bool,
}

/// Draws plans.
pub(super) struct Source {
    config: Config,
    system: &'static System,
    workload: Option<String>,
    nemesis: Option<String>,
    clients: Option<usize>,
    rate: Option<u32>,
    by_hand: Option<ByHand>,
    registry: Registry,
}

impl PlanArguments {
    /// Where the plans come from; an `Err` if a name is unknown or the schedule can't be read.
    pub(super) fn source(&self, registry: &Registry) -> Result<Source, Failure> {
        let mut registry = registry_of(self.cluster.as_deref(), self.system.as_deref(), registry)?;
        if let Some(date) = &self.date {
            let Some(cluster) = registry.cluster().cloned() else {
                return Err(Failure::wrong_use("`--date` is for programs; name some with `--cluster FILE`"));
            };
            registry = registry.with_cluster(&ProgramCluster { date: Some(date.clone()), ..cluster });
        }
        if self.real_time {
            let Some(cluster) = registry.cluster().cloned() else {
                return Err(Failure::wrong_use("`--real-time` is for programs; name some with `--cluster FILE`"));
            };
            registry = registry.with_cluster(&ProgramCluster { real_time: true, ..cluster });
        }
        if self.schedule.is_none() && self.nemesis.as_deref() != Some(NONE.name) {
            registry = with_timeouts(registry);
        }
        let registry = &registry;
        let system = self.system(registry)?;
        if self.workload.is_none() && registry.workload_for(system).is_none() {
            let name = system.name;
            return Err(Failure::wrong_use(format!("no workload is registered that system `{name}` serves")));
        }
        let config = Config {
            system: system.name.into(),
            nodes: self.nodes.unwrap_or_else(|| Config::usual_nodes(registry)),
            time_limit: self.time_limit,
            redis: self.redis,
            beyond: self.beyond,
            core: self.core,
            latency: self.latency,
            ..Config::default()
        };
        let (workload, nemesis) = (self.workload.clone(), self.nemesis.clone());
        let PlanArguments { clients, rate, .. } = *self;
        let source =
            Source { config, system, workload, nemesis, clients, rate, by_hand: None, registry: registry.clone() };
        source.with_schedule(self.schedule.as_deref())
    }

    /// The system that was named, else the first of all.
    fn system(&self, registry: &Registry) -> Result<&'static System, Failure> {
        match &self.system {
            Some(name) => registry.system(name).map_err(Failure::wrong_use),
            None => registry.systems().first().copied().ok_or_else(|| Failure::wrong_use("no system is registered")),
        }
    }
}

/// What there is to run: the cluster of a file, whose programs are chosen with that, one of well-known programs if that is the
/// system, or all that `registry` has.
pub(super) fn registry_of(
    cluster: Option<&Path>,
    system: Option<&str>,
    registry: &Registry,
) -> Result<Registry, Failure> {
    let Some(file) = cluster else {
        let ready_made = registry.ready_made().iter().find(|one| Some(one.name) == system);
        return Ok(
            ready_made.map_or_else(|| registry.clone(), |one| registry.with_cluster(&one.cluster().on(&date::today())))
        );
    };
    let cluster = cluster::read(file).map_err(Failure::wrong_use)?;
    cluster.allow();
    Ok(registry.with_cluster(&cluster.on(&date::today())))
}

/// With the timeouts that a run without faults shows, if it has programs whose file names none.
pub(super) fn with_timeouts(registry: Registry) -> Registry {
    let unknown = registry.cluster().filter(|cluster| cluster.timeouts.is_none() && !cluster.real_time);
    let Some(cluster) = unknown.cloned() else { return registry };
    let timeouts = Some(timeouts::observed(&registry).into_iter().map(Timeout).collect());
    registry.with_cluster(&ProgramCluster { timeouts, ..cluster })
}

/// A day that somebody types.
fn day(text: &str) -> Result<String, String> {
    date::begins(text).map(|_| text.to_owned())
}

/// The schedule in the file at `path`, for the hosts and the length of `case`.
fn read(path: &Path, case: &Case) -> Result<ByHand, Failure> {
    let named = |reason: &dyn std::fmt::Display| Failure::wrong_use(format!("{}: {reason}", path.display()));
    let text = untrusted::text(path, LARGEST_SCHEDULE_BYTES).map_err(|error| named(&error))?;
    schedule::read(&text, &case.cluster(), Duration::from_millis(case.length_ms)).map_err(|error| named(&error))
}

impl Source {
    /// Plans of this configuration alone, whose names are those of `registry`.
    pub(super) fn of(config: Config, registry: &Registry) -> Result<Source, Failure> {
        let system = registry.system(&config.system).map_err(Failure::wrong_use)?;
        let (workload, nemesis) = (Some(config.workload.clone()), Some(config.nemesis.clone()));
        let (clients, rate) = (Some(config.clients), Some(config.rate));
        Ok(Source { config, system, workload, nemesis, clients, rate, by_hand: None, registry: registry.clone() })
    }

    /// With the faults of a file in the place of drawn ones, if one is named.
    pub(super) fn with_schedule(self, path: Option<&Path>) -> Result<Source, Failure> {
        let Some(path) = path else { return Ok(self) };
        let source = Source { nemesis: Some(NONE.name.into()), ..self };
        let by_hand = read(path, &source.case(0).map_err(Failure::wrong_use)?)?;
        let source = Source { by_hand: Some(by_hand), ..source };
        let named = |error| Failure::wrong_use(format!("{}: {error}", path.display()));
        source.case(0).map(|_| ()).map_err(named)?;
        Ok(source)
    }

    /// Whether seeds have other workloads or other nemeses than each other.
    pub(super) fn varies(&self) -> bool {
        let workloads = default_mix::workloads(&self.registry, self.system).len();
        self.nemesis.is_none() || (self.workload.is_none() && workloads > 1)
    }

    fn config(&self, seed: u64) -> Config {
        let drawn = self.config.clone().with_load_of(seed, &self.registry);
        Config { clients: self.clients.unwrap_or(drawn.clients), rate: self.rate.unwrap_or(drawn.rate), ..drawn }
    }

    /// The load of a case that it drew, in lines; none where all seeds have the same.
    pub(super) fn load(&self, case: &Case) -> Vec<String> {
        let deployment = case.deployment();
        let Config { clients, rate, .. } = self.config(case.seed);
        let asked = format!("{}, {} a second", count(clients, "client"), count(rate as usize, "operation"));
        let keys = deployment.keys(case.workload, case.seed).map(|keys| keys.to_string());
        deployment.varies_load().then_some(asked).into_iter().chain(keys).collect()
    }

    /// The case of `seed`.
    pub(super) fn case(&self, seed: u64) -> Result<Case, BadConfig> {
        let named = (self.workload.as_deref(), self.nemesis.as_deref());
        let (workload, nemesis) = choose(&self.registry, self.system, seed, named);
        let case = Case::draw(seed, &Config { workload, nemesis, ..self.config(seed) }, &self.registry)?;
        let Some(ByHand { schedule, syncs_ms }) = self.by_hand.clone() else { return Ok(case) };
        case.with(Plan { schedule, syncs_ms, nemesis: BY_HAND.into(), ..case.plan.clone() })
    }

    /// The command that runs `case`, its faults from a file.
    pub(super) fn by_hand(&self, case: &Case) -> String {
        // Only a swarm is drawn from beyond what a system tolerates.
        let flags = Config { beyond: false, ..self.config(case.seed) }.flags(&self.registry);
        let (system, workload) = (case.deployment().flags(case.system.name), case.workload.name);
        format!("netsplit run --schedule FILE {system} --workload {workload}{flags} --seed {}", case.seed)
    }
}
