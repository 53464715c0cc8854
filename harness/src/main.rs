//! The entry point of the `netsplit` binary.

use std::process::ExitCode;

use netsplit::registry::Registry;

fn main() -> ExitCode {
    netsplit::main(&Registry::builtin())
}
