//! Routing tables for system calls on files and file descriptors.

use syscalls::Sysno::{self as S, *};

use super::Handler;
use crate::engine::Engine;

#[rustfmt::skip]
pub(super) const PASSTHROUGH_SYSCALLS: &[S] = &[
    lseek, pread64, preadv, fchdir, fadvise64, readahead, fgetxattr, flistxattr,
    // File descriptors
    dup, pipe, pipe2, eventfd, eventfd2, inotify_init, inotify_init1, inotify_rm_watch,
];

#[rustfmt::skip]
pub(super) const HANDLERS: &[(Handler, &[S])] = &[
    (Engine::handle_transfer, &[read, readv, preadv2, write, writev, pwrite64, pwritev, pwritev2, sendfile, splice, tee, vmsplice,
        copy_file_range]),
    (Engine::handle_fd_table_call, &[close, close_range, dup2, dup3, ioctl]),
    (Engine::handle_lock, &[fcntl, flock]),
    (Engine::handle_open, &[open, openat, openat2, creat]),
    (Engine::handle_stat, &[stat, lstat, fstat, newfstatat, statx]),
    (Engine::handle_statfs, &[statfs, fstatfs]),
    (Engine::handle_getdents, &[getdents, getdents64]),
    (Engine::handle_getcwd, &[getcwd]),
    (Engine::handle_readlink, &[readlink, readlinkat]),
    (Engine::handle_sync, &[fsync, fdatasync, sync, syncfs, sync_file_range, msync]),
    (Engine::handle_mmap, &[mmap]),
    (Engine::handle_fallocate, &[fallocate]),
    (Engine::handle_inotify_add_watch, &[inotify_add_watch]),
    (Engine::handle_attribute_change, &[truncate, ftruncate, utime, utimes, utimensat, futimesat, chmod, fchmod,
        fchmodat, chown, lchown, fchown, fchownat]),
    (Engine::handle_dir_op, &[mkdir, mkdirat, mknod, mknodat, rmdir, rename, renameat, renameat2, link, linkat, symlink, symlinkat, unlink,
        unlinkat]),
    (Engine::handle_access, &[access, faccessat, faccessat2]),
    (Engine::handle_path, &[chdir, getxattr, lgetxattr, listxattr, llistxattr, setxattr, lsetxattr, removexattr, lremovexattr]),
    (Engine::handle_descriptor_attribute, &[fsetxattr, fremovexattr]),
    (Engine::handle_execve, &[execve]),
];
