//! Built-in `ZooKeeper` clusters with three read modes: a plain read, a read after `sync`, and a read after a write.

use netsplit_runtime::system::description::{FailureMode, STALE_READ_ANOMALIES};

use super::{BuiltInServer, Server, cite, describe};

const CONSISTENCY_DOCS_URL: &str = "https://zookeeper.apache.org/doc/r3.8.0/zookeeperInternals.html#sc_consistency";

/// A server serves a read before it has applied the latest write.
const STALE_SERVER: FailureMode = FailureMode {
    anomalies: STALE_READ_ANOMALIES,
    remedy: "Perform a write before each read, because a write needs a majority. `sync` only contacts the leader, which may have been deposed.",
    variant: Some("zookeeper-write-first"),
    cost: "Every read needs a round trip to a majority and an fsync.",
};

/// Each server serves reads from its local state, so reads can be stale.
pub(super) const PLAIN_READS: BuiltInServer = BuiltInServer {
    name: "zookeeper",
    about: "three ZooKeeper servers that commit writes with a majority and serve reads from local state",
    gives_up: "read freshness: a server that has not applied a write yet returns the previous value",
    text: include_str!("zookeeper.toml"),
    instead: &[],
    scripts: &[("zookeeper.py", include_str!("zookeeper.py"))],
    server: Server {
        name: "ZooKeeper",
        version: &["java", "-cp", "/usr/share/java/zookeeper.jar", "org.apache.zookeeper.version.VersionInfoMain"],
        install: "`apt-get install zookeeper default-jre-headless`",
    },
    promised: cite("reads “are not linearizable since they can return potentially stale data”", CONSISTENCY_DOCS_URL),
    published: Some(cite("reads may be stale", CONSISTENCY_DOCS_URL)),
    story: describe(
        "The leader orders all writes, and acknowledges a write when a majority has stored it. The server that receives a \
         read serves it from local state.",
        &[STALE_SERVER],
    ),
};

/// Clients call `sync` before each read, so the server catches up with the leader before it responds.
pub(super) const READ_AFTER_SYNC: BuiltInServer = BuiltInServer {
    name: "zookeeper-sync",
    about: "`zookeeper` with a `sync` before every read",
    gives_up: "read freshness on a deposed leader that has not detected the new leader yet",
    instead: &[("\"zookeeper\"", "\"zookeeper-sync\""), ("zookeeper.py plain", "zookeeper.py sync")],
    published: None,
    story: describe(
        "A majority commits every write. Before a read, the server catches up with the leader. The leader does not confirm \
         its leadership first.",
        &[STALE_SERVER],
    ),
    ..PLAIN_READS
};

/// Clients perform a write before each read, which makes reads linearizable.
pub(super) const READ_AFTER_WRITE: BuiltInServer = BuiltInServer {
    name: "zookeeper-write-first",
    about: "`zookeeper` with a write to another znode before every read",
    gives_up: "availability without a majority",
    instead: &[("\"zookeeper\"", "\"zookeeper-write-first\""), ("zookeeper.py plain", "zookeeper.py write")],
    published: None,
    story: describe(
        "A server acknowledges a write when a majority has stored it and the server has applied all earlier writes. The next read sees those writes.",
        &[],
    ),
    ..PLAIN_READS
};
