//! Built-in cluster configs for well-known servers. netsplit provides the config files, and the servers must be
//! installed on the host.

mod built_in;
mod etcd;
mod etcd_lock;
mod galera;
mod mongodb;
mod nats;
mod postgres;
mod rabbitmq;
mod redis;
mod redis_cluster;
mod zookeeper;

use netsplit_runtime::system::description::{FailureMode, SystemDescription};

pub use self::built_in::{BuiltInServer, Citation, Server};

/// All built-in cluster configs.
pub const BUILT_IN_CLUSTERS: &[BuiltInServer] = &[
    redis::SENTINEL,
    redis::FSYNC_ALWAYS,
    redis::FSYNC_EVERYSEC,
    redis_cluster::CLUSTER,
    etcd::ETCD,
    etcd::SERIALIZABLE_READS,
    etcd_lock::UNFENCED_LOCK,
    etcd_lock::FENCED_LOCK,
    zookeeper::PLAIN_READS,
    zookeeper::READ_AFTER_SYNC,
    zookeeper::READ_AFTER_WRITE,
    nats::DEFAULT_CONFIG,
    nats::SYNC_ALWAYS,
    rabbitmq::QUORUM_QUEUES,
    mongodb::WRITE_CONCERN_ONE,
    mongodb::WRITE_CONCERN_MAJORITY,
    mongodb::LOCAL_READS,
    mongodb::MAJORITY_READS,
    mongodb::LINEARIZABLE_READS,
    postgres::SERIALIZABLE,
    postgres::READ_COMMITTED,
    postgres::ASYNC_STANDBYS,
    postgres::SYNC_STANDBYS,
    postgres::PRIMARY_ONLY,
    galera::DEFAULT_CONFIG,
    galera::SYNC_WAIT,
];

/// Built-in configs from earlier releases that start their servers differently than the current configs do. Capsules
/// from those releases still refer to these configs.
pub(super) const SUPERSEDED_CLUSTERS: &[BuiltInServer] = &[
    BuiltInServer { text: include_str!("postgres-superseded.toml"), ..postgres::SERIALIZABLE },
    BuiltInServer { text: include_str!("postgres-superseded.toml"), ..postgres::READ_COMMITTED },
];

/// Cites a statement, and the link to its source.
const fn cite(says: &'static str, link: &'static str) -> Citation {
    Citation { says, link }
}

/// Describes how a server works, and the ways in which it can fail.
const fn describe(mechanism: &'static str, failures: &'static [FailureMode]) -> SystemDescription {
    SystemDescription { mechanism, failures }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config_types::ProgramCluster;

    #[test]
    fn built_in_configs_are_valid_and_match_their_declared_names() {
        for built_in in BUILT_IN_CLUSTERS {
            let cluster = built_in.cluster();
            assert_eq!(cluster.display_name(), built_in.name);
            assert_eq!(cluster.system().gives_up, built_in.gives_up);
            assert!(cluster.check_allowed().is_ok(), "a built-in server needs no --run-programs");
            assert!(built_in.instead.iter().all(|(part, _)| built_in.text.contains(part)));
        }
    }

    #[test]
    fn superseded_configs_are_allowed_to_run_unless_modified() {
        let superseded_sentinel =
            ProgramCluster { timeouts: None, discover: None, leader: None, ..redis::SENTINEL.cluster() };
        for cluster in SUPERSEDED_CLUSTERS.iter().map(BuiltInServer::cluster).chain([superseded_sentinel]) {
            assert!(cluster.check_allowed().is_ok(), "{:?}", cluster.name);
            assert!(ProgramCluster { leader: cluster.ready.clone(), port: 1, ..cluster }.check_allowed().is_err());
        }
    }

    #[test]
    fn plan_embeds_the_source_of_each_script_verbatim() {
        for built_in in BUILT_IN_CLUSTERS {
            let cluster = built_in.cluster();
            let command_words: Vec<String> = cluster
                .all_commands()
                .flat_map(|command| command.iter())
                .map(|word| word.expand(str::to_owned))
                .collect();
            for (name, source) in built_in.scripts {
                assert!(command_words.iter().any(|word| word == source), "{name} of {}", built_in.name);
                assert!(
                    !command_words.iter().any(|word| word == name),
                    "the plan refers to the file {name} instead of embedding it"
                );
            }
        }
    }

    #[test]
    fn description_mentions_sentinel_only_if_the_config_does() {
        for built_in in BUILT_IN_CLUSTERS {
            let mentions_sentinel = |text: &str| text.to_lowercase().contains("sentinel");
            assert_eq!(
                mentions_sentinel(&format!("{:?}", built_in.story)),
                mentions_sentinel(built_in.text),
                "{}",
                built_in.name
            );
        }
    }

    #[test]
    fn a_missing_program_or_file_is_reported_with_the_install_command() {
        for version_command in [&["no-such-server"][..], &["sh", "/no/such.jar"]] {
            let server = Server { name: "None", version: version_command, install: "`apt-get install none`" };
            let config_text = "command = 'sh'\nregisters = { read.get = '/', write.put = '/' }";
            let hint = BuiltInServer { text: config_text, server, ..etcd::ETCD }
                .install_hint()
                .expect("the server is missing");
            assert!(hint.ends_with("is not installed; install it with `apt-get install none`"), "{hint}");
        }
    }

    #[test]
    fn every_suggested_variant_is_a_built_in_cluster() {
        for failure in BUILT_IN_CLUSTERS.iter().flat_map(|built_in| built_in.story.failures) {
            assert!(failure.variant.is_none_or(|name| BUILT_IN_CLUSTERS.iter().any(|built_in| built_in.name == name)));
        }
    }
}
