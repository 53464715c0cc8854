//! Semaphores in sets: semop(2).

use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::tasks::{ProcessId, ThreadId, Wait};

/// The largest value, and what a set and a call have at most.
const MOST: i32 = 32767;
const MOST_IN_SET: u64 = 32000;
const MOST_STEPS: u64 = 500;

const GETPID: i32 = 11;
const GETVAL: i32 = 12;
const GETALL: i32 = 13;
const GETNCNT: i32 = 14;
const GETZCNT: i32 = 15;
const SETVAL: i32 = 16;
const SETALL: i32 = 17;

#[derive(Debug)]
pub(super) struct Set {
    semaphores: Vec<Semaphore>,
    used: Duration,
}

#[derive(Clone, Debug, Default)]
struct Semaphore {
    value: i32,
    /// The process that changed it last.
    by: i32,
    /// What is given back when a process ends (`SEM_UNDO`).
    undo: Vec<(ProcessId, i32)>,
}

/// A step of `semop`.
#[derive(Clone, Copy, Debug)]
struct Step {
    semaphore: usize,
    change: i32,
    flags: i32,
}

impl Set {
    /// The values after all steps, or the first that has to wait.
    fn after(&self, steps: &[Step]) -> Result<Result<Vec<i32>, Step>, Errno> {
        let mut values: Vec<i32> = self.semaphores.iter().map(|semaphore| semaphore.value).collect();
        for step in steps {
            let value = values.get_mut(step.semaphore).ok_or(Errno::EFBIG)?;
            if (step.change == 0 && *value != 0) || *value + step.change < 0 {
                return Ok(Err(*step));
            }
            *value += step.change;
            if *value > MOST {
                return Err(Errno::ERANGE);
            }
        }
        Ok(Ok(values))
    }
}

impl Engine {
    pub(crate) fn handle_semaphores(&mut self, call: &Call) -> Result<Action, Fault> {
        self.undo_semaphores(call);
        let wall = self.wall(call);
        match call.number {
            S::semget => {
                let count = call.args[1];
                let sets = &mut self.node(call).ipc.sets;
                let new = || match count {
                    1..=MOST_IN_SET => {
                        Ok(Set { semaphores: vec![Semaphore::default(); count as usize], used: Duration::ZERO })
                    }
                    _ => Err(Errno::EINVAL),
                };
                let id = sets.get(call.int(0), call.int(2), wall, new)?;
                if count > sets.find(id)?.it.semaphores.len() as u64 {
                    return Err(Errno::EINVAL.into());
                }
                Ok(Action::Answer(i64::from(id)))
            }
            S::semctl => self.control_semaphores(call, wall),
            _ => self.change_semaphores(call, wall),
        }
    }

    /// Gives back what processes that have ended took.
    fn undo_semaphores(&mut self, call: &Call) {
        let processes = &self.tasks.processes;
        for set in self.nodes[call.node.0].ipc.sets.all.values_mut() {
            for semaphore in &mut set.it.semaphores {
                let (kept, undone) =
                    std::mem::take(&mut semaphore.undo).into_iter().partition(|(id, _)| processes.contains_key(id));
                semaphore.undo = kept;
                let undone: Vec<(ProcessId, i32)> = undone;
                for (_, change) in undone {
                    semaphore.value = (semaphore.value + change).clamp(0, MOST);
                }
            }
        }
    }

    fn change_semaphores(&mut self, call: &Call, wall: Duration) -> Result<Action, Fault> {
        let steps = steps(call)?;
        let (process, number) = (call.process, self.process(call).number);
        let ipc = &mut self.nodes[call.node.0].ipc;
        let waited = ipc.waiting.remove(&call.thread);
        let set = match ipc.sets.find(call.int(0)) {
            Err(_) if waited.is_some() => return Err(Errno::EIDRM.into()),
            found => &mut found?.it,
        };
        match set.after(&steps)? {
            Ok(values) => {
                for (semaphore, value) in set.semaphores.iter_mut().zip(values) {
                    semaphore.value = value;
                }
                for step in &steps {
                    let semaphore = &mut set.semaphores[step.semaphore];
                    semaphore.by = number;
                    if step.flags & libc::SEM_UNDO != 0 {
                        semaphore.undo.push((process, -step.change));
                    }
                }
                set.used = wall;
                self.node(call).may_be_ready = true;
                Ok(Action::Answer(0))
            }
            Err(step) if step.flags & libc::IPC_NOWAIT != 0 => Err(Errno::EAGAIN.into()),
            Err(_) => {
                ipc.waiting.insert(call.thread, call.int(0));
                let time = if call.number == S::semtimedop { call.args[3] } else { 0 };
                let deadline = match time {
                    0 => None,
                    address => Some(self.deadline(call, call.memory().timespec(address)?)),
                };
                Ok(Action::Wait(Wait::Until(may_go_on), deadline))
            }
        }
    }

    fn control_semaphores(&mut self, call: &Call, wall: Duration) -> Result<Action, Fault> {
        let [_, at, _, argument, ..] = call.args;
        let (id, command, memory) = (call.int(0), call.int(2), call.memory());
        if matches!(command, GETNCNT | GETZCNT) {
            return self.count_waiting(call, id, at as usize, command == GETZCNT);
        }
        let number = self.process(call).number;
        let node = self.node(call);
        let object = node.ipc.sets.find(id)?;
        if matches!(command, GETPID | GETVAL | SETVAL) && at >= object.it.semaphores.len() as u64 {
            return Err(Errno::EINVAL.into());
        }
        let answer = match command {
            libc::IPC_RMID => {
                node.ipc.sets.all.remove(&id);
                node.may_be_ready = true;
                0
            }
            libc::IPC_SET => object.set(call, argument, wall).map(|()| 0)?,
            libc::IPC_STAT => {
                let times = [object.it.used.as_secs(), 0, object.changed.as_secs(), 0];
                let count = [object.it.semaphores.len() as u64, 0, 0];
                memory.write_words(argument, &[&object.permissions()[..], &times, &count].concat())?;
                0
            }
            GETPID => object.it.semaphores[at as usize].by,
            GETVAL => object.it.semaphores[at as usize].value,
            GETALL => {
                let values = object.it.semaphores.iter().flat_map(|semaphore| (semaphore.value as u16).to_le_bytes());
                memory.write(argument, &values.collect::<Vec<u8>>())?;
                0
            }
            SETVAL | SETALL => {
                let count = object.it.semaphores.len();
                let values: Vec<(usize, i32)> = if command == SETVAL {
                    vec![(at as usize, argument as i32)]
                } else {
                    let bytes = memory.bytes(argument, count * 2)?;
                    bytes
                        .chunks_exact(2)
                        .map(|two| i32::from(u16::from_le_bytes([two[0], two[1]])))
                        .enumerate()
                        .collect()
                };
                if values.iter().any(|(_, value)| !(0..=MOST).contains(value)) {
                    return Err(Errno::ERANGE.into());
                }
                for (at, value) in values {
                    // What was to be undone is so now.
                    object.it.semaphores[at] = Semaphore { value, by: number, undo: Vec::new() };
                }
                object.changed = wall;
                node.may_be_ready = true;
                0
            }
            _ => return Err(Errno::EINVAL.into()),
        };
        Ok(Action::Answer(i64::from(answer)))
    }

    /// How many threads wait until a semaphore grows, or until it is zero.
    fn count_waiting(&mut self, call: &Call, id: i32, at: usize, for_zero: bool) -> Result<Action, Fault> {
        let ipc = &self.nodes[call.node.0].ipc;
        let set = &ipc.sets.all.get(&id).ok_or(Errno::EINVAL)?.it;
        let waits_here = |thread: &ThreadId| {
            let step = self.waiting_step(*thread, set);
            step.is_some_and(|step| step.semaphore == at && (step.change == 0) == for_zero)
        };
        let count = ipc.waiting.iter().filter(|(thread, of)| **of == id && waits_here(thread)).count();
        Ok(Action::Answer(count as i64))
    }

    /// The step for which a thread waits; `None` if it need not.
    fn waiting_step(&self, thread: ThreadId, set: &Set) -> Option<Step> {
        let thread = self.tasks.threads.get(&thread)?;
        let (_, args) = crate::engine::processor::call(&thread.entry);
        let steps = read_steps(crate::engine::memory::Memory(thread.tid), args[1], args[2]).ok()?;
        set.after(&steps).ok()?.err()
    }
}

/// Whether a thread that waits has something to do: all its steps can be made, or its set is gone, or a process has ended that gives back.
fn may_go_on(engine: &Engine, id: ThreadId) -> bool {
    let ipc = &engine.nodes[engine.tasks.threads[&id].node.0].ipc;
    let Some(set) = ipc.waiting.get(&id).and_then(|set| ipc.sets.all.get(set)) else { return true };
    let mut undo = set.it.semaphores.iter().flat_map(|semaphore| &semaphore.undo);
    undo.any(|(process, _)| !engine.tasks.processes.contains_key(process)) || engine.waiting_step(id, &set.it).is_none()
}

fn steps(call: &Call) -> Result<Vec<Step>, Errno> {
    read_steps(call.memory(), call.args[1], call.args[2])
}

fn read_steps(memory: crate::engine::memory::Memory, address: u64, count: u64) -> Result<Vec<Step>, Errno> {
    match count {
        0 => return Err(Errno::EINVAL),
        1..=MOST_STEPS => {}
        _ => return Err(Errno::E2BIG),
    }
    let bytes = memory.bytes(address, count as usize * 6)?;
    let step = |six: &[u8]| Step {
        semaphore: usize::from(u16::from_le_bytes([six[0], six[1]])),
        change: i32::from(i16::from_le_bytes([six[2], six[3]])),
        flags: i32::from(i16::from_le_bytes([six[4], six[5]])),
    };
    Ok(bytes.chunks_exact(6).map(step).collect())
}
