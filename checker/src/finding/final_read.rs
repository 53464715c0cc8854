//! Explains why a stale read is a violation under a model that allows stale reads.

use std::sync::Arc;

use super::{Anomaly, Context, Title};

/// An anomaly that is a violation only because its `read` started after the settle time.
#[derive(Debug)]
pub(super) struct StaleFinalRead {
    pub(super) anomaly: Arc<dyn Anomaly>,
    pub(super) read: u64,
}

impl Anomaly for StaleFinalRead {
    fn is_fallback(&self) -> bool {
        self.anomaly.is_fallback()
    }

    fn title(&self, context: &Context<'_>) -> Title {
        self.anomaly.title(context)
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        format!(
            "{}. Reads are allowed to be stale only until the cluster settles, and #{} was a final read after the \
             settle time",
            self.anomaly.describe(key, context),
            self.read
        )
    }

    fn supporting_operations(&self) -> Vec<u64> {
        self.anomaly.supporting_operations()
    }

    fn rivals(&self) -> Option<[u64; 2]> {
        self.anomaly.rivals()
    }
}
