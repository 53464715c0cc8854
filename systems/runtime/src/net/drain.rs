//! Counts the requests that a server is handling, so that its node can complete them before it stops.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tokio::time::sleep;

/// The time in which the requests that were sent before the stop signal can still arrive.
const ARRIVAL_TIME: Duration = Duration::from_millis(50);

const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The number of requests without a response. Clones share the count.
#[derive(Clone, Default)]
pub(crate) struct OpenRequests(Arc<AtomicUsize>);

/// Counts one request until it is dropped.
pub(crate) struct OpenRequest(OpenRequests);

impl OpenRequests {
    pub(crate) fn open(&self) -> OpenRequest {
        self.0.fetch_add(1, Ordering::Relaxed);
        OpenRequest(self.clone())
    }

    /// Waits until no request is open or on its way.
    pub(crate) async fn drain(self, timeout_scale: u32) {
        sleep(ARRIVAL_TIME * timeout_scale).await;
        while self.0.load(Ordering::Relaxed) > 0 {
            sleep(POLL_INTERVAL).await;
        }
    }
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        self.0.0.fetch_sub(1, Ordering::Relaxed);
    }
}
