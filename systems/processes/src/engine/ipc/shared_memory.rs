//! System V shared memory. See shmop(2). The kernel stores the segments, but keys and IDs are private to the node, so
//! that clusters on one host never collide.

use std::collections::BTreeSet;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::{Action, Call, CallResult, Engine, sys};

/// The mode bit (`SHM_DEST`) of a segment that is destroyed after its last detach.
const SHM_DEST: u32 = 0o1000;

#[derive(Debug)]
pub(super) struct Segment {
    /// The segment's ID in the host kernel.
    host_id: i32,
    size_bytes: u64,
    creator_pid: i32,
    attach_time: Duration,
    detach_time: Duration,
    /// The PID of the last process to attach or detach the segment.
    last_pid: i32,
    /// Every address at which the segment has been attached.
    attach_addresses: BTreeSet<u64>,
}

impl Drop for Segment {
    fn drop(&mut self) {
        sys::remove_shm_segment(self.host_id);
    }
}

impl Engine {
    pub(crate) fn handle_shared_memory_call(&mut self, call: &Call) -> CallResult {
        let segments = &mut self.node(call).ipc.segments;
        segments
            .objects
            .retain(|_, object| object.mode & SHM_DEST == 0 || sys::shm_attach_count(object.inner.host_id).is_some());
        match call.number {
            S::shmget => {
                let [key, size_bytes, flags, ..] = call.args;
                let key = key as i32;
                if segments.find_by_key(key).is_some() {
                    let id = segments.get_or_create(key, flags as i32, Duration::ZERO, || Err(Errno::ENOENT))?;
                    let exceeds_segment_size = size_bytes > segments.find(id)?.inner.size_bytes;
                    return if exceeds_segment_size {
                        Err(Errno::EINVAL.into())
                    } else {
                        Ok(Action::Return(i64::from(id)))
                    };
                }
                if key != libc::IPC_PRIVATE && flags as i32 & libc::IPC_CREAT == 0 {
                    return Err(Errno::ENOENT.into());
                }
                let private_args = [libc::IPC_PRIVATE as u64, size_bytes, flags, 0, 0, 0];
                Ok(Action::with_callback(call.with_args(|args| *args = private_args), finish_shmget))
            }
            S::shmat => {
                let host_id = segments.find(call.int_arg(0))?.inner.host_id;
                let [_, address, flags, ..] = call.args;
                Ok(Action::with_callback(
                    call.with_args(|args| *args = [host_id as u64, address, flags, 0, 0, 0]),
                    finish_shmat,
                ))
            }
            S::shmdt => Ok(call.pass_then(finish_shmdt)),
            _ => self.handle_shmctl(call),
        }
    }

    fn handle_shmctl(&mut self, call: &Call) -> CallResult {
        let (id, address, wall_time) = (call.int_arg(0), call.args[2], self.wall_time(call));
        let object = self.node(call).ipc.segments.find(id)?;
        match call.int_arg(1) {
            libc::IPC_RMID => {
                (object.key, object.mode) = (libc::IPC_PRIVATE, object.mode | SHM_DEST);
                sys::remove_shm_segment(object.inner.host_id);
            }
            libc::IPC_SET => object.set_permissions(call, address, wall_time)?,
            libc::IPC_STAT => {
                let segment = &object.inner;
                let times = [segment.attach_time, segment.detach_time, object.ctime].map(|time| time.as_secs());
                let pids = u64::from(segment.creator_pid as u32) | u64::from(segment.last_pid as u32) << 32;
                let attach_count = sys::shm_attach_count(segment.host_id).unwrap_or_default();
                let shmid_ds =
                    [&object.permissions()[..], &[segment.size_bytes], &times, &[pids, attach_count, 0, 0]].concat();
                call.memory().write_words(address, &shmid_ds)?;
            }
            // Nothing is ever swapped out.
            libc::SHM_LOCK | libc::SHM_UNLOCK => {}
            _ => return Err(Errno::EINVAL.into()),
        }
        Ok(Action::Return(0))
    }
}

/// Registers a segment that the kernel has created, and returns its node-local ID.
fn finish_shmget(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    if result < 0 {
        return Ok(result);
    }
    let (wall_time, creator_pid) = (engine.wall_time(call), engine.process(call).virtual_pid);
    let [key, size_bytes, flags, ..] = call.args;
    let create_segment = || {
        Ok(Segment {
            host_id: result as i32,
            size_bytes,
            creator_pid,
            attach_time: Duration::ZERO,
            detach_time: Duration::ZERO,
            last_pid: 0,
            attach_addresses: BTreeSet::new(),
        })
    };
    Ok(i64::from(engine.node(call).ipc.segments.get_or_create(key as i32, flags as i32, wall_time, create_segment)?))
}

fn finish_shmat(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    let (wall_time, last_pid) = (engine.wall_time(call), engine.process(call).virtual_pid);
    if !(-4095..0).contains(&result) {
        let segment = &mut engine.node(call).ipc.segments.find(call.int_arg(0))?.inner;
        (segment.attach_time, segment.last_pid) = (wall_time, last_pid);
        segment.attach_addresses.insert(result as u64);
    }
    Ok(result)
}

/// Records a detach. The segment is found by address, because a child inherits its parent's segments without attaching
/// them.
#[expect(clippy::unnecessary_wraps, reason = "every result handler returns a Result")]
fn finish_shmdt(engine: &mut Engine, call: &Call, result: i64) -> CallResult<i64> {
    let (wall_time, last_pid) = (engine.wall_time(call), engine.process(call).virtual_pid);
    let mut segments = engine.node(call).ipc.segments.objects.values_mut().map(|object| &mut object.inner);
    if let Some(segment) =
        segments.find(|segment| segment.attach_addresses.contains(&call.args[0])).filter(|_| result == 0)
    {
        (segment.detach_time, segment.last_pid) = (wall_time, last_pid);
    }
    Ok(result)
}
