//! The built-in `RabbitMQ` cluster, which uses quorum queues.

use netsplit_runtime::system::description::SystemDescription;

use super::{BuiltInServer, Citation, Server};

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
    promised: Citation {
        says: "a confirmed message “should not be lost as long as at least a majority” of its nodes is not permanently lost",
        link: "https://www.rabbitmq.com/docs/quorum-queues",
    },
    published: Some(Citation {
        says: "mirrored queues, which quorum queues have replaced, lost confirmed messages in partitions",
        link: "https://aphyr.com/posts/315-jepsen-rabbitmq",
    }),
    story: SystemDescription {
        mechanism: "Each queue is a Raft log. A message is confirmed when a majority of the nodes has synced it to disk.",
        failures: &[],
    },
};
