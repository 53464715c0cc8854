//! Tests that events round-trip through the columnar representation.

use super::*;
use crate::Value;
use crate::history::random::SplitMix;

const EXTREME_INTS: [i64; 8] = [i64::MIN, i64::MIN + 1, -(1 << 60), -1, 0, 1 << 60, i64::MAX - 1, i64::MAX];

fn random_value(rng: &mut SplitMix, depth: u64) -> Value {
    let short_range = |rng: &mut SplitMix| 0..rng.below(5);
    match rng.below(if depth == 0 { 6 } else { 10 }) {
        0 => Value::Nil,
        1 => Value::Bool(rng.below(2) == 0),
        2 => Value::Int(EXTREME_INTS[usize::try_from(rng.below(8)).expect("small")]),
        3 => Value::Int(rng.below(300).cast_signed() - 100),
        4 => Value::text(["", "a", "b"][usize::try_from(rng.below(3)).expect("small")]),
        5 => Value::Number("1/2".into()),
        6 => Value::map(
            short_range(rng).map(|_| (random_value(rng, depth - 1), random_value(rng, depth - 1))).collect::<Vec<_>>(),
        ),
        // A run of ascending, descending or equal integers, followed by a jump.
        7 => {
            let (start, step) = (random_value(rng, 0).as_int().unwrap_or(0), rng.below(3).cast_signed() - 1);
            let run = (0..rng.below(9).cast_signed()).map(|n| Value::Int(start.wrapping_add(n * step)));
            Value::list(run.chain(short_range(rng).map(|n| Value::Int(n.cast_signed()))).collect::<Vec<_>>())
        }
        _ => Value::list(short_range(rng).map(|_| random_value(rng, depth - 1)).collect::<Vec<_>>()),
    }
}

fn random_event(rng: &mut SplitMix, position: u64) -> Event {
    let one_in_eight = |rng: &mut SplitMix| rng.below(8) == 0;
    Event {
        index: if one_in_eight(rng) { u64::MAX - rng.below(9) } else { position + rng.below(2) },
        time: if one_in_eight(rng) { Duration::MAX } else { Duration::from_nanos(rng.below(1000)) },
        process: match rng.below(9) {
            0 => Actor::Other("nemesis".into()),
            1 => Actor::Process(u64::from(u32::MAX) - 1 + rng.below(3)),
            n => Actor::Process(n),
        },
        node: one_in_eight(rng).then(|| "n1".into()),
        kind: KINDS[usize::try_from(rng.below(4)).expect("small")],
        f: ["read", "write"][usize::try_from(rng.below(2)).expect("small")].into(),
        key: if rng.below(2) == 0 { Value::Nil } else { random_value(rng, 1) },
        value: random_value(rng, 3),
        error: one_in_eight(rng).then(|| "timeout".into()),
    }
}

#[test]
fn events_round_trip() {
    for seed in 0..2000 {
        let mut rng = SplitMix(seed);
        let events: Vec<Event> = (0..rng.below(40)).map(|position| random_event(&mut rng, position)).collect();
        let compact: CompactHistory = events.iter().cloned().collect();
        assert_eq!(compact.to_history().events, events, "seed {seed}");
        // Reuse one scratch event, to check that no earlier content leaks through.
        let mut scratch = Event::placeholder();
        for (position, event) in events.iter().enumerate().rev() {
            assert_eq!(compact.event_at(position, &mut scratch), event, "seed {seed}");
            assert_eq!(Events::index(&compact, position), event.index, "seed {seed}");
            assert_eq!(
                compact.process_and_kind(position),
                event.client_process().map(|process| (process, event.kind)),
                "seed {seed}"
            );
        }
    }
}

#[test]
fn stores_repeated_set_reads_compactly() {
    let full_set = Value::list((0..10_000).map(Value::Int));
    let mut compact = CompactHistory::default();
    for _ in 0..1000 {
        compact.push(Event { value: full_set.clone(), f: "read".into(), ..Event::placeholder() });
    }
    assert!(compact.memory_bytes() < 100_000, "{} bytes", compact.memory_bytes());
}
