//! The link shortener, which has one HTTP API and many storage implementations.
//!
//! Each variant implements [`Links`]. The [`api`] module serves a variant over HTTP, and [`client`](netsplit_runtime::clients::shortener) is the matching
//! HTTP client.
//!
//! | Module | Design |
//! |---|---|
//! | `redis` | Stateless nodes in front of one Redis server |
//! | `quorum` | Reads and writes on a majority, without a leader |
//! | `crdt` | Local reads and writes, which the replicas merge later |
//! | `crate::raft` | A replicated log with an elected leader |
//! | `cached` | Caches in front of one Redis server |
//! | `failover` | A Redis primary with asynchronous replicas and sentinels |
//! | `tables` | Tables on every node, like Erlang's Mnesia |
//! | `atomic_commit` | Shards with two-phase or three-phase commit |
//!
//! The designs share these modules:
//!
//! | Module | Purpose |
//! |---|---|
//! | `api`, `headers`, `preconditions` | The HTTP API, the parsing of its headers, and conditional requests |
//! | `commands`, `state_machine` | Turn each request into a command, and apply commands in order |
//! | `link_write` | The writes that a node forwards to the owner of a link or to the primary |
//! | `session` | Detects duplicate commands |
//! | `transaction` | Evaluates transactions over links |
//! | `redis_pool` | A node's Redis connections |

pub mod api;
pub mod atomic_commit;
pub mod cached;
pub(crate) mod commands;
pub mod crdt;
pub mod failover;
mod headers;
mod link_write;
mod preconditions;
pub mod quorum;
pub mod redis;
mod redis_pool;
pub(crate) mod session;
pub(crate) mod state_machine;
pub mod tables;
mod transaction;

pub use netsplit_runtime::clients::shortener::{FencedWriteResult, LockResult, WriteResult, short_code};

pub use crate::net::call::Unavailable;

use async_trait::async_trait;
use netsplit_runtime::annotations::storage::StoredValue;
use serde::{Deserialize, Serialize};

use link_write::Write;

/// The destination of a link.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Target {
    /// The URL that the link redirects to.
    pub url: String,
    /// The conflicting URLs that lost to `url` but were retained, in order. Only variants that resolve conflicts report
    /// siblings.
    pub siblings: Vec<String>,
}

/// Creates a target without siblings.
impl From<String> for Target {
    fn from(url: String) -> Target {
        Target { url, siblings: Vec::new() }
    }
}

/// A step of a transaction over links.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MicroOperation {
    /// `["r", code, null]`: reads the link's target, or the list of values that were appended to it.
    Read(String),
    /// `["w", code, url]`: sets the link's target.
    Write(String, String),
    /// `["append", code, number]`: appends to the link's history.
    Append(String, i64),
    /// `["swap", code, code]`: exchanges two links' targets.
    Swap(String, String),
}

impl MicroOperation {
    /// Parses the steps of a transaction from JSON. Returns an error message if the input is malformed.
    pub fn parse(json: &str) -> Result<Vec<MicroOperation>, String> {
        let raw_operations: Vec<(String, String, serde_json::Value)> =
            serde_json::from_str(json).map_err(|error| format!("not a list of micro-operations: {error}"))?;
        raw_operations
            .into_iter()
            .map(|(name, code, value)| match (name.as_str(), value) {
                ("r", serde_json::Value::Null) => Ok(MicroOperation::Read(code)),
                ("w", serde_json::Value::String(url)) => Ok(MicroOperation::Write(code, url)),
                ("append", value) if value.is_i64() => Ok(MicroOperation::Append(code, value.as_i64().unwrap_or(0))),
                ("swap", serde_json::Value::String(other_code)) => Ok(MicroOperation::Swap(code, other_code)),
                (name, value) => Err(format!("no micro-operation has the form [{name:?}, {code:?}, {value}]")),
            })
            .collect()
    }
}

/// The result of a transaction.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TransactionResult {
    /// The transaction committed. The value contains the micro-operations with their results.
    Yes(serde_json::Value),
    /// The transaction aborted and had no effect. The value is the reason.
    Aborted(String),
}

/// A link store, which handles the requests that reach a node. A variant implements only the operations that it
/// supports.
#[async_trait]
#[expect(unused_variables, reason = "the default implementations ignore their arguments")]
pub trait Links: Send + Sync + 'static {
    /// Creates a link from `code` to `url`. The write is rejected if the code already has a different target.
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable>;

    /// Returns the target of a link and counts a redirect, unless [`Links::count_redirect`] does that.
    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable>;

    /// Counts a redirect after [`Links::follow`], in a store that keeps the count apart from the link. The client gets its
    /// redirect even if this fails.
    async fn count_redirect(&self, code: &str) -> Result<(), Unavailable> {
        Ok(())
    }

    /// Follows a link using only this node's cache.
    async fn follow_cached(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        Err(Unavailable::NotCached)
    }

    /// Follows a link using the source of truth, bypassing any cache.
    async fn follow_fresh(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        self.follow(code).await
    }

    /// Returns the target of a link without counting a redirect. A store that counts redirects needs this method or
    /// [`Links::compare_and_set`].
    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        let result = look_with_compare_and_set(self, code).await;
        if is_unsupported(&result) && is_unsupported(&self.redirects(code).await) {
            return self.follow(code).await;
        }
        result
    }

    /// Creates a link from `alias` to `url`. The write is rejected if the alias exists, regardless of its target.
    async fn claim(&self, alias: &str, url: &str) -> Result<WriteResult, Unavailable> {
        self.write_link(Write::Claim { alias: alias.into(), url: url.into() }).await
    }

    /// Changes the target of an existing link.
    async fn retarget(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        self.write_link(Write::Retarget { code: code.into(), url: url.into() }).await
    }

    /// Changes a link's target to `new` if the current target is `old`.
    async fn compare_and_set(&self, code: &str, old: &str, new: &str) -> Result<WriteResult, Unavailable> {
        self.write_link(Write::CompareAndSet { code: code.into(), old: old.into(), new: new.into() }).await
    }

    /// Returns the number of times that a link was followed.
    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        unsupported("counting redirects")
    }

    /// Deletes an existing link.
    async fn delete(&self, code: &str) -> Result<WriteResult, Unavailable> {
        self.write_link(Write::Delete { code: code.into() }).await
    }

    /// Deletes a link if its current target is `old`. The results are those of [`Links::compare_and_set`].
    async fn compare_and_delete(&self, code: &str, old: &str) -> Result<WriteResult, Unavailable> {
        self.write_link(Write::CompareAndDelete { code: code.into(), old: old.into() }).await
    }

    /// Executes a write. A built-in store that passes all writes on as messages implements this method instead of the
    /// method of each write.
    async fn write_link(&self, write: Write) -> Result<WriteResult, Unavailable> {
        match write {
            Write::Create { code, url } => self.create(&code, &url).await,
            Write::Claim { .. } => unsupported("claiming an alias"),
            Write::Retarget { .. } => unsupported("re-targeting a link"),
            Write::CompareAndSet { .. } => unsupported("If-Match"),
            Write::Delete { .. } => unsupported("deleting a link"),
            Write::CompareAndDelete { .. } => unsupported("a conditional delete"),
        }
    }

    /// Runs micro-operations as one transaction.
    async fn transact(&self, micro_operations: Vec<MicroOperation>) -> Result<TransactionResult, Unavailable> {
        unsupported("a transaction")
    }

    /// Tries to acquire a lock.
    async fn lock(&self, name: &str) -> Result<LockResult, Unavailable> {
        unsupported("a lock")
    }

    /// Releases a lock. If `token` is given, the lock is released only if the token belongs to the current holder.
    async fn unlock(&self, name: &str, token: Option<u64>) -> Result<WriteResult, Unavailable> {
        unsupported("a lock")
    }

    /// Changes the target of an existing link, unless an earlier write used a newer fencing token.
    async fn retarget_fenced(&self, code: &str, token: u64, url: &str) -> Result<FencedWriteResult, Unavailable> {
        unsupported("a fencing token")
    }

    /// Like [`Links::retarget_fenced`], if the current target is `old`. Otherwise the inner error is the current target.
    async fn compare_and_set_fenced(
        &self,
        code: &str,
        token: u64,
        old: &str,
        new: &str,
    ) -> Result<Result<FencedWriteResult, Option<String>>, Unavailable> {
        unsupported("a fencing token with a precondition")
    }

    /// Deletes an existing link, unless an earlier write used a newer fencing token. If `old` is given, it must be the
    /// current target. The results are those of [`Links::compare_and_set_fenced`].
    async fn delete_fenced(
        &self,
        code: &str,
        token: u64,
        old: Option<&str>,
    ) -> Result<Result<FencedWriteResult, Option<String>>, Unavailable> {
        unsupported("a fencing token")
    }
}

/// Reads the target of a link from a store that has no operation for it.
async fn look_with_compare_and_set(links: &(impl Links + ?Sized), code: &str) -> Result<Option<Target>, Unavailable> {
    // A target is never empty, so this compare-and-set is always rejected and returns the current target.
    match links.compare_and_set(code, "", "").await {
        Ok(WriteResult::Refused(current_url)) => Ok(current_url.map(Target::from)),
        Ok(WriteResult::Absent | WriteResult::Done) => Ok(None),
        Err(Unavailable::MayTakeEffect(reason)) => Err(Unavailable::NoEffect(reason)),
        Err(error) => Err(error),
    }
}

fn is_unsupported<T>(result: &Result<T, Unavailable>) -> bool {
    matches!(result, Err(Unavailable::NotOffered(_)))
}

fn unsupported<T>(feature: &'static str) -> Result<T, Unavailable> {
    Err(Unavailable::NotOffered(feature))
}

/// Describes a target and its redirect count for run reports.
fn describe_link(url: &str, redirect_count: u64) -> StoredValue {
    let mut value = StoredValue::new(url);
    value.visits = redirect_count;
    value
}

/// Returns the result of a create, given the link's previous target. Creating the same link again succeeds.
fn create_result(previous_url: Option<String>, url: &str) -> WriteResult {
    claim_result(previous_url.filter(|previous_url| previous_url != url))
}

/// Returns the result of a claim, given the alias's previous target.
fn claim_result(previous_url: Option<String>) -> WriteResult {
    if previous_url.is_some() { WriteResult::Refused(previous_url) } else { WriteResult::Done }
}

#[cfg(test)]
mod tests {
    use super::short_code;

    #[test]
    fn codes_match_the_published_examples() {
        for (url, expected_code) in [
            ("https://elixiroutlaws.com", "m9HS_w"),
            ("https://keathley.io", "FcghcA"),
            ("https://toranbillups.com", "14cUFA"),
            ("https://example.com", "UNCc6Q"),
        ] {
            assert_eq!(short_code(url), expected_code);
        }
    }
}
