//! `statfs`: the free space of the node's disk, which is no real one.

use std::os::unix::fs::MetadataExt;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::files::about::is_made_up;
use crate::engine::tasks::After;
use crate::engine::vfs::NODE;

/// Every node has a disk of 64 GiB, of which half is in use before its programs write anything.
const BLOCKS: u64 = 16 << 20;
const BLOCK: u64 = 4096;
const FILES: u64 = 4 << 20;

/// What `f_type` says of ext4 and of tmpfs.
const EXT4: u64 = 0xef53;
const TMPFS: u64 = 0x0102_1994;

/// The filesystems of every node, as `/proc/self/mountinfo` has them.
const MOUNTS: [(&str, &str, &str, &str); 6] = [
    ("8:2", "/", "ext4", "/dev/sda2"),
    ("8:1", NODE, "ext4", "/dev/sda1"),
    ("0:20", "/proc", "proc", "proc"),
    ("0:21", "/sys", "sysfs", "sysfs"),
    ("0:22", "/dev", "devtmpfs", "devtmpfs"),
    ("0:24", "/dev/shm", "tmpfs", "tmpfs"),
];

/// What a file says that lists the filesystems; `None` for any other.
pub(super) fn mounts(path: &[u8]) -> Option<String> {
    let lines: Vec<String> = match path {
        b"/proc/self/mountinfo" => {
            let line = |((device, folder, kind, source), number): (&(&str, &str, &str, &str), i32)| {
                format!("{number} 21 {device} / {folder} rw,relatime - {kind} {source} rw\n")
            };
            MOUNTS.iter().zip(21..).map(line).collect()
        }
        b"/proc/mounts" | b"/proc/self/mounts" | b"/etc/mtab" => {
            let line = |(_, folder, kind, source): &(&str, &str, &str, &str)| {
                format!("{source} {folder} {kind} rw,relatime 0 0\n")
            };
            MOUNTS.iter().map(line).collect()
        }
        _ => return None,
    };
    Some(lines.concat())
}

impl Engine {
    pub(super) fn handle_space(&mut self, call: &Call) -> Result<Action, Fault> {
        let registers = self.translated_registers(call)?;
        Ok(Action::Then(registers, After::Follow(rewrite_answer)))
    }

    /// The blocks that files of the node take.
    fn blocks_used(&mut self, call: &Call) -> Result<u64, Fault> {
        let node = self.node(call);
        Ok(node.files()?.iter().map(|(_, found)| found.len().div_ceil(BLOCK)).sum())
    }
}

/// The kernel found the filesystem.
fn rewrite_answer(engine: &mut Engine, call: &Call, result: i64) -> Result<i64, Fault> {
    if result != 0 {
        return Ok(result);
    }
    let path = engine.real_path_of(call)?;
    let Ok(found) = path.metadata() else { return Ok(result) };
    let real = path.canonicalize().unwrap_or_default();
    // What the kernel makes up has no space at all.
    if is_made_up(found.dev()) {
        return Ok(result);
    }
    let (kind, blocks, free) = if engine.node(call).is_in_memory(&real) {
        // half of the machine's memory
        (TMPFS, 1 << 20, 1 << 20)
    } else {
        let used = engine.blocks_used(call)?;
        let free = if engine.node(call).disk.is_full() { 0 } else { (BLOCKS / 2).saturating_sub(used) };
        (EXT4, BLOCKS, free)
    };
    let words = [kind, BLOCK, blocks, free, free, FILES, FILES / 2, 1, 255, BLOCK, 0x20, 0, 0, 0, 0];
    call.memory().write_words(call.args[1], &words)?;
    Ok(result)
}
