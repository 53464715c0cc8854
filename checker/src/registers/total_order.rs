//! Finds a total order of all accesses that explains every read, for long histories with distinct written values.
//!
//! No other write to the same key can come between a read and the write that it observed. A write that precedes the
//! read must therefore precede the observed write, and a write that follows the observed write must follow the read
//! (Gibbons & Korach, SIAM J. Comput. 1997, section 4.1, for linearizability).
//!
//! Applying these rules to a fixed point either produces a cycle or leaves few choices. The checker then tries an order
//! close to real time, in which no value is overwritten before all of its reads.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use super::access::Access;
use super::happens_before::{CausalOrder, successors};
use crate::limits::Budget;
use crate::{Value, Verdict};

/// The memory used by one dependency while the graph is built, in bytes.
const EDGE_BYTES: usize = 48;

/// A pair of accesses in which the first precedes the second.
type Precedence = (usize, usize);

/// Infers the ordering constraints that reads impose in addition to process order. Fails if no order satisfies them or
/// if a limit is exceeded.
pub(super) fn infer_dependencies(order: &mut CausalOrder<'_, '_>, budget: &Budget) -> Result<Vec<Precedence>, Verdict> {
    order.check_causal_patterns(budget)?;
    let mut edges: Vec<Precedence> = Vec::new();
    loop {
        let mut new_edges = Vec::new();
        for read in (0..order.accesses.len()).filter(|position| order.accesses[*position].observed_value().is_some()) {
            budget.check_deadline()?;
            let source = order.source_writes[read];
            // A read of the initial value has no source. It precedes every write, which `first_writes_after` handles
            // below.
            if let Some(source) = source {
                let earlier_writes = order.latest_visible_writes(&order.clocks, read).filter(|write| *write != source);
                new_edges.extend(
                    earlier_writes
                        .map(|write| (write, source))
                        .filter(|(write, source)| !order.happens_before(*write, *source)),
                );
            }
            new_edges.extend(
                order
                    .first_writes_after(source, read)
                    .map(|write| (read, write))
                    .filter(|(a, b)| !order.happens_before(*a, *b)),
            );
        }
        if new_edges.is_empty() {
            return Ok(edges);
        }
        new_edges.sort_unstable();
        new_edges.dedup();
        edges.extend(new_edges);
        budget.check_deadline()?;
        budget.check_memory(edges.len() * EDGE_BYTES + order.memory_bytes(1))?;
        if !order.compute_clocks(&edges, budget)? {
            let cycle = order.find_cycle("not-sequential", &edges);
            return Err(cycle.expect("an operation that precedes itself is on a cycle"));
        }
    }
}

/// Returns whether a greedy order explains every read. The order respects the dependencies in `edges` and schedules
/// writes by their `time_of` times.
pub(super) fn greedy_order_is_valid(
    order: &CausalOrder<'_, '_>,
    initial: &Value,
    edges: &[Precedence],
    time_of: impl Fn(usize) -> u64,
) -> bool {
    let access_count = order.accesses.len();
    let mut key_ids = BTreeMap::new();
    let key_of_access: Vec<usize> = order
        .accesses
        .iter()
        .map(|access| {
            let new_key_id = key_ids.len();
            *key_ids.entry(access.key).or_insert(new_key_id)
        })
        .collect();
    // A version's ID is the position of its write. The initial versions are numbered after all accesses.
    let version_observed_by = |position: usize| {
        order.accesses[position]
            .observed_value()
            .map(|_| order.source_writes[position].unwrap_or(access_count + key_of_access[position]))
    };
    let mut remaining_readers = vec![0_usize; access_count + key_ids.len()];
    (0..access_count).filter_map(version_observed_by).for_each(|version| remaining_readers[version] += 1);
    let mut current_versions: Vec<usize> = (access_count..access_count + key_ids.len()).collect();
    let mut blocked_writes: Vec<Vec<usize>> = vec![Vec::new(); key_ids.len()];

    let graph = order.dependency_graph(edges).build();
    let mut in_degree = graph.in_degrees();
    // Schedule reads first. A read changes nothing, so delaying it never helps.
    let priority = |position: usize| {
        Reverse((if order.accesses[position].written_value().is_some() { 1 + time_of(position) } else { 0 }, position))
    };
    let mut ready: BinaryHeap<_> =
        (0..access_count).filter(|position| in_degree[*position] == 0).map(priority).collect();
    let mut scheduled_count = 0;
    while let Some(Reverse((_, position))) = ready.pop() {
        let (key, read_version) = (key_of_access[position], version_observed_by(position));
        // A pending compare-and-set reports no observed value, but it took effect, so it must be legal for the current
        // value.
        let current_value =
            order.accesses.get(current_versions[key]).and_then(Access::written_value).unwrap_or(initial);
        if read_version.is_some_and(|read_version| read_version != current_versions[key])
            || !order.accesses[position].is_legal_in(current_value)
        {
            return false;
        }
        let is_write = order.accesses[position].written_value().is_some();
        if is_write && remaining_readers[current_versions[key]] > usize::from(read_version.is_some()) {
            blocked_writes[key].push(position);
            continue;
        }
        if let Some(read_version) = read_version {
            remaining_readers[read_version] -= 1;
        }
        if is_write {
            current_versions[key] = position;
        }
        // The last remaining reader may be a blocked write that reads the version before replacing it.
        if remaining_readers[current_versions[key]] <= 1 {
            ready.extend(blocked_writes[key].drain(..).map(priority));
        }
        scheduled_count += 1;
        for successor in successors(&graph, position) {
            in_degree[successor] -= 1;
            if in_degree[successor] == 0 {
                ready.push(priority(successor));
            }
        }
    }
    scheduled_count == access_count
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::random::{self, SplitMix};
    use crate::limits::Limits;
    use crate::registers::happens_before::decode_with_sources;
    use crate::registers::sequential::Sequential;
    use crate::{Actor, Checker, Event, History, Kind};

    /// Returns whether the history is sequentially consistent, or `None` if this method cannot decide.
    fn is_sequentially_consistent(history: &History) -> Option<bool> {
        let budget = Budget::start(Limits::default());
        let (accesses, source_writes) = decode_with_sources(history, &Value::Nil, &budget).ok()?;
        let mut order = CausalOrder::new(&accesses, source_writes);
        match infer_dependencies(&mut order, &budget) {
            Ok(edges) => {
                greedy_order_is_valid(&order, &Value::Nil, &edges, |position| accesses[position].index).then_some(true)
            }
            Err(Verdict::Invalid(_)) => Some(false),
            Err(verdict) => panic!("{verdict:?}"),
        }
    }

    #[test]
    fn agrees_with_the_search_on_random_histories() {
        let (mut verdict_counts, mut undecided_count) = ([0_u64; 2], 0_u64);
        for seed in 0..random::history_count() {
            let history = random::register_history(seed);
            let Some(is_valid) = is_sequentially_consistent(&history) else {
                undecided_count += 1;
                continue;
            };
            let search_verdict = Sequential::default().check(&history);
            let describe_all = || {
                let (accesses, _) =
                    decode_with_sources(&history, &Value::Nil, &Budget::start(Limits::default())).unwrap();
                accesses.iter().map(Access::describe).collect::<Vec<_>>().join("\n")
            };
            assert_eq!(is_valid, !search_verdict.is_invalid(), "seed {seed}: {search_verdict:?}\n{}", describe_all());
            verdict_counts[usize::from(is_valid)] += 1;
        }
        println!("(violated, satisfied): {verdict_counts:?}, undecided: {undecided_count}");
        assert!(random::history_count() < 20_000 || verdict_counts.iter().all(|count| *count > 0));
    }

    fn push_operation(history: &mut History, client: usize, f: &str, key: &str, value: &Value) {
        for kind in [Kind::Invoke, Kind::Ok] {
            history.push(Event {
                index: history.len() as u64,
                key: &Value::text(key),
                value: if kind == Kind::Invoke && f == "read" { &Value::Nil } else { value },
                ..Event::new(Actor::Process(client as u64), kind, f)
            });
        }
    }

    /// Generates a history from a store with a total order of writes. A write waits until the client's replica has
    /// applied it, and a read is served from a replica that may lag.
    fn lagging_replica_history(seed: u64, client_count: usize, key_count: usize, operation_count: i64) -> History {
        let rng = &mut SplitMix(seed);
        let mut random_below = |n: usize| usize::try_from(rng.below(n as u64)).unwrap();
        let mut log: Vec<(usize, Value)> = Vec::new();
        let (mut applied_len, mut replica_states) =
            (vec![0; client_count], vec![vec![Value::Nil; key_count]; client_count]);
        let mut history = History::default();
        for op_number in 0..operation_count {
            let (client, key, is_write) = (random_below(client_count), random_below(key_count), random_below(2) == 0);
            if is_write {
                log.push((key, Value::Int(op_number)));
            }
            let lag = log.len() - applied_len[client];
            let target_len = if is_write { log.len() } else { applied_len[client] + random_below(lag + 1) };
            for (key, value) in &log[applied_len[client]..target_len] {
                replica_states[client][*key] = value.clone();
            }
            applied_len[client] = target_len;
            let f = if is_write { "write" } else { "read" };
            push_operation(&mut history, client, f, &format!("k{key}"), &replica_states[client][key]);
        }
        history
    }

    #[test]
    fn accepts_lagging_replicas_and_rejects_store_buffering() {
        for (seed, (clients, keys)) in (0..).zip([(3, 1), (5, 3), (10, 20), (20, 2)]) {
            let mut history = lagging_replica_history(seed, clients, keys, 2_000);
            let check = |history: &History| Sequential::default().check(history);
            assert_eq!(check(&history), Verdict::VALID, "{clients} clients, {keys} keys");
            for (client, [write_key, read_key]) in [["x", "y"], ["y", "x"]].into_iter().enumerate() {
                push_operation(&mut history, client, "write", write_key, &Value::Int(1));
                push_operation(&mut history, client, "read", read_key, &Value::Nil);
            }
            assert!(check(&history).is_invalid(), "{clients} clients, {keys} keys");
        }
    }
}
