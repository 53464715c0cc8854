//! Tracks changes to memory-mapped files. No system call reports these changes, so the engine compares each file with a
//! snapshot.

use std::fs::{self, File};
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use super::content::WRITEBACK_DELAY;
use super::snapshot::Snapshot;
use crate::engine::{Action, Call, CallResult, DescriptorKind, Engine};
use crate::{Error, NodeId};

impl Engine {
    /// Handles an `mmap` that lets the program modify a file, by taking a snapshot of the file.
    pub(crate) fn handle_mmap(&mut self, call: &Call) -> CallResult {
        let fd = call.int_arg(4);
        let descriptor = self.descriptor(call, fd)?;
        if descriptor.kind != DescriptorKind::File || descriptor.inode == self.node(call).log_inode {
            return Ok(Action::PassToKernel);
        }

        let snapshot_dir = self.node(call).system_dir();
        let content = self.disk_with_file(call.node, descriptor.inode).track(descriptor.inode, u64::MAX);
        if content.snapshot.is_none() {
            let snapshot = File::open(call.fd_path(fd)).and_then(|file| Snapshot::new(&file, &snapshot_dir));
            content.snapshot = Some(snapshot.map_err(Error::system("copying a memory-mapped file"))?);
        }
        Ok(Action::PassToKernel)
    }

    /// Syncs the mapped files once in each [`WRITEBACK_DELAY`], because the time of a write to a mapping is unknown.
    pub(crate) fn write_back_mapped_files(&mut self) -> Result<(), Error> {
        let period = self.time.now().as_secs() / WRITEBACK_DELAY.as_secs();
        for node in &mut self.nodes {
            if std::mem::replace(&mut node.disk.writeback_period, period) != period {
                node.sync_mapped_files()?;
            }
        }
        Ok(())
    }

    /// Notes the files on a node's disk that have a writable mapping but no snapshot, before its processes are killed.
    /// The engine does not intercept `mprotect`, which runtimes call far too often.
    pub(crate) fn find_untracked_mappings(&mut self, id: NodeId) {
        let node = &mut self.nodes[id.0];
        let volumes = node.volumes();
        for process in self.tasks.node_processes(id) {
            let maps = fs::read_to_string(format!("/proc/{}/maps", process.pid)).unwrap_or_default();
            for (.., path) in maps.lines().filter(|line| line.contains(" rw-s ")).filter_map(parse_shared_mapping) {
                let path = Path::new(path);
                let Ok(metadata) = path.metadata() else { continue };
                let is_tracked = node.disk.files.get(&metadata.ino()).is_some_and(|file| file.snapshot.is_some());
                if !is_tracked && volumes.iter().any(|volume| path.starts_with(volume)) {
                    node.disk.untracked_mappings.insert(node.files.visible_path(node.files.logical_path(path).0));
                }
            }
        }
    }

    /// Implements `msync` by marking the mapped file ranges as durable, or by recording a failed sync if `should_fail`
    /// is set.
    pub(super) fn sync_mappings(&mut self, call: &Call, should_fail: bool) -> CallResult<()> {
        let [start, length, ..] = call.args;
        let maps = fs::read_to_string(format!("/proc/{}/maps", call.tid)).unwrap_or_default();
        for (mapping, offset, inode, path) in maps.lines().filter_map(parse_shared_mapping) {
            let overlap = start.max(mapping.start)..start.saturating_add(length).min(mapping.end);
            if overlap.is_empty() {
                continue;
            }
            let Some(content) = self.disk_with_file(call.node, inode).files.get_mut(&inode) else { continue };
            let file_range = overlap.start - mapping.start + offset..overlap.end - mapping.start + offset;
            // A deleted file does not survive a power loss, so it needs no tracking.
            let Ok(file) = File::open(path) else { continue };
            let length = file.metadata().map_or(0, |metadata| metadata.len());
            let result = if should_fail {
                content.mark_sync_failed(&file, length)
            } else {
                content.mark_range_synced(&file, &(file_range.start..file_range.end.min(length)))
            };
            result.map_err(Error::system("syncing a memory-mapped file"))?;
        }
        Ok(())
    }
}

/// Parses a line of `/proc/<tid>/maps` into the address range, file offset, inode and path. Returns `None` unless it is
/// a shared file mapping.
pub(crate) fn parse_shared_mapping(line: &str) -> Option<(Range<u64>, u64, u64, &str)> {
    let path = &line[line.find('/')?..];
    let mut fields = line.split_whitespace();
    let (start, end) = fields.next()?.split_once('-')?;
    let (perms, offset, _, inode) = (fields.next()?, fields.next()?, fields.next()?, fields.next()?);
    let parse_hex = |text| u64::from_str_radix(text, 16).ok();
    let inode = inode.parse().ok().filter(|&inode| inode != 0 && perms.ends_with('s'))?;
    Some((parse_hex(start)?..parse_hex(end)?, parse_hex(offset)?, inode, path))
}
