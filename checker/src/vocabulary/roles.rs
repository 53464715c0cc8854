//! The roles that the fields of a file can have, and the names that imply each role.

use super::outcomes::Meaning;
use super::{is_listed, split_words};

/// The part of an operation that a field holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Role {
    /// The number of an event.
    Index,
    /// The time of an event.
    Time,
    /// The time at which an operation began.
    Start,
    /// The time at which an operation ended.
    End,
    /// The time from the start to the end.
    Duration,
    /// The client, which performs one operation at a time.
    Client,
    /// An ID that an invocation shares with its completion.
    Id,
    /// The node that received the request.
    Node,
    /// An ID that the steps of a transaction share.
    Txn,
    /// Whether an event is an invocation or a completion.
    Type,
    /// The name of the operation.
    F,
    /// The object. Several fields identify it together.
    Key,
    /// The value that a compare-and-set must find.
    Expected,
    /// The argument of an update, or the value that a read returned.
    Value,
    /// The response.
    Result,
    /// Whether the operation succeeded.
    Outcome,
    /// The reason that the operation did not succeed.
    Error,
    /// Whether the operation is a final read.
    Final,
}

/// The names of each role, best first, in lowercase and without punctuation. `--field` prints the first one.
const NAMES: [(Role, &str); 18] = [
    (Role::Index, "index idx seq sequence eventindex"),
    (Role::Time, "time timestamp ts datetime at when eventtime"),
    (Role::Start, "start started begin began call invoke invoked sent"),
    (Role::End, "end ended finish finished return complete completed stop stopped received"),
    (Role::Duration, "duration dur latency elapsed took responsetime rtt"),
    (Role::Client, "client process proc worker thread session actor goroutine vu connection caller"),
    (Role::Id, "id opid operationid requestid reqid callid"),
    (Role::Node, "node server host replica"),
    (Role::Txn, "txn tx transaction"),
    (Role::Type, "type event kind phase eventtype"),
    (Role::F, "f op operation function action method command cmd optype verb operationname"),
    (Role::Key, "key k dbkey register object resource path url uri"),
    (Role::Expected, "expected expect old oldvalue from"),
    (Role::Value, "value val v argument arg args input payload dbvalue body new newvalue to"),
    (Role::Result, "result output answer response returned returnvalue ret reply"),
    (Role::Outcome, "outcome status statuscode httpstatus httpstatuscode httpcode responsecode responsestatus"),
    (Role::Error, "error err exception"),
    (Role::Final, "final isfinal"),
];

/// The names of a field that qualifies the key.
const TABLES: &str = "table tablename collection bucket keyspace namespace";

/// The outcome fields that hold a boolean, each with the meanings of true and false.
const FLAGS: [(&str, Meaning, Meaning); 7] = [
    ("success succeeded successful ok acknowledged acked ack accepted", Meaning::Ok, Meaning::Error),
    ("fail failed error", Meaning::Error, Meaning::Ok),
    ("committed applied", Meaning::Ok, Meaning::Fail),
    ("aborted rolledback refused rejected", Meaning::Fail, Meaning::Ok),
    ("timedout timeout", Meaning::Info, Meaning::Ok),
    ("found exists", Meaning::Ok, Meaning::Empty),
    ("swapped", Meaning::Ok, Meaning::Rejected),
];

/// The words in the names of fields that describe how a request traveled. Such a field is never an outcome, and
/// never qualifies a key.
const LABELS: &str = "zone az region dc datacenter rack trace span retry retries attempt attempts leader";

/// The unit of a time or a duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Unit {
    /// `ns`
    Nanoseconds,
    /// `us`
    Microseconds,
    /// `ms`
    Milliseconds,
    /// `s`
    Seconds,
}

const UNIT_NAMES: [(Unit, &str); 4] = [
    (Unit::Nanoseconds, "ns nano nanos nanoseconds"),
    (Unit::Microseconds, "us µs usec micros microseconds"),
    (Unit::Milliseconds, "ms msec millis milliseconds"),
    (Unit::Seconds, "s sec secs seconds"),
];

impl Unit {
    pub(crate) const ALL: [Unit; 4] = [Unit::Nanoseconds, Unit::Microseconds, Unit::Milliseconds, Unit::Seconds];

    pub(crate) fn from_name(name: &str) -> Option<Unit> {
        UNIT_NAMES.iter().find(|(_, names)| is_listed(name, names)).map(|(unit, _)| *unit)
    }

    /// Returns the unit at the end of a field's name, such as `start_ms`.
    pub(crate) fn of_field(name: &str) -> Option<Unit> {
        Unit::from_name(split_words(name).last()?)
    }

    /// Returns the power of ten that converts this unit to nanoseconds.
    pub(crate) fn exponent(self) -> u32 {
        3 * self as u32
    }
}

impl Role {
    pub(crate) fn all() -> impl Iterator<Item = Role> {
        NAMES.iter().map(|(role, _)| *role)
    }

    /// Returns the name that `--field` uses.
    pub(crate) fn name(self) -> &'static str {
        first_name(NAMES[self as usize].1)
    }

    /// Returns the role that a field's name implies, and the rank of that name. The lowest rank is the best.
    pub(crate) fn of_field(name: &str) -> Option<(Role, usize)> {
        let words = split_words(name);
        if let Some(found) = find_name(&words.concat()) {
            return Some(found);
        }
        if is_table(name) || flag_meanings(name).is_some() {
            return Some((if is_table(name) { Role::Key } else { Role::Outcome }, usize::MAX));
        }

        let time = find_name(&time_stem(&words)).map(|(role, rank)| match role {
            // `returned` alone is the response.
            Role::Result => (Role::End, rank),
            _ => (role, rank),
        });
        let id = words.concat().strip_suffix("id").and_then(find_name);
        let time = time.filter(|(role, _)| matches!(role, Role::Time | Role::Start | Role::End | Role::Duration));
        time.or(id.filter(|(role, _)| matches!(role, Role::Client | Role::Node | Role::Txn)))
    }
}

fn first_name(names: &'static str) -> &'static str {
    names.split_once(' ').map_or(names, |(name, _)| name)
}

fn find_name(name: &str) -> Option<(Role, usize)> {
    NAMES.iter().find_map(|(role, names)| Some((*role, names.split(' ').position(|known| known == name)?)))
}

/// Returns `start` for names such as `start_ms`, `t_start`, `starttime` and `startTimeUnixNano`.
fn time_stem(words: &[String]) -> String {
    let is_filler = |word: &&String| is_listed(word, "t unix epoch") || Unit::from_name(word).is_some();
    let name: String = words.iter().filter(|word| !is_filler(word)).map(String::as_str).collect();
    let stem = ["timestamp", "time", "ts", "at"].iter().find_map(|suffix| name.strip_suffix(suffix));
    stem.filter(|stem| !stem.is_empty()).unwrap_or(&name).to_owned()
}

/// Returns whether a field with this name says which table or bucket has the key.
pub(crate) fn is_table(name: &str) -> bool {
    is_listed(&split_words(name).concat(), TABLES)
}

/// Returns whether a field with this name only labels a request, like a zone or a trace ID.
pub(crate) fn is_label(name: &str) -> bool {
    split_words(name).iter().any(|word| is_listed(word, LABELS))
}

/// Returns the meanings of true and false in a field with this name, such as `timed_out` or `is_error`.
pub(crate) fn flag_meanings(name: &str) -> Option<[Meaning; 2]> {
    let words = split_words(name);
    let name: String = words.iter().map(String::as_str).skip_while(|word| matches!(*word, "is" | "has")).collect();
    FLAGS.iter().find(|(names, ..)| is_listed(&name, names)).map(|(_, if_true, if_false)| [*if_true, *if_false])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_match_in_any_case_and_with_a_unit() {
        for (name, role, unit) in [
            ("Process", Some(Role::Client), None),
            ("client_id", Some(Role::Client), None),
            ("Start Time (ms)", Some(Role::Start), Some(Unit::Milliseconds)),
            ("endTimeUnixNano", Some(Role::End), Some(Unit::Nanoseconds)),
            ("returned_at", Some(Role::End), None),
            ("time_ns", Some(Role::Time), Some(Unit::Nanoseconds)),
            ("is_timed_out", Some(Role::Outcome), None),
            ("key_id", None, None),
            ("attempts", None, None),
            ("", None, None),
        ] {
            assert_eq!((Role::of_field(name).map(|(role, _)| role), Unit::of_field(name)), (role, unit), "{name}");
        }
    }

    #[test]
    fn each_role_is_found_under_its_own_name() {
        for role in Role::all() {
            assert_eq!(Role::of_field(role.name()), Some((role, 0)));
        }
    }
}
