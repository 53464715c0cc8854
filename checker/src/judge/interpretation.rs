//! Converts a history, as a test recorded it, to the form that a model's checker expects.

use std::borrow::Cow;

use super::assumptions::{self, Assumption};
use super::results::{self, Convention, UpdateResults};
use super::unreadable::Unreadable;
use super::{JudgeError, Judgement, absent, inference, parse_initial_value, tuples, vacuity};
use crate::data::DataType;
use crate::facts::{Facts, Schema};
use crate::linearizable::Options;
use crate::{History, Kind, Value, Verdict};

/// A history as a model sees it, with the assumptions that the conversion needed.
pub struct Interpretation<'a> {
    /// The model of each object, without the prefix `independent-`.
    pub(super) model: &'a str,
    pub(super) init: Option<&'a str>,
    pub(super) history: Cow<'a, History>,
    /// Whether the keys were taken from `[key value]` tuples.
    pub(super) is_split: bool,
    assumptions: Vec<Assumption>,
}

impl<'a> Interpretation<'a> {
    /// Interprets `history` for the model named `model`, whose initial state is `init`.
    pub fn new(model: &'a str, init: Option<&'a str>, history: &'a History) -> Interpretation<'a> {
        // `independent-register` is a model of its own, which also accepts operations that have a key field.
        let has_key_fields = || tuples::invocations(history).all(|event| !event.key.is_nil());
        let per_key_model =
            model.strip_prefix("independent-").filter(|model| *model != "register" || !has_key_fields());
        let model = per_key_model.unwrap_or(model);
        // All keys have the same initial value, so the `per key` suffix is redundant.
        let init = init.map(|init| init.trim().trim_end_matches("per key").trim());

        let history = inference::normalize_op_names(model, history);
        let mut interpretation = Interpretation { model, init, history, is_split: false, assumptions: Vec::new() };
        interpretation.split_tuples(per_key_model.is_some());
        interpretation.convert_missing_keys();
        if matches!(model, "mutex" | "owner-mutex" | "reentrant-mutex") {
            results::convert_acquire_flags(&mut interpretation.history);
        }
        interpretation
    }

    fn split_tuples(&mut self, is_requested: bool) {
        let is_inferred = !is_requested
            && (tuples::splits_by_key(self.model, &self.history)
                || self.model == "comments" && tuples::writes_only_pairs(&self.history));
        self.is_split = is_requested || is_inferred;
        if !self.is_split {
            return;
        }

        self.assumptions.extend(is_inferred.then(|| Assumption::Tuples(self.model.to_owned())));
        self.assumptions.extend(tuples::has_cas_triples(&self.history).then_some(Assumption::CasTriples));
        let tuple_history = std::mem::take(self.history.to_mut());
        self.history = Cow::Owned(tuples::split(tuple_history));
    }

    fn convert_missing_keys(&mut self) {
        if inference::is_register(self.model)
            && let Some(marker) = self.init.filter(|init| absent::is_marker(init))
        {
            absent::replace_with_nil(self.history.to_mut(), marker);
            self.init = Some("nil");
            self.assumptions.push(Assumption::WordIsNil(Value::text(marker)));
        }

        let has_plain_values = inference::model_operations(self.model).is_some_and(|names| !names.contains(&"txn"));
        if !self.has_stated_init()
            && has_plain_values
            && self.model != "kv"
            && absent::observes_unwritten_empty_string(&self.history)
        {
            absent::replace_with_nil(self.history.to_mut(), "");
            self.assumptions.push(Assumption::EmptyStringIsNil);
        }

        if assumptions::ignores_nil_reads(self.model, self.init) {
            self.assumptions.extend(assumptions::ignored_nil_reads(&self.history));
            if inference::is_counter(self.model) {
                absent::change_nil_reads(&mut self.history, |history, read| history.set_kind(read, Kind::Info));
            }
        } else if let Some(value) = absent::value_of_missing_key(self.model)
            && parse_initial_value(self.init).is_ok_and(|initial| initial.is_nil() || initial == value)
            && absent::change_nil_reads(&mut self.history, |history, read| history.set_value(read, &value))
            && inference::is_counter(self.model)
        {
            self.assumptions.push(Assumption::NilCounterIsZero);
        }
    }

    pub(super) fn has_stated_init(&self) -> bool {
        self.init.is_some_and(|init| !init.is_empty())
    }

    /// Returns the history with the model's operation names, keys and values.
    pub fn history(&self) -> &History {
        &self.history
    }

    /// Describes the first operation that the model cannot parse, if there is one.
    pub fn unreadable_operation(&self) -> Option<String> {
        Unreadable::find(self.model, &self.history, self.is_split).map(|unreadable| unreadable.reason)
    }

    /// Checks the history. See [`judge`](super::judge).
    pub fn judge(&self, options: Options) -> Result<Judgement, JudgeError> {
        let results = UpdateResults::find(&self.history);
        if !self.checks_results(&results) {
            return self.check(&self.history, options);
        }

        let check_as = |convention| self.check(&results.mark(&self.history, convention), options);
        let judgement = check_as(Convention::NewValue)?;
        if matches!(judgement.verdict, Verdict::Valid { .. }) {
            return Ok(judgement);
        }
        let other_judgement = check_as(Convention::PreviousValue)?;
        Ok(if other_judgement.verdict.is_invalid() { judgement } else { other_judgement })
    }

    /// Returns whether the model compares the numbers that updates returned with the value of a counter.
    pub(super) fn checks_results(&self, results: &UpdateResults<'_>) -> bool {
        matches!(self.model, "counter" | "counter-lin") && results.are_counter_values()
    }

    fn check(&self, history: &History, options: Options) -> Result<Judgement, JudgeError> {
        let check = if self.is_split { super::check_each_key } else { super::check };
        let Some(unreadable) = Unreadable::find(self.model, history, self.is_split) else {
            return check(self.model, self.init, history, options);
        };
        let mut judgement = check(self.model, self.init, &unreadable.unaffected_part(history), options)?;
        unreadable.limit(&mut judgement);
        Ok(judgement)
    }

    /// Returns the facts of the history, whose final reads begin at the index `final_from`. A history whose events do not
    /// pair up has no operations.
    pub fn facts(&self, final_from: Option<u64>) -> Facts<'_> {
        let data_type = match self.model {
            "set" | "set-full" => Some(DataType::Set),
            "list-append" if final_from.is_some() => Some(DataType::List),
            "rw-register" if final_from.is_some() => Some(DataType::Register),
            model if inference::is_register(model) => Some(DataType::Register),
            model => inference::is_counter(model).then_some(DataType::Counter),
        };
        let initial = parse_initial_value(self.init).unwrap_or_default();
        let operations = self.history.operations().unwrap_or_default();
        let schema = Schema { initial, blind_writes: &vacuity::BLIND_WRITES, ..Schema::new(data_type, final_from) };
        Facts::new(&self.history, operations, schema)
    }

    /// Returns the reason if too few operations succeeded for a pass, according to the `facts` of this history.
    ///
    /// [`Interpretation::judge`] ignores this, because a shrunk run that no longer writes still passes.
    pub fn find_shortfall(&self, facts: &Facts<'_>) -> Option<&'static str> {
        vacuity::find_shortfall(self, facts).filter(|_| !facts.operations.is_empty())
    }

    /// Returns the assumptions that `verdict` may depend on. `options` are those that produced the verdict.
    pub fn assumptions(&self, verdict: &Verdict, options: Options) -> Vec<Assumption> {
        let mut assumptions = self.assumptions.clone();
        assumptions.extend(assumptions::about_model(self));
        assumptions.extend(assumptions::about_results(self, verdict));
        assumptions.extend(assumptions::about_polls(self, verdict));
        match verdict {
            Verdict::Invalid(evidence) => assumptions.extend(assumptions::behind_violations(self, evidence, options)),
            Verdict::Valid { vacuous: None } => assumptions.extend(assumptions::behind_pass(self)),
            Verdict::Valid { .. } | Verdict::Unknown(_) => {}
        }
        assumptions
    }
}
