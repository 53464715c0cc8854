//! Prints a note for each released spelling whose meaning differs between commands. The meaning itself never changes.

use clap::ArgMatches;

use super::output::warn;

/// The commands in which a bare number after `--seeds` is a count. In the other commands, it is one seed.
const COUNTING_COMMANDS: [&str; 4] = ["compare", "grade", "matrix", "planted-bugs"];

pub(super) fn print_notes(matches: &ArgMatches) {
    let Some((command, matches)) = matches.subcommand() else { return };
    let value_of = |id| matches.try_get_raw(id).ok()??.next()?.to_str();

    if let Some(number) = value_of("seeds").and_then(parse_bare_number) {
        if COUNTING_COMMANDS.contains(&command) {
            warn(&format!("note: `--seeds {number}` means `--seeds 0..{number}` in this command"));
        } else {
            warn(&format!("note: `--seeds {number}` runs only seed {number}; a range is `--seeds 0..{number}`"));
        }
    }
    if let Some(faults) = value_of("nemesis").filter(|faults| faults.contains(',')) {
        warn(&format!("note: these faults share one run; write `{}`", faults.replace(',', "+").escape_debug()));
    }
    print_notes(matches);
}

/// Prints the note for the key `seeds` of a campaign file.
pub(super) fn print_campaign_file_note(text: &str) {
    let table: toml::Table = text.parse().unwrap_or_default();
    if let Some(number) = table.get("seeds").and_then(toml::Value::as_str).and_then(parse_bare_number) {
        warn(&format!("note: `seeds = \"{number}\"` runs only seed {number}; a range is \"0..{number}\""));
    }
}

/// Ignores 0, which cannot be mistaken for a count.
fn parse_bare_number(text: &str) -> Option<u64> {
    text.trim().parse().ok().filter(|number| *number > 0)
}
