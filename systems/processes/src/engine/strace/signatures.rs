//! The argument types of each system call.

use nix::libc;
use syscalls::Sysno::{self as S, *};

use self::Arg::*;
use super::names::{self as n, Names};

/// The type of an argument. Types that end in `Out` point to memory that the call fills.
#[derive(Clone, Copy, Debug)]
pub(super) enum Arg {
    Int,
    Long,
    Size,
    Hex,
    Pointer,
    Mode,
    DirFd,
    Signal,
    Path,
    /// A string that the call fills, and that ends with a null byte.
    PathOut,
    /// A buffer whose size is the next argument.
    Buffer,
    /// A buffer whose size is the result.
    BufferOut,
    /// Like `BufferOut`, but printed in hexadecimal.
    RandomOut,
    /// An `iovec` array whose length is the next argument.
    Iovecs,
    IovecsOut,
    Message,
    MessageOut,
    /// A socket address whose size is the next argument.
    Address,
    /// A socket address whose size the next argument points to.
    AddressOut,
    IntPointer,
    IntOut,
    FdPairOut,
    Timespec,
    TimespecOut,
    Timeval,
    SignalSet,
    SignalSetOut,
    SignalAction,
    SignalActionOut,
    StatOut,
    StatxOut,
    Limit,
    LimitOut,
    WaitStatusOut,
    Argv,
    Envp,
    CloneArgs,
    /// A `pollfd` array whose length is the next argument.
    PollFds,
    EpollEvent,
    EpollEventsOut,
    /// An option name whose level is the previous argument.
    SocketOption,
    Constant(&'static Names),
    Flags(&'static Names),
    /// A constant in the bits of the mask, combined with flags in the other bits.
    Combined(u32, &'static Names, &'static Names),
}

const OPEN_FLAGS: Arg = Combined(3, n::ACCESS_MODES, n::OPEN_FLAGS);
const FD_FLAGS: Arg = Flags(n::OPEN_FLAGS);
const AT_FLAGS: Arg = Flags(n::AT_FLAGS);
const MSG_FLAGS: Arg = Flags(n::MSG_FLAGS);
const ACCESS: Arg = Flags(n::ACCESS_CHECKS);
const PROTECTION: Arg = Flags(n::PROTECTIONS);
const CLOCK: Arg = Constant(n::CLOCKS);
const FAMILY: Arg = Constant(n::ADDRESS_FAMILIES);
const SOCKET_TYPE: Arg = Combined(0xf, n::SOCKET_TYPES, n::SOCKET_FLAGS);
const LEVEL: Arg = Constant(n::SOCKET_LEVELS);
const RESOURCE: Arg = Constant(n::RESOURCES);
const FCNTL_COMMAND: Arg = Constant(n::FCNTL_COMMANDS);
const IOCTL_REQUEST: Arg = Constant(n::IOCTL_REQUESTS);
const FUTEX_OPERATION: Arg = Combined(0xff, n::FUTEX_OPERATIONS, n::FUTEX_FLAGS);

/// Returns the types of a call's arguments. Some calls have different arguments depending on `args`.
pub(super) fn signature(number: Option<S>, args: &[u64; 6]) -> &'static [Arg] {
    let signature = number.and_then(|number| {
        file_signature(number, args)
            .or_else(|| socket_signature(number, args))
            .or_else(|| process_signature(number, args))
    });
    signature.unwrap_or(&[Hex; 6])
}

fn file_signature(number: S, args: &[u64; 6]) -> Option<&'static [Arg]> {
    let creates_file = |flags: u64| flags as i32 & (libc::O_CREAT | libc::O_TMPFILE & !libc::O_DIRECTORY) != 0;
    Some(match number {
        read => &[Int, BufferOut, Size],
        write => &[Int, Buffer, Size],
        pread64 => &[Int, BufferOut, Size, Long],
        pwrite64 => &[Int, Buffer, Size, Long],
        readv => &[Int, IovecsOut, Int],
        writev => &[Int, Iovecs, Int],
        preadv | preadv2 => &[Int, IovecsOut, Int, Long],
        pwritev | pwritev2 => &[Int, Iovecs, Int, Long],
        open if creates_file(args[1]) => &[Path, OPEN_FLAGS, Mode],
        open => &[Path, OPEN_FLAGS],
        openat if creates_file(args[2]) => &[DirFd, Path, OPEN_FLAGS, Mode],
        openat => &[DirFd, Path, OPEN_FLAGS],
        openat2 => &[DirFd, Path, Pointer, Size],
        close | fsync | fdatasync | syncfs | dup | fchdir | eventfd => &[Int],
        dup2 | inotify_rm_watch => &[Int, Int],
        dup3 => &[Int, Int, FD_FLAGS],
        close_range | fchown => &[Int, Int, Int],
        sync | inotify_init => &[],
        lseek => &[Int, Long, Constant(n::SEEK_ORIGINS)],
        stat | lstat => &[Path, StatOut],
        fstat => &[Int, StatOut],
        newfstatat => &[DirFd, Path, StatOut, AT_FLAGS],
        statx => &[DirFd, Path, AT_FLAGS, Hex, StatxOut],
        statfs | utime | utimes => &[Path, Pointer],
        fstatfs => &[Int, Pointer],
        access => &[Path, ACCESS],
        faccessat => &[DirFd, Path, ACCESS],
        faccessat2 => &[DirFd, Path, ACCESS, Flags(n::ACCESS_FLAGS)],
        getcwd => &[PathOut, Size],
        chdir | rmdir | unlink | chroot => &[Path],
        creat | mkdir | chmod => &[Path, Mode],
        mkdirat | fchmodat | mknodat => &[DirFd, Path, Mode],
        fchmod => &[Int, Mode],
        umask => &[Mode],
        chown | lchown => &[Path, Int, Int],
        fchownat => &[DirFd, Path, Int, Int, AT_FLAGS],
        rename | link | symlink | removexattr | lremovexattr => &[Path, Path],
        renameat => &[DirFd, Path, DirFd, Path],
        renameat2 => &[DirFd, Path, DirFd, Path, Flags(n::RENAME_FLAGS)],
        linkat => &[DirFd, Path, DirFd, Path, AT_FLAGS],
        symlinkat => &[Path, DirFd, Path],
        unlinkat => &[DirFd, Path, AT_FLAGS],
        readlink => &[Path, BufferOut, Size],
        readlinkat => &[DirFd, Path, BufferOut, Size],
        truncate => &[Path, Long],
        ftruncate => &[Int, Long],
        fallocate => &[Int, Int, Long, Long],
        fadvise64 | sync_file_range => &[Int, Long, Long, Int],
        utimensat => &[DirFd, Path, Pointer, AT_FLAGS],
        getxattr | lgetxattr | setxattr | lsetxattr => &[Path, Path, Pointer, Size],
        listxattr | llistxattr => &[Path, Pointer, Size],
        getdents | getdents64 => &[Int, Pointer, Size],
        pipe => &[FdPairOut],
        pipe2 => &[FdPairOut, FD_FLAGS],
        eventfd2 => &[Int, Flags(n::EVENTFD_FLAGS)],
        memfd_create => &[Path, Hex],
        inotify_init1 => &[FD_FLAGS],
        inotify_add_watch => &[Int, Path, Hex],
        flock => &[Int, Flags(n::LOCK_OPERATIONS)],
        sendfile => &[Int, Int, Pointer, Size],
        copy_file_range | splice => &[Int, Pointer, Int, Pointer, Size, Int],
        fcntl => match args[1] as i32 {
            libc::F_GETFD | libc::F_GETFL => &[Int, FCNTL_COMMAND],
            libc::F_SETFD => &[Int, FCNTL_COMMAND, Flags(n::DESCRIPTOR_FLAGS)],
            libc::F_SETFL => &[Int, FCNTL_COMMAND, OPEN_FLAGS],
            libc::F_DUPFD | libc::F_DUPFD_CLOEXEC | libc::F_SETOWN => &[Int, FCNTL_COMMAND, Int],
            _ => &[Int, FCNTL_COMMAND, Pointer],
        },
        ioctl => match u64::from(args[1] as u32) {
            libc::FIOCLEX | libc::FIONCLEX => &[Int, IOCTL_REQUEST],
            libc::FIONBIO => &[Int, IOCTL_REQUEST, IntPointer],
            libc::FIONREAD => &[Int, IOCTL_REQUEST, IntOut],
            _ => &[Int, IOCTL_REQUEST, Pointer],
        },
        _ => return None,
    })
}

fn socket_signature(number: S, args: &[u64; 6]) -> Option<&'static [Arg]> {
    Some(match number {
        socket if matches!(args[0] as i32, libc::AF_INET | libc::AF_INET6) => {
            &[FAMILY, SOCKET_TYPE, Constant(n::PROTOCOLS)]
        }
        socket => &[FAMILY, SOCKET_TYPE, Int],
        socketpair => &[FAMILY, SOCKET_TYPE, Int, FdPairOut],
        bind | connect => &[Int, Address, Int],
        listen => &[Int, Int],
        accept | getsockname | getpeername => &[Int, AddressOut, IntOut],
        accept4 => &[Int, AddressOut, IntOut, Flags(n::SOCKET_FLAGS)],
        shutdown => &[Int, Constant(n::SHUTDOWN_MODES)],
        sendto => &[Int, Buffer, Size, MSG_FLAGS, Address, Int],
        recvfrom => &[Int, BufferOut, Size, MSG_FLAGS, AddressOut, IntOut],
        sendmsg => &[Int, Message, MSG_FLAGS],
        recvmsg => &[Int, MessageOut, MSG_FLAGS],
        sendmmsg | recvmmsg => &[Int, Pointer, Int, MSG_FLAGS],
        setsockopt => &[Int, LEVEL, SocketOption, IntPointer, Int],
        getsockopt => &[Int, LEVEL, SocketOption, IntOut, IntOut],
        poll => &[PollFds, Size, Int],
        ppoll => &[PollFds, Size, Timespec, SignalSet, Size],
        select => &[Int, Pointer, Pointer, Pointer, Timeval],
        pselect6 => &[Int, Pointer, Pointer, Pointer, Timespec, Pointer],
        epoll_create => &[Int],
        epoll_create1 => &[Flags(n::EPOLL_FLAGS)],
        epoll_ctl => &[Int, Constant(n::EPOLL_OPERATIONS), Int, EpollEvent],
        epoll_wait => &[Int, EpollEventsOut, Int, Int],
        epoll_pwait => &[Int, EpollEventsOut, Int, Int, SignalSet, Size],
        epoll_pwait2 => &[Int, EpollEventsOut, Int, Timespec, SignalSet, Size],
        _ => return None,
    })
}

fn process_signature(number: S, args: &[u64; 6]) -> Option<&'static [Arg]> {
    Some(match number {
        mmap => &[Pointer, Size, PROTECTION, Flags(n::MAP_FLAGS), Int, Hex],
        mprotect => &[Pointer, Size, PROTECTION],
        munmap | mlock | munlock | set_robust_list => &[Pointer, Size],
        mremap => &[Pointer, Size, Size, Hex],
        madvise => &[Pointer, Size, Constant(n::MEMORY_ADVICE)],
        msync => &[Pointer, Size, Hex],
        brk | set_tid_address | uname | sysinfo | times | time | shmdt => &[Pointer],
        arch_prctl | sigaltstack | gettimeofday | capget | capset => &[Pointer, Pointer],
        rseq => &[Pointer, Size, Int, Pointer],
        getpid | getppid | gettid | getuid | geteuid | getgid | getegid | getpgrp | setsid | fork | vfork | pause
        | sched_yield | rt_sigreturn | restart_syscall => &[],
        exit | exit_group | alarm | getpgid | getsid | setuid | setgid | timer_delete => &[Int],
        setpgid | pidfd_open | getpriority | setreuid | setregid => &[Int, Int],
        setpriority | membarrier | setresuid | setresgid => &[Int, Int, Int],
        getrusage | getgroups | setgroups | getitimer | timerfd_gettime => &[Int, Pointer],
        execve => &[Path, Argv, Envp],
        clone => &[Combined(0xff, n::EXIT_SIGNALS, n::CLONE_FLAGS), Pointer, Pointer, Pointer, Pointer],
        clone3 => &[CloneArgs, Size],
        wait4 => &[Int, WaitStatusOut, Flags(n::WAIT_FLAGS), Pointer],
        waitid => &[Int, Int, Pointer, Flags(n::WAIT_FLAGS), Pointer],
        kill | tkill => &[Int, Signal],
        tgkill => &[Int, Int, Signal],
        pidfd_send_signal => &[Int, Signal, Pointer, Int],
        rt_sigaction => &[Signal, SignalAction, SignalActionOut, Size],
        rt_sigprocmask => &[Constant(n::MASK_OPERATIONS), SignalSet, SignalSetOut, Size],
        rt_sigsuspend => &[SignalSet, Size],
        rt_sigtimedwait => &[SignalSet, Pointer, Timespec, Size],
        signalfd4 => &[Int, SignalSet, Size, FD_FLAGS],
        prctl => &[Int, Hex, Hex, Hex, Hex],
        shmget => &[Hex, Size, Mode],
        shmat => &[Int, Pointer, Int],
        getrlimit => &[RESOURCE, LimitOut],
        setrlimit => &[RESOURCE, Limit],
        prlimit64 => &[Int, RESOURCE, Limit, LimitOut],
        sched_getaffinity | sched_setaffinity => &[Int, Size, Pointer],
        getrandom => &[RandomOut, Size, Flags(n::RANDOM_FLAGS)],
        nanosleep => &[Timespec, Pointer],
        clock_nanosleep => &[CLOCK, Flags(n::TIMER_FLAGS), Timespec, Pointer],
        clock_gettime | clock_getres => &[CLOCK, TimespecOut],
        setitimer => &[Int, Pointer, Pointer],
        timer_create => &[CLOCK, Pointer, IntOut],
        timerfd_create => &[CLOCK, FD_FLAGS],
        timer_settime | timerfd_settime => &[Int, Flags(n::TIMER_FLAGS), Pointer, Pointer],
        futex => match args[1] as i32 & 0x7f {
            libc::FUTEX_WAKE => &[Pointer, FUTEX_OPERATION, Int],
            libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET => &[Pointer, FUTEX_OPERATION, Int, Timespec],
            _ => &[Pointer, FUTEX_OPERATION, Int, Pointer, Pointer, Int],
        },
        _ => return None,
    })
}

impl Arg {
    /// Returns whether the argument can be printed only after the call has returned.
    pub(super) fn is_output(self) -> bool {
        matches!(
            self,
            PathOut
                | BufferOut
                | RandomOut
                | IovecsOut
                | MessageOut
                | AddressOut
                | IntOut
                | FdPairOut
                | TimespecOut
                | SignalSetOut
                | SignalActionOut
                | StatOut
                | StatxOut
                | LimitOut
                | WaitStatusOut
                | EpollEventsOut
        )
    }
}
