//! A client request as defined in a config file.
//!
//! ```toml
//! read = { get = "/kv/{key}", none = 404, value = "/node/value" }
//! write = { redis = ["SET", "{key}", "{value}"] }
//! cas = { sql = "UPDATE kv SET v = {value} WHERE k = '{key}' AND v = {old}" }
//! ```

use std::collections::BTreeMap;

use self::ProtocolCall::{Http, Redis, Sql};
use crate::config_types::request_config::RequestOptions;
use crate::config_types::template::{RequestContext, Template};
use crate::config_types::words::Words;

/// The placeholder for the value in a text pattern.
pub const VALUE_PLACEHOLDER: &str = "{value}";

/// A SQL wire protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// The PostgreSQL protocol.
    Postgres,
    /// The MySQL protocol.
    Mysql,
}

/// A single request, sent over HTTP or over the Redis, PostgreSQL or MySQL protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// The path of a GET.
    pub get: Option<Template<RequestContext>>,
    /// The path of a PUT.
    pub put: Option<Template<RequestContext>>,
    /// The path of a POST.
    pub post: Option<Template<RequestContext>>,
    /// The path of a PATCH.
    pub patch: Option<Template<RequestContext>>,
    /// The path of a DELETE.
    pub delete: Option<Template<RequestContext>>,
    /// A Redis command and its arguments.
    pub redis: Option<Words<RequestContext>>,
    /// A SQL statement for PostgreSQL or another server that uses its protocol.
    pub sql: Option<Template<RequestContext>>,
    /// A SQL statement for MySQL or another server that uses its protocol.
    pub mysql: Option<Template<RequestContext>>,
    /// The destination port. Defaults to the cluster's port.
    pub port: Option<u16>,
    /// The body of the HTTP request.
    pub body: Option<Template<RequestContext>>,
    /// The HTTP request headers, keyed by name.
    pub headers: BTreeMap<String, Template<RequestContext>>,
    /// The HTTP status that means that no value exists. Defaults to 404.
    pub none: Option<u16>,
    /// HTTP statuses that indicate success, in addition to 2xx.
    pub ok: Vec<u16>,
    /// An error that contains one of these strings means that the request had no effect and that another node may be
    /// able to serve it.
    pub unavailable: Vec<String>,
    /// The location of the redirect target in a rejection, in the same syntax as `value`.
    pub redirect: Option<String>,
    /// The response header to read the value from, instead of the body.
    pub header: Option<String>,
    /// Additional HTTP statuses that mean that the request had no effect.
    pub refused: Vec<u16>,
    /// The location of the value in the response: either a JSON pointer (RFC 6901) or a text pattern that contains
    /// `{value}`. Both forms may contain `{key}`. Defaults to the whole response.
    ///
    /// For a request that modifies data, a missing value or `false` at this location means that the request was
    /// rejected.
    pub value: Option<String>,
    /// Whether the value in the response is base64-encoded.
    pub base64: bool,
    /// The texts that classify a response, and the login.
    pub options: RequestOptions,
}

/// The protocol of a request, with its path, command or statement.
#[derive(Clone, Copy, Debug)]
pub enum ProtocolCall<'r> {
    /// An HTTP method and a path.
    Http(&'static str, &'r Template<RequestContext>),
    /// A Redis command and its arguments.
    Redis(&'r [Template<RequestContext>]),
    /// A SQL statement and the protocol to send it with.
    Sql(Dialect, &'r Template<RequestContext>),
}

impl Request {
    /// Returns a call for each protocol field that is set. A valid request has exactly one.
    fn protocol_calls(&self) -> Vec<ProtocolCall<'_>> {
        let methods = [
            ("GET", &self.get),
            ("PUT", &self.put),
            ("POST", &self.post),
            ("PATCH", &self.patch),
            ("DELETE", &self.delete),
        ];
        let http_calls = methods.into_iter().filter_map(|(method, path)| Some(Http(method, path.as_ref()?)));
        let sql_calls = [(Dialect::Postgres, &self.sql), (Dialect::Mysql, &self.mysql)];
        let sql_calls =
            sql_calls.into_iter().filter_map(|(dialect, statement)| Some(Sql(dialect, statement.as_ref()?)));
        http_calls.chain(self.redis.as_deref().map(Redis)).chain(sql_calls).collect()
    }

    /// Returns the request's protocol with its path, command or statement. Panics if no protocol field is set.
    pub fn call(&self) -> ProtocolCall<'_> {
        self.protocol_calls()[0]
    }

    /// Returns all statuses in `none`.
    pub fn none_statuses(&self) -> impl Iterator<Item = u16> {
        self.none.into_iter().chain(self.options.extra_none.statuses.iter().copied())
    }

    /// Returns whether the request selects a part of the response as its value.
    pub fn has_selector(&self) -> bool {
        self.value.is_some() || self.header.is_some()
    }

    /// Returns the dialect and the statement if this is a SQL request.
    pub fn statement(&self) -> Option<(Dialect, &Template<RequestContext>)> {
        if let Sql(dialect, text) = self.call() { Some((dialect, text)) } else { None }
    }

    /// Returns whether the request uses `{key}`, either in the data that it sends or in the location of the value.
    pub fn has_key(&self) -> bool {
        self.uses_placeholder("key") || self.value.as_ref().is_some_and(|value| value.contains("{key}"))
    }

    /// Returns whether the data that the request sends contains any placeholder.
    pub fn has_placeholder(&self) -> bool {
        self.templates().any(|template| template.placeholder_names().next().is_some())
    }

    /// Returns every template in the request: the path, command or statement, the body, and the header values.
    pub fn templates(&self) -> impl Iterator<Item = &Template<RequestContext>> {
        let call_templates = self.protocol_calls().into_iter().flat_map(|call| match call {
            Http(_, text) | Sql(_, text) => std::slice::from_ref(text).iter(),
            Redis(words) => words.iter(),
        });
        call_templates.chain(&self.body).chain(self.headers.values())
    }

    /// Returns whether any template in the request uses `placeholder`.
    pub fn uses_placeholder(&self, placeholder: &str) -> bool {
        self.templates().any(|template| template.placeholder_names().any(|name| name == placeholder))
    }

    /// Checks the request for invalid or contradictory settings. The error message describes the problem and how to fix
    /// it.
    pub fn validate(&self) -> Result<(), String> {
        match self.protocol_calls().as_slice() {
            [Redis(_) | Sql(..)] if self.body.is_some() || !self.headers.is_empty() => {
                return Err(
                    "only HTTP has a `body` and `headers`; put the whole command in `redis`, `sql` or `mysql`".into()
                );
            }
            [Redis(_) | Sql(..)] if self.header.is_some() || !self.ok.is_empty() => {
                return Err("only HTTP has `header` and statuses in `ok`; remove them".into());
            }
            [Http(_, path)] if !path.as_str().starts_with('/') => {
                return Err(format!("the path `{}` must begin with `/`", path.as_str()));
            }
            [_] => {}
            _ => {
                let protocol_keys = "`get`, `put`, `post`, `patch`, `delete`, `redis`, `sql` or `mysql`";
                return Err(format!(
                    "a request needs exactly one of {protocol_keys}, such as `{{ get = \"/kv/{{key}}\" }}`"
                ));
            }
        }
        for (key, selector) in [("value", &self.value), ("redirect", &self.redirect)] {
            if let Some(selector) = selector
                .as_ref()
                .filter(|pattern| !pattern.starts_with('/') && pattern.matches(VALUE_PLACEHOLDER).count() != 1)
            {
                return Err(format!(
                    "`{key}` must be a JSON pointer or a text pattern with one `{VALUE_PLACEHOLDER}`; for a JSON member, write `/{selector}`"
                ));
            }
        }
        let RequestOptions { ok_texts, refused_texts, extra_none: more_none, unknown_outcome: unknown, .. } =
            &self.options;
        let text_lists = [ok_texts, refused_texts, &unknown.texts, &more_none.texts];
        if text_lists.into_iter().flatten().chain(&self.unavailable).any(String::is_empty) {
            return Err("an empty string would match every error and response; list the words to look for".into());
        }
        let config_keys = ["ok", "refused", "unknown", "none"];
        check_disjoint(&config_keys, &[&self.ok, &self.refused, &unknown.statuses])
            .and_then(|()| check_disjoint(&config_keys, &text_lists))
    }
}

/// Returns an error if an entry appears in two of `lists`. `config_keys` holds the config key of each list, for the
/// error message.
fn check_disjoint<T: Ord + std::fmt::Debug>(config_keys: &[&str], lists: &[&Vec<T>]) -> Result<(), String> {
    let mut key_by_entry = BTreeMap::new();
    for (key, entry) in config_keys.iter().zip(lists).flat_map(|(key, list)| list.iter().map(move |entry| (key, entry)))
    {
        if let Some(other_key) = key_by_entry.insert(entry, key).filter(|other_key| *other_key != key) {
            return Err(format!("{entry:?} cannot be both `{other_key}` and `{key}`"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_request(toml: &str) -> Result<Request, String> {
        toml::from_str(toml).map_err(|error: toml::de::Error| error.message().to_owned())
    }

    #[test]
    fn rejects_invalid_requests_with_a_specific_error() {
        for (invalid_toml, expected_message) in [
            ("body = \"x\"", "exactly one of"),
            ("get = \"/\"\nput = \"/\"", "exactly one of"),
            ("get = \"kv\"", "begin with `/`"),
            ("redis = []", "at least one word"),
            ("redis = [\"GET\"]\nbody = \"x\"", "only HTTP has a `body`"),
            ("get = \"/\"\nvalue = \"a\"", "write `/a`"),
            ("get = '/'\nredirect = '{value} {value}'", "one `{value}`"),
            ("get = '/'\nunavailable = ['']", "every error"),
            ("get = '/'\nok = [503]\nrefused = [503]", "both"),
            ("mysql = 'DO 1'\nok = [302]", "only HTTP"),
            ("get = \"/\"\nnone = 7", "not an HTTP status"),
            ("get = '/'\nok = ['a']\nunknown = ['a']", "both `ok` and `unknown`"),
        ] {
            let error = parse_request(invalid_toml).expect_err("the request is invalid");
            assert!(error.contains(expected_message), "{error}");
        }
    }
}
