//! Stores the cookies of one client. Source: RFC 6265, sections 5.2 to 5.4.
//!
//! The `Secure` and `Domain` attributes are ignored, because tests use plain HTTP and service names. A cookie is
//! removed when the server deletes it, but it does not expire as time passes.

use std::collections::BTreeMap;

/// The maximum number of cookies per client, and the maximum size of a cookie. Browsers have similar limits.
const MAX_COOKIES: usize = 200;
const MAX_COOKIE_BYTES: usize = 8 << 10;

/// The cookies of one client.
#[derive(Debug, Default)]
pub(crate) struct CookieJar {
    /// The values, keyed by host, name and path.
    cookies: BTreeMap<(String, String, String), String>,
}

impl CookieJar {
    /// Applies a `Set-Cookie` header from the response to a request for `request_path`.
    pub(super) fn store(&mut self, authority: &str, request_path: &str, header: &str) {
        let mut attributes = header.split(';').filter_map(|pair| pair.split_once('='));
        let Some((name, value)) = attributes.next().filter(|_| header.len() <= MAX_COOKIE_BYTES) else { return };
        let attributes: BTreeMap<String, &str> =
            attributes.map(|(name, value)| (name.trim().to_ascii_lowercase(), value.trim())).collect();
        let directory = without_query(request_path).rsplit_once('/').map_or("", |(directory, _)| directory);
        let path = attributes.get("path").copied().filter(|path| path.starts_with('/')).unwrap_or(directory);
        let key = (host_of(authority).to_owned(), name.trim().to_owned(), path.trim_end_matches('/').to_owned());
        let is_deleted = match attributes.get("max-age").and_then(|seconds| seconds.parse::<i64>().ok()) {
            Some(seconds) => seconds <= 0,
            // Servers delete a cookie by setting a date in 1970.
            None => attributes.get("expires").is_some_and(|date| date.contains("1970")),
        };
        if is_deleted {
            self.cookies.remove(&key);
        } else if self.cookies.len() < MAX_COOKIES || self.cookies.contains_key(&key) {
            self.cookies.insert(key, value.trim().to_owned());
        }
    }

    /// Returns the `name=value` pairs for a request.
    pub(super) fn pairs_for(&self, authority: &str, request_path: &str) -> Vec<String> {
        let is_below = |path: &str| {
            without_query(request_path).strip_prefix(path).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        let cookies = self.cookies.iter().filter(|((host, _, path), _)| host == host_of(authority) && is_below(path));
        cookies.map(|((_, name, _), value)| format!("{name}={value}")).collect()
    }

    /// Returns the value of the cookie `name`.
    pub(crate) fn value(&self, name: &str) -> Option<&str> {
        self.cookies.iter().find(|((_, cookie_name, _), _)| cookie_name == name).map(|(_, value)| value.as_str())
    }
}

fn host_of(authority: &str) -> &str {
    authority.split(':').next().unwrap_or_default()
}

pub(super) fn without_query(path: &str) -> &str {
    path.split('?').next().unwrap_or_default()
}
