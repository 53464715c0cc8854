//! Clocks, sleep and random numbers.

use std::time::{Duration, Instant};

use super::{installed, python, single};
use crate::{Engine, Event, NodeId, Program};

#[test]
fn an_hour_of_sleep_takes_no_time() {
    let start = Instant::now();
    let life = python("import time; a = time.monotonic(); time.sleep(3600); print(time.monotonic() - a)");
    let slept: f64 = life.printed.trim().parse().unwrap();
    assert!((3600.0..3600.001).contains(&slept), "{slept}");
    assert!(life.end >= Duration::from_hours(1) && start.elapsed() < Duration::from_mins(1));
}

#[test]
fn a_loop_that_waits_for_a_time_ends() {
    python("import time\nend = time.time() + 0.01\nwhile time.time() < end: pass");
}

#[test]
fn random_numbers_and_process_numbers_repeat() {
    let script = "import os, random, uuid\nprint(random.random(), os.urandom(8), uuid.uuid4(), hash('a'), os.getpid())
print(open('/dev/urandom', 'rb').read(8), open('/proc/self/stat').read(), os.cpu_count(), os.times())";
    python(script);
}

#[test]
fn addresses_repeat_where_the_machine_allows_it() {
    assert!(
        Engine::fixes_addresses(),
        "this test must disable address randomization; in a container, allow the `personality` system call"
    );
    python("print(id(object()))");
}

/// What `cat FILE` prints on a node, alone.
fn file(engine: &mut Engine, node: NodeId, path: &str) -> String {
    engine.start(node, &Program::new("/bin/cat").args([path]).talks()).unwrap();
    let events = engine.run().unwrap();
    let printed =
        events.into_iter().find_map(|event| if let Event::Printed { bytes, .. } = event { Some(bytes) } else { None });
    String::from_utf8(printed.expect("the file is not empty")).unwrap()
}

#[test]
fn a_run_begins_on_the_date_that_was_set() {
    let (_folder, mut engine, node) = single(1);
    let day = Duration::from_hours(24 * 365 * 60);
    engine.set_date(day);
    let stat = file(&mut engine, node, "/proc/stat");
    let boot: f64 = stat.lines().find_map(|line| line.strip_prefix("btime ")).unwrap().parse().unwrap();
    let up: f64 = file(&mut engine, node, "/proc/uptime").split(' ').next().unwrap().parse().unwrap();
    assert!((boot + up - day.as_secs_f64()).abs() < 2.0, "{boot} + {up}");
}

#[test]
fn a_loss_of_power_starts_the_machine_anew_and_a_restart_does_not() {
    let (_folder, mut engine, node) = single(1);
    let boot_id = "/proc/sys/kernel/random/boot_id";
    let up =
        |engine: &mut Engine| file(engine, node, "/proc/uptime").split('.').next().unwrap().parse::<u64>().unwrap();
    let first = (file(&mut engine, node, boot_id), up(&mut engine));
    engine.kill(node).unwrap();
    assert_eq!(first, (file(&mut engine, node, boot_id), up(&mut engine)));
    engine.lose_power(node, 0).unwrap();
    assert!(file(&mut engine, node, boot_id) != first.0 && up(&mut engine) < 60 && first.1 > 60);
}

#[test]
fn what_waits_for_a_date_follows_the_clock_when_it_is_set() {
    let python = installed("python3");
    let script = "
import ctypes, os, threading, time
libc, start = ctypes.CDLL(None, use_errno=True), time.monotonic()
until = (ctypes.c_long * 2)(int(time.time()) + 30, 0)
timer = libc.timerfd_create(0, 0)
libc.timerfd_settime(timer, 3, (ctypes.c_long * 4)(0, 0, *until), None)
def reads():
    try: os.read(timer, 8)
    except OSError as error: return error.strerror
waits = {'sleep until': lambda: libc.clock_nanosleep(0, 1, until, None), 'sleep': lambda: time.sleep(30), 'timer': reads}
def wait(name, action):
    result = action()
    print(name, result, round(time.monotonic() - start), flush=True)
for each in waits.items(): threading.Thread(target=wait, args=each).start()";
    let (_folder, mut engine, node) = single(1);
    engine.start(node, &Program::new(python).args(["-c", script]).talks()).unwrap();
    let mut printed = Vec::new();
    let ten_seconds = Duration::from_secs(10);
    while engine.is_running(node) {
        for event in engine.run().unwrap() {
            if let Event::Printed { bytes, .. } = event {
                printed.extend(bytes);
            }
        }
        let Some(next) = engine.next_timer() else { continue };
        let is_time = engine.now() < ten_seconds && next >= ten_seconds;
        engine.advance_to(if is_time { ten_seconds } else { next });
        if is_time {
            engine.set_clock(node, 3_600_000);
        }
    }
    let mut lines: Vec<&str> = std::str::from_utf8(&printed).unwrap().lines().collect();
    lines.sort_unstable();
    assert_eq!(lines, ["sleep None 30", "sleep until 0 10", "timer Operation canceled 10"]);
}
