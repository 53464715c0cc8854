//! Evaluates transactions over links. The results and writes are computed from values that were read before the first
//! step. All variants with transactions share this code, regardless of how they make the reads and writes atomic.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::MicroOperation;

/// The values that a transaction has read, with its own writes applied.
#[derive(Debug, Default)]
pub(crate) struct TransactionView {
    links: BTreeMap<String, LinkState>,
    writes: Vec<Write>,
}

/// The state of a link within a transaction.
#[derive(Debug, Default)]
struct LinkState {
    target: Option<String>,
    history: Vec<i64>,
}

/// A change that a transaction makes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Write {
    /// Sets the link's target.
    Target(String, String),
    /// Appends a number to the link's history.
    Appended(String, i64),
}

/// Returns the codes of all links that `micro_operations` access.
pub(crate) fn accessed_codes(micro_operations: &[MicroOperation]) -> BTreeSet<&str> {
    micro_operations.iter().flat_map(MicroOperation::codes).collect()
}

/// Returns the codes of the links that `micro_operations` write.
pub(crate) fn written_codes(micro_operations: &[MicroOperation]) -> BTreeSet<&str> {
    let write_operations =
        micro_operations.iter().filter(|micro_operation| !matches!(micro_operation, MicroOperation::Read(_)));
    write_operations.flat_map(MicroOperation::codes).collect()
}

impl Write {
    /// Returns the code of the link that this write changes.
    pub(crate) fn code(&self) -> &str {
        match self {
            Write::Target(code, _) | Write::Appended(code, _) => code,
        }
    }
}

impl MicroOperation {
    pub(crate) fn codes(&self) -> Vec<&str> {
        match self {
            MicroOperation::Read(code) | MicroOperation::Write(code, _) | MicroOperation::Append(code, _) => vec![code],
            MicroOperation::Swap(first_code, second_code) => vec![first_code, second_code],
        }
    }
}

impl TransactionView {
    /// Records the values that were read for a link.
    pub(crate) fn record_read(&mut self, code: &str, target: Option<String>, history: Vec<i64>) {
        self.links.insert(code.to_owned(), LinkState { target, history });
    }

    /// Runs the micro-operations. Returns each micro-operation with its result, and the writes to apply if the values
    /// that were read are still current. Returns the abort reason as an error if a micro-operation cannot run.
    pub(crate) fn run(mut self, micro_operations: Vec<MicroOperation>) -> Result<(Value, Vec<Write>), String> {
        let results: Result<Vec<Value>, String> =
            micro_operations.into_iter().map(|micro_operation| self.apply(micro_operation)).collect();
        Ok((results?.into(), self.writes))
    }

    fn apply(&mut self, micro_operation: MicroOperation) -> Result<Value, String> {
        match micro_operation {
            MicroOperation::Read(code) => {
                let link = self.link_mut(&code);
                let value = if link.history.is_empty() { json!(link.target) } else { json!(link.history) };
                Ok(json!(["r", code, value]))
            }
            MicroOperation::Write(code, url) => {
                self.set_target(&code, &url);
                Ok(json!(["w", code, url]))
            }
            MicroOperation::Append(code, value) => {
                self.link_mut(&code).history.push(value);
                self.writes.push(Write::Appended(code.clone(), value));
                Ok(json!(["append", code, value]))
            }
            MicroOperation::Swap(first_code, second_code) => {
                let (Some(first_url), Some(second_url)) =
                    (self.link_mut(&first_code).target.clone(), self.link_mut(&second_code).target.clone())
                else {
                    return Err(format!("{first_code} or {second_code} does not exist"));
                };
                self.set_target(&first_code, &second_url);
                self.set_target(&second_code, &first_url);
                Ok(json!(["swap", first_code, second_code]))
            }
        }
    }

    fn set_target(&mut self, code: &str, url: &str) {
        self.link_mut(code).target = Some(url.to_owned());
        self.writes.push(Write::Target(code.to_owned(), url.to_owned()));
    }

    fn link_mut(&mut self, code: &str) -> &mut LinkState {
        self.links.entry(code.to_owned()).or_default()
    }
}
