//! Handles a bare number in place of a range of seeds, which a reader could take for one seed or for a count.

use clap::ArgMatches;

use super::output::warn;
use super::{CliError, Result};

/// Fails if the value of `--seeds` is a bare number, in any command.
///
/// This is not a value parser, so that `--help` works on such a command line.
pub(super) fn refuse_in_flag(matches: &ArgMatches) -> Result<()> {
    if let Some((_, subcommand_matches)) = matches.subcommand() {
        return refuse_in_flag(subcommand_matches);
    }
    let Some(number) = seeds_value(matches).and_then(parse_bare_number) else { return Ok(()) };

    // The range `0..0` is empty.
    let end = number.max(1);
    Err(CliError::usage(format!(
        "`--seeds` needs a range; write `--seed {number}` for one seed, or `--seeds 0..{end}` for a range"
    )))
}

/// Prints a note if the key `seeds` of a campaign file is a bare number, which selects one seed.
pub(super) fn note_in_campaign_file(text: &str) {
    let table: toml::Table = text.parse().unwrap_or_default();
    let number = table.get("seeds").and_then(toml::Value::as_str).and_then(parse_bare_number);

    // 0 cannot be mistaken for a count.
    if let Some(number @ 1..) = number {
        warn(&format!("note: `seeds = \"{number}\"` runs only seed {number}; a range is \"0..{number}\""));
    }
}

fn seeds_value(matches: &ArgMatches) -> Option<&str> {
    matches.try_get_raw("seeds").ok()??.next()?.to_str()
}

fn parse_bare_number(text: &str) -> Option<u64> {
    text.trim().parse().ok()
}
