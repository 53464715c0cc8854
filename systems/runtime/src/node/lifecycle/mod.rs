//! How a node takes part in the operations on its cluster: deploys, replacements, restores and resizes.
//!
//! An *operator* performs one operation at a time, and starts the next one when the last is complete.
//!
//! | Operation | The node | It is complete when |
//! |---|---|---|
//! | Deploy | finishes its work from [`Lifecycle::before_stop`], exits and restarts. | the node is ready. |
//! | Replacement, restore | starts on a new disk, and [`Lifecycle::start_reason`] has the reason. | the node is ready. |
//! | Resize | passes each [`MemberList`] to the handler from [`Lifecycle::on_members`]. | every node has applied the lists. |
//!
//! A node is *ready* when it listens for clients and has finished its work from [`Lifecycle::ready_after`].

mod members;
pub mod operated;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use super::spawn;
use super::watched::WatchedValue;
pub use members::{Member, MemberList};

/// The reason why a node's process has started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StartReason {
    /// The cluster is starting, or the node restarts on the disk that it had before.
    Ordinary,
    /// The node replaces a lost host of the same name. Its disk started empty.
    Replacement,
    /// The node's disk is a copy from an earlier time.
    Restore,
}

/// A node's link to the operator. Clones refer to the same process.
#[derive(Clone, Debug)]
pub struct Lifecycle(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    start_reason: StartReason,
    member: Member,
    founders: Arc<MemberList>,
    members: WatchedValue<Arc<MemberList>>,
    /// The number of the last list that the node's handler has finished.
    applied_list: AtomicU64,
    unfinished_start_work: AtomicUsize,
    stop_signal: WatchedValue<bool>,
    unfinished_stop_work: AtomicUsize,
}

impl Lifecycle {
    /// Creates the lifecycle of a node that has no operator, in a cluster that always has these `members`.
    pub fn fixed(name: &Arc<str>, members: impl IntoIterator<Item = Arc<str>>) -> Lifecycle {
        operated::Host::new(name, members.into_iter().collect()).start_process()
    }

    /// Returns why the node has started. A replaced or restored node gets the same reason after each restart, until it
    /// has been ready once.
    pub fn start_reason(&self) -> StartReason {
        self.0.start_reason
    }

    /// Returns the node's name together with the number of its disk.
    pub fn member(&self) -> &Member {
        &self.0.member
    }

    /// Returns the first member list, with which the cluster was created.
    pub fn founders(&self) -> &MemberList {
        &self.0.founders
    }

    /// Returns the newest member list that has reached this host. Other hosts may have an older or a newer list.
    pub fn members(&self) -> Arc<MemberList> {
        self.0.members.get()
    }

    /// Returns whether the newest list has this node as a member.
    pub fn is_member(&self) -> bool {
        self.members().members.contains(&self.0.member.name)
    }

    /// Runs `work` in a new task, and reports that the node is ready only after that. Call this before the node listens
    /// for clients.
    pub fn ready_after(&self, work: impl Future<Output = ()> + 'static) {
        let shared = self.0.clone();
        shared.unfinished_start_work.fetch_add(1, Ordering::Relaxed);
        spawn(async move {
            work.await;
            shared.unfinished_start_work.fetch_sub(1, Ordering::Relaxed);
        });
    }

    /// Runs `work` when the node gets the stop signal. The process exits when all such work has finished, so a node
    /// without any exits at once.
    pub fn before_stop(&self, work: impl Future<Output = ()> + 'static) {
        let shared = self.0.clone();
        shared.unfinished_stop_work.fetch_add(1, Ordering::Relaxed);
        spawn(async move {
            shared.stop_signal.subscribe().wait_for(|is_signaled| is_signaled.then_some(())).await;
            work.await;
            shared.unfinished_stop_work.fetch_sub(1, Ordering::Relaxed);
        });
    }

    /// Calls `apply` with the current member list, and with each later list. The operator waits until the call returns.
    ///
    /// A node that restarts applies its list again. A newer list cancels such a repeated call.
    pub fn on_members(&self, apply: impl AsyncFn(&MemberList) + 'static) {
        let shared = self.0.clone();
        spawn(async move {
            loop {
                let mut updates = shared.members.subscribe();
                let list = shared.members.get();
                tokio::select! {
                    biased;
                    () = updates.changed() => continue,
                    () = apply(&list) => shared.applied_list.store(list.number, Ordering::Relaxed),
                }
                updates.changed().await;
            }
        });
    }
}
