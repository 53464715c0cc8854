//! Signs that a test is wrong, and not what it tests.

use netsplit_checker::{History, Outcome, Value};

/// So many writes and reads tell more than chance.
const ENOUGH: usize = 5;

/// What to look at first, where a whole run shows something that no service does.
pub fn hint(history: &History) -> Option<&'static str> {
    let operations = history.operations().ok()?;
    let answered = |f: &str| -> Vec<&Value> {
        let of_it = operations.iter().filter(|operation| operation.f() == f);
        of_it
            .filter_map(|operation| if let Outcome::Ok(value) = operation.outcome() { Some(value) } else { None })
            .collect()
    };
    let (writes, reads) = (answered("write").len(), answered("read"));
    let shows_nothing = |value: &&Value| value.is_nil() || value.as_list().is_some_and(<[Value]>::is_empty);
    let is_blind = writes >= ENOUGH && reads.len() >= ENOUGH && reads.iter().all(shows_nothing);
    is_blind.then_some(
        "No read returned a written value. Check that the client requests the right path and parses the \
         response correctly.",
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use netsplit_checker::{Actor, Event, Kind};

    use super::*;

    /// Writes and reads in turn; the reads answer `shown`.
    fn history(count: u64, shown: &Value) -> History {
        let event = |index: u64, kind, f: &str, value: &Value| Event {
            index,
            time: Duration::from_millis(index),
            process: Actor::Process(0),
            node: None,
            kind,
            f: f.into(),
            key: Value::from("k"),
            value: value.clone(),
            error: None,
        };
        let pair = |n: u64| {
            let (f, answer) = if n.is_multiple_of(2) { ("write", &Value::Int(1)) } else { ("read", shown) };
            [event(2 * n, Kind::Invoke, f, &Value::Nil), event(2 * n + 1, Kind::Ok, f, answer)]
        };
        History { events: (0..count).flat_map(pair).collect() }
    }

    #[test]
    fn a_client_that_never_sees_a_write_is_suspected_and_a_single_loss_is_not() {
        assert!(hint(&history(20, &Value::Nil)).is_some());
        assert!(hint(&history(4, &Value::Nil)).is_none(), "a few empty reads can be caused by real data loss");
        assert!(hint(&history(20, &Value::Int(1))).is_none());
    }
}
