//! `netsplit check`: checks a history that was recorded by netsplit or by another tool.

use std::path::{Path, PathBuf};

use clap::builder::PossibleValuesParser;
use netsplit_checker::formats::{Format, Imported};
use netsplit_checker::history::HistorySize;
use netsplit_checker::history::lint;
use netsplit_checker::judge::{self, Interpretation, JudgeError, Judgement, inference};
use netsplit_checker::linearizable::{Engine, Options, UnknownModel, is_disagreement};
use netsplit_checker::txn::Model;
use netsplit_checker::{Cause, Checker, History, Verdict};
use netsplit_core::judge::decide::Untested;
use netsplit_core::judge::stored::{Label, StoredRun};
use netsplit_core::judge::{overall_verdict, worst_exit_code};
use netsplit_core::model;
use netsplit_core::registry::Registry;
use netsplit_core::text::format_count;
use netsplit_input::suggestions::{closest_names, did_you_mean};
use serde_json::json;

use super::evidence::require_evidence;
use super::history_source::file_error;
use super::model_choice::{self, Choice};
use super::output::{self, print_important, print_info, warn};
use super::summary::warn_of_omissions;
use super::{CliError, Result, consistency_model, history_source, limits, netsplit_run};

/// Arguments of `check`.
#[derive(clap::Args)]
pub(super) struct Arguments {
    /// History file, run directory, or `-` for standard input
    ///
    /// The file can be in JSON, CSV, Jepsen's EDN format or Jepsen's log format. It may be compressed with gzip. A run
    /// directory can come from netsplit, Jepsen or Maelstrom. If you pass a Jepsen `store` directory, netsplit checks
    /// the latest run in that directory.
    #[arg(required_unless_present = "manifest")]
    history: Option<PathBuf>,
    /// Model to check the history against. Use a consistency model of `netsplit run`, such as `linearizable`, or a data
    /// type, such as `register` (see `netsplit list models`) [default: detected from the history]
    ///
    /// For transactions, add an isolation level, as in `list-append/snapshot-isolation`. The default level is strict
    /// serializability. If the values in the history are `[key value]` tuples, prefix the model name with
    /// `independent-` to check each key separately.
    ///
    /// If you omit this option and the history came from netsplit, the checkers from the original run are used. If the
    /// history came from another tool, netsplit uses the guarantee that its `jepsen.log` requests, or infers the model
    /// from the workload name or the operations.
    #[arg(long)]
    model: Option<String>,
    /// Initial value of every key, such as `0` or `nil`
    ///
    /// If you set a value other than nil, netsplit interprets a read of nil as "result unknown". This matches the
    /// behavior of Jepsen's Knossos checker.
    #[arg(long)]
    init: Option<String>,
    /// Format of the history file [default: detected from the content]
    #[arg(long, value_name = "FORMAT", value_parser = PossibleValuesParser::new(Format::ALL.map(Format::name)))]
    input_format: Option<String>,
    /// Find the strongest consistency model that a register history satisfies
    #[arg(long, conflicts_with = "model")]
    ladder: bool,
    /// Check every history that is listed in this CSV file. The columns are `file`, `model`, `init`, `format`,
    /// `expected` and `levels`
    #[arg(long, conflicts_with_all = ["history", "model", "init", "ladder"])]
    manifest: Option<PathBuf>,
    /// Algorithm to use for checking linearizability
    #[arg(long, value_enum, default_value_t = EngineArg::Own)]
    engine: EngineArg,
    #[command(flatten)]
    limits: limits::Arguments,
}

impl Arguments {
    fn history_format(&self) -> Option<Format> {
        Some(self.input_format.as_deref()?.parse().expect("clap only accepts known format names"))
    }
}

/// The command-line representation of [`Engine`].
#[derive(Clone, Copy, clap::ValueEnum)]
enum EngineArg {
    /// netsplit's fast (near-linear-time) algorithm. Falls back to `general` for histories that the fast algorithm
    /// cannot handle
    Own,
    /// netsplit's general-purpose search for a valid order of operations
    General,
    /// The porcupine-rs library
    Porcupine,
    /// Run both `own` and `porcupine`, and report an internal error if they disagree
    Both,
}

impl From<EngineArg> for Engine {
    fn from(arg: EngineArg) -> Engine {
        match arg {
            EngineArg::Own => Engine::Own,
            EngineArg::General => Engine::General,
            EngineArg::Porcupine => Engine::Porcupine,
            EngineArg::Both => Engine::Both,
        }
    }
}

pub(super) fn check(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let options = Options { engine: arguments.engine.into(), limits: arguments.limits.install(), ..Options::default() };
    let Some(input_path) = arguments.history.as_deref() else {
        let manifest =
            arguments.manifest.as_ref().ok_or_else(|| CliError::usage("`check` needs a history file or --manifest"))?;
        if arguments.history_format().is_some() {
            warn("warning: --input-format has no effect with --manifest; use the column `format`");
        }
        return super::manifest::check(manifest, options);
    };
    let history_path = history_source::resolve_history_file(input_path);
    let request = CheckRequest {
        path: &history_path,
        init: arguments.init.as_deref(),
        format: arguments.history_format(),
        options,
    };
    with_notes(&history_path, |notes| {
        let exit_code = check_history(arguments, request, registry, notes)?;
        notes.warn_of(history_source::differing_test_result(&history_path, exit_code).filter(|_| !arguments.ladder));
        Ok(exit_code)
    })
}

/// A history file, with the flags that say how to read and check it.
#[derive(Clone, Copy)]
pub(super) struct CheckRequest<'a> {
    pub(super) path: &'a Path,
    pub(super) init: Option<&'a str>,
    pub(super) format: Option<Format>,
    pub(super) options: Options,
}

/// The guesses and warnings about one history, each as one line.
#[derive(Default)]
pub(super) struct Notes(Vec<String>);

impl Notes {
    pub(super) fn add(&mut self, line: String) {
        if !self.0.contains(&line) {
            self.0.push(line);
        }
    }

    pub(super) fn warn_of(&mut self, warnings: impl IntoIterator<Item: std::fmt::Display>) {
        for warning in warnings {
            self.add(format!("warning: {warning}"));
        }
    }
}

/// Runs `check`, and prints its notes afterward, so that the verdict comes first.
fn with_notes<T>(path: &Path, check: impl FnOnce(&mut Notes) -> T) -> T {
    let mut notes = Notes::default();
    let result = check(&mut notes);
    for line in notes.0 {
        warn(&format!("{}: {line}", history_source::display_path(path)));
    }
    result
}

fn check_history(
    arguments: &Arguments,
    request: CheckRequest<'_>,
    registry: &Registry,
    notes: &mut Notes,
) -> Result<u8> {
    let CheckRequest { path, init, .. } = request;
    if arguments.ladder {
        request.warn_of_engine(notes);
        return super::strongest_model::check(request, notes);
    }

    let guarantee = arguments.model.as_deref().and_then(|word| model::parse(word).ok());
    // `sequential` and `causal` are models of both kinds.
    let is_listed = |word: &&str| guarantee.is_none() || judge::model_names().any(|name| name == *word);
    let data_type = arguments.model.as_deref().filter(is_listed);

    if let Some(model) = data_type {
        judge::validate_model(model, init).map_err(|error| model_usage_error(&error))?;
        request.warn_if_unused_by(model, notes);
        notes.warn_of(model_choice::level_hint(model, &model_choice::test_options(path, false)));
    }

    let imported_history = read_history(request, data_type, notes)?;
    let history = &imported_history.history;

    // A data type or an initial value replaces the checkers of the original run.
    if init.is_none()
        && (data_type.is_none() || guarantee.is_some())
        && let Some(run) =
            StoredRun::new(netsplit_run::find_case(path, registry), Label::read(history), guarantee, registry)
    {
        return netsplit_run::check(request, &run, history, notes);
    }

    match (data_type, guarantee) {
        (Some(model), _) => {
            validate_operations(path, model, history)?;
            check_and_report(request, &imported_history, model, notes)
        }
        (None, Some(guarantee)) => check_guarantee(request, &imported_history, guarantee, notes),
        (None, None) => check_inferred_models(request, &imported_history, notes),
    }
}

/// Checks a history against a model of `netsplit run`, for the data type that its operations suggest.
fn check_guarantee(
    request: CheckRequest<'_>,
    imported_history: &Imported,
    guarantee: model::Model,
    notes: &mut Notes,
) -> Result<u8> {
    let Some(model) = guarantee.level().and_then(|level| consistency_model::find_model(level, imported_history)) else {
        return consistency_model::check_final_reads(request, guarantee, imported_history, notes);
    };

    notes.add(format!("using the model `{model}` for {}, because the operations match it", guarantee.name()));
    request.warn_if_unused_by(&model, notes);
    validate_format(request.path, imported_history, &model)?;

    check_and_report(request, imported_history, &model, notes)
}

/// Checks a history without `--model`, and returns the exit code of the most severe verdict.
fn check_inferred_models(request: CheckRequest<'_>, imported_history: &Imported, notes: &mut Notes) -> Result<u8> {
    let CheckRequest { path, init, .. } = request;
    let history = &imported_history.history;
    let test_options = model_choice::test_options(path, imported_history.format == Format::JepsenLog);
    let Some(Choice { models, init: logged_init, availability, notes: choice_notes }) =
        model_choice::choose(path, imported_history, &test_options)
    else {
        return Err(no_model_error(path, history));
    };
    for line in choice_notes {
        notes.add(line);
    }
    if let (None, Some(logged_init)) = (init, &logged_init) {
        notes.add(format!("using --init '{logged_init}' because the log requests that"));
    }
    let request = CheckRequest { init: init.or(logged_init.as_deref()), ..request };

    let mut exit_codes = Vec::new();
    for model in &models {
        request.warn_if_unused_by(model, notes);
        validate_format(path, imported_history, model)?;
        validate_operations(path, model, history)?;
        exit_codes.push(check_and_report(request, imported_history, model, notes)?);
    }
    if let Some(checker) = availability {
        notes.add("also checking availability because the log requests it; use --model to skip that".to_owned());
        exit_codes.push(netsplit_run::report(
            path,
            checker.name(),
            checker.check(history),
            Untested::default(),
            history,
        )?);
    }
    Ok(worst_exit_code(exit_codes.into_iter()))
}

/// Checks an imported history against `model`, prints the verdict and returns the exit code.
fn check_and_report(
    request: CheckRequest<'_>,
    imported_history: &Imported,
    model: &str,
    notes: &mut Notes,
) -> Result<u8> {
    let (judgement, untested) = check_imported(request, imported_history, model, notes)?;
    Ok(report_verdict(request.path, model, &judgement, untested, imported_history.history.size()))
}

/// Prints the verdict and returns the exit code.
pub(super) fn report_verdict(
    path: &Path,
    model: &str,
    judgement: &Judgement,
    untested: Untested,
    size: HistorySize,
) -> u8 {
    print_verdict(model, judgement, &format_size(size));
    warn_of_omissions(&untested);

    let exit_code = overall_verdict(&judgement.verdict).exit_code();
    let document = json!({ "file": path, "model": model, "exit_code": exit_code, "verdict": judgement.verdict, "untested": untested });
    output::emit_json("verdict", &document);
    exit_code
}

fn no_model_error(path: &Path, history: &History) -> CliError {
    let candidates = inference::matching_models(history);
    let suggestion =
        if candidates.is_empty() { String::new() } else { format!(", such as {}", candidates.join(" or ")) };
    let message = match inference::unrecognized_operation(history) {
        Some(name) if candidates.is_empty() => format!(
            "cannot infer the model, because no model has the operation `{:.80}`; rename it, or choose a model \
             with --model",
            name.escape_debug().to_string()
        ),
        _ => "cannot infer the model from the operations; choose one with --model".to_owned(),
    };
    file_error(path, message + &suggestion)
}

/// Returns an error if the history has an operation that the model does not support, and some other model supports
/// every operation.
pub(super) fn validate_operations(path: &Path, model: &str, history: &History) -> Result<()> {
    let Some(unknown_op) = inference::unknown_operation(model, history) else { return Ok(()) };
    let alternatives: Vec<String> =
        inference::matching_models(history).iter().map(|model| format!("`{model}`")).collect();
    if alternatives.is_empty() {
        return Ok(());
    }
    let unknown_op = unknown_op.escape_debug();
    let alternatives = alternatives.join(", ");
    Err(file_error(
        path,
        format!("`{model}` has no operation `{unknown_op}`; the operations in this history fit {alternatives}"),
    ))
}

/// Reads, lints and checks a history file.
pub(super) fn check_file(request: CheckRequest<'_>, model: &str) -> Result<Judgement> {
    with_notes(request.path, |notes| {
        let imported_history = read_history(request, Some(model), notes)?;
        Ok(check_imported(request, &imported_history, model, notes)?.0)
    })
}

/// Checks an imported history against `model`.
fn check_imported(
    request: CheckRequest<'_>,
    imported_history: &Imported,
    model: &str,
    notes: &mut Notes,
) -> Result<(Judgement, Untested)> {
    let CheckRequest { path, init, options, .. } = request;
    let options = Options { final_from: imported_history.final_from, ..options };
    let interpretation = Interpretation::new(model, init, &imported_history.history);
    let mut judgement = interpretation.judge(options).map_err(|error| model_usage_error(&error))?;
    let verdicts = judgement.proven.values_mut().chain([&mut judgement.verdict]);
    let untested = require_evidence(&interpretation, verdicts);
    notes.warn_of(interpretation.assumptions(&judgement.verdict, options));
    drop(interpretation);

    let is_valid = |history: &History| {
        judge::judge(model, init, history, options)
            .is_ok_and(|judgement| matches!(judgement.verdict, Verdict::Valid { .. }))
    };
    // In a history that is ordered by timestamps, clock skew can look like a violation. The verdict is inconclusive if
    // adjusting the clocks makes the history valid.
    if imported_history.by_time
        && judgement.verdict.is_invalid()
        && let Some(reason) = judge::clocks::explain_by_clock_skew(&imported_history.history, is_valid)
    {
        judgement.verdict = Verdict::Unknown(Cause::Undecided(reason));
    }
    for levels in [&mut judgement.levels, &mut judgement.proven] {
        levels.retain(|level, _| {
            imported_history.real_time || !Model::from_name(level).is_some_and(Model::respects_real_time)
        });
    }
    if let (true, Verdict::Unknown(cause)) = (is_disagreement(&judgement.verdict), &judgement.verdict) {
        return Err(CliError::internal(format!(
            "{}: {cause}; this is a bug in netsplit, so please report it with this history",
            path.display()
        )));
    }
    let is_pass = judgement.verdict == Verdict::VALID;
    Ok((judgement, if is_pass { untested } else { Untested::default() }))
}

/// Reads and lints a history file.
///
/// Fails if the model requires matched invocations and completions, or real-time order, and the history lacks them.
pub(super) fn read_history(request: CheckRequest<'_>, model: Option<&str>, notes: &mut Notes) -> Result<Imported> {
    let CheckRequest { path, format, .. } = request;
    let mut imported_history =
        limits::read(history_source::open(path)?, format).map_err(|error| match error.conversion_script() {
            Some(script) => {
                let base_error = file_error(path, error.to_string().trim_end_matches(&script).trim_end());
                CliError { message: format!("{}\n{script}", base_error.message), ..base_error }
            }
            None => file_error(path, error),
        })?;
    if netsplit_run::find_capsule(path).is_none() && Label::read(&imported_history.history).is_none() {
        imported_history.interpret_as_third_party();
    }
    let lint_report = imported_history.lint();
    if let Some(model) = model {
        validate_format(path, &imported_history, model)?;
    }
    let needs_pairs = model.is_none_or(judge::requires_paired_events);
    let error = if needs_pairs {
        lint_report.errors.first().cloned()
    } else {
        lint::first_mismatched_completion(&imported_history.history)
    };
    if let Some(error) = error {
        return Err(file_error(path, format!("malformed history: {error}")));
    }
    notes.warn_of(&imported_history.warnings);
    notes.warn_of(judge::missing_reads(&imported_history.history));
    // The same irregularity usually recurs throughout a file.
    notes.warn_of(lint_report.warnings.first());
    Ok(imported_history)
}

/// Returns an error if the model depends on real time but the history's format has no timestamps.
fn validate_format(path: &Path, imported_history: &Imported, model: &str) -> Result<()> {
    if imported_history.real_time || !judge::needs_real_time(model) {
        return Ok(());
    }
    let message = format!(
        "the history has no timestamps for its invocations, but `{model}` depends on real time; choose a level \
         that does not, such as `{}`",
        model_choice::without_real_time(model)
    );
    Err(file_error(path, message))
}

/// Converts an invalid model, level or initial value to a usage error. Suggests similar names where possible.
pub(super) fn model_usage_error(error: &JudgeError) -> CliError {
    CliError::usage(match error {
        JudgeError::Model(UnknownModel::Name(name)) => {
            let known_names = || judge::model_names().chain(model::MODELS.map(model::Model::word));
            let similar_names = closest_names(name, known_names()).join(", ");
            format!(
                "unknown model `{}`{}; similar names are {similar_names}. Run `netsplit list models` to see all models",
                name.escape_debug(),
                did_you_mean(name, known_names())
            )
        }
        JudgeError::Level { model, level } => {
            format!("{error}{}", did_you_mean(level, judge::isolation_levels(model).into_iter()))
        }
        JudgeError::Model(UnknownModel::Initial { .. }) => error.to_string(),
    })
}

/// The maximum number of violations to print without `--verbose`.
const MAX_PRINTED_VIOLATIONS: usize = 5;

fn print_verdict(model: &str, judgement: &Judgement, size_text: &str) {
    match &judgement.verdict {
        Verdict::Valid { vacuous: None } => print_info(&format!("valid: {model} ({size_text})")),
        Verdict::Valid { vacuous: Some(reason) } => {
            print_info(&format!("inconclusive: {model}: the history is vacuous because {reason} ({size_text})"));
        }
        Verdict::Unknown(cause) => print_info(&format!("inconclusive: {model}: {cause} ({size_text})")),
        Verdict::Invalid(violations) => {
            print_important(&format!("invalid: violates {model} ({size_text})"));
            let limit = if output::is_verbose() { violations.len() } else { MAX_PRINTED_VIOLATIONS };
            violations.iter().take(limit).for_each(super::print_evidence);
            if violations.len() > limit {
                print_important(&format!(
                    "  and {} more violations; use --verbose to list them all",
                    violations.len() - limit
                ));
            }
        }
    }
    let strongest_levels = judge::strongest_levels(&judgement.proven);
    if !strongest_levels.is_empty() {
        print_info(&format!("strongest level that still holds: {}", strongest_levels.join(", ")));
    }
}

fn format_size(size: HistorySize) -> String {
    let processes = if size.processes == 1 { "1 process".to_owned() } else { format!("{} processes", size.processes) };
    let keys_suffix = if size.keys > 1 { format!(" on {} keys", size.keys) } else { String::new() };
    format!("{} by {processes}{keys_suffix}", format_count(size.operations, "operation"))
}
