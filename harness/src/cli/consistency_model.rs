//! Applies a word of `netsplit run --model`, such as `linearizable`, to a history from another tool. The word names a
//! consistency model, so the data type has to come from the operations.

use std::path::Path;

use netsplit_checker::formats::Imported;
use netsplit_checker::judge::{self, Interpretation, inference};
use netsplit_checker::linearizable;
use netsplit_core::model;
use netsplit_runtime::system::Level;
use netsplit_workloads::ConsistencyGuarantee;

use super::check::Notes;
use super::search_flags::SearchFlags;
use super::{CliError, history_source, netsplit_run};

/// The data type of the weaker consistency models.
const REGISTER: &str = "cas-register";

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

/// Checks registers for a model that applies only after the cluster has settled, and returns the exit code.
pub(super) fn check_convergence(
    path: &Path,
    level: Level,
    imported: &Imported,
    init: Option<&str>,
    flags: SearchFlags,
    notes: &mut Notes,
) -> Result<u8, CliError> {
    let error = |reason: &str| {
        let path = history_source::display_path(path);
        CliError::usage(format!("{path}: cannot check for {}, because {reason}", model::name(level)))
    };

    if !matches!(level, Level::Eventual | Level::Timeline) || !inference::fits(REGISTER, &imported.history) {
        return Err(error("no data type with these operations has that model; see `netsplit list models`"));
    }
    if init.is_some() {
        return Err(error("that model has no initial value; remove --init"));
    }
    let Some(settled_from) = imported.final_from else {
        return Err(error(
            "no read is marked as final; add `final?` to the reads that follow the last fault and write",
        ));
    };

    let mut checkers = ConsistencyGuarantee { level, settled_from }.register_checkers(linearizable::cas_register());
    flags.apply(&mut checkers, notes);
    netsplit_run::run_checkers(path, &checkers, Interpretation::new(REGISTER, None, &imported.history).history())
}
