//! Collects the crashes of a run. Every run saves enough data for backtraces, and a run with an output directory saves
//! complete core dumps there.

use std::sync::{Arc, OnceLock};

use netsplit_core::recording::log_capture::SharedLog;
use netsplit_processes::{CoreContents, CoreFile, Engine};
use netsplit_runtime::annotations::crashes::TemporaryDir;

use super::Inspector;
use crate::diagnosis::debug_options::CORES_DIR;
use crate::diagnosis::records::crashes::{self, CoreDump, ProgramCrash};
use crate::simulate::processes::{ProgramError, Programs};

/// The number of frames in the error of a program that crashes during startup.
const MAX_FRAMES_IN_ERROR: usize = 8;

/// The location of a run's core dumps.
#[derive(Default)]
pub(crate) struct CrashCollector {
    temporary_dir: Option<Arc<TemporaryDir>>,
}

impl CrashCollector {
    /// Enables core dumps before any program starts.
    pub(crate) fn new(programs: Option<&Programs>, inspector: &Inspector<'_>) -> CrashCollector {
        let Some(programs) = programs else { return CrashCollector::default() };
        if let Some(out_dir) = &inspector.options.out_dir {
            let dir = out_dir.join(CORES_DIR);
            programs.with_tracing_engine(|engine| engine.enable_core_dumps(&dir, CoreContents::Full));
            return CrashCollector::default();
        }
        let Some(dir) = programs.temporary_core_dir() else { return CrashCollector::default() };
        programs.with_tracing_engine(|engine| engine.enable_core_dumps(&dir, CoreContents::Backtrace));
        CrashCollector { temporary_dir: Some(Arc::new(TemporaryDir(dir))) }
    }

    /// Returns the crashes of the run. Temporary core dumps exist until their crashes are dropped.
    pub(crate) fn finish(self, programs: Option<&Programs>) -> Vec<ProgramCrash> {
        let Some(programs) = programs else { return Vec::new() };
        let to_core_dump = |CoreFile { path, gdb_arguments, is_truncated, .. }| {
            let (temporary_dir, backtrace) = (self.temporary_dir.clone(), OnceLock::new());
            Arc::new(CoreDump { path, gdb_arguments, is_truncated, temporary_dir, backtrace })
        };
        let engine_crashes = programs.with_tracing_engine(Engine::take_crashes).unwrap_or_default();
        let crashes = engine_crashes.into_iter().map(|crash| ProgramCrash {
            node: programs.engine_node_name(crash.node),
            time: crash.time,
            pid: crash.pid,
            program: crash.program,
            signal: crash.signal,
            fault_address: crash.fault_address,
            core: crash.core.map(|core| core.map(to_core_dump).map_err(|error| error.to_string())),
        });
        crashes.collect()
    }
}

/// Adds the crashes of a run that did not finish to its log. A node that did not start also gets its first crash in the
/// error.
pub(crate) fn explain_error(mut error: ProgramError, crashes: &[ProgramCrash], log_buffer: &SharedLog) -> ProgramError {
    log_buffer.append(&crashes::format_log_section(crashes));
    if let ProgramError::NotReady { node, log, .. } = &mut error
        && let Some(crash) = crashes.iter().find(|crash| crash.node == *node)
    {
        let mut lines = crashes::describe(crash, MAX_FRAMES_IN_ERROR);
        if let Some(Ok(core)) = &crash.core
            && core.temporary_dir.is_none()
        {
            lines.push(format!("Open the core dump with: {}", crashes::gdb_command(core)));
        }
        *log = format!("{log}\n{}", lines.join("\n"));
    }
    error
}
