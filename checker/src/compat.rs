//! Names and paths of earlier releases.
//!
//! The crate root re-exports the top-level items. Each `*_aliases` module is re-exported by the module that it names.

pub use crate::history::{lint, stats, value};
pub use crate::judge::fitting;
pub use crate::objects::{
    auction, counter, fencing, final_set, kafka, leader, mailbox, pn_counter, presence, set_full, single_holder,
    total_queue, unique, unordered_queue, word_count,
};
pub use crate::registers::{causal, eventual, ladder, monotonic, sequential, session, timeline};
pub use crate::txn::{bank, causal_reverse, long_fork, swap};

/// Compact histories and their verdicts.
pub mod compact {
    pub use crate::history::compact::{Compact, HistorySize, HistorySize as Size};
    pub use crate::judge::compact::{judge, judges, remark};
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
