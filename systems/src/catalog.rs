//! The tables of built-in systems.

use netsplit_runtime::catalog::Catalog;

use crate::map_reduce;
use crate::ping_pong;
use crate::shortener;
use crate::supervisor;
use crate::system::System;
use crate::{groups, leader, mailbox, registry as names};

/// The built-in systems. The first entry is the default.
pub const SYSTEMS: &[System] = &[
    shortener::redis::REDIS,
    shortener::redis::weakened::REDIS_EVERYSEC,
    shortener::redis::weakened::STALE_CACHE,
    shortener::cached::broadcast::REDIS_CACHE,
    shortener::cached::broadcast::CACHE_FILL_RACE,
    shortener::cached::owner::REDIS_RING,
    shortener::failover::REDIS_FAILOVER,
    shortener::failover::REDIS_WAIT,
    shortener::failover::REDIS_WAIT_LONGEST,
    shortener::quorum::QUORUM,
    shortener::quorum::weakened::QUORUM_NO_WRITE_BACK,
    shortener::quorum::weakened::QUORUM_WEAK,
    shortener::quorum::weakened::QUORUM_LWW,
    shortener::quorum::weakened::QUORUM_SLOPPY,
    shortener::quorum::weakened::QUORUM_SLOPPY_LWW,
    shortener::crdt::CRDT,
    shortener::crdt::weakened::CRDT_LOSSY,
    shortener::raft::RAFT,
    shortener::raft::weakened::RAFT_STALE_READ,
    shortener::raft::weakened::RAFT_NO_FSYNC,
    shortener::raft::weakened::RAFT_REPLY_BEFORE_COMMIT,
    shortener::tables::TABLES,
    shortener::tables::TABLES_MAJORITY,
    ping_pong::PING_PONG,
    ping_pong::PING_PONG_DURABLE,
    ping_pong::PING_PONG_VOLATILE,
    leader::LEADER,
    leader::weakened::LEADER_NO_FENCE,
    leader::weakened::LEADER_WALL_CLOCK,
    map_reduce::MAP_REDUCE,
    map_reduce::MAP_REDUCE_NO_IDS,
    names::available::REGISTRY,
    names::available::REGISTRY_UNRESOLVED,
    names::consistent::REGISTRY_RAFT,
    supervisor::SUPERVISOR,
    groups::GROUPS,
    groups::GROUPS_NO_MONITOR,
    groups::partial_mesh::GROUPS_PARTIAL_MESH,
    mailbox::MAILBOX,
    mailbox::MAILBOX_RESEND,
    shortener::atomic_commit::TWO_PHASE_COMMIT,
    shortener::atomic_commit::THREE_PHASE_COMMIT,
];

/// Additional buggy variants, each with a deliberate bug that netsplit must find. The correct implementations are in
/// [`SYSTEMS`].
pub const BUGGY_VARIANTS: &[System] = &[
    shortener::redis::weakened::REDIS_RESEND,
    shortener::redis::weakened::REDIS_CAS_RACE,
    shortener::redis::weakened::REDIS_TORN_MULTI,
    shortener::cached::broadcast::REDIS_CACHE_DEAF,
    shortener::cached::owner::REDIS_RING_TWICE,
    shortener::quorum::weakened::QUORUM_OFF_BY_ONE,
    shortener::quorum::weakened::QUORUM_NO_FSYNC,
    shortener::quorum::weakened::QUORUM_TIED,
    shortener::quorum::weakened::QUORUM_SLOPPY_FORGETFUL,
    shortener::crdt::weakened::CRDT_SUM,
    shortener::crdt::weakened::CRDT_NO_FSYNC,
    shortener::crdt::weakened::CRDT_RESURRECTS,
    shortener::raft::weakened::RAFT_MINORITY_COMMIT,
    shortener::raft::weakened::RAFT_ANY_LEADER,
    shortener::raft::weakened::RAFT_REPEATS,
    supervisor::weakened::SUPERVISOR_REPLACES,
    supervisor::weakened::SUPERVISOR_NO_RESUME,
    supervisor::weakened::SUPERVISOR_BOTH_STAY,
    supervisor::weakened::SUPERVISOR_NO_FSYNC,
    shortener::atomic_commit::weakened::TWO_PHASE_COMMIT_FORGETFUL,
    shortener::atomic_commit::weakened::TWO_PHASE_COMMIT_BROKEN_PROMISE,
    shortener::atomic_commit::weakened::TWO_PHASE_COMMIT_EARLY_RELEASE,
    shortener::atomic_commit::weakened::TWO_PHASE_COMMIT_IMPATIENT,
    shortener::atomic_commit::weakened::TWO_PHASE_COMMIT_TORN_LOG,
    shortener::tables::weakened::TABLES_DIRTY_READ,
    shortener::tables::weakened::TABLES_LOCAL_LOCK,
    shortener::tables::weakened::TABLES_NO_SYNC,
    shortener::tables::weakened::TABLES_EARLY_START,
    leader::weakened::LEADER_DOUBLE_VOTE,
    shortener::tables::weakened::TABLES_FORCE_LOAD,
    supervisor::weakened::SUPERVISOR_NO_HANDOFF,
];

/// Deliberately broken systems for netsplit's own tests. They are hidden from all listings.
const TEST_SYSTEMS: &[System] = &[
    crate::planted::REAL_CLOCK,
    crate::planted::NO_RECOVERY,
    crate::planted::PANICS,
    crate::planted::HANGS,
    crate::planted::ABORTS,
    crate::planted::EXHAUSTS_MEMORY,
];

inventory::submit! {
    Catalog { systems: SYSTEMS, buggy_variants: BUGGY_VARIANTS, unlisted: TEST_SYSTEMS, bugs: crate::system::bugs::BUGS }
}
