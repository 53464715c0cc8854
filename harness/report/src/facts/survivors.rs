//! Decides whether a write that a read missed still exists somewhere, which distinguishes a late write from a lost one.

use std::time::Duration;

use netsplit_checker::{Evidence, Value};

use super::account::operations::text;
use super::context::{ReportContext, is_ok};
use super::replicas::{FOREVER, Replica, contains_word};

/// Returns whether a node still had the write that the anomalous read missed. The evidence is a state that a node
/// reported, or a final read at another node.
pub(crate) fn is_value_held_elsewhere(context: &ReportContext<'_>, evidence: &Evidence) -> bool {
    let Some(write) = context.missed_write(evidence) else { return false };
    let (key, value) = (&write.invocation.key, &write.invocation.value);
    let settle_time = Duration::from_millis(context.case.settled_ms());
    let final_reads = context
        .operations
        .iter()
        .filter(|read| read.invocation.time >= settle_time && read.invocation.key == *key && is_ok(read));
    let mut final_values = final_reads.filter_map(|read| Some(&read.completion?.value));
    final_values.any(|result| result == value || result.as_list().is_some_and(|elements| elements.contains(value)))
        || is_stored_at_end(context, &Value::Nil, value)
}

/// Returns whether a node had `value` under `key` when the run ended. A nil key matches every key.
pub(crate) fn is_stored_at_end(context: &ReportContext<'_>, key: &Value, value: &Value) -> bool {
    let key_text = text(key);
    let value_text = text(value);
    Replica::all(context, &|stored_key| key.is_nil() || contains_word(stored_key, &key_text)).iter().any(|replica| {
        // A node that the test stops permanently keeps its disk.
        let end = if context.case.dead.contains(&replica.name) { context.heal_time() } else { FOREVER };
        replica.copies.iter().any(|copy| copy.period.end == end && contains_word(copy.value.to_string(), &value_text))
    })
}
