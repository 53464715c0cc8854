//! Handles calls that change a file's length, timestamps or permissions. Timestamps come from the node's clock rather
//! than the host's.

use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::{Action, Call, CallResult, Engine, arch};

impl Engine {
    pub(crate) fn handle_attribute_change(&mut self, call: &Call) -> CallResult {
        if matches!(call.number, S::fchmod | S::fchown) {
            self.reopen_as_private_copy(call, call.fd())?;
        }
        let mut registers = self.translated_registers(call)?;
        if matches!(call.number, S::chown | S::lchown | S::fchown | S::fchownat) {
            // A node's only user owns all files. Its ID means nothing on the host, so the real owner stays the same.
            let owner_index = if call.number == S::fchownat { 2 } else { 1 };
            registers = arch::with_args(&registers, |args| args[owner_index..][..2].fill(u32::MAX.into()));
        }
        if matches!(call.number, S::truncate | S::ftruncate) {
            let path = self.real_path_of(call)?;
            self.before_resize(call.node, &path, call.args[1])?;
        }
        Ok(Action::with_callback(registers, finish_attribute_change))
    }
}

fn finish_attribute_change(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    if result != 0 {
        return Ok(result);
    }
    let path = engine.real_path_of(call)?;
    // The only symlinks left to follow are descriptor links in `/proc`.
    let metadata = if path.starts_with("/proc") { path.metadata() } else { path.symlink_metadata() };
    let Ok(metadata) = metadata else { return Ok(result) };
    let wall_time = engine.wall_time(call);
    let disk = &mut engine.node(call).disk;
    match call.number {
        S::truncate | S::ftruncate => disk.inodes.record_modified(metadata.ino(), wall_time),
        S::utime | S::utimes | S::utimensat | S::futimesat => {
            let previous_times = disk.inodes.times(metadata.ino()).map(|times| (times.accessed, times.modified));
            let (accessed, modified) = requested_times(call, &metadata, previous_times, wall_time)?;
            disk.inodes.set_times(metadata.ino(), accessed, modified, wall_time);
        }
        _ => disk.inodes.record_status_change(metadata.ino(), wall_time),
    }
    Ok(result)
}

/// Returns the access and modification times that a `utime`-family call has set. Explicit times are read back from the
/// real file.
fn requested_times(
    call: &Call,
    metadata: &Metadata,
    previous_times: Option<(Duration, Duration)>,
    now: Duration,
) -> Result<(Duration, Duration), Errno> {
    let to_duration = |seconds: i64, nanoseconds: i64| Duration::new(seconds.max(0) as u64, nanoseconds as u32);
    let explicit_times =
        (to_duration(metadata.atime(), metadata.atime_nsec()), to_duration(metadata.mtime(), metadata.mtime_nsec()));
    let times_address = if matches!(call.number, S::utime | S::utimes) { call.args[1] } else { call.args[2] };
    if times_address == 0 {
        return Ok((now, now));
    }
    if call.number != S::utimensat {
        return Ok(explicit_times);
    }
    let previous_times = previous_times.unwrap_or(explicit_times);
    let resolve_time = |nsec_offset, requested_time, old_time| {
        Ok(match call.memory().read_u64(times_address + nsec_offset)? as i64 {
            libc::UTIME_NOW => now,
            libc::UTIME_OMIT => old_time,
            _ => requested_time,
        })
    };
    Ok((resolve_time(8, explicit_times.0, previous_times.0)?, resolve_time(24, explicit_times.1, previous_times.1)?))
}
