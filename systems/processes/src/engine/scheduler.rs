//! The scheduler. Only one thread in the whole cluster runs at a time, and threads take turns until all are blocked.
//! The engine therefore knows exactly when the programs are idle.

use std::time::Duration;

use nix::errno::Errno;

use crate::engine::Engine;
use crate::engine::poll::poll_each;
use crate::engine::spinning::has_new_input;
use crate::engine::starts::block_spawns;
use crate::engine::tasks::{ProcessId, ResumeAction, Thread, ThreadId, Wait};
use crate::engine::tsc::TscGuard;
use crate::error::Error;
use crate::event::Event;

impl Engine {
    /// Runs the programs until all threads are blocked, and returns the resulting events in order.
    pub fn run(&mut self) -> Result<Vec<Event>, Error> {
        let _none_starts = block_spawns();
        let without_counter = TscGuard::new();
        loop {
            if self.signals.has_marked() {
                self.deliver_signals();
            }
            if let Some(thread) = self.next_thread()? {
                self.run_queue.begin_turn(thread);
                without_counter.disable_tsc();
                let turn_result = self.run_turn(thread);
                self.check_watchdog()?;
                turn_result?;
                continue;
            }
            let woke_thread = self.may_have_io_activity() && {
                self.collect_program_io()?;
                self.wake_ready()
            };
            if !woke_thread && !self.signals.has_marked() && !self.run_queue.iter().any(|id| self.may_run(id)) {
                self.watchdog.record_idle();
                self.link_logs();
                return Ok(self.events.take(self.time.now()));
            }
        }
    }

    /// Returns whether a descriptor may have become ready or data may have been sent. Most simulation steps have no
    /// such activity.
    fn may_have_io_activity(&mut self) -> bool {
        let segment_due = self.sockets.loopback.next_arrival().is_some_and(|next| next <= self.time.now());
        std::mem::take(&mut self.sockets.has_new_watches)
            || segment_due
            || self.nodes.iter().any(|node| node.may_be_ready)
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
        next_in_rotation.map(|next_in_rotation| self.pick_interleaved_thread(next_in_rotation)).transpose()
    }

    pub(crate) fn may_run(&self, id: ThreadId) -> bool {
        let thread = &self.tasks.threads[&id];
        !self.nodes[thread.node.0].paused && !self.tasks.processes[&thread.process].stopped
    }

    /// Blocks a thread until it is woken or `deadline` passes.
    pub(crate) fn block_thread(&mut self, id: ThreadId, wait: Wait, deadline: Option<Duration>) {
        self.run_queue.remove(id);
        let thread = self.thread(id);
        let is_held_back = matches!(wait, Wait::Throttled);
        let deadline = if is_held_back { deadline } else { thread.previous_deadline.take().or(deadline) };
        self.wait_queues.insert(id, &wait, deadline);
        let thread = self.thread(id);
        thread.wait = Some(wait);
        thread.deadline = deadline;
        if let Some(deadline) = deadline {
            self.time.record_timeout(deadline.saturating_sub(self.time.now()));
        }
    }

    /// Makes a blocked thread runnable. `next` specifies how the thread continues.
    pub(crate) fn wake(&mut self, id: ThreadId, next: ResumeAction) {
        self.clear_wait(id);
        self.thread(id).resume_action = next;
        self.run_queue.insert(id);
    }

    /// Removes a thread from all wait queues and returns the wait that it was blocked on.
    pub(crate) fn clear_wait(&mut self, id: ThreadId) -> Option<Wait> {
        let thread = self.thread(id);
        (thread.wait_sigmask, thread.awaited_signals, thread.wall_deadline) = (None, 0, None);
        thread.spin_inputs.clear();
        let (wait, deadline) = (thread.wait.take(), thread.deadline.take());
        self.wait_queues.remove(id, wait.as_ref(), deadline);
        wait
    }

    /// Wakes the threads whose descriptors are ready, on every node that had activity. Returns whether any thread was
    /// woken.
    fn wake_ready(&mut self) -> bool {
        let mut ready = Vec::new();
        let (mut waiting, mut watched) = (Vec::new(), Vec::new());
        for id in self.wait_queues.polling() {
            let thread = &self.tasks.threads[&id];
            let node = &self.nodes[thread.node.0];
            if !node.may_be_ready || node.paused {
                continue;
            }
            match &thread.wait {
                Some(Wait::Ready(descriptors)) => {
                    waiting.push((id, descriptors.len()));
                    watched.extend(descriptors.iter());
                }
                Some(Wait::Until(condition)) if condition(self, id) => ready.push(id),
                Some(Wait::Spin) if thread.deadline.is_none() || has_new_input(thread) => ready.push(id),
                _ => {}
            }
        }
        // Poll all descriptors with a single system call.
        let mut states = poll_each(&watched).into_iter();
        let id_if_ready = |(id, count)| {
            states.by_ref().take(count).fold(false, |any_ready, is_ready| any_ready | is_ready).then_some(id)
        };
        ready.extend(waiting.into_iter().filter_map(id_if_ready));
        ready.sort_unstable();
        let has_activity = |id: ProcessId| {
            let node = &self.nodes[self.tasks.processes[&id].node.0];
            node.may_be_ready && !node.paused
        };
        self.signals.mark_io_owners(has_activity);
        for node in self.nodes.iter_mut().filter(|node| !node.paused) {
            node.may_be_ready = false;
        }
        for &id in &ready {
            // Another thread may consume the data first. This thread then blocks again with its original deadline.
            let Thread { deadline, ref wait, .. } = self.tasks.threads[&id];
            if matches!(wait, Some(Wait::Spin)) {
                self.wake(id, ResumeAction::Resume);
                continue;
            }
            self.wake(id, ResumeAction::HandleAgain);
            self.thread(id).previous_deadline = deadline;
        }
        !ready.is_empty()
    }

    /// Returns the earliest time at which a thread, timer or alarm is due. Only network activity can cause anything to
    /// happen before then.
    pub fn next_timer(&self) -> Option<Duration> {
        let is_unpaused = |id: &ThreadId| !self.nodes[self.tasks.threads[id].node.0].paused;
        let thread_deadline =
            self.wait_queues.deadlines().find(|(_, id)| is_unpaused(id)).map(|(deadline, _)| deadline);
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
        for id in self.wait_queues.expired(self.time.now()) {
            if !self.nodes[self.tasks.threads[&id].node.0].paused {
                self.time_out(id);
            }
        }
        self.fire_due_timers();
    }

    /// Wakes a thread whose deadline has passed, with the result that its system call returns on a timeout.
    fn time_out(&mut self, id: ThreadId) {
        let return_value = match self.tasks.threads[&id].wait {
            Some(Wait::Futex { .. }) => -(Errno::ETIMEDOUT as i64),
            // sigtimedwait, semtimedop
            Some(Wait::Signal | Wait::Until(_)) => -(Errno::EAGAIN as i64),
            Some(Wait::Ready(_)) => self.timeout_result(id),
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
        self.clear_wait(id);
        self.run_queue.remove(id);
        self.tasks.remove_thread(id)
    }
}
