//! Tests the commits and the commands that a campaign lists for a finding.

use std::fs;
use std::process::Command;

use crate::program::{netsplit, run_expecting_exit};

#[test]
fn an_ongoing_finding_lists_the_commits_since_the_last_good_night_as_text() {
    let dir = tempfile::tempdir().unwrap();
    let git = |arguments: &str| {
        let arguments = format!("-c user.name=a -c user.email=a@example.com -c commit.gpgsign=false {arguments}");
        run_expecting_exit(0, Command::new("git").args(arguments.split(' ')).current_dir(&dir)).stdout
    };
    git("init");

    let flags = "--workload register --nemesis none --nodes 2 --duration 1s --rate 40 --seed 0 --candidates 0 -o c";
    for (subject, system, exit_code) in
        [("innocent", "redis", 0), ("<guilty>", "redis-stale-cache", 1), ("innocent", "redis-stale-cache", 1)]
    {
        git(&format!("commit --allow-empty -m {subject}"));
        run_expecting_exit(exit_code, netsplit().args(["campaign", system]).args(flags.split(' ')).current_dir(&dir));
    }

    let good_flag = format!("--good {}", &git("rev-parse HEAD~2")[..12]);
    for file in ["c/summary.md", "c/index.html"] {
        let text = fs::read_to_string(dir.path().join(file)).unwrap();
        assert!(text.contains("&lt;guilty&gt;") && !text.contains("innocent"), "{text}");
        assert!(text.contains(&good_flag) && text.contains("--keep netsplit-regressions/"), "{text}");
    }
}
