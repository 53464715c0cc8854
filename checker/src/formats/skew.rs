//! Detects clock skew in histories that are ordered by the timestamps of several machines.
//!
//! If a value is read before its write was invoked, the writer's clock must be ahead of the reader's clock.

use std::collections::BTreeMap;
use std::time::Duration;

use super::owned::Event;
use crate::excerpt::truncate_for_display;
use crate::{Kind, Value};

/// Returns a warning if the timestamps cannot all come from one clock. Values that are written more than once are
/// ignored.
pub(super) fn clock_skew_warning(events: &[Event]) -> Option<String> {
    let mut unique_writes: BTreeMap<(&Value, &Value), Option<&Event>> = BTreeMap::new();
    for event in events.iter().filter(|event| event.kind == Kind::Invoke && !event.value.is_nil()) {
        unique_writes.entry((&event.key, &event.value)).and_modify(|first| *first = None).or_insert(Some(event));
    }
    let find_skew = |read: &&Event| {
        let write = unique_writes.get(&(&read.key, &read.value)).copied().flatten()?;
        let skew = write.time.checked_sub(read.time).filter(|skew| !skew.is_zero())?;
        (write.process != read.process).then_some((skew, write))
    };
    let completions = events.iter().filter(|event| event.kind == Kind::Ok && event.is_client());
    let (skew, write, read) = completions
        .filter_map(|read| find_skew(&read).map(|(skew, write)| (skew, write, read)))
        .max_by_key(|candidate| candidate.0)?;
    let node_suffix =
        |event: &Event| event.node.as_ref().map_or_else(String::new, |node| format!(" on `{}`", node.escape_debug()));
    Some(format!(
        "{} was read {} before its write started. The reader's clock{} is at least that far behind the \
         writer's clock{}, so other operations may be in the wrong order too",
        truncate_for_display(&read.value),
        format_skew(skew),
        node_suffix(read),
        node_suffix(write),
    ))
}

fn format_skew(skew: Duration) -> String {
    if skew.as_millis() > 0 { format!("{} ms", skew.as_millis()) } else { format!("{} ns", skew.as_nanos()) }
}

#[cfg(test)]
mod tests {
    #[test]
    fn warns_of_clock_skew_when_a_read_precedes_its_write() {
        let warnings_for = |read_times: &str| {
            let csv_text = format!(
                "node,client,start,end,f,value\nn1,a,0.000,0.010,write,1\nn1,a,0.100,0.110,write,2\nn2,b,{read_times},read,2\n"
            );
            crate::formats::read(csv_text.as_bytes(), None).expect("a table").warnings.join("; ")
        };
        let warnings = warnings_for("0.065,0.070");
        assert!(
            warnings.contains("30 ms")
                && warnings.contains("clock on `n2` is at least that far behind the writer's clock on `n1`"),
            "{warnings}"
        );
        assert!(!warnings_for("0.105,0.107").contains("clock"));
    }
}
