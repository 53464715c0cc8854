//! The journal of finished runs: one JSON record per line.
//!
//! While a campaign runs, its canary runs and its other runs are interleaved, and each kind is ordered by run number.
//! The journal is sorted when the runs end, so that it does not depend on shards or interruptions.
//!
//! A crash during a write leaves a last line without a newline. That line is removed when the campaign resumes.

use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, BufWriter, Read, Write};
use std::path::{Path, PathBuf};

use super::record::{AssessedRecord, RunRecord};
use crate::specification::run_order::RunOrder;
use crate::specification::spec::Spec;
use crate::untrusted::{self, sanitize};

type Result<T, E = JournalError> = std::result::Result<T, E>;

/// The maximum length of a line. It is far larger than the record of a run with all of its anomalies.
const MAX_LINE_BYTES: u64 = 16 << 20;

/// An error from reading or writing a journal.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    /// The file could not be read or written.
    #[error("{path}: {error}", path = .0.display(), error = .1)]
    Io(PathBuf, io::Error),
    /// A line is not a valid record of this campaign. The fields are the path, the line number and the reason.
    #[error("{path}, line {number}: {what}", path = .0.display(), number = .1, what = .2)]
    Line(PathBuf, u64, String),
}

/// An append-only file of finished runs.
pub struct Journal {
    file: File,
}

/// The journal of a campaign that was just started or resumed.
pub(crate) struct OpenJournal {
    pub(crate) journal: Journal,
    /// The number of runs that are already in the journal, without the canary.
    pub(crate) completed_runs: u64,
    pub(crate) completed_canary_runs: u64,
    pub(crate) remaining: RunOrder,
}

impl OpenJournal {
    pub(crate) fn create(path: &Path, spec: &Spec) -> Result<OpenJournal> {
        let journal = Journal::create(path)?;
        Ok(OpenJournal { journal, completed_runs: 0, completed_canary_runs: 0, remaining: RunOrder::new(spec) })
    }
}

impl Journal {
    /// Creates an empty journal.
    pub fn create(path: &Path) -> Result<Journal> {
        let file = File::create(path).map_err(|error| JournalError::Io(path.into(), error))?;
        Ok(Journal { file })
    }

    /// Reopens a journal. Also returns the number of runs in it, and the lowest run number that may be missing.
    #[cfg(test)]
    pub(crate) fn resume(path: &Path, spec: &Spec) -> Result<(Journal, u64, u64)> {
        let OpenJournal { journal, completed_runs, completed_canary_runs, remaining } = Journal::reopen(path, spec)?;
        let next_canary_run = remaining.canary.into_iter().find(|number| spec.shard.owns(*number));
        Ok((journal, completed_runs + completed_canary_runs, next_canary_run.unwrap_or(remaining.scenarios.start)))
    }

    /// Reopens a journal for appending, and removes an incomplete last line. Fails if a complete line is not a run of
    /// this campaign.
    pub(crate) fn reopen(path: &Path, spec: &Spec) -> Result<OpenJournal> {
        let io_error = |error| JournalError::Io(path.into(), error);
        let mut remaining = RunOrder::new(spec);
        let mut valid_bytes = 0;
        let mut completed_runs = 0;
        let mut completed_canary_runs = 0;
        for line in read_lines(path)? {
            let (line, line_number) = line?;
            if !line.ends_with('\n') {
                break;
            }
            let record = parse_line(path, &line, line_number)?.record;
            let is_expected = remaining.advance_past(record.number) && spec.is_seed_of(record.number, record.seed);
            if !is_expected {
                let reason = format!("run {} belongs to a different campaign or is out of order", record.number);
                return Err(JournalError::Line(path.into(), line_number, reason));
            }
            valid_bytes += line.len() as u64;
            completed_runs += u64::from(!record.canary);
            completed_canary_runs += u64::from(record.canary);
        }
        let file = OpenOptions::new().append(true).open(path).map_err(io_error)?;
        file.set_len(valid_bytes).map_err(io_error)?;
        Ok(OpenJournal { journal: Journal { file }, completed_runs, completed_canary_runs, remaining })
    }

    /// Appends a record without an assessment.
    #[cfg(test)]
    pub(crate) fn append(&mut self, record: &RunRecord) -> io::Result<()> {
        self.append_assessed(&AssessedRecord {
            record: record.clone(),
            assessment: None,
            coverage: netsplit_core::judge::scenario_coverage::RunCoverage::default(),
        })
    }

    /// Appends a run's record with a single write.
    pub(crate) fn append_assessed(&mut self, record: &AssessedRecord) -> io::Result<()> {
        self.file.write_all(encode_line(record).as_bytes())
    }
}

fn encode_line(record: &AssessedRecord) -> String {
    netsplit_checker::escape::json(&serde_json::to_string(record).expect("a run record serializes to JSON")) + "\n"
}

/// Returns an iterator over the finished runs. The records are streamed, because they may not all fit in memory.
pub fn records(path: &Path) -> Result<impl Iterator<Item = Result<RunRecord>>> {
    Ok(assessed_records(path)?.map(|entry| Ok(entry?.record)))
}

/// Like [`records`], but includes the assessments.
pub(crate) fn assessed_records(path: &Path) -> Result<impl Iterator<Item = Result<AssessedRecord>>> {
    let owned_path = path.to_owned();
    Ok(read_lines(path)?.map(move |line| {
        let (line, line_number) = line?;
        parse_line(&owned_path, &line, line_number)
    }))
}

/// Visits every readable run, and returns the first damage. An incomplete last line is not damage.
pub(crate) fn salvage(path: &Path, mut visit: impl FnMut(RunRecord)) -> Option<JournalError> {
    let mut first_error = None;
    let result = read_lines(path).and_then(|mut lines| {
        lines.try_for_each(|line| {
            let (line, line_number) = line?;
            match parse_line(path, &line, line_number) {
                Ok(entry) => visit(entry.record),
                Err(error) if line.ends_with('\n') => drop(first_error.get_or_insert(error)),
                Err(_) => {}
            }
            Ok(())
        })
    });
    first_error.or(result.err())
}

fn parse_line(path: &Path, line: &str, line_number: u64) -> Result<AssessedRecord> {
    let line_error = |reason: String| JournalError::Line(path.into(), line_number, reason);
    let entry: AssessedRecord =
        serde_json::from_slice(line.as_bytes()).map_err(|error| line_error(sanitize(&error.to_string(), 500)))?;
    match entry.record.find_invalid_name() {
        Some(name) => Err(line_error(format!(
            "`{}` is not a valid name for a checker, anomaly or fault family",
            name.escape_debug()
        ))),
        None => Ok(entry),
    }
}

fn read_lines(path: &Path) -> Result<impl Iterator<Item = Result<(String, u64)>>> {
    let io_error = |error| JournalError::Io(path.to_owned(), error);
    let mut reader = BufReader::new(untrusted::open(path).map_err(io_error)?);
    let (path, mut line_number) = (path.to_owned(), 0);
    Ok(std::iter::from_fn(move || {
        let mut line = String::new();
        line_number += 1;
        match reader.by_ref().take(MAX_LINE_BYTES).read_line(&mut line) {
            Ok(0) => None,
            Ok(bytes_read) if bytes_read as u64 == MAX_LINE_BYTES => {
                let reason = format!("longer than {MAX_LINE_BYTES} bytes, the limit for one run's record");
                Some(Err(JournalError::Line(path.clone(), line_number, reason)))
            }
            Ok(_) => Some(Ok((line, line_number))),
            Err(error) => Some(Err(JournalError::Io(path.clone(), error))),
        }
    }))
}

/// Sorts a journal by run number, which moves the canary runs to the front. The file is replaced atomically.
pub(crate) fn sort(path: &Path) -> Result<()> {
    let mut canary_lines = String::new();
    let mut lines = String::new();
    for line in read_lines(path)? {
        let (line, line_number) = line?;
        if parse_line(path, &line, line_number)?.record.canary {
            canary_lines.push_str(&line);
        } else {
            lines.push_str(&line);
        }
    }

    crate::capsule::write_atomically(path, canary_lines + &lines).map_err(|error| JournalError::Io(path.into(), error))
}

/// A record and its line number.
type NumberedRecord = (AssessedRecord, u64);

/// Streams the records in the order of their run numbers, even if the campaign was killed before it sorted its journal.
fn sorted_records(path: &Path) -> Result<impl Iterator<Item = Result<NumberedRecord>>> {
    let read =
        || assessed_records(path).map(|entries| entries.zip(1..).map(|(entry, line)| entry.map(|entry| (entry, line))));
    let is_canary = |(entry, _): &NumberedRecord| entry.record.canary;

    // Both passes end at a damaged line, and only the second pass reports it.
    let canary_runs = read()?.map_while(Result::ok).filter(is_canary).map(Ok);
    Ok(canary_runs.chain(read()?.filter(move |entry| !entry.as_ref().is_ok_and(is_canary))))
}

/// Merges several journals into one sorted journal.
///
/// A truncated or unreadable journal contributes the runs before the damage, and its error is included in the returned
/// list. Fails if a run appears twice.
pub fn merge_journals(source_paths: &[PathBuf], output_path: &Path) -> Result<Vec<JournalError>> {
    let io_error = |error| JournalError::Io(output_path.to_owned(), error);
    let mut read_errors = Vec::new();
    let mut record_or_note_error =
        |next_result: Option<Result<NumberedRecord>>| next_result?.map_err(|error| read_errors.push(error)).ok();
    let mut sources = Vec::new();
    for path in source_paths {
        match sorted_records(path) {
            Ok(mut records) => {
                let next_record = record_or_note_error(records.next());
                sources.push((path, records, next_record));
            }
            Err(error) => drop(record_or_note_error(Some(Err(error)))),
        }
    }
    let mut writer = BufWriter::new(File::create(output_path).map_err(io_error)?);
    let mut last_number = None;
    loop {
        let nonempty_sources = sources.iter_mut().filter(|source| source.2.is_some());
        let Some((path, records, next_record)) = nonempty_sources
            .min_by_key(|(_, _, next_record)| next_record.as_ref().map(|(entry, _)| entry.record.number))
        else {
            return writer.flush().map_err(io_error).map(|()| read_errors);
        };
        let (entry, line_number) =
            std::mem::replace(next_record, record_or_note_error(records.next())).expect("the source has a next record");
        let number = entry.record.number;
        if last_number.is_some_and(|last_number| last_number >= number) {
            let reason = format!("run {number} appears twice; check that all shards belong to the same campaign");
            return Err(JournalError::Line((*path).clone(), line_number, reason));
        }
        last_number = Some(number);
        writer.write_all(encode_line(&entry).as_bytes()).map_err(io_error)?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::execution::record::RunOutcome;
    use crate::tests::test_spec;

    fn hung_run_record(spec: &Spec, number: u64) -> RunRecord {
        let task = spec.task(number).expect("the run number is in range");
        RunRecord {
            number,
            canary: task.cell.is_none(),
            cell: task.draw.cell,
            seed: task.draw.seed,
            ended: RunOutcome::Hung { seconds: 1 },
        }
    }

    #[test]
    fn resume_drops_a_truncated_last_line() {
        let dir = tempfile::tempdir().unwrap();
        let (path, spec) = (dir.path().join("runs.jsonl"), test_spec(2, 5));
        let mut journal = Journal::create(&path).unwrap();
        for number in 0..3 {
            journal.append(&hung_run_record(&spec, number)).unwrap();
        }
        let full_bytes = std::fs::read(&path).unwrap();
        for removed_bytes in [1, full_bytes.len() / 3 - 5] {
            std::fs::write(&path, &full_bytes[..full_bytes.len() - removed_bytes]).unwrap();
            let (mut journal, run_count, next_run) = Journal::resume(&path, &spec).unwrap();
            assert_eq!((run_count, next_run), (2, 2));
            journal.append(&hung_run_record(&spec, 2)).unwrap();
            assert_eq!(std::fs::read(&path).unwrap(), full_bytes);
        }
    }

    #[test]
    fn resume_reports_the_line_of_a_foreign_record() {
        let dir = tempfile::tempdir().unwrap();
        let (path, spec) = (dir.path().join("runs.jsonl"), test_spec(2, 5));
        let mut journal = Journal::create(&path).unwrap();
        for number in 0..2 {
            journal.append(&hung_run_record(&spec, number)).unwrap();
        }
        journal.append(&RunRecord { seed: 77, ..hung_run_record(&spec, 2) }).unwrap();
        let error = Journal::resume(&path, &spec).err().expect("the seed does not match").to_string();
        assert!(error.contains("line 3: run 2 belongs to a different campaign"), "{error}");
        std::fs::write(&path, "nonsense\n").unwrap();
        assert!(Journal::resume(&path, &spec).is_err_and(|error| error.to_string().contains("line 1")));
    }

    #[test]
    fn an_interleaved_journal_resumes_and_merges() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("runs.jsonl");
        let spec = test_spec(2, 5);
        let mut journal = Journal::create(&path).unwrap();
        for number in [7, 0, 8, 1, 9] {
            journal.append(&hung_run_record(&spec, number)).unwrap();
        }

        let OpenJournal { completed_runs, remaining, .. } = Journal::reopen(&path, &spec).unwrap();
        assert_eq!((completed_runs, remaining.canary, remaining.scenarios), (3, 2..7, 10..17));

        let merged = dir.path().join("merged");
        assert!(merge_journals(std::slice::from_ref(&path), &merged).unwrap().is_empty());
        sort(&path).unwrap();
        assert_eq!(std::fs::read(merged).unwrap(), std::fs::read(path).unwrap());
    }

    #[test]
    fn rejects_an_overlong_line() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("runs.jsonl");
        File::create(&path).unwrap().set_len(MAX_LINE_BYTES * 4).unwrap();
        let error = Journal::resume(&path, &test_spec(2, 5)).err().expect("the line is too long").to_string();
        assert!(error.contains("line 1: longer than"), "{error}");
    }

    #[test]
    fn joins_shards_in_order_and_rejects_duplicates() {
        let dir = tempfile::tempdir().unwrap();
        let (spec, path_for) = (test_spec(2, 5), |name: &str| dir.path().join(name));
        let write_journal = |name: &str, numbers: &[u64]| {
            let mut journal = Journal::create(&path_for(name)).unwrap();
            for number in numbers {
                journal.append(&hung_run_record(&spec, *number)).unwrap();
            }
            path_for(name)
        };
        let (full_journal, odd_journal, even_journal) =
            (write_journal("all", &[0, 1, 2, 3, 4]), write_journal("odd", &[1, 3]), write_journal("even", &[0, 2, 4]));
        assert!(merge_journals(&[odd_journal.clone(), even_journal.clone()], &path_for("joined")).unwrap().is_empty());
        assert_eq!(std::fs::read(path_for("joined")).unwrap(), std::fs::read(full_journal).unwrap());
        let bytes = std::fs::read(&even_journal).unwrap();
        std::fs::write(&even_journal, &bytes[..bytes.len() - 9]).unwrap();
        let read_errors =
            merge_journals(&[odd_journal.clone(), even_journal, path_for("absent")], &path_for("joined")).unwrap();
        let read_errors: Vec<String> = read_errors.iter().map(ToString::to_string).collect();
        assert!(
            read_errors.len() == 2 && read_errors[0].contains("absent") && read_errors[1].contains("even, line 3"),
            "{read_errors:?}"
        );
        let merged_run_numbers: Vec<u64> =
            records(&path_for("joined")).unwrap().map(|record| record.unwrap().number).collect();
        assert_eq!(merged_run_numbers, [0, 1, 2, 3]);
        assert!(
            merge_journals(&[odd_journal.clone(), odd_journal], &path_for("joined"))
                .is_err_and(|error| error.to_string().contains("twice"))
        );
        let overlapping_journals = [write_journal("first", &[3]), write_journal("second", &[0, 1, 3])];
        let error = merge_journals(&overlapping_journals, &path_for("joined")).unwrap_err().to_string();
        assert!(error.contains("second, line 3: run 3 appears twice"), "{error}");
    }
}
