//! End-to-end tests of `netsplit explain` on a history that has no run.

use std::fs;

use crate::program::{netsplit, run_expecting_exit};

#[test]
fn a_history_points_to_check_but_a_damaged_capsule_does_not() {
    let dir = tempfile::tempdir().unwrap();
    let explain = |path: &str| run_expecting_exit(64, netsplit().args(["explain", path]).current_dir(&dir)).stderr;

    fs::create_dir(dir.path().join("jepsen")).unwrap();
    for (path, text) in [
        ("a.csv", "start,end,f,value\n1,2,read,1\n"),
        ("a.jsonl", r#"{"start":1,"end":2,"f":"read"}"#),
        ("a.txt", "0 :invoke :read nil\n"),
        ("jepsen/history.edn", "{:process 0 :type :invoke :f :read}"),
    ] {
        fs::write(dir.path().join(path), text).unwrap();
        assert!(explain(path).contains(&format!(" check {path}`")), "{}", explain(path));
    }
    assert!(explain("jepsen").contains(" check jepsen`"));

    fs::write(dir.path().join("capsule.json"), r#"{"what": "netsplit capsule", "#).unwrap();
    for path in ["capsule.json", "missing.edn"] {
        assert!(!explain(path).contains(" check "), "{}", explain(path));
    }
}
