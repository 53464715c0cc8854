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
    assert_eq!(own_entries(dir), [""; 0]);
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
fn without_a_manifest_each_file_must_have_the_contents_of_netsplit() {
    let page = format!("{}'<h1>Lost write</h1>", recognize::PAGE);
    for (first_file, name, text, is_replaceable) in [
        (("zoo.csv", "bug,twin,workload,nemesis"), "zoo.md", "# Bugs\n\nnetsplit finds them", true),
        (("zoo.csv", "bug,twin,workload,nemesis"), "zoo.md", "# My zoo", false),
        (("zoo.csv", "animal,count"), "zoo.md", "# Bugs\n\nnetsplit finds them", false),
        (("report.html", &page), "report.md", "# Lost write\n", true),
        (("report.html", &page), "report.md", "# Lost write\nAsk Kim about this.\n", false),
        (("report.html", &page), "log.txt", "mine", false),
        (("other", ""), "log.txt", "    1.800s n1  INFO started", true),
        (("other", ""), "log.txt", "  build finished in 1.234s on INFO host", false),
    ] {
        let temp_dir = tempfile::tempdir().unwrap();
        put(temp_dir.path(), first_file.0, first_file.1);
        put(temp_dir.path(), name, text);
        assert_eq!(conflict(temp_dir.path(), name).is_none(), is_replaceable, "{text}");
    }
}

#[test]
fn the_first_manifest_keeps_the_recognized_output() {
    let temp_dir = tempfile::tempdir().unwrap();
    put(temp_dir.path(), "zoo.csv", "bug,twin,workload,nemesis");
    put(temp_dir.path(), "zoo.md", "# Bugs\n\nnetsplit finds them");
    for name in ["zoo.csv", "zoo.md"] {
        write_file(&temp_dir.path().join(name), "new").unwrap();
    }
}

#[cfg(unix)]
#[test]
fn a_symbolic_link_is_a_conflict_even_if_its_name_is_reserved() {
    let temp_dir = tempfile::tempdir().unwrap();
    let dir = temp_dir.path();
    put(dir, manifest::MANIFEST_FILE, r#"{"link": null, "../outside": null}"#);
    std::os::unix::fs::symlink("missing", dir.join("link")).unwrap();
    assert_eq!(conflict(dir, "link").as_deref(), Some("link"));
    assert_eq!(own_entries(dir), [""; 0]);
}
