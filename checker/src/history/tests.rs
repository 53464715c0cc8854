//! Tests that a history returns what was stored, and pairs it by the rules of [`pairing`](super::pairing).

use std::collections::BTreeSet;

use super::notation::parse_history;
use super::random::SplitMix;
use super::*;

const KINDS: [Kind; 4] = [Kind::Invoke, Kind::Ok, Kind::Fail, Kind::Info];
const NAMES: [&str; 5] = ["read", "write", "nemesis", "", "ünïcode that is longer than a word"];

fn sample_values() -> Vec<Value> {
    let list = Value::list([1.into(), Value::Nil]);
    let others =
        [Value::Nil, Value::Bool(false), "1".into(), Value::Number("1".into()), Value::refused(2.into()), list];
    others.into_iter().chain([0, 1, -1, i64::MIN, i64::MAX].map(Value::Int)).collect()
}

/// Returns a number with at most `max_bits` bits.
fn random_number(rng: &mut SplitMix, max_bits: u64) -> u64 {
    let mask = u64::MAX >> (63 - rng.below(max_bits));
    if rng.below(4) == 0 { mask } else { rng.below(u64::MAX) & mask }
}

fn random_event<'v>(rng: &mut SplitMix, position: u64, max_bits: u64, values: &'v [Value]) -> Event<'v> {
    Event {
        index: if rng.below(4) == 0 { random_number(rng, max_bits) } else { position },
        time: Duration::new(random_number(rng, max_bits), rng.below(1_000_000_000).try_into().unwrap()),
        process: match rng.below(6) {
            0 => Actor::Other(NAMES[rng.index(NAMES.len())]),
            1 => Actor::Process(random_number(rng, max_bits)),
            process => Actor::Process(process),
        },
        node: NAMES.get(rng.index(20)).copied(),
        kind: KINDS[rng.index(7).saturating_sub(3)],
        f: NAMES[rng.index(NAMES.len())],
        key: &values[rng.index(values.len())],
        value: &values[rng.index(values.len())],
        error: NAMES.get(rng.index(20)).copied(),
    }
}

fn random_events<'v>(rng: &mut SplitMix, values: &'v [Value]) -> Vec<Event<'v>> {
    let max_bits = 1 + rng.below(64);
    (0..=rng.below(100)).map(|position| random_event(rng, position, max_bits, values)).collect()
}

fn assert_holds(history: &History, events: &[Event<'_>]) {
    assert_eq!(history.events().collect::<Vec<_>>(), events);
    assert!(history.events().rev().eq(events.iter().rev().copied()));

    let clients = || events.iter().copied().filter(Event::is_client);
    assert!(history.client_events().eq(clients()));
    assert!(history.other_events().eq(events.iter().copied().enumerate().filter(|(_, event)| !event.is_client())));

    let size = HistorySize {
        operations: clients().filter(|event| event.kind == Kind::Invoke).count() as u64,
        processes: clients().map(|event| event.process).collect::<BTreeSet<_>>().len(),
        keys: clients().map(|event| event.key).collect::<BTreeSet<_>>().len(),
    };
    assert_eq!(history.size(), size);

    let mut names: Vec<&str> = history.operation_names().collect();
    names.sort_unstable();
    assert_eq!(names, Vec::from_iter(clients().map(|event| event.f).collect::<BTreeSet<_>>()));
}

#[test]
fn random_events_round_trip() {
    let values = sample_values();
    for seed in 0..300 {
        let events = random_events(&mut SplitMix(seed), &values);
        assert_holds(&events.iter().copied().collect(), &events);
    }
}

#[test]
fn a_change_affects_only_its_field() {
    let values = sample_values();
    for seed in 0..100 {
        let mut rng = SplitMix(seed);
        let mut events = random_events(&mut rng, &values);
        let mut history: History = events.iter().copied().collect();

        for _ in 0..10 {
            let position = rng.index(events.len());
            let Event { node, kind, f, key, value, error, .. } = random_event(&mut rng, 0, 64, &values);
            events[position] = Event { node, kind, f, key, value, error, ..events[position] };
            history.set_node(position, node);
            history.set_kind(position, kind);
            history.set_f(position, f);
            history.set_key(position, key);
            history.set_value(position, value);
            history.set_error(position, error);
        }
        let new_name = NAMES[rng.index(NAMES.len())];
        history.rename("read", new_name);
        for event in events.iter_mut().filter(|event| event.is_client() && event.f == "read") {
            event.f = new_name;
        }

        let later_events = random_events(&mut rng, &values);
        history.extend(later_events.iter().copied());
        events.extend(later_events);
        assert_holds(&history, &events);

        let rebuilt: History = events.into_iter().collect();
        assert_eq!(history, rebuilt);
        assert_eq!(pairs(&history), pairs(&rebuilt));
        assert!(history.invoked_operations().map(positions).eq(rebuilt.invoked_operations().map(positions)));
    }
}

#[test]
fn integers_with_the_same_low_bits_stay_distinct() {
    let mut rng = SplitMix(1);
    let values: Vec<Value> = (0..50_000).map(|_| Value::Int((rng.below(64).cast_signed() - 32) << 12)).collect();
    let invocation = Event::new(Actor::Other("writer"), Kind::Invoke, "write");
    let history: History = values.iter().map(|value| Event { value, ..invocation }).collect();
    assert!(history.events().map(|event| event.value).eq(&values));
}

#[test]
fn a_completion_shares_the_value_of_its_invocation() {
    let history = parse_history("0 invoke write [1 2]\n0 ok write [1 2]");
    assert!(std::ptr::eq(history.event(0).value, history.event(1).value));
}

type Positions = (usize, Option<usize>);

fn positions(operation: Operation<'_>) -> Positions {
    (operation.invoked_at(), operation.completed_at())
}

fn pairs(history: &History) -> Result<Vec<Positions>, PairingError> {
    Ok(history.iter_operations()?.map(positions).collect())
}

/// Returns the history of process 0 with these types and times in milliseconds.
fn timed_history(events: &[(Kind, u64)]) -> History {
    let to_event = |(index, &(kind, millis))| Event {
        index,
        time: Duration::from_millis(millis),
        ..Event::new(Actor::Process(0), kind, "read")
    };
    (0..).zip(events).map(to_event).collect()
}

#[test]
fn an_invocation_may_precede_a_completion_only_at_the_same_time() {
    let with_completion_at =
        |time| pairs(&timed_history(&[(Kind::Invoke, 1), (Kind::Invoke, 5), (Kind::Ok, time), (Kind::Ok, 7)]));
    let two_at_once = Err(PairingError::TwoAtOnce { index: 1, process: 0, open: 0 });

    assert_eq!(with_completion_at(5), Ok(vec![(0, Some(2)), (1, Some(3))]));
    assert_eq!(with_completion_at(4), two_at_once);
    assert_eq!(with_completion_at(6), two_at_once);
    assert_eq!(pairs(&timed_history(&[(Kind::Invoke, 5), (Kind::Invoke, 5)])), two_at_once);
}

/// Pairs the nth invocation with the nth completion, and returns `None` if that breaks a rule.
fn pair_by_rank(events: &[(Kind, u64)]) -> Option<Vec<Positions>> {
    let (invocations, completions): (Vec<usize>, Vec<usize>) =
        (0..events.len()).partition(|&position| events[position].0 == Kind::Invoke);

    let is_invoked = |(rank, completion)| invocations.get(rank).is_some_and(|invocation| invocation < completion);
    let waits = |(rank, &next): (usize, &usize)| {
        completions.get(rank).is_some_and(|&previous| previous < next || events[previous].1 == events[next].1)
    };
    let is_valid = completions.iter().enumerate().all(is_invoked) && invocations.iter().skip(1).enumerate().all(waits);
    is_valid.then(|| (0..invocations.len()).map(|rank| (invocations[rank], completions.get(rank).copied())).collect())
}

#[test]
fn pairing_agrees_with_its_definition_on_every_short_history() {
    for length in 0..=7 {
        for bits in 0..1_u64 << (2 * length) {
            let to_event = |digit: u64| (if digit & 1 == 0 { Kind::Invoke } else { Kind::Ok }, digit >> 1 & 1);
            let events: Vec<_> = (0..length).map(|position| to_event(bits >> (2 * position))).collect();
            assert_eq!(pairs(&timed_history(&events)).ok(), pair_by_rank(&events), "{events:?}");
        }
    }
}

#[test]
fn the_error_names_the_first_event_that_cannot_be_paired() {
    let error = |lines| pairs(&parse_history(lines)).unwrap_err();
    assert_eq!(error("0 invoke a\n0 invoke a\n1 ok a"), PairingError::TwoAtOnce { index: 1, process: 0, open: 0 });
    assert_eq!(error("0 invoke a\n1 ok a\n0 invoke a"), PairingError::NotInvoked { index: 1, process: 1 });
}

#[test]
fn a_fragment_pairs_a_completion_with_the_latest_invocation() {
    let history = parse_history("0 ok a\n0 invoke a\n0 invoke a\n~ info crash\n0 ok a");
    let operations: Vec<_> = (0..5).map(|position| history.operation_at(position).map(positions)).collect();
    assert_eq!(operations, [None, Some((1, None)), Some((2, Some(4))), None, Some((2, Some(4)))]);
}
