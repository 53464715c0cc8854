//! Message queues: msgop(2).

use std::collections::VecDeque;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::tasks::{ThreadId, Wait};

/// The longest message, and what a queue holds unless somebody says otherwise.
const LONGEST_BYTES: u64 = 8192;
const ROOM_BYTES: u64 = 16384;

#[derive(Debug)]
pub(super) struct Queue {
    messages: VecDeque<(i64, Vec<u8>)>,
    room_bytes: u64,
    sent: (Duration, i32),
    received: (Duration, i32),
}

impl Queue {
    fn bytes(&self) -> u64 {
        self.messages.iter().map(|(_, text)| text.len() as u64).sum()
    }

    fn has_room(&self, bytes: u64) -> bool {
        self.bytes() + bytes <= self.room_bytes && self.messages.len() as u64 <= self.room_bytes
    }

    /// The place of the message that a receiver of this kind gets.
    fn wanted(&self, kind: i64, flags: i32) -> Option<usize> {
        let kinds = || self.messages.iter().map(|(kind, _)| *kind);
        match kind {
            0 => (!self.messages.is_empty()).then_some(0),
            1.. => kinds().position(|it| (it == kind) == (flags & libc::MSG_EXCEPT == 0)),
            _ => {
                let least = kinds().min().filter(|&least| least <= kind.saturating_neg())?;
                kinds().position(|it| it == least)
            }
        }
    }
}

impl Engine {
    pub(crate) fn handle_queues(&mut self, call: &Call) -> Result<Action, Fault> {
        let wall = self.wall(call);
        let number = self.process(call).number;
        if call.number == S::msgget {
            let none = (Duration::ZERO, 0);
            let new = || Ok(Queue { messages: VecDeque::new(), room_bytes: ROOM_BYTES, sent: none, received: none });
            return Ok(Action::Answer(i64::from(self.node(call).ipc.queues.get(
                call.int(0),
                call.int(1),
                wall,
                new,
            )?)));
        }
        if call.number == S::msgctl {
            return self.control_queue(call, wall);
        }
        let (id, address, size, memory) = (call.int(0), call.args[1], call.args[2], call.memory());
        let node = self.node(call);
        let waited = node.ipc.waiting.remove(&call.thread);
        let queue = match node.ipc.queues.find(id) {
            Err(_) if waited.is_some() => return Err(Errno::EIDRM.into()),
            found => &mut found?.it,
        };
        let flags = call.int(if call.number == S::msgsnd { 3 } else { 4 });
        let answer = if call.number == S::msgsnd {
            let kind = memory.word(address)? as i64;
            if kind < 1 || size > LONGEST_BYTES {
                return Err(Errno::EINVAL.into());
            }
            queue.has_room(size).then_some(()).map(|()| {
                queue.messages.push_back((kind, memory.bytes(address + 8, size as usize)?));
                queue.sent = (wall, number);
                Ok::<u64, Errno>(0)
            })
        } else {
            queue.wanted(call.args[3] as i64, flags).map(|place| {
                let length = queue.messages[place].1.len() as u64;
                if length > size && flags & libc::MSG_NOERROR == 0 {
                    return Err(Errno::E2BIG);
                }
                let (kind, text) = queue.messages.remove(place).expect("the entry was looked up above");
                let kept = length.min(size);
                memory.write(address, &[&kind.to_le_bytes()[..], &text[..kept as usize]].concat())?;
                queue.received = (wall, number);
                Ok(kept)
            })
        };
        match answer {
            Some(answer) => {
                node.may_be_ready = true;
                Ok(Action::Answer(answer? as i64))
            }
            None if flags & libc::IPC_NOWAIT != 0 => {
                Err(if call.number == S::msgsnd { Errno::EAGAIN } else { Errno::ENOMSG }.into())
            }
            None => {
                node.ipc.waiting.insert(call.thread, id);
                Ok(Action::Wait(Wait::Until(may_go_on), None))
            }
        }
    }

    fn control_queue(&mut self, call: &Call, wall: Duration) -> Result<Action, Fault> {
        let (id, address) = (call.int(0), call.args[2]);
        let node = self.node(call);
        let object = node.ipc.queues.find(id)?;
        match call.int(1) {
            libc::IPC_RMID => {
                node.ipc.queues.all.remove(&id);
                node.may_be_ready = true;
            }
            libc::IPC_SET => {
                object.set(call, address, wall)?;
                object.it.room_bytes = call.memory().word(address + 88)?;
                node.may_be_ready = true;
            }
            libc::IPC_STAT => {
                let queue = &object.it;
                let times = [queue.sent.0, queue.received.0, object.changed].map(|time| time.as_secs());
                let by = queue.sent.1 as u64 | (queue.received.1 as u64) << 32;
                let counts = [queue.bytes(), queue.messages.len() as u64, queue.room_bytes, by, 0, 0];
                call.memory().write_words(address, &[&object.permissions()[..], &times, &counts].concat())?;
            }
            _ => return Err(Errno::EINVAL.into()),
        }
        Ok(Action::Answer(0))
    }
}

/// Whether there is room for what a thread sends, or a message that it wants, or its queue is gone.
fn may_go_on(engine: &Engine, id: ThreadId) -> bool {
    let thread = &engine.tasks.threads[&id];
    let ipc = &engine.nodes[thread.node.0].ipc;
    let Some(queue) = ipc.waiting.get(&id).and_then(|queue| ipc.queues.all.get(queue)) else { return true };
    let (number, args) = crate::engine::processor::call(&thread.entry);
    if number == S::msgsnd.id() as u64 {
        return queue.it.has_room(args[2]);
    }
    queue.it.wanted(args[3] as i64, args[4] as i32).is_some()
}
