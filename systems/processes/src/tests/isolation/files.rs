//! Tests that programs can modify any file without affecting the host or other nodes.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use super::{Fixture, snapshot};
use crate::tests::run_to_exit;
use crate::{Engine, PROJECT_DIRECTORY, Program};

#[test]
fn random_operations_behave_as_on_linux_and_leave_the_host_unchanged() {
    let fixture = Fixture::new();
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/src/tests/isolation/random_operations.py");
    let run_natively = |directory: &Path, seed: &str| {
        let mut command = Command::new(&fixture.python);
        let output = Engine::between_runs(|| command.args(["-IS", script]).arg(directory).arg(seed).output()).unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    };
    let host_dir = fixture.host_dir.path();
    run_natively(host_dir, "populate");
    let snapshot_before = snapshot(host_dir);
    for seed in ["1", "2", "3"] {
        let reference_dir = tempfile::tempdir().unwrap();
        run_natively(reference_dir.path(), "populate");
        let expected = run_natively(reference_dir.path(), seed);
        let outcome = run_to_exit(
            1,
            &Program::new(&fixture.python).args(["-IS", script]).args([host_dir]).args([seed]).piped_stdio(),
        );
        let difference = expected
            .lines()
            .zip(outcome.stdout.lines())
            .enumerate()
            .find(|(_, (linux_line, engine_line))| linux_line != engine_line);
        assert_eq!((difference, &*outcome.log), (None, ""), "seed {seed}");
        assert_eq!(outcome.stdout.len(), expected.len(), "seed {seed}");
        assert!(snapshot(host_dir) == snapshot_before, "seed {seed} modified the host");
    }
}

#[test]
fn nodes_do_not_see_each_others_files() {
    let mut fixture = Fixture::new();
    let directories = ["/netsplit-test-data", "/var/lib/netsplit-test", "/dev/shm/netsplit-test"];
    let script = format!("for path in {directories:?}: os.mkdir(path); write(path + '/f', socket.gethostname())");
    assert_eq!([fixture.run(0, &script), fixture.run(1, &script)], ["", ""]);
    let script = format!("print(*(read(path + '/f') for path in {directories:?}))");
    assert_eq!([fixture.run(0, &script), fixture.run(1, &script)], ["n1 n1 n1\n", "n2 n2 n2\n"]);
    assert!(directories.iter().all(|path| !Path::new(path).exists()));

    let other_node_dir = fixture.engine.node_dir(fixture.nodes[1]).to_owned();
    let script = format!("attempt(os.listdir, '{}'); attempt(os.listdir, '../n2')", other_node_dir.display());
    assert_eq!(fixture.run(0, &script), "ENOENT\nENOENT\n");
}

#[test]
fn read_only_descriptors_do_not_reach_the_host() {
    let mut fixture = Fixture::new();
    fixture.create_on_host("file", "content");
    let snapshot_before = snapshot(fixture.host_dir.path());
    let script = "
def opened(): return os.open(host + '/file', os.O_RDONLY)
fd = opened(); os.read(fd, 3); inode = os.fstat(fd).st_ino
others = [opened(), opened(), opened()]
os.fchmod(fd, 0o700)
os.utime(others[0], (1, 2))
os.fchown(others[1], -1, -1)
try: os.setxattr(others[2], 'user.test', b'x')
except OSError: pass
info = os.stat(host + '/file')
print(oct(info.st_mode), info.st_mtime, info.st_ino == inode, os.read(fd, 9), os.get_inheritable(fd))";
    assert_eq!(fixture.run(0, script), "0o100700 2.0 True b'tent' False\n");
    assert_eq!(snapshot(fixture.host_dir.path()), snapshot_before);
}

#[test]
fn a_lock_on_a_host_directory_only_excludes_processes_of_the_same_node() {
    let mut fixture = Fixture::new();
    let script = "
for _ in range(2): attempt(fcntl.flock, os.open(host, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
time.sleep(100)";
    assert_eq!([fixture.run(0, script), fixture.run(1, script)], ["None\nEAGAIN\n", "None\nEAGAIN\n"]);
    fs::File::open(fixture.host_dir.path()).unwrap().try_lock().unwrap();
}

/// The script only opens these files, or requests changes that would have no effect.
#[test]
fn kernel_settings_and_devices_are_inaccessible() {
    let mut fixture = Fixture::new();
    let script = "
attempt(os.open, '/proc/sys/kernel/printk', os.O_WRONLY)
attempt(os.open, '/dev/kmsg', os.O_RDONLY)
attempt(os.fchown, os.open('/dev/null', os.O_RDONLY), -1, -1)
attempt(os.mknod, 'null', 0o20666, os.makedev(1, 3))
attempt(write, '/dev/null', 'text')
attempt(write, '/proc/self/oom_score_adj', '1000')";
    let expected_kmsg_error = if Path::new("/dev/kmsg").exists() { "EACCES" } else { "ENOENT" };
    assert_eq!(fixture.run(0, script), format!("EACCES\n{expected_kmsg_error}\nEPERM\nEPERM\nNone\nNone\n"));
}

/// The engine cannot determine the origin of a deleted file, so only Landlock protects the file's other hard links.
#[test]
fn landlock_refuses_a_write_that_the_engine_lets_through() {
    let mut fixture = Fixture::new();
    assert!(
        fixture.engine.nodes[0].files.landlock_ruleset().is_some(),
        "this test needs a kernel with Landlock enabled"
    );
    fixture.create_on_host("deleted", "original");
    fs::hard_link(fixture.host_path("deleted"), fixture.host_path("other")).unwrap();
    fixture
        .run(0, "fd = os.open(host + '/deleted', os.O_RDONLY); time.sleep(1.5); attempt(write, f'/dev/fd/{fd}', 'x')");
    fs::remove_file(fixture.host_path("deleted")).unwrap();
    assert_eq!(fixture.run_for_one_second(0), "EACCES\n");
    assert_eq!(fs::read_to_string(fixture.host_path("other")).unwrap(), "original");
}

#[test]
fn writes_to_a_shared_directory_reach_the_host() {
    let mut fixture = Fixture::new();
    fixture.create_on_host("shared/file", "host");
    let script =
        "write(host + '/shared/file', ' ' + socket.gethostname(), 'a'); write(host + '/shared/../private', '')";
    let program = fixture.program(script).share(fixture.host_path("shared"));
    assert_eq!([fixture.run_program(0, &program), fixture.run_program(1, &program)], ["", ""]);
    fixture.engine.lose_power(fixture.nodes[1], 0).unwrap();
    assert_eq!(fs::read_to_string(fixture.host_path("shared/file")).unwrap(), "host n1 n2");
    assert!(!fixture.host_path("private").exists());

    let program_with_missing_share = fixture.program("").share(fixture.host_path("missing"));
    let error = fixture.engine.start(fixture.nodes[0], &program_with_missing_share).unwrap_err().to_string();
    assert!(error.contains("cannot mount") && error.contains("missing"), "{error}");
}

#[test]
fn a_project_runs_the_same_way_from_any_location() {
    let fixture = Fixture::new();
    let script = format!(
        "#!{} -IS
import ctypes, os, subprocess, sys
here = os.path.dirname(os.path.realpath(__file__))
os.chdir(here)
open('new', 'w').close()
print(sys.argv[0], os.getcwd(), sorted(os.listdir()), open(os.path.abspath('../sibling')).read(), open('../sibling').read())
print(subprocess.check_output(['./shell', '-c', 'readlink /proc/$$/exe; grep stack /proc/$$/maps'], text=True))
print(subprocess.check_output(['./count'] + ['x'] * 1000, text=True))
print(ctypes.CDLL(None).getauxval(31))
",
        fixture.python.display()
    );
    let outcomes = ["a/app", "a/much/longer/path/to/the/application"].map(|location| {
        fixture.create_on_host(&format!("{location}/main"), &script);
        fixture.create_on_host(&format!("{location}/count"), "#!/bin/sh\necho $0 $#");
        let project = fixture.host_path(location);
        fs::write(project.with_file_name("sibling"), "found").unwrap();
        // Another thread must not fork while an executable is open for writing.
        Engine::between_runs(|| fs::copy("/bin/sh", project.join("shell"))).unwrap();
        for name in ["main", "count"] {
            fs::set_permissions(project.join(name), fs::Permissions::from_mode(0o755)).unwrap();
        }
        let outcome =
            run_to_exit(1, &Program::new(format!("{PROJECT_DIRECTORY}/main")).project(&project).piped_stdio());
        assert!(!project.join("new").exists());
        outcome
    });
    assert_eq!(outcomes[0], outcomes[1]);
    let project_dir = PROJECT_DIRECTORY;
    let expected = format!(
        "{project_dir}/main {project_dir} ['count', 'main', 'new', 'shell'] found found\n{project_dir}/shell\n"
    );
    assert!(
        outcomes[0].stdout.starts_with(&expected) && outcomes[0].stdout.contains("./count 1000"),
        "{:?}",
        outcomes[0]
    );
}
