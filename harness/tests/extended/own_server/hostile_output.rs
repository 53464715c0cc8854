//! Tests programs that produce too much output, or text that a terminal or a CI runner would interpret.

use super::Project;
use crate::program::{run_expecting_exit, run_to_completion};

const HOSTILE_COMMAND: &str = "/usr/bin/python3 -I -S hostile.py";
const REGISTER_REQUESTS: &str = "[registers]\nread = { get = '/{key}' }\nwrite = { put = '/{key}/{value}' }";

fn hostile_project(mode: &str, config_tables: &str) -> Project {
    Project::new(&format!("nodes = 1\nstart = '1s'\ncommand = '{HOSTILE_COMMAND} {mode}'\n{config_tables}"))
        .with_file("hostile.py", include_str!("hostile.py"))
}

#[track_caller]
fn assert_escaped(output_name: &str, text: &str) {
    assert!(!text.contains(['\x1b', '\r', '\u{202e}']) && !text.contains("##["), "{output_name}: {text}");
    assert!(!text.lines().any(|line| line.trim_start().starts_with("::")), "{output_name}: {text}");
}

#[test]
fn server_text_is_escaped_in_every_output() {
    let project = hostile_project("refuse", REGISTER_REQUESTS);
    let output = run_to_completion(&mut project.run_command("")).combined_output();
    assert!(output.contains("inconclusive") && output.contains("\\n::error::x"), "{output}");
    assert_escaped("run", &output);
    for command in ["explain runs/latest --width 40", "replay runs/latest --format json"] {
        assert_escaped(command, &run_to_completion(&mut project.netsplit(command)).combined_output());
    }
    for file in ["history.csv", "log.txt", "results.json", "report.md", "report.html"] {
        let text = project.read(&format!("runs/latest/{file}"));
        assert!(text.contains("=1+1"), "{file} quotes the server");
        assert_escaped(file, &text);
    }
    assert!(!project.read("runs/latest/report.html").contains("<script>x"));
    assert!(project.read("runs/latest/history.jsonl").contains("##[error]x"), "the history keeps the exact text");
}

#[test]
fn log_of_a_server_that_fails_to_start_is_escaped() {
    let project = hostile_project("exit", REGISTER_REQUESTS);
    let output = run_to_completion(&mut project.run_command("")).combined_output();
    assert!(output.contains("did not start") && output.contains("warning::x"), "{output}");
    assert_escaped("run", &output);
    assert_escaped("log.txt", &project.read("runs/latest/log.txt"));
}

#[test]
fn a_flood_of_logs_or_datagrams_ends_the_run() {
    for (mode, flags, expected_message) in [
        ("large-write", "", "logged more than 256 MiB"),
        ("large-file", "--real-time", "logged more than 256 MiB"),
        ("datagrams", "", "128 MiB in one second"),
    ] {
        let run = run_to_completion(&mut hostile_project(mode, REGISTER_REQUESTS).run_command(flags));
        assert!(
            run.code == 1 && run.combined_output().contains(expected_message),
            "{mode}: {} {}",
            run.code,
            run.combined_output()
        );
    }
}

#[test]
fn a_flood_from_a_client_program_is_a_setup_error() {
    for (mode, expected_message) in [
        ("large-write", "printed or sent more than 64 MiB without a pause"),
        ("endless-line", "printed a line longer than 16 MiB"),
        ("many-lines", "printed more than 25000 lines in one second"),
    ] {
        let project =
            hostile_project("refuse", &format!("[client]\ncommand = '{HOSTILE_COMMAND} {mode}'\ndoes = ['registers']"));
        let output = run_expecting_exit(70, &mut project.run_command("")).combined_output();
        assert!(output.contains(&format!("a client program {expected_message}")), "{output}");
    }
}

#[test]
fn a_flood_from_a_maelstrom_node_is_a_finding() {
    for flags in ["", "--real-time"] {
        let project = hostile_project("endless-line", "[maelstrom]\nworkload = 'echo'");
        project.run_with_args(1, flags).assert_output_contains("printed a line longer than 16 MiB");
    }
}
