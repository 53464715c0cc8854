use super::*;

fn put(dir: &Path, name: &str, text: &str) {
    fs::create_dir_all(parent_dir(&dir.join(name))).unwrap();
    fs::write(dir.join(name), text).unwrap();
}

fn conflict(dir: &Path, name: &str) -> Option<String> {
    let error = require_replaceable(dir, &[name]).err()?;
    let Conflict(path) = Conflict::find(&error).expect("the only error is a conflict");
    Some(path.strip_prefix(dir).unwrap().to_string_lossy().replace('\\', "/"))
}

#[test]
fn only_an_unchanged_file_of_netsplit_is_replaced() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path();
    write_file(&dir.join("a.csv"), "first").unwrap();
    write_file(&dir.join("a.csv"), "second").unwrap();
    assert_eq!(own_entries(dir), ["a.csv"]);

    put(dir, "a.csv", "edited");
    assert!(write_file(&dir.join("a.csv"), "third").is_err());
    assert_eq!(fs::read_to_string(dir.join("a.csv")).unwrap(), "edited");
    assert!(own_entries(dir).is_empty());
}

#[test]
fn a_tree_is_cleared_only_if_the_user_added_nothing_but_hidden_files() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path();
    claim_and_clear(&dir.join("tree")).unwrap().write("tree/sub/old.txt", "old").unwrap();
    put(dir, "tree/sub/notes.md", "mine");
    assert_eq!(conflict(dir, "tree").as_deref(), Some("tree/sub/notes.md"));

    fs::rename(dir.join("tree/sub/notes.md"), dir.join("tree/.notes.md")).unwrap();
    for _ in 0..2 {
        claim_and_clear(&dir.join("tree")).unwrap().write("tree/new.txt", "new").unwrap();
        assert!(dir.join("tree/.notes.md").exists() && !dir.join("tree/sub").exists());
    }
}

#[test]
fn the_output_of_a_killed_command_is_replaceable_but_an_unused_name_is_released() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path();
    let claim = Claim::new(dir, &["tree", "unused"]).unwrap();
    put(dir, "tree/a", "partial");
    assert_eq!(conflict(dir, "tree"), None);

    drop(claim);
    put(dir, "unused", "mine");
    assert_eq!(conflict(dir, "unused").as_deref(), Some("unused"));
}

#[test]
fn a_marker_counts_only_with_its_contents_and_without_a_manifest() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path();
    put(dir, "zoo.csv", "animal,count\n");
    put(dir, "zoo.md", "text");
    assert_eq!(conflict(dir, "zoo.md").as_deref(), Some("zoo.md"));

    put(dir, "zoo.csv", "bug,twin,workload,nemesis\n");
    write_file(&dir.join("zoo.csv"), "bug,twin,workload,nemesis\n").unwrap();
    write_file(&dir.join("zoo.md"), "new text").unwrap();

    put(dir, "zoo.md", "mine");
    assert_eq!(conflict(dir, "zoo.md").as_deref(), Some("zoo.md"));
}

#[cfg(unix)]
#[test]
fn a_symbolic_link_is_a_conflict_even_if_its_name_is_reserved() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path();
    put(dir, manifest::MANIFEST_FILE, r#"{"link": null, "../outside": null}"#);
    std::os::unix::fs::symlink("missing", dir.join("link")).unwrap();
    assert_eq!(conflict(dir, "link").as_deref(), Some("link"));
    assert!(own_entries(dir).is_empty());
}
