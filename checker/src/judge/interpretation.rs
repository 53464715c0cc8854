//! Converts a history, as a test recorded it, to the form that a model's checker expects.

use std::borrow::Cow;

use super::absent::{self, NIL};
use super::initial::{self, Object};
use super::results::{self, Convention, UpdateResults};
use super::unreadable::Unreadable;
use super::{JudgeError, Judgement, inference, parse_initial_value, tuples, vacuity};
use crate::data::DataType;
use crate::facts::{Facts, Schema};
use crate::linearizable::Options;
use crate::models::NilReads;
use crate::reading::question::{Doubt, Question, Scope};
use crate::reading::settings::{Choice, ReadResult, word_of};
use crate::reading::{Imported, Reading};
use crate::registers::hierarchy::ModelVerdicts;
use crate::vocabulary::roles::Role;
use crate::{History, Limits, Value, Verdict};

/// The reason why a model that is about sessions cannot be decided.
const NO_SESSIONS: &str = "this model needs to know which client performed each operation, one at a time; \
                           name that field with --field client=NAME";

/// A history as a model sees it.
pub struct Interpretation<'a> {
    /// The model of each object, without the prefix `independent-`.
    pub(super) model: &'a str,
    pub(super) history: Cow<'a, History>,
    /// The reading of the file, with the parts that depend on the model.
    pub(super) reading: Reading,
    pub(super) final_from: Option<u64>,
    /// The initial value in the form that the model's checker takes.
    init: Option<String>,
    /// Whether the keys were taken from `[key value]` tuples.
    is_split: bool,
    lacks_sessions: bool,
    /// The question about reads of nil, if the model has no obvious meaning for them.
    nil_question: Option<Question>,
}

impl<'a> Interpretation<'a> {
    /// Interprets `history` as Jepsen would for the model named `model`, whose initial state is `init`.
    pub fn new(model: &'a str, init: Option<&str>, history: &'a History) -> Interpretation<'a> {
        let mut interpretation = Interpretation::with_reading(model, Reading::of_init(init), history);
        interpretation.convert_nil_reads(ReadResult::Info);
        interpretation
    }

    /// Interprets `history`, which is that of `imported` or a variant of it. `answers` adds to its reading.
    pub(super) fn of_file(
        model: &'a str,
        imported: &Imported,
        history: &'a History,
        answers: &Reading,
    ) -> Interpretation<'a> {
        let mut interpretation = Interpretation::with_reading(model, imported.reading.merged(answers), history);
        interpretation.final_from = imported.final_from;
        interpretation.lacks_sessions = imported.origin.lacks_sessions;
        interpretation.convert_nil_reads(if imported.origin.is_jepsen { ReadResult::Info } else { ReadResult::Absent });
        interpretation
    }

    fn with_reading(model: &'a str, reading: Reading, history: &'a History) -> Interpretation<'a> {
        // `independent-register` is a model of its own, which also accepts operations that have a key field.
        let has_key_fields = || history.invoked_operations().all(|operation| !operation.key().is_nil());
        let per_key_model =
            model.strip_prefix("independent-").filter(|model| *model != "register" || !has_key_fields());
        let model = per_key_model.unwrap_or(model);
        // All keys have the same initial value, so the `per key` suffix is redundant.
        let init = reading.init.as_deref().map(|init| init.trim().trim_end_matches("per key").trim().to_owned());

        let mut interpretation = Interpretation {
            model,
            history: inference::normalize_op_names(model, history),
            reading,
            final_from: None,
            init: init.filter(|init| !init.is_empty()),
            is_split: false,
            lacks_sessions: false,
            nil_question: None,
        };
        interpretation.convert_values(per_key_model.is_some());
        interpretation.convert_missing_keys();
        interpretation.convert_unknown_init();
        if matches!(model, "mutex" | "owner-mutex" | "reentrant-mutex") {
            results::convert_acquire_flags(&mut interpretation.history);
        }
        interpretation
    }

    fn convert_values(&mut self, has_tuples: bool) {
        let stated = self.reading.choice_like(Choice::TupleValues);
        self.is_split = has_tuples
            || stated.map_or_else(
                || tuples::splits_by_key(self.model, &self.history),
                |choice| choice == Choice::TupleValues,
            );
        if self.is_split {
            self.reading.choose(Choice::TupleValues);
            self.history = Cow::Owned(tuples::split(&self.history));
        }
        if stated == Some(Choice::ResultValues) {
            self.history = Cow::Owned(results::move_amounts_to_results(&self.history));
        }
    }

    fn convert_missing_keys(&mut self) {
        let is_marker = |init: &mut String| inference::is_register(self.model) && absent::is_marker(init);
        if let Some(marker) = self.init.take_if(is_marker) {
            self.reading.read_results.insert(marker, ReadResult::Absent);
            self.init = Some(NIL.to_owned());
        }
        if self.init.is_none()
            && self.has_plain_values()
            && self.model != "kv"
            && absent::observes_unwritten_empty_string(&self.history)
        {
            self.reading.read_results.entry(word_of(&"".into()).into_owned()).or_insert(ReadResult::Absent);
        }
        let initial = self.initial_value();
        absent::apply(&mut self.history, &initial, &self.reading.read_results);
    }

    fn has_plain_values(&self) -> bool {
        inference::model_operations(self.model).is_some_and(|names| !names.contains(&"txn"))
    }

    fn convert_unknown_init(&mut self) {
        if self.init() == Some(initial::UNKNOWN)
            && let Some(object) = Object::of_model(self.model).filter(|object| *object != Object::Transactional)
        {
            self.history = Cow::Owned(initial::without_first_values(object, &self.history));
            self.init = None;
        }
    }

    /// A key that starts with a value is never empty, so nil may instead stand for a result that was not recorded, as in
    /// Knossos. That also holds for a set, which is empty and not nil.
    fn convert_nil_reads(&mut self, default: ReadResult) {
        let is_set = matches!(self.model, "set" | "set-lin");
        let is_counter = inference::is_counter(self.model);
        let starts_with_value = !self.initial_value().is_nil() && (is_counter || inference::is_register(self.model));

        let mut result = self.reading.read_results.get(NIL).copied();
        if result.is_none() && (is_set || starts_with_value) && absent::has_nil_reads(&self.history) {
            let nil = [NIL.to_owned()];
            let answers = [ReadResult::Absent, ReadResult::Info];
            self.nil_question = (default == ReadResult::Absent).then(|| absent::question(nil.to_vec(), &nil, &answers));
            self.reading.read_results.insert(NIL.to_owned(), default);
            result = Some(default);
        }

        let empty_value = match self.model {
            _ if result == Some(ReadResult::Info) => None,
            _ if is_counter => Some(Value::Int(0)),
            _ if is_set => Some(Value::list([])),
            "kv" if self.initial_value().as_text().is_none_or(str::is_empty) => Some(Value::text("")),
            // The checkers of such a register would skip nil.
            _ if starts_with_value && !absent::has_deletes(&self.history) => Some(Value::text("(nil)")),
            _ => return,
        };
        absent::change_reads(&mut self.history, Value::is_nil, empty_value.as_ref());
    }

    pub(super) fn init(&self) -> Option<&str> {
        self.init.as_deref()
    }

    /// Returns the value of each key before its first write, if that is a scalar.
    pub(super) fn initial_value(&self) -> Value {
        parse_initial_value(self.init()).unwrap_or_default()
    }

    /// Returns the history with the model's operation names, keys and values.
    pub fn history(&self) -> &History {
        &self.history
    }

    /// Returns the index of the first final read, if the file marks one.
    pub fn final_from(&self) -> Option<u64> {
        self.final_from
    }

    /// Describes the first operation that the model cannot parse, if there is one.
    pub fn unreadable_operation(&self) -> Option<String> {
        Unreadable::find(self.model, &self.history, self.is_split).map(|unreadable| unreadable.reason)
    }

    /// Returns the questions about this model whose other answers could explain a violation. `answers` are the
    /// guesses that led to this reading.
    pub(super) fn questions(&self, answers: &Reading) -> Vec<Question> {
        let mut questions = Vec::from_iter(self.nil_question.clone());
        if self.reading.init.as_deref().is_none_or(str::is_empty) {
            questions.extend(initial::question(self.model, &self.history, answers.fields.contains_key(&Role::Key)));
        }
        if self.has_plain_values() {
            questions.extend(absent::questions(self.model, &self.history, &self.initial_value(), &self.reading));
        }

        let other_values = match Object::of_model(self.model) {
            _ if self.reading.choice_like(Choice::PlainValues).is_some() => None,
            Some(Object::Register) if tuples::writes_only_pairs(&self.history) => {
                Some((Doubt::Tuples, Choice::TupleValues))
            }
            Some(Object::Counter)
                if !self.reading.fields.contains_key(&Role::Result)
                    && results::may_have_results_as_amounts(&self.history) =>
            {
                Some((Doubt::Amounts, Choice::ResultValues))
            }
            _ => None,
        };
        questions.extend(other_values.map(|(doubt, other)| Question {
            doubt,
            current: Choice::PlainValues.into(),
            others: vec![other.into()],
            scope: Scope::Violations,
        }));
        questions
    }

    /// Checks the history. See [`judge`](super::judge).
    pub fn judge(&self, options: Options) -> Result<Judgement, JudgeError> {
        let is_absent = self.reading.read_results.get(NIL) == Some(&ReadResult::Absent);
        let options = Options {
            final_from: self.final_from.or(options.final_from),
            nil_reads: is_absent.then_some(NilReads::Absent).or(options.nil_reads),
            ..options
        };
        if self.lacks_sessions && super::needs_sessions(self.model) {
            return self.judge_without_sessions(options);
        }

        let results = UpdateResults::find(&self.history);
        if !self.checks_results(&results) {
            return self.check(self.model, &self.history, options);
        }

        let check_as = |convention| self.check(self.model, &results.mark(&self.history, convention), options);
        let judgement = check_as(Convention::NewValue)?;
        if matches!(judgement.verdict, Verdict::Valid { .. }) {
            return Ok(judgement);
        }
        let other_judgement = check_as(Convention::PreviousValue)?;
        Ok(if other_judgement.verdict.is_invalid() { judgement } else { other_judgement })
    }

    /// Each operation has its own process, which hides most violations. Only linearizability then proves the model.
    fn judge_without_sessions(&self, options: Options) -> Result<Judgement, JudgeError> {
        let linearizable = self.check("register", &self.history, options)?;
        if matches!(linearizable.verdict, Verdict::Valid { .. }) {
            return Ok(linearizable);
        }
        let judgement = self.check(self.model, &self.history, options)?;
        Ok(if judgement.verdict.is_invalid() { judgement } else { Verdict::undecided(NO_SESSIONS).into() })
    }

    /// Checks a history of registers against every consistency model.
    pub fn ladder(&self, limits: &Limits) -> ModelVerdicts {
        let mut ladder = ModelVerdicts::from_history(&self.history, &self.initial_value(), limits);
        let unreadable = self.unreadable_operation();
        let is_linearizable = matches!(ladder.rungs[0].verdict, Verdict::Valid { .. });
        for (position, rung) in ladder.rungs.iter_mut().enumerate() {
            let needs_sessions = self.lacks_sessions && position > 0 && !is_linearizable && !rung.verdict.is_invalid();
            if let Some(reason) = unreadable.as_deref().or(needs_sessions.then_some(NO_SESSIONS)) {
                rung.verdict = Verdict::undecided(reason);
                rung.follows_from = None;
            }
        }
        ladder
    }

    /// Returns whether the model compares the numbers that updates returned with the value of a counter.
    pub(super) fn checks_results(&self, results: &UpdateResults<'_>) -> bool {
        matches!(self.model, "counter" | "counter-lin") && results.are_counter_values()
    }

    fn check(&self, model: &str, history: &History, options: Options) -> Result<Judgement, JudgeError> {
        let check = if self.is_split { super::check_each_key } else { super::check };
        let Some(unreadable) = Unreadable::find(model, history, self.is_split) else {
            return check(model, self.init(), history, options);
        };
        let mut judgement = check(model, self.init(), &unreadable.unaffected_part(history), options)?;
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
        let operations = self.history.operations().unwrap_or_default();
        let schema = Schema {
            initial: self.initial_value(),
            blind_writes: &vacuity::BLIND_WRITES,
            ..Schema::new(data_type, final_from)
        };
        Facts::new(&self.history, operations, schema)
    }

    /// Returns the reason if too few operations succeeded for a pass, according to the `facts` of this history.
    ///
    /// [`Interpretation::judge`] ignores this, because a shrunk run that no longer writes still passes.
    pub fn find_shortfall(&self, facts: &Facts<'_>) -> Option<&'static str> {
        vacuity::find_shortfall(self, facts).filter(|_| !facts.operations.is_empty())
    }
}
