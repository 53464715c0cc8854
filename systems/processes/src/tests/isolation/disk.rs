//! Tests that storage faults apply to a node's private files at any path.

use super::Fixture;
use crate::{Bounds, DiskFault, Engine, Error, Machine};

const LIST_SCRIPT: &str = "print({name: read(f'{host}/{name}') for name in sorted(os.listdir(host))})";

#[test]
fn a_power_loss_undoes_unsynced_changes_to_host_files() {
    let mut fixture = Fixture::new();
    for name in ["appended", "deleted", "deleted-durably", "renamed", "synced", "truncated"] {
        fixture.create_on_host(name, "old");
    }
    let script = "
os.chdir(host)
directory = os.open('.', os.O_RDONLY)
os.remove('deleted-durably')
for name in 'synced', 'created-durably':
    write(name, 'new', 'a'); os.fsync(os.open(name, os.O_RDONLY))
os.fsync(directory)
write('appended', 'new', 'a'); write('truncated', ''); write('created', 'new')
os.remove('deleted'); os.rename('renamed', 'moved')";
    assert_eq!(fixture.run(0, script), "");
    assert_eq!(
        fixture.run(0, LIST_SCRIPT),
        "{'appended': 'oldnew', 'created': 'new', 'created-durably': 'new', 'moved': 'old', 'synced': 'oldnew', 'truncated': ''}\n"
    );
    fixture.engine.lose_power(fixture.nodes[0], 0).unwrap();
    assert_eq!(
        fixture.run(0, LIST_SCRIPT),
        "{'appended': 'old', 'created-durably': 'new', 'deleted': 'old', 'renamed': 'old', 'synced': 'oldnew', 'truncated': 'old'}\n"
    );
    fixture.engine.replace_disk(fixture.nodes[0]).unwrap();
    assert_eq!(fixture.run(0, LIST_SCRIPT), fixture.run(1, LIST_SCRIPT));
}

#[test]
fn a_data_directory_outside_the_nodes_directory_is_on_its_disk() {
    let mut fixture = Fixture::new();
    let node = fixture.nodes[0];
    let script = "os.mkdir('/netsplit-test-data'); write('/netsplit-test-data/f', 'b'); os.sync()";
    assert_eq!(fixture.run(0, script), "");
    assert_eq!(fixture.run(0, "write('/netsplit-test-data/f', 'unsynced', 'a')"), "");
    assert_eq!(fixture.engine.lose_power(node, 0).unwrap(), 8);
    assert!(fixture.engine.flip_bit(node, 0, 0).unwrap());
    fixture.engine.set_disk_fault(node, DiskFault { full: true, ..DiskFault::default() });
    let script = "print(read('/netsplit-test-data/f')); attempt(write, '/netsplit-test-data/g', 'text')";
    assert_eq!(fixture.run(0, script), "c\nENOSPC\n");
}

#[test]
fn copying_a_host_file_counts_toward_the_limit_on_writes() {
    let fixture = Fixture::new();
    fixture.create_on_host("large", &"x".repeat(2 << 20));
    let cluster_dir = tempfile::tempdir().unwrap();
    let mut engine =
        Engine::new(1, cluster_dir.path(), Bounds { written_bytes: 1 << 20, ..Bounds::default() }).unwrap();
    let node = engine.add_node(Machine { name: "n1".into(), address: [10, 0, 0, 1].into() }).unwrap();
    engine.start(node, &fixture.program("open(host + '/large', 'a')")).unwrap();
    let error = loop {
        match engine.run() {
            Ok(_) => engine.advance_to(engine.next_timer().expect("the program must not finish")),
            Err(error) => break error,
        }
    };
    assert!(matches!(error, Error::Excess { .. }), "{error}");
}
