//! Passes the requests of all coordinators to this node's replica, and exchanges views with them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::envelope::Envelope;
use super::message::{Reply, Request};
use super::replica::Replica;
use super::view::DurableView;

/// The replica as other nodes see it. Clones share the same state.
#[derive(Clone)]
pub(super) struct Server {
    pub(super) replica: Replica,
    pub(super) view: DurableView,
    /// Whether the disk is new, and may still lack writes for which a quorum counted its predecessor.
    is_refilling: Arc<AtomicBool>,
}

impl Server {
    pub(super) fn new(replica: Replica, view: DurableView) -> Server {
        Server { replica, view, is_refilling: Arc::default() }
    }

    pub(super) fn set_refilling(&self, is_refilling: bool) {
        self.is_refilling.store(is_refilling, Ordering::Relaxed);
    }

    /// Handles a request. The sender's view is durable before a copy reads any link, and the reply has the view from after a
    /// write. Each write is therefore either in the copy, or acknowledged with the new view.
    pub(super) async fn handle(&self, request: Envelope<Request>) -> Envelope<Reply> {
        let can_serve = !self.is_refilling.load(Ordering::Relaxed) && self.view.merge(&request.view).is_ok();
        let message = if can_serve { self.replica.handle_request(request.message).await } else { Reply::Failed };
        Envelope { message, view: self.view.get() }
    }
}
