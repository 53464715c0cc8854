//! Chooses the guarantees to check when `--model` is omitted. The sources are the log of a Jepsen or Maelstrom run, the
//! name of its directory, and the history's operations.

use std::fs::File;
use std::io::BufReader;
use std::path::Path;

use netsplit_checker::History;
use netsplit_checker::formats::{Imported, TestOptions};
use netsplit_checker::judge::{self, Interpretation, inference};
use netsplit_checker::objects::availability::Availability;
use netsplit_checker::objects::total_queue::TotalQueue;
use netsplit_checker::txn::Model as Level;
use netsplit_core::untrusted::sanitize;

use super::history_source;

/// Maps keywords in Maelstrom workload names and Jepsen test names to models. The first entry whose keyword occurs in
/// the name applies.
const WORKLOAD_MODELS: [(&str, &str); 19] = [
    ("append", "list-append"),
    ("rw-register", "rw-register"),
    ("lin-kv", "cas-register"),
    ("g-counter", "pn-counter(final reads)"),
    ("pn-counter", "pn-counter(final reads)"),
    ("counter", "counter"),
    ("broadcast", "set-full"),
    ("unique-ids", "unique-ids"),
    ("long-fork", "long-fork"),
    ("causal-reverse", "causal-reverse"),
    ("comments", "comments"),
    ("multi-register", "multi-register"),
    ("register", "cas-register"),
    ("kafka", "kafka"),
    ("queue", "total-queue"),
    ("bank", "bank"),
    ("mutex", "mutex"),
    ("lock", "mutex"),
    ("set", "set-full"),
];

/// The options that name the isolation levels to check, in order of precedence. Jepsen's SQL tests expect the level of
/// `--isolation` by default.
const LEVEL_OPTIONS: [&str; 5] =
    ["consistency-models", "consistency-model", "expected-consistency-model", "isolation", "isolation-level"];

/// The maximum number of characters that a message quotes from a log or a path.
const MAX_QUOTED_CHARS: usize = 60;

/// The guarantees to check a history against.
pub(super) struct Choice {
    /// One model, or one for each isolation level that the log requests.
    pub(super) models: Vec<String>,
    /// The initial state that the log describes.
    pub(super) init: Option<String>,
    pub(super) availability: Option<Availability>,
    /// The lines that tell the user what was chosen, and how to choose otherwise.
    pub(super) notes: Vec<String>,
    /// The reason why no verdict on `models` would cover the levels that the log requests.
    pub(super) refusal: Option<String>,
}

/// Reads the options of the run that produced `history_path`. `is_log` is whether that file is itself a Jepsen log.
pub(super) fn test_options(history_path: &Path, is_log: bool) -> TestOptions {
    let own_log = Some(history_path.to_owned()).filter(|path| is_log && path.is_file());
    let log = history_source::log_of_run(history_path).or(own_log).and_then(|path| File::open(path).ok());
    log.map_or_default(|log| TestOptions::read(BufReader::new(log)))
}

/// Returns `None` if no model clearly fits the history.
pub(super) fn choose(path: &Path, imported_history: &Imported, options: &TestOptions) -> Option<Choice> {
    let history = &imported_history.history;
    let logged_workload = options.values("workload").first().map(|name| ("the log", (*name).to_owned()));
    let workloads = logged_workload.into_iter().chain(workload_in_path(path).map(|name| ("the directory name", name)));
    let workloads: Vec<(&str, String)> = workloads.collect();
    let model_from_workload = workloads.iter().find_map(|(source, workload)| {
        let (_, model) = WORKLOAD_MODELS.into_iter().find(|(keyword, _)| workload.contains(keyword))?;
        let reason = format!("{source} indicates the `{}` workload", sanitize(workload, MAX_QUOTED_CHARS));
        inference::fits(model, history).then_some((model, reason))
    });
    let (model, reason) = model_from_workload
        .or_else(|| Some((inference::infer_model(history)?, "the operations match this model".to_owned())))?;

    let is_exactly_once = workloads.iter().any(|(_, workload)| workload.contains("exactly-once"));
    let mut choice = match model {
        "list-append" | "rw-register" => Choice::for_transactions(model, &reason, options, imported_history.real_time),
        "total-queue" if !is_exactly_once && has_redelivery(history) => Choice::new(
            vec!["at-least-once-queue".to_owned()],
            "a value was delivered twice; to forbid that, use --model total-queue",
        ),
        "kafka" if options.values("sub-via").contains(&"subscribe") => {
            Choice::with_reason("kafka(subscribe)", "the log requests `subscribe`")
        }
        _ => Choice::with_reason(model, &reason),
    };
    choice.init = bank_parameters(options).filter(|_| model == "bank");
    choice.availability = required_availability(options);
    Some(choice)
}

/// Returns a note if `model` has no isolation level, and the log requests another level than the default.
pub(super) fn level_hint(model: &str, options: &TestOptions) -> Option<String> {
    let level = *strongest_levels(&requested_levels(options)).first()?;
    let differs = judge::isolation_levels(model).contains(&level.name()) && level != Level::StrictSerializable;
    differs.then(|| format!("the log requests only {level}; to check that, use --model {model}/{level}"))
}

/// Returns the transactional `model` with the strongest level that its level implies and that ignores real time.
pub(super) fn without_real_time(model: &str) -> String {
    let (workload, level) = model.split_once('/').unwrap_or((model, ""));
    let implied_levels = Level::from_name(level).unwrap_or(Level::StrictSerializable).implied_models();
    let level = implied_levels.into_iter().find(|level| !level.respects_real_time());
    format!("{workload}/{}", level.expect("every level implies read-uncommitted"))
}

impl Choice {
    fn new(models: Vec<String>, explanation: &str) -> Choice {
        let note = format!("using the model `{}` because {explanation}", models.join("` and `"));
        Choice { models, init: None, availability: None, notes: vec![note], refusal: None }
    }

    fn with_reason(model: &str, reason: &str) -> Choice {
        Choice::new(vec![model.to_owned()], &format!("{reason}; use --model to choose another"))
    }

    fn for_transactions(model: &str, reason: &str, options: &TestOptions, has_real_time: bool) -> Choice {
        let names = requested_levels(options);
        let levels = strongest_levels(&names);
        let choice = match levels[..] {
            [] if !has_real_time => Choice::with_reason(
                &without_real_time(model),
                &format!("{reason}, and the history has no real-time order"),
            ),
            [] => {
                let explanation =
                    format!("{reason}; its level is strict-serializable unless you use --model {model}/LEVEL");
                Choice::new(vec![model.to_owned()], &explanation)
            }
            [Level::StrictSerializable] => Choice::with_reason(model, "the log requests strict-serializable"),
            _ => {
                let models = levels.iter().map(|level| format!("{model}/{level}")).collect();
                Choice::new(models, "the log requests that; use --model to choose another")
            }
        };

        // Strict serializability implies every other level.
        let unknown_level =
            names.iter().find(|name| parse_level(name).is_none() && levels != [Level::StrictSerializable]);
        let refusal = unknown_level.map(|name| {
            let name = sanitize(name, MAX_QUOTED_CHARS);
            format!("the log requests `{name}`, which netsplit cannot check; choose a level with --model {model}/LEVEL")
        });
        Choice { refusal, ..choice }
    }
}

/// Returns `NAME` from a path such as `store/NAME/TIME/history.edn`.
fn workload_in_path(path: &Path) -> Option<String> {
    Some(path.canonicalize().ok()?.parent()?.parent()?.file_name()?.to_str()?.to_owned())
}

fn has_redelivery(history: &History) -> bool {
    let interpretation = Interpretation::new("total-queue", None, history);
    TotalQueue.counts(interpretation.history()).is_ok_and(|counts| counts.duplicated > 0)
}

fn requested_levels(options: &TestOptions) -> Vec<&str> {
    LEVEL_OPTIONS.into_iter().map(|name| options.values(name)).find(|levels| !levels.is_empty()).unwrap_or_default()
}

/// Parses one of Elle's names for a level.
fn parse_level(name: &str) -> Option<Level> {
    match name.to_ascii_lowercase().replace('_', "-").as_str() {
        "strong-serializable" => Some(Level::StrictSerializable),
        "causal-cerone" => Some(Level::Causal),
        name => Level::from_name(name),
    }
}

/// Returns the known levels among `names` that no other of them implies.
fn strongest_levels(names: &[&str]) -> Vec<Level> {
    let levels: Vec<Level> = names.iter().filter_map(|name| parse_level(name)).collect();
    let is_implied =
        |level: &Level| levels.iter().any(|other| other != level && other.implied_models().contains(level));
    Level::ALL.iter().copied().filter(|level| levels.contains(level) && !is_implied(level)).collect()
}

/// Returns the options of Jepsen's bank test in the syntax of `--init`.
fn bank_parameters(options: &TestOptions) -> Option<String> {
    let total = options.values("total-amount").first().and_then(|total| total.parse::<i64>().ok());
    let allows_overdrafts =
        ["negative-balances?", "negative-balances"].iter().any(|name| options.values(name) == ["true"]);

    let mut entries = Vec::new();
    entries.extend(total.map(|total| format!(":total-amount {total}")));
    entries.extend(allows_overdrafts.then(|| ":negative-balances? true".to_owned()));
    (!entries.is_empty()).then(|| format!("{{{}}}", entries.join(", ")))
}

/// Parses Maelstrom's `--availability`, which is `total` or a fraction.
fn required_availability(options: &TestOptions) -> Option<Availability> {
    let [text] = options.values("availability")[..] else { return None };
    super::programs::parse_availability(text).ok().map(Availability::new)
}
