//! Tests `netsplit matrix` from the command line, including the `--check` mode that CI uses.

use std::path::Path;

use crate::program::{netsplit, run_expecting_exit, run_to_completion};

const SMALL_MATRIX_ARGS: [&str; 7] =
    ["matrix", "--quick", "--seeds=0..1", "redis-stale-cache,redis", "--nemeses=none", "--jobs=2", "--out"];

/// Runs a small matrix into `out_dir`, and returns the exit code and the output.
fn run_matrix(out_dir: &Path, flags: &[&str]) -> (i32, String) {
    let result = run_to_completion(netsplit().args(SMALL_MATRIX_ARGS).arg(out_dir).args(flags));
    (result.code, result.combined_output())
}

/// Makes `dir` look like a clone of the repository, which has the files of an older version but not their checksums.
fn remove_checksums(dir: &Path) {
    for entry in std::fs::read_dir(dir).expect("the directory exists") {
        let path = entry.expect("it is readable").path();
        if path.is_dir() {
            remove_checksums(&path);
        } else if path.ends_with(".netsplit-files.json") {
            std::fs::remove_file(path).expect("the file exists");
        }
    }
}

#[test]
fn check_accepts_generated_files_and_rejects_modified_files() {
    let dir = tempfile::tempdir().unwrap();
    let out_dir = dir.path();
    assert_eq!(run_matrix(out_dir, &["--check"]).0, 64, "nothing is there to be checked");
    assert_eq!(run_matrix(out_dir, &[]).0, 0);
    assert_eq!(
        run_matrix(out_dir, &["--check"]),
        (0, format!("{}: up to date (checked 2 of 2 rows and 1 counterexample)\n", out_dir.display()))
    );
    let counterexample_dir = "gallery/redis-stale-cache-stale-read";
    for (file, old_text, new_text) in [
        ("matrix.csv", "linearizable", "sequential"),
        ("matrix.md", "redis-stale-cache", "redis"),
        ("matrix.html", "redis-stale-cache", "redis"),
        ("matrix.html", "Confirmed for", "Rumored for"),
        ("index.html", "stale-read", "fresh-read"),
        ("gallery/README.md", "1 of 1", "1 of 2"),
        (&format!("{counterexample_dir}/report.html"), "stale", "fresh"),
        (&format!("{counterexample_dir}/history.csv"), "ok", "info"),
    ] {
        let path = out_dir.join(file);
        let text = std::fs::read_to_string(&path).unwrap();
        assert!(text.contains(old_text), "{file} has no `{old_text}`");
        std::fs::write(&path, text.replace(old_text, new_text)).unwrap();
        let (code, stdout) = run_matrix(out_dir, &["--check"]);
        assert!(code == 1 && stdout.contains(file) && stdout.contains("Regenerate it"), "{file}: {code}, {stdout}");
        std::fs::write(&path, text).unwrap();
    }
    let page_path = out_dir.join(counterexample_dir).join("report.html");
    std::fs::write(&page_path, std::fs::read_to_string(&page_path).unwrap() + "in other words").unwrap();
    remove_checksums(out_dir);
    assert_eq!(run_matrix(out_dir, &["--retell"]).0, 0);
    assert_eq!(run_matrix(out_dir, &["--check"]).0, 0, "the gallery is rendered again as it was");
    // Without flags that select systems or nemeses, the check uses the scope recorded in matrix.json.
    run_expecting_exit(0, netsplit().args(["matrix", "--check", "--out"]).arg(out_dir));
    // Earlier releases recorded the scope only in matrix.md.
    std::fs::remove_file(out_dir.join("matrix.json")).unwrap();
    run_expecting_exit(0, netsplit().args(["matrix", "--check", "--out"]).arg(out_dir));
    let (code, stdout) = run_matrix(out_dir, &["quorum", "--check"]);
    assert!(code == 1 && stdout.contains("quorum under none is missing"), "{stdout}");
}

#[test]
fn only_the_named_systems_are_measured_again() {
    let dir = tempfile::tempdir().unwrap();
    assert_eq!(run_matrix(dir.path(), &[]).0, 0);
    let read_table = || std::fs::read_to_string(dir.path().join("matrix.csv")).unwrap();
    let table = read_table();
    std::fs::write(dir.path().join("matrix.csv"), table.replace("register+", "outdated+")).unwrap();
    assert_eq!(run_matrix(dir.path(), &["--only=redis"]).0, 64, "an edited file is not replaced");
    remove_checksums(dir.path());
    assert_eq!(run_matrix(dir.path(), &["--only=raft"]).0, 64);
    assert_eq!(run_matrix(dir.path(), &["--only=redis", "--nodes=3"]).0, 64);
    assert_eq!(run_matrix(dir.path(), &["--only=redis"]).0, 0);
    assert_eq!(read_table(), table.replacen("register+", "outdated+", 1));

    assert_eq!(run_matrix(dir.path(), &["--only=none"]).0, 0, "a fault selects its rows too");
    assert_eq!(read_table(), table);
}

#[test]
fn check_rejects_a_modified_lesson() {
    let dir = tempfile::tempdir().unwrap();
    let out_dir = dir.path();
    assert_eq!(run_matrix(out_dir, &[]).0, 0);
    run_expecting_exit(0, netsplit().args(["matrix", "--lessons", "--out"]).arg(out_dir));
    assert_eq!(run_matrix(out_dir, &["--check"]).0, 0);
    let lesson_path = out_dir.join("lessons/raft.html");
    let text = std::fs::read_to_string(&lesson_path).unwrap();
    std::fs::write(&lesson_path, text.replace("soup", "salad")).unwrap();
    let (code, stdout) = run_matrix(out_dir, &["--check"]);
    assert!(code == 1 && stdout.replace('\\', "/").contains("lessons/raft.html: out of date"), "{code}, {stdout}");
    remove_checksums(out_dir);
    assert_eq!(run_matrix(out_dir, &["--render-only"]).0, 0);
    assert_eq!(std::fs::read_to_string(&lesson_path).unwrap(), text);
}
