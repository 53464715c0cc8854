//! Handles the `stat` family. Inode numbers, timestamps and sizes are rewritten so that they do not depend on the run
//! or the host's disk.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use nix::sys::stat::{FileStat, fstat, stat};
use syscalls::Sysno as S;

use super::inodes::Times;
use super::listing::fnv1a;
use crate::engine::identity::VIRTUAL_UID;
use crate::engine::portable::host_identity::{FIXED_TIMESTAMP, HostIdentity};
use crate::engine::sys::{CHANNEL_FD, NODE_DIR_FD};
use crate::engine::{Action, Call, CallResult, Engine, arch};

/// The byte offsets of the fields in `struct stat` or `struct statx`. A pair holds an offset and a width.
struct StatLayout {
    struct_size: usize,
    inode: usize,
    link_count: (usize, usize),
    mode: usize,
    uid_and_gid: [usize; 2],
    file_size: usize,
    block_size: (usize, usize),
    block_count: usize,
    atime: usize,
    mtime: usize,
    ctime: usize,
    btime: Option<usize>,
}

const STAT_LAYOUT: StatLayout = StatLayout {
    struct_size: 144,
    inode: 8,
    link_count: (16, 8),
    mode: 24,
    uid_and_gid: [28, 32],
    file_size: 48,
    block_size: (56, 8),
    block_count: 64,
    atime: 72,
    mtime: 88,
    ctime: 104,
    btime: None,
};

const STATX_LAYOUT: StatLayout = StatLayout {
    struct_size: 256,
    inode: 32,
    link_count: (16, 4),
    mode: 28,
    uid_and_gid: [20, 24],
    file_size: 40,
    block_size: (4, 4),
    block_count: 48,
    atime: 64,
    mtime: 112,
    ctime: 96,
    btime: Some(80),
};

/// The offsets of the device number and the mount ID in `struct statx`.
const STATX_DEVICE_OFFSET: usize = 136;
const STATX_MOUNT_ID_OFFSET: usize = 144;

/// The device number of every file on a disk. Programs take a change of the device for a mount point.
const SYSTEM_DISK_DEVICE: u64 = 0x802;

/// The device number of `/dev/shm`. `mariadbd` does not sync a log that is on this device.
const MEMORY_DEVICE: u64 = 24;

/// The inode of `/proc`.
const PROC_ROOT_INODE: u64 = 1;

/// The block size that programs see. Every directory has this size, and files occupy whole blocks.
const BLOCK_SIZE: u64 = 4096;

/// Maps the real device number of each pseudo file system to the number that programs see.
static PSEUDO_FS_DEVICES: LazyLock<BTreeMap<u64, u64>> = LazyLock::new(|| {
    let mounts = (20..).zip(["/proc", "/sys", "/dev", "/dev/pts"]);
    mounts.filter_map(|(virtual_device, dir)| Some((fs::metadata(dir).ok()?.dev(), virtual_device))).collect()
});

/// Returns whether a device belongs to a pseudo file system, such as `/proc`.
pub(super) fn is_pseudo_fs(device: u64) -> bool {
    PSEUDO_FS_DEVICES.contains_key(&device)
}

impl Engine {
    pub(crate) fn handle_stat(&mut self, call: &Call) -> CallResult {
        let has_empty_path = call.number == S::newfstatat
            && call.int_arg(3) & libc::AT_EMPTY_PATH != 0
            && (call.args[1] == 0 || call.memory().read::<1>(call.args[1])? == [0]);
        if has_empty_path || call.number == S::fstat {
            return self.emulate_fstat(call);
        }
        let path_index = usize::from(matches!(call.number, S::newfstatat | S::statx));
        let path = call.memory().read_c_string(call.args[path_index]).unwrap_or_default();
        let generated_file =
            if path.starts_with(b"/etc/") { self.open_generated(call, path_index, &path)? } else { None };
        let mut registers = match generated_file {
            Some(Action::PassToKernelThen(registers, _)) => registers,
            _ => self.translated_registers(call)?,
        };
        if call.number == S::statx {
            // The kernel may omit the fields that the mask lacks, and a file without timestamps looks like a host file.
            registers = arch::with_args(&registers, |args| args[3] |= u64::from(libc::STATX_BASIC_STATS));
        }
        Ok(Action::with_callback(registers, Engine::finish_stat))
    }

    /// Emulates `fstat`. The engine makes the call itself, so that the program stops only once.
    fn emulate_fstat(&mut self, call: &Call) -> CallResult {
        let fd = call.fd();
        if (NODE_DIR_FD..=CHANNEL_FD).contains(&fd) {
            // Programs that check for leaked descriptors must not find the engine's.
            return Err(Errno::EBADF.into());
        }
        let cached_fd = self.process(call).descriptors.get(&fd).and_then(|cached_fd| cached_fd.engine_copy.clone());
        let file_stat = match cached_fd {
            Some(copy) => fstat(copy)?,
            None if fd == libc::AT_FDCWD => stat(&*PathBuf::from(format!("/proc/{}/cwd", call.tid)))?,
            None => stat(&call.fd_path(fd)).map_err(|_| Errno::EBADF)?,
        };
        let mut bytes = serialize_stat(&file_stat);
        self.virtualize_stat(call, &STAT_LAYOUT, &mut bytes);
        call.memory().write(statbuf(call), &bytes)?;
        Ok(Action::Return(0))
    }

    /// Rewrites the result of a `stat` call that the kernel executed.
    fn finish_stat(&mut self, call: &Call, result: i64) -> CallResult<i64> {
        if result == 0 {
            let layout = if call.number == S::statx { &STATX_LAYOUT } else { &STAT_LAYOUT };
            let mut bytes = call.memory().read_bytes(statbuf(call), layout.struct_size)?;
            self.virtualize_stat(call, layout, &mut bytes);
            call.memory().write(statbuf(call), &bytes)?;
        }
        Ok(result)
    }

    /// Returns the node's wall-clock time without charging for a clock read.
    pub(crate) fn wall_time(&self, call: &Call) -> Duration {
        const FAR_FUTURE: Duration = Duration::from_secs(u32::MAX as u64);
        FAR_FUTURE.saturating_sub(self.nodes[call.node.0].clock.time_until(libc::CLOCK_REALTIME, FAR_FUTURE))
    }

    /// Replaces the fields of a `stat` result that would vary between runs.
    fn virtualize_stat(&mut self, call: &Call, layout: &StatLayout, bytes: &mut [u8]) {
        for owner_offset in layout.uid_and_gid {
            write_field(bytes, (owner_offset, 4), u64::from(VIRTUAL_UID));
        }
        let (device, inode) = (layout.device(bytes), read_field(bytes, (layout.inode, 8)));
        if let Some(&virtual_device) = PSEUDO_FS_DEVICES.get(&device) {
            if inode == PROC_ROOT_INODE {
                // The link count of `/proc` depends on the number of processes on the host.
                write_field(bytes, layout.link_count, 2);
            }
            write_field(bytes, (layout.inode, 8), self.pseudo_file_inode(call));
            layout.write_device(bytes, virtual_device);
            return layout.write_times(bytes, (Duration::ZERO, self.time.start_date), None);
        }
        let start_times = (self.time.host_start_time, self.time.start_date);
        let times = self.node(call).disk.inodes.times(inode);
        let file_type = read_field(bytes, (layout.mode, 2)) as u32 & libc::S_IFMT;
        layout.write_size(bytes, file_type);
        let original_inode = self.node(call).disk.inodes.original_inode(device, inode);
        let identity = self.host_identity(call, device, inode, file_type);
        if let Some(identity) = identity {
            layout.write_host_identity(bytes, identity, original_inode.is_some());
        }
        if let Some(original_inode) = original_inode {
            // A private copy keeps the identity of the host's file. A link count of 1 means "unknown" for a directory,
            // as on overlayfs.
            let hidden_links = self.node(call).disk.journal.hidden_link_count(inode);
            let link_count = read_field(bytes, layout.link_count).saturating_sub(hidden_links);
            let is_removed = link_count == 0;
            let link_count = if file_type == libc::S_IFDIR && !is_removed { 1 } else { link_count };
            write_field(bytes, layout.link_count, link_count);
            write_field(bytes, (layout.inode, 8), identity.map_or(original_inode, |identity| identity.inode));
            layout.write_device(bytes, SYSTEM_DISK_DEVICE);
            return layout.write_times(bytes, start_times, times);
        }
        // A file that existed before the run has the same inode in every run.
        if predates_run(read_timestamp(bytes, layout.ctime), self.time.host_start_time)
            && (times.is_none() || !self.is_cluster_device(device))
        {
            layout.write_device(bytes, SYSTEM_DISK_DEVICE);
            return layout.write_times(bytes, start_times, None);
        }
        let disk = &mut self.node(call).disk;
        let link_count = read_field(bytes, layout.link_count).saturating_sub(disk.journal.hidden_link_count(inode));
        write_field(bytes, layout.link_count, link_count);
        write_field(bytes, (layout.inode, 8), disk.inodes.virtual_inode(device, inode));
        let virtual_device = match file_type {
            // Anonymous pipes and sockets are not on a disk.
            libc::S_IFIFO | libc::S_IFSOCK if times.is_none() => 12,
            0 => 13,
            _ if self.inspected_path(call).is_some_and(|path| self.nodes[call.node.0].is_in_memory(&path)) => {
                MEMORY_DEVICE
            }
            _ => SYSTEM_DISK_DEVICE,
        };
        layout.write_device(bytes, virtual_device);
        layout.write_times(bytes, start_times, times);
    }

    /// Returns whether the cluster's directory is on this device. The same inode number on another device is a
    /// different file.
    pub(crate) fn is_cluster_device(&self, device: u64) -> bool {
        fs::metadata(&self.dir).is_ok_and(|metadata| metadata.dev() == device)
    }

    /// Derives a stable inode number from the path of a pseudo file. The kernel assigns a new number each time it
    /// generates the file.
    fn pseudo_file_inode(&self, call: &Call) -> u64 {
        let (dir, path_index) = match call.number {
            S::stat | S::lstat => (libc::AT_FDCWD, 0),
            _ => (call.int_arg(0), 1),
        };
        let pathname = if call.number == S::fstat {
            Vec::new()
        } else {
            call.memory().read_c_string(call.args[path_index]).unwrap_or_default()
        };
        let dir = match dir {
            libc::AT_FDCWD => format!("/proc/{}/cwd", call.tid),
            dirfd => format!("/proc/{}/fd/{dirfd}", call.tid),
        };
        let dir = fs::read_link(dir).unwrap_or_default();
        let dir = self.visible_path(call.node, &dir);
        fnv1a(dir.join(OsStr::from_bytes(&pathname)).as_os_str().as_bytes())
    }
}

impl StatLayout {
    fn is_statx(&self) -> bool {
        self.btime.is_some()
    }

    fn device(&self, bytes: &[u8]) -> u64 {
        if self.is_statx() {
            libc::makedev(
                read_field(bytes, (STATX_DEVICE_OFFSET, 4)) as u32,
                read_field(bytes, (STATX_DEVICE_OFFSET + 4, 4)) as u32,
            )
        } else {
            read_field(bytes, (0, 8))
        }
    }

    fn write_device(&self, bytes: &mut [u8], device: u64) {
        if self.is_statx() {
            write_field(bytes, (STATX_DEVICE_OFFSET, 4), u64::from(libc::major(device)));
            write_field(bytes, (STATX_DEVICE_OFFSET + 4, 4), u64::from(libc::minor(device)));
            write_field(bytes, (STATX_MOUNT_ID_OFFSET, 8), 1);
        } else {
            write_field(bytes, (0, 8), device);
        }
    }

    /// Replaces the fields of a host file that differ between checkouts. A private copy keeps the node's changes.
    fn write_host_identity(&self, bytes: &mut [u8], identity: HostIdentity, is_copy: bool) {
        let is_hidden = |offset: &usize| identity.hidden_mtime == Some(read_timestamp(bytes, *offset));
        let mut offsets: Vec<usize> = [self.mtime, self.atime].into_iter().filter(is_hidden).collect();
        if !is_copy {
            offsets.extend(identity.hidden_mtime.map(|_| self.mtime).into_iter().chain([self.ctime]).chain(self.btime));
            write_field(bytes, (self.inode, 8), identity.inode);
            let mode = read_field(bytes, (self.mode, 2));
            if identity.is_in_project || mode as u32 & libc::S_IFMT == libc::S_IFDIR {
                write_field(bytes, self.link_count, 1);
            }
            if identity.is_in_project {
                // The write permissions of the group and of others depend on the umask of the checkout.
                write_field(bytes, (self.mode, 2), mode & !0o022);
            }
        }
        for offset in offsets {
            write_timestamp(bytes, offset, FIXED_TIMESTAMP);
        }
    }

    /// Writes a size and block count that do not depend on the host's file system.
    fn write_size(&self, bytes: &mut [u8], file_type: u32) {
        let size = match file_type {
            libc::S_IFREG => read_field(bytes, (self.file_size, 8)),
            libc::S_IFDIR => BLOCK_SIZE,
            _ => return,
        };
        // A sparse file occupies less space than its length.
        let host_blocks = read_field(bytes, (self.block_count, 8));
        let blocks = if file_type == libc::S_IFREG && host_blocks * 512 < size {
            host_blocks
        } else {
            size.div_ceil(BLOCK_SIZE) * (BLOCK_SIZE / 512)
        };
        write_field(bytes, (self.file_size, 8), size);
        write_field(bytes, (self.block_count, 8), blocks);
        write_field(bytes, self.block_size, BLOCK_SIZE);
    }

    /// Replaces each timestamp that was set after the real start of the run (`host_start`) with the tracked node time,
    /// or with `start_date` if the file is not tracked. Reading a file does not change its access time.
    fn write_times(
        &self,
        bytes: &mut [u8],
        (host_start, start_date): (Duration, Duration),
        tracked_times: Option<Times>,
    ) {
        let visible_time = |bytes: &[u8], offset, tracked_time: Option<Duration>| match read_timestamp(bytes, offset) {
            host_time if predates_run(host_time, host_start) => host_time,
            _ => {
                let node_time = tracked_time.unwrap_or(start_date);
                (node_time.as_secs(), u64::from(node_time.subsec_nanos()))
            }
        };
        let mtime = visible_time(bytes, self.mtime, tracked_times.map(|times| times.modified));
        let ctime = visible_time(bytes, self.ctime, tracked_times.map(|times| times.status_changed));
        let atime = tracked_times.map_or(mtime, |times| visible_time(bytes, self.atime, Some(times.accessed)));
        let btime =
            self.btime.map(|offset| (offset, visible_time(bytes, offset, tracked_times.map(|times| times.created))));
        let timestamps = [(self.mtime, mtime), (self.ctime, ctime), (self.atime, atime)];
        for (offset, timestamp) in timestamps.into_iter().chain(btime) {
            write_timestamp(bytes, offset, timestamp);
        }
    }
}

/// Reads the seconds and nanoseconds of the timestamp at the given offset.
fn read_timestamp(bytes: &[u8], offset: usize) -> (u64, u64) {
    (read_field(bytes, (offset, 8)), read_field(bytes, (offset + 8, 4)))
}

fn write_timestamp(bytes: &mut [u8], offset: usize, (seconds, nanoseconds): (u64, u64)) {
    write_field(bytes, (offset, 8), seconds);
    write_field(bytes, (offset + 8, 4), nanoseconds);
}

/// Returns whether a host timestamp predates the run. The kernel's clock for file timestamps can lag by up to one tick.
fn predates_run((seconds, nanoseconds): (u64, u64), host_start: Duration) -> bool {
    const TICK: Duration = Duration::from_millis(10);
    let host_start = host_start.saturating_sub(TICK);
    (seconds as i64, nanoseconds) < (host_start.as_secs() as i64, u64::from(host_start.subsec_nanos()))
}

/// Reads a little-endian integer with the given offset and width in bytes.
fn read_field(bytes: &[u8], (offset, width): (usize, usize)) -> u64 {
    let mut value = [0; 8];
    value[..width].copy_from_slice(&bytes[offset..offset + width]);
    u64::from_le_bytes(value)
}

fn write_field(bytes: &mut [u8], (offset, width): (usize, usize), value: u64) {
    bytes[offset..offset + width].copy_from_slice(&value.to_le_bytes()[..width]);
}

/// Serializes a `struct stat` in the kernel's layout.
fn serialize_stat(file_stat: &FileStat) -> Vec<u8> {
    let mut bytes = vec![0; STAT_LAYOUT.struct_size];
    for (offset, value) in [
        (0, file_stat.st_dev),
        (8, file_stat.st_ino),
        (16, file_stat.st_nlink),
        (24, u64::from(file_stat.st_mode) | u64::from(file_stat.st_uid) << 32),
        (32, u64::from(file_stat.st_gid)),
        (40, file_stat.st_rdev),
        (48, file_stat.st_size as u64),
        (56, file_stat.st_blksize as u64),
        (64, file_stat.st_blocks as u64),
        (72, file_stat.st_atime as u64),
        (80, file_stat.st_atime_nsec as u64),
        (88, file_stat.st_mtime as u64),
        (96, file_stat.st_mtime_nsec as u64),
        (104, file_stat.st_ctime as u64),
        (112, file_stat.st_ctime_nsec as u64),
    ] {
        write_field(&mut bytes, (offset, 8), value);
    }
    bytes
}

/// Returns the address of the structure that a call of the `stat` family fills.
fn statbuf(call: &Call) -> u64 {
    match call.number {
        S::newfstatat => call.args[2],
        S::statx => call.args[4],
        _ => call.args[1],
    }
}
