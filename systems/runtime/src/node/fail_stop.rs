//! Fail-stop handling for disk errors. After a disk error, a node cannot know which of its writes are durable, so it
//! stops responding and exits. On restart, it recovers the durable state.
//!
//! Source: Schlichting and Schneider, "Fail-stop processors" (1983). A successful sync after a failed sync does not
//! mean that the earlier data is durable: Rebello et al., "Can applications recover from fsync failures?" (2020).

use std::future::{Future, pending};

use crate::node::NodeError;
use crate::node::disk::DiskError;
use crate::node::watched::WatchedValue;

/// Stops a node when its disk fails. Clones stop the same node.
#[derive(Clone, Debug)]
pub struct FailStop(WatchedValue<Option<DiskError>>);

impl Default for FailStop {
    fn default() -> FailStop {
        FailStop::new()
    }
}

impl FailStop {
    /// Creates the handle for a node whose disk has not failed.
    pub fn new() -> FailStop {
        FailStop(WatchedValue::new(None))
    }

    /// Returns the value of a successful disk operation. If this or any earlier operation failed, the future never
    /// completes.
    pub async fn unwrap_or_halt<T>(&self, result: Result<T, DiskError>) -> T {
        match result {
            Ok(value) if self.0.get().is_none() => value,
            Ok(_) => pending().await,
            Err(error) => {
                self.0.set(Some(error));
                pending().await
            }
        }
    }

    /// Runs `work` until it finishes or the disk fails.
    pub async fn run_until_disk_failure(
        &self,
        work: impl Future<Output = Result<(), NodeError>>,
    ) -> Result<(), NodeError> {
        let mut failure_subscriber = self.0.subscribe();
        tokio::select! {
            biased;
            error = failure_subscriber.wait_for(Clone::clone) => Err(error.into()),
            result = work => result,
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::FailStop;
    use crate::node::disk::DiskError;

    #[test]
    fn node_stops_and_never_responds_after_a_disk_failure() {
        let fail_stop = FailStop::new();
        assert_eq!(fail_stop.unwrap_or_halt(Ok(1)).now_or_never(), Some(1));
        let mut node_future = Box::pin(fail_stop.run_until_disk_failure(std::future::pending()));
        assert!((&mut node_future).now_or_never().is_none(), "the node keeps running while its disk is healthy");
        assert_eq!(fail_stop.unwrap_or_halt::<u8>(Err(DiskError::SyncFailed)).now_or_never(), None);
        assert_eq!(
            fail_stop.unwrap_or_halt(Ok(2)).now_or_never(),
            None,
            "a success after a disk failure must not be returned"
        );
        let error = node_future
            .now_or_never()
            .expect("the node should stop")
            .expect_err("the node should report the disk failure");
        assert_eq!(error.to_string(), DiskError::SyncFailed.to_string());
    }
}
