//! The fates of elements against their definition, derived from a list of all reads that show an element, on random histories.

use std::fmt::Write;

use super::{Fate, SetFull, acknowledged, failed};
use crate::history::Operation;
use crate::history::drawing::draw;
use crate::history::random::{SplitMix, histories};
use crate::{History, Outcome, Value};

/// Adds of a few elements, some of them again and again, and reads that show any of them or a stranger.
fn sets(seed: u64) -> History {
    let mut random = SplitMix(seed);
    let mut lines = String::new();
    let mut open: [Option<(bool, u64)>; 3] = [None; 3];
    for _ in 0..random.below(26) {
        let process = usize::try_from(random.below(3)).expect("small");
        match open[process].take() {
            None => {
                let (adds, element) = (random.below(3) > 0, random.below(4));
                open[process] = Some((adds, element));
                let asked = if adds { format!("add {element}") } else { "read".to_owned() };
                writeln!(lines, "{process} invoke {asked}").unwrap();
            }
            Some((true, element)) => {
                let end = ["ok", "ok", "ok", "fail", "info"][usize::try_from(random.below(5)).expect("small")];
                writeln!(lines, "{process} {end} add {element}").unwrap();
            }
            Some((false, _)) => {
                // mostly what is there, in any order, sometimes twice
                let shown: Vec<String> = (0..5).filter(|_| random.below(3) > 0).map(|n| (n % 4).to_string()).collect();
                writeln!(lines, "{process} ok read [{}]", shown.join(" ")).unwrap();
            }
        }
    }
    draw(&lines)
}

/// What the module says of an element, read by read: its fate, the operation that made it known, the last read that misses
/// it, whether it was stale, and the read that shows it twice.
type Story = (Fate, Option<u64>, Option<u64>, bool, Option<u64>);

fn defined(checker: SetFull, operations: &[Operation<'_>], element: &Value) -> Story {
    let adds: Vec<_> = operations.iter().filter(|o| o.f() == "add" && o.invocation.value == *element).collect();
    let times = |read: &Operation<'_>| match read.outcome() {
        Outcome::Ok(Value::List(items)) => items.iter().filter(|item| *item == element).count(),
        _ => 0,
    };
    let reads: Vec<_> =
        operations.iter().filter(|o| o.f() == "read" && matches!(o.outcome(), Outcome::Ok(Value::List(_)))).collect();
    let shown: Vec<_> = reads.iter().filter(|read| times(read) > 0).collect();
    let twice = reads.iter().find(|read| times(read) > 1).map(|read| read.index());
    let tried = |read: &&&&Operation<'_>| !adds.iter().any(|add| Some(add.invoked_at) < read.completed_at);
    if let Some(early) = shown.iter().find(tried) {
        return (Fate::Phantom, Some(early.index()), None, false, twice);
    }
    if adds.iter().all(|add| failed(add)) {
        let fate = if shown.is_empty() { Fate::Failed } else { Fate::FailedButVisible };
        return (fate, None, None, false, twice);
    }
    let knowing = adds.iter().filter(|add| acknowledged(add)).chain(shown.iter().copied());
    let Some(known) = knowing.min_by_key(|by| by.completed_at) else {
        return (Fate::NeverRead, None, None, false, twice);
    };
    let missing: Vec<_> = reads.iter().filter(|read| times(read) == 0).collect();
    let later = |read: &&&&Operation<'_>| Some(read.invoked_at) > known.completed_at;
    let last_shown = shown.last().map(|read| read.invoked_at);
    let last_missing = missing.last().map(|read| read.invoked_at);
    let is_settled = |read: &&&Operation<'_>| checker.settled_from.is_some_and(|from| read.index() >= from);
    let is_stale = missing.iter().any(|read| later(&read));
    let fate = if missing.iter().any(|read| later(&read) && is_settled(read)) {
        Fate::Lost
    } else if last_shown > last_missing {
        Fate::Stable
    } else if is_stale {
        Fate::Lost
    } else {
        Fate::NeverRead
    };
    let stale = fate == Fate::Stable && is_stale;
    (fate, Some(known.index()), missing.last().map(|read| read.index()), stale, twice)
}

#[test]
fn a_few_facts_say_of_each_element_what_all_reads_say() {
    let mut fates = std::collections::BTreeMap::new();
    for seed in 0..histories() {
        let history = sets(seed);
        let settled_from = (seed % 3 == 0).then_some(seed % 20);
        let checker = SetFull { linearizable: false, settled_from };
        let operations = history.operations().expect("all are paired");
        for found in checker.report(&history).expect("all are paired").elements {
            let element = Value::Int(found.element.parse().expect("a number"));
            let story = (found.fate, found.known, found.last_absent, found.stale_for.is_some(), found.duplicated_in);
            assert_eq!(story, defined(checker, &operations, &element), "seed {seed}: {element}");
            *fates.entry(format!("{:?}", found.fate)).or_insert(0_u32) += 1;
        }
    }
    assert!(histories() < 20_000 || fates.len() == 6 && fates.values().all(|seen| *seen > 100), "{fates:?}");
}
