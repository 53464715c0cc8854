//! The table of all traced processes and threads in a cluster.
//!
//! A thread has three identifiers:
//!
//! - Its [`ThreadId`] is unique within the run and deterministic. The engine orders threads only by this ID.
//! - Its *virtual ID*, also called its *number*, is the thread ID that the programs on its node see. This ID is also
//!   deterministic.
//! - Its *tid* is the thread ID on the host, which `ptrace` and `waitpid` use. The tid differs between runs.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Index;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use nix::unistd::Pid;

use crate::NodeId;
use crate::engine::{Call, Process, ProcessId, Thread, ThreadId};

/// The live processes and threads of all nodes.
#[derive(Debug, Default)]
pub(crate) struct TaskTable {
    // A process is removed only after all of its threads, so indexing by `Thread::process` cannot panic.
    pub(crate) processes: BTreeMap<ProcessId, Process>,
    // Only `insert_thread`, `renumber_thread` and `remove_thread` may change the keys or a `Thread::tid`.
    pub(crate) threads: BTreeMap<ThreadId, Thread>,
    // The reverse index of `Thread::tid`. Its order differs between runs, so it must never be iterated.
    ids_by_tid: BTreeMap<Pid, ThreadId>,
    // IDs start at 1 and are never reused, even after a node restarts.
    last_id: u64,
    // New threads whose first stop arrived before their parent's clone event. They are not in `threads` yet.
    pub(crate) early_stops: BTreeSet<Pid>,
}

/// Looks up a live thread. Panics if the thread has exited.
impl Index<ThreadId> for TaskTable {
    type Output = Thread;

    fn index(&self, id: ThreadId) -> &Thread {
        &self.threads[&id]
    }
}

/// Looks up a live process. Panics if the process has exited.
impl Index<ProcessId> for TaskTable {
    type Output = Process;

    fn index(&self, id: ProcessId) -> &Process {
        &self.processes[&id]
    }
}

impl TaskTable {
    /// Returns the ID for a new thread. A process has the same ID as its first thread.
    pub(crate) fn allocate_id(&mut self) -> ThreadId {
        self.last_id += 1;
        ThreadId(self.last_id)
    }

    /// Adds a thread under an ID from [`TaskTable::allocate_id`].
    pub(crate) fn insert_thread(&mut self, id: ThreadId, thread: Thread) {
        self.ids_by_tid.insert(thread.tid, id);
        self.threads.insert(id, thread);
    }

    /// Gives a thread a new host tid and virtual ID. A thread that calls `execve` inherits both from its thread group
    /// leader.
    pub(crate) fn renumber_thread(&mut self, id: ThreadId, tid: Pid, virtual_tid: i32) {
        let thread = self.thread_mut(id);
        let old_tid = std::mem::replace(&mut thread.tid, tid);
        thread.virtual_tid = virtual_tid;
        self.ids_by_tid.remove(&old_tid);
        self.ids_by_tid.insert(tid, id);
    }

    /// Removes a thread and returns it. The caller must already have removed it from the scheduler's queues.
    pub(crate) fn remove_thread(&mut self, id: ThreadId) -> Option<Thread> {
        let thread = self.threads.remove(&id)?;
        // The tid may already belong to another thread.
        if self.id_by_tid(thread.tid) == Some(id) {
            self.ids_by_tid.remove(&thread.tid);
        }
        Some(thread)
    }

    /// Returns a live thread. Panics if the thread has exited.
    pub(crate) fn thread_mut(&mut self, id: ThreadId) -> &mut Thread {
        self.threads.get_mut(&id).expect("only exited threads are removed")
    }

    /// Returns a process that has not exited.
    pub(crate) fn process_mut(&mut self, id: ProcessId) -> &mut Process {
        self.processes.get_mut(&id).expect("only exited processes are removed")
    }

    /// Returns the ID of the thread that has this tid on the host.
    pub(crate) fn id_by_tid(&self, tid: Pid) -> Option<ThreadId> {
        self.ids_by_tid.get(&tid).copied()
    }

    /// Returns the thread that has this tid on the host.
    pub(crate) fn thread_by_tid(&self, tid: Pid) -> Option<&Thread> {
        self.threads.get(&self.id_by_tid(tid)?)
    }

    /// Returns the threads of a node in the order of their creation.
    pub(crate) fn node_threads(&self, node: NodeId) -> impl Iterator<Item = (ThreadId, &Thread)> {
        self.threads.iter().filter(move |(_, thread)| thread.node == node).map(|(&id, thread)| (id, thread))
    }

    /// Returns the threads of a process, in creation order.
    pub(crate) fn process_threads(&self, process: ProcessId) -> impl Iterator<Item = &Thread> {
        self.threads.values().filter(move |thread| thread.process == process)
    }

    /// Returns the processes of a node, in creation order.
    pub(crate) fn node_processes(&self, node: NodeId) -> impl Iterator<Item = &Process> {
        self.processes.values().filter(move |process| process.node == node)
    }

    /// Returns the IDs of the matching threads, in creation order.
    pub(crate) fn thread_ids(&self, matches: impl Fn(&Thread) -> bool) -> Vec<ThreadId> {
        self.threads.iter().filter(|(_, thread)| matches(thread)).map(|(&id, _)| id).collect()
    }

    /// Returns the IDs of the matching processes, in creation order.
    pub(crate) fn process_ids(&self, matches: impl Fn(&Process) -> bool) -> Vec<ProcessId> {
        self.processes.iter().filter(|(_, process)| matches(process)).map(|(&id, _)| id).collect()
    }

    /// Returns the process that has this virtual PID on a node, or `ESRCH`.
    pub(crate) fn find_process(&self, node: NodeId, virtual_pid: i32) -> Result<ProcessId, Errno> {
        let entry =
            self.processes.iter().find(|(_, process)| process.node == node && process.virtual_pid == virtual_pid);
        entry.map(|(&id, _)| id).ok_or(Errno::ESRCH)
    }

    /// Returns the thread that has this virtual ID on a node, or `ESRCH`.
    pub(crate) fn find_thread(&self, node: NodeId, virtual_tid: i32) -> Result<ThreadId, Errno> {
        let entry = self.node_threads(node).find(|(_, thread)| thread.virtual_tid == virtual_tid);
        entry.map(|(id, _)| id).ok_or(Errno::ESRCH)
    }

    /// Returns the host tid of the thread that has this virtual ID on a node, or `ESRCH`.
    pub(crate) fn host_tid(&self, node: NodeId, virtual_tid: i32) -> Result<Pid, Errno> {
        self.find_thread(node, virtual_tid).map(|id| self.threads[&id].tid)
    }

    /// Returns whether the process with this virtual PID has exited and its parent has not reaped it yet.
    pub(crate) fn is_zombie(&self, node: NodeId, virtual_pid: i32) -> bool {
        self.node_processes(node).any(|process| process.zombie_children.contains_key(&virtual_pid))
    }

    /// Returns whether the caller is its process's thread group leader and the process has other threads.
    pub(crate) fn is_leader_with_siblings(&self, call: &Call) -> bool {
        let has_siblings = self.process_threads(call.process).count() > 1;
        self.processes[&call.process].pid == call.tid && has_siblings
    }

    /// Returns whether the thread `exited_thread` was killed because its sibling `running_thread` is calling `execve`.
    pub(crate) fn is_killed_by_exec(&self, running_thread: ThreadId, exited_thread: ThreadId) -> bool {
        let thread = &self.threads[&running_thread];
        is_in_exec(thread) && running_thread != exited_thread && self.threads[&exited_thread].process == thread.process
    }

    /// Returns the tid to pass to `waitpid` while a thread runs, or `None` if the engine must wait for any thread.
    ///
    /// Waiting for one tid is faster, but is wrong in two cases. The kernel reports the exit of a thread group leader
    /// only after the exits of its siblings, and a thread that calls `execve` can get another tid.
    pub(crate) fn waitpid_target(&self, id: ThreadId) -> Option<Pid> {
        let thread = &self.threads[&id];
        (self.processes[&thread.process].pid != thread.tid && !is_in_exec(thread)).then_some(thread.tid)
    }

    /// Returns the process whose address space `process` runs in: its parent after `vfork`, and otherwise itself.
    pub(crate) fn memory_owner(&self, process: ProcessId) -> ProcessId {
        let vfork_parent = self.threads.values().find(|thread| thread.awaits_vfork_child(process));
        vfork_parent.map_or(process, |thread| thread.process)
    }

    /// Adds to the CPU time of a thread and of its process. Either may have exited.
    pub(crate) fn charge_cpu_time(&mut self, process: ProcessId, id: ThreadId, time: Duration) {
        if let Some(process) = self.processes.get_mut(&process) {
            process.cpu_time += time;
        }
        if let Some(thread) = self.threads.get_mut(&id) {
            thread.cpu_time += time;
        }
    }
}

/// Returns whether the thread's most recent system call is `execve` or `execveat`.
fn is_in_exec(thread: &Thread) -> bool {
    [libc::SYS_execve, libc::SYS_execveat].contains(&(thread.entry_registers.orig_rax as i64))
}
