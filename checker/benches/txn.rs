//! Benchmarks the search for all anomalies in list-append histories of several sizes. The time should grow linearly
//! with the number of transactions.

use std::time::Instant;

use netsplit_checker::{Actor, Event, History, Kind, Value, txn};

/// The number of keys in use at a time. A key is retired after [`APPENDS_PER_KEY`] appends, so that lists stay short.
const ACTIVE_KEYS: u64 = 10;
const APPENDS_PER_KEY: usize = 64;
const CLIENTS: u64 = 20;

/// Generates the history of a serial system with concurrent clients. If `inject_stale_reads` is set, the reads of every
/// thousandth transaction miss the last append to their key.
fn generate_history(txn_count: usize, inject_stale_reads: bool) -> History {
    let mut rng_state = 0x9e37_79b9_7f4a_7c15_u64;
    let mut random_below = |bound: u64| {
        rng_state ^= rng_state << 13;
        rng_state ^= rng_state >> 7;
        rng_state ^= rng_state << 17;
        rng_state % bound
    };
    let mut lists: Vec<(i64, Vec<Value>)> = (0..).take(10).map(|key| (key, Vec::new())).collect();
    let (mut next_key, mut pending_txns, mut history) = (10, Vec::new(), History::default());
    for txn_index in 0..txn_count {
        let client = txn_index as u64 % CLIENTS;
        if pending_txns.len() as u64 == CLIENTS {
            let (client, value) = pending_txns.remove(0);
            push_event(&mut history, client, Kind::Ok, &value);
        }
        let mut request_ops = Vec::new();
        let mut response_ops = Vec::new();
        for _ in 0..=random_below(3) {
            let key_index = usize::try_from(random_below(ACTIVE_KEYS)).expect("the number of keys is small");
            let (key, list) = &mut lists[key_index];
            let micro_op = |f: &str, value| Value::list([Value::text(f), Value::Int(*key), value]);
            if random_below(2) == 0 {
                let element = Value::Int(i64::try_from(list.len()).expect("the lists are short") + 1);
                request_ops.push(micro_op("append", element.clone()));
                response_ops.push(micro_op("append", element.clone()));
                list.push(element);
            } else {
                let visible_len = if inject_stale_reads && txn_index % 1000 == 999 {
                    list.len().saturating_sub(1)
                } else {
                    list.len()
                };
                request_ops.push(micro_op("r", Value::Nil));
                response_ops.push(micro_op("r", Value::list(list[..visible_len].to_vec())));
            }
            if list.len() >= APPENDS_PER_KEY {
                lists[key_index] = (next_key, Vec::new());
                next_key += 1;
            }
        }
        push_event(&mut history, client, Kind::Invoke, &Value::list(request_ops));
        pending_txns.push((client, Value::list(response_ops)));
    }
    for (client, value) in pending_txns {
        push_event(&mut history, client, Kind::Ok, &value);
    }
    history
}

fn push_event(history: &mut History, client: u64, kind: Kind, value: &Value) {
    history.push(Event { index: history.len() as u64, value, ..Event::new(Actor::Process(client), kind, "txn") });
}

#[expect(clippy::disallowed_methods, reason = "a benchmark measures real time")]
fn main() {
    for inject_stale_reads in [false, true] {
        let mut baseline: Option<(u32, f64)> = None;
        for txn_count in [100_000, 300_000, 1_000_000] {
            let history = generate_history(txn_count as usize, inject_stale_reads);
            let start = Instant::now();
            let analysis = txn::analyze_list_append(&history);
            let seconds = start.elapsed().as_secs_f64();
            let (base_size, base_seconds) = *baseline.get_or_insert((txn_count, seconds));
            let anomaly_names: Vec<String> = analysis.anomalies.keys().map(ToString::to_string).collect();
            println!(
                "list-append {txn_count} transactions, stale reads {inject_stale_reads}: {seconds:.2} s, {:.1} times the size in {:.1} times the time; {}",
                f64::from(txn_count) / f64::from(base_size),
                seconds / base_seconds,
                anomaly_names.join(" "),
            );
        }
    }
}
