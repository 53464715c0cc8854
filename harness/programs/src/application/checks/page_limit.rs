//! Notices a list that is only a part of a longer list, although nothing in the response says so.
//!
//! A server with a default limit returns a bare list. The sign is that the list stops growing while writes succeed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use netsplit_checker::{History, Kind};

use crate::config_types::ActionRecord;
use crate::requests::to_plain_text;

/// The smallest plausible page, and the number of writes that must be absent from it.
pub(super) const MIN_ROWS: usize = 5;

/// A fault this close to the last or first listed write explains why the other writes are absent.
const FAULT_MARGIN: Duration = Duration::from_secs(1);

/// How strongly the responses so far suggest a limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Suspicion {
    #[default]
    None,
    /// The list grew and then stopped growing, but it shows no ID that links it to an action.
    Weak,
    /// The list has the IDs of an action, but only as many as fit.
    Strong,
}

/// An acknowledged write.
#[derive(Clone)]
struct Write {
    /// The client that sent the write, if clients have their own logins.
    client: Option<u32>,
    action: Arc<str>,
    time: Duration,
    /// The values that may identify the written object in a list.
    ids: Vec<String>,
}

/// The responses of one query to one user so far.
#[derive(Clone, Default)]
pub(super) struct PageLimit {
    writing_actions: BTreeSet<String>,
    fault_times: Vec<Duration>,
    /// The client of each operation, by its number. It is empty unless clients have their own logins.
    clients: Arc<BTreeMap<u32, u32>>,
    event_count: usize,
    writes: Vec<Write>,
    /// The actions that have sent each value. Such an action may have removed the object from the list.
    users: BTreeMap<String, BTreeSet<Arc<str>>>,
    min_length: Option<usize>,
    max_length: usize,
    /// The number of writes when the list reached the length that it has had ever since.
    plateau_start: usize,
    pub(super) last_length: usize,
    /// The actions whose IDs were all in the list at some time.
    listed_actions: BTreeSet<Arc<str>>,
    pub(super) suspicion: Suspicion,
}

impl PageLimit {
    pub(super) fn new(writing_actions: BTreeSet<String>, fault_times: Vec<Duration>) -> PageLimit {
        PageLimit { writing_actions, fault_times, ..PageLimit::default() }
    }

    /// Allows a list to show only the writes of one client. `clients` has the client of each operation.
    pub(super) fn with_clients(self, clients: BTreeMap<u32, u32>) -> PageLimit {
        PageLimit { clients: Arc::new(clients), ..self }
    }

    /// Adds a response with `length` rows. The query began at the position `query_start` of `history`.
    pub(super) fn add(&mut self, history: &History, query_start: usize, body: &str, length: usize) {
        self.read_history(history, query_start);
        if length != std::mem::replace(&mut self.last_length, length) {
            self.plateau_start = self.writes.len();
        }
        let min_length = self.min_length.map_or(length, |min_length| min_length.min(length));
        self.min_length = Some(min_length);
        self.max_length = self.max_length.max(length);

        let is_id_char = |c: char| c.is_alphanumeric() || c == '-';
        let words: BTreeSet<&str> = body.split(|c| !is_id_char(c)).chain(body.split('"')).collect();
        let actions: BTreeSet<Arc<str>> = self.writes.iter().map(|write| write.action.clone()).collect();
        let is_limited = actions.iter().filter(|action| self.shows_limit(action, &words)).count() > 0;

        let plateau_writes = self.writes.len() - self.plateau_start;
        let has_stopped_growing = min_length < length && plateau_writes >= MIN_ROWS.max(self.plateau_start);
        let has_ids = self.writes.iter().any(|write| write.is_in(&words));
        self.suspicion = match () {
            () if length < MIN_ROWS || length < self.max_length => Suspicion::None,
            () if is_limited => Suspicion::Strong,
            () if has_stopped_growing && !has_ids => Suspicion::Weak,
            () => Suspicion::None,
        };
    }

    fn read_history(&mut self, history: &History, end: usize) {
        let new_events = history.events_in(self.event_count..end);
        for event in new_events.filter(|event| self.writing_actions.contains(event.f)) {
            let Some(record) = ActionRecord::from_event(event) else { continue };
            for value in record.values.values() {
                self.users.entry(to_plain_text(value)).or_default().insert(event.f.into());
            }
            if event.kind == Kind::Ok {
                let ids = record.id.into_iter().chain(record.captured.values().map(to_plain_text)).collect();
                let client = self.clients.get(&record.number).copied();
                self.writes.push(Write { client, action: event.f.into(), time: event.time, ids });
            }
        }
        self.event_count = self.event_count.max(end);
    }

    /// Returns whether the list has only a page of the IDs of `action`.
    fn shows_limit(&mut self, action: &Arc<str>, words: &BTreeSet<&str>) -> bool {
        // A list with the writes of only one client is probably private.
        let authors: BTreeSet<_> =
            self.writes.iter().filter(|write| write.is_in(words)).map(|write| write.client).collect();
        let belongs =
            |write: &&Write| write.action == *action && (authors.len() != 1 || authors.contains(&write.client));

        let may_be_removed =
            |write: &Write| write.ids.iter().filter_map(|id| self.users.get(id)).flatten().any(|user| user != action);
        let own_writes = self.writes.iter().filter(|write| belongs(write) && !write.ids.is_empty());
        let writes: Vec<&Write> = own_writes.filter(|write| write.is_in(words) || !may_be_removed(write)).collect();
        let listed_count = writes.iter().filter(|write| write.is_in(words)).count();
        if listed_count == writes.len() && listed_count >= MIN_ROWS / 2 {
            self.listed_actions.insert(action.clone());
        }
        if listed_count < MIN_ROWS || writes.len() < listed_count + MIN_ROWS {
            return false;
        }

        // A page in any order keeps its length. A page in the order of time has the first or the last writes.
        let plateau_writes = self.writes[self.plateau_start..].iter().filter(belongs).count();
        let is_page = |page: &[&Write], boundary: usize| {
            // Concurrent writes may be stored in another order than they were acknowledged.
            let is_dense = 5 * page.iter().filter(|write| write.is_in(words)).count() >= 4 * page.len();
            let gap = writes[boundary - 1].time.saturating_sub(FAULT_MARGIN)..writes[boundary].time + FAULT_MARGIN;
            is_dense && !self.fault_times.iter().any(|time| gap.contains(time))
        };
        let unlisted_count = writes.len() - listed_count;
        self.listed_actions.contains(action) && plateau_writes >= MIN_ROWS
            || is_page(&writes[..listed_count], listed_count)
            || is_page(&writes[unlisted_count..], unlisted_count)
    }
}

impl Write {
    fn is_in(&self, words: &BTreeSet<&str>) -> bool {
        self.ids.iter().any(|id| words.contains(id.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use netsplit_checker::{Actor, Event};

    use super::*;

    /// Acknowledges the IDs 0 to 29, one per second. `list` returns the response after the IDs in a range were written.
    fn suspicion(is_polled: bool, fault_seconds: &[u64], list: impl Fn(std::ops::Range<u64>) -> Vec<u64>) -> Suspicion {
        let fault_times = fault_seconds.iter().copied().map(Duration::from_secs).collect();
        let mut limit = PageLimit::new(["add".to_owned()].into(), fault_times);
        let mut history = History::default();
        for index in 0..30 {
            history.push(Event {
                index,
                time: Duration::from_secs(index),
                value: &ActionRecord { id: Some(index.to_string()), ..ActionRecord::default() }.to_value(),
                ..Event::new(Actor::Process(0), Kind::Ok, "add")
            });
            if is_polled || index == 29 {
                let ids = list(0..index + 1);
                limit.add(&history, history.len(), &format!("{ids:?}"), ids.len());
            }
        }
        limit.suspicion
    }

    #[test]
    fn a_page_is_noticed_in_any_order() {
        for is_polled in [true, false] {
            assert_eq!(suspicion(is_polled, &[], |ids| ids.take(10).collect()), Suspicion::Strong);
            assert_eq!(suspicion(is_polled, &[], |ids| ids.rev().take(10).collect()), Suspicion::Strong);
        }
        let shuffled = |ids: std::ops::Range<u64>| {
            let mut ids: Vec<u64> = ids.collect();
            ids.sort_by_key(|id| id * 7 % 30);
            ids.truncate(10);
            ids
        };
        assert_eq!(suspicion(true, &[], shuffled), Suspicion::Strong);
        assert_eq!(suspicion(true, &[], |ids| ids.map(|id| id + 100).take(10).collect()), Suspicion::Weak);
    }

    #[test]
    fn a_whole_list_is_not_a_page() {
        assert_eq!(suspicion(true, &[], Iterator::collect), Suspicion::None);
        assert_eq!(suspicion(true, &[], |_| (100..110).collect()), Suspicion::None);
        assert_eq!(suspicion(true, &[], |ids| ids.filter(|id| id % 3 == 0 && *id < 24).collect()), Suspicion::None);

        let after_data_loss =
            |ids: std::ops::Range<u64>| if ids.end > 10 { (10..ids.end).collect() } else { ids.collect() };
        assert_eq!(suspicion(true, &[10], after_data_loss), Suspicion::None);
    }
}
