//! Records the host files that programs read. A replay can differ if one of these files has changed.

use std::path::PathBuf;

use crate::engine::Engine;
use crate::engine::vfs::{Layer, ResolvedPath};

/// Paths that are not recorded because they differ from run to run. The linker's cache only locates libraries, and the
/// libraries themselves are recorded.
const IGNORED_PATHS: [&str; 4] = ["/proc", "/sys", "/dev", "/etc/ld.so.cache"];

impl Engine {
    /// Records a file that a program opens.
    pub(super) fn record_host_file_read(&mut self, file: &ResolvedPath) {
        let path = &file.logical_path;
        if file.layer() == Layer::Host
            && file.is_regular_file()
            && !IGNORED_PATHS.iter().any(|ignored| path.starts_with(ignored))
        {
            self.host_files.record_read(path);
        }
    }

    /// Returns the host files that programs have opened: executables, libraries, and any other file outside the cluster
    /// directory.
    pub fn files_read(&self) -> Vec<PathBuf> {
        let is_host_file = |path: &&PathBuf| !path.starts_with(&self.dir) && path.is_file();
        self.host_files.paths_read.iter().filter(is_host_file).cloned().collect()
    }
}
