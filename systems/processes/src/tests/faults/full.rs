//! Tests a full disk. Writes that need new space fail, and writes to allocated space succeed.

use std::fs;
use std::time::Duration;

use super::{run_until, start_script};
use crate::{DiskFault, DiskUse};

#[test]
fn a_full_disk_allows_writes_to_allocated_space() {
    let script = "
import os, time
def tried(what, act):
    try: print(what, act())
    except OSError as error: print(what, error.strerror)
written, reserved = (os.open(name, os.O_CREAT | os.O_RDWR) for name in ('written', 'reserved'))
os.write(written, b'a' * 10_000)
os.posix_fallocate(reserved, 0, 10_000)
time.sleep(2)
tried('free:', lambda: os.statvfs('.').f_bavail)
tried('overwritten:', lambda: os.pwrite(written, b'b' * 10_000, 0))
tried('reserved:', lambda: os.pwrite(reserved, b'b' * 10_000, 0))
tried('in its last block:', lambda: os.pwrite(written, b'b', 10_000))
tried('a part:', lambda: os.pwrite(written, b'b' * 10_000, 5000))
tried('appended:', lambda: os.pwritev(written, [b'b', b'b'], 12_288))
tried('more reserved:', lambda: os.posix_fallocate(reserved, 0, 12_289))
tried('a folder:', lambda: os.mkdir('folder'))
tried('in memory:', lambda: os.write(os.open('/dev/shm/file', os.O_CREAT | os.O_RDWR), b'text'))
time.sleep(2)
tried('later:', lambda: os.pwrite(written, b'b', 12_288))";
    let (_dir, mut engine, node) = start_script(script);
    run_until(&mut engine, Duration::from_secs(1));
    engine.set_disk_fault(node, DiskFault { full: true, ..DiskFault::default() });
    run_until(&mut engine, Duration::from_secs(3));
    assert_eq!(engine.take_disk_use(node), DiskUse { refused_writes: 3, syncs: 0, is_syncing: false });
    engine.set_disk_fault(node, DiskFault::default());
    run_until(&mut engine, Duration::from_secs(5));
    let log = fs::read_to_string(engine.node_dir(node).join("log")).unwrap();
    let enospc_message = "No space left on device";
    let expected = format!(
        "free: 0\noverwritten: 10000\nreserved: 10000\nin its last block: 1\na part: 7288\nappended: {enospc_message}\n\
         more reserved: {enospc_message}\na folder: {enospc_message}\nin memory: 4\nlater: 1\n"
    );
    assert_eq!(log, expected);
}
