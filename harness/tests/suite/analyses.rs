//! Checks that the paths in the handwritten analyses in `results/analyses` exist and that their capsules still load.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use netsplit::capsule::Capsule;
use netsplit::registry::Registry;
use netsplit_core::regressions::plan_variation;
use netsplit_programs::ProgramRegistry;

use crate::program::{netsplit, run_expecting_exit};

fn repo_root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Returns the entries of `dir` that have the given extension. An empty extension matches entries without an extension.
fn files_with_extension(dir: &Path, extension: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir).into_iter().flatten().map(|entry| entry.expect("it can be read").path());
    paths.filter(|path| path.extension().unwrap_or_default() == extension).collect()
}

#[test]
fn every_path_in_a_command_exists() {
    let (dir, mut referenced_paths) = (repo_root().join("results/analyses"), Vec::new());
    for page in files_with_extension(&dir, "md") {
        let text = fs::read_to_string(&page).expect("it is a text");
        let paths = text.split([' ', '\n', '`']).filter(|word| word.starts_with("results/analyses/"));
        referenced_paths.extend(paths.filter(|path| !path.ends_with("/lib")).map(|path| repo_root().join(path)));
    }
    assert!(referenced_paths.len() > 20);
    referenced_paths.retain(|path| !path.exists());
    assert!(referenced_paths.is_empty(), "{referenced_paths:?}");
}

#[test]
fn every_capsule_loads_and_runs_no_program_from_outside_the_checkout() {
    let empty_state_dir = tempfile::tempdir().expect("a temporary directory can be created");
    let dirs = files_with_extension(&repo_root().join("results/analyses"), "");
    let capsules: Vec<PathBuf> = dirs.iter().flat_map(|dir| files_with_extension(dir, "json")).collect();
    assert!(capsules.len() >= 5);
    for capsule in capsules {
        let mut replay_command = netsplit();
        replay_command
            .arg("replay")
            .arg(&capsule)
            .current_dir(&empty_state_dir)
            .env("XDG_STATE_HOME", empty_state_dir.path());
        let output = run_expecting_exit(64, &mut replay_command).combined_output();
        assert!(output.contains("is not part of this checkout"), "{output}");
    }
}

/// A request to a node that serves no clients always fails, so such a variation would reproduce any failure to recover.
#[test]
fn variations_send_requests_only_to_the_nodes_that_serve_clients() {
    let path = repo_root().join("results/analyses/valkey/stale.json");
    let (_, case) = Capsule::read(&path, &Registry::builtin().with_programs()).unwrap();
    let servers = case.client_facing_nodes();
    assert!(servers.len() < case.nodes.len());

    let mut final_nodes = BTreeSet::new();
    for number in 0..60 {
        let variation = plan_variation(&case, number);
        assert!(variation.requests().all(|(node, _)| servers.iter().any(|server| server == node)), "{number}");
        final_nodes.insert(variation.finale_nodes);
    }
    assert!(final_nodes.len() > 1, "some variations exchange the servers");
}
