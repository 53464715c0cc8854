//! The deliberate bug of each buggy variant, and its location in the source code.
//!
//! A marker comment precedes the line of each bug. The line numbers are computed from these markers at compile time, so
//! they cannot become outdated, and a missing marker is a compile error. The marker says "Trade-off" instead of
//! "Deliberate bug" if people run such a design on purpose.

pub use netsplit_runtime::catalog::DeliberateBug;

/// Returns the number of the line that follows `marker`.
const fn line_after(source: &str, marker: &str) -> Option<usize> {
    let (mut remaining_bytes, marker) = (source.as_bytes(), marker.as_bytes());
    let (mut line_number, mut matched_len) = (1, 0);
    while let [byte, tail @ ..] = remaining_bytes {
        remaining_bytes = tail;
        if *byte == b'\n' {
            line_number += 1;
        }
        matched_len = if *byte == marker[matched_len] { matched_len + 1 } else { 0 };
        if matched_len == marker.len() {
            return Some(line_number + 1);
        }
    }
    None
}

/// Describes a bug in a file of this crate, or in a file of `netsplit-runtime` that exports its source code as a
/// constant.
macro_rules! bug {
    ($system:literal, $file:literal, $description:literal) => {
        bug!($system, concat!("systems/src/", $file), include_str!(concat!("../", $file)), $description)
    };
    ($system:literal, $path:expr, $source:expr, $description:literal) => {
        DeliberateBug {
            system: $system,
            description: $description,
            path: $path,
            line: const {
                match line_after($source, concat!("Deliberate bug in `", $system, "`.")) {
                    Some(line) => line,
                    None => line_after($source, concat!("Trade-off in `", $system, "`."))
                        .expect("the source file has a marker comment for this variant"),
                }
            },
        }
    };
}

/// The deliberate bug of each buggy variant.
pub(crate) static BUGS: &[DeliberateBug] = &[
    bug!(
        "cache-fill-race",
        "shortener/cached/broadcast.rs",
        "an invalidation has no version, so it cannot stop a slow read from caching the old value afterward"
    ),
    bug!(
        "crdt-lossy",
        "shortener/crdt/store.rs",
        "a node overwrites its own copy of a link with a peer's copy instead of merging the two"
    ),
    bug!("crdt-no-fsync", "shortener/crdt/store.rs", "a node acknowledges a write before syncing it to disk"),
    bug!("crdt-resurrects", "shortener/crdt/store.rs", "merging two replicas ignores deletions"),
    bug!("crdt-sum", "shortener/crdt/store.rs", "merging two replicas adds their counts instead of taking the maximum"),
    bug!(
        "groups-no-monitor",
        "membership/roster.rs",
        "a node does not remove a peer's group members when that peer goes down or restarts"
    ),
    bug!("leader-double-vote", "leader/voter.rs", "a node forgets its votes when it restarts"),
    bug!("leader-no-fence", "leader/voter.rs", "the storage does not check fencing tokens"),
    bug!("leader-wall-clock", "leader/mod.rs", "leases are timed by each node's wall clock, which can jump"),
    bug!(
        "mailbox-resend",
        "mailbox/channel.rs",
        "each message is retried on its own, and later messages do not wait for it"
    ),
    bug!("map-reduce-no-ids", "map_reduce/reducer.rs", "a reducer does not check which chunk a result belongs to"),
    bug!("ping-pong-volatile", "ping_pong/producer.rs", "a producer keeps its count only in memory"),
    bug!(
        "quorum-lww",
        "shortener/quorum/version.rs",
        "the write with the highest wall-clock timestamp wins, even if it happened first"
    ),
    bug!("quorum-no-fsync", "shortener/quorum/replica.rs", "replicas acknowledge a write before syncing it to disk"),
    bug!(
        "quorum-no-write-back",
        "shortener/quorum/register.rs",
        "a read returns a value without first copying it to a majority (read repair)"
    ),
    bug!(
        "quorum-off-by-one",
        "shortener/quorum/buggy.rs",
        "a write waits for too few replicas to overlap with every read (R + W = N)"
    ),
    bug!(
        "quorum-sloppy",
        "shortener/quorum/coordinator.rs",
        "a node stands in for replicas that it cannot reach and counts them toward the quorum (a sloppy quorum)"
    ),
    bug!(
        "quorum-sloppy-forgetful",
        "shortener/quorum/coordinator.rs",
        "a node that stores a write for an unreachable replica (a hint) drops it after one failed delivery"
    ),
    bug!(
        "quorum-sloppy-lww",
        "shortener/quorum/buggy.rs",
        "the write with the highest wall-clock timestamp wins, even if it happened first"
    ),
    bug!(
        "quorum-tied",
        "shortener/quorum/version.rs",
        "version numbers have no tiebreaker, so each replica keeps whichever of two concurrent writes arrives first"
    ),
    bug!("quorum-weak", "shortener/quorum/buggy.rs", "reads and writes wait for only one replica (R + W ≤ N)"),
    bug!(
        "raft-any-leader",
        "raft/election.rs",
        "nodes vote for a candidate without checking that its log is up to date"
    ),
    bug!(
        "raft-minority-commit",
        "raft/replication.rs",
        "the leader commits an entry when one node fewer than a majority has it"
    ),
    bug!("raft-no-fsync", "raft/node.rs", "nodes respond before syncing their log to disk"),
    bug!("raft-repeats", "raft/node.rs", "the state machine does not check for duplicates"),
    bug!(
        "raft-reply-before-commit",
        "raft/node.rs",
        "the leader responds to a read or a write before a majority has stored the command"
    ),
    bug!("raft-stale-read", "raft/node.rs", "every node serves reads from its local state without asking the leader"),
    bug!(
        "redis-cache-deaf",
        "shortener/cached/broadcast.rs",
        "a node never revalidates its cache against Redis, so it relies on receiving every update"
    ),
    bug!("redis-cas-race", "shortener/redis/mod.rs", "compare-and-set is a separate read and write without WATCH"),
    bug!(
        "redis-everysec",
        "systems/runtime/src/redis/host.rs",
        crate::redis::HOST_SOURCE,
        "Redis acknowledges writes immediately but syncs them to disk only once per second"
    ),
    bug!(
        "redis-failover",
        "shortener/failover/primary.rs",
        "the primary responds without waiting for any replica, even if another node has replaced it"
    ),
    bug!("redis-resend", "shortener/redis/mod.rs", "a node sends a command again when Redis does not respond in time"),
    bug!("redis-ring-twice", "shortener/cached/owner.rs", "a link's owner does not check idempotency keys"),
    bug!(
        "redis-stale-cache",
        "shortener/redis/variant.rs",
        "each node serves reads from a cache that is never invalidated"
    ),
    bug!(
        "redis-torn-multi",
        "systems/runtime/src/redis/aof.rs",
        crate::redis::AOF_SOURCE,
        "recovery leaves a half-written transaction open in the append-only file, so the next recovery treats later \
         writes as part of it"
    ),
    bug!(
        "redis-wait",
        "shortener/failover/primary.rs",
        "WAIT delays only the acknowledgment. The primary serves data that no majority has confirmed, and a failover \
         can promote a replica that lacks a write"
    ),
    bug!(
        "redis-wait-longest",
        "shortener/failover/server.rs",
        "when two primaries meet, the longer log wins regardless of its epoch"
    ),
    bug!("registry-unresolved", "registry/available.rs", "name conflicts are never resolved"),
    bug!(
        "supervisor-both-stay",
        "supervisor/handoff.rs",
        "when two nodes run the same child process, neither node stops its instance"
    ),
    bug!(
        "supervisor-no-fsync",
        "supervisor/handoff.rs",
        "nodes acknowledge a new process or a job before syncing it to disk"
    ),
    bug!("supervisor-no-handoff", "supervisor/handoff.rs", "a child process moves to another node without its state"),
    bug!("supervisor-no-resume", "supervisor/mod.rs", "a restarted node does not resume its child processes"),
    bug!(
        "supervisor-replaces",
        "supervisor/handoff.rs",
        "when a child process moves to a node that already runs it, the incoming state overwrites the local state"
    ),
    bug!("tables-dirty-read", "shortener/tables/transaction.rs", "transactions do not take read locks"),
    bug!(
        "tables-early-start",
        "shortener/tables/transaction.rs",
        "a starting node serves reads before it has loaded the latest tables"
    ),
    bug!(
        "tables-force-load",
        "shortener/tables/loader.rs",
        "a starting node waits only half a second for replicas that may be newer, and then loads its own tables"
    ),
    bug!("tables-local-lock", "shortener/tables/transaction.rs", "a write locks only the local replica"),
    bug!("tables-no-sync", "shortener/tables/replica.rs", "a commit is acknowledged before it is synced to disk"),
    bug!(
        "three-phase-commit",
        "shortener/atomic_commit/recovery.rs",
        "participants that cannot reach the coordinator assume that it has crashed, and decide without it"
    ),
    bug!(
        "two-phase-commit-broken-promise",
        "shortener/atomic_commit/shard.rs",
        "a participant votes yes without saving the transaction to disk"
    ),
    bug!(
        "two-phase-commit-early-release",
        "shortener/atomic_commit/shard.rs",
        "a participant releases its locks as soon as it votes, before its writes are applied"
    ),
    bug!(
        "two-phase-commit-forgetful",
        "shortener/atomic_commit/coordinator.rs",
        "the coordinator does not save its commit decision to disk, so after a restart it tells participants to abort"
    ),
    bug!(
        "two-phase-commit-impatient",
        "shortener/atomic_commit/recovery.rs",
        "a participant that voted yes aborts if it cannot reach the coordinator"
    ),
    bug!(
        "two-phase-commit-torn-log",
        "shortener/atomic_commit/mod.rs",
        "recovery leaves a half-written record in the log and appends after it, so the next recovery cannot read the \
         later records"
    ),
];
