//! The built-in Redis Cluster, which shards its keys and fails over automatically.

use netsplit_runtime::system::description::{FailureMode, LOST_WRITE_ANOMALIES};

use super::redis::REDIS;
use super::{BuiltInServer, cite, describe};

const WRITE_SAFETY_DOCS_URL: &str =
    "https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/#write-safety";

/// Redis Cluster, which can lose acknowledged writes during a failover.
pub(super) const CLUSTER: BuiltInServer = BuiltInServer {
    name: "redis-cluster",
    about: "a Redis Cluster with three masters, each with one replica for failover",
    gives_up: "acknowledged writes that have not reached the new master",
    text: include_str!("redis-cluster.toml"),
    instead: &[],
    scripts: &[],
    server: REDIS,
    promised: cite("“there are small windows where acknowledged writes can be lost”", WRITE_SAFETY_DOCS_URL),
    published: Some(cite("a failover loses the writes that only the old master had", WRITE_SAFETY_DOCS_URL)),
    story: describe(
        "Each master owns a range of hash slots. It acknowledges a write immediately and replicates it asynchronously. When a \
         majority of the masters cannot reach a master, they elect one of its replicas to replace it.",
        &[FailureMode {
            anomalies: LOST_WRITE_ANOMALIES,
            remedy: "A shorter `cluster-node-timeout`, `min-replicas-to-write` and WAIT reduce the loss but do not prevent it. Preventing it requires consensus on every write (Raft).",
            variant: Some("etcd"),
            cost: "Every write needs a round trip to a majority, and writes fail on the minority side of a partition.",
        }],
    ),
};
