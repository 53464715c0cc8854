//! The fast path for reading list-append transactions over integers directly into [`CompactAppendHistory`]. Only the
//! length of each read is stored.

use std::collections::BTreeSet;
use std::io::BufRead;

use super::scanner::{Field, Scanner, Step};
use super::{Fields, OrderTracker, PlainActor, open, scan_events};
use crate::formats::{DecompressionLimits, Format, Limits, read_with_limits};
use crate::txn::appends::CompactAppendHistory;
use crate::{History, Kind, Value};

/// The limit on process numbers, which are indices into a vector.
const MAX_PROCESSES: u32 = 1 << 20;

/// Reads list-append transactions with the fast reader. Returns `None` if the history is not plain, in which case the
/// caller must use [`record_read`](crate::formats::read).
pub fn read_plain_appends(
    bytes: impl BufRead,
    format_override: Option<Format>,
    limits: Limits,
    decompression_limits: DecompressionLimits,
) -> Option<CompactAppendHistory> {
    let (mut input, format) = open(bytes, format_override, limits, decompression_limits)?;
    if !matches!(format, Format::Jsonl | Format::Edn) {
        return None;
    }
    let mut reader = Reader::default();
    scan_events(&mut input, format, limits, |_, scanner| {
        reader.read_event(scanner, format == Format::Jsonl)?;
        (reader.appends.size_bytes() as u64 <= limits.memory_bytes).then_some(())
    })?;

    // An append that is still pending at the end may have taken effect, so it needs the general reader.
    let has_no_pending_appends = reader
        .pending_invocations
        .iter()
        .flatten()
        .all(|(_, invoked_steps)| invoked_steps.iter().all(|step| step.appended_element.is_none()));
    has_no_pending_appends.then_some(reader.appends)
}

/// Reads only the transaction steps that access the given lists. Each event keeps the index that it has in the full
/// file.
pub fn read_plain_appends_to(
    list_keys: &BTreeSet<i64>,
    bytes: impl BufRead,
    format_override: Option<Format>,
    limits: Limits,
    decompression_limits: DecompressionLimits,
) -> Option<History> {
    let (mut input, format) = open(bytes, format_override, limits, decompression_limits)?;
    let mut reader = Reader::default();
    let mut position = 0;
    let (mut selected_lines, mut selected_indices) = (Vec::new(), Vec::new());
    scan_events(&mut input, format, limits, |text, scanner| {
        let header = reader.parse_event(scanner)?;
        if reader.steps.iter().any(|step| list_keys.contains(&step.key)) {
            selected_lines.extend_from_slice(text.as_bytes());
            selected_lines.push(b'\n');
            selected_indices.push(header.index.unwrap_or(position));
        }
        position += 1;
        Some(())
    })?;

    let mut history = read_with_limits(&selected_lines[..], Some(format), limits).ok()?.history;
    let accesses_list = |step: &&Value| {
        let key = step.as_list().and_then(|step| step.get(1)?.as_int());
        key.is_some_and(|key| list_keys.contains(&key))
    };
    for (event, index) in history.events.iter_mut().zip(&selected_indices) {
        event.index = *index;
        event.value = Value::list(event.value.as_list()?.iter().filter(accesses_list).cloned());
    }
    (history.events.len() == selected_indices.len()).then_some(history)
}

#[derive(Default)]
struct Reader {
    appends: CompactAppendHistory,
    /// The position and steps of each process's pending invocation.
    pending_invocations: Vec<Option<(u32, Vec<Step>)>>,
    /// The steps of the event that was parsed last.
    steps: Vec<Step>,
    /// The elements that the reads in `steps` returned. Each read holds a range of this buffer.
    read_elements: Vec<i64>,
    next_position: u32,
    order_tracker: OrderTracker,
}

impl Reader {
    /// Parses an event, and leaves its steps in `self.steps`.
    fn parse_event<'t>(&mut self, scanner: &mut Scanner<'t, '_>) -> Option<Fields<'t>> {
        self.steps.clear();
        self.read_elements.clear();
        Fields::parse(scanner, |field, scanner| match field {
            Field::Key => scanner.parse_nil(),
            _ => scanner.parse_steps(&mut self.steps, &mut self.read_elements),
        })
    }

    fn read_event(&mut self, scanner: &mut Scanner<'_, '_>, is_native: bool) -> Option<()> {
        let header = self.parse_event(scanner)?;
        self.order_tracker.advance(header.index, header.time, is_native)?;
        let position = self.next_position;
        self.next_position = position.checked_add(1)?;
        let (Some("txn"), Some(PlainActor::Client(process @ ..MAX_PROCESSES))) = (header.f, header.actor) else {
            return None;
        };
        self.push(process as usize, header.kind?, position)
    }

    fn push(&mut self, process: usize, kind: Kind, position: u32) -> Option<()> {
        if process >= self.pending_invocations.len() {
            self.pending_invocations.resize(process + 1, None);
        }
        if kind == Kind::Invoke {
            let has_no_read_results = self.steps.iter().all(|step| step.read_range.is_empty());
            let previous_invocation = self.pending_invocations[process].replace((position, self.steps.clone()));
            return (has_no_read_results && previous_invocation.is_none()).then_some(());
        }
        let (invoked_at, invoked_steps) = self.pending_invocations[process].take()?;
        let steps_match = |(requested_step, completed_step): (&Step, &Step)| {
            (requested_step.key, requested_step.appended_element)
                == (completed_step.key, completed_step.appended_element)
        };
        if invoked_steps.len() != self.steps.len() || !invoked_steps.iter().zip(&self.steps).all(steps_match) {
            return None;
        }
        // Leave `info` and `fail` to the general reader. A process that continues after `info` needs a warning, and a
        // failed transaction may need one too.
        if kind != Kind::Ok {
            return None;
        }
        self.appends.begin_txn(u32::try_from(process).ok()?, invoked_at, position);
        for step in &self.steps {
            match step.appended_element {
                Some(element) => self.appends.record_append(step.key, element),
                None => self.appends.record_read(step.key, &self.read_elements[step.read_range.clone()])?,
            }
        }
        Some(())
    }
}
