//! Runs an application's checks on a host of their own, which no fault affects.
//!
//! `netsplit-programs` evaluates the checks. This module starts that code, gives it the history, and keeps the run
//! going until it has finished.

use std::cell::Cell;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_checker::Event;
use netsplit_runtime::net::Net;
use tokio::time::sleep;
use turmoil::Sim;

use super::hosts::Hosts;
use super::shared_history::SharedHistory;
use crate::plan::case::Case;
use crate::recording::checks::CHECKS_HOST;

/// The interval at which the clients and the checks test whether the other side has finished.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

thread_local! {
    // Each run has its own thread, so these flags belong to the current run.
    static ARE_CHECKS_DISABLED: Cell<bool> = const { Cell::new(false) };
    static ARE_CHECKS_RUNNING: Cell<bool> = const { Cell::new(false) };
    static IS_WORKLOAD_FINISHED: Cell<bool> = const { Cell::new(false) };
}

/// The function that evaluates the checks of a run. `netsplit-programs` registers it at link time. Its error ends the
/// run, and means that a check can never be evaluated.
pub struct CheckRunner(pub fn(CheckContext) -> LocalBoxFuture<'static, Result<(), String>>);

inventory::collect!(CheckRunner);

/// The access that checks have to a run.
#[derive(Clone)]
pub struct CheckContext {
    /// The case that is running.
    pub case: Case,
    /// The network handle of the checks' host.
    pub net: Net,
    history: SharedHistory,
}

impl CheckContext {
    /// Calls `inspect` with the history so far.
    pub fn with_history<T>(&self, inspect: impl FnOnce(&[Event]) -> T) -> T {
        self.history.with_events(inspect)
    }

    /// Returns the indices of the completions so far whose effect `recovery.max_data_loss` allows the system to lose.
    pub fn excused_completions(&self) -> Vec<u64> {
        self.with_history(|events| crate::judge::data_loss::excused_completions(&self.case, events))
    }

    /// Returns whether every client has completed its operations and its final reads.
    pub fn is_workload_finished(&self) -> bool {
        IS_WORKLOAD_FINISHED.get()
    }
}

/// Turns off the checks for the run on this thread, which only measures the system.
pub(super) fn disable() {
    ARE_CHECKS_DISABLED.set(true);
}

/// Starts the checks of `case`. Does nothing if the config has no checks.
pub(super) fn start(sim: &mut Sim<'_>, case: &Case, hosts: &Hosts, history: &SharedHistory) {
    if ARE_CHECKS_DISABLED.get() || !case.plan.cluster.as_ref().is_some_and(|cluster| cluster.application.has_checks())
    {
        return;
    }
    let context = CheckContext { case: case.clone(), net: hosts.net(CHECKS_HOST), history: history.clone() };
    let runner = inventory::iter::<CheckRunner>.into_iter().next();
    let CheckRunner(run_checks) = runner.expect("a crate that runs configs links `netsplit-programs`");
    let checks = run_checks(context);
    ARE_CHECKS_RUNNING.set(true);
    sim.client(CHECKS_HOST, async move {
        checks.await?;
        ARE_CHECKS_RUNNING.set(false);
        Ok(())
    });
}

/// Tells the checks that the workload has finished, and waits for their final evaluations.
pub(super) async fn finish() {
    IS_WORKLOAD_FINISHED.set(true);
    while ARE_CHECKS_RUNNING.get() {
        sleep(POLL_INTERVAL).await;
    }
}
