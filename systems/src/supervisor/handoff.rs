//! A node's logic for starting children, running their jobs, handing them off and merging duplicates.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, timeout};

use super::buggy::Rule;
use super::children::{JobIds, MergeStrategy};
use super::placement::{ClusterView, PlacementAction};
use super::{JOB_LABEL, Reply, Request, Supervisor, job_key};
use crate::annotations::PlacementChange;
use crate::membership::HEARTBEAT_TIMEOUT;
use crate::node::disk::DiskError;
use crate::node::spawn;

/// How long a newly started node waits to hear from its peers before it starts children that appear to run nowhere.
const STARTUP_SYNC_DELAY: Duration = Duration::from_secs(1);

/// The maximum interval between checks for pending work.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

impl Supervisor {
    /// Starts, hands off or backs up each child as this node's view requires. Runs whenever the view changes, and
    /// periodically to retry failed actions.
    pub(super) async fn supervise(self) {
        let (start_time, mut roster_changes) = (Instant::now(), self.roster.subscribe());
        let mut last_node_by_child: BTreeMap<String, Arc<str>> = BTreeMap::new();
        loop {
            for (node, children) in self.roster.visible_peer_states() {
                last_node_by_child.extend(children.into_iter().map(|child| (child, node.clone())));
            }
            let view = self.cluster_view();
            let known_children: BTreeSet<String> =
                last_node_by_child.keys().cloned().chain(self.children.known_and_running_names().0).collect();
            for child in known_children {
                match view.action_for(&child) {
                    PlacementAction::Start
                        if start_time.elapsed() >= STARTUP_SYNC_DELAY * self.peers.timeout_scale() =>
                    {
                        self.start_child(&child, last_node_by_child.get(&child)).await;
                    }
                    PlacementAction::HandOff(assigned_node) if self.should_hand_off(&child, &assigned_node, &view) => {
                        self.spawn_for_child(&child, self.clone().hand_off(child.clone(), assigned_node));
                    }
                    PlacementAction::Run(backup_node @ Some(_))
                        if self.children.get(&child).backup_node != backup_node =>
                    {
                        self.spawn_for_child(&child, self.clone().refresh_backup(child.clone()));
                    }
                    _ => {}
                }
            }
            let _wakeup = timeout(RETRY_INTERVAL, roster_changes.changed()).await;
        }
    }

    /// Starts a child that runs nowhere, using this node's backup if there is one.
    async fn start_child(&self, child: &str, last_node: Option<&Arc<str>>) {
        let reason = last_node.map_or_else(String::new, |node| format!(" because its node {node} is down"));
        tracing::info!("starts {child}{reason}");
        self.report_placement(child, last_node.cloned().map_or(PlacementChange::Started, PlacementChange::Restarted));
        self.ok_or_fail_stop(self.children.start(child)).await;
        self.announce_running_children();
    }

    fn should_hand_off(&self, child: &str, assigned_node: &Arc<str>, view: &ClusterView) -> bool {
        // Deliberate bug in `supervisor-both-stay`.
        self.disabled_rule != Some(Rule::StopDuplicates) || !view.nodes_running(child).contains(&assigned_node)
    }

    /// Spawns a task for a child, unless a task for that child is already running.
    fn spawn_for_child(&self, child: &str, task: impl Future<Output = ()> + 'static) {
        let (busy_children, child) = (self.busy_children.clone(), child.to_owned());
        if busy_children.lock().insert(child.clone()) {
            spawn(async move {
                task.await;
                busy_children.lock().remove(&child);
            });
        }
    }

    /// Hands a child off to its assigned node and stops the local instance. If the child changed in the meantime, it
    /// keeps running and the handoff is retried.
    async fn hand_off(self, child: String, assigned_node: Arc<str>) {
        let snapshot = self.children.get(&child);
        // Deliberate bug in `supervisor-no-handoff`.
        let jobs = if self.disabled_rule == Some(Rule::HandOffState) {
            JobIds::new()
        } else {
            snapshot.persistent_state.done.clone()
        };
        let request = Request::TakeOver(child.clone(), jobs.clone());
        let Ok(Reply::Ok) =
            self.peers.request(&assigned_node, request, 2 * HEARTBEAT_TIMEOUT * self.peers.timeout_scale()).await
        else {
            return;
        };
        self.report_acknowledged_jobs(&assigned_node, &child, &jobs);
        if self.ok_or_fail_stop(self.children.stop_if_unchanged(&child, &snapshot)).await {
            tracing::info!("hands off {child} to {assigned_node} and stops it");
            self.report_placement(&child, PlacementChange::Stopped);
            self.announce_running_children();
        }
    }

    /// Takes over a child that `sender` hands off. The state must be durable, because `sender` then stops running the
    /// child.
    async fn take_over(&self, sender: &str, child: &str, jobs: JobIds) {
        let was_running = self.children.get(child).persistent_state.runs;
        // Deliberate bug in `supervisor-replaces`.
        let merge_strategy =
            if self.disabled_rule == Some(Rule::MergeState) { MergeStrategy::Replace } else { MergeStrategy::Merge };
        let (action, change) = match (was_running, merge_strategy) {
            (false, _) => ("starts", PlacementChange::Moved(sender.into())),
            (true, MergeStrategy::Merge) => ("merges", PlacementChange::Conflicted(sender.into())),
            (true, MergeStrategy::Replace) => ("overwrites", PlacementChange::Conflicted(sender.into())),
        };
        tracing::info!("{action} {child} with the state from {sender}");
        self.report_placement(child, change);
        self.ok_or_fail_stop(self.children.take_over(child, jobs, merge_strategy)).await;
        self.announce_running_children();
        self.sync().await;
    }

    /// Records a change in where `child` runs, for use in reports.
    fn report_placement(&self, child: &str, change: PlacementChange) {
        self.monitor.report_placement(&self.node_id, child, change);
    }

    /// Starts a child on this node, unless it is already running somewhere.
    async fn handle_start(&self, child: &str) -> Reply {
        if self.cluster_view().locate_child(child).is_none() {
            self.start_child(child, None).await;
        }
        self.persist_and_back_up(child).await
    }

    /// Runs a job on a child that runs on this node.
    async fn handle_job(&self, child: &str, job_id: u64) -> Reply {
        if self.ok_or_fail_stop(self.children.run_job(child, job_id)).await {
            self.persist_and_back_up(child).await
        } else {
            Reply::NotHere
        }
    }

    /// Returns the completed jobs of a child that runs on this node. Syncs first, because the client relies on the
    /// reply.
    async fn handle_list_jobs(&self, child: &str) -> Reply {
        let persistent_state = self.children.get(child).persistent_state;
        self.sync().await;
        if persistent_state.runs { Reply::Jobs(persistent_state.done) } else { Reply::NotHere }
    }

    /// Makes a child's jobs durable on this node and on its backup node.
    async fn persist_and_back_up(&self, child: &str) -> Reply {
        let ((), is_backed_up) = futures::join!(self.sync(), self.back_up(child));
        if is_backed_up { Reply::Ok } else { Reply::NotCopied }
    }

    /// Sends a child's jobs to the node that is next in line for it. Returns `false` if that node does not confirm a
    /// durable write.
    async fn back_up(&self, child: &str) -> bool {
        let Some(backup_node) = self.cluster_view().backup_node(child).cloned() else { return true };
        let jobs = self.children.get(child).persistent_state.done;
        let reply = self
            .peers
            .request(
                &backup_node,
                Request::Copy(child.to_owned(), jobs.clone()),
                HEARTBEAT_TIMEOUT * self.peers.timeout_scale(),
            )
            .await;
        let is_backed_up = matches!(reply, Ok(Reply::Ok));
        if is_backed_up {
            self.report_acknowledged_jobs(&backup_node, child, &jobs);
            self.children.mark_backed_up(child, &jobs, backup_node);
        }
        is_backed_up
    }

    /// Backs up a child whose backup is outdated, for example because the next node has changed.
    async fn refresh_backup(self, child: String) {
        // On failure, the supervision loop retries the backup.
        let _is_backed_up = self.back_up(&child).await;
    }

    /// Handles a request from a supervisor.
    pub(super) async fn handle_request(&self, sender: &str, request: Request) -> Reply {
        match request {
            Request::Start(child) => self.handle_start(&child).await,
            Request::Work(child, job) => self.handle_job(&child, job).await,
            Request::Done(child) => self.handle_list_jobs(&child).await,
            Request::Copy(child, jobs) => {
                self.ok_or_fail_stop(self.children.merge_backup(&child, &jobs)).await;
                self.sync().await;
                Reply::Ok
            }
            Request::TakeOver(child, jobs) => {
                self.take_over(sender, &child, jobs).await;
                Reply::Ok
            }
        }
    }

    /// Announces the children that run on this node, if the set has changed.
    pub(super) fn announce_running_children(&self) {
        let running_children = self.children.known_and_running_names().1;
        if self.roster.with_local(|announced_children| *announced_children != running_children) {
            self.roster.update_local(|announced_children| *announced_children = running_children);
        }
    }

    fn report_acknowledged_jobs(&self, node: &Arc<str>, child: &str, jobs: &JobIds) {
        for job in jobs {
            self.monitor.record_acknowledged(node, JOB_LABEL, &job_key(child, *job), (1, 0));
        }
    }

    async fn sync(&self) {
        // Deliberate bug in `supervisor-no-fsync`.
        if self.disabled_rule != Some(Rule::SyncToDisk) {
            self.ok_or_fail_stop(self.children.sync().await).await;
        }
    }

    /// Unwraps the result of a disk operation, and stops the node if the disk has failed.
    async fn ok_or_fail_stop<T>(&self, result: Result<T, DiskError>) -> T {
        self.fail_stop.unwrap_or_halt(result).await
    }
}
