//! Routing tables for system calls that concern processes and threads: memory, time, signals and IDs.

use nix::errno::Errno;
use syscalls::Sysno::{self as S, *};

use super::Handler;
use crate::engine::identity::{handle_credentials, handle_prctl};
use crate::engine::{Action, Engine};

#[rustfmt::skip]
pub(super) const PASSTHROUGH_SYSCALLS: &[S] = &[
    // memory
    brk, munmap, mprotect, mremap, madvise, mincore, munlock, munlockall, membarrier, memfd_create,
    pkey_alloc, pkey_free, pkey_mprotect, set_mempolicy, mbind, get_mempolicy, process_madvise,
    // Process and thread state
    arch_prctl, set_robust_list, get_robust_list, rt_sigprocmask, rt_sigreturn, rt_sigpending,
    sigaltstack, restart_syscall, umask, personality,
    sched_get_priority_max, sched_get_priority_min,
];

#[rustfmt::skip]
pub(super) const HANDLERS: &[(Handler, &[S])] = &[
    (Engine::handle_time, &[clock_gettime, gettimeofday, time, times, getrusage, clock_getres, clock_settime, settimeofday, adjtimex,
        nanosleep, clock_nanosleep]),
    (Engine::handle_timer, &[setitimer, getitimer, alarm, timer_create, timer_settime, timer_gettime, timer_getoverrun, timer_delete,
        timerfd_create, timerfd_settime, timerfd_gettime]),
    (Engine::handle_futex, &[futex, futex_waitv, sched_yield]),
    (handle_credentials, &[getuid, geteuid, getgid, getegid, getgroups, getresuid, getresgid, setuid, setgid, setreuid, setregid, setresuid,
        setresgid, setgroups, setfsuid, setfsgid, capget, capset]),
    (Engine::handle_identity, &[getpid, getppid, gettid, set_tid_address, pidfd_open, getpgrp, getpgid, setpgid, getsid, setsid, fork,
        vfork, clone, clone3, sched_getaffinity, sched_setaffinity, sched_setscheduler, sched_setparam, sched_getattr,
        sched_setattr, sched_getparam, sched_getscheduler, sched_rr_get_interval, ioprio_get, ioprio_set]),
    (Engine::handle_resource_limit, &[getrlimit, setrlimit, prlimit64]),
    (Engine::handle_nice_value, &[getpriority, setpriority]),
    // Whether memory can be locked depends on the user and on the host's limit, and locking has no visible effect.
    (|_, _| Ok(Action::Return(0)), &[mlock, mlock2, mlockall]),
    (Engine::handle_wait, &[wait4, waitid]),
    (handle_prctl, &[prctl]),
    (Engine::handle_uname, &[uname]),
    (Engine::handle_seccomp, &[seccomp]),
    (Engine::handle_sigaction, &[rt_sigaction]),
    (Engine::handle_signal, &[kill, pidfd_send_signal, tkill, tgkill, rt_sigqueueinfo, rt_tgsigqueueinfo, pause, rt_sigsuspend,
        rt_sigtimedwait, signalfd, signalfd4]),
    (Engine::handle_misc_syscall, &[getrandom, getcpu, sysinfo, exit, exit_group, io_uring_setup, rseq, userfaultfd, perf_event_open, bpf,
        landlock_create_ruleset, fanotify_init, io_setup]),
    // These calls are privileged, or access other processes.
    (|_, _| Err(Errno::EPERM.into()), &[syslog, vhangup, pivot_root, chroot, acct, mount, umount2, swapon, swapoff, reboot, sethostname,
        setdomainname, iopl, ioperm, init_module, finit_module, delete_module, quotactl, quotactl_fd, kexec_load, kexec_file_load,
        unshare, setns, clock_adjtime, process_vm_readv, process_vm_writev, kcmp, pidfd_getfd, process_mrelease, open_by_handle_at,
        fanotify_mark, open_tree, move_mount, fsopen, fsconfig, fsmount, fspick, mount_setattr]),
    (Engine::handle_semaphore_call, &[semget, semop, semctl, semtimedop]),
    (Engine::handle_message_queue_call, &[msgget, msgsnd, msgrcv, msgctl]),
    (Engine::handle_shared_memory_call, &[shmget, shmat, shmdt, shmctl]),
    // These calls are optional in kernel builds.
    (|_, _| Err(Errno::ENOSYS.into()), &[mq_open, mq_unlink, mq_timedsend, mq_timedreceive,
        mq_notify, mq_getsetattr, add_key, request_key, keyctl, ustat, sysfs, modify_ldt, remap_file_pages, migrate_pages, move_pages,
        name_to_handle_at, io_destroy, io_getevents, io_submit, io_cancel, io_pgetevents, io_uring_enter, io_uring_register, execveat,
        landlock_add_rule, landlock_restrict_self, memfd_secret, set_mempolicy_home_node]),
];
