//! The differences between the requests of tables such as `[registers]` and those of actions and checks.
//!
//! A table tests a data store, so its client is minimal and trusts few responses. An action imitates the user of a web
//! application. Older plan formats have columns of their own, so that their capsules replay.

use std::ops::RangeInclusive;

use self::Sender::{Action, Format4Table, Format6Action, Format9Action, Table};
use super::outcome::ResponseClass::{self, Ok as Success, Refused, Unknown};
use super::protocol::sql::Columns;
use crate::config_types::{Behavior, ClientVersion};

/// The origin of a request, which selects a column of the tables below.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sender {
    Format4Table,
    Table,
    Format6Action,
    /// Like [`Sender::Action`], whose column it shares. However, it never accepts a 307 or a 308 as a success, or a 5xx
    /// as a refusal.
    Format9Action,
    /// An action, a setup or a check.
    Action,
}

/// The default meaning of each status for a write (RFC 9110, section 15). The first matching row applies, and all other
/// statuses leave the outcome unknown.
const STATUSES: &[(RangeInclusive<u16>, [ResponseClass; 4])] = &[
    // A store has not applied an accepted write yet, but an application must keep an accepted job.
    (202..=202, [Success, Unknown, Success, Success]),
    (207..=207, [Success, Unknown, Success, Success]),
    (200..=299, [Success; 4]),
    // A web application redirects after it has applied a form.
    (300..=304, [Unknown, Unknown, Success, Success]),
    (307..=308, [Refused; 4]),
    // A proxy sends 408 when it stops waiting.
    (408..=408, [Unknown; 4]),
    // etcd sends 429 for a write that it may still apply. An application's rate limiter stops the request.
    (429..=429, [Refused, Unknown, Refused, Refused]),
    (400..=451, [Refused; 4]),
    (452..=498, [Unknown, Unknown, Refused, Refused]),
    (501..=501, [Refused, Refused, Unknown, Refused]),
];

/// The position of the config's own headers in [`Sender::header_order`].
pub(super) const CONFIGURED_HEADERS: &str = "*";

impl Sender {
    pub(crate) fn for_table(version: ClientVersion) -> Sender {
        if version == ClientVersion::Current { Table } else { Format4Table }
    }

    pub(crate) fn for_action(plan_format: u32) -> Sender {
        if Behavior::AnyStatus.is_in(plan_format) {
            Action
        } else if Behavior::Evidence.is_in(plan_format) {
            Format9Action
        } else {
            Format6Action
        }
    }

    /// Returns the meaning of a status that the config does not list.
    pub(crate) fn classify_status(self, status: u16) -> ResponseClass {
        let column = if self == Action { Format9Action } else { self } as usize;
        STATUSES.iter().find(|(range, _)| range.contains(&status)).map_or(Unknown, |(_, classes)| classes[column])
    }

    /// Returns the headers that the client adds where they apply, in the order in which it sends them.
    pub(super) fn header_order(self) -> &'static [&'static str] {
        match self {
            Format4Table => &["host", "content-type", CONFIGURED_HEADERS],
            Table => &["host", "content-type", "content-length", CONFIGURED_HEADERS, "authorization", "cookie"],
            Format6Action | Format9Action | Action => &[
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
            Format4Table | Table => Columns::First,
            Format6Action | Format9Action | Action => Columns::All,
        }
    }

    /// Returns whether the plan has a recent format. Only such a plan lets cookies expire, notices every kind of
    /// lost login, and looks for failures in redirects and in successful responses.
    pub(crate) fn is_current(self) -> bool {
        matches!(self, Table | Format9Action | Action)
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
