//! Parses a schedule file. Each error includes a line number and a suggested fix.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use netsplit_nemesis::target::{LEADER, NEXT_LEADER, RECEIVER, SENDER};
use netsplit_nemesis::{Cluster, CutKind, Fault, Step};
use serde_json::{Map, Value, json};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::kinds::{fault_kinds, fields_of_kind, is_field, main_field, resolve_key, resolve_kind, values_of_field};
use super::{DISKS_TABLE, HOST_FIELDS, MS_SUFFIX, ScheduleFile};
use crate::plan::faults::number_steps;
use crate::plan::to_millis;
use crate::suggestions::{
    NameError, did_you_mean, explain_toml_error, explain_toml_syntax_error, format_names, unknown_name_message,
};
use crate::untrusted;

/// An error in a schedule file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {reason}")]
pub struct ScheduleError {
    /// The line number, starting at 1.
    pub line: usize,
    /// A description of the problem and how to fix it.
    pub reason: String,
}

/// Parses the schedule file `text` for the hosts of `cluster` and a main phase of the given `main_phase_length`. The
/// steps are numbered in order of their start times.
pub fn read(text: &str, cluster: &Cluster, main_phase_length: Duration) -> Result<ScheduleFile, ScheduleError> {
    Parser { text, cluster, main_phase_length }.parse_file()
}

/// The key that delays a fault until a sync is in progress.
const MID_SYNC_KEY: &str = "mid_sync";

/// The key that specifies how a partition treats messages. By default, messages stall until the partition heals, as
/// they do with TCP.
const PARTITION_KIND_KEY: &str = "kind";

/// The keys that are valid for every kind of fault.
const COMMON_KEYS: [&str; 3] = ["at", "for", MID_SYNC_KEY];

struct Parser<'t> {
    text: &'t str,
    cluster: &'t Cluster,
    main_phase_length: Duration,
}

type TableEntry<'t> = (&'t str, &'t Spanned<DeValue<'t>>);

impl Parser<'_> {
    fn parse_file(&self) -> Result<ScheduleFile, ScheduleError> {
        let document = DeTable::parse(self.text).map_err(|error| {
            let reason = explain_toml_syntax_error(self.text, &error).unwrap_or_else(|| error.message().to_owned());
            self.error_at(&error.span().unwrap_or_default(), reason)
        })?;
        let mut schedule_file = ScheduleFile::default();
        for (name, value) in document.get_ref() {
            match (name.get_ref().as_ref(), value.get_ref()) {
                ("fault", DeValue::Array(faults)) => {
                    for fault in faults {
                        let DeValue::Table(table) = fault.get_ref() else {
                            return Err(self.error_at(
                                &fault.span(),
                                "expected a table; begin each fault with `[[fault]]`".into(),
                            ));
                        };
                        schedule_file.schedule.push(self.parse_step(&fault.span(), table)?);
                    }
                }
                (DISKS_TABLE, DeValue::Table(disks)) => schedule_file.syncs_ms = self.parse_disks(disks)?,
                (unexpected_key, _) => {
                    let suggestion = did_you_mean(
                        unexpected_key,
                        ["fault", DISKS_TABLE].into_iter().filter(|key| *key != unexpected_key),
                    );
                    let reason = format!(
                        "unexpected key `{}`{suggestion}; a schedule consists of `[[fault]]` tables and an optional `[disks]` table",
                        sanitize_name(unexpected_key)
                    );
                    return Err(self.error_at(&name.span(), reason));
                }
            }
        }
        schedule_file.schedule = number_steps(schedule_file.schedule);
        Ok(schedule_file)
    }

    fn parse_disks(&self, disks: &DeTable<'_>) -> Result<BTreeMap<String, u64>, ScheduleError> {
        let mut syncs_ms = BTreeMap::new();
        for (name, value) in disks {
            let node = self.parse_host(name.get_ref(), &name.span(), &self.cluster.hosts())?;
            syncs_ms.insert(node, to_millis(self.parse_duration(name.get_ref(), value)?));
        }
        Ok(syncs_ms)
    }

    fn parse_host(&self, name: &str, span: &Range<usize>, hosts: &[String]) -> Result<String, ScheduleError> {
        hosts.iter().find(|host| *host == name).cloned().ok_or_else(|| {
            // A suggestion would be arbitrary, because all node names are similar.
            self.error_at(span, format!("unknown host `{}`; valid hosts: {}", sanitize_name(name), hosts.join(", ")))
        })
    }

    fn parse_step(&self, table_span: &Range<usize>, table: &DeTable<'_>) -> Result<Step, ScheduleError> {
        let entries: Vec<TableEntry<'_>> =
            table.iter().map(|(name, value)| (resolve_key(name.get_ref()), value)).collect();
        self.check_keys(&entries)?;
        let start = self.required_duration(table_span, &entries, "at", "the start time")?;
        let duration = self.required_duration(table_span, &entries, "for", "the duration")?;
        if start >= self.main_phase_length {
            let reason = format!(
                "the fault starts at {}, but the main phase ends at {}; start the fault earlier, or increase --duration",
                humantime::format_duration(start),
                humantime::format_duration(self.main_phase_length)
            );
            return Err(self
                .error_at(&find_entry(&entries, "at").map_or(table_span.clone(), |(_, start)| start.span()), reason));
        }
        let mid_sync = self.parse_mid_sync(&entries)?;
        let fault = self.parse_fault(table_span, &entries)?;
        if let Some(error) = fault.validation_error(self.cluster) {
            return Err(self.error_at(table_span, format!("the fault {error}")));
        }
        Ok(Step { id: 0, at_ms: to_millis(start), lasts_ms: to_millis(duration), mid_sync, fault })
    }

    /// Rejects a fault that is named twice, and a misspelled `at` or `for`, which would otherwise be reported as
    /// missing.
    fn check_keys(&self, entries: &[TableEntry<'_>]) -> Result<(), ScheduleError> {
        let missing_keys: Vec<&str> =
            ["at", "for"].into_iter().filter(|key| find_entry(entries, key).is_none()).collect();
        for (index, (name, value)) in entries.iter().enumerate() {
            if find_entry(&entries[..index], name).is_some() {
                let reason = format!("two keys of this table name the fault `{name}`; remove one of them");
                return Err(self.error_at(&value.span(), reason));
            }
            let is_known =
                *name == "fault" || COMMON_KEYS.contains(name) || fault_kinds().contains(name) || is_field(name);
            let suggestion = did_you_mean(name, missing_keys.iter().copied());
            if !is_known && !suggestion.is_empty() {
                return Err(self.error_at(&value.span(), format!("unknown key `{}`{suggestion}", sanitize_name(name))));
            }
        }
        Ok(())
    }

    fn required_duration(
        &self,
        table_span: &Range<usize>,
        entries: &[TableEntry<'_>],
        name: &str,
        description: &str,
    ) -> Result<Duration, ScheduleError> {
        let Some((_, value)) = find_entry(entries, name) else {
            return Err(self.error_at(
                table_span,
                format!("the required key `{name}` ({description}) is missing; add it, such as `{name} = \"2s\"`"),
            ));
        };
        self.parse_duration(name, value)
    }

    fn parse_mid_sync(&self, entries: &[TableEntry<'_>]) -> Result<bool, ScheduleError> {
        let Some((_, value)) = find_entry(entries, MID_SYNC_KEY) else { return Ok(false) };
        value
            .get_ref()
            .as_bool()
            .ok_or_else(|| self.error_at(&value.span(), format!("`{MID_SYNC_KEY}` must be true or false")))
    }

    fn parse_duration(&self, name: &str, value: &Spanned<DeValue<'_>>) -> Result<Duration, ScheduleError> {
        let parsed_duration = value.get_ref().as_str().and_then(|text| humantime::parse_duration(text).ok());
        if parsed_duration.is_some_and(|time| time.as_millis() > u128::from(u32::MAX)) {
            return Err(self.error_at(&value.span(), format!("`{name}` is too long; the limit is 49 days")));
        }

        let valid_duration = parsed_duration.filter(|time| time.subsec_nanos() % 1_000_000 == 0);
        valid_duration.ok_or_else(|| {
            let reason = format!("`{name}` must be a duration in whole milliseconds, such as \"2s\" or \"1s 500ms\"");
            self.error_at(&value.span(), reason)
        })
    }

    /// Converts the entries, except for the common keys, to serde's representation of a fault and deserializes it.
    fn parse_fault(&self, table_span: &Range<usize>, entries: &[TableEntry<'_>]) -> Result<Fault, ScheduleError> {
        let kind = self.parse_kind(table_span, entries)?;
        let mut fault_json = Map::from_iter([("fault".to_owned(), json!(kind))]);
        for (name, value) in entries {
            if COMMON_KEYS.contains(name) || *name == "fault" {
                continue;
            }
            let field = if *name == kind { main_field(kind).unwrap_or(name) } else { name };
            let ms_field = format!("{field}{MS_SUFFIX}");
            if fields_of_kind(kind).contains(&ms_field.as_str()) {
                fault_json.insert(ms_field, json!(to_millis(self.parse_duration(name, value)?)));
            } else if fields_of_kind(kind).contains(&field) {
                let value = self.to_json(value, HOST_FIELDS.contains(&field))?;
                // A single host does not need to be wrapped in a list.
                let value = if HOST_FIELDS.contains(&field) && value.is_string() { json!([value]) } else { value };
                fault_json.insert(field.to_owned(), value);
            } else if fault_kinds().contains(name) {
                let reason =
                    format!("`{kind}` and `{name}` are two faults; move `{name}` to its own `[[fault]]` table");
                return Err(self.error_at(&value.span(), reason));
            } else {
                let valid_keys =
                    fields_of_kind(kind).iter().map(|field| field.strip_suffix(MS_SUFFIX).unwrap_or(field));
                let valid_keys: Vec<&str> = valid_keys.chain(COMMON_KEYS).collect();
                let reason =
                    unknown_name_message(("key", &format!("keys for `{kind}`")), &sanitize_name(name), &valid_keys);
                return Err(self.error_at(&value.span(), reason));
            }
        }
        if fields_of_kind(kind).contains(&PARTITION_KIND_KEY) {
            fault_json.entry(PARTITION_KIND_KEY).or_insert_with(|| json!(CutKind::Stall));
        }
        serde_json::from_value(Value::Object(fault_json)).map_err(|error| {
            let message = error.to_string();
            let mut spans = entries.iter().map(|(_, value)| value.span());
            let span = match NameError::parse(&message) {
                Some(NameError::UnknownValue { name, .. }) => spans.find(|span| {
                    let source = self.text.get(span.clone()).unwrap_or_default();
                    source.split(|c: char| c.is_whitespace() || "\"'{=".contains(c)).any(|word| word == name)
                }),
                _ => None,
            };
            let reason = untrusted::sanitize(&explain_toml_error(&message), 500);
            let choices = describe_missing_choice(kind, &message).unwrap_or_default();
            self.error_at(span.as_ref().unwrap_or(table_span), format!("invalid `{kind}` fault: {reason}{choices}"))
        })
    }

    /// Determines the fault kind, which is either the value of `fault` or one of the keys.
    fn parse_kind<'e>(
        &self,
        table_span: &Range<usize>,
        entries: &'e [TableEntry<'e>],
    ) -> Result<&'e str, ScheduleError> {
        if let Some((_, value)) = find_entry(entries, "fault") {
            let kind = value.get_ref().as_str().unwrap_or_default();
            return resolve_kind(kind).ok_or_else(|| self.unknown_kind_error(&value.span(), kind));
        }
        if let Some((kind, _)) = entries.iter().find(|(name, _)| fault_kinds().contains(name)) {
            return Ok(kind);
        }
        let mut other_entries = entries.iter().filter(|(name, _)| !COMMON_KEYS.contains(name));
        match other_entries.clone().find(|(name, _)| !is_field(name)).or_else(|| other_entries.next()) {
            Some((name, value)) => Err(self.unknown_kind_error(&value.span(), name)),
            None => Err(self.error_at(
                table_span,
                format!(
                    "the table names no fault; add one of these keys: {}",
                    format_names(fault_kinds().iter().copied())
                ),
            )),
        }
    }

    fn unknown_kind_error(&self, span: &Range<usize>, kind: &str) -> ScheduleError {
        self.error_at(span, unknown_name_message(("fault", "faults"), &sanitize_name(kind), fault_kinds()))
    }

    /// Converts a TOML value to JSON. If `is_host_field` is true, every string must be a valid host name.
    fn to_json(&self, value: &Spanned<DeValue<'_>>, is_host_field: bool) -> Result<Value, ScheduleError> {
        Ok(match value.get_ref() {
            DeValue::String(name) if is_host_field => {
                // A fault can also target a role, which is resolved during the run.
                let mut targets = self.cluster.hosts_with_clients();
                targets.extend([LEADER, NEXT_LEADER, SENDER, RECEIVER].map(String::from));
                json!(self.parse_host(name, &value.span(), &targets)?)
            }
            DeValue::String(text) => json!(text),
            DeValue::Boolean(flag) => json!(flag),
            DeValue::Integer(number) => json!(number.as_str().parse::<i64>().ok()),
            DeValue::Float(number) => json!(number.as_str().parse::<f64>().ok()),
            DeValue::Array(items) => {
                Value::Array(items.iter().map(|item| self.to_json(item, is_host_field)).collect::<Result<_, _>>()?)
            }
            DeValue::Table(table) => {
                let fields = table
                    .iter()
                    .map(|(name, value)| Ok((name.get_ref().to_string(), self.to_json(value, is_host_field)?)));
                Value::Object(fields.collect::<Result<_, _>>()?)
            }
            DeValue::Datetime(_) => {
                return Err(self
                    .error_at(&value.span(), "a date is not valid in a fault; use a duration such as \"2s\"".into()));
            }
        })
    }

    fn error_at(&self, span: &Range<usize>, reason: String) -> ScheduleError {
        let preceding_text = self.text.get(..span.start).unwrap_or_default();
        ScheduleError { line: 1 + preceding_text.matches('\n').count(), reason }
    }
}

fn find_entry<'e>(entries: &[TableEntry<'e>], name: &str) -> Option<TableEntry<'e>> {
    entries.iter().find(|(key, _)| *key == name).copied()
}

/// Lists the values of the key that serde's `message` reports as missing, if they are names.
fn describe_missing_choice(kind: &str, message: &str) -> Option<String> {
    let NameError::MissingKey(field) = NameError::parse(message)? else { return None };
    let values = values_of_field(kind, field);
    (!values.is_empty()).then(|| format!("; valid values: {}", values.join(", ")))
}

/// Escapes and truncates a name from the untrusted file for use in an error message.
fn sanitize_name(name: &str) -> String {
    untrusted::sanitize(name, 80)
}
