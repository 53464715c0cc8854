//! `netsplit check`: judges a recorded history, of any source.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::builder::{PossibleValue, PossibleValuesParser};
use netsplit_checker::compact::HistorySize;
use netsplit_checker::formats::{Format, Imported};
use netsplit_checker::judge::{self, Judgement, Unjudged};
use netsplit_checker::linearizable::{Engine, is_disagreement};
use netsplit_checker::models::{Options, UnknownModel};
use netsplit_checker::txn::Model;
use netsplit_checker::{Actor, Cause, History, Kind, Verdict, fitting, lint};

use super::output::{self, say, say_finding, warn};
use super::{Failure, limits, own_run, plain, source};
use crate::judge::overall;
use crate::unknown::{meant, nearest};
use serde_json::json;

/// Arguments of `check`.
#[derive(clap::Args)]
pub(super) struct Arguments {
    /// The history: JSON lines, a table (CSV), Jepsen's EDN or log, plain or packed with gzip; of the folder of a
    /// run of netsplit, Jepsen or Maelstrom the history that it holds, and of a store its `latest`; `-` is standard input
    #[arg(required_unless_present = "manifest")]
    history: Option<PathBuf>,
    /// What it is a history of (see `netsplit list models`); of transactions also with the level that is claimed, as in
    /// `list-append/snapshot-isolation` and `rw-register/serializable`: without one, strict serializability. Behind
    /// `independent-` stands what each key of a history of tuples `[key value]` is. Without a model: what the run was held to in
    /// whose folder it is, the workload's there, or the likeliest with its operations
    #[arg(long)]
    model: Option<String>,
    /// The value before the first operation, such as `0` or `nil`. Where it is not nil, a read that is answered with nil counts as
    /// not known, as in Knossos
    #[arg(long)]
    init: Option<String>,
    /// The format of the history, if it should not be detected
    #[arg(long, value_name = "FORMAT", value_parser = PossibleValuesParser::new(Format::ALL.map(Format::name)))]
    input_format: Option<String>,
    /// For people, or for programs: one JSON document a line
    // The identifier is the one of `output`, which this replaces: in version 0.1.0 it named the history's format too.
    #[arg(long, value_parser = formats())]
    format: Option<String>,
    /// Instead of one model: the strongest that a history of registers satisfies, from linearizable to session guarantees
    #[arg(long, conflicts_with = "model")]
    ladder: bool,
    /// A table of histories instead: CSV with the columns file, model, init, format, expected and levels
    #[arg(long, conflicts_with_all = ["history", "model", "init", "ladder"])]
    manifest: Option<PathBuf>,
    /// Who decides about linearizable models
    #[arg(long, value_enum, default_value_t = Decider::Own)]
    engine: Decider,
    #[command(flatten)]
    limits: limits::Arguments,
}

impl Arguments {
    fn history_format(&self) -> Option<Format> {
        let of_0_1_0 = self.format.as_deref().filter(|name| !output::FORMATS.contains(name));
        Some(self.input_format.as_deref().or(of_0_1_0)?.parse().expect("only known names are taken"))
    }
}

/// All that `--format` can be.
fn formats() -> PossibleValuesParser {
    let histories = Format::ALL.map(Format::name);
    let known = |name: &&str| !output::FORMATS.contains(name);
    let hidden = histories.into_iter().filter(known).map(|name| PossibleValue::new(name).hide(true));
    PossibleValuesParser::new(output::FORMATS.into_iter().map(PossibleValue::new).chain(hidden))
}

/// [`Engine`] as an argument.
#[derive(Clone, Copy, clap::ValueEnum)]
enum Decider {
    /// The near-linear engine where it applies, else the general one
    Own,
    /// The general engine
    General,
    /// porcupine-rs
    Porcupine,
    /// Own and porcupine-rs, which have to agree
    Both,
}

impl From<Decider> for Engine {
    fn from(decider: Decider) -> Engine {
        match decider {
            Decider::Own => Engine::Own,
            Decider::General => Engine::General,
            Decider::Porcupine => Engine::Porcupine,
            Decider::Both => Engine::Both,
        }
    }
}

pub(super) fn check(arguments: &Arguments) -> Result<u8, Failure> {
    let options = Options { engine: arguments.engine.into(), limits: arguments.limits.keep(), ..Options::default() };
    let (init, format) = (arguments.init.as_deref(), arguments.history_format());
    let Some(named) = arguments.history.as_deref() else {
        return match &arguments.manifest {
            Some(manifest) => super::manifest::check(manifest, options),
            None => Err(Failure::wrong_use("`check` needs a history, or --manifest")),
        };
    };
    let history = source::file_of(named);
    if arguments.ladder {
        return super::ladder::check(&history, init, format, options.limits);
    }
    if let Some(model) = &arguments.model {
        judge::knows(model, init).map_err(|error| unjudged(&error))?;
        if let Some((judged, size)) = plain::judge(&history, model, init, format, options) {
            return Ok(conclude(&history, model, &judged, size));
        }
    }
    let read = read(&history, format, arguments.model.as_deref())?;
    if let (None, None, Some(case)) = (&arguments.model, init, own_run::of(&history)) {
        return Ok(own_run::check(&history, &case, &read.history));
    }
    let model = match &arguments.model {
        Some(model) => model.clone(),
        None => found_model(&history, &read)?,
    };
    has_operations(&history, &model, &read.history)?;
    let judged = judge_read(&history, &read, &model, init, options)?;
    tell_remarks(&history, &judge::remarks(&model, init, &read.history));
    Ok(conclude(&history, &model, &judged, size(&read.history)))
}

/// Tells the verdict; returns the exit code.
pub(super) fn conclude(path: &Path, model: &str, judged: &Judgement, size: HistorySize) -> u8 {
    tell(model, judged, &in_words(size));
    let exit_code = overall(&judged.verdict).exit_code();
    let document = json!({ "file": path, "model": model, "exit_code": exit_code, "verdict": judged.verdict });
    output::tell("verdict", &document);
    exit_code
}

/// The model where none is named; its name is printed.
fn found_model(path: &Path, read: &Imported) -> Result<String, Failure> {
    let Some((model, why)) = source::model_of(path, &read.history) else {
        let fitting = fitting::models(&read.history);
        let proposed = if fitting.is_empty() { String::new() } else { format!(", such as {}", fitting.join(" or ")) };
        let what = "its operations do not tell what it is a history of; name a model with --model";
        return Err(Failure::wrong_use(format!("{}: {what}{proposed}", source::shown(path))));
    };
    warn(&format!("{}: judged as `{model}`, because {why}; --model names another", source::shown(path)));
    fits_format(path, read, model)?;
    Ok(model.to_owned())
}

/// Refuses a model that lacks an operation of the history, if there is one that has them all.
pub(super) fn has_operations(path: &Path, model: &str, history: &History) -> Result<(), Failure> {
    let Some(stranger) = fitting::unknown_operation(model, history) else { return Ok(()) };
    let others: Vec<String> = fitting::models(history).iter().map(|model| format!("`{model}`")).collect();
    if others.is_empty() {
        return Ok(());
    }
    let (path, stranger) = (source::shown(path), stranger.escape_debug());
    let others = others.join(", ");
    Err(Failure::wrong_use(format!("{path}: `{model}` has no operation `{stranger}`; its operations fit {others}")))
}

/// As many remarks on a history are printed.
const REMARKS: usize = 5;

pub(super) fn tell_remarks(path: &Path, remarks: &[String]) {
    for remark in remarks.iter().take(REMARKS) {
        warn(&format!("{}: warning: {remark}", source::shown(path)));
    }
}

/// Reads, lints and judges one file.
pub(super) fn judge_file(
    path: &Path,
    model: &str,
    init: Option<&str>,
    format: Option<Format>,
    options: Options,
) -> Result<Judgement, Failure> {
    judge_read(path, &read(path, format, Some(model))?, model, init, options)
}

/// Judges a history that was read from a file.
fn judge_read(
    path: &Path,
    read: &Imported,
    model: &str,
    init: Option<&str>,
    options: Options,
) -> Result<Judgement, Failure> {
    let options = Options { final_from: read.final_from, ..options };
    let mut judged = judge::judge(model, init, &read.history, options).map_err(|error| unjudged(&error))?;
    let holds = |history: &History| {
        judge::judge(model, init, history, options).is_ok_and(|judged| matches!(judged.verdict, Verdict::Valid { .. }))
    };
    if let Some(why) = Some(&read.history)
        .filter(|_| read.by_time && judged.verdict.is_invalid())
        .and_then(|history| judge::clocks::set_right(history, holds))
    {
        judged.verdict = Verdict::Unknown(Cause::Undecided(why));
    }
    for levels in [&mut judged.levels, &mut judged.proven] {
        levels.retain(|level, _| read.real_time || !Model::named(level).is_some_and(Model::keeps_real_time));
    }
    if let (true, Verdict::Unknown(cause)) = (is_disagreement(&judged.verdict), &judged.verdict) {
        return Err(Failure::harness(format!("{}: {cause}; keep this history, it shows a bug", path.display())));
    }
    Ok(judged)
}

/// Reads and lints one file; one that can't be paired, or tells no times, is an error if the model needs that.
pub(super) fn read(path: &Path, format: Option<Format>, model: Option<&str>) -> Result<Imported, Failure> {
    let refused = |error: &dyn std::fmt::Display| Failure::wrong_use(format!("{}: {error}", source::shown(path)));
    let imported = limits::read(source::open(path)?, format).map_err(|error| match error.conversion_script() {
        Some(script) => {
            let summary = refused(&error.to_string().trim_end_matches(&script).trim_end());
            Failure { message: format!("{}\n{script}", summary.message), ..summary }
        }
        None => refused(&error),
    })?;
    let lint = imported.lint();
    if let Some(model) = model {
        fits_format(path, &imported, model)?;
    }
    let needs_pairs = model.is_none_or(judge::needs_pairs);
    let error = if needs_pairs { lint.errors.first().cloned() } else { lint::first_other_answer(&imported.history) };
    if let Some(error) = error {
        return Err(refused(&format!("the history is not well formed: {error}")));
    }
    let remarks: Vec<String> =
        imported.warnings.iter().cloned().chain(lint.warnings.iter().map(ToString::to_string)).collect();
    tell_remarks(path, &remarks);
    Ok(imported)
}

/// Refuses a model that is about real time, of a format that tells none.
fn fits_format(path: &Path, imported: &Imported, model: &str) -> Result<(), Failure> {
    if imported.real_time || !judge::needs_real_time(model) {
        return Ok(());
    }
    Err(Failure::wrong_use(format!(
        "{}: the format `{}` tells no times, and `{model}` is about them; name a level that is not, as in \
         `rw-register/strong-session-serializable` or `rw-register(session)/causal`",
        source::shown(path),
        imported.format.name()
    )))
}

/// Wrong use, with the name that was perhaps meant.
pub(super) fn unjudged(error: &Unjudged) -> Failure {
    Failure::wrong_use(match error {
        Unjudged::Model(UnknownModel::Name(name)) => {
            let near = nearest(name, judge::names()).join(", ");
            format!(
                "no model `{}`{}; near it are {near}, and `netsplit list models` has all",
                name.escape_debug(),
                meant(name, judge::names())
            )
        }
        Unjudged::Level { model, level } => format!("{error}{}", meant(level, judge::levels(model).into_iter())),
        Unjudged::Model(UnknownModel::Initial { .. }) => error.to_string(),
    })
}

/// As many contradictions are printed unless all are asked for; a thousand broken objects are as bad as five.
const TOLD: usize = 5;

fn tell(model: &str, judged: &Judgement, size: &str) {
    match &judged.verdict {
        Verdict::Valid { vacuous: None } => say(&format!("valid: {model} ({size})")),
        Verdict::Valid { vacuous: Some(reason) } => say(&format!("vacuous: {model}: {reason} ({size})")),
        Verdict::Unknown(cause) => say(&format!("unknown: {model}: {cause} ({size})")),
        Verdict::Invalid(all) => {
            say_finding(&format!("invalid: not {model} ({size})"));
            let shown = if output::is_verbose() { all.len() } else { TOLD };
            all.iter().take(shown).for_each(super::tell_evidence);
            if all.len() > shown {
                say_finding(&format!("  and {} contradictions more, told with --verbose", all.len() - shown));
            }
        }
    }
    let holds = judge::strongest(&judged.proven);
    if !holds.is_empty() {
        say(&format!("strongest level that still holds: {}", holds.join(", ")));
    }
}

/// How much there was to judge.
pub(super) fn size(history: &History) -> HistorySize {
    let (mut operations, mut processes, mut keys) = (0_u64, BTreeSet::new(), BTreeSet::new());
    for event in &history.events {
        if let Actor::Process(process) = event.process {
            operations += u64::from(event.kind == Kind::Invoke);
            processes.insert(process);
            keys.insert(&event.key);
        }
    }
    HistorySize { operations, processes: processes.len(), keys: keys.len() }
}

fn in_words(size: HistorySize) -> String {
    let count = |n: u64, one: &str, many: &str| format!("{n} {}", if n == 1 { one } else { many });
    let by = count(size.processes as u64, "process", "processes");
    let on = if size.keys > 1 { format!(" on {} keys", size.keys) } else { String::new() };
    format!("{} by {by}{on}", count(size.operations, "operation", "operations"))
}
