//! The real etcd, with both kinds of its reads.

use netsplit_runtime::system::story::{Failure, OLD_READS, Story};

use super::{ReadyMade, Server, Source};

const GUARANTEES: &str = "https://etcd.io/docs/v3.5/learning/api_guarantees/";

/// Is linearizable.
pub(super) const ETCD: ReadyMade = ReadyMade {
    name: "etcd",
    about: "three etcd members that commit writes with Raft and confirm every read with a majority",
    gives_up: "availability without a majority",
    text: include_str!("etcd.toml"),
    instead: &[],
    scripts: &[],
    server: Server { name: "etcd", version: &["etcd", "--version"], install: "`apt-get install etcd-server`" },
    promised: Source {
        says: "linearizable; a `serializable` read “may access stale data with respect to quorum”",
        link: GUARANTEES,
    },
    published: None,
    story: Story {
        mechanism: "The leader appends every write to the Raft log, and acknowledges the write when a majority has stored it. Before a \
                    read, the leader confirms its leadership with a majority.",
        failures: &[],
    },
};

/// Shows old values.
pub(super) const SERIALIZABLE: ReadyMade = ReadyMade {
    name: "etcd-serializable",
    about: "`etcd` with `serializable` reads, which each member serves from its local state",
    gives_up: "read freshness: a member that has not applied a write yet returns the previous value",
    instead: &[
        ("\"etcd\"", "\"etcd-serializable\""),
        (r#""{key:base64}"}', value"#, r#""{key:base64}","serializable":true}', value"#),
    ],
    published: Some(Source { says: "a `serializable` read may be stale", link: GUARANTEES }),
    story: Story {
        mechanism: "A majority commits every write. The member that receives a read serves it from local state.",
        failures: &[Failure {
            anomalies: OLD_READS,
            steps: &[
                "A majority stores a write, and the write is acknowledged.",
                "A client reads the same key from a member that has not applied the write yet.",
                "The member responds immediately with the previous value.",
            ],
            remedy: "Use linearizable reads, which are the default in etcd. The leader confirms its leadership, and the member waits until it has applied all committed writes.",
            variant: Some("etcd"),
            cost: "Every read needs a round trip to a majority, and reads fail without a majority.",
        }],
    },
    ..ETCD
};
