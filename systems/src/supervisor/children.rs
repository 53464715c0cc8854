//! The children that a node knows about: their completed jobs, whether they run on this node, and their persistence.
//!
//! A child's completed jobs form a grow-only set, so states can be merged in any order and more than once. A child that
//! does not run on this node is a backup. Either this node was next in line for the child, or it has handed the child
//! off.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netsplit_runtime::annotations::storage::Place;
use serde::{Deserialize, Serialize};

use crate::node::disk::{Disk, DiskError};
use crate::node::journal::{Journal, JournalError};
use crate::node::monitor::states::StateLog;
use crate::sync::Mutex;

/// The IDs of the jobs that a child has completed.
pub(super) type JobIds = BTreeSet<u64>;

/// A node's record of a child.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Child {
    pub(super) persistent_state: PersistentChild,
    /// The number of times that the child was handed off to this node. Each handoff commits this node to running the
    /// child, so a change cancels an outgoing handoff.
    takeover_count: u64,
    /// The node that has an up-to-date backup of the child's jobs.
    pub(super) backup_node: Option<Arc<str>>,
}

/// The persistent state of a child.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PersistentChild {
    /// The jobs that the child has completed.
    pub(super) done: JobIds,
    /// Whether the child runs on this node.
    pub(super) runs: bool,
}

impl PersistentChild {
    /// Describes the child for run reports, as in `a backup with jobs [1, 2]`.
    fn describe(&self) -> String {
        let kind = if self.runs { "an instance" } else { "a backup" };
        let jobs: Vec<String> = self.done.iter().map(u64::to_string).collect();
        format!("{kind} with jobs [{}]", jobs.join(", "))
    }
}

/// How a child combines its state with the state from a handoff.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MergeStrategy {
    /// Takes the union of both sets of jobs.
    Merge,
    /// Discards the local jobs.
    Replace,
}

/// All children that a node knows about. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct ChildStore {
    state: Arc<Mutex<BTreeMap<String, Child>>>,
    journal: Journal<(String, PersistentChild)>,
    state_log: StateLog,
}

impl ChildStore {
    /// Loads the children from disk. Children that were running on this node run again if `resume_children` is set.
    pub(super) fn open(disk: &Disk, resume_children: bool) -> Result<ChildStore, JournalError> {
        let (journal, records) = Journal::open(disk, "children")?;
        let latest_states: BTreeMap<String, PersistentChild> = records.into_iter().collect();
        let mut records = Vec::from_iter(latest_states);
        for (_, persistent_state) in &mut records {
            persistent_state.runs &= resume_children;
        }
        journal.rewrite(&records)?;
        let children =
            records.into_iter().map(|(name, persistent_state)| (name, Child { persistent_state, ..Child::default() }));
        Ok(ChildStore { state: Arc::new(Mutex::new(children.collect())), journal, state_log: StateLog::default() })
    }

    /// Reports the jobs of the recovered children, and every later change, to `state_log`.
    pub(super) fn reporting_to(self, state_log: StateLog) -> ChildStore {
        for (name, child) in self.state.lock().iter() {
            state_log.in_place(Place::Recovered).record_value(name, Some(child.persistent_state.describe()));
            if !child.persistent_state.runs {
                state_log.report_decision(Some(name), format!("restarted and kept \"{name}\" only as a backup"));
            }
        }
        ChildStore { state_log, ..self }
    }

    /// Returns the names of all known children and the names of the children that run on this node.
    pub(super) fn known_and_running_names(&self) -> (BTreeSet<String>, BTreeSet<String>) {
        let state = self.state.lock();
        let running_names =
            state.iter().filter(|(_, child)| child.persistent_state.runs).map(|(name, _)| name.clone()).collect();
        (state.keys().cloned().collect(), running_names)
    }

    /// Returns the record for a child, whether or not it runs on this node.
    pub(super) fn get(&self, name: &str) -> Child {
        self.state.lock().get(name).cloned().unwrap_or_default()
    }

    /// Starts a child from the state that this node has.
    pub(super) fn start(&self, name: &str) -> Result<(), DiskError> {
        self.update(name, |child| child.persistent_state.runs = true)
    }

    /// Runs a job on a child. Returns `false` if the child does not run on this node.
    pub(super) fn run_job(&self, name: &str, job_id: u64) -> Result<bool, DiskError> {
        self.update(name, |child| {
            if child.persistent_state.runs {
                child.persistent_state.done.insert(job_id);
            }
            child.persistent_state.runs
        })
    }

    /// Merges the jobs that a child completed on another node into the local backup.
    pub(super) fn merge_backup(&self, name: &str, jobs: &JobIds) -> Result<(), DiskError> {
        self.update(name, |child| child.persistent_state.done.extend(jobs))
    }

    /// Takes over a child that another node hands off, together with its completed jobs.
    pub(super) fn take_over(&self, name: &str, jobs: JobIds, merge_strategy: MergeStrategy) -> Result<(), DiskError> {
        self.update(name, |child| {
            match merge_strategy {
                MergeStrategy::Merge => child.persistent_state.done.extend(jobs),
                MergeStrategy::Replace => child.persistent_state.done = jobs,
            }
            child.persistent_state.runs = true;
            child.takeover_count += 1;
        })
    }

    /// Stops a child if it has not changed since `snapshot` was taken, and returns whether it was stopped. Its state is
    /// kept as a backup.
    pub(super) fn stop_if_unchanged(&self, name: &str, snapshot: &Child) -> Result<bool, DiskError> {
        self.update(name, |child| {
            let is_unchanged = (&child.persistent_state.done, child.takeover_count)
                == (&snapshot.persistent_state.done, snapshot.takeover_count);
            child.persistent_state.runs &= !is_unchanged;
            is_unchanged
        })
    }

    /// Records that the node `backup_node` has a backup of `jobs`. Does nothing if the child's jobs have changed since.
    pub(super) fn mark_backed_up(&self, name: &str, jobs: &JobIds, backup_node: Arc<str>) {
        if let Some(child) = self.state.lock().get_mut(name).filter(|child| child.persistent_state.done == *jobs) {
            child.backup_node = Some(backup_node);
        }
    }

    /// Makes all changes durable.
    pub(super) async fn sync(&self) -> Result<(), DiskError> {
        self.journal.sync().await
    }

    fn update<R>(&self, name: &str, apply_change: impl FnOnce(&mut Child) -> R) -> Result<R, DiskError> {
        let mut state = self.state.lock();
        let mut child = state.get(name).cloned().unwrap_or_default();
        let old_state = child.persistent_state.clone();
        let result = apply_change(&mut child);
        if child.persistent_state != old_state {
            self.journal.append(&(name.to_owned(), child.persistent_state.clone()))?;
            self.state_log
                .in_place(self.journal.last_write())
                .record_value(name, Some(child.persistent_state.describe()));
            child.backup_node = None;
        }
        state.insert(name.to_owned(), child);
        Ok(result)
    }
}

#[cfg(test)]
mod tests {
    use super::{ChildStore, JobIds, MergeStrategy};
    use crate::node::disk::SimulatedDisk;

    /// Returns a store with a running child `c` that has completed job 1.
    fn store_with_running_child(disk: &SimulatedDisk) -> ChildStore {
        let children = ChildStore::open(&disk.disk(), true).unwrap();
        children.start("c").unwrap();
        assert_eq!(children.run_job("c", 1), Ok(true));
        children
    }

    #[test]
    fn takeover_merges_both_sets_of_jobs() {
        let children = store_with_running_child(&SimulatedDisk::default());
        for _ in 0..2 {
            children.take_over("c", JobIds::from([2, 3]), MergeStrategy::Merge).unwrap();
            assert_eq!(children.get("c").persistent_state.done, JobIds::from([1, 2, 3]));
        }
    }

    #[test]
    fn a_child_that_changed_during_handoff_is_not_stopped() {
        let children = store_with_running_child(&SimulatedDisk::default());
        let snapshot = children.get("c");
        children.run_job("c", 2).unwrap();
        assert_eq!(children.stop_if_unchanged("c", &snapshot), Ok(false));
        let snapshot = children.get("c");
        children.take_over("c", JobIds::new(), MergeStrategy::Merge).unwrap();
        assert_eq!(children.stop_if_unchanged("c", &snapshot), Ok(false), "this node has agreed to run the child");
        assert_eq!(children.stop_if_unchanged("c", &children.get("c")), Ok(true));
        assert_eq!(children.run_job("c", 3), Ok(false), "the child runs on another node");
        assert_eq!(children.get("c").persistent_state.done, JobIds::from([1, 2]), "the node keeps a backup copy");
    }

    #[test]
    fn a_child_resumes_with_its_jobs_after_a_restart() {
        let disk = SimulatedDisk::default();
        let children = store_with_running_child(&disk);
        children.merge_backup("d", &JobIds::from([7])).unwrap();
        let reopened_store = ChildStore::open(&disk.disk(), true).unwrap();
        assert_eq!(reopened_store.known_and_running_names(), children.known_and_running_names());
        assert_eq!(
            [reopened_store.get("c").persistent_state, reopened_store.get("d").persistent_state],
            [children.get("c").persistent_state, children.get("d").persistent_state]
        );
        assert!(reopened_store.get("c").persistent_state.runs && !reopened_store.get("d").persistent_state.runs);
    }
}
