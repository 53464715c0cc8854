//! What a loss of power leaves: all that `fsync(2)` promises, and of the rest only what the seed says.

use std::fs;
use std::time::Duration;

use super::{run_until, with};
use crate::tests::{installed, single};
use crate::{Program, Trouble};

/// What `finds` prints after a loss of power, before which `writes` ran for a second. `file(name, flags)` opens one for both of them.
fn after(torn_permille: u16, writes: &str, finds: &str) -> String {
    after_troubles(torn_permille, &[(1, Trouble::default())], writes, finds)
}

/// The same with a disk that has these troubles, each from the second before its own on.
fn after_troubles(torn_permille: u16, troubles: &[(u64, Trouble)], writes: &str, finds: &str) -> String {
    const BEGIN: &str = "import ctypes, fcntl, mmap, os, time
libc = ctypes.CDLL(None)
def file(name, flags=0): return os.open(name, os.O_CREAT | os.O_RDWR | flags)
def write(name, text, flags=0):
    descriptor = file(name, flags)
    os.write(descriptor, text)
    return descriptor
def sync(name='.'): os.fsync(os.open(name, os.O_RDONLY))
def read(name): return open(name, 'rb').read().rstrip(b'\\0').decode() if os.path.exists(name) else None
";
    let (_folder, mut engine, node) = with(&format!("{BEGIN}{writes}\ntime.sleep(1000)"));
    for &(until, trouble) in troubles {
        engine.trouble_disk(node, trouble);
        run_until(&mut engine, Duration::from_secs(until));
    }
    let log = engine.folder(node).join("log");
    assert_eq!(fs::read_to_string(&log).unwrap(), "", "the script that writes failed");
    engine.lose_power(node, torn_permille).unwrap();
    engine.trouble_disk(node, Trouble::default());
    let finds = Program::new("/usr/bin/python3").args(["-u", "-c", &format!("{BEGIN}{finds}")]);
    engine.start(node, &finds).unwrap();
    run_until(&mut engine, Duration::from_secs(100));
    fs::read_to_string(log).unwrap()
}

fn check(torn_permille: u16, writes: &str, finds: &str, wanted: &str) {
    let found = after(torn_permille, writes, finds);
    assert_eq!(found.trim(), wanted, "with {torn_permille} ‰ torn");
}

#[test]
fn all_ways_to_sync_a_write_keep_it() {
    let writes = "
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
    check(0, writes, &format!("print(*(name for name in '{names}'.split() if read(name) == 'text'))"), names);
}

#[test]
fn what_was_not_synced_is_lost() {
    let writes = "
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
    let finds =
        "print(*(read(name) for name in ('write', 'sync_file_range', 'fcntl', 'map', 'async', 'cut', 'emptied')))";
    check(0, writes, finds, "old old old old old old old");
    check(1000, writes, finds, "new new new new new olnew n");
}

#[test]
fn a_file_that_was_cut_stays_so_when_it_is_synced() {
    let writes = "
for name in 'fsync', 'O_DSYNC', 'grown': os.fsync(write(name, b'old' * 5000))
sync()
for name in 'fsync', 'O_DSYNC', 'grown': os.truncate(name, 4)
os.fsync(file('fsync'))
write('O_DSYNC', b'N', os.O_DSYNC)
os.truncate('grown', 9000)
os.fsync(file('grown'))
os.truncate('grown', 20000)";
    check(
        0,
        writes,
        "print(read('fsync'), read('O_DSYNC'), read('grown'), os.stat('grown').st_size)",
        "oldo Nldo oldo 9000",
    );
}

#[test]
fn a_folder_that_came_and_went_takes_nothing_with_it() {
    let writes = "
os.fsync(write('kept', b'text'))
sync()
os.mkdir('passing')
os.rename('kept', 'passing/kept')
os.rename('passing/kept', 'moved')
os.rmdir('passing')
os.mkdir('next')";
    check(0, writes, "print(read('kept'), *filter(os.path.exists, ('passing', 'moved', 'next')))", "text");
}

#[test]
fn names_go_back_to_the_last_sync_of_a_folder() {
    let writes = "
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
    let finds = "
print(*(name for name in sorted(os.listdir('.')) if name not in ('log', 'other')), *sorted(os.listdir('folder')))
print(*map(read, ('replaced', 'renamed', 'removed', 'folder/moved')), os.stat('linked').st_nlink)";
    let old = "folder linked removed renamed replaced inner moved\nreplaced renamed removed folder/moved 1";
    check(0, writes, finds, old);
    let synced = format!("{writes}\nsync('made')");
    let finds =
        "print(*(name for name in sorted(os.listdir('.')) if name != 'log'), read('replaced'), read('made/file'))";
    let new = "link linked made moved new name renamed folder replaced symlink new ";
    check(0, &synced, finds, new.trim());
    check(1000, writes, finds, &format!("{new}text"));
}

#[test]
fn the_sync_of_a_new_file_keeps_its_name_only_by_luck() {
    let writes = "for number in range(40): os.fsync(write(f'{number}', b'text'))";
    let finds = "found = [read(name) for name in os.listdir('.') if name != 'log']; print(len(found), {*found})";
    let found = after(0, writes, finds);
    let kept: u32 = found.split(' ').next().unwrap().parse().unwrap();
    assert!((5..35).contains(&kept) && found.ends_with("{'text'}\n"), "{found}");
}

#[test]
fn what_a_failed_sync_gave_up_is_lost_though_the_next_one_succeeds() {
    let writes = "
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
    let finds = "print(read('given up'), read('written again'), os.stat('given up').st_size)";
    let fails = Trouble { sync_fails: true, ..Trouble::default() };
    let troubles = [(1, Trouble::default()), (3, fails), (5, Trouble::default())];
    let found = after_troubles(0, &troubles, writes, finds);
    assert_eq!(found, "old  old newer 7\n");
}

#[test]
fn a_torn_write_keeps_whole_sectors() {
    let writes = "
log, page = file('log file'), file('page')
os.write(log, b'a' * 100)
os.write(page, b'a' * 8192)
os.sync()
os.write(log, b'b' * 5000)
os.pwrite(page, b'b' * 8192, 0)";
    let finds = "print(len(read('log file')) % 512, read('page').count('b') % 512, len(read('log file')), read('page').count('b'))";
    check(300, writes, finds, "0 0 1536 2048");
    check(0, writes, finds, "100 0 100 0");
    check(1000, writes, finds, "492 0 5100 8192");
}

#[test]
fn filesystems_in_memory_are_empty_and_tmp_keeps_what_was_synced() {
    let writes = "
write('/dev/shm/memory', b'text')
write('/tmp/written', b'text')
os.fsync(write('synced', b'text'))
sync()
os.mkdir('/var/tmp/folder')
os.fsync(write('/var/tmp/folder/synced', b'text'))
sync('/var/tmp/folder')";
    let finds = "print(os.listdir('/dev/shm'), os.listdir('/tmp'), read('synced'), read('/var/tmp/folder/synced'))";
    check(0, writes, finds, "[] [] text text");
}

/// A store that keeps one number: it writes it to a new file, and renames that over the old one.
const STORE: &str = "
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

/// How often the store has lost a number that it had acknowledged, or keeps half a file, in some losses of power.
fn losses(store: &str) -> usize {
    let begin = "import os, time\ndef sync(): os.fsync(os.open('.', os.O_RDONLY))\n";
    let mut lost = 0;
    for case in 0..16_u64 {
        let (_folder, mut engine, node) = with(&format!("{begin}{store}"));
        engine.trouble_disk(node, Trouble { sync_takes: Duration::from_micros(700), ..Trouble::default() });
        run_until(&mut engine, Duration::from_micros(5000 + 211 * case));
        engine.lose_power(node, (case * 64 % 1000) as u16).unwrap();
        let read = |name| fs::read_to_string(engine.folder(node).join(name)).unwrap_or_default();
        let (log, kept) = (read("log"), read("store"));
        let acknowledged: u64 = log.lines().last().and_then(|line| line.parse().ok()).unwrap_or_default();
        let mut numbers = kept.split_whitespace().map(|number| number.parse().unwrap_or_default());
        let whole = numbers.clone().count() == 1000 && numbers.clone().all(|number: u64| number >= acknowledged);
        assert!(acknowledged > 0);
        lost += usize::from(!whole || numbers.next().is_none());
    }
    lost
}

#[test]
fn a_store_that_syncs_loses_nothing_and_one_that_leaves_out_a_sync_does() {
    let lost = losses(STORE);
    assert_eq!(lost, 0);
    for left_out in ["os.fsync(new)", "sync()"] {
        assert!(losses(&STORE.replace(left_out, "pass")) > 0, "without {left_out}");
    }
}

/// A script that adds numbers to a table of `SQLite` in this mode, and tells each when it is there.
const SQLITE: &str = "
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
fn sqlite_keeps_what_it_committed() {
    for (mode, case) in
        ["DELETE", "TRUNCATE", "WAL"].into_iter().flat_map(|mode| (0..5_u64).map(move |case| (mode, case)))
    {
        let script = SQLITE.replace("MODE", mode);
        let (_folder, mut engine, node) = with(&script);
        engine.trouble_disk(node, Trouble { sync_takes: Duration::from_micros(700), ..Trouble::default() });
        run_until(&mut engine, Duration::from_micros(40_000 + 1537 * case));
        engine.lose_power(node, (case * 240) as u16).unwrap();
        engine.start(node, &Program::new("/usr/bin/python3").args(["-u", "-c", &script])).unwrap();
        run_until(&mut engine, Duration::from_secs(1));
        let log = fs::read_to_string(engine.folder(node).join("log")).unwrap();
        let mut lines = log.lines().rev();
        let found = lines.next().and_then(|line| line.strip_prefix("ok ")?.parse::<u64>().ok());
        let acknowledged = lines.next().and_then(|line| line.parse().ok()).unwrap_or(u64::MAX);
        assert!(found.is_some_and(|found| found >= acknowledged), "{mode}, case {case}: {log}");
    }
}

#[test]
fn postgres_keeps_what_it_committed() {
    let postgres = installed("postgres").canonicalize().unwrap();
    let programs = postgres.parent().unwrap().display();
    let script = format!(
        "[ -d data ] || {programs}/initdb -D data -U user --no-locale > /dev/null
        {programs}/postgres -D data -c listen_addresses='' -c unix_socket_directories=/tmp 2>> messages &
        until {programs}/pg_isready -q -h /tmp; do sleep 0.1; done
        ask() {{ {programs}/psql -q -h /tmp -U user -At postgres; }}
        echo 'CREATE TABLE IF NOT EXISTS t (n int); CHECKPOINT' | ask 2> /dev/null
        found=$(echo 'SELECT coalesce(max(n), 0) FROM t' | ask)
        echo found $found
        for next in $(seq 1000); do echo \"INSERT INTO t VALUES ($found + $next) RETURNING n;\"; done | ask"
    );
    let (_folder, mut engine, node) = single(1);
    engine.trouble_disk(node, Trouble { sync_takes: Duration::from_micros(900), ..Trouble::default() });
    let mut acknowledged = 0;
    for (case, torn_permille) in (0..).zip([0, 400, 0, 900]) {
        engine.start(node, &Program::new("/bin/sh").args(["-c", &script])).unwrap();
        let log = loop {
            let next = engine.now() + Duration::from_micros(1700 + case * 100);
            run_until(&mut engine, next);
            let log = fs::read_to_string(engine.folder(node).join("log")).unwrap();
            assert!(engine.now() < Duration::from_mins(1), "{log}");
            let new = log.split("found ").nth(case as usize + 1).unwrap_or_default();
            if new.lines().count() > 30 {
                break log;
            }
        };
        let found = log.lines().filter_map(|line| line.strip_prefix("found ")?.parse().ok()).next_back();
        assert!(found.is_some_and(|found: u64| found >= acknowledged), "{acknowledged} had been told: {log}");
        acknowledged = log.lines().last().and_then(|line| line.parse().ok()).expect("it adds more");
        engine.lose_power(node, torn_permille).unwrap();
    }
}

/// Changes names at random, syncs all, says what there is, and changes more.
const SHUFFLES: &str = "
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
fn random_names_are_those_of_the_last_sync() {
    for seed in 0..12 {
        let begin = SHUFFLES.replace("SEED", &seed.to_string());
        let writes = format!(
            "{begin}
for number in range(60): change(number)
synced = write('synced', listed().encode())
os.sync()
for number in range(60, 60 + 10 * draw.randrange(9)): change(number)"
        );
        let finds = format!("{begin}print(read('synced') == listed(), listed(), 'WANTED', read('synced'))");
        let found = after(0, &writes, &finds);
        assert!(found.starts_with("True"), "seed {seed}: {found}");
    }
}
