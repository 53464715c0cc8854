//! The serialized form of a [`Request`] in config files and capsules.
//!
//! The keys for which `Request` has no field are collected in [`RequestOptions`], which is stored in the template that
//! holds the request's path, command or statement.

use std::collections::BTreeMap;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::config_types::optional_keys::with_optional_keys;
use crate::config_types::request::Request;
use crate::config_types::string_or_list::{self, StringOrList};
use crate::config_types::template::{RequestContext, Template};
use crate::config_types::words::Words;

/// The texts that classify the response to a [`Request`], and its login.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequestOptions {
    /// The strings in `ok`.
    pub ok_texts: Vec<String>,
    /// The strings in `refused`.
    pub refused_texts: Vec<String>,
    /// The entries of `none` except for its first status, which is stored in [`Request::none`].
    pub extra_none: Matchers,
    /// The responses that leave the outcome unknown.
    pub unknown_outcome: Matchers,
    /// The credentials for Redis and SQL requests.
    pub login: Login,
}

/// The credentials and the database of a Redis or SQL connection. `None` selects the protocol's default.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Login {
    /// The user name.
    pub user: Option<String>,
    /// The password.
    pub password: Option<String>,
    /// The database to select.
    pub database: Option<String>,
}

impl Login {
    /// Fills the unset keys from `defaults`.
    #[must_use]
    pub fn with_defaults(self, defaults: &Login) -> Login {
        let Login { user, password, database } = defaults.clone();
        Login { user: self.user.or(user), password: self.password.or(password), database: self.database.or(database) }
    }
}

/// HTTP statuses and response texts, written as one entry or as a mixed list: `[503, "no quorum"]`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Matchers {
    /// The HTTP status codes to match.
    pub statuses: Vec<u16>,
    /// The strings to look for in a response.
    pub texts: Vec<String>,
}

impl Matchers {
    /// Returns whether there is nothing to match.
    pub fn is_empty(&self) -> bool {
        self.statuses.is_empty() && self.texts.is_empty()
    }
}

with_optional_keys! {
    /// A request as it is written in a config file. See [`Request`] and [`RequestOptions`] for the meaning of each key.
    #[derive(Default, Serialize, Deserialize)]
    #[serde(default, deny_unknown_fields, expecting = "a request, such as { get = \"/kv/{key}\" }")]
    struct RequestConfig {
        get: Option<Template<RequestContext>>,
        put: Option<Template<RequestContext>>,
        post: Option<Template<RequestContext>>,
        patch: Option<Template<RequestContext>>,
        delete: Option<Template<RequestContext>>,
        redis: Option<Words<RequestContext>>,
        sql: Option<Template<RequestContext>>,
        mysql: Option<Template<RequestContext>>,
        port: Option<u16>,
        body: Option<Template<RequestContext>>,
        headers: BTreeMap<String, Template<RequestContext>>,
        /// The responses that mean that no value exists.
        #[serde(serialize_with = "serialize_none")]
        none: Matchers,
        /// The responses that indicate success, in addition to 2xx statuses.
        ok: Matchers,
        /// Error texts that mean that the request had no effect and that another node may be able to serve it.
        unavailable: Vec<String>,
        /// The location of the redirect target in a rejection.
        redirect: Option<String>,
        /// The response header to read the value from, instead of the body.
        header: Option<String>,
        /// The responses that mean that the request had no effect.
        refused: Matchers,
        /// The responses that leave the outcome unknown.
        unknown: Matchers,
        /// The location of the value in the response.
        value: Option<String>,
        /// Whether the value in the response is base64-encoded.
        base64: bool,
        user: Option<String>,
        password: Option<String>,
        database: Option<String>,
    }
}

impl<'de> Deserialize<'de> for Request {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Request, D::Error> {
        let mut config = RequestConfig::deserialize(deserializer)?;
        let request = Request {
            get: config.get,
            put: config.put,
            post: config.post,
            patch: config.patch,
            delete: config.delete,
            redis: config.redis,
            sql: config.sql,
            mysql: config.mysql,
            port: config.port,
            body: config.body,
            headers: config.headers,
            none: (!config.none.statuses.is_empty()).then(|| config.none.statuses.remove(0)),
            ok: config.ok.statuses,
            unavailable: config.unavailable,
            redirect: config.redirect,
            header: config.header,
            refused: config.refused.statuses,
            value: config.value,
            base64: config.base64,
            options: RequestOptions {
                ok_texts: config.ok.texts,
                refused_texts: config.refused.texts,
                extra_none: config.none,
                unknown_outcome: config.unknown,
                login: Login { user: config.user, password: config.password, database: config.database },
            },
        };
        request.validate().map_err(Error::custom)?;
        Ok(request)
    }
}

impl Serialize for Request {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (request, options) = (self.clone(), self.options.clone());
        let config = RequestConfig {
            get: request.get,
            put: request.put,
            post: request.post,
            patch: request.patch,
            delete: request.delete,
            redis: request.redis,
            sql: request.sql,
            mysql: request.mysql,
            port: request.port,
            body: request.body,
            headers: request.headers,
            none: Matchers { statuses: self.none_statuses().collect(), texts: options.extra_none.texts },
            ok: Matchers { statuses: request.ok, texts: options.ok_texts },
            unavailable: request.unavailable,
            redirect: request.redirect,
            header: request.header,
            refused: Matchers { statuses: request.refused, texts: options.refused_texts },
            unknown: options.unknown_outcome,
            value: request.value,
            base64: request.base64,
            user: options.login.user,
            password: options.login.password,
            database: options.login.database,
        };
        config.serialize(serializer)
    }
}

/// Serializes `matchers`. A single status is written as a plain number, to match the format of stored capsules.
fn serialize_none<S: Serializer>(matchers: &Matchers, serializer: S) -> Result<S::Ok, S::Error> {
    match (matchers.statuses.as_slice(), matchers.texts.as_slice()) {
        ([status], []) => serializer.serialize_u16(*status),
        _ => matchers.serialize(serializer),
    }
}

impl Serialize for Matchers {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        #[serde(untagged)]
        enum Entry<'a> {
            Status(u16),
            Text(&'a str),
        }
        let statuses = self.statuses.iter().copied().map(Entry::Status);
        serializer.collect_seq(statuses.chain(self.texts.iter().map(|text| Entry::Text(text))))
    }
}

impl<'de> Deserialize<'de> for Matchers {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Matchers, D::Error> {
        string_or_list::deserialize(deserializer)
    }
}

impl StringOrList for Matchers {
    type Element = Matchers;
    const EXPECTED: &'static str = "HTTP statuses or response texts, such as [503, \"no quorum\"]";

    fn from_integer<E: Error>(number: i64) -> Result<Matchers, E> {
        let status = u16::try_from(number).ok().filter(|status| (100..600).contains(status)).ok_or_else(|| {
            E::custom(format!("{number} is not an HTTP status (100 to 599); write an error code as \"{number}\""))
        })?;
        Ok(Matchers { statuses: vec![status], texts: Vec::new() })
    }

    fn from_string<E: Error>(text: &str) -> Result<Matchers, E> {
        Ok(Matchers { statuses: Vec::new(), texts: vec![text.to_owned()] })
    }

    fn from_null<E: Error>() -> Result<Matchers, E> {
        Ok(Matchers::default())
    }

    fn from_list<E: Error>(entries: Vec<Matchers>) -> Result<Matchers, E> {
        let mut matchers = Matchers::default();
        for Matchers { statuses, texts } in entries {
            matchers.statuses.extend(statuses);
            matchers.texts.extend(texts);
        }
        Ok(matchers)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_key_survives_a_serde_round_trip() {
        for config in [
            json!({ "get": "/", "none": 204, "ok": [302], "refused": [503] }),
            json!({ "put": "/", "none": [204, 410, "gone"], "ok": [302, "a"], "refused": ["b"], "unknown": [400, "c"] }),
            json!({ "redis": ["GET", "k"], "user": "u", "password": "p", "database": "1" }),
            json!({ "mysql": "DO 1", "password": "" }),
        ] {
            let request: Request = serde_json::from_value(config.clone()).unwrap();
            assert_eq!(serde_json::to_value(&request).unwrap(), config);
        }
    }
}
