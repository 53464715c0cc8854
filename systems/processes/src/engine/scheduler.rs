//! Who runs: one thread of the whole cluster at a time, in turns, until all wait. Nobody has to guess whether a program is done.

use std::time::Duration;

use nix::errno::Errno;

use crate::engine::Engine;
use crate::engine::counter::WithoutCounter;
use crate::engine::poll::are_ready;
use crate::engine::spinning::has_new_input;
use crate::engine::starts::none_starts;
use crate::engine::tasks::{Next, ProcessId, Thread, ThreadId, Wait};
use crate::error::Error;
use crate::event::Event;

impl Engine {
    /// Runs every program until all threads wait, and says what they did in order.
    pub fn run(&mut self) -> Result<Vec<Event>, Error> {
        let _none_starts = none_starts();
        let without_counter = WithoutCounter::new();
        loop {
            if self.signals.has_marked() {
                self.deliver_signals();
            }
            if let Some(thread) = self.next_thread()? {
                self.run_queue.begin_turn(thread);
                without_counter.forbid();
                let turned = self.turn(thread);
                self.check_watchdog()?;
                turned?;
                continue;
            }
            let woken = self.may_have_news() && {
                self.collect()?;
                self.wake_ready()
            };
            if !woken && !self.signals.has_marked() && !self.run_queue.iter().any(|id| self.may_run(id)) {
                self.watchdog.all_wait();
                self.show_outputs();
                return Ok(self.events.take(self.time.now()));
            }
        }
    }

    /// Whether anything happened that may have made descriptors ready or sent something. Most steps of a cluster bring nothing.
    fn may_have_news(&mut self) -> bool {
        let arrives = self.sockets.loopback.next().is_some_and(|next| next <= self.time.now());
        std::mem::take(&mut self.sockets.watches_more) || arrives || self.nodes.iter().any(|node| node.may_be_ready)
    }

    /// Who takes a signal runs before others. Else they run in turns, or in the order that was drawn.
    fn next_thread(&mut self) -> Result<Option<ThreadId>, Error> {
        while let Some(id) = self.run_queue.pop_priority() {
            if self.may_run(id) {
                return Ok(Some(id));
            }
        }
        let turn = self.run_queue.round_robin().find(|&id| self.may_run(id));
        turn.map(|turn| self.instead_of_turn(turn)).transpose()
    }

    pub(crate) fn may_run(&self, id: ThreadId) -> bool {
        let thread = &self.tasks.threads[&id];
        !self.nodes[thread.node.0].paused && !self.tasks.processes[&thread.process].stopped
    }

    /// Lets a thread wait.
    pub(crate) fn hold(&mut self, id: ThreadId, wait: Wait, deadline: Option<Duration>) {
        self.run_queue.remove(id);
        let thread = self.thread(id);
        let rests = matches!(wait, Wait::HeldBack);
        let deadline = if rests { deadline } else { thread.waited_until.take().or(deadline) };
        self.wait_queues.insert(id, &wait, deadline);
        let thread = self.thread(id);
        thread.wait = Some(wait);
        thread.deadline = deadline;
        if let Some(deadline) = deadline {
            self.time.record_timeout(deadline.saturating_sub(self.time.now()));
        }
    }

    /// Ends a thread's wait.
    pub(crate) fn wake(&mut self, id: ThreadId, next: Next) {
        self.forget_wait(id);
        self.thread(id).next = next;
        self.run_queue.insert(id);
    }

    /// Takes a thread out of all lists of those who wait.
    pub(crate) fn forget_wait(&mut self, id: ThreadId) -> Option<Wait> {
        let thread = self.thread(id);
        (thread.mask, thread.awaited, thread.wall) = (None, 0, None);
        thread.spin_inputs.clear();
        let (wait, deadline) = (thread.wait.take(), thread.deadline.take());
        self.wait_queues.remove(id, wait.as_ref(), deadline);
        wait
    }

    /// Wakes those whose descriptors are ready, on all nodes where something happened.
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
                Some(Wait::Ready(on)) => {
                    waiting.push((id, on.len()));
                    watched.extend(on.iter());
                }
                Some(Wait::Until(holds)) if holds(self, id) => ready.push(id),
                Some(Wait::Spin) if thread.deadline.is_none() || has_new_input(thread) => ready.push(id),
                _ => {}
            }
        }
        // One system call for all of them.
        let mut states = are_ready(&watched).into_iter();
        let finds = |(id, count)| states.by_ref().take(count).fold(false, |any, one| any | one).then_some(id);
        ready.extend(waiting.into_iter().filter_map(finds));
        ready.sort_unstable();
        let has_news = |id: ProcessId| {
            let node = &self.nodes[self.tasks.processes[&id].node.0];
            node.may_be_ready && !node.paused
        };
        self.signals.mark_io_owners(has_news);
        for node in self.nodes.iter_mut().filter(|node| !node.paused) {
            node.may_be_ready = false;
        }
        for &id in &ready {
            // Another thread may take what there is: then it waits on, until the same time.
            let Thread { deadline, ref wait, .. } = self.tasks.threads[&id];
            if matches!(wait, Some(Wait::Spin)) {
                self.wake(id, Next::Resume);
                continue;
            }
            self.wake(id, Next::HandleAgain);
            self.thread(id).waited_until = deadline;
        }
        !ready.is_empty()
    }

    /// When the earliest thread, timer or alarm is due; nothing happens before, unless the network does something.
    pub fn next_timer(&self) -> Option<Duration> {
        let runs = |id: &ThreadId| !self.nodes[self.tasks.threads[id].node.0].paused;
        let thread = self.wait_queues.deadlines().find(|(_, id)| runs(id)).map(|(deadline, _)| deadline);
        thread
            .into_iter()
            .chain(self.next_alarm())
            .chain(self.sockets.loopback.next())
            .min()
            .map(|time| time.max(self.time.now()))
    }

    /// Moves the time, and wakes whoever waited for it. Time does not go back.
    pub fn advance_to(&mut self, time: Duration) {
        if self.time.advance_to(time) {
            self.nodes.iter_mut().for_each(|node| node.calls = 0);
        }
        for id in self.wait_queues.expired(self.time.now()) {
            if !self.nodes[self.tasks.threads[&id].node.0].paused {
                self.time_out(id);
            }
        }
        self.ring_alarms();
    }

    fn time_out(&mut self, id: ThreadId) {
        let answer = match self.tasks.threads[&id].wait {
            Some(Wait::Futex { .. }) => -(Errno::ETIMEDOUT as i64),
            // sigtimedwait, semtimedop
            Some(Wait::Signal | Wait::Until(_)) => -(Errno::EAGAIN as i64),
            Some(Wait::Ready(_)) => self.nothing_came(id),
            Some(Wait::Connection(_)) => -(Errno::EINPROGRESS as i64),
            Some(Wait::Retry | Wait::Spin) => return self.wake(id, Next::Resume),
            Some(Wait::HeldBack) => return self.wake(id, Next::HandleAgain),
            Some(Wait::Disk) => {
                self.thread(id).synced = true;
                return self.wake(id, Next::HandleAgain);
            }
            _ => 0,
        };
        self.wake(id, Next::Answer(answer));
    }

    /// Forgets a thread that has ended.
    pub(crate) fn bury(&mut self, id: ThreadId) -> Option<Thread> {
        if !self.tasks.threads.contains_key(&id) {
            return None;
        }
        self.forget_wait(id);
        self.run_queue.remove(id);
        self.tasks.remove_thread(id)
    }
}
