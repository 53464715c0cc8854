//! The tables of built-in systems.

mod derived;

use netsplit_runtime::catalog::Catalog;
use netsplit_runtime::system::parameters::Design;

use self::derived::Entry::{self, Correct, Flawed};
pub use self::derived::FLAWS;
use self::derived::systems;
use crate::system::System;
use crate::{groups, leader, mailbox, map_reduce, ping_pong, raft, registry as names, shortener, supervisor};

/// The built-in systems. The first entry is the default.
pub const SYSTEMS: &[System] = &systems::<{ MAIN_ENTRIES.len() }>(MAIN_ENTRIES);

const MAIN_ENTRIES: &[Entry] = &[
    Correct(&shortener::redis::REDIS),
    Flawed(&shortener::redis::buggy::REDIS_EVERYSEC_FLAW),
    Flawed(&shortener::redis::buggy::STALE_CACHE_FLAW),
    Correct(&shortener::cached::broadcast::REDIS_CACHE),
    Flawed(&shortener::cached::broadcast::CACHE_FILL_RACE_FLAW),
    Correct(&shortener::cached::owner::REDIS_RING),
    Flawed(&shortener::failover::REDIS_FAILOVER_FLAW),
    Flawed(&shortener::failover::REDIS_WAIT_FLAW),
    Flawed(&shortener::failover::REDIS_WAIT_LONGEST_FLAW),
    Correct(&shortener::quorum::QUORUM),
    Flawed(&shortener::quorum::buggy::QUORUM_NO_WRITE_BACK_FLAW),
    Flawed(&shortener::quorum::buggy::QUORUM_WEAK_FLAW),
    Flawed(&shortener::quorum::buggy::QUORUM_LWW_FLAW),
    Flawed(&shortener::quorum::buggy::QUORUM_SLOPPY_FLAW),
    Flawed(&shortener::quorum::buggy::QUORUM_SLOPPY_LWW_FLAW),
    Correct(&shortener::crdt::CRDT),
    Flawed(&shortener::crdt::buggy::CRDT_LOSSY_FLAW),
    Correct(&raft::RAFT),
    Flawed(&raft::buggy::RAFT_STALE_READ_FLAW),
    Flawed(&raft::buggy::RAFT_NO_FSYNC_FLAW),
    Flawed(&raft::buggy::RAFT_REPLY_BEFORE_COMMIT_FLAW),
    Correct(&shortener::tables::TABLES),
    Correct(&shortener::tables::TABLES_MAJORITY),
    Correct(&ping_pong::PING_PONG),
    Correct(&ping_pong::PING_PONG_DURABLE),
    Flawed(&ping_pong::PING_PONG_VOLATILE_FLAW),
    Correct(&leader::LEADER),
    Flawed(&leader::buggy::LEADER_NO_FENCE_FLAW),
    Flawed(&leader::buggy::LEADER_WALL_CLOCK_FLAW),
    Correct(&map_reduce::MAP_REDUCE),
    Flawed(&map_reduce::MAP_REDUCE_NO_IDS_FLAW),
    Correct(&names::available::REGISTRY),
    Flawed(&names::available::REGISTRY_UNRESOLVED_FLAW),
    Correct(&names::consistent::REGISTRY_RAFT),
    Correct(&supervisor::SUPERVISOR),
    Correct(&groups::GROUPS),
    Flawed(&groups::GROUPS_NO_MONITOR_FLAW),
    Correct(&groups::partial_mesh::GROUPS_PARTIAL_MESH),
    Correct(&mailbox::MAILBOX),
    Flawed(&mailbox::MAILBOX_RESEND_FLAW),
    Correct(&shortener::atomic_commit::TWO_PHASE_COMMIT),
    Flawed(&shortener::atomic_commit::THREE_PHASE_COMMIT_FLAW),
];

/// Additional buggy variants, each with a deliberate bug that netsplit must find. The correct implementations are in
/// [`SYSTEMS`].
pub const BUGGY_VARIANTS: &[System] = &systems::<{ OTHER_ENTRIES.len() }>(OTHER_ENTRIES);

const OTHER_ENTRIES: &[Entry] = &[
    Flawed(&shortener::redis::buggy::REDIS_RESEND_FLAW),
    Flawed(&shortener::redis::buggy::REDIS_CAS_RACE_FLAW),
    Flawed(&shortener::redis::buggy::REDIS_TORN_MULTI_FLAW),
    Flawed(&shortener::cached::broadcast::REDIS_CACHE_DEAF_FLAW),
    Flawed(&shortener::cached::owner::REDIS_RING_TWICE_FLAW),
    Flawed(&shortener::quorum::buggy::QUORUM_OFF_BY_ONE_FLAW),
    Flawed(&shortener::quorum::buggy::QUORUM_NO_FSYNC_FLAW),
    Flawed(&shortener::quorum::buggy::QUORUM_TIED_FLAW),
    Flawed(&shortener::quorum::buggy::QUORUM_SLOPPY_FORGETFUL_FLAW),
    Flawed(&shortener::crdt::buggy::CRDT_SUM_FLAW),
    Flawed(&shortener::crdt::buggy::CRDT_NO_FSYNC_FLAW),
    Flawed(&shortener::crdt::buggy::CRDT_RESURRECTS_FLAW),
    Flawed(&raft::buggy::RAFT_MINORITY_COMMIT_FLAW),
    Flawed(&raft::buggy::RAFT_ANY_LEADER_FLAW),
    Flawed(&raft::buggy::RAFT_REPEATS_FLAW),
    Flawed(&supervisor::buggy::SUPERVISOR_REPLACES_FLAW),
    Flawed(&supervisor::buggy::SUPERVISOR_NO_RESUME_FLAW),
    Flawed(&supervisor::buggy::SUPERVISOR_BOTH_STAY_FLAW),
    Flawed(&supervisor::buggy::SUPERVISOR_NO_FSYNC_FLAW),
    Flawed(&shortener::atomic_commit::buggy::TWO_PHASE_COMMIT_FORGETFUL_FLAW),
    Flawed(&shortener::atomic_commit::buggy::TWO_PHASE_COMMIT_BROKEN_PROMISE_FLAW),
    Flawed(&shortener::atomic_commit::buggy::TWO_PHASE_COMMIT_EARLY_RELEASE_FLAW),
    Flawed(&shortener::atomic_commit::buggy::TWO_PHASE_COMMIT_IMPATIENT_FLAW),
    Flawed(&shortener::atomic_commit::buggy::TWO_PHASE_COMMIT_TORN_LOG_FLAW),
    Flawed(&shortener::tables::buggy::TABLES_DIRTY_READ_FLAW),
    Flawed(&shortener::tables::buggy::TABLES_LOCAL_LOCK_FLAW),
    Flawed(&shortener::tables::buggy::TABLES_NO_SYNC_FLAW),
    Flawed(&shortener::tables::buggy::TABLES_EARLY_START_FLAW),
    Flawed(&leader::buggy::LEADER_DOUBLE_VOTE_FLAW),
    Flawed(&shortener::tables::buggy::TABLES_FORCE_LOAD_FLAW),
    Flawed(&supervisor::buggy::SUPERVISOR_NO_HANDOFF_FLAW),
    Flawed(&shortener::quorum::buggy_operations::QUORUM_SERVES_EMPTY_FLAW),
    Flawed(&shortener::quorum::buggy_operations::QUORUM_ONE_SOURCE_FLAW),
    Flawed(&shortener::quorum::buggy_operations::QUORUM_NO_CRASH_VECTORS_FLAW),
    Flawed(&shortener::quorum::buggy_operations::QUORUM_ONE_LIST_FLAW),
    Flawed(&raft::buggy::RAFT_EMPTY_VOTES_FLAW),
    Flawed(&raft::buggy::RAFT_EARLY_CHANGE_FLAW),
    Flawed(&shortener::crdt::buggy::CRDT_REUSED_ACTOR_FLAW),
    Flawed(&shortener::cached::owner::REDIS_RING_RETURNS_STALE_FLAW),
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
        flawed_variants: &derived::VARIANTS,
        bugs: &derived::BUGS,
        designs: DESIGNS,
    }
}
