//! Restarts a process one second after it exits on its own, as an init system would.
//!
//! A node that cannot trust its disk exits instead of returning wrong results. Such an exit is not a finding. If the
//! node never recovers, the final reads report that it failed to recover.

use std::cell::RefCell;
use std::rc::Rc;

use netsplit_runtime::causes::Parents;
use netsplit_runtime::net::message_log;
use netsplit_runtime::node::pause::PauseGate;
use netsplit_runtime::node::{NodeError, NodeFuture};

use crate::plan::to_millis;
use crate::recording::Exit;

/// The delay before a process is restarted, in milliseconds.
const RESTART_DELAY_MS: u64 = 1000;

/// A shared handle to the supervisor of a run.
#[derive(Clone, Default)]
pub(crate) struct Supervisor(Rc<RefCell<ExitLog>>);

#[derive(Default)]
struct ExitLog {
    exits: Vec<Exit>,
    /// The number of exits that `take_new_exits` has returned.
    reported_count: usize,
    /// The number of exits whose process has been restarted.
    restarted_count: usize,
}

impl Supervisor {
    /// Runs a process behind its pause gate. When the process exits, the gate is shut so that none of its tasks keeps
    /// running.
    pub(crate) async fn supervise(self, host: String, gate: PauseGate, process: NodeFuture) -> Result<(), NodeError> {
        let result = Parents::of_start().in_scope(|| gate.clone().run_gated(process)).await;
        let reason = result.err().map_or_else(|| "it returned".to_owned(), |error| error.to_string());
        tracing::error!("{host} exited: {reason}");
        gate.pause();
        let at_ms = to_millis(message_log::now());
        self.0.borrow_mut().exits.push(Exit { at_ms, host, reason });
        // The fault injector cleans up the process's remaining tasks.
        std::future::pending().await
    }

    /// Returns the exits since the last call.
    pub(crate) fn take_new_exits(&self) -> Vec<Exit> {
        let mut log = self.0.borrow_mut();
        let unreported_exits = log.exits[log.reported_count..].to_vec();
        log.reported_count = log.exits.len();
        unreported_exits
    }

    /// Returns the hosts whose restart delay has passed, and marks them as restarted.
    pub(crate) fn take_due_restarts(&self, now_ms: u64) -> Vec<String> {
        let mut log = self.0.borrow_mut();
        let pending_exits = &log.exits[log.restarted_count..log.reported_count];
        let due_hosts: Vec<String> = pending_exits
            .iter()
            .take_while(|exit| exit.at_ms + RESTART_DELAY_MS <= now_ms)
            .map(|exit| exit.host.clone())
            .collect();
        log.restarted_count += due_hosts.len();
        due_hosts
    }

    /// Returns all exits so far.
    pub(crate) fn exits(&self) -> Vec<Exit> {
        self.0.borrow().exits.clone()
    }
}
