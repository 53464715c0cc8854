//! Checks the layering of the harness: the dependencies between its crates, and the imports inside each crate.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// What each folder or file at the top of `src` names of the others.
type Imports = BTreeMap<String, BTreeSet<String>>;

fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("the source is here").map(|entry| entry.expect("it can be read").path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

/// The names after `crate::` in the code of a file, without its comments and tests.
fn named(source: &str) -> BTreeSet<String> {
    let code = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
    let after = lines.flat_map(|line| line.split("crate::").skip(1).collect::<Vec<&str>>());
    let name = |text: &str| text.chars().take_while(|c| c.is_ascii_alphanumeric() || *c == '_').collect::<String>();
    after.map(name).filter(|name| !name.is_empty()).collect()
}

/// Returns the imports of the crate in `directory`, which is relative to `harness/`.
fn imports(directory: &str) -> Imports {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join(directory).join("src");
    let mut imports = Imports::new();
    for path in files(&source).into_iter().filter(|path| path.extension().is_some_and(|extension| extension == "rs")) {
        let inside =
            path.strip_prefix(&source).expect("it is below").to_string_lossy().replace(".rs", "").replace('\\', "/");
        let is_test = inside.split('/').any(|part| part == "tests");
        let top = inside.split('/').next().expect("a path has a part").to_owned();
        if !is_test && !["lib", "main"].contains(&top.as_str()) {
            let text = fs::read_to_string(&path).expect("source is text");
            imports.entry(top).or_default().extend(named(&text));
        }
    }
    for (top, named) in &mut imports {
        named.remove(top);
    }
    imports
}

/// Returns the netsplit crates that the crate in `directory` depends on outside its tests, without their common prefix.
fn dependencies(directory: &str) -> BTreeSet<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(directory).join("Cargo.toml");
    let manifest = fs::read_to_string(path).expect("the crate has a manifest");
    let manifest: toml::Table = manifest.parse().expect("the manifest is valid TOML");
    let names = manifest["dependencies"].as_table().expect("the dependencies are a table").keys();
    names.filter_map(|name| name.strip_prefix("netsplit")).map(|name| name.trim_start_matches('-').to_owned()).collect()
}

#[test]
fn each_crate_depends_only_on_the_layers_below_it() {
    const FOUNDATION: [&str; 5] = ["checker", "runtime", "nemesis", "workloads", "processes"];
    let layers: [(&str, &[&str]); 8] = [
        ("../nemesis", &[]),
        ("../workloads", &[]),
        ("core", &[]),
        ("programs", &["core"]),
        ("report", &["core"]),
        ("testing", &["core", "programs", "report"]),
        ("campaign", &["core", "programs", "report"]),
        ("compare", &["core", "programs", "report", "campaign", "systems"]),
    ];
    for (directory, allowed) in layers {
        let dependencies = dependencies(directory);
        assert!(dependencies.contains("runtime"), "{directory}: {dependencies:?}");
        for name in dependencies.iter().map(String::as_str) {
            assert!(FOUNDATION.contains(&name) || allowed.contains(&name), "`{directory}` must not depend on `{name}`");
        }
    }
}

#[test]
fn imports_between_the_folders_go_one_way() {
    let (facade, core) = (imports("."), imports("core"));
    assert!(facade["cli"].contains("plan") && core["plan"].contains("deployment"), "{facade:?} {core:?}");
    for mut above in [facade, core, imports("programs"), imports("compare"), imports("testing")] {
        while !above.is_empty() {
            let is_below = |named: &BTreeSet<String>| !named.iter().any(|name| above.contains_key(name));
            let below: Vec<String> =
                above.iter().filter(|(_, named)| is_below(named)).map(|(top, _)| top.clone()).collect();
            assert!(!below.is_empty(), "these import one another in a circle: {above:?}");
            above.retain(|top, _| !below.contains(top));
        }
    }
}

#[test]
fn only_deployments_know_which_kinds_there_are() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let allowed = [root.join("src/cli"), root.join("src/compat.rs"), root.join("core/src/cluster")];
    for directory in ["src", "core/src", "report/src", "testing/src", "campaign/src", "compare/src"] {
        for path in files(&root.join(directory)) {
            let is_exempt = allowed.iter().any(|allowed| path.starts_with(allowed));
            let is_test = path.strip_prefix(root).is_ok_and(|path| path.iter().any(|part| part == "tests"));
            if !is_exempt && !is_test && path.extension().is_some_and(|extension| extension == "rs") {
                let source = fs::read_to_string(&path).expect("source is text");
                let code = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
                let path = path.display();
                assert!(!code.contains("::maelstrom"), "{path} imports `maelstrom`; use a `Deployment` method instead");
            }
        }
    }
}
