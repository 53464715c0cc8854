//! The evidence of one violation, as text and as structured data.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::final_read::StaleFinalRead;
use super::{Anomaly, Context};
use crate::Value;

/// A set of operations that is sufficient to show a violation, with a human-readable explanation.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Evidence {
    /// The standard name of the anomaly, such as `stale-read`, `lost` or `G1c`. It serves as the signature of a
    /// finding.
    pub anomaly: String,
    /// A short description without a final period. Operations appear as `#index`.
    pub summary: String,
    /// The invocation indices of the operations involved in the violation, in order.
    pub operations: Vec<u64>,
    /// A step-by-step explanation of the violation. Operations appear as `#index`.
    pub steps: Vec<String>,
    /// The index of the first operation that cannot be explained, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub culprit: Option<u64>,
    /// The values that the culprit could legally have returned.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub legal: Vec<String>,
    /// The affected key in human-readable form. Empty if the violation concerns the whole history.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub key: String,
    /// The anomaly as structured data, if the checker has a type for it. It is neither serialized nor compared.
    #[doc(hidden)]
    #[serde(skip)]
    pub typed: Option<Arc<dyn Anomaly>>,
}

impl Evidence {
    /// Creates evidence without a summary or steps. The last of `operations` is the culprit.
    pub(crate) fn new(anomaly: &str, key: &Value, operations: impl IntoIterator<Item = u64>) -> Evidence {
        let operations = Vec::from_iter(operations);
        let culprit = operations.last().copied();
        Evidence { anomaly: anomaly.to_owned(), operations, culprit, key: key.to_key_string(), ..Evidence::default() }
    }

    /// Sorts the operations and removes duplicates. The culprit stays the same.
    pub(crate) fn sorted(mut self) -> Evidence {
        self.operations.sort_unstable();
        self.operations.dedup();
        self
    }

    /// Attaches `anomaly`, and renders the summary from it.
    pub(crate) fn with_anomaly(self, anomaly: impl Anomaly + 'static) -> Evidence {
        Evidence { typed: Some(Arc::new(anomaly)), ..self }.with_rendered_summary()
    }

    /// Records that the model allows stale reads before the history index `settled_from`, and renders the summary
    /// again.
    pub(crate) fn allow_stale_reads_until(mut self, settled_from: Option<u64>) -> Evidence {
        if let Some(read) = self.culprit
            && settled_from.is_some_and(|settle_index| read >= settle_index)
            && let Some(anomaly) = self.typed.take()
        {
            self.typed = Some(Arc::new(StaleFinalRead { anomaly, read }));
        }
        self.with_rendered_summary()
    }

    fn with_rendered_summary(mut self) -> Evidence {
        if let Some(anomaly) = &self.typed {
            self.summary = anomaly.describe(&self.key, &Context::default());
        }
        self
    }
}

/// Compares the serialized fields, so evidence that was read from a file equals the original.
impl PartialEq for Evidence {
    fn eq(&self, other: &Evidence) -> bool {
        let Evidence { anomaly, summary, operations, steps, culprit, legal, key, typed: _ } = self;
        *anomaly == other.anomaly
            && *summary == other.summary
            && *operations == other.operations
            && *steps == other.steps
            && *culprit == other.culprit
            && *legal == other.legal
            && *key == other.key
    }
}

impl Eq for Evidence {}
