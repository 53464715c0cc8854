//! The stages of the exercises. A stage is a small campaign, with a config that is derived from the student's.

mod real_time;
mod stages;

use std::path::PathBuf;
use std::time::Duration;

use netsplit_core::judge::Signature;
use netsplit_core::output_dir::GENERATED_CONFIG_HEADER;
use netsplit_programs::config_types::ProgramConfig;
use netsplit_programs::config_types::application::Api;
use toml::{Table, Value};

use crate::Result;
use crate::findings::outcome::Outcome;
use crate::output::junit::{Suite, TestCase, TestStatus, render_suites};
use crate::registry::Registry;
use crate::specification::options::CampaignOptions;
use crate::specification::shard::Shard;
use crate::specification::spec::{Cell, Spec};
use stages::{PING_PONG_STAGES, SHORTENER_STAGES};
pub use stages::{Rule, StageScenario};

/// The simulated time for the fault of each node and the healthy period before it. A drill determines its own length.
const TIME_PER_NODE: Duration = Duration::from_secs(5);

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
    /// The checks that need the engine, such as `fsync`. Real-time mode cannot make them.
    pub unchecked_in_real_time: &'static [&'static str],
    /// The keys that replace those of the student's config.
    config: &'static str,
    /// The kinds of runs. The first should be short, because a campaign repeats it to check determinism.
    scenarios: &'static [StageScenario],
}

/// The keys that all stages set, so that a student's config cannot make the test easier.
const COMMON_CONFIG: &str = r#"
kind = "server"
nodes = 1
promises = "linearizable"
tolerates = ["partition", "one-way", "slow", "loss", "skew", "crash", "power-loss", "slow-disk"]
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
    pub fn campaign(&self, registry: &Registry, seeds: u64, candidates: usize) -> Result<Spec> {
        let cluster = registry.program_config().expect("a stage has a config");
        let host_count = u32::try_from(cluster.nodes + cluster.also.len()).expect("a stage has few hosts");
        let StageScenario { workload, nemesis, .. } = self.scenarios[0];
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

        // Only drills adapt their faults to real-time mode, and only their load is light enough for its proxies.
        let is_supported = |scenario: &&StageScenario| scenario.is_drill || !cluster.real_time;
        let to_cell = |scenario: &StageScenario| Cell::new(cluster.system().name, scenario.workload, scenario.nemesis);
        Ok(Spec { cells: self.scenarios.iter().filter(is_supported).map(to_cell).collect(), ..spec })
    }

    fn scenario(&self, nemesis: &str) -> Option<&'static StageScenario> {
        self.scenarios.iter().find(|scenario| scenario.nemesis == nemesis)
    }
}

/// Returns the `JUnit` report of an exercise, with one test case for each stage.
pub fn render_junit(exercise: Exercise, results: &[StageResult]) -> String {
    let to_case = |result: &StageResult| TestCase {
        name: result.stage.name.to_owned(),
        output: result.stage.goal.to_owned(),
        status: match &result.status {
            StageStatus::Passed => TestStatus::Passed,
            StageStatus::Failed(reason) => {
                let to_report = |dir: &PathBuf| format!("Report: {}/{}/report.html", result.stage.name, dir.display());
                TestStatus::Failure(reason.clone(), result.run_dir.as_ref().map_or_default(to_report))
            }
            StageStatus::NotRun(reason) => TestStatus::Error(reason.clone(), String::new()),
        },
        elapsed_ms: 0,
    };
    let suite = Suite { name: exercise.name().to_owned(), cases: results.iter().map(to_case).collect() };
    render_suites(exercise.name(), vec![suite])
}

fn describe_finding(signature: &Signature, scenario: Option<&StageScenario>) -> String {
    let situation = scenario.map(|scenario| format!(" with {}", scenario.about));
    format!("found `{}`{}", signature.anomaly, situation.unwrap_or_default())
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
    /// The scenario of the first finding.
    pub scenario: Option<&'static StageScenario>,
    /// Whether the stage failed before any run, because the server did not start.
    pub is_start_failure: bool,
}

impl StageResult {
    /// Derives the result of a stage from its campaign. Every run must be valid, because an inconclusive run shows nothing.
    pub fn new(stage: &'static Stage, outcome: &Outcome) -> StageResult {
        let finding = outcome.findings.iter().min_by_key(|finding| finding.first.number);
        let scenario = finding.and_then(|finding| stage.scenario(&finding.first.cell.nemesis));

        let runs = &outcome.runs;
        let advice = format!(". `netsplit run stage-{}.toml --nemesis none` shows the details", stage.name);
        let status = match (finding, outcome.unfinished.first()) {
            (Some(finding), _) => StageStatus::Failed(describe_finding(&finding.signature, scenario)),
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
            scenario,
            is_start_failure: finding.is_none()
                && runs.valid == 0
                && outcome.unfinished.iter().any(|runs| runs.kind == "not-run"),
        }
    }

    /// Returns the result of a stage that this machine cannot test.
    pub fn not_run(stage: &'static Stage, reason: String) -> StageResult {
        StageResult::without_run(stage, StageStatus::NotRun(reason))
    }

    fn without_run(stage: &'static Stage, status: StageStatus) -> StageResult {
        StageResult { stage, status, signatures: Vec::new(), run_dir: None, scenario: None, is_start_failure: false }
    }
}

#[cfg(test)]
mod tests;
