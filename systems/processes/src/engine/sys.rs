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
pub(crate) const FOLDER_FD: RawFd = 1021;
pub(crate) const PAGE_FD: RawFd = 1022;
pub(crate) const LINE_FD: RawFd = 1023;

/// No program needs more, and one limit on all machines is one answer to `getrlimit`.
const OPEN_FILES: u64 = 4096;

/// The status of an exit that nobody answers yet. The kernel looks at its lower half only.
pub(crate) const UNTRACED_EXIT: u64 = 1 << 32;

/// What a program finds when it starts, besides its arguments and files.
pub(crate) struct Surroundings {
    pub(crate) folder: OwnedFd,
    pub(crate) page: RawFd,
    pub(crate) line: RawFd,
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
    _texts: Vec<CString>,
    arguments: Vec<usize>,
    variables: Vec<usize>,
}

impl Image {
    /// An `Err` if one of them has a zero in it.
    pub(crate) fn new(program: &Program, launch: Option<Launch>) -> io::Result<Image> {
        let given_path = program.path.as_os_str().as_bytes().to_vec();
        let Launch { path, interpreter_arguments: mut first_arguments } =
            launch.unwrap_or_else(|| Launch { path: given_path.clone(), interpreter_arguments: Vec::new() });
        if first_arguments.is_empty() {
            first_arguments.push(given_path);
        }
        let path = CString::new(path)?;
        let variables =
            program.environment.iter().map(|(name, value)| [name.as_bytes(), b"=", value.as_bytes()].concat());
        let variables = variables.map(CString::new).collect::<Result<Vec<_>, _>>()?;
        let arguments = program.arguments.iter().map(|argument| CString::new(argument.as_bytes()));
        let mut texts = first_arguments.into_iter().map(CString::new).collect::<Result<Vec<_>, _>>()?;
        texts.extend(arguments.collect::<Result<Vec<_>, _>>()?);
        let addresses = |texts: &[CString]| texts.iter().map(|text| text.as_ptr() as usize).chain([0]).collect();
        let (arguments, variables_at) = (addresses(&texts), addresses(&variables));
        texts.extend(variables);
        Ok(Image { path, _texts: texts, arguments, variables: variables_at })
    }

    /// Where the path is in this process, and in the new one until the program has been loaded.
    pub(crate) fn path_address(&self) -> u64 {
        self.path.as_ptr() as u64
    }
}

/// Makes `command` start a traced process that dies with this thread. It stops when the program has been loaded, or ends with the
/// error as its status.
pub(crate) fn trace(command: &mut Command, around: Surroundings) {
    let prepare = move || {
        let check = |result: libc::c_int| if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) };
        let limit = |what, most: u64| {
            let most = getrlimit(what)?.1.min(most);
            setrlimit(what, most, most)
        };
        limit(Resource::RLIMIT_FSIZE, around.file_size_bytes)?;
        limit(Resource::RLIMIT_CORE, 0)?;
        // SAFETY: these calls take numbers only.
        unsafe {
            check(libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL))?;
            // Ctrl-C is not for the programs. In a session of their own they would wait longer for a busy processor: the kernel shares it
            // out by sessions, and each system call passes it on twice.
            check(libc::setpgid(0, 0))?;
            libc::umask(0o022);
            if let Some(ruleset) = &around.landlock {
                check(libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))?;
                // Landlock is only a backstop, so the program still starts if a container forbids the call.
                libc::syscall(libc::SYS_landlock_restrict_self, ruleset.as_raw_fd(), 0);
            }
            // What our own caller left open is not for programs. Kernels before 5.11 can't hide it.
            for (first, last) in [(3, FOLDER_FD - 1), (LINE_FD + 1, RawFd::MAX)] {
                libc::syscall(libc::SYS_close_range, first, last, libc::CLOSE_RANGE_CLOEXEC);
            }
            // Containers forbid it. Then addresses differ from run to run, and few programs show them.
            libc::personality(libc::ADDR_NO_RANDOMIZE as libc::c_ulong);
            check(libc::prctl(libc::PR_SET_TSC, libc::PR_TSC_SIGSEGV))?;
            check(libc::ptrace(libc::PTRACE_TRACEME, 0, 0, 0) as libc::c_int)?;
        }
        // This comes late because it may overwrite the pipe on which the standard library reports errors.
        install_reserved([(around.folder.as_raw_fd(), FOLDER_FD), (around.page, PAGE_FD), (around.line, LINE_FD)])?;
        limit(Resource::RLIMIT_NOFILE, OPEN_FILES)?;
        seccompiler::apply_filter(&around.filter).map_err(|_| io::Error::last_os_error())?;
        let Image { path, arguments, variables, .. } = &around.image;
        // From here on most calls fail until the engine follows them, those by which the standard library reports errors too.
        // SAFETY: the lists end with zero, and what they point to lives in `around`.
        unsafe {
            libc::execve(path.as_ptr(), arguments.as_ptr().cast(), variables.as_ptr().cast());
            libc::syscall(libc::SYS_exit_group, UNTRACED_EXIT | Errno::last_raw() as u64);
        }
        Err(io::Error::last_os_error())
    };
    // SAFETY: `prepare` makes system calls only: it neither allocates nor locks between fork and exec.
    unsafe { command.pre_exec(prepare) };
}

/// Duplicates each `(source, target)` pair. A source may itself have one of the reserved target numbers.
fn install_reserved<const N: usize>(mut pairs: [(RawFd, RawFd); N]) -> Result<(), Errno> {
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
    Ended(Exit),
    /// It is about to get this signal.
    Signal(i32),
    /// It is at the end of a system call.
    CallEnds,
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
pub(crate) fn wait(which: Option<Pid>) -> Result<(Pid, Stop), Errno> {
    let mut status = 0;
    let which = which.map_or(-1, Pid::as_raw);
    // SAFETY: the call writes `status`, which lives here. nix's own `waitpid` fails on real-time signals and loses the stop.
    let pid = unsafe { libc::waitpid(which, &raw mut status, libc::__WALL | libc::__WNOTHREAD) };
    let pid = Pid::from_raw(Errno::result(pid)?);
    let stop = if libc::WIFEXITED(status) {
        Stop::Ended(Exit::Code(libc::WEXITSTATUS(status)))
    } else if libc::WIFSIGNALED(status) {
        Stop::Ended(Exit::Signal(libc::WTERMSIG(status)))
    } else if status >> 16 != 0 {
        Stop::Event(status >> 16)
    } else if libc::WSTOPSIG(status) == libc::SIGTRAP | 0x80 {
        Stop::CallEnds
    } else {
        Stop::Signal(libc::WSTOPSIG(status))
    };
    Ok((pid, stop))
}

/// How far a stopped thread runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Until {
    /// The next stop that the filter or a signal makes.
    Stop,
    /// The end of the system call that it is in, at the latest.
    CallEnds,
    /// One instruction.
    Step,
}

/// Lets a stopped thread run on, with this signal if it isn't 0.
pub(crate) fn run(thread: Pid, until: Until, signal: i32) -> Result<(), Errno> {
    let request = match until {
        Until::Stop => libc::PTRACE_CONT,
        Until::CallEnds => libc::PTRACE_SYSCALL,
        Until::Step => libc::PTRACE_SINGLESTEP,
    };
    // SAFETY: these requests touch no memory of ours. nix's own take no real-time signals.
    Errno::result(unsafe { libc::ptrace(request, thread.as_raw(), 0, libc::c_long::from(signal)) }).map(drop)
}

/// Makes a thread stop before it comes to one of these places, four at most, and nowhere else.
pub(crate) fn set_breakpoints(thread: Pid, places: &[u64]) {
    let registers = std::mem::offset_of!(libc::user, u_debugreg);
    let set = |register: usize, value: u64| {
        // SAFETY: these requests touch no memory of ours.
        unsafe { libc::ptrace(libc::PTRACE_POKEUSER, thread.as_raw(), registers + register * 8, value) };
    };
    set(7, 0);
    for (register, &place) in places.iter().enumerate() {
        set(register, place);
    }
    set(7, (0..places.len()).map(|register| 1 << (2 * register)).sum());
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
    let Some(ControlMessageOwned::ScmRights(numbers)) = message.cmsgs()?.next() else { return Ok(None) };
    // SAFETY: `recvmsg` has just opened each of these descriptors in this process. nix does not close them, and each
    // number is converted only once.
    let mut descriptors: Vec<OwnedFd> = numbers.into_iter().map(|number| unsafe { own(number) }).collect();
    Ok(descriptors.pop().filter(|_| descriptors.is_empty()))
}

/// Takes ownership of a descriptor that was received by `SCM_RIGHTS`.
///
/// # Safety
///
/// `received` must be an open descriptor that nothing else owns. No other code may use or close it afterward.
unsafe fn own(received: RawFd) -> OwnedFd {
    // SAFETY: the caller guarantees that the descriptor is open and has no other owner.
    unsafe { OwnedFd::from_raw_fd(received) }
}

/// Sends a signal, real-time ones included, to the process of this thread.
pub(crate) fn signal(thread: Pid, signal: i32) {
    // SAFETY: the call takes numbers only. It fails when the process is gone, and then nobody misses the signal.
    unsafe { libc::kill(thread.as_raw(), signal) };
}

/// Sends a signal to one thread of a process.
pub(crate) fn signal_thread(process: Pid, thread: Pid, signal: i32) {
    // SAFETY: as above.
    unsafe { libc::syscall(libc::SYS_tgkill, process.as_raw(), thread.as_raw(), signal) };
}

/// Makes a thread stop wherever it is.
pub(crate) fn stop(thread: Pid) {
    // SAFETY: as above.
    unsafe { libc::syscall(libc::SYS_tkill, thread.as_raw(), libc::SIGSTOP) };
}

/// Sends a signal with what it tells, to a process or to one thread of it.
pub(crate) fn queue(process: Pid, thread: Option<Pid>, info: &Siginfo) {
    let (pid, signal, info) = (process.as_raw(), info.signal(), info.0.as_ptr());
    // SAFETY: the kernel reads 128 bytes, which live here.
    unsafe {
        match thread {
            None => libc::syscall(libc::SYS_rt_sigqueueinfo, pid, signal, info),
            Some(thread) => libc::syscall(libc::SYS_rt_tgsigqueueinfo, pid, thread.as_raw(), signal, info),
        }
    };
}

/// What comes with the signal that a thread is about to get.
pub(crate) fn siginfo(thread: Pid) -> Result<Siginfo, Errno> {
    let mut info = Siginfo([0; 128]);
    // SAFETY: the kernel writes 128 bytes, which live here.
    let result = unsafe { libc::ptrace(libc::PTRACE_GETSIGINFO, thread.as_raw(), 0, info.0.as_mut_ptr()) };
    Errno::result(result).map(|_| info)
}

/// Changes what comes with it.
pub(crate) fn set_siginfo(thread: Pid, info: &Siginfo) -> Result<(), Errno> {
    // SAFETY: the kernel reads 128 bytes, which live here.
    Errno::result(unsafe { libc::ptrace(libc::PTRACE_SETSIGINFO, thread.as_raw(), 0, info.0.as_ptr()) }).map(drop)
}

/// Where a thread has its list of robust mutexes.
pub(crate) fn robust_list(thread: Pid) -> Option<u64> {
    let (mut head, mut length) = (0_u64, 0_usize);
    // SAFETY: the kernel writes two numbers, which live here.
    let result = unsafe { libc::syscall(libc::SYS_get_robust_list, thread.as_raw(), &raw mut head, &raw mut length) };
    (result == 0).then_some(head)
}

/// The processor time that all threads of a process have used; none if it is gone.
pub(crate) fn processor_nanoseconds(process: Pid) -> u64 {
    // The number of such a clock: see `clock_getcpuclockid(3)`.
    let clock = !process.as_raw() << 3 | 2;
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the kernel writes a time, which lives here.
    unsafe { libc::clock_gettime(clock, &raw mut time) };
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}

/// How many processes have a segment of shared memory; none if it is gone.
pub(crate) fn segment_users(id: i32) -> Option<u64> {
    // SAFETY: all of it may be zero.
    let mut known: libc::shmid_ds = unsafe { std::mem::zeroed() };
    // SAFETY: the kernel writes this structure, which lives here.
    let result = unsafe { libc::shmctl(id, libc::IPC_STAT, &raw mut known) };
    (result == 0).then_some(known.shm_nattch)
}

/// Removes a segment of shared memory (`shmget`), which else outlives those who used it.
pub(crate) fn remove_segment(id: i32) {
    // SAFETY: this command reads no buffer. It fails when the segment is gone already.
    unsafe { libc::shmctl(id, libc::IPC_RMID, null_mut()) };
}

/// A page of a file in memory, as words that programs read and write too.
#[derive(Debug)]
pub(crate) struct SharedWords(NonNull<[AtomicU64; 512]>);

impl SharedWords {
    /// Maps the page at `offset` in a memfd.
    ///
    /// Fails unless the file contains the whole page and is sealed with `F_SEAL_SHRINK`. Without the seal, any process
    /// that shares the file could truncate it, and the next access would kill this process with `SIGBUS`.
    pub(crate) fn new(file: &File, offset: u64) -> io::Result<SharedWords> {
        let seals = SealFlag::from_bits_retain(fcntl(file, FcntlArg::F_GET_SEALS)?);
        if !seals.contains(SealFlag::F_SEAL_SHRINK) || file.metadata()?.len().saturating_sub(offset) < 4096 {
            return Err(Errno::EINVAL.into());
        }
        let access = libc::PROT_READ | libc::PROT_WRITE;
        // SAFETY: the kernel chooses an unused address, and the seal keeps the page inside the file.
        let page = unsafe { libc::mmap(null_mut(), 4096, access, libc::MAP_SHARED, file.as_raw_fd(), offset as i64) };
        if page == libc::MAP_FAILED {
            return Err(io::Error::last_os_error());
        }
        Ok(SharedWords(NonNull::new(page.cast()).expect("the kernel maps nothing at zero")))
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

impl Drop for SharedWords {
    fn drop(&mut self) {
        // SAFETY: this mapped it, and no reference outlives this.
        unsafe { libc::munmap(self.0.as_ptr().cast(), 4096) };
    }
}

/// Keeps this thread from reading the time stamp counter, until it is allowed again or does so all the same.
pub(super) fn forbid_counter() {
    FAULTS_BEFORE.get_or_init(|| {
        let mut before = std::mem::MaybeUninit::uninit();
        // SAFETY: all-zero is an action with an empty mask, the handler keeps to what signal handlers may do, and the kernel fills
        // `before` where the call succeeds: these arguments are right.
        unsafe {
            let mut action: libc::sigaction = std::mem::zeroed();
            action.sa_sigaction = faulted as *const () as usize;
            action.sa_flags = libc::SA_SIGINFO | libc::SA_ONSTACK;
            assert_eq!(libc::sigaction(libc::SIGSEGV, &raw const action, before.as_mut_ptr()), 0);
            before.assume_init()
        }
    });
    allow_counter(false);
}

thread_local! {
    /// Without a destructor, so that a signal handler may set it.
    pub(super) static IS_COUNTER_ALLOWED: Cell<bool> = const { Cell::new(true) };
}

pub(super) fn allow_counter(allowed: bool) {
    let how = if allowed { libc::PR_TSC_ENABLE } else { libc::PR_TSC_SIGSEGV };
    // SAFETY: the call takes numbers only. Where it fails, all is as it was, and slower.
    unsafe { libc::prctl(libc::PR_SET_TSC, how) };
    IS_COUNTER_ALLOWED.set(allowed);
}

/// A thread that is started meanwhile has the setting of its parent, and does not know.
pub(super) fn kernel_allows_counter() -> bool {
    let mut counter: libc::c_int = 0;
    // SAFETY: the kernel writes one number, which lives here.
    unsafe { libc::prctl(libc::PR_GET_TSC, &raw mut counter) };
    counter != libc::PR_TSC_SIGSEGV
}

/// What happened at a fault before the counter was first forbidden.
static FAULTS_BEFORE: OnceLock<libc::sigaction> = OnceLock::new();

/// A clock was read where the counter is forbidden: by an allocator, a panic or a logger of whoever embeds the engine. From here on the
/// thread may read it. Any other fault comes again, and goes where it went before.
extern "C" fn faulted(signal: libc::c_int, information: *mut libc::siginfo_t, context: *mut libc::c_void) {
    if !kernel_allows_counter() {
        return allow_counter(true);
    }
    let Some(before) = FAULTS_BEFORE.get() else { return };
    if before.sa_sigaction == libc::SIG_DFL || before.sa_sigaction == libc::SIG_IGN {
        // SAFETY: this was the action before, and takes the fault when it comes again.
        unsafe { libc::sigaction(signal, before, null_mut()) };
        return;
    }
    // SAFETY: it was registered for this, and one that takes the number alone ignores the rest.
    unsafe {
        let handler: extern "C" fn(libc::c_int, *mut libc::siginfo_t, *mut libc::c_void) =
            std::mem::transmute(before.sa_sigaction);
        handler(signal, information, context);
    }
}
