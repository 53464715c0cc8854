//! Describes the assumptions that are made when checking a history, so that they can be shown with the verdict.

use super::{inference, parse_initial_value, splits_by_key, unwritten_value_policy};
use crate::history::compact::{CompactHistory, NIL};
use crate::txn::UnwrittenValuePolicy;
use crate::txn::register_levels::assumed_initial_value;
use crate::{Event, History, Kind, Value};

/// Returns a message for each assumption that is made when `history` is checked against `model` with the initial value
/// `init`.
pub fn assumption_warnings(model: &str, init: Option<&str>, history: &History) -> Vec<String> {
    let mut warnings = Vec::new();
    if splits_by_key(model, history) {
        warnings.push(
            "the values are [key value] tuples of independent objects, so each key is checked separately".to_owned(),
        );
    }
    if model == "causal" {
        let message = "`causal` is causal consistency with convergence; for causal memory, use `causal-memory`";
        warnings.push(message.to_owned());
    }
    if unwritten_value_policy(model, init) == UnwrittenValuePolicy::Initial
        && let Some((key, value)) = assumed_initial_value(history)
    {
        warnings.push(format!(
            "{value} was read from {key} but never written, so it is assumed to be the initial value; use `--init nil` if all keys \
             start empty"
        ));
    }
    if let Some(value) =
        parse_initial_value(init).ok().filter(|value| !value.is_nil() && model.starts_with("rw-register"))
    {
        warnings.push(format!("the initial value {value} is shown as nil"));
    }
    if ignores_nil_reads(model, init) {
        warnings.extend(nil_read_warning(history));
    }
    warnings
}

/// Returns whether the model treats a read that returned nil as an unknown result.
fn ignores_nil_reads(model: &str, init: Option<&str>) -> bool {
    let model = model.strip_prefix("independent-").filter(|inner_model| *inner_model != "register").unwrap_or(model);
    let is_register = inference::model_operations(model).is_some_and(|operations| operations.contains(&"cas"));
    matches!(model, "set" | "set-lin" | "counter" | "counter-lin" | "pn-counter(final reads)" | "multi-register")
        || is_register && parse_initial_value(init).is_ok_and(|initial| !initial.is_nil())
}

/// Returns a warning if any reads returned nil. The warning includes their number and whether any of them followed a
/// write.
fn nil_read_warning(history: &History) -> Option<String> {
    // A nil read is a bare nil, a `[key nil]` tuple, or a read step in a transaction.
    let is_nil_step =
        |step: &Value| matches!(step.as_list(), Some([f, _, Value::Nil]) if matches!(f.as_text(), Some("read" | "r")));
    let returned_nil = |event: &Event| match event.value.as_list() {
        None => event.value.is_nil(),
        Some([_, Value::Nil]) => true,
        Some(steps) => steps.iter().any(is_nil_step),
    };
    let (mut nil_count, mut has_write, mut has_nil_after_write) = (0_u64, false, false);
    let completions = history.events.iter().filter(|event| event.kind == Kind::Ok && event.client_process().is_some());
    for event in completions {
        if matches!(&*event.f, "read" | "get" | "txn") && returned_nil(event) {
            nil_count += 1;
            has_nil_after_write |= has_write;
        }
        has_write |= !matches!(&*event.f, "read" | "get");
    }
    format_nil_read_warning(nil_count, has_nil_after_write)
}

/// Like `nil_read_warning`, but for the compact history of a register.
pub(super) fn compact_nil_read_warning(init: Option<&str>, compact: &CompactHistory) -> Option<String> {
    if !ignores_nil_reads("register", init) {
        return None;
    }
    let read_id = compact.cells.lookup_text("read");
    let (mut nil_count, mut has_write, mut has_nil_after_write) = (0, false, false);
    for position in (0..compact.len()).filter(|&position| compact.kind(position) == Some(Kind::Ok)) {
        if Some(compact.op_name_id(position)) != read_id {
            has_write = true;
        } else if compact.value(position) == NIL {
            nil_count += 1;
            has_nil_after_write |= has_write;
        }
    }
    format_nil_read_warning(nil_count, has_nil_after_write)
}

/// Formats the warning about nil reads. Returns `None` if there were none.
fn format_nil_read_warning(nil_count: u64, has_nil_after_write: bool) -> Option<String> {
    let read_count_text = if nil_count == 1 { "1 read" } else { &format!("{nil_count} reads") };
    let suffix = if has_nil_after_write { " after a write had been acknowledged" } else { "" };
    (nil_count > 0)
        .then(|| format!("{read_count_text} returned nil{suffix}; as in Knossos, nil is treated as an unknown result"))
}
