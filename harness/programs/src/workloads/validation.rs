//! Validates the requests in a config file. Rejects a request that is ambiguous or that sets a key with no effect.
//!
//! Capsules (replay files) skip these checks, because a stored run must remain replayable.

use std::collections::BTreeSet;

use axum::http::HeaderName;

use super::visit_request_tables;
use crate::application::actions::shared_value_names;
use crate::config_types::{Login, ProgramCluster, ProtocolCall, Request, RequestContext, Template};
use crate::requests::outcome::RequestPurpose::{self, Cas, Read, Ready};

/// A validation error in one request of the config file.
pub(crate) struct RequestError {
    /// The path of TOML keys to the request.
    pub(crate) path: Vec<String>,
    pub(crate) reason: String,
}

/// Redis commands that do not produce exactly one final reply.
const UNSUPPORTED_COMMANDS: &[&str] = &["MULTI", "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "MONITOR", "HELLO"];

/// Calls `visit` with the TOML path and the intent of every request.
fn visit_requests(cluster: &mut ProgramCluster, mut visit: impl FnMut(&[&str], RequestPurpose, &mut Request)) {
    visit_request_tables(cluster, |name, table| {
        for (key, intent, request) in table.requests_mut() {
            visit(&[name, key], intent, request);
        }
    });
    if let Some(health_check) = &mut cluster.ready {
        visit(&["health_check"], Ready, health_check);
    }
    if let Some(leader_request) = &mut cluster.leader {
        visit(&["leader"], Read, leader_request);
    }
    if let Some(discovery) = &mut cluster.discover {
        visit(&["discover", "ask"], Read, &mut discovery.ask);
    }
    for (name, request) in &mut cluster.monotonic {
        visit(&["monotonic", name], Read, request);
    }
}

/// Applies the top-level `user`, `password` and `database` as defaults to the Redis and SQL requests. Returns `true` if
/// the config has any such request.
pub(crate) fn apply_default_login(cluster: &mut ProgramCluster, defaults: &Login) -> bool {
    let mut has_non_http_request = false;
    visit_requests(cluster, |_, _, request| {
        if !matches!(request.call(), ProtocolCall::Http(..)) {
            request.options.login = request.options.login.clone().with_defaults(defaults);
            has_non_http_request = true;
        }
    });
    has_non_http_request
}

impl ProgramCluster {
    /// Validates all requests in the config, and returns the first error.
    pub(crate) fn validate_requests(&self) -> Result<(), RequestError> {
        let mut first_error = None;
        visit_requests(&mut self.clone(), |path, intent, request| {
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
    fn validate_request(&self, top_level_key: &str, request: &Request, intent: RequestPurpose) -> Result<(), String> {
        let shared_names = self.request_table(top_level_key).map(|_| shared_value_names(&self.application));
        validate_placeholder_names(request, &shared_names.unwrap_or_default())?;
        validate_config_keys(request, intent)?;
        validate_protocol(request, intent)?;
        match self.request_table(top_level_key) {
            Some(table) => table.validate_request(request, intent),
            // Requests outside a workload, such as `leader`, never send a value.
            None => validate_value_placeholder(request, false),
        }
    }
}

/// Rejects a placeholder that neither the workload nor `shared_names` provides.
pub(super) fn validate_placeholder_names(request: &Request, shared_names: &BTreeSet<String>) -> Result<(), String> {
    let mut names =
        request.templates().flat_map(Template::placeholder_names).filter(|name| !shared_names.contains(*name));
    names.try_for_each(|name| Template::<RequestContext>::new(format!("{{{name}}}")).map(drop))
}

/// Rejects `{value}` in a request whose operation has no value.
pub(super) fn validate_value_placeholder(request: &Request, has_value: bool) -> Result<(), String> {
    reject_if(
        request.uses_placeholder("value") && !has_value,
        "this request has no `{value}` to send; remove the placeholder",
    )
}

/// Rejects a request without `{key}` if another request of its table uses `{key}`.
pub(super) fn validate_key_placeholder(request: &Request, table_requests: &[&Request]) -> Result<(), String> {
    reject_if(
        !request.has_key() && table_requests.iter().any(|other_request| other_request.has_key()),
        "the other requests of this table use `{key}`; use it in all of them or in none",
    )
}

/// Returns `reason` as an error if `condition` is true.
pub(super) fn reject_if(condition: bool, reason: &str) -> Result<(), String> {
    if condition { Err(reason.into()) } else { Ok(()) }
}

/// Returns whether a Lua script fails to report its result. This is the case if the script returns nothing, or if it
/// returns the reply of `HSET` or `ZADD`, which is 0 after a successful overwrite.
fn script_omits_result(script: &str) -> bool {
    let script = script.to_ascii_lowercase().replace('"', "'");
    !script.contains("return")
        || ["hset", "zadd"].iter().any(|command| script.contains(&format!("return redis.call('{command}'")))
}

/// Checks that the request's placeholders and config keys make sense for its intent.
fn validate_config_keys(request: &Request, intent: RequestPurpose) -> Result<(), String> {
    let options = &request.options;
    reject_if(
        intent == Cas && !request.uses_placeholder("old"),
        "a compare-and-set must send `{old}`, the expected value",
    )?;
    reject_if(intent != Cas && request.uses_placeholder("old"), "only `cas` has an `{old}`; remove the placeholder")?;
    reject_if(
        !intent.is_read() && (request.none.is_some() || !options.extra_none.is_empty()),
        "`none` only applies to reads; use `ok`, `refused` or `unknown`",
    )?;
    reject_if(
        !intent.is_read() && request.base64 && !request.has_selector(),
        "`base64` decodes the response and has no effect here; send an encoded value with `{value:base64}`",
    )?;
    let is_refused_or_unknown =
        |status| request.refused.contains(&status) || options.unknown_outcome.statuses.contains(&status);
    reject_if(
        request.none_statuses().any(is_refused_or_unknown),
        "a status cannot be in both `none` and `refused` or `unknown`",
    )
}

/// Checks that the request uses only the options that its protocol supports.
fn validate_protocol(request: &Request, intent: RequestPurpose) -> Result<(), String> {
    let options = &request.options;
    if let ProtocolCall::Http(..) = request.call() {
        let mut header_names = BTreeSet::new();
        for name in request.headers.keys() {
            reject_if(!header_names.insert(name.to_ascii_lowercase()), &format!("the header `{name}` is set twice"))?;
        }
        for name in request.headers.keys().chain(&request.header) {
            reject_if(HeaderName::try_from(name).is_err(), &format!("`{name}` is not a valid header name"))?;
        }
        let sets_content_length = header_names.contains("content-length") && request.body.is_some();
        reject_if(sets_content_length, "netsplit computes `Content-Length` from `body`; remove the header")?;
        return reject_if(options.login.database.is_some(), "`database` is for Redis and SQL; remove it");
    }
    reject_if(
        request.none.is_some() || !request.refused.is_empty() || !options.unknown_outcome.statuses.is_empty(),
        "only HTTP has statuses; list a part of the error message instead, such as `refused = [\"P0001\"]`",
    )?;
    reject_if(intent.is_read() && !options.ok_texts.is_empty(), "`ok` has no effect on this read; use `none`")?;
    let ProtocolCall::Redis(command_words) = request.call() else { return Ok(()) };
    let command = command_words[0].as_str().to_ascii_uppercase();
    reject_if(
        UNSUPPORTED_COMMANDS.contains(&command.as_str()),
        &format!(
            "a request is one command with one reply, so `{command}` is not supported; use `EVAL` or a `[client]`"
        ),
    )?;
    reject_if(
        intent == Cas
            && command == "EVAL"
            && command_words.get(1).is_some_and(|script| script_omits_result(script.as_str())),
        "the script must return 1 if it set the value, and 0 if it did not",
    )?;
    let database = options.login.database.as_deref().unwrap_or_default();
    reject_if(!database.bytes().all(|byte| byte.is_ascii_digit()), "a Redis `database` is a number, such as \"1\"")
}

#[cfg(test)]
mod tests {
    use crate::config::parse;

    const HTTP_CONFIG: &str = "[registers]\nread.get = '/{key}'\nwrite.put = '/{key}/{value}'";
    const REDIS_CONFIG: &str = "[registers]\nread.redis = 'GET {key}'\nwrite.redis = 'SET {key} {value}'";
    const SQL_CONFIG: &str = "[transactions]\nread.sql = 'SELECT {key}'\nappend.sql = 'INSERT {key} {value}'";

    #[test]
    fn rejects_ambiguous_requests_and_unused_keys_with_a_line_number() {
        for (table, extra_config, expected_line, expected_message) in [
            (HTTP_CONFIG, "cas.put = '/{key}/{value}'", 5, "must send `{old}`"),
            (HTTP_CONFIG, "cas.put = '/{old}/{value}'", 5, "in all of them or in none"),
            (HTTP_CONFIG, "write.body = '{old}'", 4, "only `cas`"),
            (HTTP_CONFIG, "read.body = '{value}'", 3, "no `{value}` to send"),
            (HTTP_CONFIG, "write.none = 404", 4, "only applies to reads"),
            (HTTP_CONFIG, "write.base64 = true", 4, "`{value:base64}`"),
            (HTTP_CONFIG, "write.database = 'a'", 4, "is for Redis and SQL"),
            (HTTP_CONFIG, "write.body = '{valeu}'", 4, "did you mean `value`"),
            (HTTP_CONFIG, "write.headers = { Host = 'a', host = 'b' }", 4, "set twice"),
            (HTTP_CONFIG, "read.none = 204\nread.refused = [204]", 3, "both `none`"),
            (REDIS_CONFIG, "write.refused = [500]", 4, "only HTTP has statuses"),
            (REDIS_CONFIG, "write.database = 'main'", 4, "is a number"),
            (REDIS_CONFIG, "cas.redis = ['EVAL', 'set({old})', '{key}']", 5, "must return 1"),
            (REDIS_CONFIG, r#"cas.redis = ["EVAL", "return redis.call('HSET', {old})", "{key}"]"#, 5, "must return 1"),
            (SQL_CONFIG, "append.user = 'a'", 3, "one connection"),
            (SQL_CONFIG, "read.none = ['a']", 3, "no effect in a transaction"),
            ("[set]\nread.get = '/'\nadd.put = '/{value}'", "parts = 2", 3, "`parts` needs `{key}`"),
            ("password = 'a'", HTTP_CONFIG, 2, "`password` has no effect"),
        ] {
            let (actual_line, reason) =
                parse(&format!("command = 'a'\n{table}\n{extra_config}")).expect_err(expected_message);
            assert!(
                reason.contains(expected_message) && actual_line == expected_line,
                "{extra_config}: line {actual_line}: {reason}"
            );
        }
    }

    #[test]
    fn a_request_overrides_the_top_level_login() {
        let cluster =
            parse(&format!("command = 'a'\nuser = 'u'\npassword = 'p'\n{REDIS_CONFIG}\nread.user = 'r'")).unwrap();
        let registers = serde_json::to_value(cluster.registers).unwrap();
        assert_eq!([&registers["read"]["user"], &registers["write"]["user"]], ["r", "u"]);
        assert_eq!(registers["read"]["password"], "p");
    }
}
