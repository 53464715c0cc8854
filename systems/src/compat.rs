//! Names and paths of earlier releases.
//!
//! The crate root re-exports the top-level items. Each `*_aliases` module is re-exported by the module that it names.

use crate::membership::Members;

pub use netsplit_runtime::{
    call, clock, dice, disk, gate, http, journal, json, monitor, peers, redis_host, rpc, story, weather, wire,
};

/// Earlier names in `shortener`.
pub(crate) mod shortener_aliases {
    pub use crate::raft;
}

/// Earlier names in `shortener::cached`.
pub(crate) mod cached_aliases {
    pub use crate::hash_ring as ring;
}

impl Members {
    /// Its name in version 0.1.0.
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "renamed to `incarnation_of`")]
    pub fn life_of(&self, other: &str) -> Option<u64> {
        self.incarnation_of(other)
    }
}
