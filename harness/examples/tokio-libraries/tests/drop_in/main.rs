//! Compares the drop-in modules with the real crates.
//!
//! Each probe is compiled twice, and returns one line for each thing that it observed.

#![expect(clippy::duplicate_mod, reason = "each probe is compiled against both sets of crates")]

mod failures;

use std::path::Path;

use netsplit_testing::drop_in::{run_as_client, within};
use netsplit_testing::prelude::Node;
use netsplit_testing::runtime::node::disk::SimulatedDisk;
use netsplit_testing::runtime::test_cluster::{Cluster, standalone_node};

#[path = "probes"]
mod real {
    use {::axum, ::reqwest, ::tokio};

    pub mod files;
    pub mod http;
    pub mod tcp;
}

#[path = "probes"]
mod simulated {
    use netsplit_testing::drop_in::{axum, reqwest, tokio};

    pub mod files;
    pub mod http;
    pub mod tcp;
}

type Lines = Vec<String>;

fn assert_same(real: impl Future<Output = Lines>, simulated: impl Future<Output = Lines> + 'static) {
    let expected = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(real);
    let actual = Cluster::start_node(0, |_| unreachable!())
        .run_client(|net| within(Node { net, ..standalone_node("n1", &SimulatedDisk::default()) }, simulated));

    let differences: Vec<_> =
        expected.iter().zip(&actual).filter(|(expected, actual)| expected != actual).take(5).collect();
    assert!(differences.is_empty(), "real and simulated: {differences:#?}");
    assert_eq!(expected.len(), actual.len());
}

#[test]
#[cfg(target_os = "linux")]
fn random_file_operations_match_tokio() {
    for seed in 0..40 {
        let dir = tempfile::tempdir().unwrap();
        assert_same(real::files::probe(dir.path(), seed), simulated::files::probe(Path::new("/var/data"), seed));
    }
}

#[test]
fn redirects_match_reqwest() {
    assert_same(real::http::redirects(), simulated::http::redirects());
}

#[test]
fn requests_and_errors_match_reqwest() {
    assert_same(real::http::requests(), simulated::http::requests());
}

#[test]
fn a_single_handler_matches_axum() {
    assert_same(real::http::single_handler(), simulated::http::single_handler());
}

#[test]
fn tcp_calls_match_tokio() {
    assert_same(async { real::tcp::probe().await.unwrap() }, async { simulated::tcp::probe().await.unwrap() });
}

#[test]
fn a_partition_is_a_connect_error_only_with_a_connect_timeout() {
    use netsplit_testing::drop_in::reqwest::Client;

    let limit = std::time::Duration::from_secs(1);
    for (builder, is_connect) in
        [(Client::builder().timeout(limit), false), (Client::builder().connect_timeout(limit), true)]
    {
        let mut cluster = Cluster::start_node(1, |_| Box::pin(std::future::pending()));
        let request = builder.build().unwrap().get("http://n1").send();
        let result = cluster.run_client_with_hook(
            |net| run_as_client(net, request),
            |cluster, _| cluster.sim.partition("n1", "client-0"),
        );

        let error = result.unwrap_err();
        assert_eq!((error.is_timeout(), error.is_connect()), (true, is_connect), "{error}");
    }
}
