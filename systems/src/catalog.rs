//! The tables of built-in systems.

use netsplit_runtime::catalog::Catalog;
use netsplit_runtime::system::parameters::Design;

use crate::map_reduce;
use crate::ping_pong;
use crate::shortener;
use crate::supervisor;
use crate::system::System;
use crate::{groups, leader, mailbox, registry as names};

/// The built-in systems. The first entry is the default.
pub const SYSTEMS: &[System] = &[
    shortener::redis::REDIS,
    shortener::redis::buggy::REDIS_EVERYSEC,
    shortener::redis::buggy::STALE_CACHE,
    shortener::cached::broadcast::REDIS_CACHE,
    shortener::cached::broadcast::CACHE_FILL_RACE,
    shortener::cached::owner::REDIS_RING,
    shortener::failover::REDIS_FAILOVER,
    shortener::failover::REDIS_WAIT,
    shortener::failover::REDIS_WAIT_LONGEST,
    shortener::quorum::QUORUM,
    shortener::quorum::buggy::QUORUM_NO_WRITE_BACK,
    shortener::quorum::buggy::QUORUM_WEAK,
    shortener::quorum::buggy::QUORUM_LWW,
    shortener::quorum::buggy::QUORUM_SLOPPY,
    shortener::quorum::buggy::QUORUM_SLOPPY_LWW,
    shortener::crdt::CRDT,
    shortener::crdt::buggy::CRDT_LOSSY,
    shortener::raft::RAFT,
    shortener::raft::buggy::RAFT_STALE_READ,
    shortener::raft::buggy::RAFT_NO_FSYNC,
    shortener::raft::buggy::RAFT_REPLY_BEFORE_COMMIT,
    shortener::tables::TABLES,
    shortener::tables::TABLES_MAJORITY,
    ping_pong::PING_PONG,
    ping_pong::PING_PONG_DURABLE,
    ping_pong::PING_PONG_VOLATILE,
    leader::LEADER,
    leader::buggy::LEADER_NO_FENCE,
    leader::buggy::LEADER_WALL_CLOCK,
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
    shortener::redis::buggy::REDIS_RESEND,
    shortener::redis::buggy::REDIS_CAS_RACE,
    shortener::redis::buggy::REDIS_TORN_MULTI,
    shortener::cached::broadcast::REDIS_CACHE_DEAF,
    shortener::cached::owner::REDIS_RING_TWICE,
    shortener::quorum::buggy::QUORUM_OFF_BY_ONE,
    shortener::quorum::buggy::QUORUM_NO_FSYNC,
    shortener::quorum::buggy::QUORUM_TIED,
    shortener::quorum::buggy::QUORUM_SLOPPY_FORGETFUL,
    shortener::crdt::buggy::CRDT_SUM,
    shortener::crdt::buggy::CRDT_NO_FSYNC,
    shortener::crdt::buggy::CRDT_RESURRECTS,
    shortener::raft::buggy::RAFT_MINORITY_COMMIT,
    shortener::raft::buggy::RAFT_ANY_LEADER,
    shortener::raft::buggy::RAFT_REPEATS,
    supervisor::buggy::SUPERVISOR_REPLACES,
    supervisor::buggy::SUPERVISOR_NO_RESUME,
    supervisor::buggy::SUPERVISOR_BOTH_STAY,
    supervisor::buggy::SUPERVISOR_NO_FSYNC,
    shortener::atomic_commit::buggy::TWO_PHASE_COMMIT_FORGETFUL,
    shortener::atomic_commit::buggy::TWO_PHASE_COMMIT_BROKEN_PROMISE,
    shortener::atomic_commit::buggy::TWO_PHASE_COMMIT_EARLY_RELEASE,
    shortener::atomic_commit::buggy::TWO_PHASE_COMMIT_IMPATIENT,
    shortener::atomic_commit::buggy::TWO_PHASE_COMMIT_TORN_LOG,
    shortener::tables::buggy::TABLES_DIRTY_READ,
    shortener::tables::buggy::TABLES_LOCAL_LOCK,
    shortener::tables::buggy::TABLES_NO_SYNC,
    shortener::tables::buggy::TABLES_EARLY_START,
    leader::buggy::LEADER_DOUBLE_VOTE,
    shortener::tables::buggy::TABLES_FORCE_LOAD,
    supervisor::buggy::SUPERVISOR_NO_HANDOFF,
];

/// Deliberately broken systems for netsplit's own tests. They are hidden from all listings.
const TEST_SYSTEMS: &[System] = &[
    crate::broken_nodes::REAL_CLOCK,
    crate::broken_nodes::NO_RECOVERY,
    crate::broken_nodes::PANICS,
    crate::broken_nodes::HANGS,
    crate::broken_nodes::ABORTS,
    crate::broken_nodes::EXHAUSTS_MEMORY,
];

const DESIGNS: &[Design] = &[
    shortener::redis::parameters::DESIGN,
    shortener::cached::parameters::BROADCAST_DESIGN,
    shortener::cached::parameters::RING_DESIGN,
    shortener::failover::parameters::DESIGN,
    shortener::quorum::parameters::DESIGN,
    shortener::crdt::parameters::DESIGN,
    crate::raft::parameters::DESIGN,
];

inventory::submit! {
    Catalog {
        systems: SYSTEMS,
        buggy_variants: BUGGY_VARIANTS,
        unlisted: TEST_SYSTEMS,
        bugs: crate::system::bugs::BUGS,
        designs: DESIGNS,
    }
}
