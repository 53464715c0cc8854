//! Emulates `statfs` and the mount tables, so that programs see the node's simulated disk.

use std::os::unix::fs::MetadataExt;

use super::stat::is_pseudo_fs;
use crate::engine::{Action, Call, CallResult, Engine};

/// Every node has a 64 GiB disk. Half of it is in use before any program writes to it.
const TOTAL_BLOCKS: u64 = 16 << 20;
const BLOCK_SIZE: u64 = 4096;
const TOTAL_INODES: u64 = 4 << 20;

/// The `f_type` values of ext4 and tmpfs.
const EXT4_SUPER_MAGIC: u64 = 0xef53;
const TMPFS_MAGIC: u64 = 0x0102_1994;

/// The mounts of every node: device number, mount point, file system type and source.
const MOUNTS: [(&str, &str, &str, &str); 5] = [
    ("8:2", "/", "ext4", "/dev/sda2"),
    ("0:20", "/proc", "proc", "proc"),
    ("0:21", "/sys", "sysfs", "sysfs"),
    ("0:22", "/dev", "devtmpfs", "devtmpfs"),
    ("0:24", "/dev/shm", "tmpfs", "tmpfs"),
];

/// Returns the contents of a mount table such as `/proc/mounts`, or `None` if `path` is not a mount table.
pub(super) fn mount_table(path: &[u8]) -> Option<String> {
    let mounts = MOUNTS.iter();
    let lines: Vec<String> = match path {
        b"/proc/self/mountinfo" => {
            let lines = mounts.zip(21..).map(|((device, mount_point, fs_type, source), mount_id)| {
                format!("{mount_id} 21 {device} / {mount_point} rw,relatime - {fs_type} {source} rw\n")
            });
            lines.collect()
        }
        b"/proc/mounts" | b"/proc/self/mounts" | b"/etc/mtab" => mounts
            .map(|(_, mount_point, fs_type, source)| format!("{source} {mount_point} {fs_type} rw,relatime 0 0\n"))
            .collect(),
        _ => return None,
    };
    Some(lines.concat())
}

impl Engine {
    pub(crate) fn handle_statfs(&mut self, call: &Call) -> CallResult {
        Ok(Action::with_callback(self.translated_registers(call)?, rewrite_statfs))
    }
}

/// Replaces the result of a successful `statfs` with values for the simulated disk.
fn rewrite_statfs(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    if result != 0 {
        return Ok(result);
    }
    let path = engine.real_path_of(call)?;
    let Ok(metadata) = path.metadata() else { return Ok(result) };
    let real_path = path.canonicalize().unwrap_or_default();
    // Pseudo file systems have no capacity to report.
    if is_pseudo_fs(metadata.dev()) {
        return Ok(result);
    }
    let (fs_type, total_blocks, free_blocks) = if engine.node(call).is_in_memory(&real_path) {
        // A tmpfs is half the size of the node's memory.
        (TMPFS_MAGIC, 1 << 20, 1 << 20)
    } else {
        let files = engine.node(call).list_files()?;
        let used_blocks = files.iter().map(|(_, metadata)| metadata.len().div_ceil(BLOCK_SIZE)).sum();
        let free_blocks =
            if engine.node(call).disk.fault.full { 0 } else { (TOTAL_BLOCKS / 2).saturating_sub(used_blocks) };
        (EXT4_SUPER_MAGIC, TOTAL_BLOCKS, free_blocks)
    };
    let statfs_fields = [
        fs_type,
        BLOCK_SIZE,
        total_blocks,
        free_blocks,
        free_blocks,
        TOTAL_INODES,
        TOTAL_INODES / 2,
        1,
        255,
        BLOCK_SIZE,
        0x20,
        0,
        0,
        0,
        0,
    ];
    call.memory().write_words(call.args[1], &statfs_fields)?;
    Ok(result)
}
