//! Follows HTTP redirects (RFC 9110, section 15.4), and recognizes those that show that a request was not handled.

use std::sync::Arc;

use axum::http::Method;
use axum::http::header::LOCATION;
use url::{Position, Url};

use super::http_request::HttpRequest;
use super::target::{ServiceDirectory, Target};
use super::{HttpResponse, escape};

/// The endings of the path of a login page, in the form that [`simplify_path`] returns.
const LOGIN_PAGE_ENDINGS: [&str; 5] = ["login", "logon", "signin", "session/new", "sessions/new"];

/// The paths of common error pages, in the same form.
const ERROR_PAGES: [&str; 3] = ["/error", "/home/error", "/500"];

/// One HTTP request in a chain of redirects.
pub(super) struct Hop {
    pub(super) node: Arc<str>,
    pub(super) target: Target,
    pub(super) request: HttpRequest,
}

impl Hop {
    /// Returns the request that follows a redirect, or `None` if the response is not a redirect to a service of the
    /// application.
    pub(super) fn redirected(mut self, response: &HttpResponse, directory: &ServiceDirectory) -> Option<Hop> {
        let location = response.location().filter(|url| self.request.follows_redirects && url.scheme() == "http")?;
        if location.authority() != response.url()?.authority() {
            self.target = directory.resolve_authority("", location.authority()).ok()?;
            self.node = self.target.nodes.first()?.clone();
            self.request.remove_headers(|name| ["authorization", "cookie", "host"].contains(&name));
        }
        self.request.path = path_and_query(&location);
        if response.status == 303 && self.request.method != Method::HEAD
            || response.status < 303 && self.request.method == Method::POST
        {
            self.request.method = Method::GET;
            self.request.body.clear();
            self.request.remove_headers(|name| name.starts_with("content-"));
        }
        Some(self)
    }
}

pub(crate) fn path_and_query(url: &Url) -> String {
    escape::whole_url(&url[Position::BeforePath..Position::AfterQuery])
}

/// Returns a path in lower case, without its query, its file extension, a final slash, hyphens and underscores.
pub(crate) fn simplify_path(path: &str) -> String {
    let path = path.split(['?', ';']).next().unwrap_or_default();
    let stem = path.rsplit_once('.').filter(|(_, extension)| !extension.contains('/')).map_or(path, |(stem, _)| stem);
    stem.trim_end_matches('/').replace(['-', '_'], "").to_ascii_lowercase()
}

/// The pages to which an application sends a user who is not logged in. The list has the simplified paths at which the
/// config logs in. Paths such as `/login` always count.
#[derive(Clone, Debug, Default)]
pub(crate) struct LoginPages(pub(crate) Vec<String>);

impl LoginPages {
    pub(crate) fn contains(&self, path: &str) -> bool {
        let path = simplify_path(path);
        LOGIN_PAGE_ENDINGS.iter().any(|ending| path.ends_with(ending)) || !path.is_empty() && self.0.contains(&path)
    }

    /// Returns the path of the login page if the redirects of `response` end there.
    pub(crate) fn find_redirect(&self, response: &HttpResponse) -> Option<String> {
        let destination = response.chain().rev().find_map(HttpResponse::location)?;
        (self.contains(destination.path()) || leads_back(&destination, response)).then(|| destination.path().to_owned())
    }

    /// Returns whether the response suggests that the client is not logged in.
    pub(crate) fn shows_logout(&self, response: &HttpResponse) -> bool {
        response.is_unauthenticated() || response.status == 403 || self.find_redirect(response).is_some()
    }
}

/// Returns whether `destination` should send the user back to the requested URL, as a login page does.
fn leads_back(destination: &Url, response: &HttpResponse) -> bool {
    let Some(requested_url) = response.chain().next().and_then(HttpResponse::url) else { return false };
    let is_requested_url = |text: &str| requested_url.join(text).is_ok_and(|url| url.path() == requested_url.path());
    // The page of a new object is below the URL of its collection, and may link back to it.
    let is_below = destination.path().strip_prefix(requested_url.path()).is_some_and(|rest| rest.starts_with('/'));
    !is_below
        && destination.path() != requested_url.path()
        && destination.query_pairs().any(|(_, value)| value.contains('/') && is_requested_url(&value))
}

impl HttpResponse {
    /// Returns whether the response has status 401, or a GraphQL error that means the same.
    pub(crate) fn is_unauthenticated(&self) -> bool {
        const PHRASES: [&str; 7] =
            ["unauthenticated", "unauthorized", "not authenticated", "jwt", "token", "logged in", "session expired"];
        let graphql_errors = || serde_json::from_slice(&self.body).ok().filter(super::outcome::has_graphql_errors);
        self.status == 401
            || graphql_errors().is_some_and(|json| {
                let errors = json["errors"].to_string().to_lowercase();
                PHRASES.iter().any(|phrase| errors.contains(phrase))
            })
    }

    /// Returns the redirects that were followed, and then this response.
    pub(crate) fn chain(&self) -> impl DoubleEndedIterator<Item = &HttpResponse> {
        self.redirects.iter().chain([self])
    }

    pub(crate) fn url(&self) -> Option<Url> {
        Url::parse(&self.request_url).ok()
    }

    /// Returns the absolute target if this response is a redirect.
    pub(crate) fn location(&self) -> Option<Url> {
        let location = self.headers.get(LOCATION).filter(|_| matches!(self.status, 301..=303 | 307 | 308))?;
        self.url()?.join(&String::from_utf8_lossy(location.as_bytes())).ok()
    }

    /// Describes a redirect that does not acknowledge the request, other than one to a login page.
    pub(crate) fn describe_detour(&self) -> Option<String> {
        if let Some(url) = self.find_missed_url() {
            return Some(format!("redirected to {url}, which did not receive the request"));
        }
        let destination = self.chain().rev().find_map(HttpResponse::location)?;
        let is_error_page = ERROR_PAGES.contains(&&*simplify_path(destination.path()));
        is_error_page.then(|| format!("redirected to the error page {}", path_and_query(&destination)))
    }

    /// Returns the target of a redirect that only corrects the URL, if the request never arrived there. The client
    /// cannot follow a redirect to HTTPS, and it turns a redirected `POST` into a `GET`.
    fn find_missed_url(&self) -> Option<Url> {
        self.chain().find_map(|response| {
            let (url, location) = (response.url()?, response.location()?);
            let needs_https =
                location.scheme() == "https" && location.path() == url.path() && location.host() == url.host();
            let changes_slash = location.path() != url.path()
                && location.path().trim_end_matches('/') == url.path().trim_end_matches('/');
            let loses_body =
                response.method == Method::POST && (response.status == 301 || response.status == 302 && changes_slash);
            (needs_https || loses_body).then_some(location)
        })
    }
}
