//! Pauses the tasks from `tokio::spawn`, which no gate can wrap.
//!
//! turmoil cannot skip a host's tick, and tokio cannot suspend a task. But tokio [documents] that its two run queues are
//! FIFO, and that it checks its timers after every 61 tasks. A freeze therefore fills both queues with empty tasks, and
//! advances the clock by hand, so that each tick ends after 61 of them. A task that wakes up waits behind the rest.
//!
//! [documents]: https://docs.rs/tokio/1/tokio/runtime/#detailed-runtime-behavior

use std::time::Duration;

use tokio::runtime::Handle;
use tokio::task::JoinHandle;

use super::Process;

/// The most tasks that one tick takes from the queue for tasks that were woken inside the runtime.
const LOCAL_TASKS_PER_TICK: u128 = 61;

/// The most tasks that one tick takes from the queue for tasks that were woken from outside, as by a message.
const GLOBAL_TASKS_PER_TICK: u128 = 2;

/// A tick takes more tasks if many local tasks are ahead of the one that advances the clock.
const SPARE_TICKS: u128 = 32;

/// Limits the empty tasks to a few hundred megabytes. With the default tick, a pause can last over two minutes.
const MAX_TICKS: u128 = 30_000;

/// One pause of a process.
pub(super) struct Freeze {
    /// The task that ends if a queue runs out of empty tasks, or `None` if the process has no tokio tasks.
    clock_task: Option<JoinHandle<()>>,
    is_first_tick: bool,
}

impl Freeze {
    /// Holds back the tokio tasks of `process` until its gate opens. Call this between two steps.
    pub(super) fn start(process: &Process, tick: Duration, max_duration: Duration) -> Freeze {
        if !process.has_tokio_tasks() {
            return Freeze { clock_task: None, is_first_tick: true };
        }

        let tick_count = (max_duration.as_nanos() / tick.as_nanos()).min(MAX_TICKS) + SPARE_TICKS;
        let last_global_task = spawn_empty_tasks(&process.runtime, tick_count * GLOBAL_TASKS_PER_TICK);

        let gate = process.gate.clone();
        let clock_task = process.local_tasks.spawn_local(async move {
            let last_local_task = spawn_empty_tasks(&Handle::current(), tick_count * LOCAL_TASKS_PER_TICK);
            while gate.is_paused() && !last_local_task.is_finished() && !last_global_task.is_finished() {
                tokio::time::advance(tick).await;
            }
        });

        Freeze { clock_task: Some(clock_task), is_first_tick: true }
    }

    /// Returns an error if a task has escaped the pause during the last tick.
    pub(super) fn check(&mut self, process: &Process) -> Result<(), String> {
        let host = process.net.host();
        if self.clock_task.as_ref().is_some_and(JoinHandle::is_finished) {
            return Err(format!("the pause of {host} is too long for tasks from `tokio::spawn`; shorten it"));
        }

        // The tasks that were already awake still run at the start of the first tick.
        let is_first_tick = std::mem::take(&mut self.is_first_tick);
        if process.has_ungated_traffic.take() && !is_first_tick {
            return Err(format!(
                "{host} used the network while it was paused, because a pause cannot stop tasks from `spawn_local`; \
                 use `tokio::spawn` or netsplit's `spawn`"
            ));
        }
        Ok(())
    }
}

/// Returns the last of the tasks. They enter the local queue if `runtime` is running, and the global queue otherwise.
fn spawn_empty_tasks(runtime: &Handle, count: u128) -> JoinHandle<()> {
    for _ in 1..count {
        runtime.spawn(std::future::ready(()));
    }
    runtime.spawn(std::future::ready(()))
}
