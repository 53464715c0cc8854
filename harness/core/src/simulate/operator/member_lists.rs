//! Sends the member lists of a resize from the clients' host, so that faults can delay them like any other message.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::rpc::RpcClient;
use netsplit_runtime::node::lifecycle::MemberList;
use netsplit_runtime::node::lifecycle::operated::OPERATOR_PORT;
use tokio::time::sleep;

use super::operation::{Kind, Operation, Stage};
use super::{Operator, State};

/// The pause before the operator sends the list again to a node that has not applied it.
const RESEND_INTERVAL: Duration = Duration::from_millis(40);

const REPLY_TIMEOUT: Duration = Duration::from_millis(300);

/// Returns `members` without the `leaving` nodes. The last members stay.
pub(super) fn without(members: &BTreeSet<Arc<str>>, leaving: &[String]) -> BTreeSet<Arc<str>> {
    let mut remaining = members.clone();
    remaining.retain(|member| leaving.iter().all(|node| **node != **member));
    if remaining.is_empty() { members.clone() } else { remaining }
}

impl State {
    /// Starts the resize that removes or adds `hosts`, unless the cluster already has these `members`.
    pub(super) fn begin_resize(&mut self, step_id: u32, hosts: Vec<String>, mut members: BTreeSet<Arc<str>>) {
        members.retain(|member| self.rust_nodes.contains(&**member));
        if members == self.list.members {
            return;
        }

        let kind = if members.len() < self.list.members.len() { Kind::Removal } else { Kind::Addition };
        let previous = std::mem::take(&mut self.list.members);
        self.list = MemberList { number: self.list.number + 1, members, previous: Some(previous) };
        self.impacts.update(step_id, |impact| *impact.counts.entry("changes of the members").or_default() += 1);
        self.current = Some(Operation { step_id, kind, hosts, stage: self.new_list_stage() });
    }

    pub(super) fn begin_addition(&mut self, step_id: u32, hosts: Vec<String>) {
        let mut members = self.list.members.clone();
        members.extend(hosts.iter().map(|host| host.as_str().into()));
        self.begin_resize(step_id, hosts, members);
    }

    fn new_list_stage(&self) -> Stage {
        Stage::Resizing { unapplied: self.rust_nodes.iter().map(|node| node.as_str().into()).collect() }
    }

    /// Returns the list that `node` has yet to apply.
    fn list_for(&self, node: &str) -> Option<MemberList> {
        let Stage::Resizing { unapplied } = &self.current.as_ref()?.stage else { return None };
        unapplied.contains(node).then(|| self.list.clone())
    }

    /// Notes that `node` has applied the current list. The last node to apply the first list of a resize releases the second.
    fn record_applied(&mut self, node: &str) {
        let next_stage = self.new_list_stage();
        let Some(Operation { stage, .. }) = &mut self.current else { return };
        let Stage::Resizing { unapplied } = stage else { return };

        unapplied.remove(node);
        if unapplied.is_empty() && self.list.previous.take().is_some() {
            self.list.number += 1;
            *stage = next_stage;
        }
    }
}

impl Operator {
    /// Sends each list to each node until the node has applied it. The future never completes.
    pub(in crate::simulate) async fn send_member_lists(self, net: Net) {
        let nodes: Vec<Arc<str>> = self.0.borrow().rust_nodes.iter().map(|node| node.as_str().into()).collect();
        join_all(nodes.iter().map(|node| self.send_member_lists_to(node, &net))).await;
    }

    async fn send_member_lists_to(&self, node: &Arc<str>, net: &Net) {
        let mut client = RpcClient::new(net.clone(), OPERATOR_PORT, REPLY_TIMEOUT * net.timeout_scale());
        loop {
            let list = self.0.borrow().list_for(node);
            if let Some(list) = list
                && client.call(node, &list).await == Ok(true)
            {
                self.0.borrow_mut().record_applied(node);
            }
            sleep(RESEND_INTERVAL).await;
        }
    }
}
