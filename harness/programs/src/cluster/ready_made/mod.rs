//! Clusters of well-known programs, described by files of netsplit's own. The programs are those that are installed.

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

pub use netsplit_core::cluster::ready_made::{ReadyMade, Server, Source};

/// All of them.
pub const READY_MADE: &[ReadyMade] = &[
    redis::SENTINEL,
    redis::ALWAYS,
    redis::EVERYSEC,
    redis_cluster::CLUSTER,
    etcd::ETCD,
    etcd::SERIALIZABLE,
    etcd_lock::TRUSTING,
    etcd_lock::FENCED,
    zookeeper::PLAIN,
    zookeeper::SYNC,
    zookeeper::AFTER_WRITE,
    nats::DEFAULT,
    nats::ALWAYS,
    rabbitmq::QUORUM,
    mongodb::ONE,
    mongodb::MAJORITY,
    mongodb::LOCAL_READS,
    mongodb::MAJORITY_READS,
    mongodb::LINEARIZABLE,
    postgres::SERIALIZABLE,
    postgres::READ_COMMITTED,
    postgres::STANDBY,
    postgres::SYNCHRONOUS,
    postgres::PRIMARY,
    galera::DEFAULT,
    galera::SYNC_WAIT,
];

/// Those that capsules of released versions name, and that are started otherwise now.
pub(super) const RELEASED: &[ReadyMade] = &[
    ReadyMade { text: include_str!("postgres-0.2.0.toml"), ..postgres::SERIALIZABLE },
    ReadyMade { text: include_str!("postgres-0.2.0.toml"), ..postgres::READ_COMMITTED },
];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::{ClusterView, ProgramCluster};

    #[test]
    fn each_is_well_formed_and_has_the_name_of_its_file() {
        for ready_made in READY_MADE {
            let cluster = ready_made.cluster();
            assert_eq!(ClusterView(&cluster).shown_name(), ready_made.name);
            assert_eq!(cluster.system().gives_up, ready_made.gives_up);
            assert!(ClusterView(&cluster).check_allowed().is_ok(), "a built-in server needs no --run-programs");
            assert!(ready_made.instead.iter().all(|(part, _)| ready_made.text.contains(part)));
        }
    }

    #[test]
    fn capsules_of_released_versions_run_without_a_word_and_changed_ones_do_not() {
        let sentinel = ProgramCluster { timeouts: None, discover: None, leader: None, ..redis::SENTINEL.cluster() };
        for cluster in RELEASED.iter().map(ReadyMade::cluster).chain([sentinel]) {
            assert!(ClusterView(&cluster).check_allowed().is_ok(), "{:?}", cluster.name);
            assert!(
                ClusterView(&ProgramCluster { leader: cluster.ready.clone(), port: 1, ..cluster })
                    .check_allowed()
                    .is_err()
            );
        }
    }

    #[test]
    fn a_plan_has_the_source_of_each_script_as_it_was_written() {
        for ready_made in READY_MADE {
            let cluster = ready_made.cluster();
            let words: Vec<String> =
                cluster.all_commands().flat_map(|words| words.iter()).map(|word| word.fill(str::to_owned)).collect();
            for (name, source) in ready_made.scripts {
                assert!(words.iter().any(|word| word == source), "{name} of {}", ready_made.name);
                assert!(
                    !words.iter().any(|word| word == name),
                    "the plan refers to the file {name} instead of embedding it"
                );
            }
        }
    }

    #[test]
    fn only_a_cluster_with_sentinels_is_explained_by_them() {
        for ready_made in READY_MADE {
            let mentions = |text: &str| text.to_lowercase().contains("sentinel");
            assert_eq!(mentions(&format!("{:?}", ready_made.story)), mentions(ready_made.text), "{}", ready_made.name);
        }
    }

    #[test]
    fn a_missing_program_or_file_is_reported_with_the_install_command() {
        for version in [&["no-such-server"][..], &["sh", "/no/such.jar"]] {
            let server = Server { name: "None", version, install: "`apt-get install none`" };
            let text = "command = 'sh'\nregisters = { read.get = '/', write.put = '/' }";
            let hint = ReadyMade { text, server, ..etcd::ETCD }.install_hint().expect("the server is missing");
            assert!(hint.ends_with("is not installed; install it with `apt-get install none`"), "{hint}");
        }
    }

    #[test]
    fn what_breaks_is_beside_what_holds() {
        for failure in READY_MADE.iter().flat_map(|one| one.story.failures) {
            assert!(failure.variant.is_none_or(|name| READY_MADE.iter().any(|one| one.name == name)));
        }
    }
}
