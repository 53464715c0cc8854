//! `netsplit matrix`, as a person and as CI run it.

use std::path::Path;

use crate::program::{ended, ended_with, netsplit};

const SMALL: [&str; 7] =
    ["matrix", "--quick", "--seeds=1", "--systems=redis-stale-cache,redis", "--nemeses=none", "--jobs=2", "--out"];

fn matrix(out: &Path, flags: &[&str]) -> (i32, String) {
    let ended = ended(netsplit().args(SMALL).arg(out).args(flags));
    (ended.code, ended.said())
}

#[test]
fn what_it_wrote_passes_its_check_and_what_was_changed_since_does_not() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path();
    assert_eq!(matrix(out, &["--check"]).0, 64, "nothing is there to be checked");
    assert_eq!(matrix(out, &[]).0, 0);
    assert_eq!(
        matrix(out, &["--check"]),
        (0, format!("{}: up to date (checked 2 of 2 rows and 1 counterexample)\n", out.display()))
    );
    let counterexample = "gallery/redis-stale-cache-stale-read";
    for (file, from, to) in [
        ("matrix.csv", "linearizable", "sequential"),
        ("matrix.md", "redis-stale-cache", "redis"),
        ("matrix.html", "redis-stale-cache", "redis"),
        ("matrix.html", "Confirmed for", "Rumored for"),
        ("index.html", "stale-read", "fresh-read"),
        ("gallery/README.md", "1 of 1", "1 of 2"),
        (&format!("{counterexample}/report.html"), "stale", "fresh"),
        (&format!("{counterexample}/history.csv"), "ok", "info"),
    ] {
        let path = out.join(file);
        let text = std::fs::read_to_string(&path).unwrap();
        assert!(text.contains(from), "{file} has no `{from}`");
        std::fs::write(&path, text.replace(from, to)).unwrap();
        let (code, stdout) = matrix(out, &["--check"]);
        assert!(code == 1 && stdout.contains(file) && stdout.contains("Regenerate it"), "{file}: {code}, {stdout}");
        std::fs::write(&path, text).unwrap();
    }
    std::fs::write(out.join(counterexample).join("report.html"), "in other words").unwrap();
    assert_eq!(matrix(out, &["--retell"]).0, 0);
    assert_eq!(matrix(out, &["--check"]).0, 0, "the gallery is rendered again as it was");
    // Not scoped: the scope is the one that matrix.md tells.
    ended_with(0, netsplit().args(["matrix", "--check", "--out"]).arg(out));
    let (code, stdout) = matrix(out, &["--check", "--systems=quorum"]);
    assert!(code == 1 && stdout.contains("quorum under none is missing"), "{stdout}");
}

#[test]
fn a_lesson_that_was_changed_does_not_pass_the_check() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path();
    assert_eq!(matrix(out, &[]).0, 0);
    ended_with(0, netsplit().args(["matrix", "--lessons", "--out"]).arg(out));
    assert_eq!(matrix(out, &["--check"]).0, 0);
    let page = out.join("lessons/raft.html");
    let text = std::fs::read_to_string(&page).unwrap();
    std::fs::write(&page, text.replace("soup", "salad")).unwrap();
    let (code, stdout) = matrix(out, &["--check"]);
    assert!(code == 1 && stdout.replace('\\', "/").contains("lessons/raft.html: out of date"), "{code}, {stdout}");
    assert_eq!(matrix(out, &["--render-only"]).0, 0);
    assert_eq!(std::fs::read_to_string(&page).unwrap(), text);
}
