//! Starts and ends the packet capture and the system call logs of a replay.

use std::fs::File;
use std::io;
use std::path::PathBuf;

use super::{DebugError, Inspector, NODES_DIR, capture};
use crate::diagnosis::debug_options::{CAPTURE_FILE, strace_file_name};
use crate::secrets::Secrets;
use crate::simulate::processes::Programs;

impl Inspector<'_> {
    /// Creates the files of the traces, before any host or program has started.
    pub(crate) fn start_traces(&mut self, programs: Option<&Programs>) {
        let options = self.options;
        if options.traces.captures_packets
            && let Some(file) = self.create_trace_file(CAPTURE_FILE)
        {
            capture::start(file, &self.case.cluster().hosts());
            if let Some(programs) = programs {
                programs.start_capture();
            }
        }
        for node in &options.traces.strace_nodes {
            if let Some(file) = self.create_trace_file(&strace_file_name(node))
                && !programs.is_some_and(|programs| programs.start_syscall_log(node, file))
            {
                let message = format!("cannot log the system calls of {node}, which is not a real program");
                self.keep_error::<()>(Err(DebugError::Usage(message)));
            }
        }
    }

    /// Completes the files of the traces.
    pub(super) fn finish_traces(&mut self, programs: Option<&Programs>) {
        let options = self.options;
        self.keep_write_error(CAPTURE_FILE, capture::finish());
        for node in &options.traces.strace_nodes {
            let result = programs.map_or(Ok(()), |programs| programs.finish_syscall_log(node));
            self.keep_write_error(&strace_file_name(node), result);
        }
    }

    /// Masks the secrets in the completed system call logs and in the saved files of the nodes.
    pub(crate) fn mask_files(&mut self, secrets: &Secrets) {
        let options = self.options;
        let strace_names = options.traces.strace_nodes.iter().map(|node| strace_file_name(node));
        for name in strace_names.chain([NODES_DIR.to_owned()]) {
            if let Some(path) = self.trace_path(&name).filter(|_| !secrets.is_empty()) {
                self.keep_write_error(&name, secrets.mask_files(&path));
            }
        }
    }

    fn create_trace_file(&mut self, name: &str) -> Option<File> {
        self.keep_write_error(name, File::create(self.trace_path(name)?))
    }

    fn keep_write_error<T>(&mut self, name: &str, result: io::Result<T>) -> Option<T> {
        let path = self.trace_path(name)?;
        self.keep_error(result.map_err(|error| DebugError::Write { path, error }))
    }

    fn trace_path(&self, name: &str) -> Option<PathBuf> {
        Some(self.options.out_dir.as_ref()?.join(name))
    }
}
