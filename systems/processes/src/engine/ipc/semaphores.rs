//! System V semaphore sets. See semop(2).

use std::time::Duration;

use nix::errno::Errno;
use nix::libc::{self, GETALL, GETNCNT, GETPID, GETVAL, GETZCNT, SETALL, SETVAL};
use syscalls::Sysno as S;

use crate::engine::{Action, Call, CallResult, Engine, Memory, ProcessId, ThreadId, Wait};

/// The maximum value of a semaphore.
const MAX_SEMAPHORE_VALUE: i32 = 32767;
const MAX_SEMAPHORES_PER_SET: u64 = 32000;
const MAX_OPS_PER_CALL: u64 = 500;

#[derive(Debug)]
pub(super) struct SemaphoreSet {
    semaphores: Vec<Semaphore>,
    last_op_time: Duration,
}

#[derive(Clone, Debug, Default)]
struct Semaphore {
    value: i32,
    /// The PID of the last process to change the semaphore.
    last_pid: i32,
    /// The adjustments to apply when each process exits (`SEM_UNDO`).
    undo_adjustments: Vec<(ProcessId, i32)>,
}

/// One operation of a `semop` call (`struct sembuf`).
#[derive(Clone, Copy, Debug)]
struct SemOp {
    sem_num: usize,
    delta: i32,
    flags: i32,
}

impl SemaphoreSet {
    /// Returns the values after applying all operations, or the first operation that would block. The set is not
    /// modified.
    fn try_apply(&self, ops: &[SemOp]) -> Result<Result<Vec<i32>, SemOp>, Errno> {
        let mut values: Vec<i32> = self.semaphores.iter().map(|semaphore| semaphore.value).collect();
        for op in ops {
            let value = values.get_mut(op.sem_num).ok_or(Errno::EFBIG)?;
            if (op.delta == 0 && *value != 0) || *value + op.delta < 0 {
                return Ok(Err(*op));
            }
            *value += op.delta;
            if *value > MAX_SEMAPHORE_VALUE {
                return Err(Errno::ERANGE);
            }
        }
        Ok(Ok(values))
    }
}

impl Engine {
    pub(crate) fn handle_semaphore_call(&mut self, call: &Call) -> CallResult {
        self.apply_semaphore_undo(call);
        let wall_time = self.wall_time(call);
        match call.number {
            S::semget => {
                let nsems = call.args[1];
                let sets = &mut self.node(call).ipc.semaphore_sets;
                let create_set = || match nsems {
                    1..=MAX_SEMAPHORES_PER_SET => Ok(SemaphoreSet {
                        semaphores: vec![Semaphore::default(); nsems as usize],
                        last_op_time: Duration::ZERO,
                    }),
                    _ => Err(Errno::EINVAL),
                };
                let id = sets.get_or_create(call.int_arg(0), call.int_arg(2), wall_time, create_set)?;
                if nsems > sets.find(id)?.inner.semaphores.len() as u64 {
                    return Err(Errno::EINVAL.into());
                }
                Ok(Action::Return(i64::from(id)))
            }
            S::semctl => self.handle_semctl(call, wall_time),
            _ => self.handle_semop(call, wall_time),
        }
    }

    /// Applies the `SEM_UNDO` adjustments of processes that have exited.
    fn apply_semaphore_undo(&mut self, call: &Call) {
        let processes = &self.tasks.processes;
        for set in self.nodes[call.node.0].ipc.semaphore_sets.objects.values_mut() {
            for semaphore in &mut set.inner.semaphores {
                for (_, adjustment) in semaphore.undo_adjustments.extract_if(.., |(id, _)| !processes.contains_key(id))
                {
                    semaphore.value = (semaphore.value + adjustment).clamp(0, MAX_SEMAPHORE_VALUE);
                }
            }
        }
    }

    fn handle_semop(&mut self, call: &Call, wall_time: Duration) -> CallResult {
        let ops = read_ops(call.memory(), call.args[1], call.args[2])?;
        let (process, pid) = (call.process, self.process(call).virtual_pid);
        let ipc = &mut self.nodes[call.node.0].ipc;
        let previous_wait = ipc.waiters.remove(&call.thread);
        let set = match ipc.semaphore_sets.find(call.int_arg(0)) {
            Err(_) if previous_wait.is_some() => return Err(Errno::EIDRM.into()),
            lookup => &mut lookup?.inner,
        };
        match set.try_apply(&ops)? {
            Ok(values) => {
                for (semaphore, value) in set.semaphores.iter_mut().zip(values) {
                    semaphore.value = value;
                }
                for op in &ops {
                    let semaphore = &mut set.semaphores[op.sem_num];
                    semaphore.last_pid = pid;
                    if op.flags & libc::SEM_UNDO != 0 {
                        semaphore.undo_adjustments.push((process, -op.delta));
                    }
                }
                set.last_op_time = wall_time;
                self.node(call).needs_readiness_check = true;
                Ok(Action::Return(0))
            }
            Err(op) if op.flags & libc::IPC_NOWAIT != 0 => Err(Errno::EAGAIN.into()),
            Err(_) => {
                ipc.waiters.insert(call.thread, call.int_arg(0));
                let timeout_address = if call.number == S::semtimedop { call.args[3] } else { 0 };
                let deadline = match timeout_address {
                    0 => None,
                    address => Some(self.deadline_after(call, call.memory().read_timespec(address)?)),
                };
                Ok(Action::Wait(Wait::Condition(can_resume), deadline))
            }
        }
    }

    fn handle_semctl(&mut self, call: &Call, wall_time: Duration) -> CallResult {
        let [_, semnum, _, argument, ..] = call.args;
        let (id, command, memory) = (call.int_arg(0), call.int_arg(2), call.memory());
        if matches!(command, GETNCNT | GETZCNT) {
            return self.count_semaphore_waiters(call, id, semnum as usize, command == GETZCNT);
        }
        let pid = self.process(call).virtual_pid;
        let node = self.node(call);
        let object = node.ipc.semaphore_sets.find(id)?;
        if matches!(command, GETPID | GETVAL | SETVAL) && semnum >= object.inner.semaphores.len() as u64 {
            return Err(Errno::EINVAL.into());
        }
        let result = match command {
            libc::IPC_RMID => {
                node.ipc.semaphore_sets.objects.remove(&id);
                node.needs_readiness_check = true;
                0
            }
            libc::IPC_SET => object.set_permissions(call, argument, wall_time).map(|()| 0)?,
            libc::IPC_STAT => {
                let times = [object.inner.last_op_time.as_secs(), 0, object.ctime.as_secs(), 0];
                let remaining_fields = [object.inner.semaphores.len() as u64, 0, 0];
                memory.write_words(argument, &[&object.permissions()[..], &times, &remaining_fields].concat())?;
                0
            }
            GETPID => object.inner.semaphores[semnum as usize].last_pid,
            GETVAL => object.inner.semaphores[semnum as usize].value,
            GETALL => {
                let values =
                    object.inner.semaphores.iter().flat_map(|semaphore| (semaphore.value as u16).to_le_bytes());
                memory.write(argument, &values.collect::<Vec<u8>>())?;
                0
            }
            SETVAL | SETALL => {
                let semaphore_count = object.inner.semaphores.len();
                let values: Vec<(usize, i32)> = if command == SETVAL {
                    vec![(semnum as usize, argument as i32)]
                } else {
                    let bytes = memory.read_bytes(argument, semaphore_count * 2)?;
                    bytes.as_chunks().0.iter().map(|&pair| i32::from(u16::from_le_bytes(pair))).enumerate().collect()
                };
                if values.iter().any(|(_, value)| !(0..=MAX_SEMAPHORE_VALUE).contains(value)) {
                    return Err(Errno::ERANGE.into());
                }
                for (semnum, value) in values {
                    // Setting a value clears its pending undo adjustments.
                    object.inner.semaphores[semnum] = Semaphore { value, last_pid: pid, undo_adjustments: Vec::new() };
                }
                object.ctime = wall_time;
                node.needs_readiness_check = true;
                0
            }
            _ => return Err(Errno::EINVAL.into()),
        };
        Ok(Action::Return(i64::from(result)))
    }

    /// Returns the number of threads that are waiting for a semaphore to increase, or to reach zero if `for_zero` is
    /// set.
    fn count_semaphore_waiters(&mut self, call: &Call, id: i32, semnum: usize, for_zero: bool) -> CallResult {
        let ipc = &self.nodes[call.node.0].ipc;
        let set = &ipc.semaphore_sets.objects.get(&id).ok_or(Errno::EINVAL)?.inner;
        let is_waiter = |thread: &ThreadId| {
            let op = self.blocking_semaphore_op(*thread, set);
            op.is_some_and(|op| op.sem_num == semnum && (op.delta == 0) == for_zero)
        };
        let count = ipc.waiters.iter().filter(|(thread, set_id)| **set_id == id && is_waiter(thread)).count();
        Ok(Action::Return(count as i64))
    }

    /// Returns the operation that blocks a thread, or `None` if the thread can continue.
    fn blocking_semaphore_op(&self, thread: ThreadId, set: &SemaphoreSet) -> Option<SemOp> {
        let thread = self.tasks.threads.get(&thread)?;
        let (_, args) = thread.syscall();
        let ops = read_ops(Memory(thread.tid), args[1], args[2]).ok()?;
        set.try_apply(&ops).ok()?.err()
    }
}

/// Returns whether a blocked thread should retry: all its operations can complete, its set was removed, or an exited
/// process has undo adjustments.
fn can_resume(engine: &Engine, id: ThreadId) -> bool {
    let ipc = &engine.nodes[engine.tasks[id].node.0].ipc;
    let Some(set) = ipc.waiters.get(&id).and_then(|set| ipc.semaphore_sets.objects.get(set)) else { return true };
    let mut undo_adjustments = set.inner.semaphores.iter().flat_map(|semaphore| &semaphore.undo_adjustments);
    undo_adjustments.any(|(process, _)| !engine.tasks.processes.contains_key(process))
        || engine.blocking_semaphore_op(id, &set.inner).is_none()
}

fn read_ops(memory: Memory, sops: u64, nsops: u64) -> Result<Vec<SemOp>, Errno> {
    match nsops {
        0 => return Err(Errno::EINVAL),
        1..=MAX_OPS_PER_CALL => {}
        _ => return Err(Errno::E2BIG),
    }
    let bytes = memory.read_bytes(sops, nsops as usize * 6)?;
    let parse_op = |sembuf: &[u8; 6]| SemOp {
        sem_num: usize::from(u16::from_le_bytes([sembuf[0], sembuf[1]])),
        delta: i32::from(i16::from_le_bytes([sembuf[2], sembuf[3]])),
        flags: i32::from(i16::from_le_bytes([sembuf[4], sembuf[5]])),
    };
    Ok(bytes.as_chunks().0.iter().map(parse_op).collect())
}
