//! Supports predicate reads in transactions, in the format of Elle's closed-predicate tests. `[rp [= 0] {x 0}]` returns
//! every key whose value matches the predicate. These histories also contain `insert` and `delete` steps, and an `init`
//! operation that gives the initial contents of the database.
//!
//! A predicate read selects a version of every key, including the keys that do not match (Adya 1999, section 4.4). A
//! key that was not returned must have had a non-matching version. If there is only one such version, the read observed
//! it. If no version matches, the read reveals nothing about that key. These rules convert the history into one of
//! plain item reads and writes.

use std::collections::{BTreeMap, BTreeSet};

use super::Model;
use crate::collect_map::CollectMap;
use crate::{Event, History, Kind, Operation, Outcome, Value, Verdict};

/// The condition that a predicate read applies to each key's value.
enum Predicate<'h> {
    All,
    Equal(&'h Value),
    /// Matches integers by `(divisor, remainder)`.
    Remainder(i64, i64),
}

impl<'h> Predicate<'h> {
    fn parse(value: &'h Value) -> Option<Predicate<'h>> {
        match value {
            Value::Bool(true) => Some(Predicate::All),
            Value::Text(text) if &**text == "true" => Some(Predicate::All),
            Value::List(form) => match (form.first()?.as_text()?, &form[1..]) {
                ("=", [value]) => Some(Predicate::Equal(value)),
                ("mod", [divisor, remainder]) => {
                    let divisor = divisor.as_int().filter(|divisor| *divisor > 0)?;
                    Some(Predicate::Remainder(divisor, remainder.as_int()?))
                }
                _ => None,
            },
            _ => None,
        }
    }

    fn matches(&self, value: &Value) -> bool {
        match self {
            Predicate::All => true,
            Predicate::Equal(expected) => *expected == value,
            Predicate::Remainder(divisor, remainder) => {
                value.as_int().is_some_and(|value| value.rem_euclid(*divisor) == *remainder)
            }
        }
    }
}

/// The placeholder value that a delete writes.
const DELETED_VALUE: &str = "deleted";

/// The names of the steps that occur only in predicate histories.
const PREDICATE_STEPS: [&str; 3] = ["rp", "insert", "delete"];

/// A predicate history converted to item reads and writes.
pub(crate) struct ItemHistories {
    /// The history in which each predicate read is replaced by item reads.
    pub(crate) with_predicates: History,
    /// The history in which predicate reads are omitted.
    pub(crate) without_predicates: History,
}

/// One version of a key, as `(writing operation, value)`. The operation is `None` for the initial version, and the
/// value is `None` if the key is absent.
type Version = (Option<usize>, Option<Value>);

/// All versions of each key, in no particular order.
type VersionsByKey = BTreeMap<Value, Vec<Version>>;

fn parse_step(step: &Value) -> Option<(&str, &Value, Option<&Value>)> {
    match step.as_list()? {
        [f, key] => Some((f.as_text()?, key, None)),
        [f, key, value] => Some((f.as_text()?, key, Some(value).filter(|value| !value.is_nil()))),
        _ => None,
    }
}

fn parse_steps(transaction: &Value) -> impl Iterator<Item = (&str, &Value, Option<&Value>)> {
    transaction.as_list().unwrap_or_default().iter().filter_map(parse_step)
}

/// Converts a predicate history to item reads and writes. Returns `None` if the history has no predicate operations,
/// and an error if the versions that a read observed cannot be determined.
pub(crate) fn to_item_histories(history: &History) -> Option<Result<ItemHistories, String>> {
    let uses_predicates =
        |event: &Event<'_>| event.f == "init" || parse_steps(event.value).any(|(f, ..)| PREDICATE_STEPS.contains(&f));
    history.events().any(|event| event.is_client() && uses_predicates(&event)).then(|| {
        let operations = history.operations().map_err(|error| error.to_string())?;
        let (versions_by_key, is_initialized) = (collect_versions(&operations), begins_with_init(&operations));
        let convert = |with_predicates: bool| {
            let mut item_history = history.clone();
            for (operation_number, operation) in operations.iter().enumerate() {
                for position in operation.positions() {
                    let event = history.event(position);
                    let has_results = event.kind == Kind::Ok;
                    let converter = TxnConverter {
                        versions_by_key: &versions_by_key,
                        operation_number,
                        index: operation.index(),
                        has_results,
                        is_initialized,
                        with_predicates,
                    };
                    let value =
                        if event.f == "init" { initial_writes(event.value) } else { converter.convert(event.value)? };
                    item_history.set_value(position, &value);
                    item_history.set_f(position, "txn");
                }
            }
            Ok::<History, String>(item_history)
        };
        Ok(ItemHistories { with_predicates: convert(true)?, without_predicates: convert(false)? })
    })
}

/// Decides every level for a converted history, using `check_levels` to check each variant. Repeatable read is decided
/// without the predicate reads, because its definition ignores them.
pub(crate) fn decide_levels(
    item_histories: &ItemHistories,
    check_levels: impl Fn(&History) -> BTreeMap<Model, Verdict>,
) -> BTreeMap<Model, Verdict> {
    let (mut verdicts, item_only_levels) =
        (check_levels(&item_histories.with_predicates), check_levels(&item_histories.without_predicates));
    // Repeatable read implies read committed, which does apply to predicate reads.
    let read_committed = verdicts[&Model::ReadCommitted].clone();
    let repeatable_read = &item_only_levels[&Model::RepeatableRead];
    let use_item_verdict = !read_committed.is_invalid() && !matches!(repeatable_read, Verdict::Valid { .. });
    verdicts.insert(Model::RepeatableRead, if use_item_verdict { repeatable_read.clone() } else { read_committed });
    for (level, verdict) in &mut verdicts {
        let is_item_anomaly = item_only_levels.get(level).is_none_or(Verdict::is_invalid);
        if let (Verdict::Invalid(violations), false) = (verdict, is_item_anomaly) {
            for evidence in violations {
                evidence.anomaly = evidence.anomaly.replace("-item", "");
                // The typed anomaly has the name of the item anomaly in its title.
                evidence.typed = None;
            }
        }
    }
    verdicts
}

/// Returns an unknown verdict for every level. This is used when the versions that a predicate observed cannot be
/// determined.
pub(crate) fn unknown_verdicts(reason: &str) -> BTreeMap<Model, Verdict> {
    Model::ALL.iter().map(|level| (*level, Verdict::undecided(reason))).collect_map()
}

/// A marker key that `init` writes and that every committed transaction reads. The resulting dependency orders `init`
/// first, even under levels that ignore real time.
const INIT_MARKER_KEY: &str = "the `init` marker";

/// Converts the initial contents of the database to a list of writes.
fn initial_writes(contents: &Value) -> Value {
    let to_write_step = |(key, value): (&Value, &Value)| item_step("w", key, value.clone());
    let marker_write = [item_step("w", &Value::text(INIT_MARKER_KEY), Value::Bool(true))];
    Value::list(contents.as_map().into_iter().flatten().map(to_write_step).chain(marker_write))
}

/// Returns whether `init` succeeded before any other operation began, and at least one later operation reads.
fn begins_with_init(operations: &[Operation<'_>]) -> bool {
    let has_reads =
        |operation: &Operation<'_>| parse_steps(operation.argument()).any(|(f, ..)| matches!(f, "r" | "rp"));
    operations.split_first().is_some_and(|(first, others)| {
        let precedes_others =
            first.completed_at().is_some_and(|end| others.iter().all(|other| end < other.invoked_at()));
        first.f() == "init" && precedes_others && first.is_ok() && others.iter().any(has_reads)
    })
}

fn item_step(f: &str, key: &Value, value: Value) -> Value {
    Value::list([Value::text(f), key.clone(), value])
}

fn collect_versions(operations: &[Operation<'_>]) -> VersionsByKey {
    let (mut versions_by_key, mut initial_keys) = (VersionsByKey::new(), BTreeSet::new());
    for (operation_number, operation) in operations.iter().enumerate() {
        let may_have_written = operation.outcome() != Outcome::Fail;
        let value = operation.argument();
        if operation.f() == "init" {
            for (key, value) in value.as_map().into_iter().flatten().filter(|_| may_have_written) {
                versions_by_key.entry(key.clone()).or_default().push((Some(operation_number), Some(value.clone())));
                initial_keys.insert(key.clone());
            }
            continue;
        }
        for (f, key, value) in parse_steps(value).filter(|(f, ..)| *f != "rp") {
            let versions = versions_by_key.entry(key.clone()).or_default();
            if f != "r" && may_have_written {
                versions.push((Some(operation_number), value.filter(|_| f != "delete").cloned()));
            }
        }
    }
    // Only keys that `init` did not write start out absent.
    for (_, versions) in versions_by_key.iter_mut().filter(|(key, _)| !initial_keys.contains(key)) {
        versions.push((None, None));
    }
    versions_by_key
}

/// Converts the invocation or completion of one transaction to item reads and writes.
struct TxnConverter<'u> {
    versions_by_key: &'u VersionsByKey,
    /// The operation's position among all operations. `index` is its history index.
    operation_number: usize,
    index: u64,
    /// Whether this event is a successful completion, and so contains read results.
    has_results: bool,
    /// Whether `init` completed before all other operations.
    is_initialized: bool,
    with_predicates: bool,
}

impl TxnConverter<'_> {
    /// Converts the steps of `transaction` to item reads and writes.
    fn convert(&self, transaction: &Value) -> Result<Value, String> {
        let mut own_writes: BTreeMap<&Value, Option<Value>> = BTreeMap::new();
        let mut item_steps = Vec::new();
        if self.has_results && self.is_initialized {
            item_steps.push(item_step("r", &Value::text(INIT_MARKER_KEY), Value::Bool(true)));
        }
        for (f, key, value) in parse_steps(transaction) {
            match f {
                "r" if value.is_none() && self.has_results => {
                    let inferred_value = self.infer_omitted_version(key, own_writes.get(key), &|_| true)?;
                    item_steps.push(item_step("r", key, inferred_value.unwrap_or_default()));
                }
                "r" => item_steps.push(item_step("r", key, value.cloned().unwrap_or_default())),
                "rp" if self.has_results && self.with_predicates => {
                    let predicate = Predicate::parse(key).ok_or_else(|| {
                        format!(
                            "#{} uses the unsupported predicate {key}; expected true, [= v] or [mod n r]",
                            self.index
                        )
                    })?;
                    let returned_rows = value.and_then(Value::as_map);
                    for key in self.versions_by_key.keys() {
                        let value = match returned_rows.and_then(|returned_rows| returned_rows.get(key)) {
                            Some(value) => Some(value.clone()),
                            None => {
                                self.infer_omitted_version(key, own_writes.get(key), &|value| predicate.matches(value))?
                            }
                        };
                        item_steps.extend(value.map(|value| item_step("r", key, value)));
                    }
                    let unknown_keys =
                        returned_rows.into_iter().flatten().filter(|(key, _)| !self.versions_by_key.contains_key(key));
                    item_steps.extend(unknown_keys.map(|(key, value)| item_step("r", key, value.clone())));
                }
                "rp" => {}
                _ => {
                    let written_value = value.filter(|_| f != "delete").cloned();
                    item_steps.push(item_step(
                        "w",
                        key,
                        written_value.clone().unwrap_or_else(|| Value::text(DELETED_VALUE)),
                    ));
                    own_writes.insert(key, written_value);
                }
            }
        }
        Ok(Value::list(item_steps))
    }

    /// Infers which version a read observed for a key that it did not return. The read would have returned any value
    /// that `matches` accepts.
    ///
    /// Returns `None` if every version explains the read, and an error if the choice is ambiguous. Returns nil if no
    /// version explains the read, which is then an anomaly for a reader that must see a version.
    fn infer_omitted_version(
        &self,
        key: &Value,
        own_write: Option<&Option<Value>>,
        matches: &dyn Fn(&Value) -> bool,
    ) -> Result<Option<Value>, String> {
        let is_omitted = |value: &Option<Value>| !value.as_ref().is_some_and(matches);
        let as_item = |value: &Option<Value>, writer: Option<usize>| match (value, writer) {
            (Some(value), _) => value.clone(),
            (None, Some(_)) => Value::text(DELETED_VALUE),
            (None, None) => Value::Nil,
        };
        if let Some(own_write) = own_write {
            return Ok(Some(if is_omitted(own_write) {
                as_item(own_write, Some(self.operation_number))
            } else {
                Value::Nil
            }));
        }
        let other_versions = || {
            self.versions_by_key
                .get(key)
                .into_iter()
                .flatten()
                .filter(|(writer, _)| *writer != Some(self.operation_number))
        };
        let omitted_versions: Vec<&Version> = other_versions().filter(|(_, value)| is_omitted(value)).collect();
        match omitted_versions[..] {
            [] => Ok(Some(Value::Nil)),
            [(writer, value)] if other_versions().count() > 1 => Ok(Some(as_item(value, *writer))),
            _ if omitted_versions.len() == other_versions().count() => Ok(None),
            _ => Err(format!(
                "#{} did not see {key}, and several versions could explain that; write each key only once \
                 apart from `init`",
                self.index
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::formats::{Format, read};
    use crate::judge;
    use crate::linearizable::Options;

    /// Runs `txns` concurrently, each on its own process. Asserts that the levels in `satisfied` are valid, and that
    /// each level in `violated` reports the given anomaly.
    fn check(init: &str, txns: &[(&str, &str)], satisfied: &[&str], violated: &[(&str, &str)]) {
        let mut lines = vec![
            format!("{{:process 9 :type :invoke :f :init :value {{{init}}}}}"),
            format!("{{:process 9 :type :ok :f :init :value {{{init}}}}}"),
        ];
        for (kind, phase) in [("invoke", 0), ("ok", 1)] {
            lines.extend(txns.iter().enumerate().map(|(process, (request, response))| {
                let steps = if phase == 0 { request } else { response };
                format!("{{:process {process} :type :{kind} :f :txn :value [{steps}]}}")
            }));
        }
        let history = read(lines.join("\n").as_bytes(), Some(Format::Edn)).unwrap().history;
        let check_level =
            |level: &str| judge::judge(&format!("rw-register/{level}"), None, &history, Options::default()).unwrap();
        assert_eq!(judge::inference::unknown_operation("rw-register/serializable", &history), None);
        for level in satisfied {
            assert_eq!(check_level(level).verdict, Verdict::VALID, "{level}: {lines:#?}");
        }
        for (level, anomaly) in violated {
            let Verdict::Invalid(violations) = check_level(level).verdict else { panic!("{level} holds: {lines:#?}") };
            assert!(violations.iter().any(|evidence| evidence.anomaly.contains(anomaly)), "{level}: {violations:#?}");
        }
    }

    #[test]
    fn predicate_reads_that_miss_each_others_writes_are_write_skew() {
        let txns = [
            ("[:rp [:= 1] nil] [:w :x 1]", "[:rp [:= 1] {}] [:w :x 1]"),
            ("[:rp [:= 1] nil] [:w :y 1]", "[:rp [:= 1] {}] [:w :y 1]"),
        ];
        let satisfied = ["read-committed", "snapshot-isolation", "repeatable-read"];
        check(":x 0 :y 0", &txns, &satisfied, &[("serializable", "serializable")]);
        // From Hermitage: each transaction queries for the row that the other inserts.
        let txns = [
            ("[:rp [:mod 3 0] nil] [:insert :x 42]", "[:rp [:mod 3 0] {}] [:insert :x 42]"),
            ("[:rp [:mod 3 0] nil] [:insert :y 30]", "[:rp [:mod 3 0] {}] [:insert :y 30]"),
        ];
        check("", &txns, &satisfied, &[("serializable", "serializable")]);
    }

    #[test]
    fn predicate_reads_that_see_each_others_writes_violate_read_committed() {
        let txns = [
            ("[:delete :x] [:rp :true nil]", "[:delete :x] [:rp :true {}]"),
            ("[:delete :y] [:rp :true nil]", "[:delete :y] [:rp :true {}]"),
        ];
        check(":x 0 :y 0", &txns, &["read-uncommitted"], &[("read-committed", "read-committed")]);
        let txns = [
            ("[:rp [:= 0] nil] [:w :x 1]", "[:rp [:= 0] {:x 0}] [:w :x 1]"),
            ("[:rp [:= 0] nil] [:w :y 1]", "[:rp [:= 0] {:y 0}] [:w :y 1]"),
        ];
        check(":x 0 :y 0", &txns, &["read-uncommitted"], &[("read-committed", "read-committed")]);
    }

    #[test]
    fn read_committed_allows_phantom_reads() {
        // Hermitage's predicate-many-preceders anomaly: the second query returns a row that was inserted after the
        // first query.
        let txns = [
            ("[:rp [:= 30] nil] [:rp [:mod 3 0] nil]", "[:rp [:= 30] {}] [:rp [:mod 3 0] {:z 30}]"),
            ("[:insert :z 30]", "[:insert :z 30]"),
        ];
        check(":x 10 :y 20", &txns, &["read-committed"], &[("snapshot-isolation", ""), ("serializable", "")]);
    }

    #[test]
    fn serial_predicates_are_serializable() {
        let txns = [
            ("[:rp [:= 0] nil] [:w :x 1]", "[:rp [:= 0] {:x 0 :y 0}] [:w :x 1]"),
            ("[:rp [:= 0] nil] [:delete :y]", "[:rp [:= 0] {:y 0}] [:delete :y]"),
            ("[:rp :true nil] [:r :y nil]", "[:rp :true {:x 1}] [:r :y nil]"),
        ];
        check(":x 0 :y 0", &txns, &["serializable", "strict-serializable", "repeatable-read"], &[]);
    }
}
