//! The differences between the requests of tables such as `[registers]` and those of actions and checks.
//!
//! A table tests a data store, so its client is minimal and trusts few responses. An action imitates the user of a web
//! application.
use std::ops::RangeInclusive;

use self::Sender::{Action, Table};
use super::outcome::ResponseClass::{self, Ok as Success, Refused, Unknown};
use super::protocol::sql::Columns;

/// The origin of a request, which selects a column of the tables below.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sender {
    Table,
    /// An action, a setup or a check.
    Action,
}

/// The default meaning of each status for a write (RFC 9110, section 15). The first matching row applies, and all other
/// statuses leave the outcome unknown.
const STATUSES: &[(RangeInclusive<u16>, [ResponseClass; 2])] = &[
    // A store has not applied an accepted write yet, but an application must keep an accepted job.
    (202..=202, [Unknown, Success]),
    (207..=207, [Unknown, Success]),
    (200..=299, [Success; 2]),
    // A web application redirects after it has applied a form.
    (300..=304, [Unknown, Success]),
    (307..=308, [Refused; 2]),
    // A proxy sends 408 when it stops waiting.
    (408..=408, [Unknown; 2]),
    // etcd sends 429 for a write that it may still apply. An application's rate limiter stops the request.
    (429..=429, [Unknown, Refused]),
    (400..=451, [Refused; 2]),
    (452..=498, [Unknown, Refused]),
    (501..=501, [Refused; 2]),
];

/// The position of the config's own headers in [`Sender::header_order`].
pub(super) const CONFIGURED_HEADERS: &str = "*";

impl Sender {
    /// Returns the meaning of a status that the config does not list.
    pub(crate) fn classify_status(self, status: u16) -> ResponseClass {
        let column = self as usize;
        STATUSES.iter().find(|(range, _)| range.contains(&status)).map_or(Unknown, |(_, classes)| classes[column])
    }

    /// Returns the headers that the client adds where they apply, in the order in which it sends them.
    pub(super) fn header_order(self) -> &'static [&'static str] {
        match self {
            Table => &["host", "content-type", "content-length", CONFIGURED_HEADERS, "authorization", "cookie"],
            Action => &[
                CONFIGURED_HEADERS,
                "content-type",
                "authorization",
                "host",
                "user-agent",
                "accept",
                "content-length",
                "cookie",
            ],
        }
    }

    pub(super) fn sql_columns(self) -> Columns {
        match self {
            Table => Columns::First,
            Action => Columns::All,
        }
    }
}

/// The texts and the statuses that one config key lists.
pub(crate) type Listing<'c> = (ResponseClass, &'c [String], &'c [u16]);

/// Returns the class under which the config lists a response. A text takes precedence over a status, and an earlier
/// listing takes precedence over a later one.
pub(crate) fn find_listed(listings: &[Listing<'_>], status: Option<u16>, texts: &[&str]) -> Option<ResponseClass> {
    let by_text =
        listings.iter().find(|(_, parts, _)| parts.iter().any(|part| texts.iter().any(|text| text.contains(part))));
    let by_status = || listings.iter().find(|(.., statuses)| status.is_some_and(|status| statuses.contains(&status)));
    by_text.or_else(by_status).map(|(class, ..)| *class)
}
