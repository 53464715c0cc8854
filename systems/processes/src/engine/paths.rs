//! Translates the path arguments of system calls for the node's [private file system](crate::engine::vfs).

use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use nix::errno::Errno;
use nix::libc::{self, AT_FDCWD};
use syscalls::Sysno as S;

use crate::engine::files::working_directory::StartDirectory;
use crate::engine::vfs::{Access, Caller, CopiedFiles, FinalLink, Layer, MountKind, ResolvedPath};
use crate::engine::{Action, Call, CallResult, Engine, ExitAction, Registers, arch};

/// Describes an argument of a system call that is a path.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PathArgument {
    /// The directory descriptor at which a relative path starts.
    pub(crate) dirfd: i32,
    /// The position of the path among the arguments.
    pub(crate) index: usize,
    pub(crate) final_link: FinalLink,
    pub(crate) access: Access,
}

impl PathArgument {
    /// Reads the path. A null pointer stands for an empty path.
    fn read(self, call: &Call) -> Result<Vec<u8>, Errno> {
        match call.args[self.index] {
            0 => Ok(Vec::new()),
            address => call.memory().read_c_string(address),
        }
    }
}

/// A system call whose paths were resolved and prepared for the access.
pub(crate) struct TranslatedCall {
    /// The registers for the kernel, or `None` if the original arguments already name the right files.
    pub(crate) registers: Option<Registers>,
    /// The files, in the order of the arguments. An empty or null path has no file.
    pub(crate) files: [Option<ResolvedPath>; 2],
}

impl TranslatedCall {
    /// Lets the kernel run the call, without stopping again unless the arguments must be restored.
    pub(crate) fn action(&self) -> Action {
        self.registers
            .map_or(Action::PassToKernel, |registers| Action::PassToKernelThen(registers, ExitAction::Restore))
    }
}

impl Engine {
    /// Handles the calls that need nothing but the translation of their path.
    pub(crate) fn handle_path(&mut self, call: &Call) -> CallResult {
        Ok(self.translate_paths(call)?.action())
    }

    /// Handles `access` and its variants. Host files are writable, because a write goes to a private copy.
    pub(crate) fn handle_access(&mut self, call: &Call) -> CallResult {
        let mut translation = self.translate_paths(call)?;
        let mode_index = if call.number == S::access { 1 } else { 2 };
        if let [Some(file), _] = &translation.files
            && call.int_arg(mode_index) & libc::W_OK != 0
            && file.layer() == Layer::Host
            && !matches!(self.node(call).files.mount_kind(&file.logical_path), MountKind::Kernel | MountKind::Shared)
        {
            let registers = translation.registers.unwrap_or(call.entry_registers);
            translation.registers = Some(arch::with_args(&registers, |args| args[mode_index] &= !(libc::W_OK as u64)));
        }
        Ok(translation.action())
    }

    /// Returns the registers with which the kernel acts on the node's version of every file that the call names.
    pub(crate) fn translated_registers(&mut self, call: &Call) -> CallResult<Registers> {
        Ok(self.translate_paths(call)?.registers.unwrap_or(call.entry_registers))
    }

    /// Resolves the paths of a call, and copies the files that the call modifies to the private layer.
    pub(crate) fn translate_paths(&mut self, call: &Call) -> CallResult<TranslatedCall> {
        let arguments = path_arguments(call)?;
        let mut files = [None, None];
        for (argument, file) in arguments.into_iter().flatten().zip(&mut files) {
            let path = argument.read(call)?;
            if !path.is_empty() {
                let resolved_path = self.resolve_argument(call, argument, &path)?;
                *file = Some(self.prepare_access(call, resolved_path, argument.access)?);
            } else if argument.access == Access::Modify && acts_on_descriptor(call, call.args[argument.index]) {
                *file = self.prepare_descriptor(call, argument)?;
            }
        }
        if let [Some(source), Some(target)] = &files {
            // A hard link or a rename would make a shared file subject to this node's power losses.
            let shared_kind = |file: &ResolvedPath| {
                let kind = self.nodes[call.node.0].files.mount_kind(&file.logical_path);
                matches!(kind, MountKind::Shared | MountKind::Volume).then_some(kind)
            };
            if shared_kind(source) != shared_kind(target) {
                return Err(Errno::EXDEV.into());
            }
        }
        self.rewrite_paths(call, arguments, files)
    }

    /// Prepares the file behind `dirfd` for a call that modifies it. Returns a file if the kernel must be given its
    /// path.
    fn prepare_descriptor(&mut self, call: &Call, argument: PathArgument) -> CallResult<Option<ResolvedPath>> {
        if argument.dirfd != AT_FDCWD {
            return self.reopen_as_private_copy(call, argument.dirfd).map(|()| None);
        }
        let directory = self.resolve(call, AT_FDCWD, b".", FinalLink::Follow)?;
        self.prepare_access(call, directory, Access::Modify).map(Some)
    }

    /// Writes the real paths to memory that the program can read, and points the arguments at them.
    pub(crate) fn rewrite_paths(
        &mut self,
        call: &Call,
        arguments: [Option<PathArgument>; 2],
        files: [Option<ResolvedPath>; 2],
    ) -> CallResult<TranslatedCall> {
        let (mut paths, mut offsets) = (Vec::new(), Vec::new());
        for (argument, file) in arguments.into_iter().flatten().zip(&files) {
            if let Some(file) = file.as_ref().filter(|file| file.needs_rewrite()) {
                offsets.push((argument.index, paths.len() as u64));
                paths.extend(file.path().as_os_str().as_bytes().iter().chain(&[0]));
            }
        }
        if offsets.is_empty() {
            return Ok(TranslatedCall { registers: None, files });
        }
        let scratch_address = self.node(call).clock.try_write_scratch(&paths)?;
        let registers = call
            .with_args(|args| offsets.into_iter().for_each(|(index, offset)| args[index] = scratch_address + offset));
        Ok(TranslatedCall { registers: Some(registers), files })
    }

    /// Resolves the path that a program passed as this argument.
    pub(crate) fn resolve_argument(
        &mut self,
        call: &Call,
        argument: PathArgument,
        path: &[u8],
    ) -> Result<ResolvedPath, Errno> {
        let file = self.resolve(call, argument.dirfd, path, argument.final_link)?;
        self.record_volume_use(call, &file, argument.access);
        if self.hide_output(call.node, &file) {
            return self.resolve(call, argument.dirfd, path, argument.final_link);
        }
        Ok(file)
    }

    /// Resolves a path for the calling thread, without modifying anything.
    pub(crate) fn resolve(
        &self,
        call: &Call,
        dirfd: i32,
        path: &[u8],
        final_link: FinalLink,
    ) -> Result<ResolvedPath, Errno> {
        if path.is_empty() {
            return Err(Errno::ENOENT);
        }
        let node = &self.nodes[call.node.0];
        if let Some(program) = node.resolve_program_link(path) {
            return Ok(program);
        }
        let start_dir = if path[0] == b'/' {
            PathBuf::from("/")
        } else {
            let directory = StartDirectory::find(call, dirfd)?;
            if let Some(proc_path) = directory.path_to_removed_directory(path) {
                return Ok(self.resolve(call, dirfd, proc_path.as_bytes(), final_link)?.with_forced_rewrite());
            }
            directory.real_path
        };
        let to_host_tid = |virtual_tid| self.tasks.host_tid(call.node, virtual_tid).ok();
        let caller = Caller {
            pid: self.tasks[call.process].pid,
            tid: call.tid,
            main_pid: node.main.and_then(|id| self.tasks.processes.get(&id)).map(|process| process.pid),
            to_host_tid: &to_host_tid,
        };
        match self.proc_path_for_listing(call.node, &start_dir) {
            Some(directory) => {
                let path = [directory.as_os_str().as_bytes(), b"/", path].concat();
                Ok(node.files.resolve(caller, &start_dir, &path, final_link)?.with_forced_rewrite())
            }
            None => node.files.resolve(caller, &start_dir, path, final_link),
        }
    }

    /// Returns the real path of the call's first path argument, for looking at the file after the call has run.
    pub(crate) fn real_path_of(&self, call: &Call) -> Result<PathBuf, Errno> {
        let [Some(argument), _] = path_arguments(call)? else { return Ok(call.fd_path(call.fd())) };
        let path = argument.read(call)?;
        match (path.is_empty(), argument.dirfd) {
            (true, AT_FDCWD) => Ok(self.resolve(call, AT_FDCWD, b".", FinalLink::Follow)?.path()),
            (true, fd) => Ok(call.fd_path(fd)),
            (false, dirfd) => Ok(self.resolve(call, dirfd, &path, argument.final_link)?.path()),
        }
    }

    /// Returns the real path of the file that a `stat` call has found by its name or by its descriptor.
    pub(crate) fn inspected_path(&self, call: &Call) -> Option<PathBuf> {
        let path = self.real_path_of(call).ok()?;
        if path.starts_with("/proc") { fs::read_link(path).ok() } else { Some(path) }
    }

    /// Prepares a file for an access, and records any private copies that this creates in the disk model.
    pub(crate) fn prepare_access(
        &mut self,
        call: &Call,
        file: ResolvedPath,
        access: Access,
    ) -> CallResult<ResolvedPath> {
        let budget_bytes = self.limits.written_bytes.saturating_sub(self.node(call).written_bytes);
        let mut copies = CopiedFiles::new(budget_bytes);
        let is_replaced_by_copy = file.is_on_host()
            && match access {
                Access::Write | Access::Modify | Access::Watch => file.is_regular_file(),
                Access::Move | Access::Unlink | Access::RemoveDirectory | Access::Replace => true,
                Access::Read | Access::Create => false,
            };
        let node = self.node(call);
        let mut prepare = |file| node.files.prepare_for_access(file, access, &mut copies);
        let prepare_result =
            if access == Access::Read { prepare(file) } else { node.disk.watchers.hide_events(|| prepare(file)) };
        for (original, copy) in &copies.files {
            node.disk.record_private_copy(original, copy);
        }
        let exceeds_budget = matches!(prepare_result, Err(Errno::EDQUOT));
        self.count_written_by_call(call, if exceeds_budget { u64::MAX } else { budget_bytes - copies.budget_bytes })?;
        let file = prepare_result?;
        if is_replaced_by_copy && file.layer() == Layer::Private {
            self.move_users_to_copy(call, &file.logical_path, &file.path())?;
        }
        Ok(file)
    }
}

/// Returns whether an empty path, or a null pointer at this address, makes the call act on its directory descriptor.
fn acts_on_descriptor(call: &Call, address: u64) -> bool {
    let allows_empty = |flags_index: usize| call.int_arg(flags_index) & libc::AT_EMPTY_PATH != 0;
    match call.number {
        S::utimensat | S::futimesat if address == 0 => call.int_arg(0) != AT_FDCWD,
        S::utimensat => allows_empty(3),
        S::fchownat | S::linkat => allows_empty(4),
        _ => false,
    }
}

/// Returns the flags of a call that opens a file.
pub(crate) fn open_flags(call: &Call) -> Result<i32, Errno> {
    Ok(match call.number {
        S::open => call.int_arg(1),
        S::openat => call.int_arg(2),
        S::creat => libc::O_CREAT | libc::O_WRONLY | libc::O_TRUNC,
        _ => call.memory().read_u32(call.args[2])? as i32,
    })
}

fn open_access(flags: i32) -> (FinalLink, Access) {
    let has_flag = |flag: i32| flags & flag == flag;
    let final_link = if has_flag(libc::O_NOFOLLOW) { FinalLink::NoFollow } else { FinalLink::Follow };
    if has_flag(libc::O_PATH) {
        (final_link, Access::Read)
    } else if has_flag(libc::O_TMPFILE) {
        (final_link, Access::Modify)
    } else if has_flag(libc::O_CREAT | libc::O_EXCL) {
        (FinalLink::Never, Access::Create)
    } else if flags & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) != 0 {
        (final_link, Access::Write)
    } else {
        (final_link, Access::Read)
    }
}

/// Describes the path arguments of a call. The target of a new symbolic link is plain text, so it is not among them.
pub(crate) fn path_arguments(call: &Call) -> Result<[Option<PathArgument>; 2], Errno> {
    use Access::{Create, Modify, Move, Read, RemoveDirectory, Replace, Unlink, Watch, Write};
    use FinalLink::{Follow, Never, NoFollow};

    let cwd_relative = |index, (final_link, access)| Some(PathArgument { dirfd: AT_FDCWD, index, final_link, access });
    let dirfd_relative = |index: usize, (final_link, access)| {
        Some(PathArgument { dirfd: call.int_arg(index - 1), index, final_link, access })
    };
    let has_flag = |index: usize, flag: i32| call.int_arg(index) & flag != 0;
    let final_link_from_flags = |index| if has_flag(index, libc::AT_SYMLINK_NOFOLLOW) { NoFollow } else { Follow };
    let first_path = match call.number {
        S::rename => return Ok([cwd_relative(0, (Never, Move)), cwd_relative(1, (Never, Replace))]),
        S::renameat | S::renameat2 => {
            let target_access = match call.number {
                S::renameat2 if has_flag(4, libc::RENAME_EXCHANGE as i32) => Move,
                S::renameat2 if has_flag(4, libc::RENAME_NOREPLACE as i32) => Create,
                _ => Replace,
            };
            return Ok([dirfd_relative(1, (Never, Move)), dirfd_relative(3, (Never, target_access))]);
        }
        S::link => return Ok([cwd_relative(0, (NoFollow, Modify)), cwd_relative(1, (Never, Create))]),
        S::linkat => {
            let final_link = if has_flag(4, libc::AT_SYMLINK_FOLLOW) { Follow } else { NoFollow };
            return Ok([dirfd_relative(1, (final_link, Modify)), dirfd_relative(3, (Never, Create))]);
        }
        S::open | S::creat => cwd_relative(0, open_access(open_flags(call)?)),
        S::openat | S::openat2 => dirfd_relative(1, open_access(open_flags(call)?)),
        S::stat | S::statfs | S::access | S::chdir | S::getxattr | S::listxattr => cwd_relative(0, (Follow, Read)),
        S::lstat | S::readlink | S::lgetxattr | S::llistxattr => cwd_relative(0, (NoFollow, Read)),
        S::faccessat => dirfd_relative(1, (Follow, Read)),
        S::readlinkat => dirfd_relative(1, (NoFollow, Read)),
        S::newfstatat | S::faccessat2 => dirfd_relative(1, (final_link_from_flags(3), Read)),
        S::statx => dirfd_relative(1, (final_link_from_flags(2), Read)),
        S::inotify_add_watch => {
            cwd_relative(1, (if has_flag(2, libc::IN_DONT_FOLLOW as i32) { NoFollow } else { Follow }, Watch))
        }
        S::truncate => cwd_relative(0, (Follow, Write)),
        S::chmod | S::chown | S::utime | S::utimes | S::setxattr | S::removexattr => cwd_relative(0, (Follow, Modify)),
        S::lchown | S::lsetxattr | S::lremovexattr => cwd_relative(0, (NoFollow, Modify)),
        S::fchmodat | S::futimesat => dirfd_relative(1, (Follow, Modify)),
        S::utimensat => dirfd_relative(1, (final_link_from_flags(3), Modify)),
        S::fchownat => dirfd_relative(1, (final_link_from_flags(4), Modify)),
        S::mkdir | S::mknod => cwd_relative(0, (Never, Create)),
        S::mkdirat | S::mknodat => dirfd_relative(1, (Never, Create)),
        S::symlink => cwd_relative(1, (Never, Create)),
        S::symlinkat => dirfd_relative(2, (Never, Create)),
        S::unlink => cwd_relative(0, (Never, Unlink)),
        S::rmdir => cwd_relative(0, (Never, RemoveDirectory)),
        S::unlinkat => {
            dirfd_relative(1, (Never, if has_flag(2, libc::AT_REMOVEDIR) { RemoveDirectory } else { Unlink }))
        }
        S::fstat | S::fstatfs | S::ftruncate | S::fchmod | S::fchown => None,
        syscall => unreachable!("{syscall} is routed to a path handler but its arguments are not described"),
    };
    Ok([first_path, None])
}
