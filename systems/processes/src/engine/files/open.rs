//! `open`: a file may be made or emptied by it.

use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::files::space::mounts;
use crate::engine::paths::{Translated, open_flags, path_arguments};
use crate::engine::tasks::After;
use crate::engine::vfs::Access;

/// The directories that contain generated files.
const SYSTEM_DIRECTORIES: [&str; 3] = ["/proc", "/sys", "/etc"];

/// The offset of the `resolve` flags in the `open_how` argument of `openat2`.
const RESOLVE_FLAGS: u64 = 16;

impl Engine {
    pub(super) fn handle_open(&mut self, call: &Call) -> Result<Action, Fault> {
        let arguments = path_arguments(call)?;
        let argument = arguments[0].expect("every call that opens a file has a path");
        let path = call.memory().text(call.args[argument.index])?;
        // Most generated files are opened by their plain name, which need not exist on the host.
        if let Some(action) = self.open_generated(call, argument.index, &path)? {
            return Ok(action);
        }
        let file = self.resolve_argument(call, argument, &path)?;
        if file.logical.as_os_str().as_bytes() != path
            && SYSTEM_DIRECTORIES.iter().any(|it| file.logical.starts_with(it))
        {
            let visible = self.visible_path(call.node, &file.logical);
            if file.file_type().is_some()
                && let Some(action) = self.open_generated(call, argument.index, visible.as_os_str().as_bytes())?
            {
                return Ok(action);
            }
        }
        let flags = open_flags(call)?;
        if flags & libc::O_PATH == 0 {
            self.check_device(call, &file)?;
        }
        self.record_source(&file);
        if argument.access == Access::Read
            && file.is_regular_file()
            && let Some(copy) = self.without_own_numbers(call, &file.path())
        {
            return self.open_instead(call, argument.index, &copy, After::Restore);
        }
        let file = self.prepare_access(call, file, argument.access)?;
        if call.number == S::openat2 && file.needs_rewrite() && call.memory().word(call.args[2] + RESOLVE_FLAGS)? != 0 {
            // The restrictions would apply to the wrong path. Callers fall back to `openat`, as on kernels before 5.6.
            return Err(Errno::ENOSYS.into());
        }
        let real = file.path();
        let creates = flags & libc::O_CREAT != 0 && file.file_type().is_none();
        let translated = self.rewrite_paths(call, arguments, [Some(file), None])?;
        self.open_file(call, &translated, &real, flags, creates)
    }

    /// Opens the generated version of a system file or directory. Returns `None` if the path has no generated version.
    fn open_generated(&mut self, call: &Call, argument: usize, path: &[u8]) -> Result<Option<Action>, Fault> {
        let name = String::from_utf8_lossy(path);
        if let Some(directory) = self.listed_instead(call, &name) {
            return self.open_instead(call, argument, &directory, After::Restore).map(Some);
        }
        let Some(content) = mounts(path).or_else(|| self.instead_of(call, &name)) else { return Ok(None) };
        let file = self.node(call).system_folder().join(name.replace('/', "_"));
        let inode = self.make_up(call, &file, content).map_err(|_| Errno::EIO)?;
        self.open_instead(call, argument, &file, After::MadeUp { inode }).map(Some)
    }

    fn open_instead(&mut self, call: &Call, argument: usize, real: &Path, after: After) -> Result<Action, Fault> {
        let note = self.node(call).clock.try_note(&[real.as_os_str().as_bytes(), &[0]].concat())?;
        Ok(Action::Then(call.with(|args| args[argument] = note), after))
    }

    /// Writes a file that programs find in the place of the machine's, and says its inode.
    fn make_up(&mut self, call: &Call, path: &Path, content: String) -> io::Result<u64> {
        if let Some(inode) = self.host_files.update_generated(path, &content)? {
            return Ok(inode);
        }
        let (found, wall) = (self.host_files.create_generated(path, content)?, self.wall(call));
        self.node(call).disk.inodes.born(found.dev(), found.ino(), wall);
        Ok(found.ino())
    }

    fn open_file(
        &mut self,
        call: &Call,
        translated: &Translated,
        real: &Path,
        flags: i32,
        creates: bool,
    ) -> Result<Action, Fault> {
        let registers = translated.registers.unwrap_or(call.entry);
        if self.node(call).disk.fifos.are_there
            && let Some(action) = self.open_fifo(call, registers, real.to_owned(), flags)
        {
            return Ok(action);
        }
        let creates = self.will_create(call, creates.then_some(real));
        if !creates && flags & libc::O_TRUNC == 0 && flags & libc::O_TMPFILE != libc::O_TMPFILE {
            return Ok(translated.action());
        }
        if !creates && flags & libc::O_TRUNC != 0 {
            let now = self.time.now();
            self.node(call).disk.resizes(real, 0, now)?;
        }
        let opened = After::Follow(|engine, call, result| {
            engine.opened(call, result);
            Ok(result)
        });
        Ok(Action::Then(registers, opened))
    }

    /// The file that was opened is a new one, or empty.
    fn opened(&mut self, call: &Call, number: i64) {
        self.named(call, number);
        if let Ok(found) = fs::metadata(format!("/proc/{}/fd/{number}", call.tid)) {
            let wall = self.wall(call);
            let disk = &mut self.node(call).disk;
            if found.nlink() == 0 {
                disk.made_nameless(&found, wall);
            } else if found.is_file() {
                disk.inodes.changed(found.ino(), wall);
            }
        }
    }
}
