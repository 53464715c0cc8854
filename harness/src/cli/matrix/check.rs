//! `netsplit matrix --check`: verifies that the saved comparison matches this version's output byte for byte.
//!
//! The check measures a sample of the rows again, replays every counterexample, and renders the pages again.

use std::collections::BTreeSet;
use std::path::Path;

use netsplit_campaign::specification::cell::Cell;
use netsplit_core::judge::Signature;
use netsplit_core::pipeline::Contents;
use netsplit_core::registry::Registry;
use netsplit_core::report::Frequency;
use netsplit_core::report::table::{Row, Table};
use netsplit_core::shrink::with_experiments;
use netsplit_core::text::format_count;
use netsplit_core::{capsule, system_name};
use netsplit_learn::lessons::{self, LESSONS_DIR};
use netsplit_learn::matrix::aggregate::Aggregate;
use netsplit_learn::matrix::counterexamples::GALLERY_DIR;
use netsplit_learn::matrix::row::MatrixRow;
use netsplit_learn::matrix::{Scope, counterexamples, messages, stored};

use super::settings::SavedScope;
use super::{Arguments, GALLERY_CSV_FILE, GALLERY_README_FILE};
use crate::browse::index;
use crate::cli::output::{print_differences, print_important};
use crate::cli::progress_bar::with_bar;
use crate::cli::replay::rerun;
use crate::cli::{CliError, Result, print_info, write_error, write_file};

/// The saved comparison files.
struct SavedResults {
    matrix_table: Table,
    saved_scope: SavedScope,
    first_seed: u64,
    gallery_table: Table,
}

/// Verifies the saved results, measuring `sample_size` rows again. Returns exit code 1 if anything differs.
pub(super) fn check(arguments: &Arguments, registry: &Registry, sample_size: usize) -> Result<u8> {
    let out_dir = arguments.out_dir();
    let saved_scope = SavedScope::read(out_dir)?;
    let arguments = &saved_scope.apply_to(arguments)?;
    let scope = &arguments.scope(registry)?;
    let saved_results = SavedResults {
        matrix_table: read_table(out_dir, "matrix.csv")?,
        saved_scope,
        first_seed: arguments.seeds().start,
        gallery_table: read_table(out_dir, GALLERY_CSV_FILE)?,
    };
    let mut differences = saved_results.diff_scope(scope, &arguments.regenerate_command(scope));
    if differences.is_empty() {
        differences.extend(saved_results.diff_sampled_rows(scope, sample_size, arguments.jobs.count())?);
        differences.extend(diff_message_counts(scope, out_dir, arguments.jobs.count())?);
    }
    differences.extend(saved_results.diff_gallery(scope, out_dir)?);
    differences.extend(diff_lessons(out_dir, registry)?);
    differences.extend(saved_results.diff_pages(arguments, scope)?);
    print_differences(&differences);
    if differences.is_empty() {
        let row_count = saved_results.matrix_table.rows.len();
        let sampled_count = sample_indexes(row_count, sample_size).len();
        print_info(&format!(
            "{}: up to date (checked {sampled_count} of {row_count} rows and {})",
            out_dir.display(),
            format_count(saved_results.gallery_table.rows.len(), "counterexample")
        ));
        return Ok(0);
    }
    print_important(&format!(
        "{} is out of date. Regenerate it with `{}`",
        out_dir.display(),
        arguments.regenerate_command(scope)
    ));
    Ok(1)
}

/// Measures the rows of the systems and the faults in `--only` again, and regenerates the pages.
pub(super) fn measure_again(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let out_dir = arguments.out_dir();
    let saved_scope = SavedScope::read(out_dir)?;
    let saved_arguments = saved_scope.apply_to(arguments)?;
    let scope = saved_arguments.scope(registry)?;
    if !saved_scope.is_generated_by(&saved_arguments.regenerate_command(&scope)) {
        return Err(CliError::usage("`--only` needs the settings of the saved matrix; remove the options that differ"));
    }
    let mut rows = stored::parse_rows(&read_table(out_dir, "matrix.csv")?);
    let is_unknown = |name: &&String| rows.iter().all(|row| ![&row.system, &row.nemesis].contains(name));
    if let Some(name) = arguments.only.iter().find(is_unknown) {
        return Err(CliError::usage(format!("matrix.csv has no system `{name}`; for a real server, add `--servers`")));
    }

    let mut cells = scope.cells();
    cells.retain(|cell| arguments.only.contains(&cell.system) || arguments.only.contains(&cell.nemesis));
    let new_rows =
        with_bar(arguments.jobs.count(), |jobs, _| scope.measure_from(saved_arguments.seeds().start, &cells, jobs))?;
    for row in &mut rows {
        if let Some(new_row) = new_rows.iter().find(|new| new.system == row.system && new.nemesis == row.nemesis) {
            *row = MatrixRow::from(new_row);
        }
    }
    write_file(&out_dir.join("matrix.csv"), &stored::to_table(&rows).csv())?;
    regenerate(arguments, registry)
}

/// Replays every saved counterexample and regenerates its files and the result pages, without searching for new
/// counterexamples.
pub(super) fn regenerate(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let out_dir = arguments.out_dir();
    let gallery_table = read_table(out_dir, GALLERY_CSV_FILE)?;
    let scope = render_pages(arguments, registry)?;
    let first_seed = SavedScope::read(out_dir)?.apply_to(arguments)?.seeds().start;
    for row in gallery_table.rows() {
        let name = row.text("exhibit");
        let dir = out_dir.join(GALLERY_DIR).join(name);
        let files = regenerate_counterexample(row, &scope, first_seed, &dir)?;
        capsule::write_run_dir(&dir, &files).map_err(|error| write_error(&dir, &error))?;
    }
    write_file(&out_dir.join(GALLERY_README_FILE), &counterexamples::render_markdown(&gallery_table, &scope.registry))?;
    if out_dir.join(LESSONS_DIR).is_dir() {
        super::write_lessons(out_dir, registry)?;
    }
    super::write_index(out_dir)?;
    print_info(&format!(
        "{}: regenerated the pages and {}",
        out_dir.display(),
        format_count(gallery_table.rows.len(), "counterexample")
    ));
    Ok(0)
}

/// Renders the pages from the saved tables, and returns the scope that produced those tables.
pub(super) fn render_pages(arguments: &Arguments, registry: &Registry) -> Result<Scope> {
    let out_dir = arguments.out_dir();
    let saved_scope = SavedScope::read(out_dir)?;
    let arguments = &Arguments { out: Some(out_dir.to_owned()), ..saved_scope.apply_to(arguments)? };
    let scope = arguments.scope(registry)?;
    let table = read_table(out_dir, "matrix.csv")?;
    let message_counts = read_optional_table(out_dir, messages::CSV_FILE)?;
    for (name, text) in super::generate_pages(arguments, &table, &message_counts, &saved_scope.command(), &scope)? {
        write_file(&out_dir.join(name), &text)?;
    }

    Ok(scope)
}

/// Replays a counterexample and returns its regenerated files.
fn regenerate_counterexample(
    row: Row<'_>,
    scope: &Scope,
    first_seed: u64,
    dir: &Path,
) -> Result<Vec<(&'static str, Vec<u8>)>> {
    let (_, trial) = rerun(&dir.join("capsule.json"), &scope.registry)?;
    let [system, checker, anomaly] = ["system", "checker", "anomaly"].map(|column| row.text(column).to_owned());
    let trial = with_experiments(trial, &Signature { system, checker, anomaly }).map_err(CliError::internal)?;
    let parse_count = |column| row.text(column).parse().unwrap_or_default();
    let frequency = Frequency { alike: parse_count("alike"), runs: parse_count("runs"), command: None };
    let system = system_name::with_model(&trial.case.plan.system, trial.case.model);
    let cell = Cell::new(&system, row.text("workload"), row.text("nemesis"));
    let command = scope
        .run_params(&cell, 0)
        .rerun_command_for_seeds(&format!("{first_seed}..{}", first_seed.saturating_add(frequency.runs)));
    trial
        .files(dir, Contents::ReportsWith(Frequency { command: Some(&command), ..frequency }))
        .map_err(CliError::internal)
}

/// Measures the message counts of the smallest cluster size again, and returns the differences from the saved table.
fn diff_message_counts(scope: &Scope, out_dir: &Path, jobs: usize) -> Result<Vec<String>> {
    let saved_counts = read_optional_table(out_dir, messages::CSV_FILE)?;
    if saved_counts.rows.is_empty() {
        return Ok(Vec::new());
    }
    let current_counts = with_bar(jobs, |jobs, _| messages::measure(scope, &messages::CLUSTER_SIZES[..1], jobs))?;
    let differences = current_counts.rows.iter().filter(|row| !saved_counts.rows.contains(row));
    Ok(differences
        .map(|row| format!("{}: the row for {} should be {}", messages::CSV_FILE, row[0], row.join(",")))
        .collect())
}

/// Regenerates the lessons and returns the differences from the saved files. A missing lessons directory is not
/// reported here, because the index check detects it.
fn diff_lessons(out_dir: &Path, registry: &Registry) -> Result<Vec<String>> {
    let dir = out_dir.join(LESSONS_DIR);
    if !dir.is_dir() {
        return Ok(Vec::new());
    }
    let files = lessons::generate_files(registry).map_err(CliError::internal)?;
    let differences = files.iter().filter(|(name, text)| is_outdated(&dir.join(name), text.as_bytes()));
    Ok(differences
        .map(|(name, _)| format!("{LESSONS_DIR}/{name}: out of date; run `netsplit matrix --lessons`"))
        .collect())
}

pub(super) fn read_text(out_dir: &Path, name: &str) -> Result<String> {
    let path = out_dir.join(name);
    let file_error =
        |error| CliError::usage(format!("{}: {error}; run `netsplit matrix` to generate it", path.display()));
    std::fs::read_to_string(&path).map_err(file_error)
}

pub(super) fn read_table(out_dir: &Path, name: &str) -> Result<Table> {
    Table::from_csv(&read_text(out_dir, name)?).map_err(|error| CliError::in_file(&out_dir.join(name), error))
}

/// Like [`read_table`], but returns an empty table if the file does not exist.
pub(super) fn read_optional_table(out_dir: &Path, name: &str) -> Result<Table> {
    if out_dir.join(name).is_file() { read_table(out_dir, name) } else { Ok(Table::default()) }
}

/// Returns whether the file is unreadable or differs from `current_bytes`.
fn is_outdated(path: &Path, current_bytes: &[u8]) -> bool {
    !std::fs::read(path).is_ok_and(|bytes| bytes == current_bytes)
}

/// Returns up to `sample_size` evenly spaced indexes in `0..total`.
fn sample_indexes(total: usize, sample_size: usize) -> BTreeSet<usize> {
    let sample_size = sample_size.min(total);
    (0..sample_size).map(|position| (2 * position + 1) * total / (2 * sample_size)).collect()
}

impl SavedResults {
    /// Checks that the saved rows match the current systems and nemeses, and that `command` generated them.
    /// Returns the differences.
    fn diff_scope(&self, scope: &Scope, command: &str) -> Vec<String> {
        let mut current_rows: Vec<(String, String)> =
            scope.cells().into_iter().map(|cell| (cell.system, cell.nemesis)).collect();
        current_rows.dedup();
        let row_key = |row: Row<'_>| (row.text("system").to_owned(), row.text("nemesis").to_owned());
        let saved_rows: Vec<(String, String)> = self.matrix_table.rows().map(row_key).collect();
        let missing_row_messages = |rows: &[(String, String)],
                                    problem: &str,
                                    other_rows: &[(String, String)]|
         -> Vec<String> {
            let missing_rows = rows.iter().filter(|pair| !other_rows.contains(pair));
            missing_rows.map(|(system, nemesis)| format!("matrix.csv: {system} under {nemesis} {problem}")).collect()
        };
        let mut differences = missing_row_messages(&current_rows, "is missing", &saved_rows);
        differences.extend(missing_row_messages(&saved_rows, "is obsolete", &current_rows));
        if differences.is_empty() && current_rows != saved_rows {
            differences.push("matrix.csv: the rows are in the wrong order".to_owned());
        }
        if !self.saved_scope.is_generated_by(command) {
            differences.push(format!("matrix.md: not generated by `{command}`"));
        }
        differences
    }

    /// Measures a sample of the rows again and returns the differences.
    fn diff_sampled_rows(&self, scope: &Scope, sample_size: usize, jobs: usize) -> Result<Vec<String>> {
        let indexes = sample_indexes(self.matrix_table.rows.len(), sample_size);
        let row_keys: Vec<(&str, &str)> =
            self.matrix_table.rows().map(|row| (row.text("system"), row.text("nemesis"))).collect();
        let mut cells = scope.cells();
        cells.retain(|cell| indexes.iter().any(|index| row_keys[*index] == (&*cell.system, &*cell.nemesis)));
        let aggregates = with_bar(jobs, |jobs, _| scope.measure_from(self.first_seed, &cells, jobs))?;
        Ok(indexes.iter().zip(&aggregates).flat_map(|(index, aggregate)| self.diff_row(*index, aggregate)).collect())
    }

    fn diff_row(&self, index: usize, aggregate: &Aggregate) -> Vec<String> {
        let mut differences = Vec::new();
        let Aggregate { system, nemesis, .. } = aggregate;
        let current = stored::to_table(&[MatrixRow::from(aggregate)]);
        for ((column, current), saved_value) in
            current.head.iter().zip(&current.rows[0]).zip(&self.matrix_table.rows[index])
        {
            if current != saved_value {
                differences.push(format!(
                    "matrix.csv: {system} under {nemesis}: {column} is {saved_value} but should be {current}"
                ));
            }
        }
        differences
    }

    fn diff_gallery(&self, scope: &Scope, out_dir: &Path) -> Result<Vec<String>> {
        let mut differences = Vec::new();
        for row in self.gallery_table.rows() {
            let name = row.text("exhibit");
            let dir = out_dir.join(GALLERY_DIR).join(name);
            let files = regenerate_counterexample(row, scope, self.first_seed, &dir)?;
            let outdated_files = files.iter().filter(|(file, bytes)| is_outdated(&dir.join(file), bytes));
            differences.extend(outdated_files.map(|(file, _)| format!("gallery/{name}/{file}: out of date")));
        }
        Ok(differences)
    }

    /// Checks that the summary pages match the saved tables, and that every linked counterexample exists. Returns the
    /// differences.
    fn diff_pages(&self, arguments: &Arguments, scope: &Scope) -> Result<Vec<String>> {
        let out_dir = arguments.out_dir();
        let mut differences = Vec::new();
        let linked_examples: BTreeSet<&str> = self.matrix_table.rows().map(|row| row.text("counterexample")).collect();
        let missing_examples =
            linked_examples.iter().filter(|name| !name.is_empty() && !out_dir.join(name).join("report.html").is_file());
        differences.extend(
            missing_examples.map(|name| format!("{name}: matrix.csv links to this counterexample, but it is missing")),
        );
        let message_counts = read_optional_table(out_dir, messages::CSV_FILE)?;
        let command = self.saved_scope.command();
        for (name, text) in super::generate_pages(arguments, &self.matrix_table, &message_counts, &command, scope)? {
            if read_text(out_dir, name)? != text {
                differences.push(format!("{name}: does not match matrix.csv; run `netsplit matrix --render-only`"));
            }
        }
        if read_text(out_dir, GALLERY_README_FILE)?
            != counterexamples::render_markdown(&self.gallery_table, &scope.registry)
        {
            differences.push(format!("{GALLERY_README_FILE}: does not match {GALLERY_CSV_FILE}"));
        }
        if read_text(out_dir, index::FILE)?
            != index::render_html(out_dir, &[GALLERY_DIR]).map_err(CliError::internal)?
        {
            differences.push(format!("{}: does not match the gallery", index::FILE));
        }
        Ok(differences)
    }
}
