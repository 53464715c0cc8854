//! Tests that the capsules of earlier formats load whole, and how `replay` treats another revision of the simulator.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use netsplit::capsule::Capsule;
use netsplit::plan::Case;
use netsplit::registry::Registry;
use netsplit_core::capsule::migration::READABLE_FORMATS;
use netsplit_core::plan::FORMAT;
use netsplit_core::regressions::list_capsules;
use netsplit_programs::ProgramRegistry;
use serde_json::{Value, json};

use crate::program::{CommandOutput, run_expecting_exit, run_to_completion};
use crate::stored_files::StoredFiles;

fn released_path(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(file)
}

fn read_json(path: &Path) -> Value {
    serde_json::from_slice(&fs::read(path).expect("the file exists")).expect("the file has JSON")
}

/// Reads the capsule at `path` as netsplit does, and returns it as JSON.
fn load(path: &Path) -> Value {
    let (capsule, _) = Capsule::read(path, &Registry::builtin().with_programs())
        .unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    serde_json::to_value(capsule).expect("a capsule serializes")
}

/// Like [`load`], for a changed copy of a stored capsule.
fn load_edited(file: &str, edit: impl FnOnce(&mut Value)) -> Value {
    let mut capsule = read_json(&released_path(file));
    edit(&mut capsule);

    let dir = tempfile::tempdir().expect("a temporary directory");
    let path = dir.path().join("capsule.json");
    fs::write(&path, capsule.to_string()).expect("the directory is writable");
    load(&path)
}

/// Collects the JSON pointers at which `loaded` lacks or changes a value of `stored`. Only objects may gain entries.
fn find_changes(stored: &Value, loaded: &Value, pointer: &str, changes: &mut Vec<String>) {
    match (stored, loaded) {
        (Value::Object(fields), Value::Object(_)) => {
            for (name, value) in fields {
                find_changes(value, &loaded[name], &format!("{pointer}/{name}"), changes);
            }
        }
        (Value::Array(items), Value::Array(loaded_items)) if items.len() == loaded_items.len() => {
            for (index, (item, loaded_item)) in items.iter().zip(loaded_items).enumerate() {
                find_changes(item, loaded_item, &format!("{pointer}/{index}"), changes);
            }
        }
        _ if stored != loaded => changes.push(pointer.to_owned()),
        _ => {}
    }
}

#[test]
fn every_fault_operation_and_setting_of_every_format_survives() {
    let mut formats = BTreeSet::from([FORMAT]);
    for path in list_capsules(&released_path("")).unwrap() {
        let mut stored = read_json(&path);
        let loaded = load(&path);
        formats.insert(serde_json::from_value(stored["plan"]["format"].clone()).unwrap());

        // These are the only values that reading may replace.
        stored["plan"]["format"] = FORMAT.into();
        stored["simulator"] = stored.as_object_mut().unwrap().remove("engine").unwrap_or(0.into());
        if let Some(file) = stored.pointer_mut("/plan/cluster/file") {
            *file = loaded["plan"]["cluster"]["file"].clone();
        }
        if let Some((system, model)) = stored["plan"]["system"].clone().as_str().unwrap().split_once('@') {
            stored["plan"]["system"] = system.into();
            stored["plan"]["model"] = model.into();
        }
        if path.ends_with("redis-failover-wait.json") {
            stored["plan"]["system"] = "redis-failover:wait=1:replication=batch".into();
        }

        let mut changes = Vec::new();
        find_changes(&stored, &loaded, "", &mut changes);
        assert_eq!(changes, [""; 0], "{}", path.display());
    }
    assert_eq!(
        formats,
        BTreeSet::from_iter(READABLE_FORMATS),
        "tests/released needs a capsule of every earlier format"
    );
}

#[test]
fn batched_replication_becomes_a_parameter_only_in_format_4() {
    for (format, system, expected) in [
        (4, "redis-failover:wait=1@durable", "redis-failover:wait=1:replication=batch"),
        (4, "redis-failover:wait=1:replication=stream", "redis-failover:wait=1:replication=stream"),
        (4, "redis-failover", "redis-failover"),
        (10, "redis-failover:wait=1", "redis-failover:wait=1"),
    ] {
        let loaded = load_edited("21bc792/capsules/redis-failover-wait.json", |capsule| {
            capsule["plan"]["format"] = format.into();
            capsule["plan"]["system"] = system.into();
        });
        assert_eq!(loaded["plan"]["system"], expected);
        assert_eq!(loaded["plan"]["model"].as_str(), system.split('@').nth(1));
    }
}

#[test]
fn disks_keep_their_speed_and_equal_disks_of_ordinary_speed_are_not_a_fault() {
    let files = StoredFiles::copy("21bc792");
    let path = files.path("capsules/redis-failover-wait.json");
    let mut capsule = read_json(&path);
    let hosts = Capsule::read(&path, &Registry::builtin().with_programs()).unwrap().1.cluster().hosts();

    for (first_ms, others_ms, slow_count) in
        [(1, Some(1), 0), (29, Some(29), 0), (30, Some(30), hosts.len()), (80, Some(1), 1), (20, None, 1)]
    {
        let syncs_ms = || hosts.iter().zip([Some(first_ms)].into_iter().chain(std::iter::repeat(others_ms)));
        capsule["plan"]["syncs_ms"] = syncs_ms().filter_map(|(host, ms)| Some((host.clone(), ms?))).collect();
        fs::write(&path, capsule.to_string()).unwrap();
        let (_, case) = Capsule::read(&path, &Registry::builtin().with_programs()).unwrap();

        assert_eq!(case.syncs_ms.len(), slow_count, "{first_ms} and {others_ms:?}");
        assert_eq!(case.families_in_plan().contains(&"slow"), slow_count > 0, "{first_ms} and {others_ms:?}");
        if slow_count == 1 {
            let normal_ms = others_ms.unwrap_or(6);
            let expected = format!("fsync takes {first_ms} ms on {}, {normal_ms} ms on the other nodes", hosts[0]);
            assert_eq!(case.describe_slow_disks(), Some(expected));
        }
        for (host, ms) in syncs_ms() {
            assert_eq!(case.sync_latency(host).as_millis(), u128::from(ms.unwrap_or(6_u32)), "{host}");
        }
    }
}

#[test]
fn a_regression_test_recognizes_its_bug_after_its_system_gains_a_parameter() {
    let files = StoredFiles::copy("21bc792");
    let mut capsule = read_json(&files.path("capsules/redis-failover-wait.json"));
    let signature = json!({ "system": "redis-failover:wait=1", "checker": "set-full", "anomaly": "lost" });
    capsule["bug"] = json!({ "signature": signature });
    fs::write(files.path("test.json"), capsule.to_string()).unwrap();

    let output = run_expecting_exit(1, &mut files.netsplit("replay test.json")).combined_output();
    assert!(output.contains("replication=batch/set-full/lost reproduces"), "{output}");
}

#[test]
fn the_clients_of_format_4_become_settings_of_the_config() {
    let settings = |format: u32, has_date: bool| {
        let loaded = load_edited("084b83b/pysyncobj.json", |capsule| {
            capsule["plan"]["format"] = format.into();
            if !has_date {
                capsule["plan"]["cluster"].as_object_mut().unwrap().remove("date").unwrap();
            }
        });
        let cluster = &loaded["plan"]["cluster"];
        let registers = &cluster["registers"];
        json!([cluster["retry"], registers["write"]["ok"], registers["write"]["refused"], registers["read"]["ok"]])
    };

    assert_eq!(settings(4, false), json!(["never", [202, 207], [429], null]));
    assert_eq!(settings(4, true), json!([null, [202, 207], [429], null]));
    assert_eq!(settings(5, false), json!([null, null, null, null]));
}

#[test]
fn a_plan_that_skipped_the_migration_does_not_run() {
    let stored = read_json(&released_path("21bc792/capsules/redis-failover-wait.json"));
    let plan = serde_json::from_value(stored["plan"].clone()).unwrap();

    let error = Case::from_plan(plan, &Registry::builtin()).unwrap_err().to_string();
    assert!(error.contains("Capsule::read"), "{error}");
}

/// Replays `file`, and checks that this leaves the file unchanged.
fn replay(files: &StoredFiles, file: &str, flags: &str) -> CommandOutput {
    let stored = files.read(file);
    let output = run_to_completion(&mut files.netsplit(&format!("replay {file} {flags}")));
    assert_eq!(files.read(file), stored);
    output
}

#[test]
fn only_the_revision_that_recorded_a_capsule_must_reproduce_it() {
    let files = StoredFiles::copy("571a8af");
    let output = replay(&files, "capsules/quorum-weak.json", "--out today");
    assert_eq!(output.code, 1, "{}", output.combined_output());
    let today = read_json(&files.path("today/capsule.json"));
    assert_eq!(today["plan"]["format"], FORMAT);

    let revision = today["simulator"].as_u64().unwrap();
    for (field, value) in [("digest", "0".repeat(64)), ("verdict", "valid".to_owned())] {
        for (simulator, expected_code) in [(revision, 70), (revision - 1, 1), (revision + 1, 1)] {
            let mut capsule = today.clone();
            capsule[field] = value.clone().into();
            capsule["simulator"] = simulator.into();
            fs::write(files.path("edited.json"), capsule.to_string()).unwrap();

            let output = replay(&files, "edited.json", "");
            assert_eq!(output.code, expected_code, "{field}, {simulator}: {}", output.combined_output());
            assert_eq!(output.stdout.matches("Another revision").count(), usize::from(simulator != revision));
        }
    }
}

#[test]
fn a_failure_that_is_gone_is_found_in_the_first_variation_that_shows_it() {
    let files = StoredFiles::copy("474d74a");
    let file = "capsules/redis-stale-cache.json";
    let output = replay(&files, file, "--format json");
    let document: Value = serde_json::from_str(&output.stdout).unwrap();
    assert_eq!((output.code, &document["verdict"], &document["failure"]), (0, &json!("valid"), &json!("gone")));

    let variation = document["variation"].as_u64().unwrap();
    assert!(replay(&files, file, "-q").combined_output().contains(&format!("replay {file} --shift {variation}")));
    for number in 1..=variation {
        assert_eq!(replay(&files, file, &format!("--shift {number}")).code == 1, number == variation, "{number}");
    }
}

#[test]
fn a_failure_that_no_variation_shows_is_not_called_fixed() {
    let files = StoredFiles::copy("474d74a");
    let output = replay(&files, "capsules/quorum-lww.json", "");
    assert_eq!(output.code, 0);
    assert!(output.combined_output().contains("None of 59 variations"), "{}", output.stdout);

    // The design still has its bug, which this plan no longer triggers.
    let output = replay(&files, "capsules/quorum-lww.json", "--keep test.json").combined_output();
    assert!(output.contains("The bug does not occur in this run") && !output.contains("fixed"), "{output}");
}
