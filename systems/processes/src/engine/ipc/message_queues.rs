//! System V message queues. See msgop(2).

use std::collections::VecDeque;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::{Action, Call, CallResult, Engine, ThreadId, Wait};

/// The maximum size of a message.
const MAX_MESSAGE_BYTES: u64 = 8192;
/// The default capacity of a queue.
const DEFAULT_CAPACITY_BYTES: u64 = 16384;

#[derive(Debug, Default)]
pub(super) struct MessageQueue {
    /// The type and contents of each message, oldest first.
    messages: VecDeque<(i64, Vec<u8>)>,
    capacity_bytes: u64,
    /// The wall-clock time and PID of the last `msgsnd`.
    last_send: (Duration, i32),
    /// The wall-clock time and PID of the last `msgrcv`.
    last_receive: (Duration, i32),
}

impl MessageQueue {
    fn used_bytes(&self) -> u64 {
        self.messages.iter().map(|(_, text)| text.len() as u64).sum()
    }

    /// Returns whether one more message fits. As on Linux, the capacity also limits the number of messages.
    fn has_room(&self, bytes: u64) -> bool {
        self.used_bytes() + bytes <= self.capacity_bytes && (self.messages.len() as u64) < self.capacity_bytes
    }

    /// Returns the index of the message that `msgrcv` receives for this message type and these flags.
    fn find_message(&self, msgtyp: i64, flags: i32) -> Option<usize> {
        let types = || self.messages.iter().map(|(message_type, _)| *message_type);
        match msgtyp {
            0 => (!self.messages.is_empty()).then_some(0),
            1.. => types().position(|mtype| (mtype == msgtyp) == (flags & libc::MSG_EXCEPT == 0)),
            _ => {
                let lowest_type = types().min().filter(|&lowest_type| lowest_type <= msgtyp.saturating_neg())?;
                types().position(|mtype| mtype == lowest_type)
            }
        }
    }
}

impl Engine {
    pub(crate) fn handle_message_queue_call(&mut self, call: &Call) -> CallResult {
        let wall_time = self.wall_time(call);
        let pid = self.process(call).virtual_pid;
        if call.number == S::msgget {
            let create_queue =
                || Ok(MessageQueue { capacity_bytes: DEFAULT_CAPACITY_BYTES, ..MessageQueue::default() });
            let id =
                self.node(call).ipc.queues.get_or_create(call.int_arg(0), call.int_arg(1), wall_time, create_queue)?;
            return Ok(Action::Return(i64::from(id)));
        }
        if call.number == S::msgctl {
            return self.handle_msgctl(call, wall_time);
        }
        let (id, address, size, memory) = (call.int_arg(0), call.args[1], call.args[2], call.memory());
        let node = self.node(call);
        let previous_wait = node.ipc.waiters.remove(&call.thread);
        let queue = match node.ipc.queues.find(id) {
            Err(_) if previous_wait.is_some() => return Err(Errno::EIDRM.into()),
            lookup => &mut lookup?.inner,
        };
        let flags = call.int_arg(if call.number == S::msgsnd { 3 } else { 4 });
        let result = if call.number == S::msgsnd {
            let mtype = memory.read_u64(address)? as i64;
            if mtype < 1 || size > MAX_MESSAGE_BYTES {
                return Err(Errno::EINVAL.into());
            }
            queue.has_room(size).then(|| {
                queue.messages.push_back((mtype, memory.read_bytes(address + 8, size as usize)?));
                queue.last_send = (wall_time, pid);
                Ok::<u64, Errno>(0)
            })
        } else {
            queue.find_message(call.args[3] as i64, flags).map(|index| {
                let length = queue.messages[index].1.len() as u64;
                if length > size && flags & libc::MSG_NOERROR == 0 {
                    return Err(Errno::E2BIG);
                }
                let (mtype, text) = queue.messages.remove(index).expect("the entry was looked up above");
                let copied_bytes = length.min(size);
                memory.write(address, &[&mtype.to_le_bytes()[..], &text[..copied_bytes as usize]].concat())?;
                queue.last_receive = (wall_time, pid);
                Ok(copied_bytes)
            })
        };
        match result {
            Some(result) => {
                node.needs_readiness_check = true;
                Ok(Action::Return(result? as i64))
            }
            None if flags & libc::IPC_NOWAIT != 0 => {
                Err(if call.number == S::msgsnd { Errno::EAGAIN } else { Errno::ENOMSG }.into())
            }
            None => {
                node.ipc.waiters.insert(call.thread, id);
                Ok(Action::Wait(Wait::Condition(can_resume), None))
            }
        }
    }

    fn handle_msgctl(&mut self, call: &Call, wall_time: Duration) -> CallResult {
        let (id, address) = (call.int_arg(0), call.args[2]);
        let node = self.node(call);
        let object = node.ipc.queues.find(id)?;
        match call.int_arg(1) {
            libc::IPC_RMID => {
                node.ipc.queues.objects.remove(&id);
                node.needs_readiness_check = true;
            }
            libc::IPC_SET => {
                object.set_permissions(call, address, wall_time)?;
                object.inner.capacity_bytes = call.memory().read_u64(address + 88)?;
                node.needs_readiness_check = true;
            }
            libc::IPC_STAT => {
                let queue = &object.inner;
                let times = [queue.last_send.0, queue.last_receive.0, object.ctime].map(|time| time.as_secs());
                let last_pids = queue.last_send.1 as u64 | (queue.last_receive.1 as u64) << 32;
                let remaining_fields =
                    [queue.used_bytes(), queue.messages.len() as u64, queue.capacity_bytes, last_pids, 0, 0];
                call.memory().write_words(address, &[&object.permissions()[..], &times, &remaining_fields].concat())?;
            }
            _ => return Err(Errno::EINVAL.into()),
        }
        Ok(Action::Return(0))
    }
}

/// Returns whether a blocked thread can continue: its message fits, a matching message has arrived, or its queue was
/// removed.
fn can_resume(engine: &Engine, id: ThreadId) -> bool {
    let thread = &engine.tasks[id];
    let ipc = &engine.nodes[thread.node.0].ipc;
    let Some(queue) = ipc.waiters.get(&id).and_then(|queue| ipc.queues.objects.get(queue)) else { return true };
    let (number, args) = thread.syscall();
    if number == Some(S::msgsnd) {
        return queue.inner.has_room(args[2]);
    }
    queue.inner.find_message(args[3] as i64, args[4] as i32).is_some()
}
