//! Writes command output, either as text or as one JSON document per line.
//!
//! The first field of each JSON document is `kind`:
//!
//! - `netsplit run` prints `run` and `runs`.
//! - `check` prints `verdict`, or `rung` with `--ladder`, or `row` with `--manifest`.
//! - `campaign` and `merge` print `campaign`, which has the contents of `results.json`.
//! - `matrix`, `planted-bugs`, `replay`, `shrink`, `explain`, `check-determinism`, `list`, `doctor` and `bench` each
//!   have their own kind.
//! - `matrix --check` and `planted-bugs --check` print `differences`, `bisect` prints `bisect`, and `view` and
//!   `playground` print `server`.
//!
//! In both formats, errors go to standard error as text, and the exit codes are the same.

use std::collections::BTreeMap;
use std::io::{ErrorKind, Write};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use console::{Style, Term};
use netsplit_checker::escape;
use netsplit_core::judge::Overall;
use netsplit_core::report::table::Table;
use netsplit_core::report::verdict_style;
use netsplit_core::untrusted::{escape_for_terminal, truncate_and_escape};
use serde::Serialize;

use super::{CliError, Result, interrupt, wrap};

/// The line width to use when the output is not a terminal.
pub(super) const DEFAULT_COLUMNS: usize = 80;

/// The values of `--format`: human-readable text, or one JSON document per line.
const FORMATS: [&str; 2] = ["human", "json"];

/// The output options, which every command accepts.
#[derive(Clone, Debug, clap::Args)]
#[group(skip)]
#[command(next_help_heading = "Output options")]
pub(super) struct Arguments {
    /// Output format. `json` prints one JSON object per line
    #[arg(long, global = true, value_parser = FORMATS, default_value = FORMATS[0])]
    format: String,
    /// Print only failures and errors
    #[arg(long, short, global = true, conflicts_with = "verbose")]
    quiet: bool,
    /// Print the full details of every failure
    #[arg(long, short, global = true)]
    verbose: bool,
}

static OUTPUT_MODE: OnceLock<Arguments> = OnceLock::new();

impl Arguments {
    /// Sets the output mode for the rest of the process.
    pub(super) fn apply(&self) {
        OUTPUT_MODE.get_or_init(|| self.clone());
    }
}

fn is_quiet() -> bool {
    OUTPUT_MODE.get().is_some_and(|mode| mode.quiet)
}

/// Returns the width of the terminal, or `None` if standard output is not a terminal.
pub(super) fn terminal_width() -> Option<usize> {
    width_of(&Term::stdout())
}

fn width_of(stream: &Term) -> Option<usize> {
    stream.is_term().then(|| stream.size_checked().map_or(DEFAULT_COLUMNS, |(_, columns)| columns.into()))
}

/// Returns `true` if `--verbose` is set.
pub(super) fn is_verbose() -> bool {
    OUTPUT_MODE.get().is_some_and(|mode| mode.verbose)
}

/// Returns `true` if the output format is JSON.
pub(super) fn is_json() -> bool {
    OUTPUT_MODE.get().is_some_and(|mode| mode.format == FORMATS[1])
}

/// Returns `true` if [`print_info`] prints its lines.
pub(super) fn prints_info() -> bool {
    !is_quiet() && !is_json()
}

/// Prints an informational line, unless `--quiet` is set or the format is JSON.
pub(super) fn print_info(line: &str) {
    if !is_quiet() {
        print_important(line);
    }
}

/// Prints a line even with `--quiet`, but not in JSON mode. The line is sanitized, because it may quote untrusted text.
pub(super) fn print_important(line: &str) {
    if !is_json() {
        print(&fit_to(&Term::stdout(), sanitize(line)));
    }
}

/// Like [`print_info`], for a command, a log line or a table, which wrapping would damage.
pub(super) fn print_verbatim(line: &str) {
    if !is_quiet() {
        print_important_verbatim(line);
    }
}

/// Like [`print_verbatim`], but also prints with `--quiet`.
pub(super) fn print_important_verbatim(line: &str) {
    if !is_json() {
        print(&sanitize(line));
    }
}

/// Prints the title of a report, in the color of its verdict.
pub(super) fn print_title(overall: Overall, title: &str) {
    if !is_json() {
        print(&colorize(&verdict_style(overall).bold(), &fit_to(&Term::stdout(), sanitize(title))));
    }
}

/// Wraps text if `stream` is a terminal. Otherwise, lines are left intact so that scripts can search them.
fn fit_to(stream: &Term, text: String) -> String {
    match width_of(stream) {
        Some(columns) => wrap::aligned(&text, columns),
        None => text,
    }
}

/// Makes untrusted text safe to display.
fn sanitize(line: &str) -> String {
    if is_verbose() { escape_for_terminal(line) } else { truncate_and_escape(line) }
}

/// Prints the seed, the verdict and the details of a run, and colors the verdict if colors are enabled. `--quiet`
/// suppresses valid runs.
pub(super) fn print_verdict_line(seed: u64, overall: Overall, details: &str) {
    if is_json() || is_quiet() && overall == Overall::Valid {
        return;
    }
    let verdict = colorize(&verdict_style(overall), overall.label());
    let padding = " ".repeat(VERDICT_WIDTH.saturating_sub(overall.label().len()));
    let line = format!("seed {seed:<6} {verdict}{padding} {}", sanitize(details));
    print(&wrap_to_width(&line, terminal_width(), VERDICT_INDENT));
}

/// Prints a sentence that starts with the label of `overall`, and colors that label. `--quiet` suppresses a pass.
pub(super) fn print_verdict(overall: Overall, sentence: &str) {
    if is_json() || is_quiet() && overall == Overall::Valid {
        return;
    }

    let text = wrap_to_width(&sanitize(sentence), terminal_width(), "  ");
    print(&text.replacen(overall.label(), &colorize(&verdict_style(overall), overall.label()), 1));
}

/// Prints one line of a finding. If the terminal is too narrow, the line is wrapped with a hanging indent.
pub(super) fn print_indented(line: &str) {
    if !is_json() {
        print(&wrap_to_width(&sanitize(line).replace('\n', "\\n"), terminal_width(), EVIDENCE_INDENT));
    }
}

const VERDICT_WIDTH: usize = 9;
const VERDICT_INDENT: &str = "            ";
const EVIDENCE_INDENT: &str = "      ";

/// Wraps text at word boundaries to the terminal width. If `columns` is `None`, lines are left intact so that scripts
/// can search them.
fn wrap_to_width(text: &str, columns: Option<usize>, indent: &str) -> String {
    columns.map_or_else(|| text.to_owned(), |columns| wrap::with_indent(text, columns, indent.len()))
}

/// Prints a label followed by text, wrapped with a hanging indent. For example: `why       Crash n1, …`.
pub(super) fn print_labeled(label: &str, text: &str) {
    if is_json() {
        return;
    }
    let line = truncate_and_escape(&format!("{label:<9} {text}")).replace('\n', "\n          ");
    for (index, line) in wrap::with_indent(&line, terminal_width().unwrap_or(DEFAULT_COLUMNS), 10).lines().enumerate() {
        let label = if index == 0 { label } else { "" };
        let (label, rest) = line.split_at_checked(label.len()).unwrap_or(("", line));
        print(&format!("{}{rest}", colorize(&Style::new().bold(), label)));
    }
}

/// Applies `style` to `text` if standard output is a terminal and colors are enabled (see <https://no-color.org>).
fn colorize(style: &Style, text: &str) -> String {
    let use_color = Term::stdout().is_term() && console::colors_enabled() && !text.is_empty();
    if use_color { style.clone().force_styling(true).apply_to(text).to_string() } else { text.to_owned() }
}

/// Prints text in every output mode. The caller escapes control characters before it adds colors.
///
/// CI commands are disabled here, after wrapping, because wrapping can move `::` to the start of a line.
pub(super) fn print(line: &str) {
    write_line(&escape::disable_ci_commands(line));
}

/// Prints a JSON document.
pub(super) fn print_json(document: &str) {
    HAS_PRINTED_JSON.store(true, Ordering::Relaxed);
    write_line(&escape::json(document));
}

static HAS_PRINTED_JSON: AtomicBool = AtomicBool::new(false);

/// Returns `true` if the command has printed a JSON document.
pub(super) fn has_printed_json() -> bool {
    HAS_PRINTED_JSON.load(Ordering::Relaxed)
}

/// Prints one of netsplit's own GitHub Actions commands. The text inside the command may be untrusted.
pub(super) fn print_workflow_command(command: &str) {
    if !is_json() {
        write_line(&format!("::{}", sanitize(command.trim_start_matches(':'))));
    }
}

fn write_line(line: &str) {
    match writeln!(std::io::stdout().lock(), "{line}") {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => interrupt::stop_for_closed_pipe(),
        Err(error) => drop(STDOUT_ERROR.set(error.to_string())),
        Ok(()) => {}
    }
}

/// The first error from writing to standard output, other than a broken pipe.
static STDOUT_ERROR: OnceLock<String> = OnceLock::new();

/// Returns `exit_code`, or an error if an earlier write to standard output failed.
pub(super) fn check_stdout(exit_code: u8) -> Result<u8> {
    match STDOUT_ERROR.get() {
        None => Ok(exit_code),
        Some(error) => Err(CliError::internal(format!("cannot write to standard output: {error}"))),
    }
}

/// Prints a warning or an error to standard error, in every output mode.
pub(super) fn warn(line: &str) {
    write_to_stderr(format!("netsplit: {}", truncate_and_escape(line)));
}

fn write_to_stderr(line: String) {
    let text = fit_to(&Term::stderr(), line);
    // If standard error is closed, there is nowhere to report the failure.
    let _write_result = writeln!(std::io::stderr().lock(), "{}", escape::disable_ci_commands(&text));
}

/// Prints a progress line to standard error, so that standard output holds only results.
pub(super) fn print_progress(line: &str) {
    if prints_info() {
        write_to_stderr(truncate_and_escape(line));
    }
}

/// Like [`print_progress`], but leaves the line open.
pub(super) fn print_progress_part(text: &str) {
    if prints_info() {
        let _write_result = write!(std::io::stderr().lock(), "{}", truncate_and_escape(text));
    }
}

/// Prints `body` as a JSON document with the given `kind`. Does nothing in text mode.
pub(super) fn emit_json(kind: &str, body: &impl Serialize) {
    #[derive(Serialize)]
    struct Document<'a, T> {
        kind: &'a str,
        #[serde(flatten)]
        body: &'a T,
    }
    if is_json() {
        print_json(&serde_json::to_string(&Document { kind, body }).expect("output documents have string keys"));
    }
}

/// In JSON mode, prints each table row as a document whose keys are the CSV column names.
pub(super) fn emit_json_rows(kind: &str, table: &Table) {
    for row in &table.rows {
        emit_json(kind, &table.head.iter().zip(row).collect::<BTreeMap<_, _>>());
    }
}

/// Prints the differences that `--check` found, as text or as JSON.
pub(super) fn print_differences(differences: &[String]) {
    emit_json("differences", &serde_json::json!({ "differences": differences }));
    for difference in differences {
        print_important(difference);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wraps_lines_only_on_a_terminal() {
        let text = "seed 0  valid  20 operations, 3 faults\n    stale-read of k1";
        assert_eq!(
            wrap_to_width(text, Some(30), "    "),
            "seed 0  valid  20 operations,\n    3 faults\n    stale-read of k1"
        );
        assert_eq!(wrap_to_width(text, None, "    "), text);
    }
}
