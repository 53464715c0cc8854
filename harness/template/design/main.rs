//! The `netsplit` command line with this crate's design. Start with `cargo run -- compare`.

use std::process::ExitCode;

fn main() -> ExitCode {
    netsplit::main(&own_system::registry())
}
