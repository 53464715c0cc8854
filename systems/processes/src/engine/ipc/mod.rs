//! System V semaphores, message queues and shared memory, which outlive the processes that use them. See sysvipc(7).

mod message_queues;
mod semaphores;
mod shared_memory;

use std::collections::BTreeMap;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;

use self::message_queues::MessageQueue;
use self::semaphores::SemaphoreSet;
use self::shared_memory::Segment;
use crate::engine::identity::VIRTUAL_UID;
use crate::engine::{Call, ThreadId};

/// A node's System V IPC objects. They last until the node loses power.
#[derive(Debug, Default)]
pub(crate) struct Ipc {
    semaphore_sets: IpcTable<SemaphoreSet>,
    queues: IpcTable<MessageQueue>,
    segments: IpcTable<Segment>,
    /// The ID of the object that each blocked thread waits on. If that object is removed, the thread gets `EIDRM`.
    waiters: BTreeMap<ThreadId, i32>,
}

#[derive(Debug)]
struct IpcTable<T> {
    objects: BTreeMap<i32, IpcObject<T>>,
    last_id: i32,
}

impl<T> Default for IpcTable<T> {
    fn default() -> IpcTable<T> {
        IpcTable { objects: BTreeMap::new(), last_id: -1 }
    }
}

#[derive(Debug)]
struct IpcObject<T> {
    key: i32,
    mode: u32,
    ctime: Duration,
    inner: T,
}

impl<T> IpcTable<T> {
    fn find_by_key(&self, key: i32) -> Option<i32> {
        self.objects.iter().find(|(_, object)| key != libc::IPC_PRIVATE && object.key == key).map(|(&id, _)| id)
    }

    /// Implements `semget`, `msgget` and `shmget`. Returns the ID of the object with this key, creating the object if
    /// needed.
    fn get_or_create(
        &mut self,
        key: i32,
        flags: i32,
        wall_time: Duration,
        create: impl FnOnce() -> Result<T, Errno>,
    ) -> Result<i32, Errno> {
        if let Some(id) = self.find_by_key(key) {
            let exclusive_flags = libc::IPC_CREAT | libc::IPC_EXCL;
            return if flags & exclusive_flags == exclusive_flags { Err(Errno::EEXIST) } else { Ok(id) };
        }
        if key != libc::IPC_PRIVATE && flags & libc::IPC_CREAT == 0 {
            return Err(Errno::ENOENT);
        }
        let object = IpcObject { key, mode: flags as u32 & 0o777, ctime: wall_time, inner: create()? };
        self.last_id += 1;
        self.objects.insert(self.last_id, object);
        Ok(self.last_id)
    }

    fn find(&mut self, id: i32) -> Result<&mut IpcObject<T>, Errno> {
        self.objects.get_mut(&id).ok_or(Errno::EINVAL)
    }
}

impl<T> IpcObject<T> {
    /// Returns the `ipc_perm` structure that every `IPC_STAT` result begins with.
    fn permissions(&self) -> [u64; 6] {
        let (key, user) = (u64::from(self.key as u32), u64::from(VIRTUAL_UID));
        [key | user << 32, user | user << 32, user | u64::from(self.mode) << 32, 0, 0, 0]
    }

    /// Implements `IPC_SET`. Only the mode is updated, because there is only one user.
    fn set_permissions(&mut self, call: &Call, address: u64, wall_time: Duration) -> Result<(), Errno> {
        self.mode = call.memory().read_u32(address + 20)? & 0o777;
        self.ctime = wall_time;
        Ok(())
    }
}
