//! A node's part in replacements, restores and resizes.
//!
//! A node that joins or has a new disk first fetches all counts from every member. Its producer continues from the highest
//! count that they have for it, which would otherwise hide its new pings. A node that leaves gives its counts to every
//! member, because they can no longer ask it.

use std::sync::Arc;

use futures::future::join_all;
use tokio::time::sleep;

use super::PingPongNode;
use super::message::{Reply, Request};
use crate::membership::HEARTBEAT_TIMEOUT;
use crate::node::NodeError;
use crate::node::lifecycle::MemberList;
use crate::operations::{RETRY_DELAY, wait_until};

impl PingPongNode {
    /// Applies a member list from the operator.
    pub(super) async fn follow_members(&self, list: &MemberList) {
        if list.is_joining(&self.node_id) {
            self.catch_up(list).await;
        } else if list.is_leaving(&self.node_id) {
            wait_until(|| !self.producer.is_busy()).await;
            join_all(list.members.iter().map(|member| self.hand_over_to(member))).await;
        }
    }

    /// Fetches the counts of every other member.
    pub(super) async fn catch_up(&self, list: &MemberList) {
        let peers = list.members.iter().filter(|member| **member != self.node_id);
        join_all(peers.map(async |peer| {
            while self.fetch_all_counts(peer).await.is_err() {
                sleep(RETRY_DELAY).await;
            }
        }))
        .await;
    }

    async fn fetch_all_counts(&self, peer: &Arc<str>) -> Result<(), NodeError> {
        let Reply::AllCounts(counts) = self.request(peer, Request::AskAllCounts).await? else {
            return Err("the reply has no counts".into());
        };
        self.producer.resume_from(counts.get(&self.node_id).copied().unwrap_or(0)).await?;
        Ok(self.consumer.inherit(&counts).await?)
    }

    async fn hand_over_to(&self, member: &Arc<str>) {
        let mut counts = self.consumer.counts();
        counts.insert(self.node_id.clone(), self.producer.count());
        while !matches!(self.request(member, Request::HandOver(counts.clone())).await, Ok(Reply::Noted)) {
            sleep(RETRY_DELAY).await;
        }
    }

    async fn request(&self, peer: &Arc<str>, request: Request) -> Result<Reply, NodeError> {
        Ok(self.peers.request(peer, request, HEARTBEAT_TIMEOUT * self.peers.timeout_scale()).await?)
    }
}
