//! The supervisor of every process: one that ends by itself is started again after a second, as an init system does it.
//!
//! A node that can't trust its disk ends itself rather than to answer wrongly. That is no finding, unless it never comes back: then
//! the final reads find it stuck.

use std::cell::RefCell;
use std::rc::Rc;

use netsplit_runtime::net::message_log;
use netsplit_runtime::node::pause::PauseGate;
use netsplit_runtime::node::{NodeError, NodeFuture};

use crate::recording::Exit;

/// How long a process is down before it is started again, in milliseconds.
const RESTART_DELAY_MS: u64 = 1000;

/// The supervisor of a run; clones are the same.
#[derive(Clone, Default)]
pub(crate) struct Supervisor(Rc<RefCell<ExitLog>>);

#[derive(Default)]
struct ExitLog {
    exits: Vec<Exit>,
    /// How many of them were handed out.
    reported_count: usize,
    /// How many of them were started again.
    restarted_count: usize,
}

impl Supervisor {
    /// Runs a process behind its gate. When it ends, the gate shuts behind it: none of its tasks outlives it.
    pub(crate) async fn supervise(self, host: String, gate: PauseGate, process: NodeFuture) -> Result<(), NodeError> {
        let result = gate.clone().guard(process).await;
        let reason = result.err().map_or_else(|| "it returned".to_owned(), |error| error.to_string());
        tracing::error!("{host} exited: {reason}");
        gate.pause();
        let at_ms = u64::try_from(message_log::now().as_millis()).unwrap_or(u64::MAX);
        self.0.borrow_mut().exits.push(Exit { at_ms, host, reason });
        // The nemesis clears away what is left of it.
        std::future::pending().await
    }

    /// What ended since the last call.
    pub(crate) fn new_exits(&self) -> Vec<Exit> {
        let mut log = self.0.borrow_mut();
        let unreported = log.exits[log.reported_count..].to_vec();
        log.reported_count = log.exits.len();
        unreported
    }

    /// The hosts whose process has been down for long enough.
    pub(crate) fn take_due_restarts(&self, now_ms: u64) -> Vec<String> {
        let mut log = self.0.borrow_mut();
        let waiting = &log.exits[log.restarted_count..log.reported_count];
        let due_hosts: Vec<String> = waiting
            .iter()
            .take_while(|exit| exit.at_ms + RESTART_DELAY_MS <= now_ms)
            .map(|exit| exit.host.clone())
            .collect();
        log.restarted_count += due_hosts.len();
        due_hosts
    }

    /// Everything that ended by itself so far.
    pub(crate) fn exits(&self) -> Vec<Exit> {
        self.0.borrow().exits.clone()
    }
}
