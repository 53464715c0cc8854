//! Built-in `MariaDB` Galera clusters, in which every node accepts writes.

use netsplit_runtime::system::description::{FailureMode, STALE_READ_ANOMALIES};

use super::{BuiltInServer, Server, cite, describe};

/// Galera with `wsrep_sync_wait = 0`, which allows stale reads.
pub(super) const DEFAULT_CONFIG: BuiltInServer = BuiltInServer {
    name: "galera",
    about: "three MariaDB Galera nodes that agree on the commit order and serve reads from local state",
    gives_up: "read freshness: a node that has not applied a write yet returns the previous value",
    text: include_str!("galera.toml"),
    instead: &[],
    scripts: &[],
    server: Server {
        name: "MariaDB",
        version: &["mariadbd", "--version"],
        install: "`apt-get install mariadb-server galera-4 rsync`",
    },
    promised: cite(
        "“transactions are committed on all nodes (or fail on all) before the client receives a success confirmation” (as Jepsen quotes it)",
        "https://jepsen.io/analyses/mariadb-galera-cluster-12.1.2",
    ),
    published: Some(cite(
        "stale reads, even without faults",
        "https://jepsen.io/blog/2026-03-16-mariadb-galera-cluster-12.1.2",
    )),
    story: describe(
        "A commit is acknowledged when all nodes have received it and agree on its order. Each node applies the commit \
         later, and serves reads from the commits that it has applied.",
        &[FailureMode {
            anomalies: STALE_READ_ANOMALIES,
            remedy: "Set `wsrep_sync_wait = 1`, so that a node applies all earlier commits before it serves a read.",
            variant: Some("galera-sync-wait"),
            cost: "Reads wait for writes.",
        }],
    ),
};

/// Galera with `wsrep_sync_wait = 1`, so a node applies all earlier commits before it serves a read.
pub(super) const SYNC_WAIT: BuiltInServer = BuiltInServer {
    name: "galera-sync-wait",
    about: "`galera` with `wsrep_sync_wait = 1`",
    gives_up: "availability without a majority",
    instead: &[("\"galera\"", "\"galera-sync-wait\""), ("wsrep_sync_wait=0", "wsrep_sync_wait=1")],
    published: None,
    story: describe("Before a node serves a read, it applies all earlier commits.", &[]),
    ..DEFAULT_CONFIG
};
