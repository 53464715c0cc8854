//! Decides what the records of a file mean, and builds their history.
//!
//! ```text
//! bytes ─▶ records ─▶ reading ─▶ History ─▶ checkers ─▶ findings
//! ```
//!
//! A [`Reading`] says which field has each role, what each outcome word means, and so on. The user states any part of
//! it, and [`Source::import`] infers the rest. Where the file allows several answers, the inference takes one and
//! records the others in a `Question`. [`judge::readings`](crate::judge::readings) then checks them all.

mod build;
mod clients;
mod clock;
mod damage;
mod durations;
mod end_of_time;
mod fields;
mod intervals;
mod literal;
mod nesting;
mod numbers;
mod order;
mod outcomes;
mod pairing;
pub(crate) mod question;
mod responses;
pub(crate) mod settings;
mod steps;
mod survey;
mod table;
pub(crate) mod ties;
mod timestamps;
mod unknown_data;
mod unknown_outcomes;
mod urls;
mod words;

use self::question::{Inference, Question};
pub use self::settings::Reading;
use self::table::Table;
use self::unknown_outcomes::MIN_READS_OF_CODE;
use crate::History;
use crate::lint;
use crate::records::{Format, FormatError, Records};
use crate::vocabulary::operations::Class;

/// The records of a file, and the part of their reading that the user has stated.
#[derive(Debug)]
pub struct Source {
    records: Records,
    stated: Reading,
}

/// The history of a file under one reading.
#[derive(Clone, Debug, PartialEq)]
pub struct Imported {
    /// The history.
    pub history: History,
    /// The format that the caller specified or that was detected.
    pub format: Format,
    /// How the file was read.
    pub reading: Reading,
    /// Whether the order of events from different processes reflects real time. In [`Format::Plume`] and
    /// [`Format::AwditTest`], only the order within each process is meaningful.
    pub real_time: bool,
    /// The index of the first operation that is marked as final. Maelstrom uses this mark for the reads at the end of a
    /// test.
    pub final_from: Option<u64>,
    pub(crate) origin: Origin,
    pub(crate) questions: Vec<Question>,
}

/// The properties of a file that its history does not show.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Origin {
    /// Whether the events were sorted by timestamps, which may come from several clocks.
    pub(crate) is_sorted_by_time: bool,
    /// Whether the file does not say which client performed each operation after which other.
    pub(crate) lacks_sessions: bool,
    /// Whether the file follows Jepsen's conventions.
    pub(crate) is_jepsen: bool,
    /// The first record that is no part of a complete operation.
    unpaired: Option<FormatError>,
    ignored_fields: Vec<String>,
    skipped_lines: usize,
    /// The first few clients that have a name, each with its process number.
    client_names: Vec<(String, u64)>,
}

impl Source {
    /// Prepares `records` for any reading that includes `stated`.
    pub fn new(mut records: Records, stated: Reading) -> Source {
        nesting::flatten(&mut records, &stated);
        urls::split(&mut records, &stated);
        Source { records, stated }
    }

    /// Returns the history under the most likely reading.
    pub fn import(&self) -> Result<Imported, FormatError> {
        self.import_with(&Reading::default())
    }

    /// Like [`Source::import`], as if the user had also stated `answers`.
    pub(crate) fn import_with(&self, answers: &Reading) -> Result<Imported, FormatError> {
        import(&self.records, self.stated.merged(answers))
    }
}

fn import(records: &Records, stated: Reading) -> Result<Imported, FormatError> {
    let mut inference = Inference::new(stated);
    let table = Table::new(records, &mut inference)?;
    damage::check(&table, &mut inference)?;
    let outcomes = outcomes::Outcomes::infer(&table, &mut inference)?;

    let outcome_question_count = inference.questions.len();
    unknown_data::ask(&table, &mut inference)?;
    // The first question that explains a violation is shown. A word that only a few reads share is more likely a key.
    if table.completions().filter(|row| table.class(*row) == Class::Read).nth(MIN_READS_OF_CODE - 1).is_none() {
        inference.questions.rotate_left(outcome_question_count);
    }

    let mut imported = if steps::has_steps(&table)? {
        import(&steps::merge(&table, &outcomes, &mut inference)?, Reading::default())?
    } else {
        build::history(&table, &outcomes, &mut inference)?
    };

    imported.origin.ignored_fields = table.fields.unused_names(&inference.reading);
    imported.origin.skipped_lines = table.skipped_lines();
    imported.reading = inference.reading;
    imported.questions = inference.questions;
    Ok(imported)
}

impl Imported {
    /// Takes every cell literally. Returns `None` unless the fields are those that netsplit writes.
    pub fn literal(records: &Records) -> Option<Imported> {
        Some(Imported::new(literal::history(records)?, records))
    }

    fn new(history: History, records: &Records) -> Imported {
        Imported {
            history,
            format: records.format,
            reading: Reading::default(),
            real_time: records.has_real_time,
            final_from: None,
            origin: Origin::default(),
            questions: Vec::new(),
        }
    }

    /// Returns the reason if the history is malformed. Some models accept a fragment, in which invocations or
    /// completions are missing, unless `needs_pairs` is set.
    pub fn find_defect(&self, needs_pairs: bool) -> Option<String> {
        let unpaired = self.origin.unpaired.as_ref().map(FormatError::to_string);
        let unpaired = unpaired.or_else(|| Some(self.history.iter_operations().err()?.to_string()));
        unpaired.filter(|_| needs_pairs).or_else(|| Some(lint::first_mismatched_completion(&self.history)?.to_string()))
    }

    /// Returns whether the file says which client performed each operation.
    pub fn has_clients(&self) -> bool {
        !self.origin.lacks_sessions
    }

    /// Describes in one line how the file was read. `reading` is [`Imported::reading`], or a more complete reading.
    pub fn describe(&self, reading: &Reading) -> Option<String> {
        let Origin { ignored_fields, skipped_lines, client_names, .. } = &self.origin;
        let mut parts = vec![format!("read as {reading}")];
        if !client_names.is_empty() {
            let names = client_names.iter().map(|(name, process)| format!("{name} is process {process}"));
            parts.push(names.collect::<Vec<_>>().join(", "));
        }
        if !ignored_fields.is_empty() {
            parts.push(format!("ignored {}", crate::excerpt::list_names(ignored_fields)));
        }
        if *skipped_lines > 0 {
            parts.push(format!("lines without an operation: {skipped_lines}"));
        }
        (*reading != Reading::default()).then(|| parts.join("; "))
    }
}
