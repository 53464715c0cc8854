//! The time limits of one request, which also cover its redirects and its response body.

use std::time::Duration;

use tokio::time::Instant;

use super::error::Kind;
use super::{Error, Result};

#[derive(Clone, Copy, Debug)]
pub(super) struct Timeouts {
    start_time: Instant,
    total: Option<Duration>,
    read: Option<Duration>,
}

impl Timeouts {
    pub(super) fn start(total: Option<Duration>, read: Option<Duration>) -> Timeouts {
        Timeouts { start_time: Instant::now(), total, read }
    }

    /// Runs one step, and fails with `kind` if a limit is exceeded.
    pub(super) async fn limit<T>(self, kind: Kind, step: impl Future<Output = Result<T>>) -> Result<T> {
        let remaining = self.total.map(|total| total.saturating_sub(self.start_time.elapsed()));
        let Some(limit) = remaining.into_iter().chain(self.read).min() else { return step.await };

        tokio::time::timeout(limit, step).await.map_err(|_| Error::timed_out(kind, "operation timed out"))?
    }
}
