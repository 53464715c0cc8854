//! The link shortener: one HTTP interface, many ways to keep the links.
//!
//! [`Links`] is what a variant implements; [`api`] turns it into HTTP; [`client`] asks for it over HTTP.

pub mod api;
pub mod atomic_commit;
pub mod cached;
pub(crate) mod commands;
pub mod crdt;
pub mod failover;
mod fields;
pub(crate) mod machine;
pub mod quorum;
pub mod redis;
mod redis_pool;
pub(crate) mod session;
pub mod tables;
mod transaction;

#[doc(hidden)]
pub use netsplit_runtime::clients::shortener as client;
pub use netsplit_runtime::clients::shortener::{FencedWriteResult, Lock, WriteResult, code};

#[doc(hidden)]
pub use crate::compat::shortener_aliases::*;

pub use crate::net::call::Unavailable;

#[doc(hidden)]
pub use crate::compat::in_shortener::*;
use async_trait::async_trait;
use serde::{Deserialize, Serialize};

/// Where a link leads.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Target {
    /// Its url.
    pub url: String,
    /// The urls that lost to it and were kept, in order: a variant that resolves conflicts shows them.
    pub siblings: Vec<String>,
}

/// A target without siblings.
impl From<String> for Target {
    fn from(url: String) -> Target {
        Target { url, siblings: Vec::new() }
    }
}

/// A step of a transaction over links.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MicroOperation {
    /// `["r", code, null]`: the link's target, or the list of what was appended to it.
    Read(String),
    /// `["w", code, url]`: sets the link's target.
    Write(String, String),
    /// `["append", code, number]`: appends to the link's history.
    Append(String, i64),
    /// `["swap", code, code]`: exchanges two links' targets.
    Swap(String, String),
}

impl MicroOperation {
    /// Reads the steps of a transaction from JSON; an `Err` says what is wrong.
    pub fn parse(json: &str) -> Result<Vec<MicroOperation>, String> {
        let steps: Vec<(String, String, serde_json::Value)> =
            serde_json::from_str(json).map_err(|error| format!("not a list of micro-operations: {error}"))?;
        steps
            .into_iter()
            .map(|(name, code, value)| match (name.as_str(), value) {
                ("r", serde_json::Value::Null) => Ok(MicroOperation::Read(code)),
                ("w", serde_json::Value::String(url)) => Ok(MicroOperation::Write(code, url)),
                ("append", value) if value.is_i64() => Ok(MicroOperation::Append(code, value.as_i64().unwrap_or(0))),
                ("swap", serde_json::Value::String(other)) => Ok(MicroOperation::Swap(code, other)),
                (name, value) => Err(format!("no micro-operation has the form [{name:?}, {code:?}, {value}]")),
            })
            .collect()
    }
}

/// The answer to a transaction.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TransactionResult {
    /// It took effect as a whole; the micro-operations with their results.
    Yes(serde_json::Value),
    /// It took no effect, for this reason.
    Aborted(String),
}

/// A way to keep links: what a node does with a request that reached it. What a variant leaves out it does not offer.
#[async_trait]
#[expect(unused_variables, reason = "the default implementations ignore their arguments")]
pub trait Links: Send + Sync + 'static {
    /// Creates `code` → `url`; refused if the code has another target.
    async fn create(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable>;

    /// The target of a link; counts a redirect.
    async fn follow(&self, code: &str) -> Result<Option<Target>, Unavailable>;

    /// The same from this node's own copy, and from nothing else.
    async fn follow_cached(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        Err(Unavailable::NotCached)
    }

    /// The same from where the truth is, never from a copy.
    async fn follow_fresh(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        self.follow(code).await
    }

    /// The target of a link; counts nothing.
    async fn look(&self, code: &str) -> Result<Option<Target>, Unavailable> {
        // No target is empty: this is refused, and says what there is.
        match self.compare_and_set(code, "", "").await {
            Ok(WriteResult::Refused(current)) => Ok(current.map(Target::from)),
            Ok(WriteResult::Absent | WriteResult::Done) => Ok(None),
            Err(Unavailable::MayTakeEffect(reason)) => Err(Unavailable::NoEffect(reason)),
            Err(other) => Err(other),
        }
    }

    /// Creates `alias` → `url`; refused if the alias exists, whatever its target.
    async fn claim(&self, alias: &str, url: &str) -> Result<WriteResult, Unavailable> {
        unsupported("claiming an alias")
    }

    /// Re-targets a link that exists.
    async fn retarget(&self, code: &str, url: &str) -> Result<WriteResult, Unavailable> {
        unsupported("re-targeting a link")
    }

    /// Re-targets a link whose target is `old`.
    async fn compare_and_set(&self, code: &str, old: &str, new: &str) -> Result<WriteResult, Unavailable> {
        unsupported("If-Match")
    }

    /// How often a link was followed.
    async fn redirects(&self, code: &str) -> Result<u64, Unavailable> {
        unsupported("counting redirects")
    }

    /// Deletes a link that exists.
    async fn delete(&self, code: &str) -> Result<WriteResult, Unavailable> {
        unsupported("deleting a link")
    }

    /// Runs micro-operations as one.
    async fn transact(&self, steps: Vec<MicroOperation>) -> Result<TransactionResult, Unavailable> {
        unsupported("a transaction")
    }

    /// Takes a lock.
    async fn lock(&self, name: &str) -> Result<Lock, Unavailable> {
        unsupported("a lock")
    }

    /// Gives a lock back; with a token only if that is its holder's.
    async fn unlock(&self, name: &str, token: Option<u64>) -> Result<WriteResult, Unavailable> {
        unsupported("a lock")
    }

    /// Re-targets a link that exists, unless a write with a newer token did before.
    async fn retarget_fenced(&self, code: &str, token: u64, url: &str) -> Result<FencedWriteResult, Unavailable> {
        unsupported("a fencing token")
    }
}

fn unsupported<T>(feature: &'static str) -> Result<T, Unavailable> {
    Err(Unavailable::NotOffered(feature))
}

/// A target with its redirects, as a reader of the run sees them.
fn describe_link(url: &str, redirects: u64) -> String {
    if redirects == 0 { url.to_owned() } else { format!("{url}, followed {redirects} times") }
}

#[cfg(test)]
mod tests {
    use super::code;

    #[test]
    fn codes_match_the_published_examples() {
        for (url, expected) in [
            ("https://elixiroutlaws.com", "m9HS_w"),
            ("https://keathley.io", "FcghcA"),
            ("https://toranbillups.com", "14cUFA"),
            ("https://example.com", "UNCc6Q"),
        ] {
            assert_eq!(code(url), expected);
        }
    }
}
