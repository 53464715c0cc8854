//! Copies the links to a node that has a new disk, and to the members of a new list.
//!
//! A node copies from enough replicas to meet every write quorum. For a new disk in a cluster of five, that is three of the
//! four others, because a quorum of three may have included the old disk.
//!
//! During a resize, each new member copies from a majority of the previous members, while every request
//! [needs a majority of both](super::quorums). Sources: Lynch and Shvartsman, "RAMBO" (DISC 2002), and the layouts of Garage.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio::time::sleep;

use super::coordinator::Coordinator;
use super::message::{Reply, Request};
use super::quorums::QuorumRule;
use super::replica::LINK_VERSION_LABEL;
use super::server::Server;
use super::variant::{Refill, VariantConfig};
use super::view::View;
use crate::node::lifecycle::{MemberList, StartReason};
use crate::node::{Node, majority};
use crate::operations::RETRY_DELAY;

/// Performs a node's part in replacements, restores and resizes.
#[derive(Clone)]
pub(super) struct Transfer {
    pub(super) node: Node,
    pub(super) server: Server,
    pub(super) coordinator: Coordinator,
    pub(super) variant: VariantConfig,
}

impl Transfer {
    /// Starts to refill a new disk, and to follow the member lists.
    pub(super) fn start(self) {
        let lifecycle = self.node.lifecycle.clone();
        if lifecycle.start_reason() != StartReason::Ordinary {
            // Deliberate bug in `quorum-serves-empty`.
            if self.variant.refill == Refill::InBackground {
                self.start_serving();
            } else {
                self.server.set_refilling(true);
            }
            lifecycle.ready_after(self.clone().refill());
        }
        lifecycle.on_members(async move |list| self.apply(list).await);
    }

    async fn refill(self) {
        let list = self.node.lifecycle.members();
        let mut sources = list.members.clone();
        sources.remove(&self.node.id);

        let needed = match self.variant.write_quorum {
            // Deliberate bug in `quorum-one-source`.
            _ if self.variant.refill == Refill::FromOnePeer => 1,
            _ if list.number > 0 => list.members.len() - majority(list.members.len()) + 1,
            QuorumRule::Any(quorum_size) => list.members.len() - quorum_size + 1,
            QuorumRule::Local | QuorumRule::Each => sources.len(),
        };
        self.copy_from(&sources, needed).await;
        self.start_serving();
    }

    fn start_serving(&self) {
        let versions =
            self.server.replica.records().into_iter().map(|record| (record.code, record.held.version.rank()));
        self.node.board.check_refilled(self.node.lifecycle.member(), LINK_VERSION_LABEL, versions.collect());
        self.node.state_log().report_decision(None, "started to serve from a new disk".to_owned());
        self.server.set_refilling(false);
    }

    async fn apply(&self, list: &MemberList) {
        while self.server.view.merge(&View::of_list(list)).is_err() {
            sleep(RETRY_DELAY).await;
        }

        if let Some(previous) = &list.previous
            && list.members.contains(&self.node.id)
        {
            self.copy_from(previous, majority(previous.len())).await;
        }
    }

    /// Copies every link from the first `needed` of the `sources` that deliver them all.
    async fn copy_from(&self, sources: &BTreeSet<Arc<str>>, needed: usize) {
        let copies: FuturesUnordered<_> = sources.iter().map(|source| self.copy_all_pages(source)).collect();
        copies.take(needed).count().await;
    }

    async fn copy_all_pages(&self, source: &Arc<str>) {
        let mut last_code = None;
        loop {
            let Some(Reply::Copied { records, more }) =
                self.coordinator.request(source, Request::Copy(last_code.clone())).await
            else {
                sleep(RETRY_DELAY).await;
                continue;
            };

            let page_end = records.last().map(|record| record.code.clone());
            match self.server.replica.handle_request(Request::Store(records)).await {
                Reply::Stored if more => last_code = page_end,
                Reply::Stored => return tracing::info!("has copied the links of {source}"),
                _ => sleep(RETRY_DELAY).await,
            }
        }
    }
}
