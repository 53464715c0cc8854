//! Applies a word of `netsplit run --model`, such as `linearizable`, to a history from another tool. The word names a
//! consistency model, so the data type has to come from the operations.

use netsplit_checker::facts::{Facts, Schema};
use netsplit_checker::judge::readings::{Readings, Verdicts};
use netsplit_checker::judge::{self, Interpretation, inference};
use netsplit_checker::objects::counter::Counter;
use netsplit_checker::objects::set_full::SetFull;
use netsplit_checker::registers::eventual::Eventual;
use netsplit_checker::registers::timeline::Timeline;
use netsplit_checker::verdict::catch_panic;
use netsplit_checker::{Cause, Checker, History, Verdict, divergence, linearizable};
use netsplit_core::judge::assessment::{Assessment, Counts};
use netsplit_core::judge::decide::Untested;
use netsplit_core::model::Model;
use netsplit_core::report::assessment_text::describe_lost_writes;
use netsplit_runtime::system::Level;
use netsplit_workloads::ConsistencyGuarantee;

use super::check::{CheckRequest, Notes, model_usage_error};
use super::check_result::CheckResult;
use super::evidence::decide_imported;
use super::summary::print_rows;
use super::{Result, history_source};

/// The data type of the weaker consistency models.
const REGISTER: &str = "cas-register";

/// The data types that have final reads, under their names in `netsplit list models`.
const DATA_TYPES: [&str; 5] = [REGISTER, "set-full", "counter", "list-append", "rw-register"];

/// Returns the name under which `netsplit list models` has `level` for the operations of the history, if it has one.
pub(super) fn find_model(level: Level, history: &History) -> Option<String> {
    let mut data_types = inference::infer_model(history).into_iter().chain(inference::matching_models(history));

    data_types.find_map(|data_type| {
        if !judge::isolation_levels(data_type).is_empty() {
            let isolation_level = ConsistencyGuarantee { level, settled_from: 0 }.transaction_model();
            return (level != Level::Eventual).then(|| format!("{data_type}/{isolation_level}"));
        }

        match level {
            Level::Linearizable if linearizable::NAMES.contains(&data_type) => Some(data_type.to_owned()),
            Level::Sequential | Level::Causal if inference::fits(REGISTER, history) => Some(level.word().to_owned()),
            _ => None,
        }
    })
}

/// Checks a history for a model that depends on its final reads, and returns the exit code.
pub(super) fn check_final_reads(
    request: CheckRequest<'_>,
    model: Model,
    readings: &Readings,
    notes: &mut Notes,
) -> Result<u8> {
    let path = request.path;
    let init = request.init();
    let imported = readings.first();
    let error =
        |reason: &str| history_source::file_error(path, format!("cannot check for {}, because {reason}", model.name()));

    let data_types = match model {
        Model::Durable | Model::Consistency(Level::Eventual) => &DATA_TYPES[..],
        Model::Consistency(Level::Timeline) => &[REGISTER],
        Model::Consistency(_) => &[],
    };
    let history = &imported.history;
    let inferred = inference::infer_model(history).filter(|name| data_types.contains(name));
    let Some(data_type) = inferred.or_else(|| data_types.iter().copied().find(|name| inference::fits(name, history)))
    else {
        return Err(error("no data type with these operations has that model; see `netsplit list models`"));
    };

    if init.is_some() && model == Level::Timeline.into() {
        return Err(error("that model has no initial value; remove --init"));
    }
    judge::validate_model(data_type, init).map_err(|error| model_usage_error(&error))?;
    let Some(final_from) = imported.final_from else {
        return Err(error(
            "no read is marked as final; add `final?` to the reads that follow the last fault and write",
        ));
    };
    request.configure(checker_for(model, data_type, &Schema::new(None, None), final_from).as_mut_slice(), notes);

    let result = CheckResult::decide(request, readings, data_type, notes, |interpretation| {
        Ok(check_interpretation(request, model, data_type, interpretation))
    })?;
    let FinalReads { verdict, lost_writes } = result.verdicts.clone();
    let lost_writes = lost_writes.filter(|_| !matches!(verdict, Verdict::Unknown(_)));
    let exit_code = CheckResult::from_other(result, verdict.into()).report(path, model.word());

    print_rows(&Vec::from_iter(lost_writes.map(|text| ("Lost writes".to_owned(), text))));
    Ok(exit_code)
}

/// The verdict on the final reads, and the description of the lost writes.
#[derive(Clone)]
struct FinalReads {
    verdict: Verdict,
    lost_writes: Option<String>,
}

impl Verdicts for FinalReads {
    fn verdicts_mut(&mut self) -> Vec<&mut Verdict> {
        vec![&mut self.verdict]
    }
}

fn check_interpretation(
    request: CheckRequest<'_>,
    model: Model,
    data_type: &str,
    interpretation: &Interpretation<'_>,
) -> (FinalReads, Untested) {
    if let Some(reason) = interpretation.unreadable_operation() {
        let verdict = Verdict::Unknown(Cause::Undecided(reason));
        return (FinalReads { verdict, lost_writes: None }, Untested::default());
    }
    let final_from = interpretation.final_from().unwrap_or(u64::MAX);
    let facts = interpretation.facts(Some(final_from));
    let mut checker = checker_for(model, data_type, &facts.schema, final_from);
    request.configure(checker.as_mut_slice(), &mut Notes::default());

    let mut verdict = catch_panic(|| match &checker {
        Some(checker) => checker.check(facts.history),
        None if model == Model::Durable => facts.reject_losses(|_| true),
        None => divergence::check(&facts),
    });
    let untested = decide_imported(interpretation, &facts, model, &mut verdict);
    (FinalReads { verdict, lost_writes: Some(describe_losses(&facts)) }, untested)
}

/// Returns the checker that `netsplit run` uses for `model`. Durability and transactions need only the facts.
fn checker_for(model: Model, data_type: &str, schema: &Schema, settled_from: u64) -> Option<Box<dyn Checker>> {
    let initial = schema.initial.clone();
    Some(match (model.level()?, data_type) {
        (Level::Timeline, _) => Box::new(Timeline { settled_from }),
        (_, REGISTER) => Box::new(Eventual { initial, settled_from, ephemeral: false }),
        (_, "set-full") => Box::new(SetFull { linearizable: false, settled_from: Some(settled_from) }),
        (_, "counter") => Box::new(Counter {
            initial: initial.as_int().unwrap_or(0),
            settled_from: Some(settled_from),
            may_lag: true,
        }),
        _ => return None,
    })
}

fn describe_losses(facts: &Facts<'_>) -> String {
    let counts = Counts::new(facts, false);
    let mut assessment = Assessment::default();
    assessment.counts = Some(counts.clone());
    describe_lost_writes(&assessment, &counts)
}
