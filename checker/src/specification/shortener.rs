//! The sequential specification of the link shortener: the response to each request, if requests arrive one at a time.
//!
//! Links are independent, so the model describes one link, and each short code is checked separately. porcupine-rs looks
//! for an order of the concurrent requests that [`Shortener::step`] accepts. Source: "HTTP API" in the manual.
//!
//! A link and its click count are two objects, and a redirect may change the count later than it reads the link. That is
//! one step only for requests that arrive one at a time, so the checks of concurrent requests treat the objects separately.

use super::Model;
use crate::Value;

type Url = Value;

/// A request for one short code.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Request {
    /// `POST /` with a URL whose hash is the code.
    Create(Url),
    /// `POST /` with the code as the alias.
    Claim(Url),
    /// `PUT /CODE`.
    Update(Url),
    /// `PUT /CODE` with `If-Match`.
    UpdateIf { expected: Url, new: Url },
    /// `PUT /CODE` with `If-Match` and `Fencing-Token`.
    FencedUpdateIf { expected: Url, new: Url, token: i64 },
    /// `PUT /CODE` with `If-None-Match`. Without a URL, the condition is `*`.
    UpdateUnless { excluded: Option<Url>, new: Url },
    /// `POST /txn` with one write.
    Store(Url),
    /// `DELETE /CODE`.
    Delete,
    /// `DELETE /CODE` with `If-Match`.
    DeleteIf(Url),
    /// `GET /CODE`.
    Get,
    /// `HEAD /CODE`.
    Head,
    /// `GET /CODE/aggregates`.
    Clicks,
}

/// A response. A refusal is a response too, and is correct only in some states.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Response {
    /// 200, 201 or 204.
    Done,
    /// 302, with the target.
    Redirect(Url),
    /// 404, or another refusal that names no target.
    NotFound,
    /// 409 or 412, with the current target, or with the newest token if that was the reason.
    Conflict(Url),
    /// 200, with the number of redirects.
    Count(i64),
}

/// The state of one short code.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Link {
    pub(crate) target: Option<Url>,
    /// `None` after a delete, because the API leaves open whether the count starts again.
    pub(crate) clicks: Option<i64>,
    /// The newest fencing token of an update, which outlives a delete.
    pub(crate) token: i64,
}

#[derive(Clone)]
pub(crate) struct Shortener;

impl Model for Shortener {
    type State = Link;
    /// A request that timed out has no response.
    type Op = (Request, Option<Response>);
    type Metadata = ();

    fn init() -> Link {
        Link { target: None, clicks: Some(0), token: 0 }
    }

    /// Returns whether the response is correct for `link`, and the state after the request.
    fn step(link: &Link, (request, response): &Self::Op) -> (bool, Link) {
        let mut link = link.clone();
        if let Some(Response::Count(count)) = response {
            link.clicks.get_or_insert(*count);
        }

        let expected = link.handle(request);
        (response.as_ref().is_none_or(|response| *response == expected), link)
    }

    fn describe_state(link: &Link) -> String {
        let target = link.target.as_ref().map_or("did not exist".to_owned(), |url| format!("pointed to {url}"));
        let clicks = link.clicks.map(|clicks| format!(", with a click count of {clicks}"));
        format!("the link {target}{}", clicks.unwrap_or_default())
    }
}

impl Link {
    fn handle(&mut self, request: &Request) -> Response {
        match (request, self.target.clone()) {
            (Request::Clicks, _) => Response::Count(self.clicks.unwrap_or(0)),

            // Only a transaction, a create or a claim makes a link.
            (Request::Store(url), _)
            | (Request::Create(url) | Request::Claim(url), None)
            | (Request::Update(url), Some(_)) => self.point_to(url),
            (_, None) => Response::NotFound,

            // A create can be repeated. A claim cannot, because the second claim may come from another user.
            (Request::Create(url), Some(target)) if *url == target => Response::Done,
            (Request::UpdateIf { expected, new }, Some(target)) if *expected == target => self.point_to(new),
            (Request::UpdateUnless { excluded: Some(url), new }, Some(target)) if *url != target => self.point_to(new),
            (Request::DeleteIf(expected) | Request::FencedUpdateIf { expected, .. }, Some(target))
                if *expected != target =>
            {
                Response::Conflict(target)
            }
            (Request::FencedUpdateIf { token, .. }, Some(_)) if *token < self.token => {
                Response::Conflict(Value::text(self.token.to_string()))
            }
            (Request::FencedUpdateIf { new, token, .. }, Some(_)) => {
                self.token = *token;
                self.point_to(new)
            }
            (
                Request::Create(_) | Request::Claim(_) | Request::UpdateIf { .. } | Request::UpdateUnless { .. },
                Some(target),
            ) => Response::Conflict(target),

            (Request::Delete | Request::DeleteIf(_), Some(_)) => {
                *self = Link { target: None, clicks: None, token: self.token };
                Response::Done
            }
            (Request::Get, Some(target)) => {
                self.clicks = self.clicks.map(|clicks| clicks.saturating_add(1));
                Response::Redirect(target)
            }
            (Request::Head, Some(target)) => Response::Redirect(target),
        }
    }

    fn point_to(&mut self, url: &Url) -> Response {
        self.target = Some(url.clone());
        Response::Done
    }
}
