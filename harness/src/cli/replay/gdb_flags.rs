//! The flags of `netsplit replay` that start gdb, and `--until crash`.

use netsplit_core::plan::case::Case;
use netsplit_core::simulate;
use netsplit_programs::config_types::find_installed_program;
use netsplit_programs::diagnosis::debug_options::{DebugOptions, GdbOptions};
use netsplit_programs::diagnosis::records::crashes::GDB_INSTALL_HINT;

use super::debug_flags::find_program_node;
use crate::cli::output::print_progress;
use crate::cli::{CliError, Result};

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
    pub(super) fn to_options(&self, case: &Case) -> Result<Option<GdbOptions>> {
        let Some(node) = &self.gdb else { return Ok(None) };
        let node = find_program_node(case, "--gdb", node)?;
        if find_installed_program("gdb").is_none() {
            return Err(CliError::usage(format!("--gdb: gdb was not found on the PATH; {GDB_INSTALL_HINT}")));
        }
        Ok(Some(GdbOptions { node, pid: self.pid, arguments: self.gdb_arguments.clone(), crash_index: None }))
    }
}

/// Runs `case` to its end, and sets `options` to stop just before the first crash. With gdb, only the crashes of the
/// selected node or process count, and gdb starts at the faulting instruction.
pub(super) fn stop_at_first_crash(case: &Case, options: &mut DebugOptions) -> Result<()> {
    print_progress("Replaying the whole run to find the crash.");
    let recording = simulate::run(case)?;
    let crashes = recording.crashes();
    let Some(index) = crashes.iter().position(|crash| options.gdb.as_ref().is_none_or(|gdb| gdb.selects(crash))) else {
        return Err(CliError::usage(match crashes.first() {
            Some(crash) => format!(
                "--until crash: the selected process does not crash; the first crash is `--gdb {} --pid {}`",
                crash.node, crash.pid
            ),
            None => "--until crash: no program is killed by a signal such as SIGSEGV; try `--until violation`".into(),
        }));
    };
    // The run stops at the first step boundary at or after this time.
    options.stop_at = Some(crashes[index].time.saturating_sub(case.tick()));
    if let Some(gdb) = &mut options.gdb {
        gdb.crash_index = Some(index);
    }
    Ok(())
}
