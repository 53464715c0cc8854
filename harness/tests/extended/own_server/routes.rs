//! Tests that clients find the node that can serve their requests, and that the history records that node.

use super::{Project, RunOutput};

#[track_caller]
fn assert_all_writes_succeed_at_n1(run: &RunOutput) {
    assert_eq!(run.count_events("ok", "write"), run.count_events("invoke", "write"));
    assert_eq!([run.nodes_of_events("invoke", "write"), run.nodes_of_events("ok", "write")], [["n1"], ["n1"]]);
}

#[test]
fn follows_redirects_unless_retry_is_never() {
    assert_all_writes_succeed_at_n1(&Project::with_store_server("plain", "", "").run(0));
    assert_eq!(
        Project::with_store_server("plain", "retry = 'never'", "").run(3).nodes_of_events("fail", "write"),
        ["n2"]
    );
}

#[test]
fn redirect_loop_is_a_definite_failure() {
    let run = Project::with_store_server("loops", "", "").run(2);
    assert!(run.count_events("fail", "write") > 5 && run.count_events("info", "write") == 0);
}

#[test]
fn follows_a_leader_hint_only_after_a_definite_failure() {
    let redirect_config = "redirect = 'ask {value}'";
    let rejection_config = format!("{redirect_config}\nunavailable = ['not the leader']");
    assert_all_writes_succeed_at_n1(
        &Project::with_store_server("names", "retry = 'redirects'", &rejection_config).run(0),
    );
    assert_eq!(
        Project::with_store_server("names", "", redirect_config).run(3).nodes_of_events("info", "write"),
        ["n2"]
    );
}

#[test]
fn retries_at_another_node_except_for_final_reads() {
    assert_all_writes_succeed_at_n1(
        Project::with_store_server("names", "", "refused = [500]")
            .run(3)
            .assert_output_contains("n2 failed to recover"),
    );
}

#[test]
fn follower_without_a_leader_hint_counts_as_recovered() {
    assert_all_writes_succeed_at_n1(
        &Project::with_store_server("names", "", "unavailable = ['not the leader']").run(0),
    );
}
