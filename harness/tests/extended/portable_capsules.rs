//! Records capsules of real programs in one checkout, and replays them in other checkouts, as another user and with
//! lower resource limits.
#![cfg(target_os = "linux")]

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

use crate::program::{CommandOutput, NETSPLIT_BINARY, START_DATE, run_expecting_exit, run_to_completion};

const SOURCES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/extended/portable_capsules");

const WORKLOAD: &str = r#"
timeouts = []
[registers]
read = { get = "/{key}" }
write = { put = "/{key}", body = "{value}" }
"#;

const RUN: &str = "run --nemesis none --duration 1s --rate 20 --no-shrink";
const IDENTICAL: &str = "The replay is identical to the recorded run.";

/// The user and group ID of `nobody`.
const OTHER_USER: u32 = 65_534;

/// A directory that contains several checkouts of a project, and that every user can read.
struct Machine(TempDir);

impl Machine {
    /// Creates the checkout `origin` with the given files, and runs the shell script `build` in it.
    fn new(files: &[(&str, &str)], build: &str) -> Machine {
        let machine = Machine(tempfile::tempdir().expect("a temporary directory can be created"));
        fs::set_permissions(machine.0.path(), Permissions::from_mode(0o755)).expect("the directory exists");
        for (name, contents) in files {
            let path = machine.path("origin").join(name);
            fs::create_dir_all(path.parent().expect("the path has a parent")).expect("the directory is writable");
            fs::write(path, contents).expect("the directory is writable");
        }
        // Another user may be unable to reach the build directory.
        machine.shell(".", r#"mkdir -p origin tools && { ln "$BINARY" netsplit || cp "$BINARY" netsplit; }"#);
        machine.shell("origin", build);
        machine
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn shell(&self, dir: &str, script: &str) {
        let mut command = Command::new("sh");
        command
            .args(["-ec", script])
            .current_dir(self.path(dir))
            .env("SOURCES", SOURCES)
            .env("NETSPLIT_DATE", START_DATE)
            .env("BINARY", NETSPLIT_BINARY);
        let output = run_to_completion(&mut command);
        assert_eq!(
            output.code,
            0,
            "`{script}` failed; .ci/install installs the compilers\n{}",
            output.combined_output()
        );
    }

    /// Returns a command that runs netsplit in `dir` after the shell commands `setup`. Each directory has its own home.
    fn netsplit(&self, dir: &str, setup: &str, arguments: &str) -> Command {
        let home = self.path(&format!("home-{}", dir.len()));
        fs::create_dir_all(&home).expect("the directory is writable");
        fs::set_permissions(&home, Permissions::from_mode(0o777)).expect("the directory exists");
        let mut command = Command::new("bash");
        command.args(["-ec", &format!("{setup}\nexec \"$0\" {arguments}")]).arg(self.path("netsplit"));
        command.current_dir(self.path(dir)).env("HOME", &home).env("TMPDIR", &home);
        command.env_remove("XDG_STATE_HOME").env_remove("XDG_CACHE_HOME");
        command
    }

    /// Records a run in `origin`, and returns its log.
    fn record(&self, config: &str) -> String {
        // The recording user has an interpreter that the run does not need, and that the other users lack.
        self.shell("tools", "touch bun");
        let setup = format!("PATH=$PATH:{}", self.path("tools").display());
        let output = run_to_completion(&mut self.netsplit("origin", &setup, &format!("{RUN} {config}")));
        assert_eq!(output.code, 0, "{}", output.combined_output());
        self.shell(".", "rm -r tools");
        fs::read_to_string(self.path("origin/results/runs/latest/log.txt")).expect("the run has a log")
    }

    /// Deletes `origin` after copying it to three checkouts, in each of which the shell script `install` runs. Then
    /// asserts that the recorded run replays identically in each checkout.
    fn assert_replays_elsewhere(&self, install: &str) {
        let long_name = format!("some/deeply/nested/{}", "checkout".repeat(6));
        for (dir, umask) in [("a", "022"), ("second-checkout", "002"), (&long_name, "022")] {
            self.shell(".", &format!("umask {umask}; mkdir -p {dir}; cp -R origin/. {dir}; cd {dir}; {install}"));
        }
        self.shell(".", "chmod -R g+w second-checkout; rm -r origin");
        let replay =
            |dir: &str, setup: &str, run: &str| self.netsplit(dir, setup, &format!("replay {run} --run-programs"));
        let low_limits = "ulimit -n 1500; ulimit -s 4096; ulimit -u 30000; ulimit -l 64; ulimit -Sv 64000000";
        let mut as_other_user = replay(&long_name, low_limits, "results/runs/latest");
        if self.0.path().metadata().expect("the directory exists").uid() == 0 {
            as_other_user.uid(OTHER_USER).gid(OTHER_USER);
        }
        let from_outside = replay(".", "ulimit -n 2048; ulimit -Ss hard", "second-checkout/results/runs/latest");
        let in_background = replay("a", "trap '' HUP INT; renice -n 3 $$ || true", "results/runs/latest");
        for mut command in [in_background, from_outside, as_other_user] {
            let output = run_expecting_exit(0, &mut command).combined_output();
            assert!(output.contains(IDENTICAL) && !output.contains("may differ"), "{output}");
        }
    }

    /// Applies `edit` to the capsule of the latest run in `dir`.
    fn edit_capsule(&self, dir: &str, edit: impl FnOnce(&mut Value)) {
        let path = self.path(dir).join("results/runs/latest/capsule.json");
        let mut capsule = read_json(&path);
        edit(&mut capsule);
        fs::write(path, capsule.to_string()).expect("the capsule is writable");
    }
}

fn read_json(path: &Path) -> Value {
    serde_json::from_slice(&fs::read(path).expect("the file exists")).expect("the file contains JSON")
}

#[track_caller]
fn assert_prints(output: &CommandOutput, expected: &[&str]) {
    let text = output.combined_output();
    assert!(expected.iter().all(|part| text.contains(part)), "expected {expected:?} in:\n{text}");
}

#[test]
fn a_go_capsule_replays_in_other_checkouts() {
    let config = format!("nodes = 1\ncommand = './server'\nenvironment = {{ GODEBUG = 'madvdontneed=1' }}{WORKLOAD}");
    let machine = Machine::new(&[("netsplit.toml", &config)], r#"go build -o server "$SOURCES/server.go""#);
    let log = machine.record("netsplit.toml");
    assert!(log.contains("{4096 4096}") && log.contains("cpu.all=off,madvdontneed=1"), "{log}");
    machine.assert_replays_elsewhere("");
}

#[test]
fn a_nodejs_capsule_with_its_config_in_a_subdirectory_replays_in_other_checkouts() {
    let compose =
        "services: { web: { image: node, volumes: ['.:/app'], working_dir: /app, command: serve, ports: [80] } }";
    let files = [
        ("compose.yaml", compose),
        ("tests/chaos/netsplit.toml", &format!("compose = '../../compose.yaml'\nport = 80{WORKLOAD}")),
        ("node_modules/registers/index.js", "module.exports = new Map();"),
    ];
    let build = r#"mkdir src node_modules/.bin; cp "$SOURCES/server.js" src; chmod +x src/server.js
                   ln -s ../../src/server.js node_modules/.bin/serve"#;
    let machine = Machine::new(&files, build);
    machine.record("tests/chaos/netsplit.toml");
    machine.assert_replays_elsewhere("");
}

#[test]
fn a_python_capsule_with_a_virtualenv_replays_in_other_checkouts() {
    let compose =
        "services: { web: { image: python, volumes: ['.:/app'], working_dir: /app, command: serve, ports: [80] } }";
    let files =
        [("compose.yaml", compose), ("netsplit.toml", &format!("compose = 'compose.yaml'\nport = 80{WORKLOAD}"))];
    // This creates the same files as `pip install`, which are different in every checkout.
    let install = r#"rm -rf .venv __pycache__; /usr/bin/python3 -m venv --without-pip .venv
        packages=$(echo .venv/lib/*/site-packages)
        echo 'registers = {}' >$packages/registers.py; .venv/bin/python -m compileall -q "$PWD/$packages"
        printf '#!%s\nimport sys\nsys.path.append("/app")\nimport server\nserver.main()\n' "$PWD/.venv/bin/python" >.venv/bin/serve
        chmod +x .venv/bin/serve"#;
    let build = format!("cp \"$SOURCES/server.py\" .; {install}; .venv/bin/python -m compileall -q server.py");
    let machine = Machine::new(&files, &build);
    let log = machine.record("\"$PWD/netsplit.toml\"");
    assert!(log.contains("(3000, 4000) 3000"), "{log}");
    machine.assert_replays_elsewhere(install);
}

#[test]
fn a_jvm_capsule_replays_in_other_checkouts() {
    let config =
        format!("nodes = 1\ncommand = 'java -XX:+PrintCommandLineFlags -cp {{here}}/classes Server'{WORKLOAD}");
    let machine = Machine::new(&[("netsplit.toml", &config)], r#"javac -d classes "$SOURCES/Server.java""#);
    let log = machine.record("netsplit.toml");
    assert!(log.contains("-XX:UseAVX=0") && !log.contains("Picked up"), "{log}");
    machine.assert_replays_elsewhere("");
}

/// Creates a checkout with the program of the pinned capsule.
fn pinned_project() -> Machine {
    let build =
        r#"cp "$SOURCES"/pinned.* .; gcc -static -nostdlib -ffreestanding -fno-stack-protector -o pinned pinned.c"#;
    Machine::new(&[], build)
}

/// If this test fails, a change to the engine is visible to programs. Increment `SIMULATOR_REVISION`, and record the
/// capsule again as pinned.toml describes.
#[test]
fn a_capsule_from_another_build_of_this_revision_replays_identically() {
    let machine = pinned_project();
    let output = run_expecting_exit(0, &mut machine.netsplit("origin", "", "replay pinned.json --run-programs"));
    assert_prints(&output, &[IDENTICAL]);
}

#[test]
fn a_replay_finds_its_project_or_explains_how_to_name_it() {
    let machine = pinned_project();
    machine.record("pinned.toml");
    machine.shell(".", "mkdir elsewhere; cp origin/results/runs/latest/capsule.json elsewhere; mv origin moved");
    let run = |code, dir, arguments| run_expecting_exit(code, &mut machine.netsplit(dir, "", arguments));
    assert_prints(&run(64, "elsewhere", "replay capsule.json"), &["cannot find the capsule's project", "--project"]);
    assert_prints(&run(64, "elsewhere", "replay capsule.json --project ."), &["pinned.toml` does not exist"]);
    // An approval applies to one checkout, however the checkout is reached.
    assert_prints(&run(70, "elsewhere", "replay capsule.json --project ../moved"), &["--run-programs"]);
    assert_prints(&run(0, "elsewhere", "replay capsule.json --project ../moved --run-programs"), &[IDENTICAL]);
    machine.shell("moved", "mkdir sub");
    assert_prints(&run(0, "moved/sub", "replay ../../elsewhere/capsule.json"), &[IDENTICAL, "using the project in"]);
    let output = run_expecting_exit(70, &mut machine.netsplit("moved", "ulimit -n 512", "replay --run-programs"));
    assert_prints(&output, &["the hard limit on open files is 512", "at least 1024"]);
}

#[test]
fn a_failure_is_shrunk_and_kept_as_a_regression_test_in_other_checkouts() {
    let machine = pinned_project();
    let run = |dir, arguments: &str| run_expecting_exit(1, &mut machine.netsplit(dir, "", arguments));
    // The server forgets the register when it crashes.
    run("origin", r#"run "$PWD/pinned.toml" --nemesis crash --duration 3s --rate 40 --seeds 1..3 --no-shrink"#);
    machine.shell(".", "mv origin second");
    run(".", "shrink second/results/runs/latest --run-programs --jobs 1 --budget 5s");
    run("second", "replay --keep netsplit-regressions/bug.json --run-programs");
    machine.shell(".", "mv second third-checkout");
    let output = run(".", "replay third-checkout/netsplit-regressions/bug.json --run-programs");
    assert!(!output.combined_output().contains("missing"), "{}", output.combined_output());
}

#[test]
fn a_difference_in_output_alone_is_located_and_the_other_machine_is_named() {
    let machine = pinned_project();
    machine.record("pinned.toml");
    machine.shell("origin", "sed -i s/0123456789abcdef/0123456789ABCDEF/ pinned");
    machine.edit_capsule("origin", |capsule| {
        let host = &mut capsule["provenance"]["host"];
        host["kernel"] = "5.4.0".into();
        host["cpu_features"] = format!("{} amx_test", host["cpu_features"].as_str().expect("a string")).into();
    });
    let output = run_expecting_exit(70, &mut machine.netsplit("origin", "", "replay"));
    let expected =
        ["`pinned` has changed", "in the output of n1", "The log first differs", "was 5.4.0", "lacks amx_test"];
    assert_prints(&output, &expected);
    machine.edit_capsule("origin", |capsule| drop(capsule.as_object_mut().expect("an object").remove("provenance")));
    assert_prints(&run_expecting_exit(0, &mut machine.netsplit("origin", "", "replay")), &[IDENTICAL]);
}
