//! The settings in which the variants of `redis` differ, and the start of a node.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_runtime::threshold;

use super::RedisLinks;
use crate::annotations::storage::StoredValue;
use crate::net::http;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeFuture};
use crate::shortener::api;
use crate::shortener::redis_pool::Pool;
use crate::sync::Mutex;

/// The timeout for a call to Redis. It is shorter than the client's timeout.
const REDIS_TIMEOUT: Duration = Duration::from_millis(500);

/// The rules that a buggy variant can disable.
#[derive(Clone, Copy, Debug)]
pub(super) struct VariantConfig {
    /// Whether every read goes to Redis.
    pub(super) always_read_redis: bool,
    /// Whether a command that may have been sent is never retried.
    pub(super) never_retries: bool,
    /// Whether a compare-and-set uses WATCH between its read and its write.
    pub(super) use_watch: bool,
}

pub(super) const CORRECT_CONFIG: VariantConfig =
    VariantConfig { always_read_redis: true, never_retries: true, use_watch: true };

pub(super) fn start(node: Node, config: VariantConfig) -> NodeFuture {
    Box::pin(async move {
        // A variant that retries halves the timeout, so that both attempts fit in the same time.
        let timeout = if config.never_retries { REDIS_TIMEOUT } else { REDIS_TIMEOUT / 2 };
        let state_log = node.state_log();
        // Deliberate bug in `redis-stale-cache`.
        let cache = (!config.always_read_redis).then(|| Cache { urls: Mutex::default(), state_log });
        let pool = Pool::new(&node, timeout * node.net.timeout_scale());
        let max_attempts = threshold!(&node, "cas-attempts", usual = api::MAX_CAS_ATTEMPTS, small = 2);
        let links = RedisLinks { pool, cache, config, max_attempts };
        // The nodes have no data, so a resize moves none.
        node.lifecycle.on_members(async |_| ());
        http::serve(&node.net, api::router(links)).await
    })
}

/// The link cache of a node that does not always read from Redis.
pub(super) struct Cache {
    urls: Mutex<BTreeMap<String, String>>,
    state_log: StateLog,
}

impl Cache {
    pub(super) fn get(&self, code: &str) -> Option<String> {
        let url = self.urls.lock().get(code)?.clone();
        self.state_log.report_read(code);
        Some(url)
    }

    pub(super) fn insert(&self, code: &str, url: &str) {
        let mut value = StoredValue::new(url);
        value.is_cached = true;
        self.state_log.report_value(code, Some(value));
        self.urls.lock().insert(code.to_owned(), url.to_owned());
    }
}
