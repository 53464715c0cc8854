//! Runs an application's checks on a host of their own, which no fault affects.
//!
//! This module starts the checks, gives them the history, and keeps the run going until they have finished.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use netsplit_checker::History;
use netsplit_core::plan::case::Case;
use netsplit_core::simulate::RunState;
use netsplit_core::simulate::shared_history::SharedHistory;
use netsplit_runtime::net::Net;
use tokio::time::sleep;
use turmoil::Sim;

use super::run_checks;
use crate::config_types::ProgramConfig;
use crate::diagnosis::records::checks::CHECKS_HOST;
use crate::diagnosis::recovery::data_loss;

/// The interval at which the clients and the checks test whether the other side has finished.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The progress of a run with checks. The clients and the checks take turns in advancing it.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Workload,
    /// The checks examine the idle application.
    Settling,
    FinalActions,
    /// The checks examine the effects of the final actions.
    Closing,
    /// A run without checks stays in this stage.
    #[default]
    Finished,
}

/// The stage of a run's checks, which the clients and the checks share.
#[derive(Clone, Default)]
pub struct CheckProgress(Rc<Cell<Stage>>);

impl CheckProgress {
    /// Tells the checks that the workload has finished, and waits until they have examined the idle application.
    pub async fn settle(&self) {
        self.hand_over(Stage::Settling).await;
    }

    /// Tells the checks that no more requests follow, and waits for their last evaluations.
    pub async fn finish(&self) {
        self.settle().await;
        self.hand_over(Stage::Closing).await;
    }

    /// Advances the run to `stage`, and waits until the other side has advanced it further.
    async fn hand_over(&self, stage: Stage) {
        self.0.set(self.0.get().max(stage));
        while self.0.get() == stage {
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// The access that checks have to a run.
#[derive(Clone)]
pub struct CheckContext {
    /// The case that is running.
    pub case: Case,
    /// The network handle of the checks' host.
    pub net: Net,
    history: SharedHistory,
    progress: CheckProgress,
}

impl CheckContext {
    /// Calls `inspect` with the history so far.
    pub fn with_history<T>(&self, inspect: impl FnOnce(&History) -> T) -> T {
        self.history.inspect(inspect)
    }

    /// Returns the indices of the completions so far whose effect `recovery.max_data_loss` allows the system to lose.
    pub fn excused_completions(&self) -> Vec<u64> {
        self.with_history(|history| data_loss::excused_completions(&self.case, history))
    }

    /// Returns whether every client has completed its operations and its final reads.
    pub fn is_workload_finished(&self) -> bool {
        self.progress.0.get() > Stage::Workload
    }

    /// Lets the clients perform their final actions, and waits until they have done so.
    pub async fn wait_for_final_actions(&self) {
        self.progress.hand_over(Stage::FinalActions).await;
    }
}

/// Starts the checks of a run. Does nothing if the config has no checks.
pub fn start(sim: &mut Sim<'_>, state: &RunState, progress: CheckProgress) {
    if !state.case.program_config().is_some_and(|cluster| cluster.application.has_checks()) {
        return;
    }

    let context = CheckContext {
        case: Case::clone(&state.case),
        net: state.hosts.net(CHECKS_HOST),
        history: state.history.clone(),
        progress: progress.clone(),
    };
    let checks = Box::pin(run_checks(context));
    progress.0.set(Stage::Workload);
    state.hosts.start_client(sim, CHECKS_HOST, async move {
        checks.await?;
        progress.0.set(Stage::Finished);
        Ok(())
    });
}
