//! `stat` and its relatives: numbers, times and sizes that are the same in every run, whatever the real disk is.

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
use nix::unistd::{Gid, Uid};
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::files::inodes::Times;
use crate::engine::files::listing::hash;
use crate::engine::identity::USER;
use crate::engine::sys::{FOLDER_FD, LINE_FD};
use crate::engine::tasks::After;

/// Where a structure has its parts, and how many bytes each takes.
struct Layout {
    bytes: usize,
    inode: usize,
    links: (usize, usize),
    mode: usize,
    owners: [usize; 2],
    size: usize,
    block_size: (usize, usize),
    blocks: usize,
    accessed: usize,
    modified: usize,
    changed: usize,
    born: Option<usize>,
}

const STAT: Layout = Layout {
    bytes: 144,
    inode: 8,
    links: (16, 8),
    mode: 24,
    owners: [28, 32],
    size: 48,
    block_size: (56, 8),
    blocks: 64,
    accessed: 72,
    modified: 88,
    changed: 104,
    born: None,
};

const STATX: Layout = Layout {
    bytes: 256,
    inode: 32,
    links: (16, 4),
    mode: 28,
    owners: [20, 24],
    size: 40,
    block_size: (4, 4),
    blocks: 48,
    accessed: 64,
    modified: 112,
    changed: 96,
    born: Some(80),
};

/// Where `statx` has the device and the number of the mount.
const STATX_DEVICE: usize = 136;
const STATX_MOUNT: usize = 144;

/// What programs take for the node's disk, and for the one that the system is on: partitions of the first disk.
const DISK: u64 = 0x801;
const SYSTEM_DISK: u64 = 0x802;

/// The inode of `/proc`.
const PROC: u64 = 1;

/// A folder has this size, however many files are in it, and a file takes whole blocks of it.
const BLOCK: u64 = 4096;

/// The numbers of filesystems that are no disk, by those that they really have.
static SYSTEM: LazyLock<BTreeMap<u64, u64>> = LazyLock::new(|| {
    let folders = (20..).zip(["/proc", "/sys", "/dev", "/dev/pts"]);
    folders.filter_map(|(shown, folder)| Some((fs::metadata(folder).ok()?.dev(), shown))).collect()
});

/// Whether a filesystem is no disk, but made up by the kernel.
pub(super) fn is_made_up(device: u64) -> bool {
    SYSTEM.contains_key(&device)
}

impl Engine {
    pub(super) fn handle_about(&mut self, call: &Call) -> Result<Action, Fault> {
        let address = match call.number {
            S::newfstatat if call.int(3) & libc::AT_EMPTY_PATH != 0 => {
                if call.args[1] == 0 || call.memory().read::<1>(call.args[1])? == [0] {
                    return self.about_open(call, call.args[2]);
                }
                call.args[2]
            }
            S::fstat => return self.about_open(call, call.args[1]),
            S::newfstatat => call.args[2],
            S::statx => call.args[4],
            _ => call.args[1],
        };
        let registers = self.translated_registers(call)?;
        Ok(Action::Then(registers, After::About { address }))
    }

    /// `fstat`: the engine asks in the program's place, which then stops only once.
    fn about_open(&mut self, call: &Call, address: u64) -> Result<Action, Fault> {
        let number = call.int(0);
        if (FOLDER_FD..=LINE_FD).contains(&number) {
            // Programs that check for leaked descriptors must not find the engine's.
            return Err(Errno::EBADF.into());
        }
        let known = self.process(call).descriptors.get(&number).and_then(|known| known.copy.clone());
        let found = match known {
            Some(copy) => fstat(copy)?,
            None if number == libc::AT_FDCWD => stat(&*PathBuf::from(format!("/proc/{}/cwd", call.tid)))?,
            None => stat(&*PathBuf::from(format!("/proc/{}/fd/{number}", call.tid))).map_err(|_| Errno::EBADF)?,
        };
        let mut bytes = as_bytes(&found);
        self.present(call, &STAT, &mut bytes);
        call.memory().write(address, &bytes)?;
        Ok(Action::Answer(0))
    }

    /// The kernel described a file.
    pub(crate) fn after_stat(&mut self, call: &Call, address: u64, result: i64) -> Result<i64, Fault> {
        if result == 0 {
            let layout = if call.number == S::statx { &STATX } else { &STAT };
            let mut bytes = call.memory().bytes(address, layout.bytes)?;
            self.present(call, layout, &mut bytes);
            call.memory().write(address, &bytes)?;
        }
        Ok(result)
    }

    /// What the node's wall clock shows, without the time that a program takes to read it.
    pub(crate) fn wall(&self, call: &Call) -> Duration {
        const END: Duration = Duration::from_secs(u32::MAX as u64);
        END.saturating_sub(self.nodes[call.node.0].clock.until(libc::CLOCK_REALTIME, END))
    }

    /// Replaces what is different in another run.
    fn present(&mut self, call: &Call, layout: &Layout, bytes: &mut [u8]) {
        for (owner, own) in layout.owners.into_iter().zip([Uid::effective().as_raw(), Gid::effective().as_raw()]) {
            if get(bytes, (owner, 4)) == u64::from(own) {
                put(bytes, (owner, 4), u64::from(USER));
            }
        }
        let (device, inode) = (layout.device(bytes), get(bytes, (layout.inode, 8)));
        if let Some(&shown) = SYSTEM.get(&device) {
            if inode == PROC {
                // It has one for each process of the real machine.
                put(bytes, layout.links, 2);
            }
            put(bytes, (layout.inode, 8), self.made_up_inode(call));
            layout.put_device(bytes, shown);
            return layout.put_times(bytes, (Duration::ZERO, self.time.date()), None);
        }
        let times = self.node(call).disk.inodes.times(inode);
        let kind = get(bytes, (layout.mode, 2)) as u32 & libc::S_IFMT;
        layout.put_size(bytes, kind);
        if let Some(original) = self.node(call).disk.inodes.original(device, inode) {
            // A private copy keeps the identity of the host's file. A link count of 1 means "unknown" for a directory, as on overlayfs.
            let hidden = self.node(call).disk.names.hidden(inode);
            let links = if kind == libc::S_IFDIR { 1 } else { get(bytes, layout.links).saturating_sub(hidden) };
            put(bytes, layout.links, links);
            put(bytes, (layout.inode, 8), original);
            layout.put_device(bytes, SYSTEM_DISK);
            return layout.put_times(bytes, (self.time.host_start(), self.time.date()), times);
        }
        // What was there before the run has the same inode in the next one.
        if is_before(time_at(bytes, layout.changed), self.time.host_start())
            && (times.is_none() || !self.is_own_disk(device))
        {
            layout.put_device(bytes, SYSTEM_DISK);
            return layout.put_times(bytes, (self.time.host_start(), self.time.date()), None);
        }
        let disk = &mut self.node(call).disk;
        let links = get(bytes, layout.links).saturating_sub(disk.names.hidden(inode));
        put(bytes, layout.links, links);
        put(bytes, (layout.inode, 8), disk.inodes.number(device, inode));
        let shown = match kind {
            // A pipe or a socket without a name is on no disk.
            libc::S_IFIFO | libc::S_IFSOCK if times.is_none() => 12,
            0 => 13,
            _ => DISK,
        };
        layout.put_device(bytes, shown);
        layout.put_times(bytes, (self.time.host_start(), self.time.date()), times);
    }

    /// Whether the cluster's folder is on this device: on another the same inode is another file.
    fn is_own_disk(&self, device: u64) -> bool {
        fs::metadata(&self.folder).is_ok_and(|found| found.dev() == device)
    }

    /// The number of a file that the kernel makes up: it gives another one each time that it does.
    fn made_up_inode(&self, call: &Call) -> u64 {
        let (folder, argument) = match call.number {
            S::stat | S::lstat => (libc::AT_FDCWD, 0),
            _ => (call.int(0), 1),
        };
        let text = if call.number == S::fstat {
            Vec::new()
        } else {
            call.memory().text(call.args[argument]).unwrap_or_default()
        };
        let folder = match folder {
            libc::AT_FDCWD => format!("/proc/{}/cwd", call.tid),
            number => format!("/proc/{}/fd/{number}", call.tid),
        };
        let folder = fs::read_link(folder).unwrap_or_default();
        let folder = self.visible_path(call.node, &folder);
        hash(folder.join(OsStr::from_bytes(&text)).as_os_str().as_bytes())
    }
}

impl Layout {
    fn is_statx(&self) -> bool {
        self.born.is_some()
    }

    fn device(&self, bytes: &[u8]) -> u64 {
        if self.is_statx() {
            libc::makedev(get(bytes, (STATX_DEVICE, 4)) as u32, get(bytes, (STATX_DEVICE + 4, 4)) as u32)
        } else {
            get(bytes, (0, 8))
        }
    }

    fn put_device(&self, bytes: &mut [u8], device: u64) {
        if self.is_statx() {
            put(bytes, (STATX_DEVICE, 4), u64::from(libc::major(device)));
            put(bytes, (STATX_DEVICE + 4, 4), u64::from(libc::minor(device)));
            put(bytes, (STATX_MOUNT, 8), 1);
        } else {
            put(bytes, (0, 8), device);
        }
    }

    /// Files and folders take as much of every disk.
    fn put_size(&self, bytes: &mut [u8], kind: u32) {
        let size = match kind {
            libc::S_IFREG => get(bytes, (self.size, 8)),
            libc::S_IFDIR => BLOCK,
            _ => return,
        };
        // A file with holes takes less than its length.
        let taken = get(bytes, (self.blocks, 8));
        let blocks =
            if kind == libc::S_IFREG && taken * 512 < size { taken } else { size.div_ceil(BLOCK) * (BLOCK / 512) };
        put(bytes, (self.size, 8), size);
        put(bytes, (self.blocks, 8), blocks);
        put(bytes, self.block_size, BLOCK);
    }

    /// What was changed since the run began, really and by its date, has the node's time, and whoever reads a file does not change it.
    fn put_times(&self, bytes: &mut [u8], (began, date): (Duration, Duration), known: Option<Times>) {
        let time = |bytes: &[u8], place, known: Option<Duration>| match time_at(bytes, place) {
            real if is_before(real, began) => real,
            _ => {
                let shown = known.unwrap_or(date);
                (shown.as_secs(), u64::from(shown.subsec_nanos()))
            }
        };
        let modified = time(bytes, self.modified, known.map(|times| times.modified));
        let changed = time(bytes, self.changed, known.map(|times| times.changed));
        let accessed = known.map_or(modified, |times| time(bytes, self.accessed, Some(times.accessed)));
        let born = self.born.map(|place| (place, time(bytes, place, known.map(|times| times.born))));
        let all = [(self.modified, modified), (self.changed, changed), (self.accessed, accessed)];
        for (place, (seconds, nanoseconds)) in all.into_iter().chain(born) {
            put(bytes, (place, 8), seconds);
            put(bytes, (place + 8, 4), nanoseconds);
        }
    }
}

/// The seconds and nanoseconds at this place.
fn time_at(bytes: &[u8], place: usize) -> (u64, u64) {
    (get(bytes, (place, 8)), get(bytes, (place + 8, 4)))
}

/// Whether a real time was before the run began. The clock by which the kernel dates files is up to a tick late.
fn is_before((seconds, nanoseconds): (u64, u64), began: Duration) -> bool {
    const TICK: Duration = Duration::from_millis(10);
    let began = began.saturating_sub(TICK);
    (seconds as i64, nanoseconds) < (began.as_secs() as i64, u64::from(began.subsec_nanos()))
}

/// A number at this place, of so many bytes.
fn get(bytes: &[u8], (place, width): (usize, usize)) -> u64 {
    let mut number = [0; 8];
    number[..width].copy_from_slice(&bytes[place..place + width]);
    u64::from_le_bytes(number)
}

fn put(bytes: &mut [u8], (place, width): (usize, usize), number: u64) {
    bytes[place..place + width].copy_from_slice(&number.to_le_bytes()[..width]);
}

/// The structure as the kernel writes it.
fn as_bytes(found: &FileStat) -> Vec<u8> {
    let mut bytes = vec![0; STAT.bytes];
    for (place, number) in [
        (0, found.st_dev),
        (8, found.st_ino),
        (16, found.st_nlink),
        (24, u64::from(found.st_mode) | u64::from(found.st_uid) << 32),
        (32, u64::from(found.st_gid)),
        (40, found.st_rdev),
        (48, found.st_size as u64),
        (56, found.st_blksize as u64),
        (64, found.st_blocks as u64),
        (72, found.st_atime as u64),
        (80, found.st_atime_nsec as u64),
        (88, found.st_mtime as u64),
        (96, found.st_mtime_nsec as u64),
        (104, found.st_ctime as u64),
        (112, found.st_ctime_nsec as u64),
    ] {
        put(&mut bytes, (place, 8), number);
    }
    bytes
}
