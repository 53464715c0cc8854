//! One order of all accesses that explains every read, for long histories whose written values are distinct.
//!
//! No other write of its key comes between a read and the write that it saw. So what is known to precede one of the two precedes
//! both, and what is known to follow one follows both (Gibbons & Korach, SIAM J. Comput. 1997, section 4.1, for linearizability). What
//! follows from that until nothing more does either makes a cycle, or leaves few choices: then an order close to real time is tried,
//! in which no value is overwritten that somebody has yet to read.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use super::access::Access;
use super::past::{Order, Stop};
use crate::Value;
use crate::limits::Budget;

/// What a dependency takes while the graph is built.
const EDGE_BYTES: usize = 48;

/// Two accesses of which the first comes earlier.
type Before = (usize, usize);

/// What reads show of the order of accesses, besides that of processes; an `Err` if no order keeps it.
pub(super) fn dependencies(order: &mut Order<'_, '_>, budget: &Budget) -> Result<Vec<Before>, Stop> {
    order.causal(budget)?;
    let mut all: Vec<Before> = Vec::new();
    loop {
        let mut more = Vec::new();
        for read in (0..order.all.len()).filter(|at| order.all[*at].observed().is_some()) {
            budget.in_time()?;
            let source = order.source[read];
            // a read of the initial value comes before every write, which `later` says
            if let Some(source) = source {
                let earlier = order.latest(&order.clocks, read).filter(|write| *write != source);
                more.extend(
                    earlier.map(|write| (write, source)).filter(|(write, source)| !order.holds(*write, *source)),
                );
            }
            more.extend(order.later(source, read).map(|write| (read, write)).filter(|(a, b)| !order.holds(*a, *b)));
        }
        if more.is_empty() {
            return Ok(all);
        }
        more.sort_unstable();
        more.dedup();
        all.extend(more);
        let cause = budget.out_of_time().or_else(|| budget.out_of_memory(all.len() * EDGE_BYTES + order.bytes(1)));
        if let Some(cause) = cause {
            return Err(Stop::Unknown(cause));
        }
        if !order.happen(&all, budget)? {
            let cycle = order.cycle("not-sequential", &all);
            return Err(Stop::Bad(cycle.expect("an operation that precedes itself is on a cycle")));
        }
    }
}

/// Whether an order that keeps these dependencies and is close to that of `when` explains every read.
pub(super) fn is_explained(
    order: &Order<'_, '_>,
    initial: &Value,
    known: &[Before],
    when: impl Fn(usize) -> u64,
) -> bool {
    let count = order.all.len();
    let mut numbers = BTreeMap::new();
    let keys: Vec<usize> = order
        .all
        .iter()
        .map(|access| {
            let next = numbers.len();
            *numbers.entry(access.key).or_insert(next)
        })
        .collect();
    // a version has the number of its write; the initial ones come after all
    let version = |at: usize| order.all[at].observed().map(|_| order.source[at].unwrap_or(count + keys[at]));
    let mut readers = vec![0_usize; count + numbers.len()];
    (0..count).filter_map(version).for_each(|version| readers[version] += 1);
    let mut current: Vec<usize> = (count..count + numbers.len()).collect();
    let mut blocked: Vec<Vec<usize>> = vec![Vec::new(); numbers.len()];

    let graph = order.graph(known).build();
    let out = |at: usize| {
        let at = u32::try_from(at).expect("accesses are counted in 32 bits");
        graph.out(at).iter().map(|(next, _)| *next as usize)
    };
    let mut waits = vec![0_u32; count];
    (0..count).flat_map(out).for_each(|next| waits[next] += 1);
    // a read changes nothing, so that later is never better
    let turn = |at: usize| Reverse((if order.all[at].wrote().is_some() { 1 + when(at) } else { 0 }, at));
    let mut ready: BinaryHeap<_> = (0..count).filter(|at| waits[*at] == 0).map(turn).collect();
    let mut done = 0;
    while let Some(Reverse((_, at))) = ready.pop() {
        let (key, seen) = (keys[at], version(at));
        // an unanswered compare-and-set tells not what it saw, but took effect
        let held = order.all.get(current[key]).and_then(Access::wrote).unwrap_or(initial);
        if seen.is_some_and(|seen| seen != current[key]) || !order.all[at].fits(held) {
            return false;
        }
        let is_write = order.all[at].wrote().is_some();
        if is_write && readers[current[key]] > usize::from(seen.is_some()) {
            blocked[key].push(at);
            continue;
        }
        if let Some(seen) = seen {
            readers[seen] -= 1;
        }
        if is_write {
            current[key] = at;
        }
        // of those that wait one may read the version itself before it writes
        if readers[current[key]] <= 1 {
            ready.extend(blocked[key].drain(..).map(turn));
        }
        done += 1;
        for next in out(at) {
            waits[next] -= 1;
            if waits[next] == 0 {
                ready.push(turn(next));
            }
        }
    }
    done == count
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::random::{self, SplitMix};
    use crate::limits::Limits;
    use crate::registers::past::traced;
    use crate::registers::sequential::Sequential;
    use crate::{Actor, Checker, Event, History, Kind, Verdict};

    /// What is decided; `None` where it stays open.
    fn decide(history: &History) -> Option<bool> {
        let budget = Budget::start(Limits::default());
        let (all, source) = traced(history, &Value::Nil, &budget).ok()?;
        let mut order = Order::new(&all, source);
        match dependencies(&mut order, &budget) {
            Ok(known) => is_explained(&order, &Value::Nil, &known, |at| all[at].index).then_some(true),
            Err(Stop::Bad(_)) => Some(false),
            Err(Stop::Unknown(cause)) => panic!("{cause}"),
        }
    }

    #[test]
    fn agrees_with_the_search_on_random_histories() {
        let (mut counts, mut open) = ([0_u64; 2], 0_u64);
        for seed in 0..random::histories() {
            let history = random::registers(seed);
            let Some(found) = decide(&history) else {
                open += 1;
                continue;
            };
            let searched = Sequential::default().check(&history);
            let described = || {
                let (all, _) = traced(&history, &Value::Nil, &Budget::start(Limits::default())).unwrap();
                all.iter().map(Access::describe).collect::<Vec<_>>().join("\n")
            };
            assert_eq!(found, !searched.is_invalid(), "seed {seed}: {searched:?}\n{}", described());
            counts[usize::from(found)] += 1;
        }
        println!("(violated, satisfied): {counts:?}, undecided: {open}");
        assert!(random::histories() < 20_000 || counts.iter().all(|count| *count > 0));
    }

    fn push(history: &mut History, client: usize, f: &str, key: &str, value: &Value) {
        for kind in [Kind::Invoke, Kind::Ok] {
            history.events.push(Event {
                index: history.events.len() as u64,
                time: std::time::Duration::ZERO,
                process: Actor::Process(client as u64),
                node: None,
                kind,
                f: f.into(),
                key: Value::text(key),
                value: if kind == Kind::Invoke && f == "read" { Value::Nil } else { value.clone() },
                error: None,
            });
        }
    }

    /// A store that orders all writes, each of which waits until its replica has it, and answers reads from replicas that lag.
    fn replicas(seed: u64, clients: usize, keys: usize, operations: i64) -> History {
        let random = &mut SplitMix(seed);
        let mut below = |n: usize| usize::try_from(random.below(n as u64)).unwrap();
        let mut log: Vec<(usize, Value)> = Vec::new();
        let (mut applied, mut states) = (vec![0; clients], vec![vec![Value::Nil; keys]; clients]);
        let mut history = History::default();
        for at in 0..operations {
            let (client, key, is_write) = (below(clients), below(keys), below(2) == 0);
            if is_write {
                log.push((key, Value::Int(at)));
            }
            let behind = log.len() - applied[client];
            let target = if is_write { log.len() } else { applied[client] + below(behind + 1) };
            for (key, value) in &log[applied[client]..target] {
                states[client][*key] = value.clone();
            }
            applied[client] = target;
            let f = if is_write { "write" } else { "read" };
            push(&mut history, client, f, &format!("k{key}"), &states[client][key]);
        }
        history
    }

    #[test]
    fn replicas_that_lag_are_sequential_and_buffers_of_writes_are_not() {
        for (seed, (clients, keys)) in (0..).zip([(3, 1), (5, 3), (10, 20), (20, 2)]) {
            let mut history = replicas(seed, clients, keys, 2_000);
            let check = |history: &History| Sequential::default().check(history);
            assert_eq!(check(&history), Verdict::VALID, "{clients} clients, {keys} keys");
            for (client, [own, other]) in [["x", "y"], ["y", "x"]].into_iter().enumerate() {
                push(&mut history, client, "write", own, &Value::Int(1));
                push(&mut history, client, "read", other, &Value::Nil);
            }
            assert!(check(&history).is_invalid(), "{clients} clients, {keys} keys");
        }
    }
}
