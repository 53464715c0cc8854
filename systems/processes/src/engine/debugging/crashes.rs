//! Detects crashes at the moment when a fatal signal is about to be delivered, while the process is still intact.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::{fs, io};

use nix::libc;
use nix::sys::ptrace;

use super::core_file::{self, CoreSource};
use super::image::{self, LinkMap, word_at};
use crate::NodeId;
use crate::debugging::{CoreContents, CoreFile, Crash};
use crate::engine::siginfo::Siginfo;
use crate::engine::{Engine, Thread, ThreadId};

/// The signals that report an error in the program itself.
const CRASH_SIGNALS: [i32; 7] =
    [libc::SIGILL, libc::SIGTRAP, libc::SIGABRT, libc::SIGBUS, libc::SIGFPE, libc::SIGSEGV, libc::SIGSYS];

/// The maximum number of crashes that are recorded in a run.
const MAX_CRASHES: usize = 1000;

/// The maximum number of core dumps in a run.
const MAX_CORES: usize = 5;

/// The maximum total size of the executable and libraries that are copied for one core dump.
const MAX_COPIED_BYTES: u64 = 512 << 20;

/// The crashes of a run.
#[derive(Debug, Default)]
pub(super) struct CrashLog {
    unreported: Vec<Crash>,
    count: usize,
    /// The directory and the contents of core dumps, if they are enabled.
    core_settings: Option<(PathBuf, CoreContents)>,
    /// The node, program and instruction of each core dump. A crash loop gets only one core dump.
    dumped_locations: BTreeSet<(NodeId, String, u64)>,
    last_handled_signal: Option<HandledSignal>,
}

/// A signal that was passed to a handler. Crash handlers often print a report on a separate stack and then raise the
/// signal again, which hides the original address and stack.
#[derive(Clone, Copy, Debug)]
struct HandledSignal {
    thread: ThreadId,
    info: Siginfo,
    stack_pointer: u64,
}

impl Engine {
    /// Writes core dumps of later crashes to `dir`, which is created at the first crash.
    pub fn enable_core_dumps(&mut self, dir: &Path, contents: CoreContents) {
        self.debugging.crashes.core_settings = Some((std::path::absolute(dir).unwrap_or(dir.to_owned()), contents));
    }

    /// Returns the crashes since the last call, in order.
    pub fn take_crashes(&mut self) -> Vec<Crash> {
        std::mem::take(&mut self.debugging.crashes.unreported)
    }

    /// Inspects a signal that a thread is about to receive. `is_fatal` is true if the signal terminates the process.
    pub(crate) fn observe_signal(&mut self, id: ThreadId, info: &Siginfo, is_fatal: bool) {
        if !CRASH_SIGNALS.contains(&info.signal()) {
            return;
        }
        let Thread { tid, process, .. } = self.tasks[id];
        let Ok(registers) = ptrace::getregs(tid) else { return };
        if !is_fatal {
            let handled_signal = HandledSignal { thread: id, info: *info, stack_pointer: registers.rsp };
            self.debugging.crashes.last_handled_signal = Some(handled_signal);
            return;
        }
        let crash_index = self.debugging.crashes.count;
        self.debugging.crashes.count += 1;
        self.without_watchdog(process, |engine| {
            if crash_index < MAX_CRASHES {
                engine.record_crash(id, info, registers.rip);
            }
            engine.report_crash_to_gdb(id, info.signal(), crash_index);
        });
    }

    fn record_crash(&mut self, id: ThreadId, info: &Siginfo, instruction_pointer: u64) {
        let process = &self.tasks[self.tasks[id].process];
        let (node, pid, program) = (process.node, process.virtual_pid, process.program_name.clone());
        let log = &mut self.debugging.crashes;
        let handled = log.last_handled_signal.filter(|handled| handled.thread == id);
        let original_info = handled.map(|handled| handled.info).filter(|handled| handled.signal() == info.signal());
        let info = original_info.filter(|_| !is_from_kernel(info)).unwrap_or(*info);
        let core_settings = log.core_settings.clone().filter(|_| {
            log.dumped_locations.len() < MAX_CORES
                && log.dumped_locations.insert((node, program.clone(), instruction_pointer))
        });
        let core = core_settings.map(|(dir, contents)| {
            let name = format!("{}-{pid}", self.nodes[node.0].machine.name);
            self.dump_core(id, &info, handled.map(|handled| handled.stack_pointer), (&dir, &name), contents)
        });
        self.debugging.crashes.unreported.push(Crash {
            node,
            time: self.time.now(),
            pid,
            program,
            signal: info.signal(),
            fault_address: fault_address(&info),
            core,
        });
    }

    /// Writes `NAME.core` to `dir`. The executable and the libraries that gdb would not find later go to `NAME.files`.
    fn dump_core(
        &self,
        id: ThreadId,
        info: &Siginfo,
        interrupted_stack_pointer: Option<u64>,
        (dir, name): (&Path, &str),
        contents: CoreContents,
    ) -> io::Result<CoreFile> {
        let thread = &self.tasks[id];
        let node = &self.nodes[thread.node.0];
        let other_threads = self.live_threads(thread.process).filter(|other| other.tid != thread.tid);
        let mut threads = Vec::new();
        for thread in [thread].into_iter().chain(other_threads.take_while(|_| contents == CoreContents::Full)) {
            threads.push((thread.virtual_tid, self.visible_registers(thread)?));
        }
        let link_map = LinkMap::read(node, thread.tid);
        let source = CoreSource {
            tid: thread.tid,
            process: &self.tasks[thread.process],
            info,
            threads,
            interrupted_stack_pointer,
            link_map: &link_map,
        };
        fs::create_dir_all(dir)?;
        let path = dir.join(format!("{name}.core"));
        let is_truncated = core_file::write(&source, contents, &path)?;

        let mut files =
            SavedFiles { dir: dir.join(format!("{name}.files")), cluster_dir: &self.dir, bytes_left: MAX_COPIED_BYTES };
        let mut gdb_arguments: Vec<OsString> = Vec::new();
        let mut has_saved_library = false;
        for library in &link_map.libraries {
            if let Some(host_path) = &library.host_path {
                has_saved_library |= files.save(host_path, &library.name)?.is_some();
            }
        }
        if has_saved_library {
            let mut command = OsString::from("set solib-search-path ");
            command.push(&files.dir);
            gdb_arguments.extend(["-iex".into(), command]);
        }
        let mut executable = image::executable_path(thread.tid);
        if files.is_temporary(&executable) {
            gdb_arguments.extend(image::source_arguments(node, None));
            executable = files.save(&executable, Path::new(&source.process.program_name))?.unwrap_or(executable);
        }
        gdb_arguments.extend([executable.into(), path.clone().into()]);
        Ok(CoreFile { path, gdb_arguments, is_truncated })
    }
}

/// A directory with the files that belong to a core dump.
struct SavedFiles<'a> {
    dir: PathBuf,
    cluster_dir: &'a Path,
    bytes_left: u64,
}

impl SavedFiles<'_> {
    /// Returns whether a file disappears with the process or with the cluster.
    fn is_temporary(&self, path: &Path) -> bool {
        path.starts_with(self.cluster_dir) || path.starts_with("/proc")
    }

    /// Adds `source` under the file name of `name`, and returns the new path. A temporary file is copied, and any other
    /// file is linked. Returns `None` if the size limit is reached or the name is taken.
    fn save(&mut self, source: &Path, name: &Path) -> io::Result<Option<PathBuf>> {
        let target = self.dir.join(name.file_name().unwrap_or("program".as_ref()));
        if target.exists() {
            return Ok(None);
        }
        fs::create_dir_all(&self.dir)?;
        if !self.is_temporary(source) {
            return symlink(source, &target).map(|()| Some(target));
        }
        let Some(bytes_left) = self.bytes_left.checked_sub(source.metadata()?.len()) else { return Ok(None) };
        self.bytes_left = bytes_left;
        // `fs::copy` would also copy a set-user-ID bit.
        io::copy(&mut fs::File::open(source)?, &mut fs::File::create(&target)?)?;
        Ok(Some(target))
    }
}

fn is_from_kernel(info: &Siginfo) -> bool {
    info.code() > 0
}

/// Returns `si_addr`. The kernel reports no address for a general protection fault.
fn fault_address(info: &Siginfo) -> Option<u64> {
    (is_from_kernel(info) && info.code() != libc::SI_KERNEL).then(|| word_at(&info.0, 2))
}
