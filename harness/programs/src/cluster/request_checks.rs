//! Validates the requests in a config file. Rejects a request that is ambiguous or that sets a key with no effect.
//!
//! Capsules (replay files) skip these checks, because a stored run must remain replayable.

use std::collections::BTreeSet;

use axum::http::HeaderName;

use super::outcome::Intent;
use super::request::{Call, Request};
use super::request_config::{Login, RequestOptions};
use super::workloads::{RequestTable, visit_request_tables};
use super::{ClusterView, ProgramCluster};

/// A validation error in one request of the config file.
pub(super) struct RequestError {
    /// The path of TOML keys to the request.
    pub(super) path: Vec<String>,
    pub(super) reason: String,
}

/// Redis commands that do not produce exactly one final reply.
const UNSUPPORTED_COMMANDS: &[&str] = &["MULTI", "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "MONITOR", "HELLO"];

/// Calls `visit` with the TOML path and the intent of every request.
fn visit_requests(cluster: &mut ProgramCluster, mut visit: impl FnMut(&[&str], Intent, &mut Request)) {
    visit_request_tables(cluster, |name, table| {
        for (key, intent, request) in table.requests_mut() {
            visit(&[name, key], intent, request);
        }
    });
    if let Some(ready) = &mut cluster.ready {
        visit(&["health_check"], Intent::Ready, ready);
    }
    if let Some(leader) = &mut cluster.leader {
        visit(&["leader"], Intent::Read, leader);
    }
    if let Some(discover) = &mut cluster.discover {
        visit(&["discover", "ask"], Intent::Read, &mut discover.ask);
    }
    for (name, request) in &mut cluster.monotonic {
        visit(&["monotonic", name], Intent::Read, request);
    }
}

/// Applies the top-level `user`, `password` and `database` as defaults to the Redis and SQL requests. Returns `true` if
/// the config has any such request.
pub(super) fn apply_default_login(cluster: &mut ProgramCluster, defaults: &Login) -> bool {
    let mut is_applied = false;
    visit_requests(cluster, |_, _, request| {
        if !matches!(request.call(), Call::Http(..)) {
            let options = request.options().clone();
            request.set_options(RequestOptions { login: options.login.or(defaults), ..options });
            is_applied = true;
        }
    });
    is_applied
}

impl ClusterView<'_> {
    /// Validates all requests in the config, and returns the first error.
    pub(super) fn validate_requests(&self) -> Result<(), RequestError> {
        let mut first_error = None;
        visit_requests(&mut self.0.clone(), |path, intent, request| {
            if first_error.is_none() {
                first_error = self.validate_request(path[0], request, intent).err().map(|reason| RequestError {
                    reason: format!("`{}`: {reason}", path.join(".")),
                    path: path.iter().map(ToString::to_string).collect(),
                });
            }
        });
        first_error.map_or(Ok(()), Err)
    }

    /// Checks one request. `top_level_key` is the first key of the request's TOML path.
    fn validate_request(&self, top_level_key: &str, request: &Request, intent: Intent) -> Result<(), String> {
        validate_keys(request, intent)?;
        validate_protocol(request, intent)?;
        match self.request_table(top_level_key) {
            Some(table) => table.validate_request(request, intent),
            // Requests outside a workload, such as `leader`, never send a value.
            None => validate_value_placeholder(request, false),
        }
    }
}

/// Rejects `{value}` in a request whose operation has no value.
pub(super) fn validate_value_placeholder(request: &Request, has_value: bool) -> Result<(), String> {
    reject_if(
        request.uses_placeholder("value") && !has_value,
        "this request has no `{value}` to send; remove the placeholder",
    )
}

/// Rejects a request without `{key}` if another request of its table uses `{key}`.
pub(super) fn validate_key_placeholder(request: &Request, table: &dyn RequestTable) -> Result<(), String> {
    reject_if(
        !request.has_key() && table.requests().iter().any(|sibling| sibling.has_key()),
        "the other requests of this table use `{key}`; use it in all of them or in none",
    )
}

/// Returns `reason` as an error if `condition` is true.
pub(super) fn reject_if(condition: bool, reason: &str) -> Result<(), String> {
    if condition { Err(reason.into()) } else { Ok(()) }
}

/// Returns whether a Lua script fails to report its result. This is the case if the script returns nothing, or if it
/// returns the reply of `HSET` or `ZADD`, which is 0 after a successful overwrite.
fn script_hides_result(script: &str) -> bool {
    let script = script.to_ascii_lowercase().replace('"', "'");
    !script.contains("return")
        || ["hset", "zadd"].iter().any(|command| script.contains(&format!("return redis.call('{command}'")))
}

/// Checks that the request's placeholders and config keys make sense for its intent.
fn validate_keys(request: &Request, intent: Intent) -> Result<(), String> {
    let options = request.options();
    reject_if(
        intent == Intent::Cas && !request.uses_placeholder("old"),
        "a compare-and-set must send `{old}`, the expected value",
    )?;
    reject_if(
        intent != Intent::Cas && request.uses_placeholder("old"),
        "only `cas` has an `{old}`; remove the placeholder",
    )?;
    reject_if(
        !intent.is_read() && (request.none.is_some() || !options.extra_none.is_empty()),
        "`none` only applies to reads; use `ok`, `refused` or `unknown`",
    )?;
    reject_if(
        !intent.is_read() && request.base64 && !request.has_selector(),
        "`base64` decodes the response and has no effect here; send an encoded value with `{value:base64}`",
    )?;
    let is_refused_or_unknown =
        |status| request.refused.contains(&status) || options.unknown.statuses.contains(&status);
    reject_if(
        request.none_statuses().any(is_refused_or_unknown),
        "a status cannot be in both `none` and `refused` or `unknown`",
    )
}

/// Checks that the request uses only the options that its protocol supports.
fn validate_protocol(request: &Request, intent: Intent) -> Result<(), String> {
    let options = request.options();
    if let Call::Http(..) = request.call() {
        let mut header_names = BTreeSet::new();
        for name in request.headers.keys() {
            reject_if(!header_names.insert(name.to_ascii_lowercase()), &format!("the header `{name}` is set twice"))?;
        }
        for name in request.headers.keys().chain(&request.header) {
            reject_if(HeaderName::try_from(name).is_err(), &format!("`{name}` is not a valid header name"))?;
        }
        let sets_content_length = header_names.contains("content-length") && request.body.is_some();
        reject_if(sets_content_length, "netsplit computes `Content-Length` from `body`; remove the header")?;
        return reject_if(
            options.login != Login::default(),
            "`user`, `password` and `database` are for Redis and SQL; use `headers = { Authorization = \"...\" }`",
        );
    }
    reject_if(
        request.none.is_some() || !request.refused.is_empty() || !options.unknown.statuses.is_empty(),
        "only HTTP has statuses; list a part of the error message instead, such as `refused = [\"P0001\"]`",
    )?;
    reject_if(intent.is_read() && !options.ok_texts.is_empty(), "`ok` has no effect on this read; use `none`")?;
    let Call::Redis(words) = request.call() else { return Ok(()) };
    let command = words[0].as_str().to_ascii_uppercase();
    reject_if(
        UNSUPPORTED_COMMANDS.contains(&command.as_str()),
        &format!(
            "a request is one command with one reply, so `{command}` is not supported; use `EVAL` or a `[client]`"
        ),
    )?;
    reject_if(
        intent == Intent::Cas
            && command == "EVAL"
            && words.get(1).is_some_and(|script| script_hides_result(script.as_str())),
        "the script must return 1 if it set the value, and 0 if it did not",
    )?;
    let database = options.login.database.as_deref().unwrap_or_default();
    reject_if(!database.bytes().all(|byte| byte.is_ascii_digit()), "a Redis `database` is a number, such as \"1\"")
}

#[cfg(test)]
mod tests {
    use crate::cluster::file::parse;

    const HTTP: &str = "[registers]\nread.get = '/{key}'\nwrite.put = '/{key}/{value}'";
    const REDIS: &str = "[registers]\nread.redis = 'GET {key}'\nwrite.redis = 'SET {key} {value}'";
    const SQL: &str = "[transactions]\nread.sql = 'SELECT {key}'\nappend.sql = 'INSERT {key} {value}'";

    #[test]
    fn rejects_ambiguous_requests_and_unused_keys_with_a_line_number() {
        for (table, extra_config, line, expected) in [
            (HTTP, "cas.put = '/{key}/{value}'", 5, "must send `{old}`"),
            (HTTP, "cas.put = '/{old}/{value}'", 5, "in all of them or in none"),
            (HTTP, "write.body = '{old}'", 4, "only `cas`"),
            (HTTP, "read.body = '{value}'", 3, "no `{value}` to send"),
            (HTTP, "write.none = 404", 4, "only applies to reads"),
            (HTTP, "write.base64 = true", 4, "`{value:base64}`"),
            (HTTP, "write.user = 'a'", 4, "Authorization"),
            (HTTP, "write.headers = { Host = 'a', host = 'b' }", 4, "set twice"),
            (HTTP, "read.none = 204\nread.refused = [204]", 3, "both `none`"),
            (REDIS, "write.refused = [500]", 4, "only HTTP has statuses"),
            (REDIS, "write.database = 'main'", 4, "is a number"),
            (REDIS, "cas.redis = ['EVAL', 'set({old})', '{key}']", 5, "must return 1"),
            (REDIS, r#"cas.redis = ["EVAL", "return redis.call('HSET', {old})", "{key}"]"#, 5, "must return 1"),
            (SQL, "append.user = 'a'", 3, "one connection"),
            (SQL, "read.none = ['a']", 3, "no effect in a transaction"),
            ("[set]\nread.get = '/'\nadd.put = '/{value}'", "parts = 2", 3, "`parts` needs `{key}`"),
            ("password = 'a'", HTTP, 2, "`password` has no effect"),
        ] {
            let (actual_line, reason) = parse(&format!("command = 'a'\n{table}\n{extra_config}")).expect_err(expected);
            assert!(reason.contains(expected) && actual_line == line, "{extra_config}: line {actual_line}: {reason}");
        }
    }

    #[test]
    fn a_request_overrides_the_top_level_login() {
        let cluster = parse(&format!("command = 'a'\nuser = 'u'\npassword = 'p'\n{REDIS}\nread.user = 'r'")).unwrap();
        let registers = serde_json::to_value(cluster.registers).unwrap();
        assert_eq!([&registers["read"]["user"], &registers["write"]["user"]], ["r", "u"]);
        assert_eq!(registers["read"]["password"], "p");
    }
}
