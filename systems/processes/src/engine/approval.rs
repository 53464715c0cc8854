//! Calls that the engine has approved, but that the kernel has not executed yet.
//!
//! A turn may end between the two. Other threads then run first, and may invalidate the reason for the approval. For
//! example, another thread may read the byte that made a pipe ready, and the approved `read` would block the whole
//! cluster in the kernel.

use crate::engine::poll::is_ready;
use crate::engine::{Action, Call, Engine, ResumeAction, ThreadId, WatchedFd};

/// The assumption under which the kernel may execute a thread's call.
#[derive(Debug)]
pub(crate) enum SyscallApproval {
    /// One of these descriptors is ready, so the call does not block.
    Ready(Vec<WatchedFd>),
    /// The call closes this descriptor, so the engine must not remember the descriptor.
    Closes(i32),
}

impl Engine {
    /// Lets the kernel execute a blocking call because one of `watched_fds` is ready.
    pub(crate) fn approve_ready(&mut self, call: &Call, watched_fds: Vec<WatchedFd>) -> Action {
        self.thread(call.thread).approval = Some(SyscallApproval::Ready(watched_fds));
        Action::PassToKernel
    }

    /// Checks the approval from a thread's previous turn. If it no longer holds, the call is handled again.
    pub(crate) fn confirm_approval(&mut self, thread_id: ThreadId) {
        let thread = self.thread(thread_id);
        match thread.approval.take() {
            Some(SyscallApproval::Ready(watched))
                if matches!(thread.resume_action, ResumeAction::Resume) && !is_ready(&watched) =>
            {
                (thread.resume_action, thread.in_long_call) = (ResumeAction::HandleAgain, false);
            }
            Some(SyscallApproval::Closes(fd)) => {
                let process = thread.process;
                self.tasks.processes.get_mut(&process).map(|process| process.descriptors.remove(&fd));
            }
            _ => {}
        }
    }
}
