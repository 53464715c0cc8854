//! A fast path for checking large histories that have a simple structure. It avoids building a full history in memory,
//! which accounts for most of the time and memory of a check.

use std::fs::File;
use std::io::{BufReader, Read};
use std::path::Path;

use netsplit_checker::Verdict;
use netsplit_checker::formats::{self, Format};
use netsplit_checker::history::compact::HistorySize;
use netsplit_checker::judge::{self, Judgement, compact};
use netsplit_checker::linearizable::Engine;
use netsplit_checker::txn::Model;

use super::check::{CheckRequest, Notes};
use super::limits::configured_read_limits;

/// Checks a history file, and returns the verdict and the history's size.
///
/// Returns `None` if the fast path does not apply. The caller must then read the file again with
/// [`read_history`](super::check::read_history).
pub(super) fn try_check(request: CheckRequest<'_>, model: &str, notes: &mut Notes) -> Option<(Judgement, HistorySize)> {
    if let Some(judgement) = try_check_appends(request, model).or_else(|| try_check_sessions(request, model, notes)) {
        return Some(judgement);
    }
    let CheckRequest { path, init, format, options } = request;
    if options.engine != Engine::Own || !compact::supports_model(model) {
        return None;
    }
    let (limits, decompression_limits) = configured_read_limits();
    let compact_history = formats::read_plain(open(path)?, format, limits, decompression_limits)?;
    let judgement = compact::judge(model, init, &compact_history, options)?;
    // A violation in a CSV history may be caused by clock skew, which only the slow path checks for.
    let is_reliable =
        !judgement.verdict.is_invalid() || !is_csv(path, format) || !compact_history.has_read_before_write();
    is_reliable.then(|| {
        notes.warn_of(compact::assumption_warning(model, init, &compact_history));
        (judgement, compact_history.size())
    })
}

/// The fast path for list-append transactions. If some transactions conflict, only the operations on the affected lists
/// are read again and checked in full.
fn try_check_appends(request: CheckRequest<'_>, model: &str) -> Option<(Judgement, HistorySize)> {
    let CheckRequest { path, init, format, options } = request;
    let (kind, level) = model.split_once('/').map_or((model, None), |(kind, level)| (kind, Some(level)));
    if kind != "list-append" || init.is_some() || level.is_some_and(|level| Model::from_name(level).is_none()) {
        return None;
    }
    let (limits, decompression_limits) = configured_read_limits();
    let appends = formats::read_plain_appends(open(path)?, format, limits, decompression_limits)?;
    let size = appends.size();
    let conflicting_lists = appends.anomalous_keys()?;
    if conflicting_lists.is_empty() {
        let valid_levels = || Model::ALL.iter().map(|level| (level.name(), Verdict::VALID)).collect();
        return Some((Judgement { verdict: Verdict::VALID, levels: valid_levels(), proven: valid_levels() }, size));
    }
    let (limits, decompression_limits) = configured_read_limits();
    let history =
        formats::read_plain_appends_to(&conflicting_lists, open(path)?, format, limits, decompression_limits)?;
    judge::judge(model, None, &history, options).ok().map(|judgement| (judgement, size))
}

/// The fast path for sessions of reads and writes.
fn try_check_sessions(request: CheckRequest<'_>, model: &str, notes: &mut Notes) -> Option<(Judgement, HistorySize)> {
    let CheckRequest { path, init, format, .. } = request;
    if !model.starts_with("rw-register(session)/") {
        return None;
    }
    let (limits, decompression_limits) = configured_read_limits();
    let (sessions, assumption) = formats::read_plain_sessions(open(path)?, format, limits, decompression_limits)?;
    if !sessions.has_writes() || !sessions.has_read_value() {
        return None;
    }
    let judgement = judge::check_plain_sessions(model, init, &sessions)?;
    notes.warn_of(assumption);
    Some((judgement, sessions.size()))
}

/// Opens a regular file. A pipe has no fast path, because the caller could not read it again.
fn open(path: &Path) -> Option<BufReader<File>> {
    if path.is_file() { File::open(path).ok().map(BufReader::new) } else { None }
}

fn is_csv(path: &Path, format: Option<Format>) -> bool {
    let looks_like_csv = || {
        let mut prefix = Vec::new();
        let read_result = File::open(path).and_then(|file| file.take(1 << 12).read_to_end(&mut prefix));
        read_result.is_ok() && formats::detect(&prefix) == Some(Format::Csv)
    };
    format.map_or_else(looks_like_csv, |format| format == Format::Csv)
}
