//! Handles the `open` family, which can also create or truncate a file.

use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::{fs, io};

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use super::statfs::mount_table;
use crate::engine::paths::{TranslatedCall, open_flags, path_arguments};
use crate::engine::vfs::Access;
use crate::engine::{Action, Call, CallResult, Engine, ExitAction};

/// The directories that contain generated files.
const SYSTEM_DIRECTORIES: [&str; 3] = ["/proc", "/sys", "/etc"];

/// The offset of the `resolve` flags in the `open_how` argument of `openat2`.
const RESOLVE_FLAGS_OFFSET: u64 = 16;

/// The flags with which `open` may act on a symbolic link itself.
const NO_FOLLOW_FLAGS: i32 = libc::O_NOFOLLOW | libc::O_EXCL;

impl Engine {
    pub(crate) fn handle_open(&mut self, call: &Call) -> CallResult {
        let path_args = path_arguments(call)?;
        let path_arg = path_args[0].expect("every call that opens a file has a path");
        let path = call.memory().read_c_string(call.args[path_arg.index])?;
        // Most generated files are opened by their plain name, which need not exist on the host.
        if let Some(action) = self.open_generated(call, path_arg.index, &path)? {
            return Ok(action);
        }
        let file = self.resolve_argument(call, path_arg, &path)?;
        if file.logical_path.as_os_str().as_bytes() != path
            && SYSTEM_DIRECTORIES.iter().any(|dir| file.logical_path.starts_with(dir))
        {
            let visible_path = self.visible_path(call.node, &file.logical_path);
            if file.file_type().is_some()
                && let Some(action) = self.open_generated(call, path_arg.index, visible_path.as_os_str().as_bytes())?
            {
                return Ok(action);
            }
        }
        if let Some(captured_path) = self.captured_file_path(call.node, &file) {
            return self.redirect_open(call, path_arg.index, &captured_path, ExitAction::Restore);
        }
        let flags = open_flags(call)?;
        if self.is_link_to_output(call.node, &file) && flags & NO_FOLLOW_FLAGS == 0 {
            return self.reopen_output(call, flags);
        }
        if flags & libc::O_PATH == 0 {
            self.check_device(call, &file)?;
        }
        self.record_host_file_read(&file);
        if path_arg.access == Access::Read
            && file.is_regular_file()
            && let Some(patched_path) = self.patched_library_path(call, &file.path())
        {
            return self.redirect_open(call, path_arg.index, &patched_path, ExitAction::Restore);
        }
        let file = self.prepare_access(call, file, path_arg.access)?;
        if call.number == S::openat2
            && file.needs_rewrite()
            && call.memory().read_u64(call.args[2] + RESOLVE_FLAGS_OFFSET)? != 0
        {
            // The restrictions would apply to the wrong path. Callers fall back to `openat`, as on kernels before 5.6.
            return Err(Errno::ENOSYS.into());
        }
        let real_path = file.path();
        let creates_file = flags & libc::O_CREAT != 0 && file.file_type().is_none();
        let translated_call = self.rewrite_paths(call, path_args, [Some(file), None])?;
        self.open_file(call, &translated_call, &real_path, flags, creates_file)
    }

    /// Opens the generated version of a system file or directory. Returns `None` if the path has no generated version.
    pub(super) fn open_generated(
        &mut self,
        call: &Call,
        path_arg_index: usize,
        path: &[u8],
    ) -> CallResult<Option<Action>> {
        let name = String::from_utf8_lossy(path);
        if let Some(directory) = self.create_proc_listing(call, &name) {
            return self.redirect_open(call, path_arg_index, &directory, ExitAction::Restore).map(Some);
        }
        let Some(content) = mount_table(path).or_else(|| self.simulated_file_contents(call, &name)) else {
            return Ok(None);
        };
        let generated_path = self.node(call).system_dir().join(name.replace('/', "_"));
        let inode = self.write_generated_file(call, &generated_path, content).map_err(|_| Errno::EIO)?;
        self.redirect_open(call, path_arg_index, &generated_path, ExitAction::OpenGenerated { inode }).map(Some)
    }

    /// Makes the kernel open `real_path` instead of the path that the program passed.
    fn redirect_open(
        &mut self,
        call: &Call,
        path_arg_index: usize,
        real_path: &Path,
        on_exit: ExitAction,
    ) -> CallResult {
        let path_address = self.write_path(call, real_path)?;
        Ok(Action::PassToKernelThen(call.with_args(|args| args[path_arg_index] = path_address), on_exit))
    }

    /// Opens the node's captured output again. The output of a container is a pipe, so a new descriptor neither
    /// truncates nor overwrites it.
    fn reopen_output(&mut self, call: &Call, flags: i32) -> CallResult {
        let path_address = self.write_path(call, &self.output(call.node))?;
        let flags = flags & !(libc::O_TRUNC | libc::O_CREAT) | libc::O_APPEND;
        let registers = call.replace_with(S::open, |args| (args[0], args[1]) = (path_address, flags as u64));
        Ok(Action::PassToKernelThen(registers, ExitAction::Restore))
    }

    /// Writes a generated file that programs open instead of the host's file, and returns its inode.
    fn write_generated_file(&mut self, call: &Call, path: &Path, content: String) -> io::Result<u64> {
        if path.as_os_str().as_bytes().ends_with(b"_maps") && path.exists() {
            // Reading the memory map takes many calls, so another process may still have the old file open.
            fs::remove_file(path)?;
        } else if let Some(inode) = self.host_files.update_generated(path, &content)? {
            return Ok(inode);
        }
        let (metadata, wall_time) = (self.host_files.create_generated(path, content)?, self.wall_time(call));
        self.node(call).disk.inodes.record_created(&metadata, wall_time);
        Ok(metadata.ino())
    }

    fn open_file(
        &mut self,
        call: &Call,
        translated_call: &TranslatedCall,
        real_path: &Path,
        flags: i32,
        creates_file: bool,
    ) -> CallResult {
        let registers = translated_call.registers.unwrap_or(call.entry_registers);
        if self.node(call).disk.fifos.any_created
            && let Some(action) = self.open_fifo(call, registers, real_path.to_owned(), flags)
        {
            return Ok(action);
        }
        let creates_file = self.prepare_file_creation(call, creates_file.then_some(real_path));
        if !creates_file && flags & libc::O_TRUNC == 0 && flags & libc::O_TMPFILE != libc::O_TMPFILE {
            return Ok(translated_call.action());
        }
        if !creates_file && flags & libc::O_TRUNC != 0 {
            self.before_resize(call.node, real_path, 0)?;
        }
        Ok(Action::with_callback(registers, |engine, call, result| {
            engine.finish_open(call, result);
            Ok(result)
        }))
    }

    /// Records that an `open` call has created or truncated a file.
    fn finish_open(&mut self, call: &Call, fd: i64) {
        self.finish_dir_op(call, fd);
        if let Ok(metadata) = fs::metadata(call.fd_path(fd as i32)) {
            let wall_time = self.wall_time(call);
            let disk = &mut self.node(call).disk;
            if metadata.nlink() == 0 {
                disk.record_unnamed_file(&metadata, wall_time);
            } else if metadata.is_file() {
                disk.inodes.record_modified(metadata.ino(), wall_time);
            }
        }
    }
}
