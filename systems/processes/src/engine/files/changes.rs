//! Calls that give a file another length, other times, or other permissions: its times are the node's, not the real ones.

use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::tasks::After;

impl Engine {
    pub(super) fn handle_change(&mut self, call: &Call) -> Result<Action, Fault> {
        if matches!(call.number, S::fchmod | S::fchown) {
            self.reopen_privately(call, call.int(0))?;
        }
        let registers = self.translated_registers(call)?;
        if matches!(call.number, S::truncate | S::ftruncate) {
            let (path, now) = (self.real_path_of(call)?, self.time.now());
            self.node(call).disk.resizes(&path, call.args[1], now)?;
        }
        Ok(Action::Then(registers, After::Follow(changed)))
    }
}

fn changed(engine: &mut Engine, call: &Call, result: i64) -> Result<i64, Fault> {
    if result != 0 {
        return Ok(result);
    }
    let path = engine.real_path_of(call)?;
    // The only link left to follow is one in `/proc` that stands for a descriptor.
    let found = if path.starts_with("/proc") { path.metadata() } else { path.symlink_metadata() };
    let Ok(found) = found else { return Ok(result) };
    let wall = engine.wall(call);
    let disk = &mut engine.node(call).disk;
    match call.number {
        S::truncate | S::ftruncate => disk.inodes.changed(found.ino(), wall),
        S::utime | S::utimes | S::utimensat | S::futimesat => {
            let known = disk.inodes.times(found.ino()).map(|times| (times.accessed, times.modified));
            let (accessed, modified) = times_set(call, &found, known, wall)?;
            disk.inodes.set(found.ino(), accessed, modified, wall);
        }
        _ => disk.inodes.touched(found.ino(), wall),
    }
    Ok(result)
}

/// When a file was read and changed by what the program says: the real file has the times that it named.
fn times_set(
    call: &Call,
    found: &Metadata,
    known: Option<(Duration, Duration)>,
    now: Duration,
) -> Result<(Duration, Duration), Errno> {
    let time = |seconds: i64, nanoseconds: i64| Duration::new(seconds.max(0) as u64, nanoseconds as u32);
    let named = (time(found.atime(), found.atime_nsec()), time(found.mtime(), found.mtime_nsec()));
    let address = if matches!(call.number, S::utime | S::utimes) { call.args[1] } else { call.args[2] };
    if address == 0 {
        return Ok((now, now));
    }
    if call.number != S::utimensat {
        return Ok(named);
    }
    let known = known.unwrap_or(named);
    let chosen = |place, named, known| {
        Ok(match call.memory().word(address + place)? as i64 {
            libc::UTIME_NOW => now,
            libc::UTIME_OMIT => known,
            _ => named,
        })
    };
    Ok((chosen(8, named.0, known.0)?, chosen(24, named.1, known.1)?))
}
