//! Who listens: a person, who reads lines, or a program, which reads one JSON document a line.
//!
//! A document has its `kind` first: `run` and `runs` of `netsplit run`, `verdict` of `check`, `rung` of `check --ladder`, `row` of
//! `check --manifest`, `matrix` and `planted-bugs`, `replay`, `shrink`, `explain`, `check-determinism`, `list`, `doctor`, `bench`, and
//! `campaign` of `campaign` and `merge`, which is what `results.json` holds. Errors go to standard error as they do for people, with
//! the same exit codes.

use std::io::{ErrorKind, Write};
use std::sync::OnceLock;

use console::{Style, Term};
use netsplit_checker::escape;
use serde::Serialize;
use textwrap::{Options, WordSplitter, wrap};

use super::CliError;
use crate::judge::Overall;
use crate::report::verdict_style;
use crate::untrusted::{escape_for_terminal, truncate_and_escape};

/// The columns of a line where no terminal says how many there are.
pub(super) const DEFAULT_COLUMNS: usize = 80;

/// What `--format` takes: lines for people, or one JSON document a line.
pub(super) const FORMATS: [&str; 2] = ["human", "json"];

/// The arguments of every command.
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

#[derive(Clone, Copy, Debug, Default)]
struct OutputMode {
    json: bool,
    quiet: bool,
    verbose: bool,
}

static OUTPUT_MODE: OnceLock<OutputMode> = OnceLock::new();

impl Arguments {
    /// From here on it is printed like this.
    pub(super) fn apply(&self) {
        let json = self.format == FORMATS[1];
        OUTPUT_MODE.get_or_init(|| OutputMode { json, quiet: self.quiet, verbose: self.verbose });
    }
}

fn output_mode() -> OutputMode {
    OUTPUT_MODE.get().copied().unwrap_or_default()
}

/// The columns of the terminal that a person looks at; `None` where the text goes elsewhere.
pub(super) fn terminal_width() -> Option<usize> {
    let terminal = Term::stdout();
    terminal.size_checked().filter(|_| terminal.is_term()).map(|(_, columns)| columns.into())
}

/// Whether findings are printed in full.
pub(super) fn is_verbose() -> bool {
    output_mode().verbose
}

/// Whether a program listens.
pub(super) fn is_json() -> bool {
    output_mode().json
}

/// A line for a person who wants to hear everything.
pub(super) fn print_info(line: &str) {
    if !output_mode().quiet {
        print_important(line);
    }
}

/// A line for a person, even one who wants to hear of findings only. What it quotes may be untrusted.
pub(super) fn print_important(line: &str) {
    if !is_json() {
        print(&sanitize(line));
    }
}

/// What may be untrusted, as a person gets to see it.
fn sanitize(line: &str) -> String {
    if is_verbose() { escape_for_terminal(line) } else { truncate_and_escape(line) }
}

/// A line of a run for a person: its verdict stands out where colours are wanted.
pub(super) fn print_verdict_line(line: &str, overall: Overall) {
    if is_json() || output_mode().quiet && overall == Overall::Valid {
        return;
    }
    let text = wrap_to_width(&sanitize(line), terminal_width(), VERDICT_INDENT);
    print(&text.replacen(overall.label(), &colorize(&verdict_style(overall), overall.label()), 1));
}

/// A line of a finding, which goes on further to the right where a terminal is too narrow for it.
pub(super) fn print_indented(line: &str) {
    if !is_json() {
        print(&wrap_to_width(&sanitize(line).replace('\n', "\\n"), terminal_width(), EVIDENCE_INDENT));
    }
}

const VERDICT_INDENT: &str = "            ";
const EVIDENCE_INDENT: &str = "      ";

/// The text broken between words to the columns of a terminal. Scripts get whole lines, so that they can search them.
fn wrap_to_width(text: &str, columns: Option<usize>, indent: &str) -> String {
    let Some(columns) = columns else { return text.to_owned() };
    let options = Options::new(columns).subsequent_indent(indent).word_splitter(WordSplitter::NoHyphenation);
    let options = options.break_words(false);
    text.lines().flat_map(|line| wrap(line, &options)).collect::<Vec<_>>().join("\n")
}

/// A line that begins with its name, and goes on below the text after it: `why       Crash n1, …`.
pub(super) fn print_labeled(name: &str, text: &str) {
    if is_json() {
        return;
    }
    let options = Options::new(terminal_width().unwrap_or(DEFAULT_COLUMNS))
        .subsequent_indent("          ")
        .word_splitter(WordSplitter::NoHyphenation);
    for (index, line) in wrap(&truncate_and_escape(&format!("{name:<9} {text}")), options).iter().enumerate() {
        let name = if index == 0 { name } else { "" };
        print(&line.replacen(name, &colorize(&Style::new().bold(), name), 1));
    }
}

/// Colours are for a person at a terminal who does not mind them (<https://no-color.org>).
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
    write_line(&escape::json(document));
}

/// Prints one of netsplit's own GitHub Actions commands. The text inside the command may be untrusted.
pub(super) fn print_workflow_command(command: &str) {
    if !is_json() {
        write_line(&format!("::{}", sanitize(command.trim_start_matches(':'))));
    }
}

fn write_line(line: &str) {
    match writeln!(std::io::stdout().lock(), "{line}") {
        // A reader that went away (`| head`) ends the output, not the command.
        Err(error) if error.kind() != ErrorKind::BrokenPipe => drop(STDOUT_ERROR.set(error.to_string())),
        _ => {}
    }
}

/// Why something was not printed, if the reader was there.
static STDOUT_ERROR: OnceLock<String> = OnceLock::new();

/// The exit code, unless what was printed did not arrive.
pub(super) fn check_stdout(exit_code: u8) -> Result<u8, CliError> {
    match STDOUT_ERROR.get() {
        None => Ok(exit_code),
        Some(error) => Err(CliError::internal(format!("cannot write to standard output: {error}"))),
    }
}

/// A line about what went wrong, for whoever listens.
pub(super) fn warn(line: &str) {
    // Nobody is left to be told that nobody listens.
    let _write_result = writeln!(std::io::stderr().lock(), "netsplit: {}", truncate_and_escape(line));
}

/// Prints a progress line to standard error, so that standard output holds only results.
pub(super) fn progress(line: &str) {
    if !output_mode().quiet && !is_json() {
        let _write_result = writeln!(std::io::stderr().lock(), "{}", truncate_and_escape(line));
    }
}

/// A document for a program.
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
