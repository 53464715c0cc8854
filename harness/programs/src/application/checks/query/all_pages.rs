//! Reads all pages of a query's result.

use serde_json::Value as Json;

use super::{Reply, Source, Status};
use crate::application::checks::rows::{Presence, Rows, Shape};
use crate::application::checks::session::Session;
use crate::application::checks::{ErrorKind, Result};
use crate::diagnosis::records::checks::Assumption;
use crate::requests::pages::{self, MAX_PAGES, Page};
use crate::requests::protocol::framing::MAX_ELEMENTS;
use crate::requests::{HttpResponse, Selector, parse_json};

/// The statuses with which servers reject a page after the last one.
const PAST_END_STATUSES: [u16; 5] = [400, 404, 410, 416, 422];

impl Source {
    /// Returns the rows of `first_reply` and of the other pages.
    pub(in crate::application::checks) async fn read_pages(
        &self,
        session: &mut Session<'_>,
        first_reply: &Reply,
        key: Option<&Json>,
    ) -> Result<Rows> {
        let mut rows = self.rows(first_reply, key)?;
        if !self.needs_all_pages {
            return Ok(rows);
        }
        if first_reply.content.is_partial_scan() {
            let message = "the scan returned only a part of its result; use KEYS, SMEMBERS, HGETALL or ZRANGE";
            return Err(first_reply.error(ErrorKind::Undecided, message));
        }
        let Status::Http(first_response) = &first_reply.status else { return Ok(rows) };
        if rows.shape == Shape::Single {
            return Ok(rows);
        }
        let first_page_length = rows.items.len();
        session.list_text = first_response.text().into_owned();
        let record_count = self.append_later_pages(session, first_reply, key, &mut rows).await?;
        rows.may_be_partial |= self.paging.guesses_first_page() || !self.paging.is_configured() && !rows.is_paged;
        if rows.is_paged && !self.paging.is_configured() {
            session.assumptions.extend(pages::guessed_link_pointer(first_response).map(Assumption::LinksToNextPage));
        }
        if !self.paging.guesses_first_page() || !pages::may_start_at_zero(first_response, record_count) {
            return Ok(rows);
        }
        // A server that counts from 1 rejects page 0, or returns page 1 for it.
        let reply = match self.send_page(session, first_reply.node.as_ref(), key, &Page::zero()).await {
            Ok(reply) if reply.status.is_success() => reply,
            Err(error) if error.kind != ErrorKind::Unanswered => return Err(error),
            _ => return Ok(rows),
        };
        let mut all_rows = self.rows(&reply, key)?;
        if all_rows.presence != Presence::Values || all_rows.items == rows.items[..first_page_length] {
            return Ok(rows);
        }
        session.assumptions.insert(Assumption::PagesStartAtZero);
        all_rows.append(Rows { is_paged: true, ..rows });
        Ok(all_rows)
    }

    /// Appends the pages after `first_reply` to `rows`. Returns the number of records on all of these pages.
    async fn append_later_pages(
        &self,
        session: &mut Session<'_>,
        first_reply: &Reply,
        key: Option<&Json>,
        rows: &mut Rows,
    ) -> Result<usize> {
        let undecided = |message: &str| first_reply.error(ErrorKind::Undecided, message);
        let mut page = self.paging.first();
        let mut last_reply = None;
        let mut row_count = rows.items.len();
        let mut total = 0;
        for _ in 0..MAX_PAGES {
            let Status::Http(response) = &last_reply.as_ref().unwrap_or(first_reply).status else { return Ok(total) };
            let record_count = self.count_records(response).unwrap_or(row_count);
            total += record_count;
            let next_page = self.paging.next(&page, response, record_count).map_err(|message| undecided(&message))?;
            let Some(next_page) = next_page.filter(|next_page| *next_page != page) else { return Ok(total) };
            let reply = self.send_page(session, first_reply.node.as_ref(), key, &next_page).await?;
            // Some servers reject a page after the last one, and others repeat the last one.
            let is_past_end = matches!(&reply.status, Status::Http(next) if PAST_END_STATUSES.contains(&next.status) || next.body == response.body);
            if is_past_end && self.paging.counts_pages() {
                let is_ignored = !rows.is_paged
                    && (self.paging.uses_offset && reply.status.is_success()
                        || pages::announces_more(response, &parse_json(&response.text()).unwrap_or_default()));
                // A server that ignores the parameter looks like one that repeats its only page.
                rows.may_be_partial = !rows.is_paged && reply.status.is_success();
                return if is_ignored {
                    Err(undecided("the query does not reach the second page; check the name of the parameter"))
                } else {
                    Ok(total)
                };
            }
            let page_rows = self.rows(&reply, key)?;
            if is_past_end && page_rows.presence == Presence::Values
                || page_rows.presence == Presence::Absent
                || rows.items.len() > MAX_ELEMENTS
            {
                break;
            }
            if page_rows.presence != Presence::Values && (is_past_end || page_rows.shape == Shape::Single) {
                return Ok(total);
            }
            if let Status::Http(response) = &reply.status {
                session.list_text.push_str(&response.text());
            }
            row_count = page_rows.items.len();
            rows.append(Rows { is_paged: true, ..page_rows });
            page = next_page;
            last_reply = Some(reply);
        }
        Err(undecided("the pages of the list do not lead to its end"))
    }

    /// Returns the length of the outermost list that the selector iterates over. A record can have any number of rows.
    fn count_records(&self, response: &HttpResponse) -> Option<usize> {
        let (_, Selector::Pointer(tokens)) = self.selector.as_ref()? else { return None };
        let body: Json = serde_json::from_slice(&response.body).ok()?;
        let list =
            tokens.iter().try_fold(&body, |json, token| if json.is_array() { Some(json) } else { json.get(token) })?;
        list.as_array().map(Vec::len)
    }
}
