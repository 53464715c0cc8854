//! Handles the lifecycle of threads and processes: clone, fork, exec and exit.

use std::cell::OnceCell;
use std::fs;

use nix::libc;
use nix::unistd::Pid;

use crate::engine::delivery::SignalStatus;
use crate::engine::direct_calls::CallSites;
use crate::engine::sys::{self, Exit, ResumeMode, StopReason};
use crate::engine::tasks::Zombie;
use crate::engine::timers::TIMERFD_ID_BASE;
use crate::engine::turn::{event_tid, ignore_esrch, resume_past_interrupts};
use crate::engine::{Call, Engine, ExitAction, Memory, Process, ProcessId, ResumeAction, Thread, ThreadId, Wait};
use crate::{Error, Event};

impl Engine {
    /// Handles a ptrace event stop for clone, fork, vfork or exec. Returns whether the thread can keep running.
    pub(crate) fn handle_ptrace_event(&mut self, id: ThreadId, event: i32) -> Result<bool, Error> {
        match event {
            libc::PTRACE_EVENT_EXEC => self.handle_exec_event(id).map(|()| true),
            libc::PTRACE_EVENT_CLONE | libc::PTRACE_EVENT_FORK => self.register_child(id).map(|_| true),
            libc::PTRACE_EVENT_VFORK => {
                let child = self.register_child(id)?;
                self.block_thread(id, Wait::VforkChild(child), None);
                Ok(false)
            }
            _ => Ok(true),
        }
    }

    /// Registers the thread or process that thread `id` has just created, and returns the new thread's process.
    fn register_child(&mut self, id: ThreadId) -> Result<ProcessId, Error> {
        let Thread { tid, node, process: parent_process, entry_registers, .. } = self.tasks[id];
        let child_tid = event_tid(tid)?;
        // The child's initial stop may have been reported before the parent's event.
        if !self.tasks.early_stops.remove(&child_tid) {
            sys::wait(Some(child_tid)).map_err(Error::system("waiting for a new thread"))?;
        }
        let new_thread_id = self.tasks.allocate_id();
        self.nodes[node.0].last_tid += 1;
        let virtual_tid = self.nodes[node.0].last_tid;
        let Some(ExitAction::Clone { is_thread, parent_tid_ptr, child_tid_ptr, child_virtual_tid }) =
            &mut self.thread(id).exit_action
        else {
            return Err(Error::System {
                what: "tracing a new thread that has no matching clone call",
                error: std::io::ErrorKind::Other.into(),
            });
        };
        *child_virtual_tid = Some(virtual_tid);
        let creates_thread = *is_thread;
        let tid_addresses = [(tid, *parent_tid_ptr), (child_tid, *child_tid_ptr)];
        for (target_tid, address) in tid_addresses.into_iter().filter(|&(_, address)| address != 0) {
            // Ignore a bad address, because the kernel's own write to it failed too.
            let _ = Memory(target_tid).write(address, &virtual_tid.to_le_bytes());
        }
        let process = if creates_thread { parent_process } else { ProcessId(new_thread_id.0) };
        if !creates_thread {
            let parent = &self.tasks[parent_process];
            self.watchdog.watch(child_tid, node, &parent.program_name);
            let child_process = parent.new_child(
                parent_process,
                child_tid,
                virtual_tid,
                self.nodes[node.0].clock.time_since_run_start(),
            );
            self.tasks.processes.insert(process, child_process);
        }
        self.tasks.insert_thread(new_thread_id, Thread::new(child_tid, virtual_tid, process, node, entry_registers));
        self.run_queue.insert(new_thread_id);
        self.check_threads(node, process)?;
        Ok(process)
    }

    /// Handles `execve` by a non-leader thread. The calling thread takes over the leader's thread ID, and the old
    /// leader disappears.
    pub(crate) fn replace_leader(&mut self, id: ThreadId, leader: ThreadId) {
        if let Some(Thread { tid, virtual_tid, .. }) = self.remove_exited_thread(leader) {
            self.tasks.renumber_thread(id, tid, virtual_tid);
        }
    }

    /// Resets the per-program state of a process after `execve`, and prepares the new program to run.
    fn handle_exec_event(&mut self, id: ThreadId) -> Result<(), Error> {
        let Thread { tid, process, .. } = self.tasks[id];
        let process_state = self.tasks.process_mut(process);
        process_state.descriptors.clear();
        process_state.call_sites = CallSites::default();
        process_state.comm_name = OnceCell::new();
        process_state.spin_loops.clear();
        process_state.timers.retain(|timer_id, _| !(0..TIMERFD_ID_BASE).contains(timer_id));
        if let Ok(program) = fs::read_link(format!("/proc/{tid}/exe")) {
            self.host_files.record_read(&program);
            process_state.program_name = program.file_name().unwrap_or_default().to_string_lossy().into_owned();
        }
        let thread = self.thread(id);
        (thread.exit_action, thread.breakpoint_count) = (None, 0);
        resume_past_interrupts(tid, ResumeMode::UntilSyscallExit, Some(tid))?;
        self.release_event_files_after_exec(process);
        self.prepare_loaded_program(id)?;
        self.resume_vfork_parents(process);
        Ok(())
    }

    /// Resumes the threads that are suspended in `vfork` waiting for `process`.
    fn resume_vfork_parents(&mut self, process: ProcessId) {
        self.wake_all(ResumeAction::Resume, |thread| thread.awaits_vfork_child(process));
    }

    /// Handles `exit` by a thread group leader while other threads keep running. The kernel reports the leader's exit
    /// only after the other threads have exited, so this polls `/proc` until the leader is a zombie.
    pub(crate) fn handle_leader_exit(&mut self, call: &Call) -> Result<(), Error> {
        self.release_robust_mutexes(call.thread);
        ignore_esrch(sys::resume(call.tid, ResumeMode::Continue, 0))?;
        let is_zombie = |stat: &str| stat.rsplit(") ").next().is_some_and(|rest| rest.starts_with('Z'));
        while fs::read_to_string(format!("/proc/{}/stat", call.tid)).is_ok_and(|stat| !is_zombie(&stat)) {
            std::thread::yield_now();
        }
        self.run_queue.remove(call.thread);
        Ok(())
    }

    /// Handles the exit of a thread, either on its own or together with its whole process.
    pub(crate) fn handle_thread_exit(&mut self, id: ThreadId, exit: Exit) -> Result<(), Error> {
        let Some(thread) = self.remove_exited_thread(id) else { return Ok(()) };
        let siblings = self.tasks.thread_ids(|sibling| sibling.process == thread.process);
        if thread.exited_alone()
            && siblings.iter().any(|&id| self.tasks[id].wait.is_some() || self.run_queue.contains(id))
        {
            self.wake_joiners(thread.process);
            return Ok(());
        }
        let exit = self.reap_threads(thread.process)?.unwrap_or(exit);
        self.handle_process_exit(thread.process, exit);
        Ok(())
    }

    /// Waits for the remaining threads of a dying process, and removes them. Returns the status of the last thread.
    fn reap_threads(&mut self, process: ProcessId) -> Result<Option<Exit>, Error> {
        // The kernel reports the leader's exit only after all other threads have been reaped.
        let leader = self.tasks[process].pid;
        let mut threads = self.tasks.thread_ids(|thread| thread.process == process);
        threads.sort_by_key(|id| self.tasks[*id].tid == leader);

        let mut exit = None;
        for id in threads {
            exit = Some(wait_for_exit(self.tasks[id].tid)?);
            self.remove_exited_thread(id);
        }
        Ok(exit)
    }

    fn handle_process_exit(&mut self, id: ProcessId, exit: Exit) {
        self.release_event_files(id, |_| true);
        let Some(process) = self.tasks.processes.remove(&id) else { return };
        self.watchdog.unwatch(process.pid);
        self.log_process_exit(&process, exit);
        self.record_exit_for_gdb(id, exit);
        let node = &mut self.nodes[process.node.0];
        node.exited_pids.insert(process.pid.as_raw(), process.virtual_pid);
        node.needs_readiness_check = true;
        node.execs.record_exit(id, exit.status());
        self.signals.io_owners.remove(&id);
        self.resume_vfork_parents(id);
        self.reparent_children(id, &process);
        // A parent that ignores `SIGCHLD` has no zombie children.
        if let Some(parent) = process.parent
            && let Some(parent_state) = self.tasks.processes.get_mut(&parent)
        {
            if SignalStatus::read(parent_state.pid).is_some_and(|signals| !signals.ignores(libc::SIGCHLD)) {
                let cpu_time = process.cpu_time + process.children_cpu_time;
                let zombie = Zombie { pid: process.pid, pgid: process.pgid, cpu_time };
                parent_state.zombie_children.insert(process.virtual_pid, zombie);
            }
            self.wake_waiting_parent(parent);
            self.signals.mark_maybe_pending(parent);
        }
        if self.nodes[process.node.0].main == Some(id) {
            self.handle_main_exit(&process, exit);
        }
    }

    /// Reparents the live and zombie children of an exited process to the nearest subreaper, if there is one.
    fn reparent_children(&mut self, id: ProcessId, process: &Process) {
        let mut subreaper = process.parent;
        while let Some(ancestor) = subreaper.filter(|ancestor| !self.tasks[*ancestor].is_subreaper) {
            subreaper = self.tasks[ancestor].parent;
        }
        for orphan in self.tasks.processes.values_mut().filter(|child| child.parent == Some(id)) {
            orphan.parent = subreaper;
        }
        if let Some(subreaper) = subreaper {
            self.tasks.process_mut(subreaper).zombie_children.extend(process.zombie_children.clone());
            self.wake_waiting_parent(subreaper);
        }
    }

    /// Handles the exit of a node's main process. If the process daemonized, the daemon becomes the node's main
    /// process.
    fn handle_main_exit(&mut self, process: &Process, exit: Exit) {
        let is_daemon = |candidate: &Process| {
            candidate.node == process.node
                && candidate.exec_number.is_none()
                && candidate.parent.is_none()
                && candidate.session_id != process.session_id
        };
        let daemon = self.tasks.processes.iter().find(|(_, candidate)| is_daemon(candidate)).map(|(&id, _)| id);
        let node = &mut self.nodes[process.node.0];
        node.main = daemon.filter(|_| exit == Exit::Code(0));
        if node.main.is_some() {
            return;
        }
        self.collect_stdout();
        self.events.push(Event::Exited { node: process.node, status: exit.status() });
    }

    /// Kills and reaps every process that matches the predicate.
    pub(crate) fn kill_all(&mut self, should_kill: impl Fn(&Process) -> bool) -> Result<(), Error> {
        let victims = self.tasks.process_ids(should_kill);
        for id in &victims {
            sys::kill(self.tasks[*id].pid, libc::SIGKILL);
        }
        for id in victims {
            self.reap_threads(id)?;
            self.handle_process_exit(id, Exit::Signal(libc::SIGKILL));
        }
        Ok(())
    }
}

/// Waits for a thread that is being killed to exit.
fn wait_for_exit(tid: Pid) -> Result<Exit, Error> {
    loop {
        match sys::wait(Some(tid)) {
            Ok((_, StopReason::Exited(exit))) => return Ok(exit),
            Ok(_) => ignore_esrch(sys::resume(tid, ResumeMode::Continue, 0))?,
            Err(nix::errno::Errno::ECHILD) => return Ok(Exit::Signal(libc::SIGKILL)),
            Err(error) => return Err(Error::system("waiting for a program to exit")(error)),
        }
    }
}
