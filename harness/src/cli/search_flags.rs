//! The flags of `netsplit check` that control a checker's search. Not every checker searches, so a flag can be unused.

use netsplit_checker::linearizable::{self, Engine};
use netsplit_checker::{Checker, Limits, judge};

use super::check::{CheckRequest, Notes};

impl CheckRequest<'_> {
    /// Configures `checkers`, and warns about a flag that none of them uses.
    pub(super) fn configure(self, checkers: &mut [Box<dyn Checker>], notes: &mut Notes) {
        let mut uses_engine = false;
        let mut uses_limits = false;
        for checker in checkers {
            uses_engine |= checker.set_engine(self.options.engine);
            uses_limits |= checker.set_limits(self.options.limits);
        }

        if !uses_engine {
            self.warn_of_engine(notes);
        }
        if !uses_limits {
            self.warn_of_time_limit(notes);
        }
    }

    /// Warns about a flag that the checker of `model` does not use.
    pub(super) fn warn_if_unused_by(self, model: &str, notes: &mut Notes) {
        let per_key_model = model.strip_prefix("independent-").unwrap_or(model);
        if !linearizable::NAMES.contains(&per_key_model) {
            self.warn_of_engine(notes);
        }
        if !judge::uses_limits(per_key_model) {
            self.warn_of_time_limit(notes);
        }
    }

    /// Warns if an engine was chosen.
    pub(super) fn warn_of_engine(self, notes: &mut Notes) {
        if self.options.engine != Engine::default() {
            notes.warn_of(["--engine has no effect, because this check does not search for a linearization"]);
        }
    }

    fn warn_of_time_limit(self, notes: &mut Notes) {
        if self.options.limits.time != Limits::default().time {
            notes.warn_of(["--max-time has no effect, because this check has no search that it could limit"]);
        }
    }
}
