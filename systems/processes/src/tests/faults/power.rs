//! Tests which data survives a power loss. Everything that `fsync(2)` guarantees must survive, and the seed determines
//! the outcome for the rest.

use std::fs;
use std::time::Duration;

use super::{run_until, start_script};
use crate::tests::{find_program, single_node_engine};
use crate::{DiskFault, Program};

/// Runs the script `write_script` for one second, cuts the power, and returns the output of the script `read_script`.
/// Both scripts can open a file with `file(name, flags)`.
fn run_power_loss(torn_permille: u16, write_script: &str, read_script: &str) -> String {
    run_power_loss_with_faults(torn_permille, &[(1, DiskFault::default())], write_script, read_script)
}

/// Like [`run_power_loss`], but with disk faults. Each entry of `faults` applies from the end of the previous entry
/// until the given second.
fn run_power_loss_with_faults(
    torn_permille: u16,
    faults: &[(u64, DiskFault)],
    write_script: &str,
    read_script: &str,
) -> String {
    const PRELUDE: &str = "import ctypes, fcntl, mmap, os, time
libc = ctypes.CDLL(None)
def file(name, flags=0): return os.open(name, os.O_CREAT | os.O_RDWR | flags)
def write(name, text, flags=0):
    descriptor = file(name, flags)
    os.write(descriptor, text)
    return descriptor
def sync(name='.'): os.fsync(os.open(name, os.O_RDONLY))
def read(name): return open(name, 'rb').read().rstrip(b'\\0').decode() if os.path.exists(name) else None
";
    let (_dir, mut engine, node) = start_script(&format!("{PRELUDE}{write_script}\ntime.sleep(1000)"));
    for &(until_secs, fault) in faults {
        engine.set_disk_fault(node, fault);
        run_until(&mut engine, Duration::from_secs(until_secs));
    }
    let log_path = engine.node_dir(node).join("log");
    assert_eq!(fs::read_to_string(&log_path).unwrap(), "", "the script that writes failed");
    engine.lose_power(node, torn_permille).unwrap();
    engine.set_disk_fault(node, DiskFault::default());
    let read_program = Program::new("/usr/bin/python3").args(["-u", "-c", &format!("{PRELUDE}{read_script}")]);
    engine.start(node, &read_program).unwrap();
    run_until(&mut engine, Duration::from_secs(100));
    fs::read_to_string(log_path).unwrap()
}

fn assert_after_power_loss(torn_permille: u16, write_script: &str, read_script: &str, expected: &str) {
    let output = run_power_loss(torn_permille, write_script, read_script);
    assert_eq!(output.trim(), expected, "with {torn_permille} ‰ torn");
}

#[test]
fn every_sync_method_makes_a_write_durable() {
    let write_script = "
for name, flags in ('O_DSYNC', os.O_DSYNC), ('O_SYNC', os.O_SYNC): write(name, b'text', flags)
os.pwritev(file('RWF_DSYNC'), [b'te', b'xt'], 0, os.RWF_DSYNC)
os.fsync(write('fsync', b'text'))
os.fdatasync(write('fdatasync', b'text'))
os.ftruncate(file('msync'), 4096)
memory = mmap.mmap(file('msync'), 4096)
memory[:4] = b'text'
memory.flush()
write('overwritten', b'text')
os.sync()
memory[:4] = b'TEXT'
write('overwritten', b'TEXT')";
    let names = "O_DSYNC O_SYNC RWF_DSYNC fsync fdatasync msync overwritten";
    assert_after_power_loss(
        0,
        write_script,
        &format!("print(*(name for name in '{names}'.split() if read(name) == 'text'))"),
        names,
    );
}

#[test]
fn unsynced_writes_are_lost() {
    let write_script = "
names = 'write', 'sync_file_range', 'fcntl', 'map', 'async', 'cut', 'emptied'
for name in names: os.fsync(write(name, b'old'))
sync()
write('write', b'new')
libc.sync_file_range(write('sync_file_range', b'new'), ctypes.c_long(0), ctypes.c_long(0), 7)
ignored = file('fcntl')
fcntl.fcntl(ignored, fcntl.F_SETFL, os.O_SYNC)
os.write(ignored, b'new')
maps = []
for name in 'map', 'async':
    memory = mmap.mmap(file(name), 3)
    memory[:] = b'new'
    libc.msync(ctypes.addressof(ctypes.c_char.from_buffer(memory)), ctypes.c_long(4096), 1)
    maps.append(memory)
os.truncate('cut', 2)
os.write(file('cut', os.O_APPEND), b'new')
open('emptied', 'w').write('n')";
    let read_script =
        "print(*(read(name) for name in ('write', 'sync_file_range', 'fcntl', 'map', 'async', 'cut', 'emptied')))";
    assert_after_power_loss(0, write_script, read_script, "old old old old old old old");
    assert_after_power_loss(1000, write_script, read_script, "new new new new new olnew n");
}

#[test]
fn the_size_of_a_file_does_not_make_its_changes_durable() {
    let write_script = "
large = write('large', b'old')
for _ in range(257): os.write(large, bytes(1 << 20))
os.ftruncate(file('sparse'), 1 << 32)
for name in 'cut', 'punched': write(name, b'old' * (6 << 20))
maps = [mmap.mmap(file(name), 0) for name in ('large', 'sparse')]
os.sync()
maps[1][:3] = b'old'
maps[1].flush()
for memory in maps: memory[:3] = b'new'
os.truncate('cut', 0)
libc.fallocate(file('punched'), 3, ctypes.c_long(0), ctypes.c_long(4096))";
    let read_script = "print(*(os.read(file(name), 3).decode() for name in ('large', 'sparse', 'cut', 'punched')))";
    assert_after_power_loss(0, write_script, read_script, "old old old old");
}

#[test]
fn the_number_of_directory_changes_does_not_make_them_durable() {
    let write_script = "for number in range(1100): os.symlink('a', f'{number}')";
    let output = run_power_loss_with_faults(0, &[(5, DiskFault::default())], write_script, "print(os.listdir('.'))");
    assert_eq!(output, "[]\n");
}

#[test]
fn a_write_to_a_mapping_is_durable_after_a_minute_but_not_at_once() {
    let write_script = "
os.ftruncate(file('map'), 6)
memory = mmap.mmap(file('map'), 6)
memory[:3] = b'old'
time.sleep(70)
memory[3:] = b'new'";
    assert_eq!(
        run_power_loss_with_faults(0, &[(71, DiskFault::default())], write_script, "print(read('map'))"),
        "old\n"
    );
}

#[test]
fn a_copy_to_a_synchronous_file_is_durable() {
    let write_script = "
target = file('target', os.O_DSYNC)
sync()
os.sendfile(target, write('source', b'text'), 0, 4)";
    assert_after_power_loss(0, write_script, "print(read('target'))", "text");
}

#[test]
fn a_synced_truncation_is_durable() {
    let write_script = "
for name in 'fsync', 'O_DSYNC', 'grown': os.fsync(write(name, b'old' * 5000))
sync()
for name in 'fsync', 'O_DSYNC', 'grown': os.truncate(name, 4)
os.fsync(file('fsync'))
write('O_DSYNC', b'N', os.O_DSYNC)
os.truncate('grown', 9000)
os.fsync(file('grown'))
os.truncate('grown', 20000)";
    assert_after_power_loss(
        0,
        write_script,
        "print(read('fsync'), read('O_DSYNC'), read('grown'), os.stat('grown').st_size)",
        "oldo Nldo oldo 9000",
    );
}

#[test]
fn a_file_moved_through_a_temporary_directory_is_restored() {
    let write_script = "
os.fsync(write('kept', b'text'))
sync()
os.mkdir('passing')
os.rename('kept', 'passing/kept')
os.rename('passing/kept', 'moved')
os.rmdir('passing')
os.mkdir('next')";
    assert_after_power_loss(
        0,
        write_script,
        "print(read('kept'), *filter(os.path.exists, ('passing', 'moved', 'next')))",
        "text",
    );
}

#[test]
fn directory_entries_revert_to_the_last_directory_sync() {
    let write_script = "
os.makedirs('folder/inner')
for name in 'replaced', 'renamed', 'removed', 'linked', 'folder/moved': os.fsync(write(name, name.encode()))
sync()
os.rename(os.path.abspath('renamed'), 'new name')
os.fsync(write('other', b'new'))
os.rename('other', 'replaced')
os.remove('removed')
os.link('linked', 'link')
os.symlink('linked', 'symlink')
os.rename('folder/moved', 'moved')
os.rmdir('folder/inner')
os.rename('folder', 'renamed folder')
os.mkdir('made')
write('made/file', b'text')";
    let read_script = "
print(*(name for name in sorted(os.listdir('.')) if name not in ('log', 'other')), *sorted(os.listdir('folder')))
print(*map(read, ('replaced', 'renamed', 'removed', 'folder/moved')), os.stat('linked').st_nlink)";
    let old_listing = "folder linked removed renamed replaced inner moved\nreplaced renamed removed folder/moved 1";
    assert_after_power_loss(0, write_script, read_script, old_listing);
    let synced_script = format!("{write_script}\nsync('made')");
    let read_script =
        "print(*(name for name in sorted(os.listdir('.')) if name != 'log'), read('replaced'), read('made/file'))";
    let new_listing = "link linked made moved new name renamed folder replaced symlink new ";
    assert_after_power_loss(0, &synced_script, read_script, new_listing.trim());
    assert_after_power_loss(1000, write_script, read_script, &format!("{new_listing}text"));
}

#[test]
fn fsync_of_a_new_file_does_not_guarantee_its_directory_entry() {
    let write_script = "for number in range(40): os.fsync(write(f'{number}', b'text'))";
    let read_script = "found = [read(name) for name in os.listdir('.') if name != 'log']; print(len(found), {*found})";
    let output = run_power_loss(0, write_script, read_script);
    let surviving_count: u32 = output.split(' ').next().unwrap().parse().unwrap();
    assert!((5..35).contains(&surviving_count) && output.ends_with("{'text'}\n"), "{output}");
}

#[test]
fn data_of_a_failed_sync_is_lost_even_if_the_next_sync_succeeds() {
    let write_script = "
for name in 'given up', 'written again': os.fsync(write(name, b'old '))
sync()
files = [write(name, b'new', os.O_APPEND) for name in ('given up', 'written again')]
time.sleep(2)
for file in files:
    try: os.fsync(file)
    except OSError as error: assert error.errno == 5
time.sleep(2)
os.write(files[1], b'er')
for file in files: os.fsync(file)";
    let read_script = "print(read('given up'), read('written again'), os.stat('given up').st_size)";
    let failing_sync = DiskFault { sync_fails: true, ..DiskFault::default() };
    let faults = [(1, DiskFault::default()), (3, failing_sync), (5, DiskFault::default())];
    let output = run_power_loss_with_faults(0, &faults, write_script, read_script);
    assert_eq!(output, "old  old newer 7\n");
}

#[test]
fn a_torn_write_keeps_whole_sectors() {
    let write_script = "
log, page = file('log file'), file('page')
os.write(log, b'a' * 100)
os.write(page, b'a' * 8192)
os.sync()
os.write(log, b'b' * 5000)
os.pwrite(page, b'b' * 8192, 0)";
    let read_script = "print(len(read('log file')) % 512, read('page').count('b') % 512, len(read('log file')), read('page').count('b'))";
    assert_after_power_loss(300, write_script, read_script, "0 0 1536 2048");
    assert_after_power_loss(0, write_script, read_script, "100 0 100 0");
    assert_after_power_loss(1000, write_script, read_script, "492 0 5100 8192");
}

#[test]
fn power_loss_empties_tmpfs_and_keeps_synced_temporary_files() {
    let write_script = "
write('/dev/shm/memory', b'text')
write('/tmp/written', b'text')
os.fsync(write('synced', b'text'))
sync()
os.mkdir('/var/tmp/folder')
os.fsync(write('/var/tmp/folder/synced', b'text'))
sync('/var/tmp/folder')";
    let read_script =
        "print(os.listdir('/dev/shm'), os.listdir('/tmp'), read('synced'), read('/var/tmp/folder/synced'))";
    assert_after_power_loss(0, write_script, read_script, "[] [] text text");
}

/// A script that stores a counter by writing it to a new file and renaming that file over the old file.
const STORE_SCRIPT: &str = "
number = 0
while True:
    number += 1
    new = os.open('new', os.O_CREAT | os.O_WRONLY | os.O_TRUNC)
    os.write(new, b'%d ' % number * 1000)
    os.fsync(new)
    os.close(new)
    os.rename('new', 'store')
    sync()
    print(number, flush=True)
    time.sleep(0.0003)";

/// Runs the store through 16 power losses. Returns the number of cases in which it lost an acknowledged value or left a
/// partial file.
fn count_data_losses(store_script: &str) -> usize {
    let prelude = "import os, time\ndef sync(): os.fsync(os.open('.', os.O_RDONLY))\n";
    let mut loss_count = 0;
    for case_index in 0..16_u64 {
        let (_dir, mut engine, node) = start_script(&format!("{prelude}{store_script}"));
        engine.set_disk_fault(node, DiskFault { sync_takes: Duration::from_micros(700), ..DiskFault::default() });
        run_until(&mut engine, Duration::from_micros(5000 + 211 * case_index));
        engine.lose_power(node, (case_index * 64 % 1000) as u16).unwrap();
        let read_file = |name| fs::read_to_string(engine.node_dir(node).join(name)).unwrap_or_default();
        let (log, stored_text) = (read_file("log"), read_file("store"));
        let last_acknowledged: u64 = log.lines().last().and_then(|line| line.parse().ok()).unwrap_or_default();
        let mut numbers = stored_text.split_whitespace().map(|number| number.parse().unwrap_or_default());
        let is_intact =
            numbers.clone().count() == 1000 && numbers.clone().all(|number: u64| number >= last_acknowledged);
        assert!(last_acknowledged > 0);
        loss_count += usize::from(!is_intact || numbers.next().is_none());
    }
    loss_count
}

#[test]
fn a_store_loses_data_only_if_it_omits_a_sync() {
    let loss_count = count_data_losses(STORE_SCRIPT);
    assert_eq!(loss_count, 0);
    for omitted_sync in ["os.fsync(new)", "sync()"] {
        assert!(count_data_losses(&STORE_SCRIPT.replace(omitted_sync, "pass")) > 0, "without {omitted_sync}");
    }
}

/// A script that inserts numbers into a `SQLite` table and prints each number after its commit. `MODE` is a placeholder
/// for the journal mode.
const SQLITE_SCRIPT: &str = "
import os, sqlite3, time
numbers = sqlite3.connect('numbers', isolation_level=None)
numbers.execute('PRAGMA journal_mode = MODE')
numbers.execute('PRAGMA synchronous = EXTRA')
if os.path.exists('begun'):
    print(*numbers.execute('PRAGMA integrity_check').fetchone(), *numbers.execute('SELECT max(number) FROM numbers').fetchone())
else:
    numbers.execute('CREATE TABLE numbers (number, padding)')
    os.mkdir('begun')
    os.fsync(os.open('.', os.O_RDONLY))
    for number in range(1000):
        numbers.execute('INSERT INTO numbers VALUES (?, ?)', (number, 'x' * 300))
        print(number)
        time.sleep(0.0003)";

#[test]
fn sqlite_commits_survive_power_loss() {
    for (journal_mode, case_index) in ["DELETE", "TRUNCATE", "WAL"]
        .into_iter()
        .flat_map(|journal_mode| (0..5_u64).map(move |case_index| (journal_mode, case_index)))
    {
        let script = SQLITE_SCRIPT.replace("MODE", journal_mode);
        let (_dir, mut engine, node) = start_script(&script);
        engine.set_disk_fault(node, DiskFault { sync_takes: Duration::from_micros(700), ..DiskFault::default() });
        run_until(&mut engine, Duration::from_micros(40_000 + 1537 * case_index));
        engine.lose_power(node, (case_index * 240) as u16).unwrap();
        engine.start(node, &Program::new("/usr/bin/python3").args(["-u", "-c", &script])).unwrap();
        run_until(&mut engine, Duration::from_secs(1));
        let log = fs::read_to_string(engine.node_dir(node).join("log")).unwrap();
        let mut lines = log.lines().rev();
        let recovered_max = lines.next().and_then(|line| line.strip_prefix("ok ")?.parse::<u64>().ok());
        let last_acknowledged = lines.next().and_then(|line| line.parse().ok()).unwrap_or(u64::MAX);
        assert!(
            recovered_max.is_some_and(|recovered_max| recovered_max >= last_acknowledged),
            "{journal_mode}, case {case_index}: {log}"
        );
    }
}

#[test]
fn postgres_commits_survive_power_loss() {
    let postgres_path = find_program("postgres").canonicalize().unwrap();
    let bin_dir = postgres_path.parent().unwrap().display();
    let script = format!(
        "[ -d data ] || {bin_dir}/initdb -D data -U user --no-locale > /dev/null
        {bin_dir}/postgres -D data -c listen_addresses='' -c unix_socket_directories=/tmp 2>> messages &
        until {bin_dir}/pg_isready -q -h /tmp; do sleep 0.1; done
        ask() {{ {bin_dir}/psql -q -h /tmp -U user -At postgres; }}
        echo 'CREATE TABLE IF NOT EXISTS t (n int); CHECKPOINT' | ask 2> /dev/null
        found=$(echo 'SELECT coalesce(max(n), 0) FROM t' | ask)
        echo found $found
        for next in $(seq 1000); do echo \"INSERT INTO t VALUES ($found + $next) RETURNING n;\"; done | ask"
    );
    let (_dir, mut engine, node) = single_node_engine(1);
    engine.set_disk_fault(node, DiskFault { sync_takes: Duration::from_micros(900), ..DiskFault::default() });
    let mut last_acknowledged = 0;
    for (case_index, torn_permille) in (0..).zip([0, 400, 0, 900]) {
        engine.start(node, &Program::new("/bin/sh").args(["-c", &script])).unwrap();
        let log = loop {
            let deadline = engine.now() + Duration::from_micros(1700 + case_index * 100);
            run_until(&mut engine, deadline);
            let log = fs::read_to_string(engine.node_dir(node).join("log")).unwrap();
            assert!(engine.now() < Duration::from_mins(1), "{log}");
            let new_output = log.split("found ").nth(case_index as usize + 1).unwrap_or_default();
            if new_output.lines().count() > 30 {
                break log;
            }
        };
        let recovered_max = log.lines().filter_map(|line| line.strip_prefix("found ")?.parse().ok()).next_back();
        assert!(
            recovered_max.is_some_and(|recovered_max: u64| recovered_max >= last_acknowledged),
            "{last_acknowledged} had been told: {log}"
        );
        last_acknowledged = log.lines().last().and_then(|line| line.parse().ok()).expect("it adds more");
        engine.lose_power(node, torn_permille).unwrap();
    }
}

/// Python helpers that make random changes to a directory tree and list its contents. `SEED` is a placeholder for the
/// random seed.
const RANDOM_CHANGES_PRELUDE: &str = "
import random
draw = random.Random(SEED)
def found():
    for folder, folders, files in os.walk('.'):
        yield from (f'{folder}/{name}/' for name in folders)
        yield from (f'{folder}/{name}={os.readlink(path) if os.path.islink(path) else read(path)}'
            for name in files if name not in ('log', 'synced') for path in [f'{folder}/{name}'])
def listed(): return ' '.join(sorted(found()))
def change(number):
    folders = [folder for folder, _, _ in os.walk('.')]
    name = lambda: draw.choice(folders) + '/' + draw.choice('abcdef')
    one, other = name(), name()
    act = draw.choice([
        lambda: write(one, b'%d ' % number), lambda: write(one, b'%d ' % number), lambda: os.mkdir(one), lambda: os.remove(one),
        lambda: os.rmdir(one), lambda: os.rename(one, other), lambda: os.rename(one, other), lambda: os.link(one, other),
        lambda: os.symlink('a', one), lambda: libc.renameat2(-100, one.encode(), -100, other.encode(), 2)])
    try: act()
    except OSError: pass
";

#[test]
fn random_directory_changes_revert_to_the_last_sync() {
    for seed in 0..12 {
        let prelude = RANDOM_CHANGES_PRELUDE.replace("SEED", &seed.to_string());
        let write_script = format!(
            "{prelude}
for number in range(60): change(number)
synced = write('synced', listed().encode())
os.sync()
for number in range(60, 60 + 10 * draw.randrange(9)): change(number)"
        );
        let read_script = format!("{prelude}print(read('synced') == listed(), listed(), 'WANTED', read('synced'))");
        let output = run_power_loss(0, &write_script, &read_script);
        assert!(output.starts_with("True"), "seed {seed}: {output}");
    }
}
