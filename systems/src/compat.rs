//! Names and paths of earlier releases.
//!
//! The crate root re-exports the top-level items. Each `*_aliases` module is re-exported by the module that it names.

use std::sync::Arc;

use netsplit_runtime::net::peers::{Message, Peers};

use crate::membership::{Heartbeat, Membership};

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

impl Membership {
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
    pub use crate::membership::{Membership as Members, MembershipEvent as Event};
}

/// Old names of items in `crate::broken_nodes`.
pub(crate) mod in_planted {
    pub use crate::broken_nodes::EXHAUSTS_MEMORY as HOGS;
}

/// Old names of items in `crate::shortener`.
pub(crate) mod in_shortener {
    pub use crate::shortener::{FencedWriteResult as Fenced, TransactionResult as Committed, WriteResult as Answer};
    pub use crate::shortener::{LockResult as Lock, short_code as code};
}

/// Old names of items in `crate::shortener::api`.
pub(crate) mod in_shortener_api {
    pub use crate::shortener::api::EFFECT_HEADER as EFFECT;
}

/// Old names of items in `crate::system`.
pub(crate) mod in_system {
    pub use crate::system::description as story;
    pub use crate::system::{
        BASELINE_FAULTS as MINIMUM, FsyncPolicy as Fsync, baseline_faults_without as minimum_without,
    };
}

impl crate::hash_ring::HashRing {
    #[doc(hidden)]
    pub fn of(nodes: &[Arc<str>]) -> crate::hash_ring::HashRing {
        Self::new(nodes)
    }
}

#[doc(hidden)]
impl Membership {
    pub fn heard(&self, from: Arc<str>, heartbeat: Heartbeat) -> Heartbeat {
        self.handle_heartbeat(from, heartbeat)
    }

    pub fn up(&self) -> Vec<Arc<str>> {
        self.live_peers()
    }

    pub fn known(&self) -> std::collections::BTreeSet<Arc<str>> {
        self.known_nodes()
    }

    pub async fn watch<F, Fut>(self, send_heartbeat: F)
    where
        F: Fn(Arc<str>, Heartbeat) -> Fut + Clone + 'static,
        Fut: Future<Output = Result<Heartbeat, call::CallError>> + 'static,
    {
        self.run_heartbeats(send_heartbeat).await;
    }

    pub async fn watch_through<Q: Message, R: Message>(
        self,
        peers: Peers<Q, R>,
        to_request: fn(Heartbeat) -> Q,
        from_response: fn(R) -> Option<Heartbeat>,
    ) {
        self.run_heartbeats_over(peers, to_request, from_response).await;
    }
}

/// Old names of items in `crate`.
pub(crate) mod in_root {
    pub use crate::broken_nodes as planted;
}

/// Old names of items in `crate::hash_ring`.
pub(crate) mod in_hash_ring {
    pub use crate::hash_ring::HashRing as Ring;
}

/// Old names of items in `crate::leader`.
pub(crate) mod in_leader {
    pub use crate::leader::{JobRun as Act, buggy as weakened};
}

/// Old names of items in `crate::mailbox`.
pub(crate) mod in_mailbox {
    pub use crate::mailbox::ReceivedMessage as Letter;
}

/// Old names of items in `crate::map_reduce`.
pub(crate) mod in_map_reduce {
    pub use crate::map_reduce::WordCounts as Counts;
}

/// Old names of items in `crate::raft`.
pub(crate) mod in_raft {
    pub use crate::raft::buggy as weakened;
}

/// Old names of items in `crate::shortener::atomic_commit`.
pub(crate) mod in_shortener_atomic_commit {
    pub use crate::shortener::atomic_commit::buggy as weakened;
}

/// Old names of items in `crate::shortener::crdt`.
pub(crate) mod in_shortener_crdt {
    pub use crate::shortener::crdt::buggy as weakened;
}

/// Old names of items in `crate::shortener::quorum`.
pub(crate) mod in_shortener_quorum {
    pub use crate::shortener::quorum::buggy as weakened;
}

/// Old names of items in `crate::shortener::redis`.
pub(crate) mod in_shortener_redis {
    pub use crate::shortener::redis::buggy as weakened;
}

/// Old names of items in `crate::shortener::tables`.
pub(crate) mod in_shortener_tables {
    pub use crate::shortener::tables::buggy as weakened;
}

/// Old names of items in `crate::supervisor`.
pub(crate) mod in_supervisor {
    pub use crate::supervisor::buggy as weakened;
}
