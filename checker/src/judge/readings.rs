//! Checks a file under every reading that it leaves open. A verdict must hold under all of them.
//!
//! The search starts at the most likely reading. Each answer to one of its open questions gives another reading, which
//! may raise further questions. The first reading with a different verdict therefore needs the fewest options.

use std::borrow::Cow;
use std::collections::{BTreeSet, VecDeque};

use super::{Interpretation, Judgement, clocks};
use crate::reading::question::{Doubt, Question, Scope};
use crate::reading::settings::Choice;
use crate::reading::{Imported, Reading, Source};
use crate::records::FormatError;
use crate::registers::hierarchy::ModelVerdicts;
use crate::{History, Verdict};

/// The most readings that are tried. Eight independent questions with two answers each reach this number.
const MAX_READINGS: usize = 256;

/// A result with one or more verdicts.
pub trait Verdicts {
    /// Returns the verdicts, with the main one first. The order must not depend on the history.
    fn verdicts_mut(&mut self) -> Vec<&mut Verdict>;
}

impl Verdicts for Judgement {
    fn verdicts_mut(&mut self) -> Vec<&mut Verdict> {
        [&mut self.verdict].into_iter().chain(self.levels.values_mut()).chain(self.proven.values_mut()).collect()
    }
}

impl Verdicts for ModelVerdicts {
    fn verdicts_mut(&mut self) -> Vec<&mut Verdict> {
        self.rungs.iter_mut().map(|rung| &mut rung.verdict).collect()
    }
}

/// A file, and the readings that it leaves open.
#[derive(Debug)]
pub struct Readings {
    /// The records, unless they only have one history.
    source: Option<Source>,
    first: Imported,
}

/// The result of checking a file under all of its readings.
pub struct Decision<T> {
    /// The result under one reading. A verdict that differs under another reading is unknown.
    pub result: T,
    /// One line that says how the file was read for `result`, unless it was taken literally.
    pub description: Option<String>,
}

/// A reading, as its difference from the first reading.
#[derive(Clone, Default)]
struct Alternative {
    answers: Reading,
    /// The answers that the first reading has instead.
    first_answers: Reading,
    doubts: Vec<Doubt>,
    /// Whether only a violation makes this reading plausible.
    is_excuse: bool,
}

/// The result of checking one reading.
struct Trial<T> {
    decision: Decision<T>,
    standings: Vec<Standing>,
    questions: Vec<Question>,
}

#[derive(Clone, Copy, PartialEq, Eq, thiserror::Error, Debug)]
enum Standing {
    #[error("valid")]
    Valid,
    #[error("invalid")]
    Invalid,
    #[error("inconclusive")]
    Inconclusive,
}

impl From<Imported> for Readings {
    fn from(first: Imported) -> Readings {
        Readings { source: None, first }
    }
}

impl Readings {
    /// Imports `source` under its most likely reading.
    pub fn new(source: Source) -> Result<Readings, FormatError> {
        let first = source.import()?;
        Ok(Readings { source: (!first.questions.is_empty()).then_some(source), first })
    }

    /// Returns the history under the most likely reading.
    pub fn first(&self) -> &Imported {
        &self.first
    }

    /// Runs `check` on the history of each reading, as `model` sees it. `init` replaces the reading's initial value.
    pub fn decide<T: Verdicts, E>(
        &self,
        model: &str,
        init: Option<&str>,
        check: impl Fn(&Interpretation<'_>) -> Result<T, E>,
    ) -> Result<Decision<T>, E> {
        let start = Alternative { answers: Reading::of_init(init), ..Alternative::default() };
        let mut first = try_reading(model, &self.first, &start.answers, &check)?;
        let mut search = Search::new(&start, &first);
        let mut clearer: Option<Decision<T>> = None;

        while let Some(alternative) = search.next() {
            let Some(imported) = self.import(&alternative.answers) else { continue };
            let Ok(mut trial) = try_reading(model, &imported, &alternative.answers, &check) else { continue };
            search.record(&alternative, &trial);

            let best = clearer.as_mut().unwrap_or(&mut first.decision);
            if trial.standings == search.standings && has_later_violation(&mut trial.decision.result, &mut best.result)
            {
                clearer = Some(trial.decision);
            }
        }

        // The options in a question are relative to the first reading.
        let mut shown = clearer.filter(|_| search.overturned.iter().all(Option::is_none)).unwrap_or(first.decision);
        for (verdict, doubt) in shown.result.verdicts_mut().into_iter().zip(search.overturned) {
            if let Some(Overturn { reason, .. }) = doubt {
                *verdict = Verdict::undecided(reason);
            }
        }
        Ok(shown)
    }

    /// Returns `None` if the records contradict `answers`.
    fn import(&self, answers: &Reading) -> Option<Cow<'_, Imported>> {
        let is_about_model = answers.fields.is_empty()
            && answers.words.is_empty()
            && answers.choices.values().all(|choice| Reading::from(*choice).choice_like(Choice::PlainValues).is_some());
        if is_about_model {
            return Some(Cow::Borrowed(&self.first));
        }
        let imported = self.source.as_ref()?.import_with(answers).ok()?;
        imported.find_defect(true).is_none().then_some(Cow::Owned(imported))
    }
}

fn try_reading<T: Verdicts, E>(
    model: &str,
    imported: &Imported,
    answers: &Reading,
    check: &impl Fn(&Interpretation<'_>) -> Result<T, E>,
) -> Result<Trial<T>, E> {
    let interpretation = Interpretation::of_file(model, imported, &imported.history, answers);
    let mut result = check(&interpretation)?;

    // In a history that is ordered by timestamps, clock skew can look like a violation.
    let is_valid = |history: &History| {
        let result = check(&Interpretation::of_file(model, imported, history, answers));
        result.is_ok_and(|mut result| matches!(result.verdicts_mut()[0], Verdict::Valid { .. }))
    };
    if imported.origin.is_sorted_by_time
        && result.verdicts_mut()[0].is_invalid()
        && let Some(reason) = clocks::explain_by_clock_skew(&imported.history, is_valid)
    {
        *result.verdicts_mut()[0] = Verdict::undecided(reason);
    }

    let standings: Vec<Standing> = result.verdicts_mut().into_iter().map(|verdict| Standing::of(verdict)).collect();
    let mut questions = imported.questions.clone();
    if standings.contains(&Standing::Invalid) {
        questions.extend(interpretation.questions(answers));
    }
    let description = imported.describe(&interpretation.reading);
    Ok(Trial { decision: Decision { result, description }, standings, questions })
}

/// Returns whether the first violation of `other` comes later than that of `result`. A wrong reading tends to fail early,
/// or on a value that it does not know to be written, so the later violation is the better evidence.
fn has_later_violation<T: Verdicts>(other: &mut T, result: &mut T) -> bool {
    let first_culprit = |result: &mut T| match &result.verdicts_mut()[0] {
        Verdict::Invalid(violations) if violations.iter().all(|evidence| evidence.anomaly != "never-written") => {
            violations.iter().filter_map(|evidence| evidence.culprit).min()
        }
        _ => None,
    };
    first_culprit(result).is_some_and(|culprit| first_culprit(other) > Some(culprit))
}

impl Standing {
    fn of(verdict: &Verdict) -> Standing {
        match verdict {
            Verdict::Valid { vacuous: None } => Standing::Valid,
            Verdict::Invalid(_) => Standing::Invalid,
            Verdict::Valid { .. } | Verdict::Unknown(_) => Standing::Inconclusive,
        }
    }
}

/// A reading under which a verdict does not hold.
#[derive(Clone)]
struct Overturn {
    reason: String,
    /// Whether that reading has the opposite verdict, so that its options are worth the most to the user.
    is_opposite: bool,
}

/// A breadth-first search for readings that overturn the verdicts of the first reading.
struct Search {
    standings: Vec<Standing>,
    /// For each verdict, the reason why it became inconclusive.
    overturned: Vec<Option<Overturn>>,
    queue: VecDeque<Alternative>,
    seen: BTreeSet<Reading>,
    tried_count: usize,
    first_questions: Vec<Question>,
}

impl Search {
    fn new<T>(start: &Alternative, first: &Trial<T>) -> Search {
        let mut search = Search {
            standings: first.standings.clone(),
            overturned: vec![None; first.standings.len()],
            queue: VecDeque::new(),
            seen: BTreeSet::new(),
            tried_count: 0,
            first_questions: first.questions.clone(),
        };
        search.add_alternatives(start, first);
        search
    }

    /// Returns the next reading to try. Past the limit, every verdict becomes inconclusive.
    fn next(&mut self) -> Option<Alternative> {
        let alternative =
            self.queue.pop_front().filter(|_| (0..self.standings.len()).any(|position| self.is_open(position)))?;
        self.tried_count += 1;
        if self.tried_count <= MAX_READINGS {
            return Some(alternative);
        }

        let answers =
            self.first_questions.iter().fold(Reading::default(), |all, question| all.merged(&question.current));
        let reason = format!("the file has too many readings to try; confirm or change {}", answers.to_options());
        for doubt in &mut self.overturned {
            doubt.get_or_insert_with(|| Overturn { reason: reason.clone(), is_opposite: false });
        }
        None
    }

    /// Returns whether another reading could still change the message about a verdict.
    fn is_open(&self, position: usize) -> bool {
        self.overturned[position].as_ref().is_none_or(|overturn| !overturn.is_opposite)
    }

    fn record<T>(&mut self, alternative: &Alternative, trial: &Trial<T>) {
        for ((first, other), doubt) in self.standings.iter().zip(&trial.standings).zip(&mut self.overturned) {
            let is_opposite = *other != Standing::Inconclusive;
            let is_better = doubt.as_ref().is_none_or(|earlier| is_opposite && !earlier.is_opposite);
            if is_better && first != other && (*first == Standing::Invalid || !alternative.is_excuse) {
                *doubt = Some(Overturn { reason: alternative.describe(*first, *other), is_opposite });
            }
        }
        self.add_alternatives(alternative, trial);
    }

    fn add_alternatives<T>(&mut self, parent: &Alternative, trial: &Trial<T>) {
        let has_violation = (0..self.standings.len())
            .any(|position| self.standings[position] == Standing::Invalid && self.is_open(position));
        let questions = trial.questions.iter().filter(|question| has_violation || question.scope == Scope::AnyVerdict);
        for question in questions.filter(|_| has_violation || !parent.is_excuse) {
            for answer in &question.others {
                let answers = parent.answers.merged(answer);
                if self.seen.insert(answers.clone()) {
                    self.queue.push_back(Alternative {
                        answers,
                        first_answers: question.current.merged(&parent.first_answers),
                        doubts: parent.doubts.iter().chain([&question.doubt]).cloned().collect(),
                        is_excuse: parent.is_excuse || question.scope == Scope::Violations,
                    });
                }
            }
        }
    }
}

impl Alternative {
    fn describe(&self, first: Standing, other: Standing) -> String {
        let doubts = self.doubts.iter().map(Doubt::to_string).collect::<Vec<_>>().join(", and ");
        // An initial value that is no answer to a question comes from the user.
        let init = self.answers.init.clone().filter(|_| self.first_answers.init.is_some());
        let answers = Reading { init, ..self.answers.clone() }.to_options();
        let first_answers = self.first_answers.to_options();
        format!("{doubts}; the result is {other} with {answers}, and {first} with {first_answers}")
    }
}
