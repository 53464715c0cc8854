//! Programs that produce too much output, or text that a terminal or a CI runner would act on.

use super::Project;
use crate::program::{ended, ended_with};

const HOSTILE: &str = "/usr/bin/python3 -I -S hostile.py";
const REQUESTS: &str = "[registers]\nread = { get = '/{key}' }\nwrite = { put = '/{key}/{value}' }";

fn project(mode: &str, tables: &str) -> Project {
    Project::new(&format!("nodes = 1\nstart = '1s'\ncommand = '{HOSTILE} {mode}'\n{tables}"))
        .with("hostile.py", include_str!("hostile.py"))
}

#[track_caller]
fn assert_inert(name: &str, text: &str) {
    assert!(!text.contains(['\x1b', '\r', '\u{202e}']) && !text.contains("##["), "{name}: {text}");
    assert!(!text.lines().any(|line| line.trim_start().starts_with("::")), "{name}: {text}");
}

#[test]
fn a_servers_text_is_inert_in_every_output() {
    let project = project("refuse", REQUESTS);
    let output = ended(&mut project.command("")).said();
    assert!(output.contains("inconclusive") && output.contains("\\n::error::x"), "{output}");
    assert_inert("run", &output);
    for command in ["explain runs/latest --width 40", "replay runs/latest --format json"] {
        assert_inert(command, &ended(&mut project.netsplit(command)).said());
    }
    for file in ["history.csv", "log.txt", "results.json", "report.md", "report.html"] {
        let text = project.read(&format!("runs/latest/{file}"));
        assert!(text.contains("=1+1"), "{file} quotes the server");
        assert_inert(file, &text);
    }
    assert!(!project.read("runs/latest/report.html").contains("<script>x"));
    assert!(project.read("runs/latest/history.jsonl").contains("##[error]x"), "the history keeps the exact text");
}

#[test]
fn the_log_of_a_server_that_does_not_start_is_inert() {
    let project = project("exit", REQUESTS);
    let output = ended(&mut project.command("")).said();
    assert!(output.contains("did not start") && output.contains("warning::x"), "{output}");
    assert_inert("run", &output);
    assert_inert("log.txt", &project.read("runs/latest/log.txt"));
}

#[test]
fn a_flood_of_logs_or_datagrams_ends_the_run() {
    for (mode, flags, limit) in [
        ("large-write", "", "logged more than 256 MiB"),
        ("large-file", "--real-time", "logged more than 256 MiB"),
        ("datagrams", "", "128 MiB in one second"),
    ] {
        let run = ended(&mut project(mode, REQUESTS).command(flags));
        assert!(run.code == 1 && run.said().contains(limit), "{mode}: {} {}", run.code, run.said());
    }
}

#[test]
fn a_flood_from_a_client_program_is_a_setup_error() {
    for (mode, limit) in [
        ("large-write", "printed or sent more than 64 MiB without a pause"),
        ("endless-line", "printed a line longer than 16 MiB"),
        ("many-lines", "printed more than 25000 lines in one second"),
    ] {
        let project = project("refuse", &format!("[client]\ncommand = '{HOSTILE} {mode}'\ndoes = ['registers']"));
        let output = ended_with(70, &mut project.command("")).said();
        assert!(output.contains(&format!("a client program {limit}")), "{output}");
    }
}

#[test]
fn a_flood_from_a_maelstrom_node_is_a_finding() {
    for flags in ["", "--real-time"] {
        let project = project("endless-line", "[maelstrom]\nworkload = 'echo'");
        project.run_with(1, flags).says("printed a line longer than 16 MiB");
    }
}
