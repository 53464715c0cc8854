//! Supports `inotify`, which reports file changes to programs in the order in which they happened.

use std::fs;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::fs::MetadataExt;
use std::rc::{Rc, Weak};

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};

use crate::engine::{Call, CallResult, Engine};

/// The size of `struct inotify_event` without its name: `wd`, `mask`, `cookie` and `len`.
const EVENT_HEADER_BYTES: usize = 16;

impl Engine {
    /// Handles `inotify_add_watch`, and records that the file is watched.
    pub(crate) fn handle_inotify_add_watch(&mut self, call: &Call) -> CallResult {
        if is_inotify_fd(call, call.fd()) {
            let instance = Rc::downgrade(&self.copy_descriptor(call, call.fd())?);
            let Watchers(instances) = &mut self.node(call).disk.watchers;
            instances.retain(|known| known.strong_count() > 0 && !known.ptr_eq(&instance));
            instances.push(instance);
        }
        let translated_call = self.translate_paths(call)?;
        if let [Some(file), _] = &translated_call.files
            && let Ok(metadata) = file.path().symlink_metadata()
            && !metadata.is_dir()
        {
            self.node(call).disk.watched_inodes.insert(metadata.ino());
        }
        Ok(translated_call.action())
    }
}

/// The inotify instances of a node.
#[derive(Debug, Default)]
pub(crate) struct Watchers(Vec<Weak<OwnedFd>>);

impl Watchers {
    /// Discards the events that the engine's own `work` causes. That is impossible behind unread events.
    pub(crate) fn hide_events<T>(&self, work: impl FnOnce() -> T) -> T {
        let has_events = |instance: &OwnedFd| {
            poll(&mut [PollFd::new(instance.as_fd(), PollFlags::POLLIN)], PollTimeout::ZERO) == Ok(1)
        };
        let idle_instances: Vec<_> =
            self.0.iter().filter_map(Weak::upgrade).filter(|instance| !has_events(instance)).collect();
        let result = work();
        for instance in idle_instances {
            while has_events(&instance) && nix::unistd::read(&instance, &mut [0; 4096]).is_ok() {}
        }
        result
    }
}

/// Returns whether a descriptor is an inotify instance.
pub(crate) fn is_inotify_fd(call: &Call, fd: i32) -> bool {
    let link = fs::read_link(call.fd_path(fd));
    link.is_ok_and(|link| link.as_os_str() == "anon_inode:inotify")
}

/// Rewrites the cookies in the events that a program has read. The kernel's cookie, which pairs the two events of a
/// rename, counts renames on the whole host.
pub(crate) fn rewrite_inotify_cookies(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    let Ok(bytes_read) = usize::try_from(result) else { return Ok(result) };
    let mut events = call.memory().read_bytes(call.args[1], bytes_read)?;
    let mut offset = 0;
    while let Some(event) = events.get_mut(offset..offset + EVENT_HEADER_BYTES) {
        let read_u32 = |field_offset: usize| {
            u32::from_le_bytes(event[field_offset..field_offset + 4].try_into().expect("4 bytes"))
        };
        let (cookie, name_length) = (read_u32(8), read_u32(12));
        if cookie != 0 {
            event[8..12].copy_from_slice(&engine.node(call).disk.rename_cookies.virtual_cookie(cookie).to_le_bytes());
        }
        offset += EVENT_HEADER_BYTES + name_length as usize;
    }
    call.memory().write(call.args[1], &events)?;
    Ok(result)
}

/// Maps the kernel's rename cookies to deterministic values.
#[derive(Debug, Default)]
pub(crate) struct RenameCookies {
    last_virtual_cookie: u32,
    last_host_cookie: u32,
}

impl RenameCookies {
    /// Returns the virtual cookie. The two events of a rename are adjacent, so only the last cookie needs to be
    /// remembered.
    fn virtual_cookie(&mut self, host_cookie: u32) -> u32 {
        if self.last_host_cookie != host_cookie {
            (self.last_virtual_cookie, self.last_host_cookie) = (self.last_virtual_cookie + 1, host_cookie);
        }
        self.last_virtual_cookie
    }
}
