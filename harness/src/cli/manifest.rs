//! `netsplit check --manifest`: checks a table of histories against their expected verdicts.
//!
//! A row whose `expected` value is `unknown` is disputed, and so are its levels. Such rows are checked and printed, but
//! not scored. For example, two rows have the same history (write 1, read 2, read 1) with opposite results, because
//! their publisher checked one of them with an option that the table does not record.

use std::collections::BTreeMap;
use std::path::{Component, Path};

use csv::{ReaderBuilder, StringRecord, Trim};
use netsplit_checker::Verdict;
use netsplit_checker::formats::Reading;
use netsplit_checker::judge::{self, Judgement};
use netsplit_checker::linearizable::Options;
use netsplit_checker::txn::Model;
use netsplit_core::untrusted;
use serde::Deserialize;
use serde_json::json;

use super::check::{CheckRequest, check_file, model_usage_error, stated_reading};
use super::output::{self, print_info, print_verbatim};
use super::{CliError, Result};

/// A row of the manifest. Other columns are ignored.
#[derive(Deserialize)]
struct ManifestRow {
    /// The path of the history file, relative to the manifest's directory.
    file: String,
    model: String,
    /// The initial value of every key. Empty if there is none.
    #[serde(default)]
    init: String,
    /// The settings of `--field`, separated by semicolons.
    #[serde(default)]
    fields: String,
    #[serde(default)]
    format: String,
    /// The expected verdict: `ok`, `invalid` or `unknown`.
    expected: String,
    /// A JSON object that maps each isolation level to its expected verdict. May be empty.
    #[serde(default)]
    levels: String,
}

/// The result of comparing a row's verdict with its expected verdict.
enum RowOutcome {
    Agrees,
    Disagrees,
    NotScored,
}

/// The allowed values of the `expected` column, as returned by [`verdict_name`].
const VERDICT_NAMES: [&str; 3] = ["ok", "invalid", "unknown"];

/// The maximum size of a manifest file.
const MAX_MANIFEST_BYTES: u64 = 64 << 20;

/// The exit code when no row was scored.
const EXIT_VACUOUS: u8 = 2;

/// Checks every row. Returns exit code 0 only if at least one row was scored and every scored row has the expected
/// verdict.
pub(super) fn check(manifest_path: &Path, options: Options) -> Result<u8> {
    let manifest_error = |error: &dyn std::fmt::Display| CliError::in_file(manifest_path, error);
    if manifest_path.is_dir() {
        return Err(manifest_error(&"expected a manifest file, but this is a directory"));
    }
    let text = untrusted::read_text(manifest_path, MAX_MANIFEST_BYTES).map_err(|error| manifest_error(&error))?;
    let (columns, rows) = parse_table(&text).map_err(|error| manifest_error(&error))?;
    for required_column in ["file", "model", "expected"] {
        if !columns.iter().any(|column| column == required_column) {
            return Err(manifest_error(&format!("the manifest header has no `{required_column}` column")));
        }
    }
    let dir = manifest_path.parent().unwrap_or(Path::new("."));
    let mut outcome_counts = [0_usize; 3];
    for (index, row) in rows.iter().enumerate() {
        let mut row: ManifestRow = row.deserialize(Some(&columns)).map_err(|error| manifest_error(&error))?;
        for label in [&mut row.model, &mut row.format, &mut row.expected] {
            label.make_ascii_lowercase();
        }
        let escapes_dir = |part| !matches!(part, Component::Normal(_) | Component::CurDir);
        if Path::new(&row.file).components().any(escapes_dir) {
            return Err(manifest_error(&format!(
                "row {}: `{}` is outside the manifest's directory",
                index + 1,
                row.file.escape_debug()
            )));
        }
        let add_row_context = |cli_error: CliError| CliError {
            message: format!("{}: row {}: {}", manifest_path.display(), index + 1, cli_error.message),
            ..cli_error
        };
        let (outcome, description) = check_row(dir, &row, options).map_err(add_row_context)?;
        let label = match outcome {
            RowOutcome::Agrees => "agree",
            RowOutcome::Disagrees => "DISAGREE",
            RowOutcome::NotScored => "not scored",
        };
        outcome_counts[outcome as usize] += 1;
        let (model, file) = (row.model.escape_debug().to_string(), row.file.escape_debug());
        print_verbatim(&format!("{label:<14} {model:<28} {description:<34} {file}"));
        output::emit_json("row", &json!({ "file": row.file, "model": row.model, "ended": label, "told": description }));
    }
    let [agree_count, disagree_count, unscored_count] = outcome_counts;
    print_info("");
    print_info(&format!(
        "{} histories: {agree_count} agree, {disagree_count} disagree, {unscored_count} not scored",
        outcome_counts.iter().sum::<usize>()
    ));
    match (disagree_count, agree_count) {
        (0, 0) => Ok(EXIT_VACUOUS),
        (0, _) => Ok(0),
        _ => Ok(1),
    }
}

/// Parses the CSV text into lowercase column names and non-empty rows.
///
/// To accept spreadsheet exports, this skips a title or `sep=;` line above the header, and detects whether the
/// separator is a tab, a semicolon or a comma.
fn parse_table(text: &str) -> csv::Result<(StringRecord, Vec<StringRecord>)> {
    let is_header = |line: &&str| ["file", "model"].iter().all(|name| line.to_ascii_lowercase().contains(name));
    let header = text.lines().find(is_header).or(text.lines().next()).unwrap_or_default();
    let text = &text[text.find(header).unwrap_or(0)..];
    let count_in_header = |separator: &u8| header.bytes().filter(|byte| byte == separator).count();
    let separator = b"\t;,".iter().copied().max_by_key(count_in_header).unwrap_or(b',');
    let mut reader =
        ReaderBuilder::new().delimiter(separator).flexible(true).trim(Trim::All).from_reader(text.as_bytes());
    let columns = reader.headers()?.iter().map(str::to_ascii_lowercase).collect();
    let is_empty = |row: &StringRecord| row.iter().all(|cell| matches!(cell, "" | "```"));
    let rows = reader.records().filter(|row| !row.as_ref().is_ok_and(is_empty)).collect::<csv::Result<_>>()?;
    Ok((columns, rows))
}

/// Checks one row. Returns the outcome and a description of the actual and expected verdicts.
fn check_row(dir: &Path, row: &ManifestRow, options: Options) -> Result<(RowOutcome, String)> {
    if !VERDICT_NAMES.contains(&row.expected.as_str()) {
        let expected = untrusted::sanitize(&row.expected, 80);
        return Err(CliError::usage(format!(
            "unknown expected verdict `{expected}`; use one of: {}",
            VERDICT_NAMES.join(", ")
        )));
    }
    let file = dir.join(&row.file);
    let init = Some(row.init.as_str()).filter(|init| !init.is_empty());
    let stated = stated_reading(&parse_fields(&row.fields)?, init);
    judge::validate_model(&row.model, stated.init.as_deref()).map_err(|error| model_usage_error(&error))?;
    let format = (!row.format.is_empty()).then(|| row.format.parse()).transpose().map_err(CliError::usage)?;
    // Reading a named pipe could block forever.
    if file.exists() && !file.is_file() {
        return Err(CliError::in_file(&file, "not a regular file"));
    }
    let check_model = |model: &str| check_file(CheckRequest { path: &file, stated: &stated, format, options }, model);
    let judgement = match check_model(&row.model) {
        Ok(judgement) => with_extra_levels(judgement, row, check_model)?,
        // A malformed history counts as a disagreement. A missing file is an error in the manifest.
        Err(cli_error) if cli_error.exit_code == super::EXIT_USAGE && file.is_file() => {
            let outcome = if row.expected == "unknown" { RowOutcome::NotScored } else { RowOutcome::Disagrees };
            return Ok((outcome, cli_error.message));
        }
        Err(cli_error) => return Err(cli_error),
    };
    let actual_verdict = verdict_name(&judgement.verdict);
    let mismatches = differing_levels(&row.levels, &judgement)?;
    let mut description = format!("{actual_verdict}, expected {}", row.expected);
    if !mismatches.is_empty() {
        description = format!("{description}; {}", mismatches.join(", "));
    }
    let outcome = match row.expected.as_str() {
        "unknown" => RowOutcome::NotScored,
        expected if expected == actual_verdict && mismatches.is_empty() => RowOutcome::Agrees,
        _ => RowOutcome::Disagrees,
    };
    Ok((outcome, description))
}

fn parse_fields(fields: &str) -> Result<Vec<Reading>> {
    let parse = |setting: &str| {
        setting.parse().map_err(|reason| CliError::usage(format!("`{}`: {reason}", untrusted::sanitize(setting, 80))))
    };
    fields.split(';').map(str::trim).filter(|setting| !setting.is_empty()).map(parse).collect()
}

/// Checks the additional isolation levels that the row lists, beyond those covered by its model, and adds their
/// results.
fn with_extra_levels(
    mut judgement: Judgement,
    row: &ManifestRow,
    check_model: impl Fn(&str) -> Result<Judgement>,
) -> Result<Judgement> {
    let (data_model, _) = row.model.split_once('/').unwrap_or((&row.model, ""));
    // Levels that depend on real time are skipped.
    let is_missing = |level: &&str| {
        let needs_real_time = Model::from_name(level).is_some_and(Model::respects_real_time);
        !needs_real_time && !judgement.levels.contains_key(*level) && row.levels.contains(&format!("\"{level}\""))
    };
    let missing_levels: Vec<&str> = judge::isolation_levels(data_model)
        .into_iter()
        .filter(|_| !judgement.levels.is_empty())
        .filter(is_missing)
        .collect();
    for level in missing_levels {
        judgement.levels.extend(check_model(&format!("{data_model}/{level}"))?.levels);
    }
    Ok(judgement)
}

/// Describes each isolation level whose verdict differs from the expected verdict in `expected_levels_json`, a JSON
/// object.
fn differing_levels(expected_levels_json: &str, judgement: &Judgement) -> Result<Vec<String>> {
    if expected_levels_json.is_empty() {
        return Ok(Vec::new());
    }
    let expected: BTreeMap<String, String> = serde_json::from_str(expected_levels_json).map_err(|error| {
        CliError::usage(format!("the levels `{}` are not valid JSON: {error}", expected_levels_json.escape_debug()))
    })?;
    let mut mismatches = Vec::new();
    for (level, expected) in expected.iter().filter(|(_, expected)| *expected != "unknown") {
        let actual = judgement.levels.get(level.as_str()).map_or("not checked", verdict_name);
        if actual != expected {
            mismatches.push(format!("{level} {actual}, expected {expected}"));
        }
    }
    Ok(mismatches)
}

/// Returns the name that manifests use for a verdict.
fn verdict_name(verdict: &Verdict) -> &'static str {
    match verdict {
        Verdict::Valid { .. } => "ok",
        Verdict::Invalid(_) => "invalid",
        Verdict::Unknown(_) => "unknown",
    }
}
