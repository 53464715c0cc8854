//! The built-in `RabbitMQ` cluster, which uses quorum queues.

use super::{BuiltInServer, Server, cite, describe};

/// Quorum queues, which confirm a message once a majority of the nodes has stored it.
pub(super) const QUORUM_QUEUES: BuiltInServer = BuiltInServer {
    name: "rabbitmq",
    about: "three RabbitMQ nodes with quorum queues and publisher confirms",
    gives_up: "availability without a majority",
    text: include_str!("rabbitmq.toml"),
    instead: &[],
    scripts: &[("rabbitmq.py", include_str!("rabbitmq.py"))],
    server: Server {
        name: "RabbitMQ",
        version: &["rabbitmqctl", "version"],
        install: "`micromamba install -c conda-forge rabbitmq-server`",
    },
    promised: cite(
        "a confirmed message “should not be lost as long as at least a majority” of its nodes is not permanently lost",
        "https://www.rabbitmq.com/docs/quorum-queues",
    ),
    published: Some(cite(
        "mirrored queues, which quorum queues have replaced, lost confirmed messages in partitions",
        "https://aphyr.com/posts/315-jepsen-rabbitmq",
    )),
    story: describe(
        "Each queue is a Raft log. A message is confirmed when a majority of the nodes has synced it to disk.",
        &[],
    ),
};
