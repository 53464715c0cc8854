//! A node's logic for starting children, running their jobs, handing them off and merging duplicates.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, timeout};

use super::children::{Jobs, MergeStrategy};
use super::placement::{Action, ClusterView};
use super::weakened::Rule;
use super::{JOB_LABEL, Reply, Request, Supervisor, job_key};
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
        let (start_time, mut changes) = (Instant::now(), self.roster.subscribe());
        let mut last_seen: BTreeMap<String, Arc<str>> = BTreeMap::new();
        loop {
            for (node, children) in self.roster.visible_peer_states() {
                last_seen.extend(children.into_iter().map(|child| (child, node.clone())));
            }
            let view = self.view();
            let known_children: BTreeSet<String> = last_seen.keys().cloned().chain(self.children.names().0).collect();
            for child in known_children {
                match view.action_for(&child) {
                    Action::Start if start_time.elapsed() >= STARTUP_SYNC_DELAY => {
                        self.restart_child(&child, last_seen.get(&child)).await;
                    }
                    Action::HandOff(home) if self.should_hand_off(&child, &home, &view) => {
                        self.spawn_for_child(&child, self.clone().hand_off(child.clone(), home));
                    }
                    Action::Run(next @ Some(_)) if self.children.get(&child).backup_node != next => {
                        self.spawn_for_child(&child, self.clone().refresh_backup(child.clone()));
                    }
                    _ => {}
                }
            }
            let _wakeup = timeout(RETRY_INTERVAL, changes.changed()).await;
        }
    }

    /// Restarts a child that no longer runs anywhere, using this node's backup.
    async fn restart_child(&self, child: &str, last_node: Option<&Arc<str>>) {
        let reason = last_node.map_or_else(String::new, |node| format!(" because its node {node} is down"));
        tracing::info!("starts {child}{reason}");
        self.ok_or_fail_stop(self.children.start(child)).await;
        self.publish();
    }

    fn should_hand_off(&self, child: &str, home: &Arc<str>, view: &ClusterView) -> bool {
        // Deliberate bug in `supervisor-both-stay`.
        self.disabled_rule != Some(Rule::StopDuplicates) || !view.nodes_running(child).contains(&home)
    }

    /// Spawns a task for a child, unless a task for that child is already running.
    fn spawn_for_child(&self, child: &str, task: impl Future<Output = ()> + 'static) {
        let (in_progress, child) = (self.in_progress.clone(), child.to_owned());
        if in_progress.lock().expect("the mutex is not poisoned").insert(child.clone()) {
            spawn(async move {
                task.await;
                in_progress.lock().expect("the mutex is not poisoned").remove(&child);
            });
        }
    }

    /// Hands a child off to its assigned node and stops the local instance. If the child changed in the meantime, it
    /// keeps running and the handoff is retried.
    async fn hand_off(self, child: String, home: Arc<str>) {
        let snapshot = self.children.get(&child);
        // Deliberate bug in `supervisor-no-handoff`.
        let jobs =
            if self.disabled_rule == Some(Rule::HandOffState) { Jobs::new() } else { snapshot.saved.done.clone() };
        let request = Request::TakeOver(child.clone(), jobs.clone());
        let Ok(Reply::Ok) = self.peers.request(&home, request, 2 * HEARTBEAT_TIMEOUT).await else { return };
        self.report_reliance(&home, &child, &jobs);
        if self.ok_or_fail_stop(self.children.stop_if_unchanged(&child, &snapshot)).await {
            tracing::info!("hands off {child} to {home} and stops it");
            self.publish();
        }
    }

    /// Takes over a child that `from` hands off. The state must be durable, because `from` then stops running the
    /// child.
    async fn take_over(&self, from: &str, child: &str, jobs: Jobs) {
        let was_running = self.children.get(child).saved.runs;
        // Deliberate bug in `supervisor-replaces`.
        let merge_strategy =
            if self.disabled_rule == Some(Rule::Merge) { MergeStrategy::Replace } else { MergeStrategy::Merge };
        tracing::info!("{} {child} with the state from {from}", if was_running { "merges" } else { "starts" });
        self.ok_or_fail_stop(self.children.take_over(child, jobs, merge_strategy)).await;
        self.publish();
        self.sync().await;
    }

    /// Starts a child on this node, unless it is already running somewhere.
    async fn handle_start(&self, child: &str) -> Reply {
        if self.view().locate(child).is_none() {
            tracing::info!("starts {child}");
            self.ok_or_fail_stop(self.children.start(child)).await;
            self.publish();
        }
        self.persist_and_back_up(child).await
    }

    /// Runs a job on a child that runs on this node.
    async fn handle_job(&self, child: &str, job: u64) -> Reply {
        if self.ok_or_fail_stop(self.children.run_job(child, job)).await {
            self.persist_and_back_up(child).await
        } else {
            Reply::NotHere
        }
    }

    /// Returns the completed jobs of a child that runs on this node. Syncs first, because the client relies on the
    /// reply.
    async fn handle_list_jobs(&self, child: &str) -> Reply {
        let saved = self.children.get(child).saved;
        self.sync().await;
        if saved.runs { Reply::Jobs(saved.done) } else { Reply::NotHere }
    }

    /// Makes a child's jobs durable on this node and on its backup node.
    async fn persist_and_back_up(&self, child: &str) -> Reply {
        let ((), is_copied) = futures::join!(self.sync(), self.back_up(child));
        if is_copied { Reply::Ok } else { Reply::NotCopied }
    }

    /// Sends a child's jobs to the node that is next in line for it. Returns `false` if that node does not confirm a
    /// durable write.
    async fn back_up(&self, child: &str) -> bool {
        let Some(backup_node) = self.view().backup_node(child).cloned() else { return true };
        let jobs = self.children.get(child).saved.done;
        let reply =
            self.peers.request(&backup_node, Request::Copy(child.to_owned(), jobs.clone()), HEARTBEAT_TIMEOUT).await;
        let is_copied = matches!(reply, Ok(Reply::Ok));
        if is_copied {
            self.report_reliance(&backup_node, child, &jobs);
            self.children.mark_backed_up(child, &jobs, backup_node);
        }
        is_copied
    }

    /// Backs up a child whose backup is outdated, for example because the next node has changed.
    async fn refresh_backup(self, child: String) {
        // On failure, the supervision loop retries the backup.
        let _is_copied = self.back_up(&child).await;
    }

    /// Handles a request from a supervisor.
    pub(super) async fn handle_request(&self, from: &str, request: Request) -> Reply {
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
                self.take_over(from, &child, jobs).await;
                Reply::Ok
            }
        }
    }

    /// Announces the children that run on this node, if the set has changed.
    pub(super) fn publish(&self) {
        let running = self.children.names().1;
        if self.roster.with_local(|announced| *announced != running) {
            self.roster.update_local(|announced| *announced = running);
        }
    }

    fn report_reliance(&self, node: &Arc<str>, child: &str, jobs: &Jobs) {
        for job in jobs {
            self.monitor.record_acknowledged(node, JOB_LABEL, &job_key(child, *job), (1, 0));
        }
    }

    async fn sync(&self) {
        // Deliberate bug in `supervisor-no-fsync`.
        if self.disabled_rule != Some(Rule::Sync) {
            self.ok_or_fail_stop(self.children.sync().await).await;
        }
    }

    /// Unwraps the result of a disk operation, and stops the node if the disk has failed.
    async fn ok_or_fail_stop<T>(&self, result: Result<T, DiskError>) -> T {
        self.fail_stop.unwrap_or_halt(result).await
    }
}
