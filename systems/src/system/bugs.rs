//! The deliberate bug of each buggy variant, and its location in the source code.
//!
//! A marker comment precedes the line of each bug. The line numbers are computed from these markers at compile time, so
//! they cannot become outdated, and a missing marker is a compile error.

pub use netsplit_runtime::catalog::DeliberateBug;

/// Returns the number of the line that follows `marker`.
const fn line_after(source: &str, marker: &str) -> usize {
    let (mut remaining_bytes, marker) = (source.as_bytes(), marker.as_bytes());
    let (mut line_number, mut matched_len) = (1, 0);
    while let [byte, tail @ ..] = remaining_bytes {
        remaining_bytes = tail;
        if *byte == b'\n' {
            line_number += 1;
        }
        matched_len = if *byte == marker[matched_len] { matched_len + 1 } else { 0 };
        if matched_len == marker.len() {
            return line_number + 1;
        }
    }
    panic!("the source file has no marker comment for this variant");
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
            line: const { line_after($source, concat!("Deliberate bug in `", $system, "`.")) },
        }
    };
}

/// The deliberate bug of each buggy variant.
pub(crate) static BUGS: &[DeliberateBug] = &[
    bug!(
        "cache-fill-race",
        "shortener/cached/broadcast.rs",
        "a write deletes the cache entry and broadcasts an invalidation with no version. A slow read can then cache \
         an old value until the next update"
    ),
    bug!(
        "crdt-lossy",
        "shortener/crdt/store.rs",
        "a node overwrites its own copy of a link with a peer's copy instead of merging the two. Updates that only \
         the node had can be lost"
    ),
    bug!(
        "crdt-no-fsync",
        "shortener/crdt/store.rs",
        "a node acknowledges a write before syncing it to disk. A power loss can erase the write from every node \
         that has not synced it"
    ),
    bug!(
        "crdt-resurrects",
        "shortener/crdt/store.rs",
        "merging two replicas ignores deletions. A replica that still has a removed URL can bring it back"
    ),
    bug!(
        "crdt-sum",
        "shortener/crdt/store.rs",
        "merging two replicas adds their counts instead of taking the maximum. Repeated merges can count the same \
         visit again"
    ),
    bug!(
        "groups-no-monitor",
        "membership/roster.rs",
        "a node does not remove a peer's group members when that peer goes down or restarts. The members die with \
         their own node, but the other nodes can keep listing them"
    ),
    bug!(
        "leader-double-vote",
        "leader/voter.rs",
        "a node forgets its votes when it restarts. It can then vote again, so a second leader can get the same \
         fencing token or a lower one"
    ),
    bug!(
        "leader-no-fence",
        "leader/voter.rs",
        "the storage does not check fencing tokens. A leader whose lease has expired can still write after a new \
         leader has taken over"
    ),
    bug!(
        "leader-wall-clock",
        "leader/mod.rs",
        "leases are timed by each node's wall clock, and the storage does not check fencing tokens. After a clock \
         jump, a pause or a delay, an old leader can still write although a new leader has taken over"
    ),
    bug!(
        "mailbox-resend",
        "mailbox/channel.rs",
        "each message is retried on its own, and later messages do not wait for it. A retried message can arrive \
         after a later message"
    ),
    bug!(
        "map-reduce-no-ids",
        "map_reduce/reducer.rs",
        "a reducer does not check which chunk a result belongs to. A result that is delivered again is counted again"
    ),
    bug!(
        "ping-pong-volatile",
        "ping_pong/producer.rs",
        "a producer keeps its count only in memory. After a crash, it counts from zero again"
    ),
    bug!(
        "quorum-lww",
        "shortener/quorum/version.rs",
        "the write with the highest wall-clock timestamp wins. If clocks differ, a newer write can get a lower \
         timestamp and lose to an older write"
    ),
    bug!(
        "quorum-no-fsync",
        "shortener/quorum/replica.rs",
        "replicas acknowledge a write before syncing it to disk. After a power loss, a majority can lack an \
         acknowledged write"
    ),
    bug!(
        "quorum-no-write-back",
        "shortener/quorum/register.rs",
        "a read returns a value without first copying it to a majority (read repair). While a write has reached only \
         a minority, one read can see it and a later read can miss it"
    ),
    bug!(
        "quorum-off-by-one",
        "shortener/quorum/buggy.rs",
        "a write waits for too few replicas to overlap with every read (R + W = N). A read can reach only replicas \
         that do not have the write"
    ),
    bug!(
        "quorum-sloppy",
        "shortener/quorum/coordinator.rs",
        "a node stands in for replicas that it cannot reach and counts them toward the quorum (a sloppy quorum). A \
         read and a write can then succeed without sharing any replica"
    ),
    bug!(
        "quorum-sloppy-forgetful",
        "shortener/quorum/coordinator.rs",
        "a node that stores a write for an unreachable replica (a hint) drops it after one failed delivery. An \
         acknowledged write may never reach a majority"
    ),
    bug!(
        "quorum-sloppy-lww",
        "shortener/quorum/buggy.rs",
        "a node stands in for replicas that it cannot reach (a sloppy quorum), and the highest wall-clock timestamp \
         wins. A read can miss a write, and one write can silently replace another"
    ),
    bug!(
        "quorum-tied",
        "shortener/quorum/version.rs",
        "version numbers have no tiebreaker. Two writes can get the same version, and each replica then keeps \
         whichever write arrives first"
    ),
    bug!(
        "quorum-weak",
        "shortener/quorum/buggy.rs",
        "reads and writes wait for only one replica (R + W ≤ N). A read can use a replica that the latest write has \
         not reached"
    ),
    bug!(
        "raft-any-leader",
        "raft/election.rs",
        "nodes vote for a candidate without checking that its log is up to date. A node that lacks committed entries \
         can become leader and overwrite them"
    ),
    bug!(
        "raft-minority-commit",
        "raft/replication.rs",
        "the leader commits an entry when one node fewer than a majority has it. The remaining nodes can elect a \
         leader that lacks the entry"
    ),
    bug!(
        "raft-no-fsync",
        "raft/node.rs",
        "nodes respond before syncing their log to disk. A power loss can erase entries and votes that other nodes \
         already rely on"
    ),
    bug!(
        "raft-repeats",
        "raft/node.rs",
        "the state machine does not check for duplicates. A retried command can be applied twice"
    ),
    bug!(
        "raft-reply-before-commit",
        "raft/node.rs",
        "the leader acknowledges a write before a majority has stored it. Reads can miss the write, and a new leader \
         can overwrite it"
    ),
    bug!(
        "raft-stale-read",
        "raft/node.rs",
        "every node serves reads from its local state without asking the leader. A node that lags behind can return \
         an old value"
    ),
    bug!(
        "redis-cache-deaf",
        "shortener/cached/broadcast.rs",
        "a node never revalidates its cache against Redis. If it misses the broadcast of an update, it can keep \
         serving the old value"
    ),
    bug!(
        "redis-cas-race",
        "shortener/redis.rs",
        "compare-and-set is a separate read and write without WATCH. It overwrites any update that happens between \
         the two steps"
    ),
    bug!(
        "redis-everysec",
        "systems/runtime/src/redis/host.rs",
        crate::redis::HOST_SOURCE,
        "Redis acknowledges writes immediately but syncs them to disk only once per second. A power loss can erase \
         the writes since the last sync"
    ),
    bug!(
        "redis-failover",
        "shortener/failover/primary.rs",
        "the primary responds without waiting for any replica. After a failover, the new primary can lack writes that \
         the old primary acknowledged, and the old primary can keep serving outdated data"
    ),
    bug!(
        "redis-resend",
        "shortener/redis.rs",
        "a node sends a command again when Redis does not respond in time. Redis can execute both copies"
    ),
    bug!(
        "redis-ring-twice",
        "shortener/cached/owner.rs",
        "a link's owner does not check idempotency keys. A duplicated request is executed twice, and the client can \
         receive the result of either copy"
    ),
    bug!(
        "redis-stale-cache",
        "shortener/redis.rs",
        "each node serves reads from a cache that is never invalidated. The node can keep returning the old value \
         after an update"
    ),
    bug!(
        "redis-torn-multi",
        "systems/runtime/src/redis/aof.rs",
        crate::redis::AOF_SOURCE,
        "recovery leaves a half-written transaction open in the append-only file. The next recovery treats later \
         writes as part of that transaction, so it can drop them or apply the half-written transaction too"
    ),
    bug!(
        "redis-wait",
        "shortener/failover/primary.rs",
        "the primary executes a write before a majority has it, and serves reads without asking a majority. Clients \
         can see a write that a failover later discards, or read from a deposed primary"
    ),
    bug!(
        "redis-wait-longest",
        "shortener/failover/server.rs",
        "when two primaries meet, the longer log wins regardless of its epoch, so a deposed primary can erase newer \
         writes. As in redis-wait, a primary also serves data that no majority has confirmed"
    ),
    bug!(
        "registry-unresolved",
        "registry/available.rs",
        "name conflicts are never resolved. If two nodes register the same name before hearing from each other, both \
         processes keep the name"
    ),
    bug!(
        "supervisor-both-stay",
        "supervisor/handoff.rs",
        "when two nodes run the same child process, neither node stops its instance. A job can then go to one \
         instance and a later read to the other instance, which lacks the job"
    ),
    bug!(
        "supervisor-no-fsync",
        "supervisor/handoff.rs",
        "nodes acknowledge a new process or a job before syncing it to disk. A power loss can erase every record of \
         that process or job"
    ),
    bug!(
        "supervisor-no-handoff",
        "supervisor/handoff.rs",
        "a child process moves to another node without its state. The new instance can lack jobs that the old \
         instance completed"
    ),
    bug!(
        "supervisor-no-resume",
        "supervisor/mod.rs",
        "a restarted node does not resume its child processes. Jobs that are recorded only on its disk can be lost"
    ),
    bug!(
        "supervisor-replaces",
        "supervisor/handoff.rs",
        "when a child process moves to a node that already runs it, the incoming state overwrites the local state. \
         Jobs that only the local instance knew can be lost"
    ),
    bug!(
        "tables-dirty-read",
        "shortener/tables/transaction.rs",
        "transactions do not take read locks. Another transaction can change a record after it was read and before \
         the reader commits"
    ),
    bug!(
        "tables-early-start",
        "shortener/tables/transaction.rs",
        "a starting node serves reads before it has loaded the latest tables. These reads can miss writes that other \
         nodes have acknowledged"
    ),
    bug!(
        "tables-force-load",
        "shortener/tables/loader.rs",
        "a starting node waits only half a second for replicas that may be newer, and then loads its own tables. \
         These tables can be outdated, and the other nodes can then copy them"
    ),
    bug!(
        "tables-local-lock",
        "shortener/tables/transaction.rs",
        "a write locks only the local replica. Two nodes can update the same record at the same time, and neither \
         sees the other's update"
    ),
    bug!(
        "tables-no-sync",
        "shortener/tables/replica.rs",
        "a commit is acknowledged before it is synced to disk. A power loss can erase it"
    ),
    bug!(
        "three-phase-commit",
        "shortener/atomic_commit/recovery.rs",
        "participants that cannot reach the coordinator decide without it. An unreachable node looks like a crashed \
         node, so one participant can abort while another commits"
    ),
    bug!(
        "two-phase-commit-broken-promise",
        "shortener/atomic_commit/shard.rs",
        "a participant votes yes without saving the transaction to disk. After a restart, it can lose its part of \
         a committed transaction"
    ),
    bug!(
        "two-phase-commit-early-release",
        "shortener/atomic_commit/shard.rs",
        "a participant releases its locks as soon as it votes, before its writes are applied. Another transaction can \
         see only half of a transaction"
    ),
    bug!(
        "two-phase-commit-forgetful",
        "shortener/atomic_commit/coordinator.rs",
        "the coordinator, which is the node that received the transaction, does not save its commit decision to disk. \
         If a participant misses the decision and the coordinator then restarts, that participant can be told to \
         abort while the others have committed"
    ),
    bug!(
        "two-phase-commit-impatient",
        "shortener/atomic_commit/recovery.rs",
        "a participant that voted yes aborts if it cannot reach the coordinator. The other participants may commit, \
         and then only part of the transaction is applied"
    ),
    bug!(
        "two-phase-commit-torn-log",
        "shortener/atomic_commit/mod.rs",
        "recovery leaves a half-written record in the log and appends after it. The next recovery stops at that \
         record and loses all later records"
    ),
];
