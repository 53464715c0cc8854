//! Clients find the node that serves them, and the history names that one.

use super::{Project, Run};

#[track_caller]
fn all_writes_end_at_n1(run: &Run) {
    assert_eq!(run.count("ok", "write"), run.count("invoke", "write"));
    assert_eq!([run.nodes("invoke", "write"), run.nodes("ok", "write")], [["n1"], ["n1"]]);
}

#[test]
fn a_redirect_is_followed_unless_the_file_says_never() {
    all_writes_end_at_n1(&Project::store("plain", "", "").run(0));
    assert_eq!(Project::store("plain", "retry = 'never'", "").run(3).nodes("fail", "write"), ["n2"]);
}

#[test]
fn redirects_without_end_are_a_refusal() {
    let run = Project::store("loops", "", "").run(2);
    assert!(run.count("fail", "write") > 5 && run.count("info", "write") == 0);
}

#[test]
fn a_leader_s_name_is_followed_only_after_a_refusal() {
    let redirect = "redirect = 'ask {value}'";
    let refusal = format!("{redirect}\nunavailable = ['not the leader']");
    all_writes_end_at_n1(&Project::store("names", "retry = 'redirects'", &refusal).run(0));
    assert_eq!(Project::store("names", "", redirect).run(3).nodes("info", "write"), ["n2"]);
}

#[test]
fn another_node_is_asked_but_not_for_a_final_read() {
    all_writes_end_at_n1(Project::store("names", "", "refused = [500]").run(3).says("n2 failed to recover"));
}

#[test]
fn a_follower_that_names_no_leader_has_come_back() {
    all_writes_end_at_n1(&Project::store("names", "", "unavailable = ['not the leader']").run(0));
}
