//! The scheduler. Only one thread in the whole cluster runs at a time, and threads take turns until all are blocked.
//! The engine therefore knows exactly when the programs are idle.

use std::time::Duration;

use nix::errno::Errno;

use crate::engine::poll::poll_each;
use crate::engine::spin_detection::has_spin_input_changed;
use crate::engine::tsc::TscGuard;
use crate::engine::{Engine, ProcessId, ResumeAction, Thread, ThreadId, Wait};
use crate::{Error, Event};
use netsplit_runtime::platform::block_spawns;

impl Engine {
    /// Runs the programs until all threads are blocked, and returns the resulting events in order.
    pub fn run(&mut self) -> Result<Vec<Event>, Error> {
        let _spawn_guard = block_spawns();
        self.write_back_mapped_files()?;
        let tsc_guard = TscGuard::new();
        loop {
            if self.signals.has_marked_processes() {
                self.deliver_signals();
            }
            if let Some(thread) = self.next_thread()? {
                self.run_queue.last_scheduled = thread;
                tsc_guard.disable_tsc();
                let turn_result = self.run_turn(thread);
                self.check_watchdog()?;
                turn_result?;
                continue;
            }
            let woke_thread = self.may_have_io_activity() && {
                self.collect_program_io()?;
                self.wake_ready_threads()
            };
            if !woke_thread && !self.signals.has_marked_processes() && !self.run_queue.iter().any(|id| self.may_run(id))
            {
                self.watchdog.record_idle();
                self.link_logs();
                return Ok(self.events.take(self.time.now()));
            }
        }
    }

    /// Returns whether a descriptor may have become ready or data may have been sent. Most simulation steps have no
    /// such activity.
    fn may_have_io_activity(&mut self) -> bool {
        let is_segment_due =
            self.sockets.loopback.next_arrival().is_some_and(|arrival_time| arrival_time <= self.time.now());
        std::mem::take(&mut self.sockets.has_new_watches)
            || is_segment_due
            || self.nodes.iter().any(|node| node.needs_readiness_check)
    }

    /// Chooses the next thread to run. A thread with a signal to handle goes first. Other threads run round-robin or in
    /// a randomly generated order.
    fn next_thread(&mut self) -> Result<Option<ThreadId>, Error> {
        while let Some(id) = self.run_queue.pop_priority() {
            if self.may_run(id) {
                return Ok(Some(id));
            }
        }
        let next_in_rotation = self.run_queue.round_robin().find(|&id| self.may_run(id));
        next_in_rotation.map(|id| self.pick_interleaved_thread(id)).transpose()
    }

    pub(crate) fn may_run(&self, id: ThreadId) -> bool {
        let thread = &self.tasks[id];
        !self.nodes[thread.node.0].is_paused && !self.tasks[thread.process].is_stopped
    }

    /// Blocks a thread until it is woken or `deadline` passes.
    pub(crate) fn block_thread(&mut self, id: ThreadId, wait: Wait, deadline: Option<Duration>) {
        self.run_queue.remove(id);
        let thread = self.tasks.thread_mut(id);
        let is_throttled = matches!(wait, Wait::Throttled);
        let deadline = if is_throttled { deadline } else { thread.previous_deadline.take().or(deadline) };
        self.wait_queues.insert(id, &wait, deadline);
        thread.wait = Some(wait);
        thread.deadline = deadline;
        if let Some(deadline) = deadline {
            self.time.record_timeout(deadline.saturating_sub(self.time.now()));
        }
    }

    /// Makes a blocked thread runnable. `resume_action` specifies how the thread continues.
    pub(crate) fn wake(&mut self, id: ThreadId, resume_action: ResumeAction) {
        self.clear_wait(id);
        self.thread(id).resume_action = resume_action;
        self.run_queue.insert(id);
    }

    /// Wakes every matching thread, in creation order.
    pub(crate) fn wake_all(&mut self, resume_action: ResumeAction, matches: impl Fn(&Thread) -> bool) {
        for id in self.tasks.thread_ids(matches) {
            self.wake(id, resume_action);
        }
    }

    /// Removes a thread from all wait queues and returns the wait that it was blocked on.
    fn clear_wait(&mut self, id: ThreadId) -> Option<Wait> {
        let thread = self.thread(id);
        (thread.wait_sigmask, thread.awaited_signals, thread.wall_deadline) = (None, 0, None);
        thread.spin_inputs.clear();
        let (wait, deadline) = (thread.wait.take(), thread.deadline.take());
        self.wait_queues.remove(id, wait.as_ref(), deadline);
        wait
    }

    /// Wakes the threads whose descriptors are ready, on every node that had activity. Returns whether any thread was
    /// woken.
    fn wake_ready_threads(&mut self) -> bool {
        self.share_readiness_checks();
        let mut ready_threads = Vec::new();
        let (mut fd_counts_by_thread, mut watched_fds) = (Vec::new(), Vec::new());
        for &id in &self.wait_queues.polling_threads {
            let thread = &self.tasks[id];
            let node = &self.nodes[thread.node.0];
            if !node.needs_readiness_check || node.is_paused {
                continue;
            }
            match &thread.wait {
                Some(Wait::FdReady(descriptors)) => {
                    fd_counts_by_thread.push((id, descriptors.len()));
                    watched_fds.extend(descriptors.iter());
                }
                Some(Wait::Condition(condition)) if condition(self, id) => ready_threads.push(id),
                Some(Wait::Spin) if thread.deadline.is_none() || has_spin_input_changed(thread) => {
                    ready_threads.push(id);
                }
                _ => {}
            }
        }
        // Poll all descriptors with a single system call.
        let mut readiness = poll_each(&watched_fds).into_iter();
        let id_if_ready = |(id, fd_count)| {
            readiness.by_ref().take(fd_count).fold(false, |any_ready, is_ready| any_ready | is_ready).then_some(id)
        };
        ready_threads.extend(fd_counts_by_thread.into_iter().filter_map(id_if_ready));
        ready_threads.sort_unstable();
        let has_activity = |id: ProcessId| {
            let node = &self.nodes[self.tasks[id].node.0];
            node.needs_readiness_check && !node.is_paused
        };
        self.signals.mark_io_owners(has_activity);
        for node in self.nodes.iter_mut().filter(|node| !node.is_paused) {
            node.needs_readiness_check = false;
        }
        for &id in &ready_threads {
            // Another thread may consume the data first. This thread then blocks again with its original deadline.
            let Thread { deadline, ref wait, .. } = self.tasks[id];
            if matches!(wait, Some(Wait::Spin)) {
                self.wake(id, ResumeAction::Resume);
                continue;
            }
            self.wake(id, ResumeAction::HandleAgain);
            self.thread(id).previous_deadline = deadline;
        }
        !ready_threads.is_empty()
    }

    /// Returns the earliest time at which a thread, timer or alarm is due. Only network activity can cause anything to
    /// happen before then.
    pub fn next_timer(&self) -> Option<Duration> {
        let is_unpaused = |id: &ThreadId| !self.nodes[self.tasks[*id].node.0].is_paused;
        let thread_deadline =
            self.wait_queues.deadlines.iter().find(|(_, id)| is_unpaused(id)).map(|&(deadline, _)| deadline);
        thread_deadline
            .into_iter()
            .chain(self.next_timer_expiration())
            .chain(self.sockets.loopback.next_arrival())
            .min()
            .map(|time| time.max(self.time.now()))
    }

    /// Advances the simulated time and wakes the threads whose deadlines have passed. Time never moves backward.
    pub fn advance_to(&mut self, time: Duration) {
        if self.time.advance_to(time) {
            self.nodes.iter_mut().for_each(|node| node.calls_this_instant = 0);
        }
        for id in self.wait_queues.expired_threads(self.time.now()) {
            if !self.nodes[self.tasks[id].node.0].is_paused {
                self.time_out(id);
            }
        }
        self.fire_due_timers();
    }

    /// Wakes a thread whose deadline has passed, with the result that its system call returns on a timeout.
    fn time_out(&mut self, id: ThreadId) {
        let return_value = match self.tasks[id].wait {
            Some(Wait::Futex { .. }) => -(Errno::ETIMEDOUT as i64),
            // sigtimedwait, semtimedop
            Some(Wait::Signal | Wait::Condition(_)) => -(Errno::EAGAIN as i64),
            Some(Wait::FdReady(_)) => self.timeout_result(id),
            Some(Wait::Connection(_)) => -(Errno::EINPROGRESS as i64),
            Some(Wait::Retry | Wait::Spin) => return self.wake(id, ResumeAction::Resume),
            Some(Wait::Throttled) => return self.wake(id, ResumeAction::HandleAgain),
            Some(Wait::Disk) => {
                self.thread(id).sync_completed = true;
                return self.wake(id, ResumeAction::HandleAgain);
            }
            _ => 0,
        };
        self.wake(id, ResumeAction::Return(return_value));
    }

    /// Removes a thread that has exited, and returns it. Returns `None` if the thread is unknown.
    pub(crate) fn remove_exited_thread(&mut self, id: ThreadId) -> Option<Thread> {
        if !self.tasks.threads.contains_key(&id) {
            return None;
        }
        self.log_thread_exit(id);
        self.clear_wait(id);
        self.run_queue.remove(id);
        self.tasks.remove_thread(id)
    }
}
