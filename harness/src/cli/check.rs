//! `netsplit check`: checks a history that was recorded by netsplit or by another tool.

use std::path::{Path, PathBuf};

use clap::builder::PossibleValuesParser;
use netsplit_checker::formats::{Format, Reading};
use netsplit_checker::judge::readings::Readings;
use netsplit_checker::judge::{self, JudgeError, Judgement, inference};
use netsplit_checker::linearizable::{Engine, Options, UnknownModel, is_disagreement};
use netsplit_checker::txn::Model;
use netsplit_checker::{Checker, History, Verdict};
use netsplit_core::judge::decide::Untested;
use netsplit_core::judge::stored::{Label, StoredRun};
use netsplit_core::judge::worst_exit_code;
use netsplit_core::model;
use netsplit_core::registry::Registry;
use netsplit_core::suggestions::{closest_names, did_you_mean};

use super::check_result::CheckResult;
use super::evidence::require_evidence;
use super::history_source::file_error;
use super::model_choice::{self, Choice};
use super::output::warn;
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
    /// Initial value of every key, such as `0` or `nil`. With `unknown`, each key starts with the value that is first
    /// read from it
    #[arg(long, allow_negative_numbers = true)]
    init: Option<String>,
    /// How to read a part of the file, such as `key=sku` or `state:lost=info`. Repeat the option for several parts
    /// [default: inferred from the file]
    #[arg(long = "field", value_name = "NAME=VALUE")]
    fields: Vec<Reading>,
    /// Format of the history file [default: detected from the content]
    #[arg(long, value_name = "FORMAT", value_parser = PossibleValuesParser::new(Format::ALL.map(Format::name)))]
    input_format: Option<String>,
    /// Find the strongest consistency model that a register history satisfies
    #[arg(long, conflicts_with = "model")]
    ladder: bool,
    /// Check every history that is listed in this CSV file. The columns are `file`, `model`, `init`, `fields`,
    /// `format`, `expected` and `levels`
    #[arg(long, conflicts_with_all = ["history", "model", "init", "fields", "ladder"])]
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
    let stated = stated_reading(&arguments.fields, arguments.init.as_deref());
    let request = CheckRequest { path: &history_path, stated: &stated, format: arguments.history_format(), options };
    with_notes(&history_path, |notes| {
        let exit_code = check_history(arguments, request, registry, notes)?;
        notes.warn_of(history_source::differing_test_result(&history_path, exit_code).filter(|_| !arguments.ladder));
        Ok(exit_code)
    })
}

/// Combines the settings of `--field` and `--init`.
pub(super) fn stated_reading(fields: &[Reading], init: Option<&str>) -> Reading {
    fields.iter().chain([&Reading::of_init(init)]).fold(Reading::default(), |reading, setting| reading.merged(setting))
}

/// A history file, with the flags that say how to read and check it.
#[derive(Clone, Copy)]
pub(super) struct CheckRequest<'a> {
    pub(super) path: &'a Path,
    /// The part of the file's reading that the user stated.
    pub(super) stated: &'a Reading,
    pub(super) format: Option<Format>,
    pub(super) options: Options,
}

impl<'a> CheckRequest<'a> {
    pub(super) fn init(self) -> Option<&'a str> {
        self.stated.init.as_deref()
    }
}

/// The remarks and warnings about one history, each as one line.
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
    let path = request.path;
    let init = request.init();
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

    let readings = read_history(request, data_type)?;
    let history = &readings.first().history;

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
            check_and_report(request, &readings, model, notes)
        }
        (None, Some(guarantee)) => check_guarantee(request, &readings, guarantee, notes),
        (None, None) => check_inferred_models(request, &readings, notes),
    }
}

/// Checks a history against a model of `netsplit run`, for the data type that its operations suggest.
fn check_guarantee(
    request: CheckRequest<'_>,
    readings: &Readings,
    guarantee: model::Model,
    notes: &mut Notes,
) -> Result<u8> {
    let history = &readings.first().history;
    let Some(model) = guarantee.level().and_then(|level| consistency_model::find_model(level, history)) else {
        return consistency_model::check_final_reads(request, guarantee, readings, notes);
    };

    notes.add(format!("using the model `{model}` for {}, because the operations match it", guarantee.name()));
    request.warn_if_unused_by(&model, notes);
    validate_format(request.path, readings, &model)?;

    check_and_report(request, readings, &model, notes)
}

/// Checks a history without `--model`, and returns the exit code of the most severe verdict.
fn check_inferred_models(request: CheckRequest<'_>, readings: &Readings, notes: &mut Notes) -> Result<u8> {
    let path = request.path;
    let imported = readings.first();
    let history = &imported.history;
    let test_options = model_choice::test_options(path, imported.format == Format::JepsenLog);
    let Some(Choice { models, init: logged_init, availability, notes: choice_notes, refusal }) =
        model_choice::choose(path, imported, &test_options)
    else {
        return Err(no_model_error(path, history));
    };
    if let Some(reason) = refusal {
        return Err(history_source::file_error(path, reason));
    }
    for line in choice_notes {
        notes.add(line);
    }
    if let (None, Some(logged_init)) = (request.init(), &logged_init) {
        notes.add(format!("using --init '{logged_init}' because the log requests that"));
    }
    let stated = Reading::of_init(logged_init.as_deref()).merged(request.stated);
    let request = CheckRequest { stated: &stated, ..request };

    let mut exit_codes = Vec::new();
    for model in &models {
        request.warn_if_unused_by(model, notes);
        validate_format(path, readings, model)?;
        exit_codes.push(check_and_report(request, readings, model, notes)?);
    }
    if let Some(checker) = availability {
        notes.add("also checking availability because the log requests it; use --model to skip that".to_owned());
        let verdict = checker.check(history);
        exit_codes.push(netsplit_run::report(path, checker.name(), verdict, Untested::default(), history)?);
    }
    Ok(worst_exit_code(exit_codes.into_iter()))
}

/// Checks a history against `model`, prints the verdict and returns the exit code.
fn check_and_report(request: CheckRequest<'_>, readings: &Readings, model: &str, notes: &mut Notes) -> Result<u8> {
    Ok(check_readings(request, readings, model, notes)?.report(request.path, model))
}

fn no_model_error(path: &Path, history: &History) -> CliError {
    let candidates = inference::matching_models(history);
    let suggestion =
        if candidates.is_empty() { String::new() } else { format!(", such as {}", candidates.join(" or ")) };
    let message = match inference::unrecognized_operation(history) {
        Some(name) if candidates.is_empty() => format!(
            "cannot infer the model, because no model has the operation `{name:.80}`; name it with \
             --field 'f:{name:.80}=NAME', where NAME is an operation such as read, write or inc, or choose a model with --model",
            name = name.escape_debug().to_string()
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

/// Reads and checks a history file.
pub(super) fn check_file(request: CheckRequest<'_>, model: &str) -> Result<Judgement> {
    let readings = read_history(request, Some(model))?;
    // A table of many histories has no room for the notes about each.
    Ok(check_readings(request, &readings, model, &mut Notes::default())?.verdicts)
}

/// Checks every reading of a file against `model`.
fn check_readings(
    request: CheckRequest<'_>,
    readings: &Readings,
    model: &str,
    notes: &mut Notes,
) -> Result<CheckResult<Judgement>> {
    let mut result = CheckResult::decide(request, readings, model, notes, |interpretation| {
        let mut judgement = interpretation.judge(request.options).map_err(|error| model_usage_error(&error))?;
        if let (true, Verdict::Unknown(cause)) = (is_disagreement(&judgement.verdict), &judgement.verdict) {
            return Err(CliError::internal(format!(
                "{}: {cause}; this is a bug in netsplit, so please report it with this history",
                request.path.display()
            )));
        }
        let verdicts = judgement.proven.values_mut().chain([&mut judgement.verdict]);
        let untested = require_evidence(interpretation, verdicts);
        Ok((judgement, untested))
    })?;

    let Judgement { levels, proven, .. } = &mut result.verdicts;
    for levels in [levels, proven] {
        levels.retain(|level, _| {
            readings.first().real_time || !Model::from_name(level).is_some_and(Model::respects_real_time)
        });
    }
    Ok(result)
}

/// Reads a history file.
///
/// Fails if the model requires matched invocations and completions, or real-time order, and the history lacks them.
pub(super) fn read_history(request: CheckRequest<'_>, model: Option<&str>) -> Result<Readings> {
    let readings = history_source::read(request)?;
    if let Some(model) = model {
        validate_format(request.path, &readings, model)?;
    }
    match readings.first().find_defect(model.is_none_or(judge::requires_paired_events)) {
        Some(defect) => Err(file_error(request.path, defect)),
        None => Ok(readings),
    }
}

/// Returns an error if the model depends on real time but the history's format has no timestamps.
fn validate_format(path: &Path, readings: &Readings, model: &str) -> Result<()> {
    if readings.first().real_time || !judge::needs_real_time(model) {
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
