//! Wraps the system calls that have no suitable safe wrapper. This module contains all of the crate's `unsafe` code,
//! each block with its justification.
#![expect(
    unsafe_code,
    reason = "tracing runs code between fork and exec and handles real-time signal stops, which nix cannot report"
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
use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, sigaction};
use nix::sys::socket::{ControlMessageOwned, MsgFlags, recvmsg};
use nix::unistd::Pid;
use seccompiler::BpfProgram;

use crate::Program;
use crate::engine::portable::limits::reset_soft_limits;
use crate::engine::scripts::ExecPlan;
use crate::engine::siginfo::Siginfo;

/// The reserved descriptor through which a traced process accesses its node's directory.
pub(crate) const NODE_DIR_FD: RawFd = 1021;
/// The reserved descriptor for the shared pages that hold the node's clock.
pub(crate) const CLOCK_PAGE_FD: RawFd = 1022;
/// The reserved descriptor for the socket over which a traced process sends copies of its descriptors to the engine.
pub(crate) const CHANNEL_FD: RawFd = 1023;

/// The `RLIMIT_NOFILE` of traced programs. It is enough for every program, and a fixed limit makes `getrlimit` return
/// the same value on every host.
pub(crate) const MAX_OPEN_FILES: u64 = 4096;

/// A flag in the exit status that lets `exit_group` bypass the seccomp filter before the engine handles seccomp stops.
/// The kernel ignores the upper 32 bits of the status.
pub(crate) const UNTRACED_EXIT_FLAG: u64 = 1 << 32;

/// The descriptors, restrictions and program image with which a traced process starts.
pub(crate) struct SpawnConfig {
    pub(crate) node_dir: OwnedFd,
    pub(crate) clock_page_fd: RawFd,
    pub(crate) channel_fd: RawFd,
    pub(crate) seccomp_filter: BpfProgram,
    /// The maximum size of any file that the program writes (`RLIMIT_FSIZE`).
    pub(crate) max_file_size_bytes: u64,
    /// The Landlock ruleset that restricts the program's writes, if the kernel supports Landlock.
    pub(crate) landlock_ruleset: Option<OwnedFd>,
    pub(crate) image: ExecImage,
}

/// A program's path, arguments and environment, in the format that `execve` takes.
pub(crate) struct ExecImage {
    path: CString,
    /// Owns the strings that the two pointer arrays below point to.
    _strings: Vec<CString>,
    argv: Vec<usize>,
    envp: Vec<usize>,
}

impl ExecImage {
    /// Builds the arguments for `execve`. Fails if the path, an argument or an environment variable contains a null
    /// byte.
    pub(crate) fn new(program: &Program, exec_plan: Option<ExecPlan>) -> io::Result<ExecImage> {
        let program_path = program.path.as_os_str().as_bytes().to_vec();
        let ExecPlan { path, interpreter_arguments: mut leading_arguments } =
            exec_plan.unwrap_or_else(|| ExecPlan { path: program_path.clone(), interpreter_arguments: Vec::new() });
        if leading_arguments.is_empty() {
            leading_arguments.push(program_path);
        }
        let path = CString::new(path)?;
        let env_strings =
            program.environment.iter().map(|(name, value)| [name.as_bytes(), b"=", value.as_bytes()].concat());
        let env_strings = env_strings.map(CString::new).collect::<Result<Vec<_>, _>>()?;
        let arguments = program.arguments.iter().map(|argument| CString::new(argument.as_bytes()));
        let mut strings = leading_arguments.into_iter().map(CString::new).collect::<Result<Vec<_>, _>>()?;
        strings.extend(arguments.collect::<Result<Vec<_>, _>>()?);
        let to_pointer_array =
            |strings: &[CString]| strings.iter().map(|text| text.as_ptr() as usize).chain([0]).collect();
        let (argv, envp) = (to_pointer_array(&strings), to_pointer_array(&env_strings));
        strings.extend(env_strings);
        Ok(ExecImage { path, _strings: strings, argv, envp })
    }

    /// Returns the address of the path. The address is also valid in the forked child until `execve` loads the program.
    pub(crate) fn path_address(&self) -> u64 {
        self.path.as_ptr() as u64
    }
}

/// Configures `command` to spawn a traced process that is killed when this thread exits. The process stops once the
/// program is loaded. If loading fails, the process exits with the `errno` value as its status.
pub(crate) fn configure_tracing(command: &mut Command, config: SpawnConfig) {
    let pre_exec_hook = move || {
        let check_errno = |result: libc::c_int| if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) };
        let set_limit = |resource, max: u64| {
            let max = getrlimit(resource)?.1.min(max);
            setrlimit(resource, max, max)
        };
        reset_soft_limits()?;
        // For example, `nohup` and background jobs of a shell ignore signals.
        for signal in 1..=libc::SIGSYS {
            // SAFETY: the default action runs no code in this process. The call fails for `SIGKILL` and `SIGSTOP`.
            unsafe { libc::signal(signal, libc::SIG_DFL) };
        }
        set_limit(Resource::RLIMIT_FSIZE, config.max_file_size_bytes)?;
        set_limit(Resource::RLIMIT_CORE, 0)?;
        // SAFETY: these calls take no pointers.
        unsafe {
            check_errno(libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL))?;
            // A new process group keeps Ctrl-C from reaching the programs. A new session would be slower on a busy
            // host, because the kernel divides CPU time between sessions and each system call switches between tracer
            // and tracee twice.
            check_errno(libc::setpgid(0, 0))?;
            libc::umask(0o022);
            if let Some(ruleset) = &config.landlock_ruleset {
                check_errno(libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))?;
                // Landlock is only a backstop, so the program still starts if a container forbids the call.
                libc::syscall(libc::SYS_landlock_restrict_self, ruleset.as_raw_fd(), 0);
            }
            // Programs must not inherit descriptors that the engine's caller left open. This call has no effect before
            // Linux 5.11.
            for (first_fd, last_fd) in [(3, NODE_DIR_FD - 1), (CHANNEL_FD + 1, RawFd::MAX)] {
                libc::syscall(libc::SYS_close_range, first_fd, last_fd, libc::CLOSE_RANGE_CLOEXEC);
            }
            // Containers may forbid this call. Addresses then differ between runs, but few programs expose them.
            libc::personality(libc::ADDR_NO_RANDOMIZE as libc::c_ulong);
            check_errno(libc::prctl(libc::PR_SET_TSC, libc::PR_TSC_SIGSEGV))?;
            check_errno(libc::ptrace(libc::PTRACE_TRACEME, 0, 0, 0) as libc::c_int)?;
        }
        // This comes late because it may overwrite the pipe on which the standard library reports errors.
        install_reserved_fds([
            (config.node_dir.as_raw_fd(), NODE_DIR_FD),
            (config.clock_page_fd, CLOCK_PAGE_FD),
            (config.channel_fd, CHANNEL_FD),
        ])?;
        set_limit(Resource::RLIMIT_NOFILE, MAX_OPEN_FILES)?;
        seccompiler::apply_filter(&config.seccomp_filter).map_err(|_| io::Error::last_os_error())?;
        let ExecImage { path, argv, envp, .. } = &config.image;
        // From here on, most system calls fail until the engine traces them. That includes the calls with which the
        // standard library reports errors.
        // SAFETY: both arrays are null-terminated, and `config` owns the strings that they point to.
        unsafe {
            libc::execve(path.as_ptr(), argv.as_ptr().cast(), envp.as_ptr().cast());
            libc::syscall(libc::SYS_exit_group, UNTRACED_EXIT_FLAG | Errno::last_raw() as u64);
        }
        Err(io::Error::last_os_error())
    };
    // SAFETY: the closure only makes system calls. It neither allocates nor locks between `fork` and `exec`.
    unsafe { command.pre_exec(pre_exec_hook) };
}

/// Duplicates each `(source, target)` pair. A source may itself have one of the reserved target numbers.
fn install_reserved_fds<const N: usize>(mut pairs: [(RawFd, RawFd); N]) -> Result<(), Errno> {
    let targets = pairs.map(|(_, target)| target);
    for (source, _) in &mut pairs {
        // A duplicate may get another reserved number. It stays open, so the next duplicate cannot get that number.
        while targets.contains(source) {
            // SAFETY: the call takes no pointers.
            *source = Errno::result(unsafe { libc::fcntl(*source, libc::F_DUPFD_CLOEXEC, 3) })?;
        }
    }
    for (source, target) in pairs {
        // SAFETY: the call takes no pointers. The process image is about to be replaced, so nothing uses the old
        // target.
        Errno::result(unsafe { libc::dup2(source, target) })?;
    }
    Ok(())
}

/// Raises this process's soft limit on descriptors to the hard limit. The engine holds descriptors for every connection
/// of every node.
pub(crate) fn raise_descriptor_limit() {
    if let Ok((soft_limit, hard_limit)) = getrlimit(Resource::RLIMIT_NOFILE)
        && soft_limit < hard_limit
    {
        // Small clusters still run with the old limit, and large ones report EMFILE.
        let _ = setrlimit(Resource::RLIMIT_NOFILE, hard_limit, hard_limit);
    }
}

/// Sets a soft limit of another process, or raises it to the hard limit if that is lower.
pub(crate) fn set_soft_limit(pid: Pid, resource: Resource, soft_limit: u64) -> Result<(), Errno> {
    let (pid, resource, no_limit) = (pid.as_raw(), resource as u32, null_mut::<u64>());
    let mut limits = [0_u64; 2];
    // SAFETY: `limits` has the layout of `struct rlimit64`, and is valid for reads and writes.
    unsafe {
        Errno::result(libc::syscall(libc::SYS_prlimit64, pid, resource, no_limit, limits.as_mut_ptr()))?;
        limits[0] = soft_limit.min(limits[1]);
        Errno::result(libc::syscall(libc::SYS_prlimit64, pid, resource, limits.as_ptr(), no_limit)).map(drop)
    }
}

/// The reason that a traced thread stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StopReason {
    /// The thread or its process has exited. The [`Exit`] of the thread group leader is the status of the process.
    Exited(Exit),
    /// The thread is about to receive this signal (signal-delivery-stop).
    Signal(i32),
    /// The thread is returning from a system call (syscall-exit-stop).
    SyscallExit,
    /// The thread reported this `PTRACE_EVENT_*` event.
    Event(i32),
}

/// The exit status of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exit {
    Code(i32),
    Signal(i32),
}

impl Exit {
    /// Returns the exit code, or the negated number of the signal.
    pub(crate) fn status(self) -> i32 {
        match self {
            Exit::Code(code) => code,
            Exit::Signal(signal) => -signal,
        }
    }
}

/// Waits for a tracee of the calling thread to stop. Waits for any tracee if `target` is `None`.
pub(crate) fn wait(target: Option<Pid>) -> Result<(Pid, StopReason), Errno> {
    let mut status = 0;
    let target = target.map_or(-1, Pid::as_raw);
    // SAFETY: `status` is valid for writes. The `waitpid` wrapper in nix is unsuitable, because it fails on real-time
    // signals and loses the stop.
    let pid = unsafe { libc::waitpid(target, &raw mut status, libc::__WALL | libc::__WNOTHREAD) };
    let pid = Pid::from_raw(Errno::result(pid)?);
    let stop = if libc::WIFEXITED(status) {
        StopReason::Exited(Exit::Code(libc::WEXITSTATUS(status)))
    } else if libc::WIFSIGNALED(status) {
        StopReason::Exited(Exit::Signal(libc::WTERMSIG(status)))
    } else if status >> 16 != 0 {
        StopReason::Event(status >> 16)
    } else if libc::WSTOPSIG(status) == libc::SIGTRAP | 0x80 {
        StopReason::SyscallExit
    } else {
        StopReason::Signal(libc::WSTOPSIG(status))
    };
    Ok((pid, stop))
}

/// Specifies how far a stopped thread runs when it is resumed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ResumeMode {
    /// Runs until the seccomp filter or a signal stops the thread.
    Continue,
    /// Runs at most until the current system call returns.
    UntilSyscallExit,
    /// Runs a single instruction.
    Step,
}

/// Resumes a stopped thread, and delivers `signal` unless it is 0.
pub(crate) fn resume(tid: Pid, mode: ResumeMode, signal: i32) -> Result<(), Errno> {
    let request = match mode {
        ResumeMode::Continue => libc::PTRACE_CONT,
        ResumeMode::UntilSyscallExit => libc::PTRACE_SYSCALL,
        ResumeMode::Step => libc::PTRACE_SINGLESTEP,
    };
    // SAFETY: these requests do not access this process's memory. The wrappers in nix do not accept real-time signals.
    Errno::result(unsafe { libc::ptrace(request, tid.as_raw(), 0, libc::c_long::from(signal)) }).map(drop)
}

/// Replaces a thread's hardware breakpoints with breakpoints at these addresses. At most four are supported.
pub(crate) fn set_breakpoints(tid: Pid, addresses: &[u64]) {
    let debugreg_offset = std::mem::offset_of!(libc::user, u_debugreg);
    let set_debug_register = |register: usize, value: u64| {
        // SAFETY: this request does not access this process's memory.
        unsafe { libc::ptrace(libc::PTRACE_POKEUSER, tid.as_raw(), debugreg_offset + register * 8, value) };
    };
    // DR0 to DR3 hold the addresses, and DR7 holds the enable bits.
    set_debug_register(7, 0);
    for (register, &address) in addresses.iter().enumerate() {
        set_debug_register(register, address);
    }
    set_debug_register(7, (0..addresses.len()).map(|register| 1 << (2 * register)).sum());
}

/// Fills `bytes` with the register set of a stopped thread that has the ELF note type `note_type`.
pub(crate) fn read_register_set(tid: Pid, note_type: i32, bytes: &mut [u8]) -> Result<(), Errno> {
    let mut iov = libc::iovec { iov_base: bytes.as_mut_ptr().cast(), iov_len: bytes.len() };
    // SAFETY: the kernel writes to `iov` and to at most `iov_len` bytes of `bytes`.
    let result = unsafe { libc::ptrace(libc::PTRACE_GETREGSET, tid.as_raw(), note_type as usize, &raw mut iov) };
    Errno::result(result).map(drop)
}

/// Replaces a register set that [`read_register_set`] has read.
pub(crate) fn write_register_set(tid: Pid, note_type: i32, bytes: &[u8]) -> Result<(), Errno> {
    let mut iov = libc::iovec { iov_base: bytes.as_ptr().cast_mut().cast(), iov_len: bytes.len() };
    // SAFETY: the kernel writes only to `iov`, and reads at most `iov_len` bytes of `bytes`.
    let result = unsafe { libc::ptrace(libc::PTRACE_SETREGSET, tid.as_raw(), note_type as usize, &raw mut iov) };
    Errno::result(result).map(drop)
}

/// A guard that keeps Ctrl-C from terminating this process. It installs an empty handler, because programs that start
/// in the meantime would inherit `SIG_IGN`.
#[derive(Debug)]
pub(crate) struct InterruptGuard(Option<SigAction>);

impl InterruptGuard {
    pub(crate) fn new() -> InterruptGuard {
        extern "C" fn do_nothing(_: libc::c_int) {}
        let action = SigAction::new(SigHandler::Handler(do_nothing), SaFlags::SA_RESTART, SigSet::empty());
        // SAFETY: the handler does nothing, and the previous action is only ever installed again.
        InterruptGuard(unsafe { sigaction(Signal::SIGINT, &action) }.ok())
    }
}

impl Drop for InterruptGuard {
    fn drop(&mut self) {
        if let Some(previous_action) = &self.0 {
            // SAFETY: this action was installed before. The call cannot fail for `SIGINT`.
            let _ = unsafe { sigaction(Signal::SIGINT, previous_action) };
        }
    }
}

/// Receives one message from a Unix socket without blocking, and returns the descriptor that it passes by `SCM_RIGHTS`.
///
/// Returns `None` unless the message passes exactly one descriptor.
pub(crate) fn receive_descriptor(socket: BorrowedFd) -> Result<Option<OwnedFd>, Errno> {
    let mut byte = [0];
    let mut buffers = [IoSliceMut::new(&mut byte)];
    let mut cmsg_buffer = nix::cmsg_space!(RawFd);
    let flags = MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_CMSG_CLOEXEC;
    let message = recvmsg::<()>(socket.as_raw_fd(), &mut buffers, Some(&mut cmsg_buffer), flags)?;
    let Some(ControlMessageOwned::ScmRights(raw_fds)) = message.cmsgs()?.next() else { return Ok(None) };
    // SAFETY: `recvmsg` has just opened each of these descriptors in this process. nix does not close them, and each
    // number is converted only once.
    let mut descriptors: Vec<OwnedFd> =
        raw_fds.into_iter().map(|raw_fd| unsafe { OwnedFd::from_raw_fd(raw_fd) }).collect();
    Ok(descriptors.pop().filter(|_| descriptors.is_empty()))
}

/// Sends a signal, which may be a real-time signal, to the process that contains this thread.
pub(crate) fn kill(tid: Pid, signal: i32) {
    // SAFETY: the call takes no pointers. It fails if the process has exited, in which case the signal is not needed.
    unsafe { libc::kill(tid.as_raw(), signal) };
}

/// Gives the terminal `to` the window size of the terminal `from`. Returns whether its size has changed.
pub(crate) fn copy_window_size(from: &impl AsRawFd, to: &impl AsRawFd) -> bool {
    // A `winsize` consists of four 16-bit fields.
    let (mut new_size, mut old_size) = ([0_u16; 4], [0_u16; 4]);
    // SAFETY: each request reads or writes one `winsize`, and both arrays have that layout.
    unsafe {
        libc::ioctl(from.as_raw_fd(), libc::TIOCGWINSZ, new_size.as_mut_ptr()) == 0
            && libc::ioctl(to.as_raw_fd(), libc::TIOCGWINSZ, old_size.as_mut_ptr()) == 0
            && new_size != old_size
            && libc::ioctl(to.as_raw_fd(), libc::TIOCSWINSZ, new_size.as_ptr()) == 0
    }
}

/// Sends a signal to one thread of a process.
pub(crate) fn signal_thread(pid: Pid, tid: Pid, signal: i32) {
    // SAFETY: the call takes no pointers.
    unsafe { libc::syscall(libc::SYS_tgkill, pid.as_raw(), tid.as_raw(), signal) };
}

/// Interrupts a thread by sending it `SIGSTOP`.
pub(crate) fn stop_thread(tid: Pid) {
    // SAFETY: the call takes no pointers.
    unsafe { libc::syscall(libc::SYS_tkill, tid.as_raw(), libc::SIGSTOP) };
}

/// Queues a signal with its `siginfo_t` for a process, or for one of its threads.
pub(crate) fn queue_signal(process: Pid, tid: Option<Pid>, info: &Siginfo) {
    let (pid, signal, info) = (process.as_raw(), info.signal(), info.0.as_ptr());
    // SAFETY: `info` is valid for reads of 128 bytes.
    unsafe {
        match tid {
            None => libc::syscall(libc::SYS_rt_sigqueueinfo, pid, signal, info),
            Some(tid) => libc::syscall(libc::SYS_rt_tgsigqueueinfo, pid, tid.as_raw(), signal, info),
        }
    };
}

/// Returns the `siginfo_t` of the signal that a thread is about to receive.
pub(crate) fn siginfo(tid: Pid) -> Result<Siginfo, Errno> {
    let mut info = Siginfo([0; 128]);
    // SAFETY: `info` is valid for writes of 128 bytes.
    let result = unsafe { libc::ptrace(libc::PTRACE_GETSIGINFO, tid.as_raw(), 0, info.0.as_mut_ptr()) };
    Errno::result(result).map(|_| info)
}

/// Replaces the `siginfo_t` of the signal that a thread is about to receive.
pub(crate) fn set_siginfo(tid: Pid, info: &Siginfo) -> Result<(), Errno> {
    // SAFETY: `info` is valid for reads of 128 bytes.
    Errno::result(unsafe { libc::ptrace(libc::PTRACE_SETSIGINFO, tid.as_raw(), 0, info.0.as_ptr()) }).map(drop)
}

/// Returns the address of the head of a thread's robust futex list. See `get_robust_list(2)`.
pub(crate) fn robust_list_head(tid: Pid) -> Option<u64> {
    let (mut head, mut length) = (0_u64, 0_usize);
    // SAFETY: `head` and `length` are valid for writes.
    let result = unsafe { libc::syscall(libc::SYS_get_robust_list, tid.as_raw(), &raw mut head, &raw mut length) };
    (result == 0).then_some(head)
}

/// Returns the total CPU time of all threads in a process, or 0 if the process no longer exists.
pub(crate) fn cpu_time_nanos(pid: Pid) -> u64 {
    // This is the ID of the process's CPU-time clock. See `clock_getcpuclockid(3)`.
    let clock_id = !pid.as_raw() << 3 | 2;
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: `time` is valid for writes.
    unsafe { libc::clock_gettime(clock_id, &raw mut time) };
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}

/// Returns the number of attachments to a System V shared memory segment, or `None` if the segment no longer exists.
pub(crate) fn shm_attach_count(shmid: i32) -> Option<u64> {
    // SAFETY: an all-zero `shmid_ds` is valid.
    let mut status: libc::shmid_ds = unsafe { std::mem::zeroed() };
    // SAFETY: `status` is valid for writes.
    let result = unsafe { libc::shmctl(shmid, libc::IPC_STAT, &raw mut status) };
    (result == 0).then_some(status.shm_nattch)
}

/// Removes a System V shared memory segment (`shmget`), which would otherwise outlive the processes that used it.
pub(crate) fn remove_shm_segment(shmid: i32) {
    // SAFETY: `IPC_RMID` ignores the buffer. The call fails if the segment has already been removed.
    unsafe { libc::shmctl(shmid, libc::IPC_RMID, null_mut()) };
}

/// A memory-mapped page of 64-bit words that the engine shares with traced programs.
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
        Ok(SharedPage(NonNull::new(page.cast()).expect("mmap does not return a null address")))
    }

    fn word(&self, index: usize) -> &AtomicU64 {
        // SAFETY: the page stays mapped until `self` is dropped, and every bit pattern is a valid `AtomicU64`.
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
        // SAFETY: `new` mapped this page, and no reference to it outlives `self`.
        unsafe { libc::munmap(self.0.as_ptr().cast(), 4096) };
    }
}

/// Disables the time stamp counter (TSC) for this thread. The TSC stays disabled until it is explicitly enabled or the
/// thread tries to read it.
pub(super) fn disable_tsc() {
    PREVIOUS_SIGSEGV_ACTION.get_or_init(|| {
        let mut previous_action = std::mem::MaybeUninit::uninit();
        // SAFETY: an all-zero `sigaction` has an empty mask, and the handler is async-signal-safe. The arguments are
        // valid, so the call succeeds and initializes `previous_action`.
        unsafe {
            let mut action: libc::sigaction = std::mem::zeroed();
            action.sa_sigaction = handle_sigsegv as *const () as usize;
            action.sa_flags = libc::SA_SIGINFO | libc::SA_ONSTACK;
            assert_eq!(libc::sigaction(libc::SIGSEGV, &raw const action, previous_action.as_mut_ptr()), 0);
            previous_action.assume_init()
        }
    });
    set_tsc_enabled(false);
}

thread_local! {
    /// Whether this thread may read the TSC. The value has no destructor, so a signal handler can set it.
    pub(super) static IS_TSC_ENABLED: Cell<bool> = const { Cell::new(true) };
}

pub(super) fn set_tsc_enabled(enabled: bool) {
    let mode = if enabled { libc::PR_TSC_ENABLE } else { libc::PR_TSC_SIGSEGV };
    // SAFETY: the call takes no pointers. If it fails, the setting is unchanged, which only costs performance.
    unsafe { libc::prctl(libc::PR_SET_TSC, mode) };
    IS_TSC_ENABLED.set(enabled);
}

/// Queries the kernel for whether this thread may read the TSC. A new thread inherits its parent's setting, which the
/// thread-local flag does not reflect.
pub(super) fn kernel_allows_tsc() -> bool {
    let mut mode: libc::c_int = 0;
    // SAFETY: `mode` is valid for writes.
    unsafe { libc::prctl(libc::PR_GET_TSC, &raw mut mode) };
    mode != libc::PR_TSC_SIGSEGV
}

/// The `SIGSEGV` action that was installed before the TSC was first disabled.
static PREVIOUS_SIGSEGV_ACTION: OnceLock<libc::sigaction> = OnceLock::new();

/// Handles `SIGSEGV`. If the TSC is disabled, the fault may come from a clock read by an allocator, a panic or the
/// embedding application's logger, so the handler enables the TSC. Any other fault occurs again and is forwarded to the
/// previous action.
extern "C" fn handle_sigsegv(signal: libc::c_int, info: *mut libc::siginfo_t, context: *mut libc::c_void) {
    if !kernel_allows_tsc() {
        return set_tsc_enabled(true);
    }
    let Some(previous_action) = PREVIOUS_SIGSEGV_ACTION.get() else { return };
    if previous_action.sa_sigaction == libc::SIG_DFL || previous_action.sa_sigaction == libc::SIG_IGN {
        // SAFETY: this restores the previous action, which handles the fault when it recurs.
        unsafe { libc::sigaction(signal, previous_action, null_mut()) };
        return;
    }
    // SAFETY: the function was registered as this signal's handler. A handler that takes only the signal number ignores
    // the other arguments.
    unsafe {
        let handler: extern "C" fn(libc::c_int, *mut libc::siginfo_t, *mut libc::c_void) =
            std::mem::transmute(previous_action.sa_sigaction);
        handler(signal, info, context);
    }
}
