//! Fail-stop: a node whose disk has failed ends, and answers nobody any more, since nobody knows what of its promises is
//! durable. Whoever starts it again reads what is.
//!
//! Source: Schlichting and Schneider, "Fail-stop processors" (1983). A sync that succeeds after one that failed says nothing of
//! what the first one lost: Rebello et al., "Can applications recover from fsync failures?" (2020).

use std::future::{Future, pending};

use crate::node::NodeError;
use crate::node::disk::DiskError;
use crate::node::watched::Watched;

/// Ends the node when its disk fails; clones end the same node.
#[derive(Clone, Debug)]
pub struct FailStop(Watched<Option<DiskError>>);

impl Default for FailStop {
    fn default() -> FailStop {
        FailStop::new()
    }
}

impl FailStop {
    /// For a node whose disk is well.
    pub fn new() -> FailStop {
        FailStop(Watched::new(None))
    }

    /// What the disk gave. Of a disk that has failed nobody ever gets an answer.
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

    /// Does the node's work until the disk fails.
    pub async fn guard(&self, work: impl Future<Output = Result<(), NodeError>>) -> Result<(), NodeError> {
        let mut failure = self.0.subscribe();
        tokio::select! {
            biased;
            error = failure.wait_for(Clone::clone) => Err(error.into()),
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
        let mut node = Box::pin(fail_stop.guard(std::future::pending()));
        assert!((&mut node).now_or_never().is_none(), "the node keeps running while its disk is healthy");
        assert_eq!(fail_stop.unwrap_or_halt::<u8>(Err(DiskError::SyncFailed)).now_or_never(), None);
        assert_eq!(
            fail_stop.unwrap_or_halt(Ok(2)).now_or_never(),
            None,
            "a success after a disk failure must not be returned"
        );
        let error =
            node.now_or_never().expect("the node should stop").expect_err("the node should report the disk failure");
        assert_eq!(error.to_string(), DiskError::SyncFailed.to_string());
    }
}
