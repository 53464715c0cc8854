//! What a campaign is made of, with every default filled in: the file `campaign.json` of its folder.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::cells::ScenarioSelection;
use super::file::{CampaignOptions, Seeds};
use super::shard::Shard;
use super::{CampaignError, canary};
#[doc(hidden)]
pub use crate::cell::RunSize as Size;
pub use crate::cell::{Cell, RunParams, RunSize};
use crate::cluster::ProgramCluster;
#[doc(hidden)]
pub use crate::compat::in_spec::*;
use crate::plan::Config;
use crate::registry::Registry;

/// What `campaign.json` says that it is.
pub const FILE_TYPE: &str = "netsplit campaign";

/// The versions that draw the same plans from a campaign's seeds as this one: it goes on with their campaigns, and merges them.
const COMPATIBLE_VERSIONS: [&str; 2] = ["0.1.0", env!("CARGO_PKG_VERSION")];

/// What a single run may take of this machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Limits {
    /// Real seconds until a run counts as hung.
    pub seconds: u64,
    /// Memory of its process, in MiB.
    pub memory_mib: u64,
}

/// A campaign.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Spec {
    /// Says what the file is.
    pub what: String,
    /// The version of netsplit that began it: another one may draw other plans.
    pub netsplit: String,
    /// Its name.
    pub name: String,
    /// What is run for every seed.
    pub cells: Vec<Cell>,
    /// The cluster of programs that is its only system, if one is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<ProgramCluster>,
    /// How large every run is.
    pub size: RunSize,
    /// The first seed.
    pub first_seed: u64,
    /// How many seeds; without an end if a budget alone ends it.
    pub seeds: Option<u64>,
    /// After so many real seconds no more runs are begun.
    pub budget_seconds: Option<u64>,
    /// Which part of it this is.
    pub shard: Shard,
    /// How often the canary is run.
    pub canary_runs: u64,
    /// What a single run may take.
    pub limits: Limits,
    /// How many candidates are asked about to shrink a finding.
    pub candidates: usize,
}

impl Spec {
    /// What a person chose with every default filled in, and what is left out of it.
    pub fn from_options(
        options: CampaignOptions,
        shard: Shard,
        registry: &Registry,
    ) -> Result<(Spec, Vec<String>), CampaignError> {
        let unusable = |error: &dyn fmt::Display| CampaignError::Unusable(error.to_string());
        let choice = ScenarioSelection {
            systems: options.systems,
            workloads: options.workloads,
            nemeses: options.nemeses,
            beyond: options.beyond,
        };
        let selection = choice.cells(registry).map_err(|error| unusable(&error))?;
        let Seeds { first, count } = options.seeds.unwrap_or((0..8).into());
        if count.is_none() && options.budget.is_none() {
            return Err(unusable(&format_args!(
                "the seed range {first}.. has no end; add an end, or a time limit such as --budget 30m"
            )));
        }
        // Real programs take much longer.
        let (seconds, candidates) =
            if registry.deployment().settings().has_expensive_runs { (300, 200) } else { (60, 2000) };
        let length = options.time_limit.unwrap_or(Duration::from_secs(15));
        let spec = Spec {
            what: FILE_TYPE.into(),
            netsplit: env!("CARGO_PKG_VERSION").into(),
            name: validate_name(options.name.as_deref().unwrap_or("campaign"))?,
            cells: selection.cells,
            cluster: registry.cluster().cloned(),
            size: RunSize {
                nodes: options.nodes.unwrap_or_else(|| Config::default_nodes(registry)),
                clients: options.clients.unwrap_or(10),
                length_ms: u64::try_from(length.as_millis()).unwrap_or(u64::MAX),
                rate: options.rate.unwrap_or(70),
                beyond: options.beyond,
                ..RunSize::default()
            },
            first_seed: first,
            seeds: count,
            budget_seconds: options.budget.map(|budget| budget.as_secs().max(1)),
            shard,
            canary_runs: options.canary_runs.unwrap_or(canary::DEFAULT_RUNS),
            limits: Limits {
                seconds: options.run_timeout.map_or(seconds, |timeout| timeout.as_secs().max(1)),
                memory_mib: options.memory.unwrap_or(2048),
            },
            candidates: options.candidates.unwrap_or(candidates),
        };
        let Some(cell) = spec.cells.first() else {
            let reason = selection.left_out.first().cloned().unwrap_or_default();
            return Err(unusable(&format_args!("no scenarios to run: {reason}")));
        };
        // What is wrong with one plan is wrong with all: say it before anything starts.
        spec.run_params(cell, first).case(registry).map_err(|error| unusable(&error))?;
        Ok((spec, selection.left_out))
    }

    /// Whether this version gives what the one that began it would have given.
    pub fn is_version_compatible(&self) -> bool {
        COMPATIBLE_VERSIONS.contains(&self.netsplit.as_str())
    }

    /// Whether both are the same campaign, whichever version began it.
    pub fn is_same_as(&self, other: &Spec) -> bool {
        let version = self.netsplit.clone();
        *self == Spec { netsplit: version, ..other.clone() }
    }

    /// How many runs it has, over all shards; `None` if only its budget ends it.
    pub fn total_runs(&self) -> Option<u64> {
        let cells = self.cells.len() as u64;
        self.seeds.map(|seeds| self.canary_runs.saturating_add(seeds.saturating_mul(cells)))
    }

    /// The run of a cell with a seed.
    pub fn run_params(&self, cell: &Cell, seed: u64) -> RunParams {
        RunParams { cell: cell.clone(), size: self.size, seed, cluster: self.cluster.clone() }
    }

    /// The seeds, for people: `0..50`, or `0..` without an end.
    pub fn format_seeds(&self) -> String {
        let end = self.seeds.map(|seeds| self.first_seed.saturating_add(seeds).to_string());
        format!("{}..{}", self.first_seed, end.unwrap_or_default())
    }
}

/// A name that can be a folder's.
fn validate_name(name: &str) -> Result<String, CampaignError> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    if !name.is_empty() && name.len() <= 64 && name.chars().all(is_allowed) {
        return Ok(name.to_owned());
    }
    let name = name.escape_debug();
    Err(CampaignError::Unusable(format!("invalid campaign name `{name}`; use up to 64 letters, digits, `-` and `_`")))
}
