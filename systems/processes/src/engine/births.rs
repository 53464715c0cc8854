//! Threads and processes that begin, start another program, or end.

use std::cell::OnceCell;
use std::fs;

use nix::libc;
use nix::unistd::Pid;

use crate::engine::Engine;
use crate::engine::calls::Call;
use crate::engine::delivery::Signals;
use crate::engine::direct::Sites;
use crate::engine::memory::Memory;
use crate::engine::sys::{self, Exit, Stop, Until};
use crate::engine::tasks::{After, EndedChild, Next, Process, ProcessId, Thread, ThreadId, Wait};
use crate::engine::turn::{newborn, survives};
use crate::error::Error;
use crate::event::Event;

impl Engine {
    /// A thread made another one, or starts a program. Says whether it goes on.
    pub(crate) fn happened(&mut self, id: ThreadId, event: i32) -> Result<bool, Error> {
        match event {
            libc::PTRACE_EVENT_EXEC => self.starts_program(id).map(|()| true),
            libc::PTRACE_EVENT_CLONE | libc::PTRACE_EVENT_FORK => self.bears(id).map(|_| true),
            libc::PTRACE_EVENT_VFORK => {
                let child = self.bears(id)?;
                self.hold(id, Wait::Borrower(child), None);
                Ok(false)
            }
            _ => Ok(true),
        }
    }

    fn bears(&mut self, id: ThreadId) -> Result<ProcessId, Error> {
        let parent = &self.tasks.threads[&id];
        let (tid, node, of, entry) = (parent.tid, parent.node, parent.process, parent.entry);
        let child = newborn(tid)?;
        if !self.tasks.take_early_stop(child) {
            sys::wait(Some(child)).map_err(Error::system("waiting for a new thread"))?;
        }
        let new = self.tasks.allocate_id();
        self.nodes[node.0].last_number += 1;
        let number = self.nodes[node.0].last_number;
        let Some(After::Clone { thread, parent_number, child_number, child: born }) = &mut self.thread(id).after else {
            return Err(Error::System {
                what: "tracing a new thread that has no matching clone call",
                error: std::io::ErrorKind::Other.into(),
            });
        };
        *born = Some(number);
        let (thread, places) = (*thread, [(tid, *parent_number), (child, *child_number)]);
        for (whose, address) in places.into_iter().filter(|&(_, address)| address != 0) {
            // An address that is wrong was wrong for the kernel too.
            let _ = Memory(whose).write(address, &number.to_le_bytes());
        }
        let process = if thread { of } else { ProcessId(new.0) };
        if !thread {
            let parent = &self.tasks.processes[&of];
            self.watchdog.watch(child, node, &parent.program);
            let born = parent.child(of, child, number, self.nodes[node.0].clock.since_start());
            self.tasks.processes.insert(process, born);
        }
        self.tasks.insert_thread(new, Thread::new(child, number, process, node, entry));
        self.run_queue.insert(new);
        self.check_threads(node, process)?;
        Ok(process)
    }

    /// A thread that becomes another program gets the number of its process, and the first thread is gone.
    pub(crate) fn take_over(&mut self, id: ThreadId, first: ThreadId) {
        let Some(Thread { tid, number, .. }) = self.bury(first) else { return };
        self.tasks.renumber_thread(id, tid, number);
    }

    fn starts_program(&mut self, id: ThreadId) -> Result<(), Error> {
        let Thread { tid, process, .. } = self.tasks.threads[&id];
        let known = self.tasks.processes.get_mut(&process).expect("a live thread has a live process");
        known.descriptors.clear();
        known.sites = Sites::default();
        known.name = OnceCell::new();
        known.spins.clear();
        known.timers.retain(|number, _| !(0..crate::engine::timers::DESCRIPTORS).contains(number));
        if let Ok(program) = fs::read_link(format!("/proc/{tid}/exe")) {
            self.host_files.record_read(&program);
            known.program = program.file_name().unwrap_or_default().to_string_lossy().into_owned();
        }
        let thread = self.thread(id);
        (thread.after, thread.breakpoints) = (None, 0);
        survives(sys::run(tid, Until::CallEnds, 0))?;
        while let (_, Stop::Signal(libc::SIGSTOP)) =
            sys::wait(Some(tid)).map_err(Error::system("waiting for a program"))?
        {
            survives(sys::run(tid, Until::CallEnds, 0))?;
        }
        self.release_event_files_after_exec(process);
        self.prepare(id)?;
        self.give_back(process);
        Ok(())
    }

    /// Whoever lent its memory to this process goes on.
    fn give_back(&mut self, process: ProcessId) {
        let lenders = self
            .tasks
            .threads
            .iter()
            .filter(|(_, thread)| matches!(thread.wait, Some(Wait::Borrower(to)) if to == process));
        for id in lenders.map(|(&id, _)| id).collect::<Vec<_>>() {
            self.wake(id, Next::Resume);
        }
    }

    /// The first thread of a process calls `exit`, and others go on: the kernel tells its end only with theirs.
    pub(crate) fn leader_leaves(&mut self, call: &Call) -> Result<(), Error> {
        self.leave_mutexes(call.thread);
        survives(sys::run(call.tid, Until::Stop, 0))?;
        let ended = |state: &str| state.rsplit(") ").next().is_some_and(|rest| rest.starts_with('Z'));
        while fs::read_to_string(format!("/proc/{}/stat", call.tid)).is_ok_and(|state| !ended(&state)) {
            std::thread::yield_now();
        }
        self.run_queue.remove(call.thread);
        Ok(())
    }

    /// A thread ended, alone or with its process.
    pub(crate) fn ended(&mut self, id: ThreadId, exit: Exit) -> Result<(), Error> {
        let Some(thread) = self.bury(id) else { return Ok(()) };
        let rest: Vec<(ThreadId, Pid)> = self
            .tasks
            .threads
            .iter()
            .filter(|(_, other)| other.process == thread.process)
            .map(|(&id, other)| (id, other.tid))
            .collect();
        let leader = self.tasks.processes[&thread.process].pid;
        if thread.exited_alone()
            && rest.iter().any(|&(id, _)| self.tasks.threads[&id].wait.is_some() || self.run_queue.contains(id))
        {
            self.wake_joiners(thread.process);
            return Ok(());
        }
        let mut exit = exit;
        // The leader's end comes last.
        for last in [false, true] {
            for &(id, tid) in rest.iter().filter(|&&(_, tid)| (tid == leader) == last) {
                exit = await_end(tid)?;
                self.bury(id);
            }
        }
        self.process_ended(thread.process, exit);
        Ok(())
    }

    fn process_ended(&mut self, id: ProcessId, exit: Exit) {
        self.release_event_files(id, |_| true);
        let Some(process) = self.tasks.processes.remove(&id) else { return };
        self.watchdog.forget(process.pid);
        let node = &mut self.nodes[process.node.0];
        node.old_numbers.insert(process.pid.as_raw(), process.number);
        node.may_be_ready = true;
        self.signals.remove_io_owner(id);
        self.give_back(id);
        self.leave_children(id, &process);
        // Who ignores the signal has no zombies.
        if let Some(parent) = process.parent
            && let Some(known) = self.tasks.processes.get_mut(&parent)
        {
            if Signals::of(known.pid).is_some_and(|signals| !signals.ignores(libc::SIGCHLD)) {
                let used = process.used + process.used_by_children;
                let ended = EndedChild { pid: process.pid, group: process.group, used };
                known.ended_children.insert(process.number, ended);
            }
            self.wake_waiting_parent(parent);
            self.signals.mark(parent);
        }
        if self.nodes[process.node.0].main == Some(id) {
            self.main_ended(&process, exit);
        }
    }

    /// Its children get another parent, and so do those that it did not wait for.
    fn leave_children(&mut self, id: ProcessId, process: &Process) {
        let mut heir = process.parent;
        while let Some(next) = heir.filter(|next| !self.tasks.processes[next].adopts) {
            heir = self.tasks.processes[&next].parent;
        }
        for orphan in self.tasks.processes.values_mut().filter(|child| child.parent == Some(id)) {
            orphan.parent = heir;
        }
        if let Some(heir) = heir {
            let known = self.tasks.processes.get_mut(&heir).expect("the entry was looked up above");
            known.ended_children.extend(process.ended_children.clone());
            self.wake_waiting_parent(heir);
        }
    }

    /// The program ended that was started on a node. If it went to the background, its daemon is what runs there from now on.
    fn main_ended(&mut self, process: &Process, exit: Exit) {
        let left =
            |other: &Process| other.node == process.node && other.parent.is_none() && other.session != process.session;
        let daemon = self.tasks.processes.iter().find(|(_, other)| left(other)).map(|(&id, _)| id);
        let node = &mut self.nodes[process.node.0];
        node.main = daemon.filter(|_| exit == Exit::Code(0));
        if node.main.is_some() {
            return;
        }
        self.collect_printed();
        let status = match exit {
            Exit::Code(code) => code,
            Exit::Signal(signal) => -signal,
        };
        self.events.push(Event::Exited { node: process.node, status });
    }

    /// Kills all that runs on a node.
    pub(crate) fn kill_all(&mut self, of: impl Fn(&Process) -> bool) -> Result<(), Error> {
        let doomed: Vec<(ProcessId, Pid)> = self
            .tasks
            .processes
            .iter()
            .filter(|(_, process)| of(process))
            .map(|(&id, process)| (id, process.pid))
            .collect();
        for &(_, pid) in &doomed {
            sys::signal(pid, libc::SIGKILL);
        }
        for (id, leader) in doomed {
            let threads: Vec<(ThreadId, Pid)> = self
                .tasks
                .threads
                .iter()
                .filter(|(_, thread)| thread.process == id)
                .map(|(&id, thread)| (id, thread.tid))
                .collect();
            for last in [false, true] {
                for &(thread, tid) in threads.iter().filter(|&&(_, tid)| (tid == leader) == last) {
                    await_end(tid)?;
                    self.bury(thread);
                }
            }
            self.process_ended(id, Exit::Signal(libc::SIGKILL));
        }
        Ok(())
    }
}

/// Waits for the end of a thread that is being killed.
fn await_end(tid: Pid) -> Result<Exit, Error> {
    loop {
        match sys::wait(Some(tid)) {
            Ok((_, Stop::Ended(exit))) => return Ok(exit),
            Ok(_) => survives(sys::run(tid, Until::Stop, 0))?,
            Err(nix::errno::Errno::ECHILD) => return Ok(Exit::Signal(libc::SIGKILL)),
            Err(error) => return Err(Error::system("waiting for a program to exit")(error)),
        }
    }
}
