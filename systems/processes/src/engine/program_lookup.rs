//! Finds the working directory and the executable of a program that is about to start, in the node's file system.

use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::unistd::{AccessFlags, access};

use crate::engine::vfs::{Caller, FinalLink, ResolvedPath};
use crate::engine::{Engine, Node};
use crate::{NodeId, Program};

impl Engine {
    /// Returns the path at which a node finds `program`, or `None` if the program is not on its `PATH`.
    pub fn find_program(&mut self, node: NodeId, program: &Program) -> Option<PathBuf> {
        let node = &mut self.nodes[node.0];
        node.files.mount_directories_of(program).ok()?;
        node.find_executable(program, &node.find_working_directory(program).ok()?).ok()
    }
}

impl Node {
    /// Resolves a path for a process that does not exist yet. `start_dir` is the real path of its working directory.
    pub(crate) fn resolve_before_start(&self, start_dir: &Path, path: &[u8]) -> Result<ResolvedPath, Errno> {
        self.files.resolve(Caller::ENGINE, start_dir, path, FinalLink::Follow)
    }

    /// Returns the real path of the directory in which a program starts.
    pub(crate) fn find_working_directory(&self, program: &Program) -> io::Result<PathBuf> {
        let Some(path) = &program.working_directory else { return Ok(self.dir.clone()) };
        let directory = self.resolve_before_start(&self.dir, path.as_os_str().as_bytes())?;
        if directory.is_directory() {
            return Ok(directory.path());
        }
        let message = format!("the working directory {} does not exist", path.display());
        Err(io::Error::new(io::ErrorKind::NotFound, message))
    }

    /// Returns the path to execute. A name without a slash is searched on the program's `PATH`, as in `execvp(3)`.
    pub(crate) fn find_executable(&self, program: &Program, working_directory: &Path) -> io::Result<PathBuf> {
        if program.path.as_os_str().as_bytes().contains(&b'/') {
            return Ok(program.path.clone());
        }
        let search_path = program.variable("PATH").unwrap_or_default();
        let is_executable = |path: &PathBuf| {
            self.resolve_before_start(working_directory, path.as_os_str().as_bytes())
                .is_ok_and(|file| file.is_regular_file() && access(&file.path(), AccessFlags::X_OK).is_ok())
        };
        std::env::split_paths(search_path)
            .map(|directory| directory.join(&program.path))
            .find(is_executable)
            .ok_or_else(|| {
                io::Error::new(io::ErrorKind::NotFound, format!("not found on the PATH ({})", search_path.display()))
            })
    }
}
