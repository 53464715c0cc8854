//! Tests that the differences between the simulation and a real deployment do not decide a verdict.

use super::Project;

const POWER_LOSS: &str = "at = '4s'\nfor = '200ms'\npower-loss = 'web'";

/// Returns a project whose two services share a volume, and run `gaps.py` in the given modes.
fn project(web_mode: &str, other_mode: &str) -> Project {
    let service = |mode: &str| {
        format!("image: python, command: /usr/bin/python3 -I -S /app/gaps.py {mode}, volumes: ['.:/app', 'data:/data']")
    };
    let compose = format!(
        "volumes: {{ data: }}\nservices:\n  web: {{ {}, ports: ['8000:8000'], restart: always }}\n  other: {{ {} }}",
        service(web_mode),
        service(other_mode)
    );
    let config = "compose = '.'\nstartup_timeout = '3s'\nsettle_time = '1s'\ntimeouts = []
        [set]\nadd.post = '/{value}'\nread.get = '/'";
    Project::new(config).with_file("compose.yaml", &compose).with_file("gaps.py", include_str!("gaps.py"))
}

#[test]
fn a_power_loss_discards_the_unsynced_writes_to_a_shared_volume() {
    project("unsynced", "worker").with_fault(POWER_LOSS).run(1);
    project("synced", "worker").with_fault(POWER_LOSS).run(0);
}

#[test]
fn a_power_loss_removes_the_unsynced_new_files_of_a_shared_volume() {
    project("files", "worker").with_fault(POWER_LOSS).run(1);
    project("files-synced", "worker").with_fault(POWER_LOSS).run(0);
    project("files-renamed", "worker").with_fault(POWER_LOSS).run(2).assert_output_contains("unsynced directory entry");
}

#[test]
fn copies_of_a_volume_make_a_run_inconclusive_only_if_a_node_misses_a_write() {
    project("bind", "bind-reader").run(2).assert_output_contains("`/app/items`");
    project("bind", "worker").run(0);
}

#[test]
fn a_dropped_multicast_makes_a_run_inconclusive() {
    project("multicast", "worker").run(2).assert_output_contains("239.1.1.1:9000");
}

#[test]
fn a_mapping_that_a_power_loss_cannot_undo_makes_a_pass_inconclusive() {
    project("mprotect", "worker").with_fault(POWER_LOSS).run(2).assert_output_contains("/node/mapped");
}

#[test]
fn a_server_error_about_an_outside_host_is_inconclusive() {
    project("outside", "worker").run(2).assert_output_contains("api.example.invalid");
}

#[test]
fn a_burst_of_datagrams_is_not_lost() {
    project("burst", "worker").run(0);
}

#[test]
fn a_crash_is_recognized_after_the_log_is_full() {
    project("flood", "worker").run(1).assert_output_contains("crashed");
}
