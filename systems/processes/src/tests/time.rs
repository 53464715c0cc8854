//! Tests clocks, sleep and random numbers.

use std::time::{Duration, Instant};

use super::{find_program, run_python, single_node_engine};
use crate::{Engine, Event, NodeId, Program};

#[test]
fn an_hour_of_sleep_takes_little_real_time() {
    let start = Instant::now();
    let outcome = run_python("import time; a = time.monotonic(); time.sleep(3600); print(time.monotonic() - a)");
    let slept_secs: f64 = outcome.stdout.trim().parse().unwrap();
    assert!((3600.0..3600.001).contains(&slept_secs), "{slept_secs}");
    assert!(outcome.exit_time >= Duration::from_hours(1) && start.elapsed() < Duration::from_mins(1));
}

#[test]
fn a_loop_that_polls_the_clock_terminates() {
    run_python("import time\nend = time.time() + 0.01\nwhile time.time() < end: pass");
}

#[test]
fn acceleration_shortens_a_loop_that_polls_the_clock() {
    let script = "
import time
start, reads = time.monotonic(), 0
while (elapsed := time.monotonic() - start) < 0.01: reads += 1
print(reads, elapsed)";
    let poll = |is_accelerated: bool| {
        let (dir, mut engine, node) = single_node_engine(1);
        if is_accelerated {
            engine.accelerate_clock_polling();
        }
        engine.start(node, &Program::new(find_program("python3")).args(["-c", script])).unwrap();
        while engine.is_running(node) {
            engine.run().unwrap();
            let next_timer = engine.next_timer().unwrap_or(engine.now());
            engine.advance_to(next_timer);
        }
        let log = std::fs::read_to_string(dir.path().join("n1/log")).unwrap();
        let (reads, elapsed) = log.trim().split_once(' ').unwrap();
        (reads.parse::<u32>().unwrap(), elapsed.parse::<f64>().unwrap())
    };
    let (normal, accelerated) = (poll(false), poll(true));
    assert!(normal.0 > 300_000 && accelerated.0 < 11_000, "{normal:?} {accelerated:?}");
    assert!((0.01..0.0112).contains(&accelerated.1), "{accelerated:?}");
    assert_eq!(accelerated, poll(true));
}

#[test]
fn random_numbers_and_pids_are_deterministic() {
    let script = "import os, random, uuid\nprint(random.random(), os.urandom(8), uuid.uuid4(), hash('a'), os.getpid())
print(open('/dev/urandom', 'rb').read(8), open('/proc/self/stat').read(), os.cpu_count(), os.times())";
    run_python(script);
}

#[test]
fn memory_addresses_are_deterministic_without_aslr() {
    assert!(
        Engine::can_disable_aslr(),
        "this test must disable address randomization; in a container, allow the `personality` system call"
    );
    run_python("print(id(object()))");
}

/// Runs `cat` on an idle node, and returns the contents of the file.
fn read_on_node(engine: &mut Engine, node: NodeId, path: &str) -> String {
    engine.start(node, &Program::new("/bin/cat").args([path]).piped_stdio()).unwrap();
    let events = engine.run().unwrap();
    let output =
        events.into_iter().find_map(|event| if let Event::Printed { bytes, .. } = event { Some(bytes) } else { None });
    String::from_utf8(output.expect("the file is not empty")).unwrap()
}

#[test]
fn a_run_starts_on_the_configured_date() {
    let (_dir, mut engine, node) = single_node_engine(1);
    let start_date = Duration::from_hours(24 * 365 * 60);
    engine.set_date(start_date);
    let stat = read_on_node(&mut engine, node, "/proc/stat");
    let boot_time_secs: f64 = stat.lines().find_map(|line| line.strip_prefix("btime ")).unwrap().parse().unwrap();
    let uptime_secs: f64 = read_on_node(&mut engine, node, "/proc/uptime").split(' ').next().unwrap().parse().unwrap();
    assert!((boot_time_secs + uptime_secs - start_date.as_secs_f64()).abs() < 2.0, "{boot_time_secs} + {uptime_secs}");
}

#[test]
fn power_loss_reboots_the_machine_but_a_crash_does_not() {
    let (_dir, mut engine, node) = single_node_engine(1);
    let boot_id_path = "/proc/sys/kernel/random/boot_id";
    let read_uptime = |engine: &mut Engine| {
        read_on_node(engine, node, "/proc/uptime").split('.').next().unwrap().parse::<u64>().unwrap()
    };
    let initial_boot_state = (read_on_node(&mut engine, node, boot_id_path), read_uptime(&mut engine));
    engine.kill(node).unwrap();
    assert_eq!(initial_boot_state, (read_on_node(&mut engine, node, boot_id_path), read_uptime(&mut engine)));
    engine.lose_power(node, 0).unwrap();
    assert!(
        read_on_node(&mut engine, node, boot_id_path) != initial_boot_state.0
            && read_uptime(&mut engine) < 60
            && initial_boot_state.1 > 60
    );
}

#[test]
fn absolute_deadlines_follow_wall_clock_changes() {
    let python = find_program("python3");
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
    let (_dir, mut engine, node) = single_node_engine(1);
    engine.start(node, &Program::new(python).args(["-c", script]).piped_stdio()).unwrap();
    let mut output = Vec::new();
    let ten_seconds = Duration::from_secs(10);
    while engine.is_running(node) {
        for event in engine.run().unwrap() {
            if let Event::Printed { bytes, .. } = event {
                output.extend(bytes);
            }
        }
        let Some(next_timer) = engine.next_timer() else { continue };
        let should_set_clock = engine.now() < ten_seconds && next_timer >= ten_seconds;
        engine.advance_to(if should_set_clock { ten_seconds } else { next_timer });
        if should_set_clock {
            engine.set_clock(node, 3_600_000);
        }
    }
    let mut lines: Vec<&str> = std::str::from_utf8(&output).unwrap().lines().collect();
    lines.sort_unstable();
    assert_eq!(lines, ["sleep None 30", "sleep until 0 10", "timer Operation canceled 10"]);
}
