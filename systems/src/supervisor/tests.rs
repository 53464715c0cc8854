//! Tests for crashes and partitions in a small cluster.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::clients::supervisor::{completed_jobs, nodes, start, submit_job};

use crate::hash_ring::HashRing;
use crate::net::Net;
use crate::net::http::Client;
use crate::test_cluster::Cluster;

const ALL_NODES: [&str; 3] = ["n1", "n2", "n3"];

/// The time at which the fault starts. The constants below give the times at which it ends and at which the cluster has
/// settled.
const FAULT_START_MS: u64 = 1000;
const FAULT_END_MS: u64 = 4000;
const SETTLED_AFTER: Duration = Duration::from_millis(FAULT_END_MS + 1000);

/// Returns the node that runs `c` while all nodes are up.
fn assigned_node() -> &'static str {
    let all_nodes = ALL_NODES.map(Arc::from);
    let owner = HashRing::new(&all_nodes).owner("c").clone();
    ALL_NODES.into_iter().find(|node| **node == *owner).expect("the assigned node is in the cluster")
}

/// Returns the two nodes that `c` is not assigned to.
fn other_nodes() -> [&'static str; 2] {
    let remaining_nodes: Vec<&str> = ALL_NODES.into_iter().filter(|node| *node != assigned_node()).collect();
    remaining_nodes.try_into().expect("there are two other nodes")
}

/// Queries `node` for the completed jobs of `c` and the nodes that run `c`.
async fn child_status(client: &mut Client, node: &str) -> (BTreeSet<u64>, Vec<String>) {
    let node = node.into();
    let jobs = completed_jobs(client, &node, "c").await.expect("the child should be running");
    (jobs, nodes(client, &node, "c").await.expect("the node should respond").into_iter().collect())
}

/// Starts `c`, runs job 1 on it, and returns the client.
async fn start_child_with_job(net: Net) -> Client {
    let mut client = Client::new(net, Duration::from_secs(1));
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert_eq!(start(&mut client, &"n1".into(), "c").await, Ok(true));
    assert_eq!(submit_job(&mut client, &"n2".into(), "c", 1).await, Ok(true));
    client
}

#[test]
fn a_child_restarts_elsewhere_with_its_jobs_when_its_node_crashes() {
    let mut cluster = Cluster::start_node(3, |node| super::start(node, None));
    let client_script = |net| async {
        let mut client = start_child_with_job(net).await;
        tokio::time::sleep(Duration::from_millis(FAULT_END_MS)).await;
        (child_status(&mut client, other_nodes()[0]).await, child_status(&mut client, other_nodes()[1]).await)
    };
    let (first_status, second_status) = cluster.run_client_with_hook(client_script, |cluster, now_ms| {
        if now_ms == FAULT_START_MS {
            cluster.kill(assigned_node());
        }
    });
    assert_eq!(first_status, second_status);
    assert_eq!((first_status.0, first_status.1.len()), (BTreeSet::from([1]), 1));
}

#[test]
fn a_child_runs_on_both_sides_of_a_partition_and_merges_after_it_heals() {
    let mut cluster = Cluster::start_node(3, |node| super::start(node, None));
    let client_script = |net| async {
        let start_time = tokio::time::Instant::now();
        let mut client = start_child_with_job(net).await;
        tokio::time::sleep_until(start_time + Duration::from_millis(FAULT_END_MS - 500)).await;
        let [isolated_node, majority_node] = [assigned_node(), other_nodes()[0]].map(Arc::from);
        assert_eq!(submit_job(&mut client, &isolated_node, "c", 2).await, Ok(true));
        assert_eq!(submit_job(&mut client, &majority_node, "c", 3).await, Ok(true));
        let statuses_during_partition =
            [child_status(&mut client, &isolated_node).await, child_status(&mut client, &majority_node).await];
        tokio::time::sleep_until(start_time + SETTLED_AFTER).await;
        (
            statuses_during_partition,
            [child_status(&mut client, &isolated_node).await, child_status(&mut client, &majority_node).await],
        )
    };
    let (statuses_during_partition, statuses_after_heal) =
        cluster.run_client_with_hook(client_script, |cluster, now_ms| match now_ms {
            FAULT_START_MS => other_nodes().into_iter().for_each(|peer| cluster.sim.partition(assigned_node(), peer)),
            FAULT_END_MS => other_nodes().into_iter().for_each(|peer| cluster.sim.repair(assigned_node(), peer)),
            _ => {}
        });
    assert_eq!(
        statuses_during_partition.clone().map(|(jobs, _)| jobs),
        [BTreeSet::from([1, 2]), BTreeSet::from([1, 3])]
    );
    assert!(statuses_during_partition[0].1 != statuses_during_partition[1].1, "{statuses_during_partition:?}");
    let expected_status = (BTreeSet::from([1, 2, 3]), vec![assigned_node().to_owned()]);
    assert_eq!(statuses_after_heal, [expected_status.clone(), expected_status]);
}
