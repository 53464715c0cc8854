//! The flags of `netsplit replay` that start gdb.

use super::debug_flags::find_program_node;
use crate::cli::CliError;
use crate::cluster::find_installed_program;
use crate::plan::case::Case;
use netsplit_core::recording::crashes::GDB_INSTALL_HINT;
use netsplit_core::simulate::debug::GdbOptions;

/// The flags that select a process for gdb.
#[derive(clap::Args)]
#[group(skip)]
pub(super) struct GdbFlags {
    /// When the replay stops, debug this node's process with gdb. `continue` and `next` advance the simulation
    #[arg(long, value_name = "NODE", requires = "until", conflicts_with = "exec")]
    gdb: Option<String>,
    /// The process to debug if the node has several. Without this flag, netsplit lists the processes
    #[arg(long, requires = "gdb")]
    pid: Option<i32>,
    /// Additional arguments for gdb, such as `-batch -ex bt`
    #[arg(last = true, value_name = "GDB_ARGS", requires = "gdb")]
    gdb_arguments: Vec<String>,
}

impl GdbFlags {
    /// Checks the flags against `case`, and converts them to options. Returns `None` without `--gdb`.
    pub(super) fn to_options(&self, case: &Case) -> Result<Option<GdbOptions>, CliError> {
        let Some(node) = &self.gdb else { return Ok(None) };
        let node = find_program_node(case, "--gdb", node)?;
        if find_installed_program("gdb").is_none() {
            return Err(CliError::usage(format!("--gdb: gdb was not found on the PATH; {GDB_INSTALL_HINT}")));
        }
        Ok(Some(GdbOptions { node, pid: self.pid, arguments: self.gdb_arguments.clone(), crash_index: None }))
    }
}
