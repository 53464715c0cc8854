//! Checks a compact history without expanding it. This is supported for the models whose histories tend to be large.

use std::collections::{BTreeMap, BTreeSet};

use crate::facts::FaultProgress;
use crate::facts::faults::Load;
use crate::hash::HashSet;
use crate::history::Events;
use crate::history::compact::{Cell, CompactHistory, NIL};
use crate::judge::Judgement;
use crate::judge::assumptions::{compact_ignored_nil_reads, is_word, unwritten_first_value};
use crate::judge::vacuity::has_value;
use crate::linearizable::{Options, by_name};
use crate::objects::final_set::FinalSet;
use crate::objects::set_full::SetFull;
use crate::verdict::catch_panic;
use crate::{Cause, Checker, Kind, Verdict};

/// Returns whether [`judge`] supports the model.
pub fn supports_model(model: &str) -> bool {
    matches!(model, "register" | "cas-register" | "set" | "set-full")
}

/// Returns a warning about the assumptions that [`judge`] makes for this history, if there are any.
pub fn assumption_warning(model: &str, init: Option<&str>, history: &CompactHistory) -> Option<String> {
    let assumption =
        matches!(model, "register" | "cas-register").then(|| compact_ignored_nil_reads(init, history))??;
    Some(assumption.to_string())
}

/// Returns the same verdict as [`judge`](crate::judge::judge), without expanding the history. Returns `None` if the
/// model is not supported, or if the history needs the general checker or another warning.
pub fn judge(model: &str, init: Option<&str>, history: &CompactHistory, options: Options) -> Option<Judgement> {
    let (checker, supported_ops): (Box<dyn Checker>, &[&str]) = match model {
        "register" | "cas-register" => (by_name(model, init, options).ok()?, &["read", "write", "cas"]),
        "set" if init.is_none() => (Box::new(FinalSet), &["add", "read"]),
        "set-full" if init.is_none() => (Box::new(SetFull::default()), &["add", "read"]),
        _ => return None,
    };
    // The `set` model treats a nil read as an unknown result, which needs the general path.
    if !history.uses_only_supported_ops(supported_ops, model != "set") || history.cells.lookup_text("").is_some() {
        return None;
    }

    let verdict = catch_panic(|| checker.check_compact(history));
    if verdict == Verdict::VALID && !history.has_full_evidence(model.starts_with("set"))
        || needs_interpretation(model, init, history, &verdict)
    {
        return None;
    }
    Some(Judgement { verdict, levels: BTreeMap::new(), proven: BTreeMap::new() })
}

/// Returns whether the verdict may rest on an assumption, or on an operation that the model cannot parse.
fn needs_interpretation(model: &str, init: Option<&str>, history: &CompactHistory, verdict: &Verdict) -> bool {
    let positions = |kind: Kind, f: &str| {
        let op_name_id = history.cells.lookup_text(f);
        (0..history.len()).filter(move |position| {
            history.kind(*position) == Some(kind) && Some(history.op_name_id(*position)) == op_name_id
        })
    };
    let is_list = |position: usize| history.cells.is_list(history.value(position));
    if model.starts_with("set") {
        return positions(Kind::Ok, "read").any(|position| !is_list(position) && history.value(position) != NIL);
    }

    let Verdict::Invalid(violations) = verdict else {
        return matches!(verdict, Verdict::Unknown(Cause::Undecided(_)));
    };
    let may_have_tuples = positions(Kind::Invoke, "write").next().is_some_and(is_list);
    let has_cas_without_key = violations.iter().any(|evidence| !evidence.key.is_empty())
        && positions(Kind::Invoke, "cas").any(|position| history.key(position) == NIL);
    // No initial value explains a stale read, and the search for one would slow down the most common violation.
    let may_start_elsewhere = init.is_none_or(str::is_empty)
        && violations.iter().all(|evidence| evidence.anomaly != "stale-read")
        && unwritten_first_value(history).is_some();
    let may_have_word = violations.iter().any(|evidence| evidence.anomaly == "never-written")
        && positions(Kind::Ok, "read").any(|position| is_word(&history.cells.decode(history.value(position))));
    may_have_tuples || has_cas_without_key || may_start_elsewhere || may_have_word
}

impl CompactHistory {
    /// Returns whether a client read a value before any write of that value was invoked. If so, the events may have
    /// been ordered by several clocks.
    pub fn has_read_before_write(&self) -> bool {
        let mut invoked_writes: HashSet<(Cell, Cell)> = HashSet::default();
        (0..self.len()).filter(|position| self.value(*position) != NIL).any(|position| match self.kind(position) {
            Some(Kind::Invoke) => {
                invoked_writes.insert((self.key(position), self.value(position)));
                false
            }
            Some(Kind::Ok) => !invoked_writes.contains(&(self.key(position), self.value(position))),
            _ => false,
        })
    }

    /// Returns `true` only if the [facts](crate::facts) would show no gap in the evidence.
    fn has_full_evidence(&self, is_set: bool) -> bool {
        let read_id = self.cells.lookup_text("read");
        let is_read = |position: usize| Some(self.op_name_id(position)) == read_id;
        let Some(first_write) = self.first_write_if_read(is_read) else { return false };

        // Each key that has been written, and whether it has been read since.
        let mut written_keys = BTreeMap::new();
        let mut last_response = None;
        for position in (0..self.len()).filter(|position| self.kind(*position) == Some(Kind::Ok)) {
            if !is_read(position) {
                written_keys.insert(self.key(position), false);
            } else if let Some(has_been_read) = written_keys.get_mut(&self.key(position)) {
                *has_been_read = true;
                last_response = Some(position);
            }
        }
        if is_set && written_keys.values().any(|has_been_read| !has_been_read) {
            return false;
        }

        let others = (0..self.len()).filter(|position| self.kind(*position).is_none());
        let load = Load { first_write, first_acknowledgment: first_write, last_response };
        let faults = load.follow_faults(others.map(|position| (position, self.overflow_event(position))));

        // Only the general path looks for silent nodes.
        let has_nodes = self.event(first_write).node.is_some();
        faults.iter().all(|fault| fault.progress == FaultProgress::AnsweredAfter && !has_nodes)
    }

    /// Returns the position of the first acknowledged write, if some key was read after a write to it.
    fn first_write_if_read(&self, is_read: impl Fn(usize) -> bool) -> Option<usize> {
        let mut written_at = BTreeMap::new();
        let mut late_readers = BTreeSet::new();

        (0..self.len()).find(|&position| {
            let Some((process, kind)) = self.process_and_kind(position) else { return false };
            if !is_read(position) {
                let result = self.cells.decode(self.value(position));
                if kind == Kind::Ok && result.as_refused().is_none() && has_value(&result) {
                    written_at.entry(self.key(position)).or_insert(position);
                }
            } else if kind == Kind::Invoke && written_at.contains_key(&self.key(position)) {
                late_readers.insert(process);
            }
            kind != Kind::Invoke && late_readers.remove(&process) && kind == Kind::Ok
        })?;
        written_at.into_values().min()
    }

    /// Returns whether the clients only used the `supported_ops` operations and invoked every read without an argument.
    /// A read may only return nil if `allows_nil_reads` is set.
    ///
    /// The history must also contain a read, because otherwise a written pair could be a `[key value]` tuple.
    fn uses_only_supported_ops(&self, supported_ops: &[&str], allows_nil_reads: bool) -> bool {
        let op_ids = supported_ops.iter().filter_map(|name| Some((self.cells.lookup_text(name)?, *name == "read")));
        let op_ids: Vec<(u32, bool)> = op_ids.collect();
        let mut has_read = false;
        let is_supported_event = |position| {
            let Some(kind) = self.kind(position) else {
                return self.overflow_event(position).client_process().is_none();
            };
            let op_name_id = self.op_name_id(position);
            let Some((_, is_read)) = op_ids.iter().find(|(name, _)| *name == op_name_id) else { return false };
            has_read |= is_read;
            let is_nil = self.value(position) == NIL;
            !is_read || if kind == Kind::Invoke { is_nil } else { allows_nil_reads || !is_nil || kind != Kind::Ok }
        };
        (0..self.len()).all(is_supported_event) && has_read
    }
}
