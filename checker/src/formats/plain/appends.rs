//! The fast path for reading list-append transactions over integers directly into [`Appends`]. Only the length of each
//! read is stored.

use std::collections::BTreeSet;
use std::io::BufRead;

use super::scan::{Field, NameToken, NextItem, ScanCache, Scanner, Step};
use super::{OrderTracker, OuterBrackets, parse_kind};
use crate::formats::cursor::ReadContext;
use crate::formats::input::Input;
use crate::formats::{DecompressionLimits, Format, Limits, detect, read_with_limits};
use crate::txn::appends::Appends;
use crate::{History, Kind, Value};

/// Reads list-append transactions with the fast reader. Returns `None` if the history is not plain, in which case the
/// caller must use [`read`](crate::formats::read).
pub fn read_plain_appends(
    bytes: impl BufRead,
    format_override: Option<Format>,
    limits: Limits,
    unpacking: DecompressionLimits,
) -> Option<Appends> {
    let mut input = Input::new(bytes, limits.record_bytes, unpacking).ok()?;
    let format = format_override.or(detect(input.prefix().ok()?))?;
    if !matches!(format, Format::Jsonl | Format::Edn) {
        return None;
    }
    let (mut brackets, mut scan_cache, mut order) =
        (OuterBrackets::default(), ScanCache::default(), OrderTracker::default());
    let (mut shared, mut line_buf, mut reader) = (ReadContext::new(limits), Vec::new(), Reader::default());
    while let Some(line) = input.next_line_borrowed(&mut line_buf).ok()? {
        let text = std::str::from_utf8(line).ok()?.trim_ascii();
        let text = if format == Format::Edn { brackets.strip(text)? } else { text };
        if !text.is_empty() {
            reader.read_event(
                &mut Scanner::new(text, format, &mut shared, &mut scan_cache),
                &mut order,
                format == Format::Jsonl,
            )?;
        }
        if reader.appends.size_bytes() as u64 > limits.memory_bytes {
            return None;
        }
    }
    // An append that is still pending at the end may have taken effect, so it needs the general reader.
    let has_no_pending_appends =
        reader.open.iter().flatten().all(|(_, invoked_steps)| invoked_steps.iter().all(|step| step.appended.is_none()));
    (brackets.are_closed() && has_no_pending_appends).then_some(reader.appends)
}

/// Reads only the transaction steps that access the given lists. Each event keeps the index that it has in the full
/// file.
pub fn read_plain_appends_to(
    list_keys: &BTreeSet<i64>,
    bytes: impl BufRead,
    format_override: Option<Format>,
    limits: Limits,
    unpacking: DecompressionLimits,
) -> Option<History> {
    let mut input = Input::new(bytes, limits.record_bytes, unpacking).ok()?;
    let format = format_override.or(detect(input.prefix().ok()?))?;
    let (mut brackets, mut scan_cache, mut shared) =
        (OuterBrackets::default(), ScanCache::default(), ReadContext::new(limits));
    let (mut line_buf, mut reader, mut position) = (Vec::new(), Reader::default(), 0);
    let (mut lines, mut indices) = (Vec::new(), Vec::new());
    while let Some(line) = input.next_line_borrowed(&mut line_buf).ok()? {
        let text = std::str::from_utf8(line).ok()?.trim_ascii();
        let text = if format == Format::Edn { brackets.strip(text)? } else { text };
        if text.is_empty() {
            continue;
        }
        let header = reader.parse_event(&mut Scanner::new(text, format, &mut shared, &mut scan_cache))?;
        if reader.steps.iter().any(|step| list_keys.contains(&step.key)) {
            lines.extend_from_slice(text.as_bytes());
            lines.push(b'\n');
            indices.push(header.index.unwrap_or(position));
        }
        position += 1;
    }
    let mut history = read_with_limits(&lines[..], Some(format), limits).ok()?.history;
    let accesses_list = |step: &&Value| {
        let key = step.as_list().and_then(|step| step.get(1)?.as_int());
        key.is_some_and(|key| list_keys.contains(&key))
    };
    for (event, index) in history.events.iter_mut().zip(&indices) {
        event.index = *index;
        event.value = Value::list(event.value.as_list()?.iter().filter(accesses_list).cloned());
    }
    (history.events.len() == indices.len()).then_some(history)
}

/// The fields of an event other than its steps.
struct EventHeader {
    index: Option<u64>,
    time: u64,
    process: Option<usize>,
    kind: Option<Kind>,
    is_txn: bool,
}

#[derive(Default)]
struct Reader {
    appends: Appends,
    /// The position and steps of each process's pending invocation.
    open: Vec<Option<(u32, Vec<Step>)>>,
    steps: Vec<Step>,
    read_elements: Vec<i64>,
    position: u32,
}

impl Reader {
    /// Parses an event. Returns its header, and leaves its steps in `self.steps`.
    fn parse_event(&mut self, scan: &mut Scanner<'_, '_>) -> Option<EventHeader> {
        let mut header = EventHeader { index: None, time: 0, process: None, kind: None, is_txn: false };
        self.steps.clear();
        self.read_elements.clear();
        scan.begin_event()?;
        while let NextItem::Field(field) = scan.next_field()? {
            match field {
                Field::Index => header.index = Some(scan.parse_u64()?),
                Field::Time => header.time = scan.parse_u64()?,
                Field::Process => match scan.parse_name()? {
                    NameToken::Text(_) => return None,
                    NameToken::None => {
                        header.process =
                            Some(usize::try_from(scan.parse_u64()?).ok().filter(|process| *process < 1 << 20)?);
                    }
                },
                Field::Kind => header.kind = Some(parse_kind(scan.parse_name()?.text()?)?),
                Field::F => header.is_txn = scan.parse_name()?.text()? == "txn",
                Field::Value => scan.parse_steps(&mut self.steps, &mut self.read_elements)?,
                Field::Key => scan.parse_name_or_nil()?.text().is_none().then_some(())?,
                Field::Node | Field::Error => {
                    scan.parse_name_or_nil()?;
                }
            }
        }
        scan.expect_end()?;
        Some(header)
    }

    fn read_event(&mut self, scan: &mut Scanner<'_, '_>, order: &mut OrderTracker, is_native: bool) -> Option<()> {
        let header = self.parse_event(scan)?;
        order.advance(header.index, header.time, is_native)?;
        let position = self.position;
        self.position = position.checked_add(1)?;
        if !header.is_txn {
            return None;
        }
        self.push(header.process?, header.kind?, position)
    }

    fn push(&mut self, process: usize, kind: Kind, position: u32) -> Option<()> {
        if process >= self.open.len() {
            self.open.resize(process + 1, None);
        }
        if kind == Kind::Invoke {
            let has_no_read_results = self.steps.iter().all(|step| step.read_range.is_empty());
            let previous_invocation = self.open[process].replace((position, self.steps.clone()));
            return (has_no_read_results && previous_invocation.is_none()).then_some(());
        }
        let (invoked_at, invoked) = self.open[process].take()?;
        let steps_match = |(invoked, completed_step): (&Step, &Step)| {
            (invoked.key, invoked.appended) == (completed_step.key, completed_step.appended)
        };
        if invoked.len() != self.steps.len() || !invoked.iter().zip(&self.steps).all(steps_match) {
            return None;
        }
        // Leave `info` and `fail` to the general reader. A process that continues after `info` needs a warning, and a
        // failed transaction may need one too.
        if kind != Kind::Ok {
            return None;
        }
        self.appends.begin(u32::try_from(process).ok()?, invoked_at, position);
        for step in &self.steps {
            match step.appended {
                Some(element) => self.appends.append(step.key, element),
                None => self.appends.read(step.key, &self.read_elements[step.read_range.clone()])?,
            }
        }
        Some(())
    }
}
