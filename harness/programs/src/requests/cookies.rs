//! Stores the cookies of one client. Source: RFC 6265, sections 5.2 to 5.4.
//!
//! The `Secure` and `Domain` attributes are ignored, because tests use plain HTTP and service names. The `cookie_store`
//! crate cannot replace the jar, because it reads the real clock.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use cookie::Cookie;
use time::OffsetDateTime;

/// The maximum number of cookies per client, and the maximum size of a cookie. Browsers have similar limits.
const MAX_COOKIES: usize = 200;
const MAX_COOKIE_BYTES: usize = 8 << 10;

/// The cookies of one client. The methods take the simulated time since the start of the run.
#[derive(Clone, Debug, Default)]
pub(crate) struct CookieJar {
    /// The time that the clocks show at the start of the run, measured from the Unix epoch.
    initial_clock_time: Duration,
    /// The cookies, keyed by host, name and path.
    cookies: BTreeMap<(String, String, String), StoredCookie>,
    stored_count: u64,
}

#[derive(Clone, Debug)]
struct StoredCookie {
    value: String,
    expiry: Option<OffsetDateTime>,
    /// The position in the order of creation. A new value for the same cookie keeps it.
    creation_index: u64,
}

impl CookieJar {
    pub(crate) fn new(initial_clock_time: Duration) -> CookieJar {
        CookieJar { initial_clock_time, ..CookieJar::default() }
    }

    /// Applies a `Set-Cookie` header from the response to a request for `request_path`.
    pub(super) fn store(&mut self, authority: &str, request_path: &str, header: &str, now: Duration) {
        let Some(cookie) = Cookie::parse(header).ok().filter(|_| header.len() <= MAX_COOKIE_BYTES) else { return };
        let directory = without_query(request_path).rsplit_once('/').map_or("", |(directory, _)| directory);
        let path = cookie.path().filter(|path| path.starts_with('/')).unwrap_or(directory);
        let key = (host_of(authority).to_owned(), cookie.name().to_owned(), path.trim_end_matches('/').to_owned());
        let expiry = cookie.max_age().map(|age| self.date(now).saturating_add(age)).or(cookie.expires_datetime());
        // The parser rejects unusual date formats, but any date in 1970 deletes a cookie.
        let is_in_1970 = |attribute: &str| {
            attribute.trim().to_ascii_lowercase().starts_with("expires=") && attribute.contains("1970")
        };
        let expiry = expiry.or(header.split(';').skip(1).any(is_in_1970).then_some(OffsetDateTime::UNIX_EPOCH));
        if self.cookies.len() < MAX_COOKIES || self.cookies.contains_key(&key) {
            self.stored_count += 1;
            let creation_index = self.cookies.get(&key).map_or(self.stored_count, |old| old.creation_index);
            self.cookies.insert(key, StoredCookie { value: cookie.value().to_owned(), expiry, creation_index });
        }
        self.remove_expired(now);
    }

    /// Returns the `name=value` pairs for a request. Longer paths come first, and then older cookies.
    pub(super) fn pairs_for(&mut self, authority: &str, request_path: &str, now: Duration) -> Vec<String> {
        self.remove_expired(now);
        let is_below = |path: &str| {
            without_query(request_path).strip_prefix(path).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        let cookies = self.cookies.iter().filter(|((host, _, path), _)| host == host_of(authority) && is_below(path));
        let mut cookies: Vec<_> = cookies.collect();
        cookies.sort_by_key(|((.., path), cookie)| (Reverse(path.len()), cookie.creation_index));
        cookies.into_iter().map(|((_, name, _), cookie)| format!("{name}={}", cookie.value)).collect()
    }

    /// Returns whether any cookie belongs to the host of `authority`.
    pub(crate) fn has_host(&self, authority: &str) -> bool {
        self.cookies.keys().any(|(host, ..)| host == host_of(authority))
    }

    /// Returns the value of the cookie `name`.
    pub(crate) fn value(&self, name: &str) -> Option<&str> {
        self.cookies
            .iter()
            .find(|((_, cookie_name, _), _)| cookie_name == name)
            .map(|(_, cookie)| cookie.value.as_str())
    }

    fn date(&self, now: Duration) -> OffsetDateTime {
        OffsetDateTime::UNIX_EPOCH
            .saturating_add((self.initial_clock_time + now).try_into().unwrap_or(time::Duration::MAX))
    }

    fn remove_expired(&mut self, now: Duration) {
        let date = self.date(now);
        self.cookies.retain(|_, cookie| cookie.expiry.is_none_or(|expiry| expiry > date));
    }
}

fn host_of(authority: &str) -> &str {
    authority.split(':').next().unwrap_or_default()
}

fn without_query(path: &str) -> &str {
    path.split('?').next().unwrap_or_default()
}
