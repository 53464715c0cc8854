//! `netsplit grade`: runs the campaign of each stage of an exercise, and reports which stages a student's server passes.

mod exception;
mod failure;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use netsplit_campaign::exercises::{Exercise, Stage, StageResult, StageStatus, render_junit};
use netsplit_campaign::run::{Campaign, RunOptions};
use netsplit_core::judge::EXIT_HARNESS_FAILURE;
use netsplit_core::pipeline::Trial;
use netsplit_core::registry::Registry;
use netsplit_core::suggestions::unknown_name_message;
use netsplit_core::{output_dir, untrusted};
use netsplit_programs::config_types::{ProgramConfig, find_installed_program};
use serde_json::json;

use super::arguments::{JobsArgument, SeedArguments, with_default};
use super::config::resolve_registry;
use super::programs::is_engine_unavailable;
use super::{
    CliError, Result, cpu_count, explain, interrupt, output, prepare_output_dir, print_info, write_error, write_file,
};

/// The number of runs for shrinking the failure whose report is printed.
const SHRINK_CANDIDATES: usize = 12;

/// The limit on the default number of parallel runs in real time. On macOS, each run needs its own loopback aliases.
const MAX_REAL_TIME_JOBS: usize = 4;

const JUNIT_FILE: &str = "junit.xml";

const MAX_CONFIG_BYTES: u64 = 1 << 20;

const MAX_SEEDS: u64 = 1000;

/// Arguments of `grade`.
#[derive(clap::Args)]
#[command(mut_arg("seeds", with_default("0..1")))]
pub(super) struct Arguments {
    /// Your server's config file, which must set `api`
    #[arg(value_name = "FILE", default_value = "netsplit.toml")]
    config: PathBuf,
    /// Check only these stages, separated by commas [default: all]
    #[arg(long = "stage", value_name = "NAMES", value_delimiter = ',')]
    stages: Vec<String>,
    #[command(flatten)]
    seeds: SeedArguments,
    /// Report the first failure without shrinking it, which is faster
    #[arg(long)]
    no_shrink: bool,
    /// Run on the real clock, with fewer checks [default: only where the engine is unavailable]
    #[arg(long)]
    real_time: bool,
    #[command(flatten)]
    jobs: JobsArgument,
    /// Output directory, which gets junit.xml and one campaign for each stage
    #[arg(short, long, alias = "output", value_name = "DIR", default_value = "results/grade")]
    out: PathBuf,
}

pub(super) fn grade(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    arguments.seeds.validate(MAX_SEEDS)?;
    let path = &arguments.config;
    let student_registry = resolve_registry(Some(path), None, registry)?;
    let api = student_registry.program_config().and_then(|cluster| cluster.application.api);
    let no_api =
        "an exercise needs `api = \"shortener\"` or `api = \"ping-pong\"`; `netsplit new --exercise` writes a starter";
    let exercise = Exercise::for_api(api.ok_or_else(|| CliError::in_file(path, no_api))?);
    let text = untrusted::read_text(path, MAX_CONFIG_BYTES).map_err(|error| CliError::in_file(path, error))?;
    let mut student_config: toml::Table = text.parse().map_err(|error| CliError::in_file(path, error))?;

    let stages = select_stages(exercise, &arguments.stages)?;
    let config_names: Vec<String> = stages.iter().map(|stage| format!("stage-{}.toml", stage.name)).collect();
    output_dir::require_replaceable(path.parent().unwrap_or(path), &config_names).map_err(CliError::usage)?;
    let output_names: Vec<&str> = stages.iter().map(|stage| stage.name).chain([JUNIT_FILE]).collect();
    prepare_output_dir(&arguments.out, &output_names)?;
    interrupt::install_handlers("stopping");

    let is_configured = student_registry.program_config().is_some_and(|cluster| cluster.real_time);
    if arguments.real_time || is_configured || is_engine_unavailable() {
        student_config.insert("real_time".to_owned(), true.into());
        announce_real_time(&stages);
    } else {
        output::print_progress(&format!("Testing {}", netsplit_core::text::format_count(stages.len(), "stage")));
    }

    let has_failed = |result: &StageResult| matches!(result.status, StageStatus::Failed(_));
    let mut results: Vec<StageResult> = Vec::new();
    let mut first_failed_run = None;
    for (stage, config_name) in stages.into_iter().zip(config_names) {
        if let Some(first) = results.first().filter(|first| first.is_start_failure) {
            let reason = format!("the stage {} could not start", first.stage.name);
            let result = StageResult::not_run(stage, reason);
            print_result(&result);
            results.push(result);
            continue;
        }

        let stage_config = path.with_file_name(config_name);
        write_file(&stage_config, &stage.derive_config(exercise, &student_config))?;

        let is_explained = !results.iter().any(has_failed);
        let (result, failed_run) = run_stage(arguments, stage, &stage_config, is_explained, registry)?;
        if is_explained {
            first_failed_run = failed_run;
        }
        print_result(&result);
        results.push(result);
    }

    let junit_path = arguments.out.join(JUNIT_FILE);
    write_file(&junit_path, &render_junit(exercise, &results))?;

    let first_failure = results.iter().find(|result| has_failed(result));
    if let Some(result) = first_failure {
        failure::print(result, first_failed_run.as_ref(), path, &arguments.out.join(result.stage.name));
    }

    let passed_count = results.iter().filter(|result| result.status == StageStatus::Passed).count();
    print_info(&format!("\nStages passed: {passed_count} of {}\nJUnit  {}", results.len(), junit_path.display()));
    let is_incomplete = results.iter().any(|result| matches!(result.status, StageStatus::NotRun(_)));
    let has_start_failure = results.first().is_some_and(|first| first.is_start_failure);
    Ok(if is_incomplete && !has_start_failure { EXIT_HARNESS_FAILURE } else { u8::from(first_failure.is_some()) })
}

fn announce_real_time(stages: &[&Stage]) {
    let stage_checks = stages.iter().flat_map(|stage| stage.unchecked_in_real_time).copied();
    let unchecked = Vec::from_iter(stage_checks.chain(["precisely timed races"]).collect::<BTreeSet<_>>());

    output::emit_json("real-time", &json!({ "unchecked": unchecked }));
    output::print_important("Testing in real-time mode, in which a busy computer can cause timeouts.");
    output::print_important(&format!("Unchecked: {}", unchecked.join(", ")));
}

fn select_stages(exercise: Exercise, requested: &[String]) -> Result<Vec<&'static Stage>> {
    let names: Vec<&str> = exercise.stages().iter().map(|stage| stage.name).collect();
    if let Some(unknown) = requested.iter().find(|name| !names.contains(&name.as_str())) {
        return Err(CliError::usage(unknown_name_message(("stage", "stages"), unknown, &names)));
    }
    let is_requested = |stage: &&Stage| requested.is_empty() || requested.iter().any(|name| name == stage.name);
    Ok(exercise.stages().iter().filter(is_requested).collect())
}

/// Tests one stage. If `is_explained`, also returns the run that shows its failure.
fn run_stage(
    arguments: &Arguments,
    stage: &'static Stage,
    config: &Path,
    is_explained: bool,
    registry: &Registry,
) -> Result<(StageResult, Option<Trial>)> {
    if let Some(program) = stage.needed_program.filter(|program| find_installed_program(program).is_none()) {
        return Ok((StageResult::not_run(stage, format!("`{program}` is not installed")), None));
    }

    let registry = resolve_registry(Some(config), None, registry)?;
    super::check_installation(&**registry.deployment())?.iter().for_each(|line| print_info(line));
    // The runs happen in worker processes.
    registry.program_config().inspect(|cluster| cluster.allow_persistently());

    let folder = arguments.out.join(stage.name);
    // A campaign would retry the findings of the previous one, which belong to older code.
    let _claim = output_dir::claim_and_clear(&folder).map_err(|error| write_error(&folder, &error))?;

    let is_real_time = registry.program_config().is_some_and(|cluster| cluster.real_time);
    // In real time, a run that has to wait for a core makes correct servers time out.
    let default_jobs = if is_real_time { (cpu_count() / 2).clamp(1, MAX_REAL_TIME_JOBS) } else { cpu_count() };
    let jobs = interrupt::jobs(arguments.jobs.count_or(default_jobs));
    let seeds = arguments.seeds.or_first();
    if is_real_time {
        return Ok(stage.run_seeds_in_real_time(&registry, seeds, &folder, &jobs)?);
    }

    let candidates = if is_explained && !arguments.no_shrink { SHRINK_CANDIDATES } else { 0 };
    let mut spec = stage.campaign(&registry, seeds.end - seeds.start, candidates)?;
    spec.first_seed = seeds.start;
    let campaign = Campaign { spec, folder, regressions: None, accepted: Vec::new(), resume: false };
    let mut options = RunOptions::default();
    options.stop_at_first_failure = true;
    let result = StageResult::new(stage, &campaign.run(&options, &jobs, &mut |_| ())?);

    let run_dir = result.run_dir.as_ref().filter(|_| is_explained);
    let failed_run = run_dir.map(|dir| explain::load_trial(&campaign.folder.join(dir), &registry)).transpose()?;
    Ok((result, failed_run))
}

fn print_result(StageResult { stage, status, signatures, .. }: &StageResult) {
    let (word, reason) = match status {
        StageStatus::Failed(reason) => ("failed", Some(reason)),
        StageStatus::NotRun(reason) => ("not run", Some(reason)),
        _ => ("passed", None),
    };
    output::emit_json(
        "stage",
        &json!({ "stage": stage.name, "status": word, "reason": reason, "signatures": signatures }),
    );
    print_info(&format!("{word:<7} {:<7} {}", stage.name, stage.goal));
    if let Some(reason) = reason {
        // The first failure is explained in full after the last stage.
        let max_lines = if matches!(status, StageStatus::NotRun(_)) { 3 } else { 1 };
        failure::print_clipped("", reason, max_lines);
    }
}
