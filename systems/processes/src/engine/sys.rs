//! The system calls that no safe wrapper has: every `unsafe` of this crate, each with its reason.
#![expect(
    unsafe_code,
    reason = "tracing needs what happens between fork and exec, and stops by real-time signals, which nix can't tell"
)]

use std::cell::Cell;
use std::ffi::CString;
use std::fs::File;
use std::io::{self, IoSliceMut};
use std::os::fd::{AsRawFd, BorrowedFd, FromRawFd, OwnedFd, RawFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::ptr::{NonNull, null_mut};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, SealFlag, fcntl};
use nix::libc;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::socket::{ControlMessageOwned, MsgFlags, recvmsg};
use nix::unistd::Pid;
use seccompiler::BpfProgram;

use crate::engine::scripts::Launch;
use crate::engine::siginfo::Siginfo;
use crate::program::Program;

/// The descriptors by which a traced process reaches its node's folder, its clock, and the engine, to which it sends copies.
pub(crate) const NODE_DIR_FD: RawFd = 1021;
pub(crate) const PAGE_FD: RawFd = 1022;
pub(crate) const CHANNEL_FD: RawFd = 1023;

/// No program needs more, and one limit on all machines is one answer to `getrlimit`.
const MAX_OPEN_FILES: u64 = 4096;

/// The status of an exit that nobody answers yet. The kernel looks at its lower half only.
pub(crate) const UNTRACED_EXIT: u64 = 1 << 32;

/// What a program finds when it starts, besides its arguments and files.
pub(crate) struct SpawnConfig {
    pub(crate) dir: OwnedFd,
    pub(crate) clock_page_fd: RawFd,
    pub(crate) channel_fd: RawFd,
    pub(crate) filter: BpfProgram,
    /// No file may grow larger.
    pub(crate) file_size_bytes: u64,
    /// The Landlock ruleset that restricts its writes, if the kernel supports one.
    pub(crate) landlock: Option<OwnedFd>,
    pub(crate) image: Image,
}

/// A program with its arguments and variables, as `execve` wants them.
pub(crate) struct Image {
    path: CString,
    /// What the addresses below point to.
    _strings: Vec<CString>,
    argv: Vec<usize>,
    envp: Vec<usize>,
}

impl Image {
    /// An `Err` if one of them has a zero in it.
    pub(crate) fn new(program: &Program, launch: Option<Launch>) -> io::Result<Image> {
        let program_path = program.path.as_os_str().as_bytes().to_vec();
        let Launch { path, interpreter_arguments: mut first_arguments } =
            launch.unwrap_or_else(|| Launch { path: program_path.clone(), interpreter_arguments: Vec::new() });
        if first_arguments.is_empty() {
            first_arguments.push(program_path);
        }
        let path = CString::new(path)?;
        let env_strings =
            program.environment.iter().map(|(name, value)| [name.as_bytes(), b"=", value.as_bytes()].concat());
        let env_strings = env_strings.map(CString::new).collect::<Result<Vec<_>, _>>()?;
        let arguments = program.arguments.iter().map(|argument| CString::new(argument.as_bytes()));
        let mut strings = first_arguments.into_iter().map(CString::new).collect::<Result<Vec<_>, _>>()?;
        strings.extend(arguments.collect::<Result<Vec<_>, _>>()?);
        let to_pointer_array =
            |strings: &[CString]| strings.iter().map(|text| text.as_ptr() as usize).chain([0]).collect();
        let (arguments, envp) = (to_pointer_array(&strings), to_pointer_array(&env_strings));
        strings.extend(env_strings);
        Ok(Image { path, _strings: strings, argv: arguments, envp })
    }

    /// Where the path is in this process, and in the new one until the program has been loaded.
    pub(crate) fn path_address(&self) -> u64 {
        self.path.as_ptr() as u64
    }
}

/// Makes `command` start a traced process that dies with this thread. It stops when the program has been loaded, or ends with the
/// error as its status.
pub(crate) fn configure_tracing(command: &mut Command, config: SpawnConfig) {
    let pre_exec_hook = move || {
        let check = |result: libc::c_int| if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) };
        let set_limit = |resource, max: u64| {
            let max = getrlimit(resource)?.1.min(max);
            setrlimit(resource, max, max)
        };
        set_limit(Resource::RLIMIT_FSIZE, config.file_size_bytes)?;
        set_limit(Resource::RLIMIT_CORE, 0)?;
        // SAFETY: these calls take numbers only.
        unsafe {
            check(libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL))?;
            // Ctrl-C is not for the programs. In a session of their own they would wait longer for a busy processor: the kernel shares it
            // out by sessions, and each system call passes it on twice.
            check(libc::setpgid(0, 0))?;
            libc::umask(0o022);
            if let Some(ruleset) = &config.landlock {
                check(libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))?;
                // Landlock is only a backstop, so the program still starts if a container forbids the call.
                libc::syscall(libc::SYS_landlock_restrict_self, ruleset.as_raw_fd(), 0);
            }
            // What our own caller left open is not for programs. Kernels before 5.11 can't hide it.
            for (first, last) in [(3, NODE_DIR_FD - 1), (CHANNEL_FD + 1, RawFd::MAX)] {
                libc::syscall(libc::SYS_close_range, first, last, libc::CLOSE_RANGE_CLOEXEC);
            }
            // Containers forbid it. Then addresses differ from run to run, and few programs show them.
            libc::personality(libc::ADDR_NO_RANDOMIZE as libc::c_ulong);
            check(libc::prctl(libc::PR_SET_TSC, libc::PR_TSC_SIGSEGV))?;
            check(libc::ptrace(libc::PTRACE_TRACEME, 0, 0, 0) as libc::c_int)?;
        }
        // This comes late because it may overwrite the pipe on which the standard library reports errors.
        install_reserved_fds([
            (config.dir.as_raw_fd(), NODE_DIR_FD),
            (config.clock_page_fd, PAGE_FD),
            (config.channel_fd, CHANNEL_FD),
        ])?;
        set_limit(Resource::RLIMIT_NOFILE, MAX_OPEN_FILES)?;
        seccompiler::apply_filter(&config.filter).map_err(|_| io::Error::last_os_error())?;
        let Image { path, argv: arguments, envp: variables, .. } = &config.image;
        // From here on most calls fail until the engine follows them, those by which the standard library reports
        // errors too. SAFETY: the lists end with zero, and what they point to lives in `config`.
        unsafe {
            libc::execve(path.as_ptr(), arguments.as_ptr().cast(), variables.as_ptr().cast());
            libc::syscall(libc::SYS_exit_group, UNTRACED_EXIT | Errno::last_raw() as u64);
        }
        Err(io::Error::last_os_error())
    };
    // SAFETY: `pre_exec_hook` makes system calls only: it neither allocates nor locks between fork and exec.
    unsafe { command.pre_exec(pre_exec_hook) };
}

/// Duplicates each `(source, target)` pair. A source may itself have one of the reserved target numbers.
fn install_reserved_fds<const N: usize>(mut pairs: [(RawFd, RawFd); N]) -> Result<(), Errno> {
    let targets = pairs.map(|(_, target)| target);
    for (source, _) in &mut pairs {
        // A duplicate may get another reserved number. It stays open, so the next duplicate cannot get that number.
        while targets.contains(source) {
            // SAFETY: the call takes numbers only.
            *source = Errno::result(unsafe { libc::fcntl(*source, libc::F_DUPFD_CLOEXEC, 3) })?;
        }
    }
    for (source, target) in pairs {
        // SAFETY: the call takes numbers only, and the process is about to be replaced, so nothing uses the old target.
        Errno::result(unsafe { libc::dup2(source, target) })?;
    }
    Ok(())
}

/// Raises this process's soft limit on descriptors to the hard limit. The engine holds descriptors for every connection of every node.
pub(crate) fn raise_descriptor_limit() {
    if let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE)
        && soft < hard
    {
        // Small clusters still run with the old limit, and large ones report EMFILE.
        let _ = setrlimit(Resource::RLIMIT_NOFILE, hard, hard);
    }
}

/// Why a traced thread stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// It ended, or its process did: as [`Exit`] of the leader says.
    Exited(Exit),
    /// It is about to get this signal.
    Signal(i32),
    /// It is at the end of a system call.
    SyscallExit,
    /// `PTRACE_EVENT_…`.
    Event(i32),
}

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exit {
    Code(i32),
    Signal(i32),
}

/// Waits until a thread that this thread traces stops, any or that one.
pub(crate) fn wait(target: Option<Pid>) -> Result<(Pid, Stop), Errno> {
    let mut status = 0;
    let target = target.map_or(-1, Pid::as_raw);
    // SAFETY: the call writes `status`, which lives here. nix's own `waitpid` fails on real-time signals and loses the stop.
    let pid = unsafe { libc::waitpid(target, &raw mut status, libc::__WALL | libc::__WNOTHREAD) };
    let pid = Pid::from_raw(Errno::result(pid)?);
    let stop = if libc::WIFEXITED(status) {
        Stop::Exited(Exit::Code(libc::WEXITSTATUS(status)))
    } else if libc::WIFSIGNALED(status) {
        Stop::Exited(Exit::Signal(libc::WTERMSIG(status)))
    } else if status >> 16 != 0 {
        Stop::Event(status >> 16)
    } else if libc::WSTOPSIG(status) == libc::SIGTRAP | 0x80 {
        Stop::SyscallExit
    } else {
        Stop::Signal(libc::WSTOPSIG(status))
    };
    Ok((pid, stop))
}

/// How far a stopped thread runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ResumeMode {
    /// The next stop that the filter or a signal makes.
    Continue,
    /// The end of the system call that it is in, at the latest.
    UntilSyscallExit,
    /// One instruction.
    Step,
}

/// Lets a stopped thread run on, with this signal if it isn't 0.
pub(crate) fn resume(tid: Pid, until: ResumeMode, signal: i32) -> Result<(), Errno> {
    let request = match until {
        ResumeMode::Continue => libc::PTRACE_CONT,
        ResumeMode::UntilSyscallExit => libc::PTRACE_SYSCALL,
        ResumeMode::Step => libc::PTRACE_SINGLESTEP,
    };
    // SAFETY: these requests touch no memory of ours. nix's own take no real-time signals.
    Errno::result(unsafe { libc::ptrace(request, tid.as_raw(), 0, libc::c_long::from(signal)) }).map(drop)
}

/// Makes a thread stop before it comes to one of these places, four at most, and nowhere else.
pub(crate) fn set_breakpoints(tid: Pid, addresses: &[u64]) {
    let debugreg_offset = std::mem::offset_of!(libc::user, u_debugreg);
    let set_debug_register = |register: usize, value: u64| {
        // SAFETY: these requests touch no memory of ours.
        unsafe { libc::ptrace(libc::PTRACE_POKEUSER, tid.as_raw(), debugreg_offset + register * 8, value) };
    };
    set_debug_register(7, 0);
    for (register, &address) in addresses.iter().enumerate() {
        set_debug_register(register, address);
    }
    set_debug_register(7, (0..addresses.len()).map(|register| 1 << (2 * register)).sum());
}

/// Receives one message from a Unix socket without blocking, and returns the descriptor that it passes by `SCM_RIGHTS`.
///
/// Returns `None` unless the message passes exactly one descriptor.
pub(crate) fn receive_descriptor(socket: BorrowedFd) -> Result<Option<OwnedFd>, Errno> {
    let mut byte = [0];
    let mut buffers = [IoSliceMut::new(&mut byte)];
    let mut control = nix::cmsg_space!(RawFd);
    let flags = MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_CMSG_CLOEXEC;
    let message = recvmsg::<()>(socket.as_raw_fd(), &mut buffers, Some(&mut control), flags)?;
    let Some(ControlMessageOwned::ScmRights(raw_fds)) = message.cmsgs()?.next() else { return Ok(None) };
    // SAFETY: `recvmsg` has just opened each of these descriptors in this process. nix does not close them, and each
    // number is converted only once.
    let mut descriptors: Vec<OwnedFd> = raw_fds.into_iter().map(|raw_fd| unsafe { take_ownership(raw_fd) }).collect();
    Ok(descriptors.pop().filter(|_| descriptors.is_empty()))
}

/// Takes ownership of a descriptor that was received by `SCM_RIGHTS`.
///
/// # Safety
///
/// `received` must be an open descriptor that nothing else owns. No other code may use or close it afterward.
unsafe fn take_ownership(received: RawFd) -> OwnedFd {
    // SAFETY: the caller guarantees that the descriptor is open and has no other owner.
    unsafe { OwnedFd::from_raw_fd(received) }
}

/// Sends a signal, real-time ones included, to the process of this thread.
pub(crate) fn kill(tid: Pid, signal: i32) {
    // SAFETY: the call takes numbers only. It fails when the process is gone, and then nobody misses the signal.
    unsafe { libc::kill(tid.as_raw(), signal) };
}

/// Sends a signal to one thread of a process.
pub(crate) fn signal_thread(process: Pid, tid: Pid, signal: i32) {
    // SAFETY: as above.
    unsafe { libc::syscall(libc::SYS_tgkill, process.as_raw(), tid.as_raw(), signal) };
}

/// Makes a thread stop wherever it is.
pub(crate) fn stop_thread(tid: Pid) {
    // SAFETY: as above.
    unsafe { libc::syscall(libc::SYS_tkill, tid.as_raw(), libc::SIGSTOP) };
}

/// Sends a signal with what it tells, to a process or to one thread of it.
pub(crate) fn queue_signal(process: Pid, tid: Option<Pid>, info: &Siginfo) {
    let (pid, signal, info) = (process.as_raw(), info.signal(), info.0.as_ptr());
    // SAFETY: the kernel reads 128 bytes, which live here.
    unsafe {
        match tid {
            None => libc::syscall(libc::SYS_rt_sigqueueinfo, pid, signal, info),
            Some(tid) => libc::syscall(libc::SYS_rt_tgsigqueueinfo, pid, tid.as_raw(), signal, info),
        }
    };
}

/// What comes with the signal that a thread is about to get.
pub(crate) fn siginfo(tid: Pid) -> Result<Siginfo, Errno> {
    let mut info = Siginfo([0; 128]);
    // SAFETY: the kernel writes 128 bytes, which live here.
    let result = unsafe { libc::ptrace(libc::PTRACE_GETSIGINFO, tid.as_raw(), 0, info.0.as_mut_ptr()) };
    Errno::result(result).map(|_| info)
}

/// Changes what comes with it.
pub(crate) fn set_siginfo(tid: Pid, info: &Siginfo) -> Result<(), Errno> {
    // SAFETY: the kernel reads 128 bytes, which live here.
    Errno::result(unsafe { libc::ptrace(libc::PTRACE_SETSIGINFO, tid.as_raw(), 0, info.0.as_ptr()) }).map(drop)
}

/// Where a thread has its list of robust mutexes.
pub(crate) fn robust_list(tid: Pid) -> Option<u64> {
    let (mut head, mut length) = (0_u64, 0_usize);
    // SAFETY: the kernel writes two numbers, which live here.
    let result = unsafe { libc::syscall(libc::SYS_get_robust_list, tid.as_raw(), &raw mut head, &raw mut length) };
    (result == 0).then_some(head)
}

/// The processor time that all threads of a process have used; none if it is gone.
pub(crate) fn cpu_time_nanos(process: Pid) -> u64 {
    // The number of such a clock: see `clock_getcpuclockid(3)`.
    let clock = !process.as_raw() << 3 | 2;
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the kernel writes a time, which lives here.
    unsafe { libc::clock_gettime(clock, &raw mut time) };
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}

/// How many processes have a segment of shared memory; none if it is gone.
pub(crate) fn shm_attach_count(shmid: i32) -> Option<u64> {
    // SAFETY: all of it may be zero.
    let mut status: libc::shmid_ds = unsafe { std::mem::zeroed() };
    // SAFETY: the kernel writes this structure, which lives here.
    let result = unsafe { libc::shmctl(shmid, libc::IPC_STAT, &raw mut status) };
    (result == 0).then_some(status.shm_nattch)
}

/// Removes a segment of shared memory (`shmget`), which else outlives those who used it.
pub(crate) fn remove_segment(shmid: i32) {
    // SAFETY: this command reads no buffer. It fails when the segment is gone already.
    unsafe { libc::shmctl(shmid, libc::IPC_RMID, null_mut()) };
}

/// A page of a file in memory, as words that programs read and write too.
#[derive(Debug)]
pub(crate) struct SharedPage(NonNull<[AtomicU64; 512]>);

impl SharedPage {
    /// Maps the page at `offset` in a memfd.
    ///
    /// Fails unless the file contains the whole page and is sealed with `F_SEAL_SHRINK`. Without the seal, any process
    /// that shares the file could truncate it, and the next access would kill this process with `SIGBUS`.
    pub(crate) fn new(file: &File, offset: u64) -> io::Result<SharedPage> {
        let seals = SealFlag::from_bits_retain(fcntl(file, FcntlArg::F_GET_SEALS)?);
        if !seals.contains(SealFlag::F_SEAL_SHRINK) || file.metadata()?.len().saturating_sub(offset) < 4096 {
            return Err(Errno::EINVAL.into());
        }
        let prot = libc::PROT_READ | libc::PROT_WRITE;
        // SAFETY: the kernel chooses an unused address, and the seal keeps the page inside the file.
        let page = unsafe { libc::mmap(null_mut(), 4096, prot, libc::MAP_SHARED, file.as_raw_fd(), offset as i64) };
        if page == libc::MAP_FAILED {
            return Err(io::Error::last_os_error());
        }
        Ok(SharedPage(NonNull::new(page.cast()).expect("the kernel maps nothing at zero")))
    }

    fn word(&self, index: usize) -> &AtomicU64 {
        // SAFETY: the page is mapped until this is dropped, and any bytes are words.
        let words = unsafe { self.0.as_ref() };
        &words[index]
    }

    pub(crate) fn get(&self, index: usize) -> u64 {
        self.word(index).load(Ordering::Relaxed)
    }

    pub(crate) fn set(&self, index: usize, value: u64) {
        self.word(index).store(value, Ordering::Relaxed);
    }
}

impl Drop for SharedPage {
    fn drop(&mut self) {
        // SAFETY: this mapped it, and no reference outlives this.
        unsafe { libc::munmap(self.0.as_ptr().cast(), 4096) };
    }
}

/// Keeps this thread from reading the time stamp counter, until it is allowed again or does so all the same.
pub(super) fn disable_tsc() {
    PREVIOUS_SIGSEGV_ACTION.get_or_init(|| {
        let mut previous = std::mem::MaybeUninit::uninit();
        // SAFETY: all-zero is an action with an empty mask, the handler keeps to what signal handlers may do, and the
        // kernel fills
        // `previous` where the call succeeds: these arguments are right.
        unsafe {
            let mut action: libc::sigaction = std::mem::zeroed();
            action.sa_sigaction = handle_sigsegv as *const () as usize;
            action.sa_flags = libc::SA_SIGINFO | libc::SA_ONSTACK;
            assert_eq!(libc::sigaction(libc::SIGSEGV, &raw const action, previous.as_mut_ptr()), 0);
            previous.assume_init()
        }
    });
    set_tsc_enabled(false);
}

thread_local! {
    /// Without a destructor, so that a signal handler may set it.
    pub(super) static IS_TSC_ENABLED: Cell<bool> = const { Cell::new(true) };
}

pub(super) fn set_tsc_enabled(enabled: bool) {
    let mode = if enabled { libc::PR_TSC_ENABLE } else { libc::PR_TSC_SIGSEGV };
    // SAFETY: the call takes numbers only. Where it fails, all is as it was, and slower.
    unsafe { libc::prctl(libc::PR_SET_TSC, mode) };
    IS_TSC_ENABLED.set(enabled);
}

/// A thread that is started meanwhile has the setting of its parent, and does not know.
pub(super) fn kernel_allows_tsc() -> bool {
    let mut mode: libc::c_int = 0;
    // SAFETY: the kernel writes one number, which lives here.
    unsafe { libc::prctl(libc::PR_GET_TSC, &raw mut mode) };
    mode != libc::PR_TSC_SIGSEGV
}

/// What happened at a fault before the counter was first forbidden.
static PREVIOUS_SIGSEGV_ACTION: OnceLock<libc::sigaction> = OnceLock::new();

/// A clock was read where the counter is forbidden: by an allocator, a panic or a logger of whoever embeds the engine. From here on the
/// thread may read it. Any other fault comes again, and goes where it went before.
extern "C" fn handle_sigsegv(signal: libc::c_int, info: *mut libc::siginfo_t, context: *mut libc::c_void) {
    if !kernel_allows_tsc() {
        return set_tsc_enabled(true);
    }
    let Some(previous) = PREVIOUS_SIGSEGV_ACTION.get() else { return };
    if previous.sa_sigaction == libc::SIG_DFL || previous.sa_sigaction == libc::SIG_IGN {
        // SAFETY: this was the action before, and takes the fault when it comes again.
        unsafe { libc::sigaction(signal, previous, null_mut()) };
        return;
    }
    // SAFETY: it was registered for this, and one that takes the number alone ignores the rest.
    unsafe {
        let handler: extern "C" fn(libc::c_int, *mut libc::siginfo_t, *mut libc::c_void) =
            std::mem::transmute(previous.sa_sigaction);
        handler(signal, info, context);
    }
}
