//! Built-in NATS clusters with `JetStream`, the persistent message log of NATS.

use netsplit_runtime::system::description::{FailureMode, LOST_WRITE_ANOMALIES};

use super::{BuiltInServer, Server, cite, describe};

/// NATS with the default `sync_interval`, which syncs files to disk every two minutes.
pub(super) const DEFAULT_CONFIG: BuiltInServer = BuiltInServer {
    name: "nats",
    about: "three NATS servers with a replicated JetStream stream, which is synced to disk every two minutes by default",
    gives_up: "up to two minutes of acknowledged messages after a power loss",
    text: include_str!("nats.toml"),
    instead: &[],
    scripts: &[("nats.py", include_str!("nats.py"))],
    server: Server {
        name: "NATS",
        version: &["nats-server", "--version"],
        install: "`apt-get install nats-server` (Debian unstable has 2.15 and Debian 13 has 2.10; the version in Debian 12 lacks `sync_interval`)",
    },
    promised: cite(
        "an acknowledged message “has also been successfully persisted” (as quoted in 2025)",
        "https://github.com/nats-io/nats-server/issues/7564",
    ),
    published: Some(cite(
        "a power loss loses acknowledged messages, because files are only synced every two minutes",
        "https://jepsen.io/analyses/nats-2.12.1",
    )),
    story: describe(
        "A message is acknowledged when a majority of the servers has written it (Raft). The message can still be in the \
         page cache, because files are only synced every two minutes.",
        &[FailureMode {
            anomalies: LOST_WRITE_ANOMALIES,
            remedy: "Set `sync_interval: always`, which requires nats-server 2.10 or later.",
            variant: Some("nats-always"),
            cost: "Every acknowledgment waits for an fsync.",
        }],
    ),
};

/// NATS with `sync_interval: always`, which syncs each message to disk before acknowledging it.
pub(super) const SYNC_ALWAYS: BuiltInServer = BuiltInServer {
    name: "nats-always",
    about: "`nats` with `sync_interval: always`, which requires version 2.10 or later",
    gives_up: "availability without a majority",
    instead: &[("\"nats\"", "\"nats-always\""), ("store_dir: data", "store_dir: data, sync_interval: always")],
    published: None,
    story: describe("A message is acknowledged when a majority of the servers has synced it to disk (Raft).", &[]),
    ..DEFAULT_CONFIG
};
