//! The `netsplit` command line for this crate's system. For example:
//! `cargo run --features cli --example netsplit -- run --seeds 0..20`.

use std::process::ExitCode;

use netsplit::registry::Registry;
use own_system::{REGISTER, WORKLOAD};

fn main() -> ExitCode {
    netsplit::main(&Registry::new(&[REGISTER]).with_workloads(&[WORKLOAD]))
}
