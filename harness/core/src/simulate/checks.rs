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
    static STAGE: Cell<Stage> = const { Cell::new(Stage::Finished) };
}

/// The progress of a run with checks. The clients and the checks take turns in advancing it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Workload,
    /// The checks examine the idle application.
    Settling,
    FinalActions,
    /// The checks examine the effects of the final actions.
    Closing,
    Finished,
}

/// Advances the run to `stage`, and waits until the other side has advanced it further.
async fn hand_over(stage: Stage) {
    STAGE.set(STAGE.get().max(stage));
    while STAGE.get() == stage {
        sleep(POLL_INTERVAL).await;
    }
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
        STAGE.get() > Stage::Workload
    }

    /// Lets the clients perform their final actions, and waits until they have done so.
    pub async fn wait_for_final_actions(&self) {
        hand_over(Stage::FinalActions).await;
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
    STAGE.set(Stage::Workload);
    sim.client(CHECKS_HOST, async move {
        checks.await?;
        STAGE.set(Stage::Finished);
        Ok(())
    });
}

/// Tells the checks that the workload has finished, and waits until they have examined the idle application.
pub(super) async fn settle() {
    hand_over(Stage::Settling).await;
}

/// Tells the checks that no more requests follow, and waits for their last evaluations.
pub(super) async fn finish() {
    settle().await;
    hand_over(Stage::Closing).await;
}
