//! A file as a schedule. What is wrong with it is reported with its line and what to do.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use netsplit_nemesis::target::{LEADER, NEXT_LEADER, RECEIVER, SENDER};
use netsplit_nemesis::{Cluster, CutKind, Fault, Step};
use serde_json::{Map, Value, json};
use toml::Spanned;
use toml::de::{DeString, DeTable, DeValue};

use super::kinds::{fields, is_field, kinds, main_field, resolve_key, resolve_kind};
use super::{ByHand, DISKS, HOST_FIELDS, MILLISECONDS};
use crate::unknown::{NameError, explain_toml_error, meant, unknown_name};
use crate::untrusted;

/// What is wrong with a file, and in which line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {reason}")]
pub struct BadSchedule {
    /// Counted from one.
    pub line: usize,
    /// What, and what to do.
    pub reason: String,
}

/// Reads the file `text` for the hosts of `cluster` and a main phase of `length`. The steps are numbered in the order of
/// their beginnings.
pub fn read(text: &str, cluster: &Cluster, length: Duration) -> Result<ByHand, BadSchedule> {
    let reader = Reader { text, cluster, hosts: named(cluster), length };
    let mut by_hand = reader.file()?;
    by_hand.schedule.sort_by_key(|step| step.at_ms);
    for (id, step) in (0..).zip(&mut by_hand.schedule) {
        step.id = id;
    }
    Ok(by_hand)
}

/// Every name that a fault may have: the hosts', and the words for whom a run shows.
fn named(cluster: &Cluster) -> Vec<String> {
    let mut names = cluster.everyone();
    names.extend([LEADER, NEXT_LEADER, SENDER, RECEIVER].map(ToOwned::to_owned));
    names
}

/// The entry of a fault that waits for a sync.
const MID_SYNC: &str = "mid_sync";

/// What a cut does with messages; they wait if nothing is said, as TCP has it.
const CUT_KIND: &str = "kind";

/// What a fault of any kind can have.
const OF_EVERY_FAULT: [&str; 3] = ["at", "for", MID_SYNC];

struct Reader<'t> {
    text: &'t str,
    cluster: &'t Cluster,
    hosts: Vec<String>,
    length: Duration,
}

type Entry<'t> = (&'t str, &'t Spanned<DeValue<'t>>);

impl Reader<'_> {
    fn file(&self) -> Result<ByHand, BadSchedule> {
        let file = DeTable::parse(self.text)
            .map_err(|error| self.bad(&error.span().unwrap_or_default(), error.message().to_owned()))?;
        let mut by_hand = ByHand::default();
        for (name, value) in file.get_ref() {
            match (name.get_ref().as_ref(), value.get_ref()) {
                ("fault", DeValue::Array(faults)) => {
                    for fault in faults {
                        let DeValue::Table(table) = fault.get_ref() else {
                            return Err(
                                self.bad(&fault.span(), "expected a table; begin each fault with `[[fault]]`".into())
                            );
                        };
                        by_hand.schedule.push(self.step(&fault.span(), table)?);
                    }
                }
                (DISKS, DeValue::Table(disks)) => by_hand.syncs_ms = self.disks(disks)?,
                (other, _) => {
                    let meant = meant(other, ["fault", DISKS].into_iter().filter(|key| *key != other));
                    let reason = format!(
                        "unexpected key `{}`{meant}; a schedule consists of `[[fault]]` tables and an optional `[disks]` table",
                        shown(other)
                    );
                    return Err(self.bad(&name.span(), reason));
                }
            }
        }
        Ok(by_hand)
    }

    fn disks(&self, disks: &DeTable<'_>) -> Result<BTreeMap<String, u64>, BadSchedule> {
        let sync = |(name, value): (&Spanned<DeString<'_>>, &Spanned<DeValue<'_>>)| {
            let (node, hosts) = (name.get_ref().as_ref(), self.cluster.hosts());
            if !hosts.iter().any(|known| known == node) {
                return Err(self.bad(&name.span(), unknown_host(node, &hosts)));
            }
            Ok((node.to_owned(), milliseconds(self.duration(node, value)?)))
        };
        disks.iter().map(sync).collect()
    }

    fn step(&self, whole: &Range<usize>, table: &DeTable<'_>) -> Result<Step, BadSchedule> {
        let entries: Vec<Entry<'_>> = table.iter().map(|(name, value)| (resolve_key(name.get_ref()), value)).collect();
        self.check_keys(&entries)?;
        let at = self.time(whole, &entries, "at", "the start time")?;
        let lasts = self.time(whole, &entries, "for", "the duration")?;
        if at >= self.length {
            let reason = format!(
                "the fault starts at {}, but the main phase ends at {}; start the fault earlier, or increase --duration",
                humantime::format_duration(at),
                humantime::format_duration(self.length)
            );
            return Err(self.bad(&entry(&entries, "at").map_or(whole.clone(), |(_, at)| at.span()), reason));
        }
        let mid_sync = self.mid_sync(&entries)?;
        let fault = self.fault(whole, &entries)?;
        if let Some(flaw) = fault.flaw(self.cluster) {
            return Err(self.bad(whole, format!("the fault {flaw}")));
        }
        Ok(Step { id: 0, at_ms: milliseconds(at), lasts_ms: milliseconds(lasts), mid_sync, fault })
    }

    /// Rejects a fault that is named twice, and a misspelled `at` or `for`, which would otherwise be reported as missing.
    fn check_keys(&self, entries: &[Entry<'_>]) -> Result<(), BadSchedule> {
        let missing: Vec<&str> = ["at", "for"].into_iter().filter(|key| entry(entries, key).is_none()).collect();
        for (index, (name, value)) in entries.iter().enumerate() {
            if entry(&entries[..index], name).is_some() {
                let reason = format!("two keys of this table name the fault `{name}`; remove one of them");
                return Err(self.bad(&value.span(), reason));
            }
            let is_known =
                *name == "fault" || OF_EVERY_FAULT.contains(name) || kinds().contains(name) || is_field(name);
            let meant = meant(name, missing.iter().copied());
            if !is_known && !meant.is_empty() {
                return Err(self.bad(&value.span(), format!("unknown key `{}`{meant}", shown(name))));
            }
        }
        Ok(())
    }

    fn time(
        &self,
        whole: &Range<usize>,
        entries: &[Entry<'_>],
        name: &str,
        what: &str,
    ) -> Result<Duration, BadSchedule> {
        let Some((_, value)) = entry(entries, name) else {
            return Err(self.bad(
                whole,
                format!("the required key `{name}` ({what}) is missing; add it, such as `{name} = \"2s\"`"),
            ));
        };
        self.duration(name, value)
    }

    fn mid_sync(&self, entries: &[Entry<'_>]) -> Result<bool, BadSchedule> {
        let Some((_, value)) = entry(entries, MID_SYNC) else { return Ok(false) };
        value.get_ref().as_bool().ok_or_else(|| self.bad(&value.span(), format!("`{MID_SYNC}` must be true or false")))
    }

    fn duration(&self, name: &str, value: &Spanned<DeValue<'_>>) -> Result<Duration, BadSchedule> {
        let parsed = value.get_ref().as_str().and_then(|text| humantime::parse_duration(text).ok());
        let whole =
            parsed.filter(|time| time.as_millis() <= u128::from(u32::MAX) && time.subsec_nanos() % 1_000_000 == 0);
        whole.ok_or_else(|| {
            let reason = format!("`{name}` must be a duration in whole milliseconds, such as \"2s\" or \"1s 500ms\"");
            self.bad(&value.span(), reason)
        })
    }

    /// The entries but its times, in serde's form of a fault.
    fn fault(&self, whole: &Range<usize>, entries: &[Entry<'_>]) -> Result<Fault, BadSchedule> {
        let kind = self.kind(whole, entries)?;
        let mut fault = Map::from_iter([("fault".to_owned(), json!(kind))]);
        for (name, value) in entries {
            if OF_EVERY_FAULT.contains(name) || *name == "fault" {
                continue;
            }
            let field = if *name == kind { main_field(kind).unwrap_or(name) } else { name };
            let in_ms = format!("{field}{MILLISECONDS}");
            if fields(kind).contains(&in_ms.as_str()) {
                fault.insert(in_ms, json!(milliseconds(self.duration(name, value)?)));
            } else if fields(kind).contains(&field) {
                let value = self.value(value, HOST_FIELDS.contains(&field))?;
                // One host needs no list around it.
                let value = if HOST_FIELDS.contains(&field) && value.is_string() { json!([value]) } else { value };
                fault.insert(field.to_owned(), value);
            } else if kinds().contains(name) {
                let reason =
                    format!("`{kind}` and `{name}` are two faults; move `{name}` to its own `[[fault]]` table");
                return Err(self.bad(&value.span(), reason));
            } else {
                let known = fields(kind).iter().map(|field| field.strip_suffix(MILLISECONDS).unwrap_or(field));
                let known: Vec<&str> = known.chain(OF_EVERY_FAULT).collect();
                let reason = unknown_name(("key", &format!("keys for `{kind}`")), &shown(name), &known);
                return Err(self.bad(&value.span(), reason));
            }
        }
        if fields(kind).contains(&CUT_KIND) {
            fault.entry(CUT_KIND).or_insert_with(|| json!(CutKind::Stall));
        }
        serde_json::from_value(Value::Object(fault)).map_err(|error| {
            let message = error.to_string();
            let mut spans = entries.iter().map(|(_, value)| value.span());
            let span = match NameError::parse(&message) {
                Some(NameError::UnknownValue { name, .. }) => spans.find(|span| {
                    let source = self.text.get(span.clone()).unwrap_or_default();
                    source.split(|c: char| c.is_whitespace() || "\"'{=".contains(c)).any(|word| word == name)
                }),
                _ => None,
            };
            let reason = untrusted::shown(&explain_toml_error(&message), 500);
            self.bad(span.as_ref().unwrap_or(whole), format!("invalid `{kind}` fault: {reason}"))
        })
    }

    /// The kind is one of the names, or the value of `fault`.
    fn kind<'e>(&self, whole: &Range<usize>, entries: &'e [Entry<'e>]) -> Result<&'e str, BadSchedule> {
        if let Some((_, value)) = entry(entries, "fault") {
            let kind = value.get_ref().as_str().unwrap_or_default();
            return resolve_kind(kind).ok_or_else(|| self.unknown_kind(&value.span(), kind));
        }
        if let Some((kind, _)) = entries.iter().find(|(name, _)| kinds().contains(name)) {
            return Ok(kind);
        }
        let mut others = entries.iter().filter(|(name, _)| !OF_EVERY_FAULT.contains(name));
        match others.clone().find(|(name, _)| !is_field(name)).or_else(|| others.next()) {
            Some((name, value)) => Err(self.unknown_kind(&value.span(), name)),
            None => Err(self.bad(whole, format!("the table names no fault; add one of these keys: {}", list(kinds())))),
        }
    }

    fn unknown_kind(&self, span: &Range<usize>, kind: &str) -> BadSchedule {
        self.bad(span, unknown_name(("fault", "faults"), &shown(kind), kinds()))
    }

    /// A value in JSON; where hosts are named, only hosts that there are.
    fn value(&self, value: &Spanned<DeValue<'_>>, hosts: bool) -> Result<Value, BadSchedule> {
        Ok(match value.get_ref() {
            DeValue::String(name) if hosts && !self.hosts.iter().any(|host| host == name) => {
                return Err(self.bad(&value.span(), unknown_host(name, &self.hosts)));
            }
            DeValue::String(text) => json!(text),
            DeValue::Boolean(yes) => json!(yes),
            DeValue::Integer(number) => json!(number.as_str().parse::<i64>().ok()),
            DeValue::Float(number) => json!(number.as_str().parse::<f64>().ok()),
            DeValue::Array(items) => {
                Value::Array(items.iter().map(|item| self.value(item, hosts)).collect::<Result<_, _>>()?)
            }
            DeValue::Table(table) => {
                let fields =
                    table.iter().map(|(name, value)| Ok((name.get_ref().to_string(), self.value(value, hosts)?)));
                Value::Object(fields.collect::<Result<_, _>>()?)
            }
            DeValue::Datetime(_) => {
                return Err(
                    self.bad(&value.span(), "a date is not valid in a fault; use a duration such as \"2s\"".into())
                );
            }
        })
    }

    fn bad(&self, span: &Range<usize>, reason: String) -> BadSchedule {
        let before = self.text.get(..span.start).unwrap_or_default();
        BadSchedule { line: 1 + before.matches('\n').count(), reason }
    }
}

fn entry<'e>(entries: &[Entry<'e>], name: &str) -> Option<Entry<'e>> {
    entries.iter().find(|(known, _)| *known == name).copied()
}

fn unknown_host(name: &str, hosts: &[String]) -> String {
    // A suggestion would be arbitrary, because all node names are similar.
    format!("unknown host `{}`; valid hosts: {}", shown(name), hosts.join(", "))
}

fn milliseconds(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).expect("longer durations were rejected")
}

/// A name in the file, which may be anything.
fn shown(name: &str) -> String {
    untrusted::shown(name, 80)
}

fn list<'n>(names: impl IntoIterator<Item = impl AsRef<str> + 'n>) -> String {
    names.into_iter().map(|name| format!("`{}`", name.as_ref())).collect::<Vec<_>>().join(", ")
}
