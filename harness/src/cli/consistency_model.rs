//! Applies a word of `netsplit run --model`, such as `linearizable`, to a history from another tool. The word names a
//! consistency model, so the data type has to come from the operations.

use std::path::Path;

use netsplit_checker::data::DataType;
use netsplit_checker::formats::Imported;
use netsplit_checker::judge::{self, Interpretation, inference};
use netsplit_checker::verdict::catch_panic;
use netsplit_checker::{Checker, linearizable};
use netsplit_core::judge::durability::Durable;
use netsplit_core::model::{self, Model};
use netsplit_runtime::system::Level;
use netsplit_workloads::ConsistencyGuarantee;

use super::check::Notes;
use super::search_flags::SearchFlags;
use super::{CliError, history_source, netsplit_run};

/// The data type of the weaker consistency models.
const REGISTER: &str = "cas-register";

/// The data types that can be checked for lost writes, under their names in `netsplit list models`.
const DATA_TYPES: [(&str, DataType); 4] = [
    (REGISTER, DataType::Register),
    ("set-full", DataType::Set),
    ("counter", DataType::Counter),
    ("list-append", DataType::List),
];

/// Returns the name under which `netsplit list models` has `level` for the operations of the history, if it has one.
pub(super) fn find_model(level: Level, imported: &Imported) -> Option<String> {
    let history = &imported.history;
    let mut data_types = inference::infer_model(history).into_iter().chain(inference::matching_models(history));

    data_types.find_map(|data_type| {
        if !judge::isolation_levels(data_type).is_empty() {
            let isolation_level = ConsistencyGuarantee { level, settled_from: 0 }.transaction_model();
            return (level != Level::Eventual).then(|| format!("{data_type}/{isolation_level}"));
        }

        match level {
            Level::Linearizable if linearizable::NAMES.contains(&data_type) => Some(data_type.to_owned()),
            Level::Sequential | Level::Causal if inference::fits(REGISTER, history) => {
                Some(model::word(level).to_owned())
            }
            _ => None,
        }
    })
}

/// Checks a history for a model that depends on its final reads, and returns the exit code.
pub(super) fn check_final_reads(
    path: &Path,
    model: Model,
    imported: &Imported,
    init: Option<&str>,
    flags: SearchFlags,
    notes: &mut Notes,
) -> Result<u8, CliError> {
    let error = |reason: &str| {
        let path = history_source::display_path(path);
        CliError::usage(format!("{path}: cannot check for {}, because {reason}", model.name()))
    };

    let data_types = match model {
        Model::Durable => &DATA_TYPES[..],
        Model::Consistency(Level::Eventual | Level::Timeline) => &DATA_TYPES[..1],
        Model::Consistency(_) => &[],
    };
    let Some(&(name, data_type)) = data_types.iter().find(|(name, _)| inference::fits(name, &imported.history)) else {
        return Err(error("no data type with these operations has that model; see `netsplit list models`"));
    };
    if init.is_some() {
        return Err(error("that model has no initial value; remove --init"));
    }
    let Some(settled_from) = imported.final_from else {
        return Err(error(
            "no read is marked as final; in an EDN or JSON history, add `final?` to the reads that follow the last fault and write",
        ));
    };

    let mut checkers: Vec<Box<dyn Checker>> = match model.level() {
        Some(level) => ConsistencyGuarantee { level, settled_from }.register_checkers(linearizable::cas_register()),
        None => vec![Box::new(Durable { data_type, settled_from, allowed: Vec::new() })],
    };
    flags.apply(&mut checkers, notes);

    let interpretation = Interpretation::new(name, None, &imported.history);
    let history = interpretation.history();
    netsplit_run::report(path, checkers[0].name(), catch_panic(|| checkers[0].check(history)), history)
}
