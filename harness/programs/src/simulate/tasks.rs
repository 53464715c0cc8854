//! Spawns the harness's own tasks on a simulated host.

use futures::FutureExt;

/// Spawns a task that, unlike a node's task, keeps running while the host's process is paused.
pub(super) fn spawn_task(task: impl Future<Output = ()> + 'static) {
    // Boxing the future means that the runtime's task code is compiled once instead of once per future type.
    tokio::task::spawn_local(task.boxed_local());
}
