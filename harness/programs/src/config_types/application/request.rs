//! The config keys that describe one HTTP request, SQL query or Redis command. Actions and checks share these keys.

use std::time::Duration;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};

use crate::config_types::string_or_list::{self, StringOrList};

/// Defines a config struct that has the keys of a request in addition to its own fields.
///
/// `#[serde(flatten)]` cannot do this job, because it accepts unknown keys and loses the line numbers of errors.
macro_rules! with_request_keys {
    ($(#[$attribute:meta])* pub struct $name:ident { $($own_fields:tt)* }) => {
        $crate::config_types::application::request::with_request_keys! {
            @define $(#[$attribute])* $name { $($own_fields)* }
            /// The service that receives the request.
            service: String,
            /// The port to connect to, instead of the service's own port.
            port: u16,
            /// The URL of a `GET` request.
            get: String,
            /// The URL of a `HEAD` request.
            head: String,
            /// The URL of a `POST` request.
            post: String,
            /// The URL of a `PUT` request.
            put: String,
            /// The URL of a `PATCH` request.
            patch: String,
            /// The URL of a `DELETE` request.
            delete: String,
            /// The parameters to append to the URL.
            query: ::std::collections::BTreeMap<String, ::serde_json::Value>,
            /// The HTTP headers.
            headers: ::std::collections::BTreeMap<String, ::serde_json::Value>,
            /// A JSON body. A string holds JSON text, and any other value is converted to JSON.
            json: ::serde_json::Value,
            /// The fields of a URL-encoded form body.
            form: ::std::collections::BTreeMap<String, ::serde_json::Value>,
            /// A body of any other type.
            body: String,
            /// Whether HTTP redirects to the application's services are followed. Defaults to true.
            follow_redirects: bool,
            /// One or more SQL statements.
            sql: String,
            /// A Redis command.
            redis: $crate::config_types::application::request::RedisCommand,
            /// The protocol of a database whose protocol netsplit cannot detect.
            protocol: $crate::config_types::application::service::DatabaseProtocol,
            /// The user name for the database or for HTTP basic authentication.
            user: String,
            /// The password for the database or for HTTP basic authentication.
            password: String,
            /// The database to select.
            database: String,
        }
    };
    (
        @define $(#[$attribute:meta])* $name:ident { $($own_fields:tt)* }
        $($(#[$key_attribute:meta])* $key:ident: $key_type:ty,)*
    ) => {
        $crate::config_types::optional_keys::with_optional_keys! {
            $(#[$attribute])*
            #[derive(Clone, Debug, Default, PartialEq, Eq, ::serde::Serialize, ::serde::Deserialize)]
            #[serde(default, deny_unknown_fields)]
            pub struct $name {
                $($(#[$key_attribute])* pub $key: Option<$key_type>,)*
                $($own_fields)*
            }
        }

        impl $name {
            /// Returns a copy of the keys that describe the request.
            #[must_use]
            pub fn request(&self) -> $crate::config_types::application::request::RequestKeys {
                $crate::config_types::application::request::RequestKeys { $($key: self.$key.clone(),)* }
            }
        }
    };
}

pub(crate) use with_request_keys;

with_request_keys! {
    /// The keys that describe one request.
    pub struct RequestKeys {}
}

impl RequestKeys {
    /// Returns whether a key selects an HTTP method, a SQL query or a Redis command.
    pub fn has_request(&self) -> bool {
        self.urls().next().is_some() || self.sql.is_some() || self.redis.is_some()
    }

    /// Returns each HTTP method key that is set, such as `get`, together with its URL.
    pub fn urls(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let RequestKeys { get, head, post, put, patch, delete, .. } = self;
        [("get", get), ("head", head), ("post", post), ("put", put), ("patch", patch), ("delete", delete)]
            .into_iter()
            .filter_map(|(key, url)| Some((key, url.as_deref()?)))
    }
}

/// Splits `http://api:8000/orders` into the authority `api:8000` and the rest. A URL that does not start with `http://`
/// has no authority.
pub fn split_url(url: &str) -> (Option<&str>, &str) {
    match url.split_at_checked("http://".len()) {
        Some((scheme, rest)) if scheme.eq_ignore_ascii_case("http://") => {
            let (authority, path) = rest.split_at(rest.find(['/', '?', '#', '{']).unwrap_or(rest.len()));
            (Some(authority), path)
        }
        _ => (None, url),
    }
}

/// The name and the arguments of a Redis command. A config file has a list, or a string with optional quotes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct RedisCommand(Vec<String>);

impl RedisCommand {
    /// Returns the name and the arguments. There is at least one word.
    pub fn words(&self) -> &[String] {
        &self.0
    }
}

impl<'de> Deserialize<'de> for RedisCommand {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<RedisCommand, D::Error> {
        let RedisCommand(words) = string_or_list::deserialize(deserializer)?;
        if words.is_empty() {
            return Err(Error::custom("the Redis command is empty; write a command such as \"GET cart:1\""));
        }
        Ok(RedisCommand(words))
    }
}

impl StringOrList for RedisCommand {
    type Element = serde_json::Value;
    const EXPECTED: &'static str = "a Redis command, such as \"GET cart:1\" or [\"GET\", \"cart:1\"]";

    fn from_string<E: Error>(text: &str) -> Result<RedisCommand, E> {
        let (mut words, mut rest) = (Vec::new(), text.trim_start());
        while let Some(first_char) = rest.chars().next() {
            let split = if matches!(first_char, '"' | '\'') {
                let split = rest[1..].split_once(first_char);
                split.filter(|(_, after)| after.chars().next().is_none_or(char::is_whitespace))
            } else {
                rest.split_once(char::is_whitespace).or(Some((rest, "")))
            };
            let (word, after) = split.ok_or_else(|| {
                E::custom(
                    "the quotes in the Redis command do not match; write a list, such as [\"SET\", \"k\", \"a b\"]",
                )
            })?;
            words.push(word.to_owned());
            rest = after.trim_start();
        }
        Ok(RedisCommand(words))
    }

    fn from_list<E: Error>(items: Vec<serde_json::Value>) -> Result<RedisCommand, E> {
        let to_word = |item| match item {
            serde_json::Value::String(word) => Ok(word),
            serde_json::Value::Number(number) => Ok(number.to_string()),
            _ => Err(E::custom("each word of a Redis command must be a string or a number")),
        };
        items.into_iter().map(to_word).collect::<Result<_, _>>().map(RedisCommand)
    }
}

/// A duration that a config file writes as a string, such as `"5s"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Period(#[serde(with = "crate::config_types::duration")] pub Duration);

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_redis_command_is_split_at_spaces_outside_quotes() {
        let parse = |command| serde_json::from_value::<RedisCommand>(command).ok().map(|command| command.0);
        assert_eq!(parse(json!(" SET k  'a \"b\"' \"\" it's")).unwrap(), ["SET", "k", "a \"b\"", "", "it's"]);
        assert_eq!(parse(json!(["LRANGE", "a b", 0, -1])).unwrap(), ["LRANGE", "a b", "0", "-1"]);
        for invalid_command in [json!(""), json!([]), json!("SET k 'a"), json!("SET k 'a'b"), json!([["GET"]])] {
            assert_eq!(parse(invalid_command), None);
        }
    }
}
