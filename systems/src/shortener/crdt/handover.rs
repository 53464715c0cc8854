//! A node's part in replacements, restores and resizes. Gossip moves all the data, so the node only waits for it.
//!
//! A node that joins or has a new disk is ready when it has pulled from every member. A node that leaves accepts no more
//! changes, and waits until every member has pulled from it.

use std::cell::RefCell;
use std::rc::Rc;

use tokio::time::{Instant, sleep};

use super::gossip::Progress;
use super::store::Store;
use crate::node::Node;
use crate::node::lifecycle::{MemberList, StartReason};
use crate::operations::{RETRY_DELAY, wait_until};

#[derive(Clone)]
struct Handover {
    node: Node,
    store: Store,
    progress: Rc<RefCell<Progress>>,
}

/// Registers the node's part in each operation.
pub(super) fn take_part(node: &Node, store: &Store, progress: &Rc<RefCell<Progress>>) {
    let handover = Handover { node: node.clone(), store: store.clone(), progress: progress.clone() };
    if node.lifecycle.start_reason() != StartReason::Ordinary && node.lifecycle.is_member() {
        let handover = handover.clone();
        let start_time = Instant::now();
        node.lifecycle.ready_after(async move { handover.catch_up(start_time).await });
    }
    node.lifecycle.on_members(async move |list| handover.apply(list).await);
}

impl Handover {
    async fn apply(&self, list: &MemberList) {
        if list.is_joining(&self.node.id) {
            while self.store.begin_new_actor(&self.node).is_err() {
                sleep(RETRY_DELAY).await;
            }
            self.catch_up(Instant::now()).await;
        } else if list.is_leaving(&self.node.id) {
            let version = self.store.version_vector();
            wait_until(|| list.members.iter().all(|member| self.progress.borrow().is_pulled_by(member, &version)))
                .await;
        }
    }

    /// Waits until this node has every change that the other members had at `time`.
    async fn catch_up(&self, time: Instant) {
        let mut peers = self.node.lifecycle.members().members.clone();
        peers.remove(&self.node.id);
        wait_until(|| peers.iter().all(|peer| self.progress.borrow().has_pulled_since(peer, time))).await;
    }
}
