//! A campaign's full configuration with all defaults applied, as stored in `campaign.json`.

use std::fmt;

use netsplit_core::deployment::Deployment;
use netsplit_core::model::Model;
use netsplit_programs::config_types::{ProgramCluster, ProgramConfig};
use serde::{Deserialize, Serialize};

pub use super::cell::{Cell, RunParams, RunSize};
use super::options::{CampaignOptions, Seeds};
use super::scenarios::ScenarioSelection;
use super::shard::Shard;
use super::{canary, rotation, seed_load};
use crate::plan::{Config, default_mix, to_millis};
use crate::registry::Registry;
use crate::{CampaignError, Result};

/// The most operations that fit in one MiB of a worker's memory. Most systems need twice as much.
const MAX_OPERATIONS_PER_MIB: u64 = 512;

/// The value of the `what` field, which identifies the file type of `campaign.json`.
pub const FILE_TYPE: &str = "netsplit campaign";

/// The name of a campaign that the user has not named.
pub(crate) const DEFAULT_NAME: &str = "campaign";

/// The netsplit versions that generate the same plans from a seed as this version. Their campaigns can be resumed and
/// merged.
const COMPATIBLE_VERSIONS: [&str; 3] = ["0.1.0", "0.2.0", env!("CARGO_PKG_VERSION")];

/// The number of operations on the cheapest example system, `ping-pong`, that cost as much as ten canary runs.
const OPERATIONS_PER_CANARY_RUN: u64 = 1000;

/// The number of runs of real programs for each canary run. Starting the programs dominates their cost.
const PROGRAM_RUNS_PER_CANARY_RUN: u64 = 2;

/// The resource limits for a single run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Limits {
    /// The wall-clock timeout in seconds. A run that exceeds the timeout counts as hung.
    pub seconds: u64,
    /// The memory limit of the worker process, in MiB.
    pub memory_mib: u64,
}

/// The full configuration of a campaign.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Spec {
    /// Identifies the file type. Always `netsplit campaign`.
    pub what: String,
    /// The netsplit version that started the campaign. Other versions may generate different plans.
    pub netsplit: String,
    /// The name of the campaign.
    pub name: String,
    /// The cells to run for every seed.
    pub cells: Vec<Cell>,
    /// The cluster configuration, if the campaign tests real programs. The cluster is then the campaign's only system.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "ProgramCluster::deserialize_optional"
    )]
    pub cluster: Option<ProgramCluster>,
    /// The size of each run. For an application, a client count, length or rate of 0 means that the value depends on
    /// the seed, as does a node count of 0 for the example systems. [`Spec::run_params`] returns the actual values.
    pub size: RunSize,
    /// The first seed to run.
    pub first_seed: u64,
    /// The number of seeds, or `None` to continue until the time budget runs out.
    pub seeds: Option<u64>,
    /// The seconds of real time after which no new run starts.
    pub budget_seconds: Option<u64>,
    /// Selects the scenarios that a campaign with a time budget runs first. With `None`, the cells run in order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rotation: Option<u64>,
    /// The shard that this machine runs.
    pub shard: Shard,
    /// The number of canary runs.
    pub canary_runs: u64,
    /// The resource limits for a single run.
    pub limits: Limits,
    /// The maximum number of candidate plans to try when shrinking a finding.
    pub candidates: usize,
}

impl Spec {
    /// Returns the deployment of the nodes.
    pub(crate) fn deployment(&self) -> &dyn Deployment {
        netsplit_programs::deployment_of(self.cluster.as_ref())
    }

    /// Builds the configuration from the user's options and the defaults. Also returns a message for each requested
    /// combination that was skipped.
    pub fn from_options(options: CampaignOptions, shard: Shard, registry: &Registry) -> Result<(Spec, Vec<String>)> {
        Spec::with_model(options, None, shard, registry)
    }

    /// Like [`Spec::from_options`], but checks every system against `model` instead of its own guarantee.
    pub fn with_model(
        options: CampaignOptions,
        model: Option<Model>,
        shard: Shard,
        registry: &Registry,
    ) -> Result<(Spec, Vec<String>)> {
        let config_error = |error: &dyn fmt::Display| CampaignError::Unusable(error.to_string());
        let requested_selection = ScenarioSelection {
            systems: options.systems,
            workloads: options.workloads,
            nemeses: options.nemeses,
            beyond: options.beyond,
        };
        let scenarios =
            requested_selection.expand(registry, options.nodes, model).map_err(|error| config_error(&error))?;
        let Seeds { first: first_seed, count: seed_count } = options.seeds.unwrap_or((0..8).into());
        if seed_count.is_none() && options.budget.is_none() {
            return Err(config_error(&format_args!(
                "the seed range {first_seed}.. has no end; add an end, or a time limit such as --budget 30m"
            )));
        }
        // Runs of real programs are much slower, so they get a longer timeout and fewer shrink candidates.
        let (default_timeout_secs, default_candidates) =
            if registry.node_kind().settings().has_expensive_runs { (300, 200) } else { (60, 2000) };
        let length_ms = options.time_limit.map(to_millis);
        let depends_on_seed = registry.program_config().is_some_and(seed_load::applies_to);
        if depends_on_seed && (options.clients == Some(0) || length_ms == Some(0) || options.rate == Some(0)) {
            return Err(config_error(&"the number of clients, the duration and the rate must be greater than 0"));
        }
        let (default_clients, default_length_ms, default_rate) =
            if depends_on_seed { (0, 0, 0) } else { (10, 15_000, 70) };
        if options.nodes == Some(0) {
            return Err(config_error(&"the number of nodes must be greater than 0"));
        }
        let varies_in_size = |cell: &Cell| default_mix::example_nodes(registry, cell.system_name(), 0).is_some();
        let has_varied_nodes = requested_selection.nemeses.is_empty() && scenarios.cells.iter().any(varies_in_size);
        let default_nodes = if has_varied_nodes { 0 } else { Config::default_nodes(registry) };

        let mut spec = Spec {
            what: FILE_TYPE.into(),
            netsplit: env!("CARGO_PKG_VERSION").into(),
            name: validate_name(options.name.as_deref().unwrap_or(DEFAULT_NAME))?,
            cells: scenarios.cells,
            cluster: registry.program_config().cloned(),
            size: RunSize {
                nodes: options.nodes.unwrap_or(default_nodes),
                clients: options.clients.unwrap_or(default_clients),
                length_ms: length_ms.unwrap_or(default_length_ms),
                rate: options.rate.unwrap_or(default_rate),
                beyond: options.beyond,
                ..RunSize::default()
            },
            first_seed,
            seeds: seed_count,
            budget_seconds: options.budget.map(|budget| budget.as_secs().max(1)),
            rotation: options.budget.is_some().then(|| rotation::for_first_seed(first_seed)),
            shard,
            canary_runs: 0,
            limits: Limits {
                seconds: options.run_timeout.map_or(default_timeout_secs, |timeout| timeout.as_secs().max(1)),
                memory_mib: options.memory.unwrap_or(2048),
            },
            candidates: options.candidates.unwrap_or(default_candidates),
        };
        let Some(cell) = spec.cells.first() else {
            let reason = scenarios.left_out.first().cloned().unwrap_or_default();
            return Err(config_error(&format_args!("no scenarios to run: {reason}")));
        };
        // An error in one plan would affect every plan, so report it before the campaign starts.
        let params = spec.run_params(cell, first_seed);
        params.config().validate(registry).map_err(|error| config_error(&error))?;
        let needed_mib = params.size.operation_count() / MAX_OPERATIONS_PER_MIB;
        if needed_mib > spec.limits.memory_mib {
            return Err(config_error(&format_args!(
                "a run needs at least {needed_mib} MiB; raise --memory, or lower --duration or --rate"
            )));
        }
        params.generate_case(registry).map_err(|error| config_error(&error))?;

        spec.canary_runs = options.canary_runs.unwrap_or_else(|| spec.default_canary_runs());
        Ok((spec, scenarios.left_out))
    }

    /// Returns the number of the campaign's own runs for each canary run, which keeps the canary below a tenth of the CPU
    /// time. The cost is estimated instead of measured, because all shards must agree on it.
    pub(crate) fn canary_spacing(&self) -> u64 {
        if self.cluster.is_some() {
            return PROGRAM_RUNS_PER_CANARY_RUN;
        }

        let sizes = self.cells.iter().map(|cell| self.run_params(cell, self.first_seed).size);
        let operations = sizes.map(RunSize::operation_count).min();
        OPERATIONS_PER_CANARY_RUN.div_ceil(operations.unwrap_or(0).max(1))
    }

    /// Returns the default number of canary runs across all shards.
    fn default_canary_runs(&self) -> u64 {
        let Some(seed_count) = self.seeds else { return canary::DEFAULT_RUNS };
        let run_count = seed_count.saturating_mul(self.cells.len() as u64);
        (run_count / self.canary_spacing()).clamp(1, canary::DEFAULT_RUNS)
    }

    /// Returns `true` if this netsplit version generates the same runs as the version that started the campaign.
    pub fn is_version_compatible(&self) -> bool {
        COMPATIBLE_VERSIONS.contains(&self.netsplit.as_str())
    }

    /// Returns `true` if both configurations are equal, ignoring the netsplit version, the date and the project's path.
    pub fn is_same_as(&self, other: &Spec) -> bool {
        let comparable = |spec: &Spec| {
            let mut spec = Spec { netsplit: String::new(), ..spec.clone() };
            if let Some(cluster) = &mut spec.cluster {
                // Older versions stored the values from the environment.
                let sources = [self, other].into_iter().flat_map(|spec| &spec.cluster);
                cluster.application.external =
                    sources.flat_map(|cluster| cluster.application.external.clone()).collect();
                cluster.date = None;
                cluster.file = None;
            }
            spec.to_stored()
        };
        comparable(self) == comparable(other)
    }

    /// Returns the name of the application under test, if `system` is one of its services. By default, an application is
    /// named after its main service, which can change when a service is added.
    pub(crate) fn current_name_of(&self, system: &str) -> Option<&'static str> {
        let cluster = self.cluster.as_ref().filter(|cluster| cluster.name.is_none())?;
        let is_named_after = |service: &String| service.replace(|c: char| !c.is_ascii_alphanumeric(), "-") == system;
        cluster.application.services.keys().any(is_named_after).then(|| cluster.system().name)
    }

    /// Returns whether the campaign tests a user's system that is compiled into the running binary.
    pub(crate) fn has_own_rust_system(&self) -> bool {
        let examples = Registry::builtin();
        self.cluster.is_none() && self.cells.iter().any(|cell| examples.system(cell.system_name()).is_err())
    }

    /// Returns a copy without secrets and values from the environment.
    pub(crate) fn to_stored(&self) -> Spec {
        Spec { cluster: self.cluster.as_ref().map(ProgramCluster::without_external_values), ..self.clone() }
    }

    /// Returns the number of runs across all shards, or `None` if only the time budget ends the campaign.
    pub fn total_runs(&self) -> Option<u64> {
        let cell_count = self.cells.len() as u64;
        self.seeds.map(|seed_count| self.canary_runs.saturating_add(seed_count.saturating_mul(cell_count)))
    }

    /// Returns the parameters for running `cell` with `seed`.
    pub fn run_params(&self, cell: &Cell, seed: u64) -> RunParams {
        let params = RunParams { cell: cell.clone(), size: self.size, seed, cluster: self.cluster.clone() };
        RunParams { size: seed_load::resolve(&params), ..params }
    }

    /// Returns `campaign`, followed by the name if the campaign has one.
    pub fn title(&self) -> String {
        if self.name == DEFAULT_NAME { self.name.clone() } else { format!("campaign {}", self.name) }
    }

    /// Formats the seed range as `0..50`, or as `0..` if it is unbounded.
    pub fn format_seeds(&self) -> String {
        let end = self.seeds.map(|seeds| self.first_seed.saturating_add(seeds).to_string());
        format!("{}..{}", self.first_seed, end.unwrap_or_default())
    }
}

/// Checks that a campaign name is usable as a directory name, and returns it.
fn validate_name(name: &str) -> Result<String> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    if !name.is_empty() && name.len() <= 64 && name.chars().all(is_allowed) {
        return Ok(name.to_owned());
    }
    let name = name.escape_debug();
    Err(CampaignError::Unusable(format!("invalid campaign name `{name}`; use up to 64 letters, digits, `-` and `_`")))
}
