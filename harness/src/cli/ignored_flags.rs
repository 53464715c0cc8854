//! Warns about flags that a command accepts but cannot apply.
//!
//! A flag is named by its long form, such as `--nodes`, and a positional argument by its value name, such as `SYSTEM`.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard};

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};
use netsplit_core::registry::Registry;
use netsplit_core::system_name::split_model;

use super::output;

/// The end of the warning about `--nodes` for a name such as `quorum:nodes=3`.
pub(super) const NODES_IN_NAME: &str = "to a system whose name sets the number of nodes";

/// The flags that every command has.
const OUTPUT_FLAGS: [&str; 3] = ["--format", "--quiet", "--verbose"];

/// The commands whose whole output is one document.
const DOCUMENT_COMMANDS: [&str; 4] = ["completions", "explain", "man", "schema"];

/// The commands that can print more about a failure with `--verbose`.
const VERBOSE_COMMANDS: [&str; 8] = ["campaign", "check", "grade", "maelstrom", "merge", "replay", "run", "shrink"];

/// The flags on the command line that have had no warning yet. Like the output mode, this is set once per process.
static GIVEN_FLAGS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

fn given_flags() -> MutexGuard<'static, BTreeSet<String>> {
    GIVEN_FLAGS.lock().expect("the mutex is not poisoned")
}

/// Records the flags that the user gave. A default value does not count.
pub(super) fn record(command: &Command, matches: &ArgMatches) {
    let is_given = |arg: &&Arg| matches.value_source(arg.get_id().as_str()) == Some(ValueSource::CommandLine);
    given_flags().extend(command.get_arguments().filter(is_given).map(flag_name));

    if let Some((name, matches)) = matches.subcommand() {
        record(command.find_subcommand(name).expect("clap has matched this subcommand"), matches);
    }
}

fn flag_name(arg: &Arg) -> String {
    match (arg.get_long(), arg.get_value_names()) {
        (Some(long), _) => format!("--{long}"),
        (None, Some([value_name, ..])) => value_name.to_string(),
        (None, _) => arg.get_id().to_string(),
    }
}

/// Returns whether the user gave `flag`, and it has had no warning.
pub(super) fn is_given(flag: &str) -> bool {
    given_flags().contains(flag)
}

/// Prints one warning for each of `flags` that the user gave. `context` completes the sentence "FLAG does not apply".
pub(super) fn warn(flags: &[&str], context: &str) {
    for flag in flags {
        if given_flags().remove(*flag) {
            output::warn(&format!("warning: `{flag}` does not apply {context}"));
        }
    }
}

/// Like [`warn`], for every flag except `used_flags` and the output flags.
pub(super) fn warn_except(used_flags: &[&str], context: &str) {
    let flags = given_flags().clone();
    for flag in flags.iter().map(String::as_str) {
        if !used_flags.contains(&flag) && !OUTPUT_FLAGS.contains(&flag) {
            warn(&[flag], context);
        }
    }
}

/// Warns about `--nodes` if each of the names in `systems` sets another number than `nodes`.
pub(super) fn warn_about_nodes<'a>(
    registry: &Registry,
    systems: impl IntoIterator<Item = &'a str>,
    nodes: Option<usize>,
) {
    let named_count = |name| registry.variant(split_model(name).0, None).ok()?.node_count();
    if systems.into_iter().map(named_count).all(|count| count.is_some() && count != nodes) {
        warn(&["--nodes"], NODES_IN_NAME);
    }
}

/// Warns about `--quiet` and `--verbose` where they cannot change the output of the command `name`.
pub(super) fn warn_about_verbosity(name: &str) {
    if output::is_json() {
        warn(&["--quiet", "--verbose"], "to JSON output");
    }
    if DOCUMENT_COMMANDS.contains(&name) {
        warn(&["--quiet"], &format!("to `{name}`, which prints one document"));
    }
    if !VERBOSE_COMMANDS.contains(&name) {
        warn(&["--verbose"], &format!("to `{name}`, which has no further details to print"));
    }
}

/// Warns about `--format json` if the command has printed no JSON.
pub(super) fn warn_about_missing_json() {
    if output::is_json() && !output::has_printed_json() {
        warn(&["--format"], "to this command line, which has no JSON output");
    }
}
