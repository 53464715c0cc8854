//! The fast path for reading *plain* histories directly into a [`CompactHistory`].
//!
//! A history is plain if it has one event per line, uses only the standard fields, and pairs every completion with an
//! invocation. Most large histories are plain and contain mostly numbers, so a single pass over the bytes is enough.
//!
//! On anything else, such as an unknown field, a clock that goes backward or a syntax error, this reader gives up and
//! the caller falls back to [`read`](super::read). This reader therefore never reports an error, and never returns a
//! different history than the general reader would.

mod appends;
mod pairs;
mod scanner;
mod sessions;
mod table;

use std::io::BufRead;
use std::sync::Arc;
use std::time::Duration;

use super::cursor::ReadContext;
use super::input::Input;
use super::native::{FIELDS, parse_kind};
use super::never_returned::is_largest_integer;
use super::third_party::MAX_RUN_DURATION;
use super::times::UNIX_SECONDS;
use super::unpack::DecompressionLimits;
use super::{Format, Limits, detect};
use crate::history::OpenOperations;
use crate::history::compact::{CompactHistory, EncodedEvent, NIL};
use crate::{Actor, Event, Kind};
pub use appends::{read_plain_appends, read_plain_appends_to};
use scanner::{Field, NameToken, NextItem, ScanCache, Scanner};
pub use sessions::read_plain_sessions;

/// Reads a history with the fast reader. Returns `None` if the history is not plain, in which case the caller must use
/// [`read`](super::read).
pub fn read_plain(
    bytes: impl BufRead,
    format_override: Option<Format>,
    limits: Limits,
    decompression_limits: DecompressionLimits,
) -> Option<CompactHistory> {
    /// The number of events between checks of the memory limit.
    const MEMORY_CHECK_INTERVAL: usize = 64;
    /// A line of at least this many bytes triggers an immediate check of the memory limit.
    const LONG_LINE_BYTES: usize = 1 << 12;
    let (mut input, format) = open(bytes, format_override, limits, decompression_limits)?;
    if format == Format::Csv {
        return table::read(&mut input, limits.memory_bytes);
    }
    if !matches!(format, Format::Jsonl | Format::Ndjson | Format::Edn) {
        return None;
    }
    let mut reader = Reader::default();
    scan_events(&mut input, format, limits, |text, scanner| {
        reader.read_event(scanner, format)?;
        let is_check_due = text.len() >= LONG_LINE_BYTES || reader.history.len().is_multiple_of(MEMORY_CHECK_INTERVAL);
        (!is_check_due || reader.history.memory_bytes() as u64 <= limits.memory_bytes).then_some(())
    })?;
    (format != Format::Ndjson || reader.order_tracker.has_relative_nanos()).then_some(reader.history)
}

/// Returns the input and its format.
fn open<'r>(
    bytes: impl BufRead + 'r,
    format_override: Option<Format>,
    limits: Limits,
    decompression_limits: DecompressionLimits,
) -> Option<(Input<'r>, Format)> {
    let input = Input::new(bytes, limits.record_bytes, decompression_limits).ok()?;
    let format = format_override.or(detect(input.prefix()))?;
    Some((input, format))
}

/// Passes the text of each event, and a scanner for that text, to `read_event`. Gives up if `read_event` does.
fn scan_events(
    input: &mut Input<'_>,
    format: Format,
    limits: Limits,
    mut read_event: impl FnMut(&str, &mut Scanner<'_, '_>) -> Option<()>,
) -> Option<()> {
    let mut context = ReadContext::new(limits);
    let mut brackets = OuterBrackets::default();
    let mut scan_cache = ScanCache::default();
    let mut line_buf = Vec::new();
    while let Some(line) = input.next_line_borrowed(&mut line_buf).ok()? {
        let text = std::str::from_utf8(line).ok()?.trim_ascii();
        let text = if format == Format::Edn { brackets.strip(text)? } else { text };
        if !text.is_empty() {
            read_event(text, &mut Scanner::new(text, format, &mut context, &mut scan_cache))?;
        }
    }
    (brackets.closing_bracket.is_none() || brackets.has_ended).then_some(())
}

/// Tracks the optional brackets around all of the maps in an EDN history.
#[derive(Default)]
struct OuterBrackets {
    has_started: bool,
    closing_bracket: Option<char>,
    has_ended: bool,
}

impl OuterBrackets {
    /// Returns the line without the outer brackets, or `None` if there is text after the closing bracket.
    fn strip<'t>(&mut self, mut text: &'t str) -> Option<&'t str> {
        if !self.has_started && !text.is_empty() {
            self.has_started = true;
            self.closing_bracket = if text.starts_with('[') { Some(']') } else { text.starts_with('(').then_some(')') };
            text = if self.closing_bracket.is_some() { text[1..].trim_ascii_start() } else { text };
        }
        if self.has_ended {
            return text.is_empty().then_some(text);
        }
        if let Some(rest) = self.closing_bracket.and_then(|closer| text.strip_suffix(closer)) {
            self.has_ended = true;
            text = rest.trim_ascii_end();
        }
        Some(text)
    }
}

/// The process of an event in a plain history.
#[derive(Clone, Copy)]
enum PlainActor {
    Client(u32),
    Nemesis,
}

/// The fields of an event other than its key and value.
#[derive(Default)]
struct Fields<'t> {
    index: Option<u64>,
    time: u64,
    actor: Option<PlainActor>,
    kind: Option<Kind>,
    /// The name of the operation, such as `read` or `write`.
    f: Option<&'t str>,
    node: Option<&'t str>,
    error: Option<&'t str>,
}

impl<'t> Fields<'t> {
    /// Parses an event. `parse_data` must consume the key or the value.
    fn parse(
        scanner: &mut Scanner<'t, '_>,
        mut parse_data: impl FnMut(Field, &mut Scanner<'t, '_>) -> Option<()>,
    ) -> Option<Fields<'t>> {
        let mut fields = Fields::default();
        let mut is_seen = [false; FIELDS.len()];
        scanner.begin_event()?;
        while let NextItem::Field(field) = scanner.next_field()? {
            if std::mem::replace(&mut is_seen[field as usize], true) {
                return None;
            }
            match field {
                Field::Index => fields.index = Some(scanner.parse_u64()?),
                Field::Time => fields.time = scanner.parse_u64()?,
                Field::Process => {
                    fields.actor = Some(match scanner.parse_name()? {
                        NameToken::Text("nemesis") => PlainActor::Nemesis,
                        NameToken::Text(_) => return None,
                        NameToken::None => PlainActor::Client(
                            u32::try_from(scanner.parse_u64()?).ok().filter(|process| *process < u32::MAX)?,
                        ),
                    });
                }
                Field::Kind => fields.kind = Some(parse_kind(scanner.parse_name()?.text()?)?),
                Field::F => fields.f = Some(scanner.parse_name()?.text()?),
                Field::Node => fields.node = scanner.parse_name_or_nil()?.text(),
                Field::Error => fields.error = scanner.parse_name_or_nil()?.text(),
                Field::Key | Field::Value => parse_data(field, scanner)?,
            }
        }
        Some(fields)
    }
}

/// Checks that the indices and timestamps of successive events are in order.
#[derive(Default)]
struct OrderTracker {
    has_started: bool,
    last_index: Option<u64>,
    last_time: u64,
    first_time: u64,
}

impl OrderTracker {
    /// Records the next event. Returns `None` if its index does not increase, or if its timestamp goes backward or is
    /// the end of time. Timestamps may go backward in the native format.
    fn advance(&mut self, index: Option<u64>, time: u64, is_native: bool) -> Option<()> {
        let is_index_in_order = match (self.last_index, index) {
            (None, _) => !self.has_started || index.is_none(),
            (Some(last), index) => index.is_some_and(|index| last < index),
        };
        if !is_index_in_order || (!is_native && time < self.last_time) || is_largest_integer(time.into()) {
            return None;
        }
        self.first_time = if self.first_time == 0 { time } else { self.first_time };
        (self.has_started, self.last_index, self.last_time) = (true, index, time);
        Some(())
    }

    /// Returns whether the unitless timestamps are relative nanoseconds rather than Unix times in any unit.
    fn has_relative_nanos(&self) -> bool {
        let is_unix_time = |time: u64, unit| UNIX_SECONDS.contains(&u128::from(time / unit));
        let are_unix_times = |unit: &u64| is_unix_time(self.first_time, *unit) && is_unix_time(self.last_time, *unit);
        Duration::from_nanos(self.first_time) < MAX_RUN_DURATION && ![1, 1_000, 1_000_000].iter().any(are_unix_times)
    }
}

#[derive(Default)]
struct Reader {
    history: CompactHistory,
    open_operations: OpenOperations,
    /// The cached interned IDs of `read`, `write`, `cas` and `add`, in that order.
    common_name_ids: [Option<u32>; 4],
    order_tracker: OrderTracker,
}

impl Reader {
    /// Returns the interned ID of an operation name. The most common names are cached to avoid a table lookup.
    fn intern_name(&mut self, op_name: &str) -> u32 {
        let cached_id = match op_name {
            "read" => &mut self.common_name_ids[0],
            "write" => &mut self.common_name_ids[1],
            "cas" => &mut self.common_name_ids[2],
            "add" => &mut self.common_name_ids[3],
            _ => return self.history.cells.intern_text(op_name),
        };
        *cached_id.get_or_insert_with(|| self.history.cells.intern_text(op_name))
    }

    fn read_event(&mut self, scanner: &mut Scanner<'_, '_>, format: Format) -> Option<()> {
        let (mut key, mut value) = (NIL, NIL);
        let fields = Fields::parse(scanner, |field, scanner| {
            match field {
                Field::Key => key = scanner.parse_key(&mut self.history.cells)?,
                _ => value = scanner.parse_value(&mut self.history.cells)?,
            }
            Some(())
        })?;

        let position = self.history.len() as u64;
        let index = if format == Format::Jsonl { Some(fields.index?) } else { fields.index };
        self.order_tracker.advance(index, fields.time, format == Format::Jsonl)?;
        let index = index.unwrap_or(position);
        let (kind, f) = (fields.kind?, fields.f?);
        let PlainActor::Client(process) = fields.actor? else {
            self.history.push(Event {
                index,
                time: Duration::from_nanos(fields.time),
                process: Actor::Other(Arc::from("nemesis")),
                node: fields.node.map(Arc::from),
                kind,
                f: Arc::from(f),
                key: self.history.cells.decode(key),
                value: self.history.cells.decode(value),
                error: fields.error.map(Arc::from),
            });
            return Some(());
        };

        if format == Format::Ndjson && f.bytes().any(|byte| byte.is_ascii_uppercase()) {
            return None;
        }
        let op_name_id = self.intern_name(f);
        let cells = &mut self.history.cells;
        let [node_id, error_id] = [fields.node, fields.error].map(|text| text.map(|text| cells.intern_text(text)));
        let mut event =
            EncodedEvent { index, time_ns: fields.time, process, node_id, kind, op_name_id, key, value, error_id };
        pairs::record_event(&mut self.open_operations, &mut event, &mut self.history)?;
        self.history.push_encoded(event);
        Some(())
    }
}
