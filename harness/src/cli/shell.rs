//! `netsplit completions`, `netsplit man` and `netsplit schema`. The completions and the man page are generated from
//! the clap definition.

use std::io::{self, Write};

use clap::CommandFactory;
use clap_complete::Shell;

use super::{Arguments as Program, CliError, Result};

/// Arguments of `completions`.
#[derive(clap::Args)]
#[command(after_help = "Example:\n  netsplit completions bash > ~/.local/share/bash-completion/completions/netsplit")]
pub(super) struct Arguments {
    /// The shell to generate the script for
    shell: Shell,
}

/// Prints the completion script for a shell.
pub(super) fn completions(arguments: &Arguments) -> Result<u8> {
    let mut script = Vec::new();
    clap_complete::generate(arguments.shell, &mut Program::command(), "netsplit", &mut script);
    write_stdout(&script)
}

/// Prints the manual page.
pub(super) fn man() -> Result<u8> {
    let mut page = Vec::new();
    clap_mangen::Man::new(Program::command()).render(&mut page).map_err(CliError::internal)?;
    write_stdout(&page)
}

/// Prints the JSON Schema of config files.
pub(super) fn schema() -> Result<u8> {
    let schema = include_str!("../../schema/netsplit.schema.json");
    if super::output::is_json() {
        // A JSON string cannot contain a line break, so only the layout changes.
        super::output::print_json(&schema.lines().map(str::trim).collect::<String>());
        return Ok(0);
    }
    write_stdout(schema.as_bytes())
}

/// Writes to standard output and returns exit code 0. A broken pipe is not an error.
fn write_stdout(bytes: &[u8]) -> Result<u8> {
    match io::stdout().lock().write_all(bytes) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => Err(CliError::internal(error)),
        _ => Ok(0),
    }
}
