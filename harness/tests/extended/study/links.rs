//! Tests the requirements about new and deleted links.

use super::Results;

#[test]
fn a_design_with_local_reads_misses_new_links_and_keeps_deleted_ones_for_one_gossip_interval() {
    let study = "systems = ['crdt:gossip=1s', 'quorum']
        nodes = 3
        nemeses = ['none']
        [require]
        missed_new_links = 0
        takedown = '300ms'
        during.partition.takedown = '1m'";
    let results = Results::of_study(study, 0);

    let findings = results.findings();
    assert_eq!(findings["quorum"], [""; 0]);
    assert_eq!(findings["crdt:gossip=1s"], ["missed_new_links = 0", "takedown = 300ms", "partition: takedown = 1m"]);

    // Two of three reads go to another node, which has not pulled the link yet.
    assert!((0.4..0.9).contains(&results.figure("crdt:gossip=1s", "", "missed_new_links")));
    assert!((600.0..1200.0).contains(&results.figure("crdt:gossip=1s", "", "takedown")));
}
