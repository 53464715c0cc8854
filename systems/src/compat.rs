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

/// Old names of items in `crate::membership`.
pub(crate) mod in_membership {
    pub use crate::membership::{HEARTBEAT_TIMEOUT as DEADLINE, Heartbeat as Beat};
}

/// Old names of items in `crate::planted`.
pub(crate) mod in_planted {
    pub use crate::planted::EXHAUSTS_MEMORY as HOGS;
}

/// Old names of items in `crate::shortener`.
pub(crate) mod in_shortener {
    pub use crate::shortener::{FencedWriteResult as Fenced, TransactionResult as Committed, WriteResult as Answer};
}

/// Old names of items in `crate::shortener::api`.
pub(crate) mod in_shortener_api {
    pub use crate::shortener::api::EFFECT_HEADER as EFFECT;
}

/// Old names of items in `crate::system`.
pub(crate) mod in_system {
    pub use crate::system::description as story;
}

impl crate::hash_ring::Ring {
    #[doc(hidden)]
    pub fn of(nodes: &[std::sync::Arc<str>]) -> crate::hash_ring::Ring {
        Self::new(nodes)
    }
}

impl crate::membership::Members {
    #[doc(hidden)]
    pub fn heard(
        &self,
        from: std::sync::Arc<str>,
        heartbeat: crate::membership::Heartbeat,
    ) -> crate::membership::Heartbeat {
        self.handle_heartbeat(from, heartbeat)
    }

    #[doc(hidden)]
    pub fn up(&self) -> Vec<std::sync::Arc<str>> {
        self.live_peers()
    }

    #[doc(hidden)]
    pub fn known(&self) -> std::collections::BTreeSet<std::sync::Arc<str>> {
        self.known_nodes()
    }
}
