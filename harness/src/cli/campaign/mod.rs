//! `netsplit campaign`: executes a batch of runs on all cores and reports the findings.

pub(super) mod outputs;
mod progress;
pub(super) mod regression_tests;
mod targets;

use std::ops::Range;
use std::path::PathBuf;

use netsplit_campaign::CampaignError;
use netsplit_campaign::execution::directory;
use netsplit_campaign::run::{Campaign, Event, RunOptions};
use netsplit_campaign::specification::options::CampaignOptions;
use netsplit_campaign::specification::shard::{Shard, gitlab_matrix_job};
use netsplit_campaign::specification::spec::{Cell, Spec};
use netsplit_core::model::Model;
use netsplit_core::plan::default_mix::campaign_nemeses;
use netsplit_core::registry::Registry;
use netsplit_core::suggestions::find_line_with_string;
use netsplit_core::text::format_count;
use netsplit_core::untrusted;
use netsplit_programs::config_types::ProgramConfig;
use netsplit_workloads::quiet::covers_whole_api;

use super::arguments::{FailFastArgument, JobsArgument};
use super::config::{DateArgument, ModelArgument, find_server, resolve_registry};
use super::{CliError, Result, ignored_flags, interrupt, print_info, programs};
use progress::Progress;

const EXAMPLES: &str = "\
Examples:
  Run 8 seeds against every example system that has no deliberate bug:
    netsplit campaign

  Test your own server:
    netsplit campaign ./netsplit.toml

  Choose the systems, faults and seeds:
    netsplit campaign raft quorum --nemeses crash,swarm --seeds 0..200

  Run as many seeds as possible in 30 minutes, starting at seed 5000:
    netsplit campaign --seeds 5000.. --budget 30m

  Read the options from a campaign file, and run the third of eight shards:
    netsplit campaign nightly.toml --shard 3/8

  Continue an interrupted campaign:
    netsplit campaign nightly.toml --resume

  Print the GitHub issues that would be opened for the failures:
    netsplit campaign --issues --dry-run

A campaign is a batch of runs. It runs each scenario (a system, a workload and a set of faults) once per seed. \
Runs that fail in the same way are reported as one finding.

A shard is the part of a campaign that runs on one machine. If you omit --shard, netsplit reads the shard \
number and the shard count from these environment variables:
  Any CI         NETSPLIT_SHARD, such as 3/8
  Any CI         NETSPLIT_SHARD_INDEX (starting at 0) and NETSPLIT_SHARD_TOTAL
  GitLab         CI_NODE_INDEX and CI_NODE_TOTAL (except in a matrix job)
  Buildkite      BUILDKITE_PARALLEL_JOB and BUILDKITE_PARALLEL_JOB_COUNT
  CircleCI       CIRCLE_NODE_INDEX and CIRCLE_NODE_TOTAL
  Kubernetes     JOB_COMPLETION_INDEX and JOB_COMPLETIONS (you must set
                 JOB_COMPLETIONS yourself)

Exit codes:
  0    valid
  1    invalid: a run violated a guarantee, or a regression test failed
  2    inconclusive: a checker could not reach a verdict, a scenario had no
       conclusive run, a regression test or an earlier finding could not be
       checked, or some results are missing
  3    failed to recover: a node did not respond after the faults ended
  64   usage error
  70   a run or a regression test could not start or finish, or one of
       netsplit's self-checks failed
  130  interrupted
If several exit codes apply, netsplit uses the most severe code. From most to least severe, the order is \
70, 1, 3, 2, 0.";

/// Arguments of `campaign`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("workloads", |workloads| workloads.alias("workload")))]
#[command(mut_arg("nemeses", |nemeses| nemeses.aliases(["nemesis", "faults"])))]
#[expect(clippy::struct_excessive_bools, reason = "each field is an independent flag")]
pub(super) struct Arguments {
    /// Systems from `netsplit list`, the path to a config file, or a TOML file with the campaign's options. Flags override
    /// the options in the file [default: every example system that has no deliberate bug, unless there is a netsplit.toml]
    #[arg(value_name = "SYSTEM|FILE")]
    targets: Vec<PathBuf>,
    #[command(flatten)]
    options: CampaignOptions,
    /// Run only this seed
    #[arg(long, value_name = "N", value_parser = netsplit_core::plan::seeds::parse, conflicts_with = "seeds")]
    seed: Option<Range<u64>>,
    #[command(flatten)]
    model: ModelArgument,
    #[command(flatten)]
    date: DateArgument,
    /// Run only one part of the campaign, such as `3/8`. That is the third of eight shards. Use `netsplit merge`
    /// to combine the results
    #[arg(help_heading = "Execution", long)]
    shard: Option<Shard>,
    /// Continue an interrupted campaign. The code and the other options must be the same as in the original command
    #[arg(help_heading = "Execution", long)]
    resume: bool,
    #[command(flatten, next_help_heading = "Execution")]
    jobs: JobsArgument,
    #[command(flatten)]
    fail_fast: FailFastArgument,
    /// Output directory [default: results/campaigns/NAME-SEED]
    #[arg(help_heading = "Results", short, long, alias = "output", value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    telling: outputs::ReportingOptions,
    /// Do not require each `sometimes` condition to be true at least once. Use this flag for a campaign with few runs
    #[arg(help_heading = "Execution", long)]
    ignore_sometimes: bool,
    /// Require every `sometimes!` mark of a Rust system to be reached in at least one run
    #[arg(help_heading = "Execution", long, conflicts_with_all = ["ignore_sometimes", "shard"])]
    require_coverage: bool,
    /// Re-record outdated regression tests instead of running a campaign. A test is outdated if it still passes but its
    /// replay no longer matches the recording
    #[arg(help_heading = "Execution", long)]
    renew: bool,
}

pub(super) fn campaign(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let (options, model) = campaign_options(arguments, registry)?;
    let parallelism = arguments.jobs.count();
    let regressions_dir = regression_tests::resolve_dir(options.regressions.as_deref())?;
    let known_issues = regression_tests::read_known_issues(options.accepted.as_deref())?;
    if arguments.renew {
        ignored_flags::warn_except(&["--renew", "--regressions", "--jobs", "SYSTEM|FILE"], "with `--renew`");
        return regression_tests::renew(regressions_dir.as_deref(), registry, parallelism);
    }
    targets::require_target(&arguments.targets, &options, registry)?;
    let registry = resolve_registry(options.cluster.as_deref(), single_system(&options.systems), registry)?;
    let registry = arguments.date.apply(registry)?;
    // The regression tests read the config again in worker processes.
    registry.program_config().inspect(|cluster| cluster.allow_persistently());
    let registry = &programs::with_observed_timeouts(registry);
    let has_default_canary = options.canary_runs.is_none();
    let has_default_faults = options.nemeses.is_empty();
    let (mut spec, skipped_scenarios) = Spec::with_model(options, model, resolve_shard(arguments.shard)?, registry)?;
    super::check_installation(&**registry.deployment())?.iter().for_each(|line| print_info(line));
    // Remember the config file, so that the commands printed by the campaign are allowed to run its programs.
    registry.program_config().inspect(|cluster| cluster.allow_persistently());
    warn_about_ignored_flags(&spec, registry);
    let dir = arguments.out.clone().unwrap_or_else(|| directory::default_dir(&spec));
    if arguments.resume
        && let Ok(saved_spec) = directory::read_spec(&dir)
        && saved_spec.first_seed == spec.first_seed
    {
        // The number of canary runs determines how the journal numbers its runs, and the default differs between releases.
        if has_default_canary {
            spec.canary_runs = saved_spec.canary_runs;
        }
        spec.rotation = saved_spec.rotation;
        // Earlier releases had no workload for a whole API.
        if !saved_spec.cells.iter().any(|cell| covers_whole_api(&cell.workload)) {
            spec.cells.retain(|cell| !covers_whole_api(&cell.workload));
        }
        // Earlier releases stored the scenarios in another order.
        if has_default_faults || spec.cells.len() == saved_spec.cells.len() {
            restore_default_scenarios(&mut spec, &saved_spec, registry, has_default_faults);
        }
        if let Some((cluster, saved_cluster)) = spec.cluster.as_mut().zip(saved_spec.cluster) {
            if cluster.date != saved_cluster.date {
                ignored_flags::warn(&["--date"], "to a resumed campaign, which keeps its date");
            }
            cluster.date = saved_cluster.date;
        }
    }
    let campaign =
        Campaign { spec, folder: dir, regressions: regressions_dir, accepted: known_issues, resume: arguments.resume };
    let baseline = arguments.telling.resolve_baseline()?;
    interrupt::install_handlers("stopping and saving partial results");
    let jobs = interrupt::jobs(parallelism);
    let mut run_options = RunOptions::default();
    run_options.baseline.clone_from(&baseline.dirs);
    run_options.ignore_sometimes = arguments.ignore_sometimes;
    run_options.require_coverage = arguments.require_coverage;
    run_options.stop_at_first_failure = arguments.fail_fast.is_set;
    run_options.skipped.clone_from(&skipped_scenarios);
    let mut progress = None;
    let outcome = campaign.run(&run_options, &jobs, &mut |event| match event {
        Event::Begins(completed_runs) => {
            print_header(&campaign, &skipped_scenarios);
            outputs::print_event(event);
            progress = Some(Progress::new(&campaign.spec, completed_runs));
        }
        Event::Ran(record) => progress.iter_mut().for_each(|progress| progress.record_run(record)),
        Event::Shrinks(_) => {
            progress = None;
            outputs::print_event(event);
        }
        _ => outputs::print_event(event),
    });
    drop(progress);
    if let Err(CampaignError::Stopped(_)) = &outcome {
        outputs::publish_summary(&campaign.folder)?;
    }
    outputs::report_outcome(&outcome?, &campaign.folder, &arguments.telling)
}

/// Continues with the faults and the cluster size of `saved`, if it has the same systems and workloads. Earlier releases
/// had other default faults, and one size for all seeds.
fn restore_default_scenarios(spec: &mut Spec, saved: &Spec, registry: &Registry, has_default_faults: bool) {
    let has_workload_of = |spec: &Spec, cell: &Cell| {
        spec.cells.iter().any(|other| other.system == cell.system && other.workload == cell.workload)
    };
    let was_default = |cell: &Cell| {
        let system = registry.system(cell.system_name());
        has_default_faults
            && system.is_ok_and(|system| campaign_nemeses(system).contains(&cell.nemesis))
            && has_workload_of(spec, cell)
    };
    let is_subset = saved.cells.iter().all(|cell| spec.cells.contains(cell) || was_default(cell));
    let has_all_workloads = spec.cells.iter().all(|cell| has_workload_of(saved, cell));
    if !is_subset || !has_all_workloads {
        return;
    }

    spec.cells.clone_from(&saved.cells);
    if spec.size.nodes == 0 {
        spec.size.nodes = saved.size.nodes;
    }
}

fn warn_about_ignored_flags(spec: &Spec, registry: &Registry) {
    let systems = spec.cells.iter().map(|cell| cell.system.as_str());
    ignored_flags::warn_about_nodes(registry, systems, Some(spec.size.nodes));
    if spec.cluster.is_none() {
        ignored_flags::warn(&["--ignore-sometimes"], "to simulated systems, whose marks are not required by default");
    } else {
        ignored_flags::warn(&["--require-coverage"], "to real programs, whose conditions are required by default");
    }
}

/// The maximum size of a campaign file.
const MAX_CAMPAIGN_FILE_BYTES: u64 = 64 << 10;

/// Merges the command-line flags with the campaign file. The flags take precedence.
fn campaign_options(arguments: &Arguments, registry: &Registry) -> Result<(CampaignOptions, Option<Model>)> {
    let mut cli_options = arguments.options.clone();
    cli_options.seeds = cli_options.seeds.or(arguments.seed.clone().map(Into::into));
    let Some(path) = &targets::apply(&arguments.targets, &mut cli_options, registry)? else {
        return Ok((cli_options, arguments.model.level));
    };

    let text = untrusted::read_text(path, MAX_CAMPAIGN_FILE_BYTES).map_err(|error| CliError::in_file(path, error))?;
    let (mut file_options, file_model) =
        CampaignOptions::parse(&text).map_err(|error| CliError::in_file(path, error))?;
    if cli_options.seeds.is_none() {
        super::bare_seeds::note_in_campaign_file(&text);
    }

    let stem = path.file_stem().map(|stem| stem.to_string_lossy().into_owned());
    file_options.name = file_options.name.or(stem);
    let options = cli_options.or(file_options);
    check_names(&options, &text, registry).map_err(|error| CliError::in_file(path, error))?;
    Ok((options, arguments.model.level.or(file_model)))
}

/// Reports an unknown nemesis, system or workload with its line in the campaign file `text`.
fn check_names(options: &CampaignOptions, text: &str, registry: &Registry) -> Result<(), String> {
    let is_server = |name: &String| find_server(name, registry).is_some();
    let mut name_errors: Vec<_> =
        options.nemeses.iter().map(|name| (name, registry.parse_nemesis_list(name).err())).collect();
    // A real program has its own system and workloads, which are not in this registry.
    if options.cluster.is_none() && !options.systems.iter().any(is_server) {
        name_errors.extend(options.systems.iter().map(|name| (name, registry.system(name).err())));
        name_errors.extend(options.workloads.iter().map(|name| (name, registry.workload(name).err())));
    }
    let first_error =
        name_errors.into_iter().find_map(|(name, error)| Some((error?, find_line_with_string(text, name)?)));
    first_error.map_or(Ok(()), |(error, line)| Err(format!("line {line}: {error}")))
}

/// Returns the system's name if exactly one system is listed. A built-in server must be the only system in its
/// campaign.
fn single_system(systems: &[String]) -> Option<&str> {
    if let [system] = systems { Some(system) } else { None }
}

/// Returns the shard from `--shard`, or else from the CI environment variables. The default is the whole campaign.
fn resolve_shard(flag: Option<Shard>) -> Result<Shard> {
    if let Some(shard) = flag {
        return Ok(shard);
    }
    let read_env = |name: &str| std::env::var(name).ok();
    let env_shard = Shard::from_environment(read_env).map_err(CliError::usage)?;
    if let (None, Some(job)) = (env_shard, gitlab_matrix_job(read_env)) {
        print_info(&format!(
            "shard    none: `{job}` is a GitLab matrix job, so it runs the whole campaign; \
             to shard it, set NETSPLIT_SHARD=$CI_NODE_INDEX/$CI_NODE_TOTAL"
        ));
    }
    Ok(env_shard.map_or_else(Shard::default, |(shard, variable)| {
        print_info(&format!("shard    {shard}, from {variable}"));
        shard
    }))
}

fn print_header(campaign: &Campaign, skipped_scenarios: &[String]) {
    let Campaign { spec, folder, .. } = campaign;
    let run_count_text = spec
        .shard_scenario_runs()
        .map_or_else(|| "as many runs as the budget allows".to_owned(), |total| format_count(total, "run"));
    let limit = if spec.budget_seconds.is_some() { "up to " } else { "" };
    let scenario_count_text = format_count(spec.cells.len(), "scenario");
    print_info(&format!(
        "{}: {scenario_count_text}, seeds {}, {run_count_text}, plus {limit}{}",
        spec.title(),
        spec.format_seeds(),
        format_count(spec.shard_canary_runs(), "canary run")
    ));
    for scenario in skipped_scenarios {
        print_info(&format!("skipped  {scenario}"));
    }
    print_info(&format!("output   {}", folder.display()));
}
