//! Threads and processes that begin, start another program, or end.

use std::cell::OnceCell;
use std::fs;

use nix::libc;
use nix::unistd::Pid;

use crate::engine::Engine;
use crate::engine::calls::Call;
use crate::engine::delivery::SignalStatus;
use crate::engine::direct::CallSites;
use crate::engine::memory::Memory;
use crate::engine::sys::{self, Exit, ResumeMode, Stop};
use crate::engine::tasks::{ExitAction, Process, ProcessId, ResumeAction, Thread, ThreadId, Wait, Zombie};
use crate::engine::turn::{event_tid, ignore_esrch};
use crate::error::Error;
use crate::event::Event;

impl Engine {
    /// A thread made another one, or starts a program. Says whether it goes on.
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

    fn register_child(&mut self, id: ThreadId) -> Result<ProcessId, Error> {
        let parent = &self.tasks.threads[&id];
        let (tid, node, parent_process, entry) = (parent.tid, parent.node, parent.process, parent.entry_registers);
        let child = event_tid(tid)?;
        if !self.tasks.take_early_stop(child) {
            sys::wait(Some(child)).map_err(Error::system("waiting for a new thread"))?;
        }
        let child_id = self.tasks.allocate_id();
        self.nodes[node.0].last_tid += 1;
        let virtual_tid = self.nodes[node.0].last_tid;
        let Some(ExitAction::Clone {
            is_thread: thread,
            parent_tid_ptr: parent_number,
            child_tid_ptr: child_number,
            child: child_slot,
        }) = &mut self.thread(id).exit_action
        else {
            return Err(Error::System {
                what: "tracing a new thread that has no matching clone call",
                error: std::io::ErrorKind::Other.into(),
            });
        };
        *child_slot = Some(virtual_tid);
        let (thread, tid_addresses) = (*thread, [(tid, *parent_number), (child, *child_number)]);
        for (target_tid, address) in tid_addresses.into_iter().filter(|&(_, address)| address != 0) {
            // An address that is wrong was wrong for the kernel too.
            let _ = Memory(target_tid).write(address, &virtual_tid.to_le_bytes());
        }
        let process = if thread { parent_process } else { ProcessId(child_id.0) };
        if !thread {
            let parent = &self.tasks.processes[&parent_process];
            self.watchdog.watch(child, node, &parent.program);
            let child_slot =
                parent.new_child(parent_process, child, virtual_tid, self.nodes[node.0].clock.since_start());
            self.tasks.processes.insert(process, child_slot);
        }
        self.tasks.insert_thread(child_id, Thread::new(child, virtual_tid, process, node, entry));
        self.run_queue.insert(child_id);
        self.check_threads(node, process)?;
        Ok(process)
    }

    /// A thread that becomes another program gets the number of its process, and the first thread is gone.
    pub(crate) fn replace_leader(&mut self, id: ThreadId, leader: ThreadId) {
        let Some(Thread { tid, virtual_tid: number, .. }) = self.remove_exited_thread(leader) else { return };
        self.tasks.renumber_thread(id, tid, number);
    }

    fn handle_exec_event(&mut self, id: ThreadId) -> Result<(), Error> {
        let Thread { tid, process, .. } = self.tasks.threads[&id];
        let process_state = self.tasks.processes.get_mut(&process).expect("a live thread has a live process");
        process_state.descriptors.clear();
        process_state.sites = CallSites::default();
        process_state.name = OnceCell::new();
        process_state.spin_loops.clear();
        process_state.timers.retain(|timer_id, _| !(0..crate::engine::timers::TIMERFD_ID_BASE).contains(timer_id));
        if let Ok(program) = fs::read_link(format!("/proc/{tid}/exe")) {
            self.host_files.record_read(&program);
            process_state.program = program.file_name().unwrap_or_default().to_string_lossy().into_owned();
        }
        let thread = self.thread(id);
        (thread.exit_action, thread.breakpoint_count) = (None, 0);
        ignore_esrch(sys::resume(tid, ResumeMode::UntilSyscallExit, 0))?;
        while let (_, Stop::Signal(libc::SIGSTOP)) =
            sys::wait(Some(tid)).map_err(Error::system("waiting for a program"))?
        {
            ignore_esrch(sys::resume(tid, ResumeMode::UntilSyscallExit, 0))?;
        }
        self.release_event_files_after_exec(process);
        self.prepare_loaded_program(id)?;
        self.resume_vfork_parents(process);
        Ok(())
    }

    /// Whoever lent its memory to this process goes on.
    fn resume_vfork_parents(&mut self, process: ProcessId) {
        let vfork_parents = self
            .tasks
            .threads
            .iter()
            .filter(|(_, thread)| matches!(thread.wait, Some(Wait::VforkChild(child)) if child == process));
        for id in vfork_parents.map(|(&id, _)| id).collect::<Vec<_>>() {
            self.wake(id, ResumeAction::Resume);
        }
    }

    /// The first thread of a process calls `exit`, and others go on: the kernel tells its end only with theirs.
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

    /// A thread ended, alone or with its process.
    pub(crate) fn handle_thread_exit(&mut self, id: ThreadId, exit: Exit) -> Result<(), Error> {
        let Some(thread) = self.remove_exited_thread(id) else { return Ok(()) };
        let siblings: Vec<(ThreadId, Pid)> = self
            .tasks
            .threads
            .iter()
            .filter(|(_, other)| other.process == thread.process)
            .map(|(&id, other)| (id, other.tid))
            .collect();
        let leader = self.tasks.processes[&thread.process].pid;
        if thread.exited_alone()
            && siblings.iter().any(|&(id, _)| self.tasks.threads[&id].wait.is_some() || self.run_queue.contains(id))
        {
            self.wake_joiners(thread.process);
            return Ok(());
        }
        let mut exit = exit;
        // The leader's end comes last.
        for is_leader_pass in [false, true] {
            for &(id, tid) in siblings.iter().filter(|&&(_, tid)| (tid == leader) == is_leader_pass) {
                exit = wait_for_exit(tid)?;
                self.remove_exited_thread(id);
            }
        }
        self.handle_process_exit(thread.process, exit);
        Ok(())
    }

    fn handle_process_exit(&mut self, id: ProcessId, exit: Exit) {
        self.release_event_files(id, |_| true);
        let Some(process) = self.tasks.processes.remove(&id) else { return };
        self.watchdog.unwatch(process.pid);
        let node = &mut self.nodes[process.node.0];
        node.exited_pids.insert(process.pid.as_raw(), process.virtual_pid);
        node.may_be_ready = true;
        self.signals.remove_io_owner(id);
        self.resume_vfork_parents(id);
        self.reparent_children(id, &process);
        // Who ignores the signal has no zombies.
        if let Some(parent) = process.parent
            && let Some(parent_state) = self.tasks.processes.get_mut(&parent)
        {
            if SignalStatus::read(parent_state.pid).is_some_and(|signals| !signals.ignores(libc::SIGCHLD)) {
                let cpu_time = process.cpu_time + process.children_cpu_time;
                let zombie = Zombie { pid: process.pid, group: process.group, cpu_time };
                parent_state.zombie_children.insert(process.virtual_pid, zombie);
            }
            self.wake_waiting_parent(parent);
            self.signals.mark(parent);
        }
        if self.nodes[process.node.0].main == Some(id) {
            self.handle_main_exit(&process, exit);
        }
    }

    /// Its children get another parent, and so do those that it did not wait for.
    fn reparent_children(&mut self, id: ProcessId, process: &Process) {
        let mut subreaper = process.parent;
        while let Some(ancestor) = subreaper.filter(|ancestor| !self.tasks.processes[ancestor].is_subreaper) {
            subreaper = self.tasks.processes[&ancestor].parent;
        }
        for orphan in self.tasks.processes.values_mut().filter(|child| child.parent == Some(id)) {
            orphan.parent = subreaper;
        }
        if let Some(subreaper) = subreaper {
            let subreaper_state = self.tasks.processes.get_mut(&subreaper).expect("the entry was looked up above");
            subreaper_state.zombie_children.extend(process.zombie_children.clone());
            self.wake_waiting_parent(subreaper);
        }
    }

    /// The program ended that was started on a node. If it went to the background, its daemon is what runs there from now on.
    fn handle_main_exit(&mut self, process: &Process, exit: Exit) {
        let is_daemon =
            |other: &Process| other.node == process.node && other.parent.is_none() && other.session != process.session;
        let daemon = self.tasks.processes.iter().find(|(_, other)| is_daemon(other)).map(|(&id, _)| id);
        let node = &mut self.nodes[process.node.0];
        node.main = daemon.filter(|_| exit == Exit::Code(0));
        if node.main.is_some() {
            return;
        }
        self.collect_stdout();
        let status = match exit {
            Exit::Code(code) => code,
            Exit::Signal(signal) => -signal,
        };
        self.events.push(Event::Exited { node: process.node, status });
    }

    /// Kills all that runs on a node.
    pub(crate) fn kill_all(&mut self, should_kill: impl Fn(&Process) -> bool) -> Result<(), Error> {
        let victims: Vec<(ProcessId, Pid)> = self
            .tasks
            .processes
            .iter()
            .filter(|(_, process)| should_kill(process))
            .map(|(&id, process)| (id, process.pid))
            .collect();
        for &(_, pid) in &victims {
            sys::kill(pid, libc::SIGKILL);
        }
        for (id, leader) in victims {
            let threads: Vec<(ThreadId, Pid)> = self
                .tasks
                .threads
                .iter()
                .filter(|(_, thread)| thread.process == id)
                .map(|(&id, thread)| (id, thread.tid))
                .collect();
            for is_leader_pass in [false, true] {
                for &(thread, tid) in threads.iter().filter(|&&(_, tid)| (tid == leader) == is_leader_pass) {
                    wait_for_exit(tid)?;
                    self.remove_exited_thread(thread);
                }
            }
            self.handle_process_exit(id, Exit::Signal(libc::SIGKILL));
        }
        Ok(())
    }
}

/// Waits for the end of a thread that is being killed.
fn wait_for_exit(tid: Pid) -> Result<Exit, Error> {
    loop {
        match sys::wait(Some(tid)) {
            Ok((_, Stop::Exited(exit))) => return Ok(exit),
            Ok(_) => ignore_esrch(sys::resume(tid, ResumeMode::Continue, 0))?,
            Err(nix::errno::Errno::ECHILD) => return Ok(Exit::Signal(libc::SIGKILL)),
            Err(error) => return Err(Error::system("waiting for a program to exit")(error)),
        }
    }
}
