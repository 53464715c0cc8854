//! Connects the event loop to the operator: passes on the member lists and the stop signal, and reports when they are done.

use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::causes::Parents;
use tokio::time::timeout;

use super::node::{Event, EventSender};
use super::voters::Voters;
use crate::node::Node;
use crate::node::lifecycle::{Member, MemberList};
use crate::node::watched::WatchedValue;
use crate::operations::wait_until;

/// The longest that a leader delays its stop. A successor may be unreachable.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(1);

/// The state of the cluster that the event loop publishes. Clones share the same state.
#[derive(Clone)]
pub(super) struct ClusterStatus {
    pub(super) leader: WatchedValue<Option<Arc<str>>>,
    pub(super) committed_voters: WatchedValue<Arc<Voters>>,
}

impl ClusterStatus {
    /// Returns whether the cluster has committed the last change for `list`.
    fn has_reached(&self, list: &MemberList) -> bool {
        let voters = self.committed_voters.get();
        voters.list >= list.number && voters.disks.keys().eq(&list.members)
    }
}

/// Registers the node's part in each operation. `member` is its identity in the protocol.
pub(super) fn take_part(node: &Node, member: Member, status: ClusterStatus, event_sender: &EventSender) {
    let send = {
        let event_sender = event_sender.clone();
        // The event loop may have stopped, so a send error is ignored.
        move |event| drop(event_sender.send((event, Parents::default())))
    };

    if node.lifecycle.is_member() {
        let status = status.clone();
        let is_voting = move || status.leader.get().is_some() && status.committed_voters.get().contains_member(&member);
        node.lifecycle.ready_after(wait_until(is_voting));
    }

    node.lifecycle.before_stop({
        let node = node.clone();
        let leader = status.leader.clone();
        let send = send.clone();
        async move {
            send(Event::Stopping);
            let has_handed_over = wait_until(|| leader.get().as_ref() != Some(&node.id));
            let _result = timeout(HANDOVER_TIMEOUT * node.net.timeout_scale(), has_handed_over).await;
        }
    });

    let name = node.id.clone();
    node.lifecycle.on_members(async move |list| {
        if list.number > 0 {
            send(Event::MemberList(Arc::new(list.clone())));
        }
        // A node that leaves may never hear of the commit, so only the members report it.
        if list.previous.is_some() && list.members.contains(&name) {
            wait_until(|| status.has_reached(list)).await;
        }
    });
}
