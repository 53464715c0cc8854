//! Handles `readlink`. Links in `/proc` contain real paths, which are replaced with the paths that programs see.

use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::NodeId;
use crate::engine::output::{OUTPUT_FILE_NAME, VISIBLE_LOG_PATH};
use crate::engine::{Action, Call, CallResult, Engine};

impl Engine {
    pub(crate) fn handle_readlink(&mut self, call: &Call) -> CallResult {
        Ok(Action::with_callback(self.translated_registers(call)?, translate_target))
    }

    /// Returns the target that programs see for a link in `/proc`.
    fn visible_target(&mut self, call: &Call, link: &Path) -> Option<PathBuf> {
        let (virtual_pid, thread_number) = (self.process(call).virtual_pid, self.tasks[call.thread].virtual_tid);
        match link.to_str()? {
            "/proc/self" => return Some(virtual_pid.to_string().into()),
            "/proc/thread-self" => return Some(format!("{virtual_pid}/task/{thread_number}").into()),
            _ => {}
        }
        let target = fs::read_link(link).ok()?;
        if target.is_absolute() {
            return Some(self.visible_path(call.node, &target));
        }
        // A pipe or a socket is named after its inode, as in `pipe:[1234]`.
        let (kind, inode) = target.to_str()?.strip_suffix(']')?.split_once(":[")?;
        inode.parse::<u64>().ok()?;
        let metadata = link.metadata().ok()?;
        Some(format!("{kind}:[{}]", self.node(call).disk.inodes.virtual_inode(metadata.dev(), metadata.ino())).into())
    }

    /// Converts a real path to the path that the node's programs see.
    pub(crate) fn visible_path(&self, node: NodeId, real_path: &Path) -> PathBuf {
        if let Some(directory) = self.proc_path_for_listing(node, real_path) {
            return directory;
        }
        let (files, system_dir) = (&self.nodes[node.0].files, self.nodes[node.0].system_dir());
        let (logical_path, _) = files.logical_path(real_path);
        match logical_path.strip_prefix(system_dir).map(Path::to_string_lossy) {
            Ok(name) if name == OUTPUT_FILE_NAME => VISIBLE_LOG_PATH.into(),
            // A generated file, such as `_proc_meminfo`.
            Ok(name) if name.starts_with('_') => name.replace('_', "/").into(),
            _ if logical_path.starts_with("/proc") => self.with_visible_ids(&logical_path),
            _ => match logical_path.strip_prefix(&self.dir) {
                Ok(relative_path) => Path::new("/").join(relative_path),
                Err(_) => files.visible_path(logical_path),
            },
        }
    }

    /// Replaces the real process and thread ids in a path below `/proc`.
    fn with_visible_ids(&self, real_path: &Path) -> PathBuf {
        let mut visible_path = PathBuf::new();
        for component in real_path {
            let is_id = visible_path.as_os_str() == "/proc" || visible_path.ends_with("task");
            let tid =
                component.to_str().filter(|_| is_id).and_then(|component| component.parse().ok()).map(Pid::from_raw);
            match tid.and_then(|tid| self.tasks.thread_by_tid(tid)) {
                Some(thread) => visible_path.push(thread.virtual_tid.to_string()),
                None => visible_path.push(component),
            }
        }
        visible_path
    }
}

/// Replaces the target that the kernel returned for a link in `/proc`.
fn translate_target(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    if result < 0 {
        return Ok(result);
    }
    let link = engine.real_path_of(call)?;
    let target = link.starts_with("/proc").then(|| engine.visible_target(call, &link)).flatten();
    let Some(target) = target else { return Ok(result) };
    let buf_index = if call.number == S::readlink { 1 } else { 2 };
    let target = target.as_os_str().as_bytes();
    let target = &target[..target.len().min(call.args[buf_index + 1] as usize)];
    call.memory().write(call.args[buf_index], target)?;
    Ok(target.len() as i64)
}
