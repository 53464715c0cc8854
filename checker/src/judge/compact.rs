//! The models that judge a compact history as it is: those of which histories grow large.

use std::collections::BTreeMap;

use hashbrown::HashSet;

#[doc(hidden)]
pub use crate::compat::in_judge_compact::*;
use crate::hash::BuildWordHasher;
use crate::history::compact::{Cell, CompactHistory, NIL};
use crate::judge::Judgement;
use crate::judge::remarks::compact_nil_read_warning;
use crate::linearizable::{Options, by_name};
use crate::objects::final_set::FinalSet;
use crate::objects::set_full::SetFull;
use crate::verdict::catch_panic;
use crate::{Checker, Kind};

/// Whether [`judge`] knows the model.
pub fn supports_model(model: &str) -> bool {
    matches!(model, "register" | "cas-register" | "set" | "set-full")
}

/// What is assumed of a history that [`judge`] has judged, in words.
pub fn assumption_warning(model: &str, init: Option<&str>, compact: &CompactHistory) -> Option<String> {
    matches!(model, "register" | "cas-register").then(|| compact_nil_read_warning(init, compact))?
}

/// The verdict that [`judge`](crate::judge::judge) has on the same history; `None` where it has to look at the events, because
/// the model is another or they need another remark.
pub fn judge(model: &str, init: Option<&str>, compact: &CompactHistory, options: Options) -> Option<Judgement> {
    let (checker, supported_ops): (Box<dyn Checker>, &[&str]) = match model {
        "register" | "cas-register" => (by_name(model, init, options).ok()?, &["read", "write", "cas"]),
        "set" if init.is_none() => (Box::new(FinalSet), &["add", "read"]),
        "set-full" if init.is_none() => (Box::new(SetFull::default()), &["add", "read"]),
        _ => return None,
    };
    // a nil read of a set is not known
    compact.is_plain(supported_ops, model != "set").then(|| Judgement {
        verdict: catch_panic(|| checker.check_compact(compact)),
        levels: BTreeMap::new(),
        proven: BTreeMap::new(),
    })
}

impl CompactHistory {
    /// Whether a client was shown a value before anybody began to write it: then several clocks may have ordered the events.
    pub fn has_read_before_write(&self) -> bool {
        let mut invoked_writes: HashSet<(Cell, Cell), BuildWordHasher> = HashSet::default();
        (0..self.len()).filter(|position| self.value(*position) != NIL).any(|position| match self.kind(position) {
            Some(Kind::Invoke) => {
                invoked_writes.insert((self.key(position), self.value(position)));
                false
            }
            Some(Kind::Ok) => !invoked_writes.contains(&(self.key(position), self.value(position))),
            _ => false,
        })
    }

    /// Whether the clients did nothing but these operations, read without naming what, and saw nil only where that is known.
    /// Where nobody reads, a write of a pair may be one of a key and its value.
    fn is_plain(&self, supported_ops: &[&str], allows_nil_reads: bool) -> bool {
        let names = supported_ops.iter().filter_map(|name| Some((self.cells.lookup_text(name)?, *name == "read")));
        let names: Vec<(u32, bool)> = names.collect();
        let mut has_read = false;
        let is_plain = |position| {
            let Some(kind) = self.kind(position) else { return self.overflow_event(position).client().is_none() };
            let f = self.f(position);
            let Some((_, is_read)) = names.iter().find(|(name, _)| *name == f) else { return false };
            has_read |= is_read;
            let is_nil = self.value(position) == NIL;
            !is_read || if kind == Kind::Invoke { is_nil } else { allows_nil_reads || !is_nil || kind != Kind::Ok }
        };
        (0..self.len()).all(is_plain) && has_read
    }
}
