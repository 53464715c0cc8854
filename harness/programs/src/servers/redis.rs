//! Built-in Redis configs: a standalone server, and replication with Sentinel.

use netsplit_runtime::system::description::{FailureMode, LOST_WRITE_ANOMALIES};

use super::{BuiltInServer, Server, cite, describe};

/// The Redis server's name, version command and install command.
pub(crate) const REDIS: Server =
    Server { name: "Redis", version: &["redis-server", "--version"], install: "`apt-get install redis-server`" };

/// Redis with Sentinel, which can lose acknowledged writes during a failover.
pub(super) const SENTINEL: BuiltInServer = BuiltInServer {
    name: "redis-sentinel",
    about: "three Redis servers and three Sentinels, which promote a replica when the master is unreachable",
    gives_up: "acknowledged writes that have not reached the new master",
    text: include_str!("redis-sentinel.toml"),
    instead: &[],
    scripts: &[],
    server: REDIS,
    promised: cite(
        "“does not guarantee that acknowledged writes are retained during failures”",
        "https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/",
    ),
    published: Some(cite(
        "a partitioned master keeps acknowledging writes, and discards them later",
        "https://aphyr.com/posts/283-jepsen-redis",
    )),
    story: describe(
        "The master acknowledges each write immediately and replicates it asynchronously. When a majority of the \
         Sentinels cannot reach the master, they promote a replica.",
        &[FailureMode {
            anomalies: LOST_WRITE_ANOMALIES,
            remedy: "`min-replicas-to-write` makes an isolated master reject writes after a few seconds, and WAIT makes clients wait for replicas. Both reduce the loss but do not prevent it. Preventing it requires consensus on every write (Raft).",
            variant: Some("etcd"),
            cost: "Every write needs a round trip to a majority, and writes fail on the minority side of a partition.",
        }],
    ),
};

const PERSISTENCE_DOCS_URL: &str = "https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/";

/// A standalone server with `appendfsync always`, so acknowledged writes are durable.
pub(super) const FSYNC_ALWAYS: BuiltInServer = BuiltInServer {
    name: "redis-server",
    about: "one Redis server that syncs every write to disk before it responds",
    gives_up: "availability while the server is down",
    text: include_str!("redis-server.toml"),
    instead: &[],
    scripts: &[],
    server: REDIS,
    promised: cite("with `everysec` “you may lose 1 second of data if there is a disaster”", PERSISTENCE_DOCS_URL),
    published: None,
    story: describe(
        "Every write goes to the append-only file, and is acknowledged after the file is synced (`appendfsync always`).",
        &[],
    ),
};

/// A standalone server with `appendfsync everysec`. A power loss can lose about the last second of acknowledged writes.
pub(super) const FSYNC_EVERYSEC: BuiltInServer = BuiltInServer {
    name: "redis-server-everysec",
    about: "`redis-server` with `appendfsync everysec`, which is the default",
    gives_up: "one or two seconds of acknowledged writes after a power loss",
    instead: &[("\"redis-server\"", "\"redis-server-everysec\""), ("fsync always", "fsync everysec")],
    published: Some(cite("a power loss loses about one second of writes", PERSISTENCE_DOCS_URL)),
    story: describe(
        "Every write is acknowledged immediately, and the append-only file is synced once per second (`appendfsync everysec`).",
        &[FailureMode {
            anomalies: LOST_WRITE_ANOMALIES,
            remedy: "Set `appendfsync always`, so that Redis responds only after the write is on disk.",
            variant: Some("redis-server"),
            cost: "Every write waits for an fsync.",
        }],
    ),
    ..FSYNC_ALWAYS
};
