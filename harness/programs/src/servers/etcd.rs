//! Built-in etcd clusters, with linearizable reads and with serializable reads.

use netsplit_runtime::system::description::{FailureMode, STALE_READ_ANOMALIES};

use super::{BuiltInServer, Server, cite, describe};

const API_GUARANTEES_URL: &str = "https://etcd.io/docs/v3.5/learning/api_guarantees/";

/// etcd with its default reads, which are linearizable.
pub(super) const ETCD: BuiltInServer = BuiltInServer {
    name: "etcd",
    about: "three etcd members that commit writes with Raft and confirm every read with a majority",
    gives_up: "availability without a majority",
    text: include_str!("etcd.toml"),
    instead: &[],
    scripts: &[],
    server: Server { name: "etcd", version: &["etcd", "--version"], install: "`apt-get install etcd-server`" },
    promised: cite(
        "linearizable; a `serializable` read “may access stale data with respect to quorum”",
        API_GUARANTEES_URL,
    ),
    published: None,
    story: describe(
        "The leader appends every write to the Raft log, and acknowledges the write when a majority has stored it. Before a \
         read, the leader confirms its leadership with a majority.",
        &[],
    ),
};

/// etcd with `serializable` reads, which can return stale values.
pub(super) const SERIALIZABLE_READS: BuiltInServer = BuiltInServer {
    name: "etcd-serializable",
    about: "`etcd` with `serializable` reads, which each member serves from its local state",
    gives_up: "read freshness: a member that has not applied a write yet returns the previous value",
    instead: &[
        ("\"etcd\"", "\"etcd-serializable\""),
        (r#""{key:base64}"}', value"#, r#""{key:base64}","serializable":true}', value"#),
    ],
    published: Some(cite("a `serializable` read may be stale", API_GUARANTEES_URL)),
    story: describe(
        "A majority commits every write. The member that receives a read serves it from local state.",
        &[FailureMode {
            anomalies: STALE_READ_ANOMALIES,
            remedy: "Use linearizable reads, which are the default in etcd. The leader confirms its leadership, and the member waits until it has applied all committed writes.",
            variant: Some("etcd"),
            cost: "Every read needs a round trip to a majority, and reads fail without a majority.",
        }],
    ),
    ..ETCD
};
