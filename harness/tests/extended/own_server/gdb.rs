//! Tests backtraces, core dumps and `replay --gdb` on a C server with several threads and a shared library.

use std::io::{BufRead, BufReader, Read};
use std::process::{Command, Stdio};

use serde_json::Value as Json;

use super::{Project, require_package};
use crate::program::run_expecting_exit;

const SERVER: &str = include_str!("gdb/server.c");
const LIBRARY: &str = include_str!("gdb/table.c");

/// Compiles the server and configures it with a deliberate bug.
fn compile_server(bug: &str) -> Project {
    require_package("/usr/bin/gcc", "gcc");
    require_package("/usr/bin/gdb", "gdb");
    let project = Project::new(&format!(
        "nodes = 1\nstart = '1s'\ncommand = './server {bug}'
        [registers]\nread = {{ get = '/{{key}}' }}\nwrite = {{ put = '/{{key}}/{{value}}' }}"
    ));
    let project = project.with_file("server.c", SERVER).with_file("table.c", LIBRARY);
    project.shell("gcc -g -w -shared -fPIC table.c -o libtable.so");
    project.shell("gcc -g -w -pthread server.c -o server -L. -ltable '-Wl,-rpath,$ORIGIN'");
    project
}

/// Returns the location of the source line that contains `marker`, such as `table.c:7`.
fn location(marker: &str) -> String {
    let find = |(name, text): (&str, &str)| {
        Some(format!("{name}:{}", 1 + text.lines().position(|line| line.contains(marker))?))
    };
    [("server.c", SERVER), ("table.c", LIBRARY)].into_iter().find_map(find).expect(marker)
}

#[track_caller]
fn assert_contains_in_order(text: &str, parts: &[&str]) {
    let mut rest = text;
    for part in parts {
        let Some((_, after)) = rest.split_once(part) else { panic!("`{part}` is missing or too early in:\n{text}") };
        rest = after;
    }
}

impl Project {
    #[track_caller]
    fn shell(&self, script: &str) -> String {
        run_expecting_exit(0, Command::new("sh").args(["-c", script]).current_dir(self.0.path())).combined_output()
    }

    /// Returns a command that replays the latest run with `flags`, and runs `commands` in gdb.
    fn gdb_command(&self, flags: &str, commands: &[&str]) -> Command {
        let mut command = self.netsplit(&format!("replay runs/latest {flags} -- -nx -batch"));
        command.args(commands.iter().flat_map(|command| ["-ex", command]));
        command
    }

    #[track_caller]
    fn gdb(&self, flags: &str, commands: &[&str]) -> String {
        run_expecting_exit(0, &mut self.gdb_command(flags, commands)).combined_output()
    }

    /// Returns the line with which a replay reports that its digest is the recorded digest.
    fn identical_digest_line(&self) -> String {
        let capsule: Json = serde_json::from_str(&self.read("runs/latest/capsule.json")).expect("a capsule is JSON");
        format!("digest   {0} (capsule: {0})", capsule["digest"].as_str().expect("the digest is text"))
    }
}

#[test]
fn a_segfault_has_a_backtrace_a_core_dump_and_a_stop_at_the_faulting_instruction() {
    let project = compile_server("segfault");
    let (crash_line, caller_line) = (location("The crash is here"), location("copy_value(target, value);"));
    let backtrace = ["SIGSEGV", "fault address 0x8", "copy_value", &crash_line, "store", &caller_line, "serve"];
    assert_contains_in_order(&project.run(1).output, &backtrace);
    assert_contains_in_order(&project.read("runs/latest/log.txt"), &backtrace);

    let replay = run_expecting_exit(1, &mut project.netsplit("replay runs/latest --out debug")).stdout;
    assert_contains_in_order(&replay, &backtrace);
    assert_contains_in_order(&replay, &[&project.identical_digest_line()]);
    assert_eq!(project.read("debug/log.txt"), project.read("runs/latest/log.txt"));
    let open_core = replay.lines().find_map(|line| line.strip_prefix("core ")).expect("the command is printed");
    let core = project.shell(&format!(
        "{open_core} -nx -batch -ex 'print write_count' -ex 'print keys[0]' -ex 'thread apply 2 backtrace'"
    ));
    assert_contains_in_order(&core, &["SIGSEGV", "The crash is here", "$1 = 40", "$2 = \"k", " main ("]);

    let live = project.gdb("--until violation --gdb n1", &["print target", "print $_siginfo.si_signo", "continue"]);
    assert_contains_in_order(&live, &["The crash is here", "$1 = 0x8", "$2 = 11", "terminated with signal SIGSEGV"]);

    let without_gdb =
        run_expecting_exit(1, project.netsplit("replay runs/latest").env("PATH", path_without_gdb(&project)));
    assert_contains_in_order(&without_gdb.stdout, &["SIGSEGV", "fault address 0x8", "no backtrace: install gdb"]);
}

/// Returns a directory with only the programs that netsplit itself needs.
fn path_without_gdb(project: &Project) -> std::path::PathBuf {
    project.shell("mkdir bin && ln -s /bin/sh /bin/rm bin");
    project.0.path().join("bin")
}

#[test]
fn a_backtrace_survives_a_crash_handler_a_stack_overflow_and_a_failed_start() {
    let project = compile_server("handler");
    let crash_line = location("The crash is here");
    assert_contains_in_order(&project.run(1).output, &["fault address 0x8", "<signal handler called>", &crash_line]);
    let project = project.replace_in_config("handler", "overflow");
    assert_contains_in_order(&project.run(1).output, &["SIGSEGV", "recurse", "recurse", "more frames"]);
    let project = project.replace_in_config("overflow", "startup");
    let output = project.run_command("").output().expect("netsplit starts");
    assert_contains_in_order(&String::from_utf8_lossy(&output.stderr), &["did not start", "SIGSEGV", &crash_line]);
}

#[test]
fn children_can_crash_and_be_selected_but_a_handled_signal_is_not_a_crash() {
    let project = compile_server("child");
    project.run(0);
    let log = project.read("runs/latest/log.txt");
    assert_eq!((log.matches("SIGABRT").count(), log.matches("SIGSEGV").count()), (3, 0), "{log}");
    assert_eq!(log.matches("fail_in_children").count(), 1, "repeated crashes have one backtrace:\n{log}");
    assert_contains_in_order(&project.gdb("--until crash --gdb n1", &["backtrace"]), &["abort", "fail_in_children"]);

    let listing = run_expecting_exit(64, &mut project.gdb_command("--until 4s --gdb n1", &[])).stderr;
    assert_contains_in_order(&listing, &["server child", "server child", "2 processes", "--pid"]);
    let row = listing.lines().rfind(|row| row.ends_with("server child")).expect("there is a row");
    let child_pid = row.split_whitespace().find(|word| word.parse::<u32>().is_ok()).expect("the row has a PID");
    let child = project.gdb(&format!("--until 4s --gdb n1 --pid {child_pid}"), &["backtrace"]);
    assert_contains_in_order(&child, &["pause", "fail_in_children"]);
}

#[test]
fn gdb_stops_at_the_lost_write_and_does_not_change_the_run() {
    let project = compile_server("lose");
    let run = project.run(1);
    let breakpoint = format!("break {}", location("The write is lost here"));
    let commands = [
        "thread apply all backtrace",
        "list copy_value",
        &breakpoint,
        "continue",
        "printf \"lost %s\\n\", value",
        "print write_count",
        "print request_count >= write_count",
        "print (int) atoi(\"42\")",
        "delete",
        "finish",
        "next 4",
        "watch write_count",
        "continue",
        "delete",
        "continue",
    ];
    let output = project.gdb("--out debug --strace n1 --until 1.5s --gdb n1", &commands);
    let value = output.lines().find_map(|line| line.strip_prefix("lost ")).expect("the value is printed");
    let fortieth_write = run.events("ok", "write").nth(39).expect("there are 40 writes");
    assert_eq!(fortieth_write["value"].to_string(), value);
    let digest_line = project.identical_digest_line();
    let expected = [
        "serve (",
        "main (",
        "The crash is here",
        "is lost here",
        "$1 = 40",
        "$2 = 1",
        "$3 = 42",
        "shutdown(connection",
        "New value = 41",
    ];
    assert_contains_in_order(&output, &[&expected[..], &[&digest_line, "the run has ended"]].concat());
}

#[test]
fn gdb_follows_exec_and_finds_a_program_that_exists_only_on_the_node() {
    let script = "cp {dir}/server {dir}/libtable.so /tmp\nread -t 0.5 line <> <(:)\nexec /tmp/server segfault\n";
    let project = compile_server("segfault").replace_in_config("./server segfault", "/bin/bash start.sh");
    let project = project.with_file("start.sh", &script.replace("{dir}", netsplit_processes::PROJECT_DIRECTORY));
    let crash_line = location("The crash is here");
    assert_contains_in_order(&project.run(1).output, &["SIGSEGV", &crash_line]);
    let output = project.gdb("--until 200ms --gdb n1", &["continue"]);
    assert_contains_in_order(&output, &["executing new program", "SIGSEGV", &crash_line]);
}

#[test]
fn ctrl_c_does_not_end_netsplit_while_gdb_runs() {
    let project = compile_server("lose");
    project.run(1);
    let commands = ["break store", "continue", "delete", "echo ready\\n", "shell read line", "print write_count"];
    let mut command = project.gdb_command("--until 500ms --gdb n1", &commands);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("it starts");
    let mut stdout = BufReader::new(child.stdout.take().expect("the output is piped"));
    assert!(stdout.by_ref().lines().any(|line| line.is_ok_and(|line| line == "ready")));
    project.shell(&format!("kill -INT {}", child.id()));
    drop(child.stdin.take());
    let mut rest = String::new();
    stdout.read_to_string(&mut rest).expect("the output is text");
    assert_eq!(child.wait().expect("netsplit exits").code(), Some(0));
    assert_contains_in_order(&rest, &["$1 = 0"]);
}
