//! The stages of the exercises. A stage is a small campaign, with a config that is derived from the student's.

use std::path::PathBuf;
use std::time::Duration;

use netsplit_core::config::application::Api;
use netsplit_core::output_dir::GENERATED_CONFIG_HEADER;
use toml::{Table, Value};

use super::CampaignError;
use super::cell::Cell;
use super::options::CampaignOptions;
use super::outcome::Outcome;
use super::shard::Shard;
use super::spec::Spec;
use crate::registry::Registry;

/// The simulated time for the fault of each node and the healthy period before it.
const TIME_PER_NODE: Duration = Duration::from_secs(5);

const ISOLATION: &str = "isolate-each";
const POWER_LOSS: &str = "power-off-each";

/// A service that students build in stages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
#[non_exhaustive]
pub enum Exercise {
    /// A link shortener
    Shortener,
    /// A counter of pings
    PingPong,
}

/// One design that a student implements, and the test of it.
#[derive(Debug)]
#[non_exhaustive]
pub struct Stage {
    /// The value of the server's `STAGE` variable.
    pub name: &'static str,
    /// The requirement that the server must meet.
    pub goal: &'static str,
    /// The program that must be installed, apart from the student's server.
    pub needed_program: Option<&'static str>,
    /// The keys that replace those of the student's config.
    config: &'static str,
    /// The workload and the nemesis of each scenario.
    scenarios: &'static [(&'static str, &'static str)],
}

/// The keys that all stages set, so that a student's config cannot make the test easier.
const COMMON_CONFIG: &str = r#"
kind = "server"
nodes = 1
promises = "linearizable"
tolerates = ["partition", "power-loss"]
availability = "other-nodes"
request_timeout = "1s"
settle_time = "3s"
timeouts = []
"#;

/// No workload updates a link that does not exist.
const SHORTENER_RULES: &str = r#"
[eventually."a missing link cannot be updated"]
put = "/missing"
form.url = "https://example.com/"
status = 404
within = "10s"
"#;

/// The keys of the student's config that a stage keeps. They only say how to start the server.
const KEPT_KEYS: [&str; 14] = [
    "api",
    "name",
    "command",
    "prepare",
    "environment",
    "files",
    "copy",
    "node",
    "peer",
    "separator",
    "port",
    "health_check",
    "startup_timeout",
    "real_time",
];

const MEMORY: Stage = Stage {
    name: "memory",
    goal: "One node serves the API",
    needed_program: None,
    config: "",
    scenarios: &[("retarget", "none"), ("claim", "none")],
};

const DISK: Stage = Stage {
    name: "disk",
    goal: "One node keeps its data through a crash and a power loss",
    scenarios: &[("set", POWER_LOSS), ("retarget", POWER_LOSS), ("claim", POWER_LOSS)],
    ..MEMORY
};

const REDIS: Stage = Stage {
    name: "redis",
    goal: "Three nodes share one Redis, and do not depend on each other",
    needed_program: Some("redis-server"),
    config: r#"
        nodes = 3
        environment.REDIS = "{redis1}:6379"
        services.redis = { nodes = 1, command = "redis-server --protected-mode no --appendonly yes --appendfsync always" }
    "#,
    scenarios: &[("claim", ISOLATION), ("retarget", ISOLATION), ("set", POWER_LOSS)],
};

const QUORUM: Stage = Stage {
    name: "quorum",
    goal: "Three nodes stay linearizable, and any two of them serve",
    config: "nodes = 3\napi = 'shortener-without-aliases'",
    scenarios: &[("retarget", ISOLATION), ("set", POWER_LOSS)],
    ..MEMORY
};

const CRDT: Stage = Stage {
    name: "crdt",
    goal: "Three nodes serve even when isolated, and converge afterward",
    config: "nodes = 3\npromises = 'eventual'\navailability = 'running-nodes'",
    scenarios: &[("retarget", ISOLATION), ("set", ISOLATION), ("set", POWER_LOSS)],
    ..MEMORY
};

static SHORTENER_STAGES: [Stage; 5] = [MEMORY, DISK, REDIS, QUORUM, CRDT];

static PING_PONG_STAGES: [Stage; 3] = [
    Stage { scenarios: &[("ping", "none")], ..MEMORY },
    Stage { scenarios: &[("ping", POWER_LOSS)], ..DISK },
    Stage { scenarios: &[("ping", ISOLATION), ("ping", POWER_LOSS)], ..CRDT },
];

impl Exercise {
    /// Returns the exercise of a server that implements `api`.
    pub fn for_api(api: Api) -> Exercise {
        if api == Api::PingPong { Exercise::PingPong } else { Exercise::Shortener }
    }

    /// Returns the name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Exercise::Shortener => "shortener",
            Exercise::PingPong => "ping-pong",
        }
    }

    /// Returns the stages, from the easiest to the hardest.
    pub fn stages(self) -> &'static [Stage] {
        match self {
            Exercise::Shortener => &SHORTENER_STAGES,
            Exercise::PingPong => &PING_PONG_STAGES,
        }
    }
}

impl Stage {
    /// Returns the text of this stage's config file. It belongs in the directory of the student's config.
    pub fn derive_config(&self, exercise: Exercise, student_config: &Table) -> String {
        let mut config = student_config.clone();
        config.retain(|key, _| KEPT_KEYS.contains(&key));
        let names = format!("api = '{}'\nenvironment.STAGE = '{}'", exercise.name(), self.name);
        let rules = if exercise == Exercise::Shortener { SHORTENER_RULES } else { "" };
        for text in [COMMON_CONFIG, &names, rules, self.config] {
            for (key, value) in text.parse::<Table>().expect("the stages are valid TOML") {
                match (config.get_mut(&key), value) {
                    (Some(Value::Table(table)), Value::Table(entries)) => table.extend(entries),
                    (_, value) => drop(config.insert(key, value)),
                }
            }
        }
        format!("{GENERATED_CONFIG_HEADER} Change your own config instead.\n{config}")
    }

    /// Returns the campaign for the cluster in `registry`. Shrinking tries at most `candidates` runs for each finding.
    pub fn campaign(&self, registry: &Registry, seeds: u64, candidates: usize) -> Result<Spec, CampaignError> {
        let cluster = registry.cluster().expect("a stage has a config");
        let host_count = u32::try_from(cluster.nodes + cluster.also.len()).expect("a stage has few hosts");
        let (workload, nemesis) = self.scenarios[0];
        let options = CampaignOptions {
            name: Some(self.name.to_owned()),
            workloads: vec![workload.to_owned()],
            nemeses: vec![nemesis.to_owned()],
            seeds: Some((0..seeds).into()),
            clients: Some(6),
            time_limit: Some(TIME_PER_NODE * host_count.max(2)),
            rate: Some(24),
            canary_runs: Some(1),
            candidates: Some(candidates),
            ..CampaignOptions::default()
        };
        let (spec, _) = Spec::from_options(options, Shard::default(), registry)?;
        let cells =
            self.scenarios.iter().map(|(workload, nemesis)| Cell::new(cluster.system().name, workload, nemesis));
        Ok(Spec { cells: cells.collect(), ..spec })
    }
}

/// Whether a server passed a stage.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StageStatus {
    /// Every run was valid.
    Passed,
    /// The server failed for this reason.
    Failed(String),
    /// This machine cannot test the stage, for this reason.
    NotRun(String),
}

/// The result of one stage.
#[derive(Debug)]
#[non_exhaustive]
pub struct StageResult {
    /// The stage that was tested.
    pub stage: &'static Stage,
    /// Whether the server passed.
    pub status: StageStatus,
    /// The signatures of the campaign's findings.
    pub signatures: Vec<String>,
    /// The run directory of the first finding, relative to the campaign's directory.
    pub run_dir: Option<PathBuf>,
}

impl StageResult {
    /// Derives the result of a stage from its campaign. Every run must be valid, because an inconclusive run shows nothing.
    pub fn new(stage: &'static Stage, outcome: &Outcome) -> StageResult {
        let finding = outcome.findings.iter().min_by_key(|finding| finding.first.number);
        let runs = &outcome.runs;
        let advice = format!(". `netsplit run stage-{}.toml --nemesis none` shows the details", stage.name);
        let status = match (finding, outcome.unfinished.first()) {
            (Some(finding), _) => StageStatus::Failed(format!(
                "the {} checker found `{}` with {} under {}",
                finding.signature.checker,
                finding.signature.anomaly,
                finding.first.cell.workload,
                finding.first.cell.nemesis
            )),
            (None, Some(unfinished)) => StageStatus::Failed(unfinished.why.clone()),
            (None, None) if outcome.exit_code != 0 => StageStatus::Failed(outcome.reasons.join("; ") + &advice),
            (None, None) if runs.valid < runs.runs() => StageStatus::Failed(runs.describe() + &advice),
            (None, None) => StageStatus::Passed,
        };
        StageResult {
            stage,
            status,
            signatures: outcome.findings.iter().map(|finding| finding.signature.to_string()).collect(),
            run_dir: finding.and_then(|finding| finding.folder.as_ref()).map(PathBuf::from),
        }
    }

    /// Returns the result of a stage that this machine cannot test.
    pub fn not_run(stage: &'static Stage, reason: String) -> StageResult {
        StageResult { stage, status: StageStatus::NotRun(reason), signatures: Vec::new(), run_dir: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_host_of_a_stage_gets_a_fault_that_is_long_enough_to_judge() {
        let student_config =
            "command = 'true'\nnodes = 9\navailability = 'none'\nnever_fault = ['n1']".parse().unwrap();
        for stage in &SHORTENER_STAGES[1..] {
            let dir = tempfile::tempdir().unwrap();
            let path = dir.path().join("stage.toml");
            std::fs::write(&path, stage.derive_config(Exercise::Shortener, &student_config)).unwrap();
            let registry = Registry::builtin().with_cluster(&netsplit_programs::config::read(&path).unwrap());
            let spec = stage.campaign(&registry, 5, 0).unwrap();
            for (cell, seed) in spec.cells.iter().flat_map(|cell| (0..5).map(move |seed| (cell, seed))) {
                let case = spec.run_params(cell, seed).generate_case(&registry).unwrap();
                for node in &case.nodes {
                    let long_faults = case.schedule.iter().filter(|step| step.lasts_ms >= 2500);
                    let mut targets = long_faults.flat_map(|step| step.fault.targets());
                    assert!(targets.any(|target| target.to_string() == *node), "{cell} {seed}: {node}");
                }
            }
        }
    }
}
