//! The argument types of each system call.

use nix::libc;
use syscalls::Sysno as S;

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

const OPEN_FLAGS: Arg = Arg::Combined(3, n::ACCESS_MODES, n::OPEN_FLAGS);
const FD_FLAGS: Arg = Arg::Flags(n::OPEN_FLAGS);
const AT_FLAGS: Arg = Arg::Flags(n::AT_FLAGS);
const MSG_FLAGS: Arg = Arg::Flags(n::MSG_FLAGS);
const ACCESS: Arg = Arg::Flags(n::ACCESS_CHECKS);
const PROTECTION: Arg = Arg::Flags(n::PROTECTIONS);
const CLOCK: Arg = Arg::Constant(n::CLOCKS);
const FAMILY: Arg = Arg::Constant(n::ADDRESS_FAMILIES);
const SOCKET_TYPE: Arg = Arg::Combined(0xf, n::SOCKET_TYPES, n::SOCKET_FLAGS);
const LEVEL: Arg = Arg::Constant(n::SOCKET_LEVELS);
const RESOURCE: Arg = Arg::Constant(n::RESOURCES);
const FCNTL_COMMAND: Arg = Arg::Constant(n::FCNTL_COMMANDS);
const IOCTL_REQUEST: Arg = Arg::Constant(n::IOCTL_REQUESTS);
const FUTEX_OPERATION: Arg = Arg::Combined(0xff, n::FUTEX_OPERATIONS, n::FUTEX_FLAGS);

/// Returns the types of a call's arguments. Some calls have different arguments depending on `args`.
pub(super) fn signature(number: Option<S>, args: &[u64; 6]) -> &'static [Arg] {
    let signature = number.and_then(|number| {
        file_signature(number, args)
            .or_else(|| socket_signature(number, args))
            .or_else(|| process_signature(number, args))
    });
    signature.unwrap_or(&[Arg::Hex; 6])
}

#[allow(clippy::enum_glob_use, reason = "the table uses most variants")]
fn file_signature(number: S, args: &[u64; 6]) -> Option<&'static [Arg]> {
    use Arg::*;
    let creates_file = |flags: u64| flags as i32 & (libc::O_CREAT | libc::O_TMPFILE & !libc::O_DIRECTORY) != 0;
    Some(match number {
        S::read => &[Int, BufferOut, Size],
        S::write => &[Int, Buffer, Size],
        S::pread64 => &[Int, BufferOut, Size, Long],
        S::pwrite64 => &[Int, Buffer, Size, Long],
        S::readv => &[Int, IovecsOut, Int],
        S::writev => &[Int, Iovecs, Int],
        S::preadv | S::preadv2 => &[Int, IovecsOut, Int, Long],
        S::pwritev | S::pwritev2 => &[Int, Iovecs, Int, Long],
        S::open if creates_file(args[1]) => &[Path, OPEN_FLAGS, Mode],
        S::open => &[Path, OPEN_FLAGS],
        S::openat if creates_file(args[2]) => &[DirFd, Path, OPEN_FLAGS, Mode],
        S::openat => &[DirFd, Path, OPEN_FLAGS],
        S::openat2 => &[DirFd, Path, Pointer, Size],
        S::close | S::fsync | S::fdatasync | S::syncfs | S::dup | S::fchdir | S::eventfd => &[Int],
        S::dup2 | S::inotify_rm_watch => &[Int, Int],
        S::dup3 => &[Int, Int, FD_FLAGS],
        S::close_range | S::fchown => &[Int, Int, Int],
        S::sync | S::inotify_init => &[],
        S::lseek => &[Int, Long, Constant(n::SEEK_ORIGINS)],
        S::stat | S::lstat => &[Path, StatOut],
        S::fstat => &[Int, StatOut],
        S::newfstatat => &[DirFd, Path, StatOut, AT_FLAGS],
        S::statx => &[DirFd, Path, AT_FLAGS, Hex, StatxOut],
        S::statfs | S::utime | S::utimes => &[Path, Pointer],
        S::fstatfs => &[Int, Pointer],
        S::access => &[Path, ACCESS],
        S::faccessat => &[DirFd, Path, ACCESS],
        S::faccessat2 => &[DirFd, Path, ACCESS, Flags(n::ACCESS_FLAGS)],
        S::getcwd => &[PathOut, Size],
        S::chdir | S::rmdir | S::unlink | S::chroot => &[Path],
        S::creat | S::mkdir | S::chmod => &[Path, Mode],
        S::mkdirat | S::fchmodat | S::mknodat => &[DirFd, Path, Mode],
        S::fchmod => &[Int, Mode],
        S::umask => &[Mode],
        S::chown | S::lchown => &[Path, Int, Int],
        S::fchownat => &[DirFd, Path, Int, Int, AT_FLAGS],
        S::rename | S::link | S::symlink | S::removexattr | S::lremovexattr => &[Path, Path],
        S::renameat => &[DirFd, Path, DirFd, Path],
        S::renameat2 => &[DirFd, Path, DirFd, Path, Flags(n::RENAME_FLAGS)],
        S::linkat => &[DirFd, Path, DirFd, Path, AT_FLAGS],
        S::symlinkat => &[Path, DirFd, Path],
        S::unlinkat => &[DirFd, Path, AT_FLAGS],
        S::readlink => &[Path, BufferOut, Size],
        S::readlinkat => &[DirFd, Path, BufferOut, Size],
        S::truncate => &[Path, Long],
        S::ftruncate => &[Int, Long],
        S::fallocate => &[Int, Int, Long, Long],
        S::fadvise64 | S::sync_file_range => &[Int, Long, Long, Int],
        S::utimensat => &[DirFd, Path, Pointer, AT_FLAGS],
        S::getxattr | S::lgetxattr | S::setxattr | S::lsetxattr => &[Path, Path, Pointer, Size],
        S::listxattr | S::llistxattr => &[Path, Pointer, Size],
        S::getdents | S::getdents64 => &[Int, Pointer, Size],
        S::pipe => &[FdPairOut],
        S::pipe2 => &[FdPairOut, FD_FLAGS],
        S::eventfd2 => &[Int, Flags(n::EVENTFD_FLAGS)],
        S::memfd_create => &[Path, Hex],
        S::inotify_init1 => &[FD_FLAGS],
        S::inotify_add_watch => &[Int, Path, Hex],
        S::flock => &[Int, Flags(n::LOCK_OPERATIONS)],
        S::sendfile => &[Int, Int, Pointer, Size],
        S::copy_file_range | S::splice => &[Int, Pointer, Int, Pointer, Size, Int],
        S::fcntl => match args[1] as i32 {
            libc::F_GETFD | libc::F_GETFL => &[Int, FCNTL_COMMAND],
            libc::F_SETFD => &[Int, FCNTL_COMMAND, Flags(n::DESCRIPTOR_FLAGS)],
            libc::F_SETFL => &[Int, FCNTL_COMMAND, OPEN_FLAGS],
            libc::F_DUPFD | libc::F_DUPFD_CLOEXEC | libc::F_SETOWN => &[Int, FCNTL_COMMAND, Int],
            _ => &[Int, FCNTL_COMMAND, Pointer],
        },
        S::ioctl => match u64::from(args[1] as u32) {
            libc::FIOCLEX | libc::FIONCLEX => &[Int, IOCTL_REQUEST],
            libc::FIONBIO => &[Int, IOCTL_REQUEST, IntPointer],
            libc::FIONREAD => &[Int, IOCTL_REQUEST, IntOut],
            _ => &[Int, IOCTL_REQUEST, Pointer],
        },
        _ => return None,
    })
}

#[allow(clippy::enum_glob_use, reason = "the table uses most variants")]
fn socket_signature(number: S, args: &[u64; 6]) -> Option<&'static [Arg]> {
    use Arg::*;
    Some(match number {
        S::socket if matches!(args[0] as i32, libc::AF_INET | libc::AF_INET6) => {
            &[FAMILY, SOCKET_TYPE, Constant(n::PROTOCOLS)]
        }
        S::socket => &[FAMILY, SOCKET_TYPE, Int],
        S::socketpair => &[FAMILY, SOCKET_TYPE, Int, FdPairOut],
        S::bind | S::connect => &[Int, Address, Int],
        S::listen => &[Int, Int],
        S::accept | S::getsockname | S::getpeername => &[Int, AddressOut, IntOut],
        S::accept4 => &[Int, AddressOut, IntOut, Flags(n::SOCKET_FLAGS)],
        S::shutdown => &[Int, Constant(n::SHUTDOWN_MODES)],
        S::sendto => &[Int, Buffer, Size, MSG_FLAGS, Address, Int],
        S::recvfrom => &[Int, BufferOut, Size, MSG_FLAGS, AddressOut, IntOut],
        S::sendmsg => &[Int, Message, MSG_FLAGS],
        S::recvmsg => &[Int, MessageOut, MSG_FLAGS],
        S::sendmmsg | S::recvmmsg => &[Int, Pointer, Int, MSG_FLAGS],
        S::setsockopt => &[Int, LEVEL, SocketOption, IntPointer, Int],
        S::getsockopt => &[Int, LEVEL, SocketOption, IntOut, IntOut],
        S::poll => &[PollFds, Size, Int],
        S::ppoll => &[PollFds, Size, Timespec, SignalSet, Size],
        S::select => &[Int, Pointer, Pointer, Pointer, Timeval],
        S::pselect6 => &[Int, Pointer, Pointer, Pointer, Timespec, Pointer],
        S::epoll_create => &[Int],
        S::epoll_create1 => &[Flags(n::EPOLL_FLAGS)],
        S::epoll_ctl => &[Int, Constant(n::EPOLL_OPERATIONS), Int, EpollEvent],
        S::epoll_wait => &[Int, EpollEventsOut, Int, Int],
        S::epoll_pwait => &[Int, EpollEventsOut, Int, Int, SignalSet, Size],
        S::epoll_pwait2 => &[Int, EpollEventsOut, Int, Timespec, SignalSet, Size],
        _ => return None,
    })
}

#[allow(clippy::enum_glob_use, reason = "the table uses most variants")]
fn process_signature(number: S, args: &[u64; 6]) -> Option<&'static [Arg]> {
    use Arg::*;
    Some(match number {
        S::mmap => &[Pointer, Size, PROTECTION, Flags(n::MAP_FLAGS), Int, Hex],
        S::mprotect => &[Pointer, Size, PROTECTION],
        S::munmap | S::mlock | S::munlock | S::set_robust_list => &[Pointer, Size],
        S::mremap => &[Pointer, Size, Size, Hex],
        S::madvise => &[Pointer, Size, Constant(n::MEMORY_ADVICE)],
        S::msync => &[Pointer, Size, Hex],
        S::brk | S::set_tid_address | S::uname | S::sysinfo | S::times | S::time | S::shmdt => &[Pointer],
        S::arch_prctl | S::sigaltstack | S::gettimeofday | S::capget | S::capset => &[Pointer, Pointer],
        S::rseq => &[Pointer, Size, Int, Pointer],
        S::getpid
        | S::getppid
        | S::gettid
        | S::getuid
        | S::geteuid
        | S::getgid
        | S::getegid
        | S::getpgrp
        | S::setsid
        | S::fork
        | S::vfork
        | S::pause
        | S::sched_yield
        | S::rt_sigreturn
        | S::restart_syscall => &[],
        S::exit | S::exit_group | S::alarm | S::getpgid | S::getsid | S::setuid | S::setgid | S::timer_delete => &[Int],
        S::setpgid | S::pidfd_open | S::getpriority | S::setreuid | S::setregid => &[Int, Int],
        S::setpriority | S::membarrier | S::setresuid | S::setresgid => &[Int, Int, Int],
        S::getrusage | S::getgroups | S::setgroups | S::getitimer | S::timerfd_gettime => &[Int, Pointer],
        S::execve => &[Path, Argv, Envp],
        S::clone => &[Combined(0xff, n::EXIT_SIGNALS, n::CLONE_FLAGS), Pointer, Pointer, Pointer, Pointer],
        S::clone3 => &[CloneArgs, Size],
        S::wait4 => &[Int, WaitStatusOut, Flags(n::WAIT_FLAGS), Pointer],
        S::waitid => &[Int, Int, Pointer, Flags(n::WAIT_FLAGS), Pointer],
        S::kill | S::tkill => &[Int, Signal],
        S::tgkill => &[Int, Int, Signal],
        S::pidfd_send_signal => &[Int, Signal, Pointer, Int],
        S::rt_sigaction => &[Signal, SignalAction, SignalActionOut, Size],
        S::rt_sigprocmask => &[Constant(n::MASK_OPERATIONS), SignalSet, SignalSetOut, Size],
        S::rt_sigsuspend => &[SignalSet, Size],
        S::rt_sigtimedwait => &[SignalSet, Pointer, Timespec, Size],
        S::signalfd4 => &[Int, SignalSet, Size, FD_FLAGS],
        S::prctl => &[Int, Hex, Hex, Hex, Hex],
        S::shmget => &[Hex, Size, Mode],
        S::shmat => &[Int, Pointer, Int],
        S::getrlimit => &[RESOURCE, LimitOut],
        S::setrlimit => &[RESOURCE, Limit],
        S::prlimit64 => &[Int, RESOURCE, Limit, LimitOut],
        S::sched_getaffinity | S::sched_setaffinity => &[Int, Size, Pointer],
        S::getrandom => &[RandomOut, Size, Flags(n::RANDOM_FLAGS)],
        S::nanosleep => &[Timespec, Pointer],
        S::clock_nanosleep => &[CLOCK, Flags(n::TIMER_FLAGS), Timespec, Pointer],
        S::clock_gettime | S::clock_getres => &[CLOCK, TimespecOut],
        S::setitimer => &[Int, Pointer, Pointer],
        S::timer_create => &[CLOCK, Pointer, IntOut],
        S::timerfd_create => &[CLOCK, FD_FLAGS],
        S::timer_settime | S::timerfd_settime => &[Int, Flags(n::TIMER_FLAGS), Pointer, Pointer],
        S::futex => match args[1] as i32 & 0x7f {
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
            Arg::PathOut
                | Arg::BufferOut
                | Arg::RandomOut
                | Arg::IovecsOut
                | Arg::MessageOut
                | Arg::AddressOut
                | Arg::IntOut
                | Arg::FdPairOut
                | Arg::TimespecOut
                | Arg::SignalSetOut
                | Arg::SignalActionOut
                | Arg::StatOut
                | Arg::StatxOut
                | Arg::LimitOut
                | Arg::WaitStatusOut
                | Arg::EpollEventsOut
        )
    }
}
