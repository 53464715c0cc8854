//! Tests crashes, power loss, pauses and clock skew.

mod full;
mod power;

use std::fs;
use std::time::Duration;

use super::{find_program, single_node_engine};
use crate::{DiskFault, DiskUse, Engine, Event, NodeId, Program};

/// Runs the engine until virtual time `until`, and returns all events.
fn run_until(engine: &mut Engine, until: Duration) -> Vec<Event> {
    let mut events = Vec::new();
    loop {
        events.extend(engine.run().unwrap());
        let next_timer = engine.next_timer().filter(|&next_timer| next_timer <= until);
        engine.advance_to(next_timer.unwrap_or(until));
        if next_timer.is_none() {
            return events;
        }
    }
}

/// Starts a Python script on a single-node cluster.
fn start_script(script: &str) -> (tempfile::TempDir, Engine, NodeId) {
    let python = find_program("python3");
    let (dir, mut engine, node) = single_node_engine(1);
    engine.start(node, &Program::new(python).args(["-u", "-c", script])).unwrap();
    (dir, engine, node)
}

const WRITE_SCRIPT: &str = "
import os, time
file = os.open('f', os.O_RDWR | os.O_CREAT)
os.write(file, b'first')
os.fsync(file)
os.fsync(os.open('.', os.O_RDONLY))
os.write(file, b' second')
os.pwrite(file, b'F', 0)
os.pwrite(file, b'FI', 0)
open('never', 'w').write('synced')
print('done')
time.sleep(1000)";

#[test]
fn power_loss_keeps_only_synced_data() {
    let (_dir, mut engine, node) = start_script(WRITE_SCRIPT);
    run_until(&mut engine, Duration::from_secs(1));
    let read_file = |engine: &Engine, name| fs::read_to_string(engine.node_dir(node).join(name)).unwrap();
    assert_eq!((read_file(&engine, "f"), read_file(&engine, "never")), ("FIrst second".into(), "synced".into()));
    assert_eq!(engine.lose_power(node, 0).unwrap(), 13);
    assert_eq!(read_file(&engine, "f"), "first");
    assert!(!engine.node_dir(node).join("never").exists());
    assert_eq!(read_file(&engine, "log"), "done\n");
}

#[test]
fn flip_bit_changes_one_bit_and_replace_disk_keeps_only_the_log() {
    let (_dir, mut engine, node) = start_script(WRITE_SCRIPT);
    run_until(&mut engine, Duration::from_secs(1));
    engine.kill(node).unwrap();
    // The first file has 12 bytes and the second file has 6.
    assert!(engine.flip_bit(node, 999, 0).unwrap());
    let read_file = |name| fs::read_to_string(engine.node_dir(node).join(name)).unwrap();
    assert_eq!((read_file("f"), read_file("never")), ("FIrst second".into(), "syncee".into()));
    assert_eq!(engine.replace_disk(node).unwrap(), 18);
    let remaining_files: Vec<_> =
        fs::read_dir(engine.node_dir(node)).unwrap().flatten().map(|entry| entry.file_name()).collect();
    assert_eq!(remaining_files, ["log"]);
    assert!(!engine.flip_bit(node, 0, 0).unwrap());
}

#[test]
fn a_crash_keeps_all_files_and_kills_child_processes() {
    let (_dir, mut engine, node) =
        start_script(&WRITE_SCRIPT.replace("time.sleep(1000)", "os.fork(); os.system('sleep 1000')"));
    run_until(&mut engine, Duration::from_secs(1));
    engine.kill(node).unwrap();
    assert!(!engine.is_running(node) && engine.next_timer().is_none());
    assert_eq!(fs::read_to_string(engine.node_dir(node).join("f")).unwrap(), "FIrst second");
}

#[test]
fn a_full_disk_rejects_writes_and_a_failing_disk_rejects_syncs() {
    let script = "
import os, time
file = os.open('f', os.O_RDWR | os.O_CREAT)
for _ in range(3):
    for act in lambda: os.write(file, b'x' * 4096), lambda: os.fsync(file):
        start = time.monotonic()
        try: act(); print('did')
        except OSError as error: print(error.strerror, round(time.monotonic() - start))
    time.sleep(10)";
    let (_dir, mut engine, node) = start_script(script);
    run_until(&mut engine, Duration::from_secs(5));
    assert_eq!(engine.take_disk_use(node), DiskUse { refused_writes: 0, syncs: 1, is_syncing: false });
    engine.set_disk_fault(node, DiskFault { full: true, ..DiskFault::default() });
    run_until(&mut engine, Duration::from_secs(15));
    assert_eq!(engine.take_disk_use(node), DiskUse { refused_writes: 1, syncs: 1, is_syncing: false });
    engine.set_disk_fault(
        node,
        DiskFault { sync_fails: true, sync_takes: Duration::from_secs(2), ..DiskFault::default() },
    );
    run_until(&mut engine, Duration::from_secs(21));
    assert_eq!(engine.take_disk_use(node), DiskUse { refused_writes: 0, syncs: 0, is_syncing: true });
    run_until(&mut engine, Duration::from_secs(25));
    let log = fs::read_to_string(engine.node_dir(node).join("log")).unwrap();
    assert_eq!(log, "did\ndid\nNo space left on device 0\ndid\ndid\nInput/output error 2\n");
}

#[test]
fn a_paused_program_sees_time_jump_when_resumed() {
    let (_dir, mut engine, node) =
        start_script("import time\nwhile True: time.sleep(1); print(round(time.time()) % 1000)");
    run_until(&mut engine, Duration::from_millis(2500));
    engine.pause(node);
    assert_eq!(engine.next_timer(), None);
    run_until(&mut engine, Duration::from_secs(10));
    engine.resume(node);
    run_until(&mut engine, Duration::from_millis(11_500));
    engine.set_clock(node, 500_000);
    run_until(&mut engine, Duration::from_millis(12_500));
    assert_eq!(fs::read_to_string(engine.node_dir(node).join("log")).unwrap(), "1\n2\n10\n11\n512\n");
}
