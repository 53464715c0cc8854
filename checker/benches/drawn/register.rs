//! Generates histories of an atomic register under load, for benchmarks and for tests of resource limits.

use netsplit_checker::{Actor, Event, History, Kind, Value};

/// The parameters for generating a history of an atomic register.
#[derive(Clone, Copy)]
pub(crate) struct HistoryConfig {
    pub(crate) operations: u64,
    pub(crate) clients: u64,
    pub(crate) keys: u64,
    /// The number of writes per thousand that never return.
    pub(crate) pending_permille: u64,
    /// If set, the first read to complete after this many invocations returns a stale value.
    pub(crate) stale_read_after: Option<u64>,
    /// Whether written values repeat, which rules out the zone-based checker.
    pub(crate) repeat_values: bool,
}

/// The `SplitMix64` random number generator (Steele, Lea & Flood 2014).
struct SplitMix(u64);

impl SplitMix {
    fn next_below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (z ^ (z >> 31)) % bound
    }
}

/// A client's in-flight operation.
#[derive(Clone)]
struct PendingOp {
    written_value: Option<i64>,
    /// The register's value just after the operation took effect, or `None` if it has not taken effect yet.
    observed_value: Option<i64>,
    key: usize,
}

impl HistoryConfig {
    /// Generates the history. The seed is fixed, so the result is deterministic.
    pub(crate) fn generate(self) -> History {
        let mut rng = SplitMix(7);
        let mut history = History::default();
        let keys: Vec<Value> = (0..self.keys)
            .map(|key| if self.keys == 1 { Value::Nil } else { Value::text(format!("k{key}")) })
            .collect();
        let mut registers = vec![0_i64; keys.len()];
        let mut pending_ops: Vec<Option<PendingOp>> = vec![None; usize::try_from(self.clients).expect("few")];
        let mut process_ids: Vec<u64> = (0..self.clients).collect();
        let (mut invoked_count, mut last_value, mut stale_read_after) = (0, 0, self.stale_read_after);
        while invoked_count < self.operations || pending_ops.iter().any(Option::is_some) {
            let client = usize::try_from(rng.next_below(self.clients)).expect("few");
            let mut record = |kind, op: &PendingOp, process: u64, value: &Value| {
                let f = if op.written_value.is_some() { "write" } else { "read" };
                let index = history.len() as u64;
                history.push(Event {
                    index,
                    key: &keys[op.key],
                    value,
                    ..Event::new(Actor::Process(process), kind, f)
                });
            };
            match &mut pending_ops[client] {
                None if invoked_count < self.operations => {
                    let key = usize::try_from(invoked_count % self.keys).expect("few");
                    let is_write = rng.next_below(2) == 0;
                    last_value += i64::from(is_write);
                    let value = if self.repeat_values { last_value % 50 } else { last_value };
                    let new_op = PendingOp { written_value: is_write.then_some(value), observed_value: None, key };
                    record(
                        Kind::Invoke,
                        &new_op,
                        process_ids[client],
                        &new_op.written_value.map_or(Value::Nil, Value::Int),
                    );
                    pending_ops[client] = Some(new_op);
                    invoked_count += 1;
                }
                None => {}
                Some(op) if op.observed_value.is_none() => {
                    if let Some(value) = op.written_value {
                        registers[op.key] = value;
                    }
                    op.observed_value = Some(registers[op.key]);
                }
                Some(op) => {
                    let mut value = op.observed_value.expect("the operation took effect");
                    let is_lost = op.written_value.is_some() && rng.next_below(1000) < self.pending_permille;
                    if op.written_value.is_none()
                        && stale_read_after.is_some_and(|threshold| invoked_count >= threshold)
                    {
                        stale_read_after = None;
                        value = if self.repeat_values { (value + 25) % 50 } else { value - 100 };
                    }
                    let kind = if is_lost { Kind::Info } else { Kind::Ok };
                    record(kind, op, process_ids[client], &Value::Int(value));
                    process_ids[client] += u64::from(is_lost) * self.clients;
                    pending_ops[client] = None;
                }
            }
        }
        history
    }
}
