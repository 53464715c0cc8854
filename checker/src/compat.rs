//! Names and paths of earlier releases.
//!
//! The crate root re-exports the top-level items. Each `*_aliases` module is re-exported by the module that it names.

pub use crate::history::{lint, stats, value};
pub use crate::judge::inference as fitting;
pub use crate::objects::{
    auction, counter, fencing, final_set, kafka, leader, mailbox, pn_counter, presence, set_full, single_holder,
    total_queue, unique, unordered_queue, word_count,
};
pub use crate::registers::{causal, eventual, hierarchy as ladder, monotonic, sequential, session, timeline};
pub use crate::txn::{bank, causal_reverse, long_fork, swap};

/// Compact histories and their verdicts.
pub mod compact {
    pub use crate::history::compact::{CompactHistory as Compact, HistorySize, HistorySize as Size};
    pub use crate::judge::compact::{assumption_warning as remark, judge, supports_model as judges};
}

/// Earlier names in `linearizable`.
pub(crate) mod linearizable_aliases {
    /// The former name of [`RegisterStep`](crate::models::RegisterStep).
    #[deprecated(note = "renamed to `models::RegisterStep`")]
    pub type Lean<'a> = crate::models::RegisterStep<'a>;
}

/// Earlier names in `models`.
pub(crate) mod models_aliases {
    pub use crate::linearizable::{NAMES, Options, UnknownModel, by_name, cas_register, claim, register};
}

/// Earlier names in `models::register`.
pub(crate) mod register_aliases {
    pub use crate::linearizable::{cas_register, claim, register};
}

/// Old names of items in `crate`.
pub(crate) mod in_root {
    pub use crate::CompactHistory as Compact;
}

/// Old names of items in `crate::formats`.
pub(crate) mod in_formats {
    pub use crate::formats::{
        DecompressionLimits as Unpacking, read_with_decompression_limits as read_unpacking,
        read_with_limits as read_within,
    };
}

/// Old names of items in `crate::formats::independent`.
pub(crate) mod in_formats_independent {
    pub use crate::formats::independent::reads_return_tuples as answers_with_tuples;
}

/// Old names of items in `crate::history`.
pub(crate) mod in_history {
    pub use crate::history::{CompactHistory as Compact, PairingError as Unpaired};
}

/// Old names of items in `crate::history::compact`.
pub(crate) mod in_history_compact {
    pub use crate::history::compact::CompactHistory as Compact;
}

/// Old names of items in `crate::history::lint`.
pub(crate) mod in_history_lint {
    pub use crate::history::lint::{
        first_mismatched_completion as first_other_answer, lint_imported as imported, lint_native as own,
    };
}

/// Old names of items in `crate::judge`.
pub(crate) mod in_judge {
    pub use crate::judge::{JudgeError as Unjudged, splits_by_key as takes_keys_apart, validate_model as knows};
    pub use crate::judge::{
        assumption_warnings as remarks, check_plain_sessions as plain_sessions, inference as fitting,
        isolation_levels as levels, model_names as names, normalize_for_model as as_model,
        parse_initial_value as initial, requires_paired_events as needs_pairs, strongest_levels as strongest,
    };
}

/// Old names of items in `crate::judge::clocks`.
pub(crate) mod in_judge_clocks {
    pub use crate::judge::clocks::explain_by_clock_skew as set_right;
}

/// Old names of items in `crate::judge::compact`.
pub(crate) mod in_judge_compact {
    pub use crate::judge::compact::{assumption_warning as remark, supports_model as judges};
}

/// Old names of items in `crate::judge::inference`.
pub(crate) mod in_judge_fitting {
    pub use crate::judge::inference::infer_model as likeliest;
    pub use crate::judge::inference::matching_models as models;
}

/// Old names of items in `crate::models`.
pub(crate) mod in_models {
    pub use crate::models::{Decision as Decided, DecodedOp as Asked};
}

/// Old names of items in `crate::models::multi_register`.
pub(crate) mod in_models_multi_register {
    pub use crate::models::multi_register::MicroOp as Micro;
}

/// Old names of items in `crate::objects::monotonic`.
pub(crate) mod in_objects_growing {
    pub use crate::objects::monotonic::Monotonic as Growing;
}

/// Old names of items in `crate::objects::monotonic_map`.
pub(crate) mod in_objects_growing_map {
    pub use crate::objects::monotonic_map::MonotonicMap as GrowingMap;
}

/// Old names of items in `crate::objects::mailbox`.
pub(crate) mod in_objects_mailbox {
    pub use crate::objects::mailbox::DeliveryStats as Seen;
}

/// Old names of items in `crate::objects::set_full`.
pub(crate) mod in_objects_set_full {
    pub use crate::objects::set_full::ElementOutcome as Fate;
}

/// Old names of items in `crate::verdict`.
pub(crate) mod in_verdict {
    pub use crate::verdict::catch_panic as caught;
}

impl crate::formats::Format {
    #[doc(hidden)]
    pub fn is_own(self) -> bool {
        self.is_native()
    }
}

impl crate::history::stats::Stats {
    #[doc(hidden)]
    pub fn of(
        history: &crate::History,
        windows: &[(std::time::Duration, std::time::Duration)],
    ) -> Result<crate::history::stats::Stats, crate::history::PairingError> {
        Self::from_history(history, windows)
    }
}

impl crate::CompactHistory {
    #[doc(hidden)]
    pub fn history(&self) -> crate::History {
        self.to_history()
    }

    #[doc(hidden)]
    pub fn reads_early(&self) -> bool {
        self.has_read_before_write()
    }
}

impl crate::objects::mailbox::Mailbox {
    #[doc(hidden)]
    pub fn seen(
        &self,
        history: &crate::History,
    ) -> Result<crate::objects::mailbox::DeliveryStats, crate::history::PairingError> {
        self.delivery_stats(history)
    }
}

impl crate::registers::hierarchy::ModelVerdicts {
    #[doc(hidden)]
    pub fn strongest(&self) -> Option<&str> {
        self.strongest_model()
    }

    #[doc(hidden)]
    pub fn unknown(&self) -> Vec<&str> {
        self.undecided_models()
    }

    #[doc(hidden)]
    pub fn of(
        history: &crate::History,
        initial: &crate::Value,
        limits: &crate::Limits,
    ) -> crate::registers::hierarchy::ModelVerdicts {
        Self::from_history(history, initial, limits)
    }
}

impl crate::txn::appends::CompactAppendHistory {
    #[doc(hidden)]
    pub fn contradictory(self) -> Option<std::collections::BTreeSet<i64>> {
        self.anomalous_keys()
    }
}

impl crate::txn::Model {
    #[doc(hidden)]
    pub fn named(name: &str) -> Option<Self> {
        Self::from_name(name)
    }

    #[doc(hidden)]
    pub fn keeps_real_time(self) -> bool {
        self.respects_real_time()
    }

    #[doc(hidden)]
    pub fn is_decided(self) -> bool {
        self.is_decidable()
    }
}

/// Old names of items in `crate::objects`.
pub(crate) mod in_objects {
    pub use crate::objects::{monotonic as growing, monotonic_map as growing_map, name_retention as kept_names};
}

/// Old names of items in `crate::objects::name_retention`.
pub(crate) mod in_objects_name_retention {
    pub use crate::objects::name_retention::NameRetention as KeptNames;
}

/// Old names of items in `crate::registers`.
pub(crate) mod in_registers {
    pub use crate::registers::hierarchy as ladder;
}

/// Old names of items in `crate::registers::hierarchy`.
pub(crate) mod in_registers_hierarchy {
    pub use crate::registers::hierarchy::{ModelVerdict as Rung, ModelVerdicts as Ladder, check_all_models as ladder};
}

/// Old names of items in `crate::txn`.
pub(crate) mod in_txn {
    pub use crate::txn::{
        SESSION_LEVELS as LEVELS, UnwrittenValuePolicy as Unwritten, check_session_levels as levels,
        compact_sessions as plain_sessions, models_ruled_out as ruled_out, strongest_models as strongest,
    };
}

/// Old names of items in `crate::txn::appends`.
pub(crate) mod in_txn_appends {
    pub use crate::txn::appends::CompactAppendHistory as Appends;
}

/// Old names of items in `crate::txn::compact_sessions`.
pub(crate) mod in_txn_compact_sessions {
    pub use crate::txn::compact_sessions::CompactSessions as PlainSessions;
}

impl crate::registers::eventual::Eventual {
    #[doc(hidden)]
    pub fn converged_after(
        &self,
        history: &crate::History,
        healed_at: std::time::Duration,
    ) -> Option<std::time::Duration> {
        self.convergence_time(history, healed_at)
    }
}

impl crate::txn::Analysis {
    #[doc(hidden)]
    pub fn proven(&self, model: crate::txn::Model) -> crate::Verdict {
        self.strict_verdict(model)
    }
}

impl crate::txn::Model {
    #[doc(hidden)]
    pub fn implied(self) -> std::collections::BTreeSet<Self> {
        self.implied_models()
    }
}

impl crate::txn::RwRegister {
    #[doc(hidden)]
    pub fn expecting(expected: crate::txn::Model) -> crate::txn::RwRegister {
        Self::for_model(expected)
    }
}
