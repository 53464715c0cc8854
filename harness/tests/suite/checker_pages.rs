//! Checks that the manual lists every history format, and that its example histories and schedules are correct.

use std::fs;

use netsplit::checker::formats::Format;

use crate::program::{netsplit, run_to_completion};

/// Returns the contents of each code block in `language`, together with the text up to the next code block.
fn code_blocks<'a>(page: &'a str, language: &str) -> Vec<(&'a str, &'a str)> {
    let parts: Vec<&str> = page.split("```").skip(1).collect();
    let parse_block = |[code, following_text]: &[&'a str; 2]| {
        Some((code.strip_prefix(language)?.strip_prefix('\n')?, *following_text))
    };
    parts.as_chunks::<2>().0.iter().filter_map(parse_block).collect()
}

/// Returns the table row of `page` whose first cell is `name`.
fn table_row<'a>(page: &'a str, name: &str) -> &'a str {
    let row = page.lines().find(|line| line.starts_with(&format!("| `{name}` |")));
    row.unwrap_or_else(|| panic!("the page has no table row for `{name}`"))
}

#[test]
fn every_history_format_is_documented() {
    for format in Format::ALL {
        table_row(include_str!("../../docs/checking-histories.md"), format.name());
    }
}

#[test]
fn the_example_histories_satisfy_and_violate_the_stated_models() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = directory.path().join("history.csv");
    let examples = code_blocks(include_str!("../../docs/consistency-models.md"), "csv");
    assert_ne!(examples, []);
    for (history, following_text) in examples {
        fs::write(&path, history).expect("the directory is writable");
        let model_list_line = following_text.trim_start().lines().next().unwrap_or_default();
        assert!(model_list_line.contains('`'), "no model is listed after:\n{history}");
        let (satisfied_models, violated_models) =
            model_list_line.split_once("Violates:").unwrap_or((model_list_line, ""));
        for (models, exit_code) in [(satisfied_models, 0), (violated_models, 1)] {
            for model in models.split('`').skip(1).step_by(2) {
                let output = run_to_completion(netsplit().arg("check").arg(&path).args(["--model", model]));
                assert_eq!(output.code, exit_code, "{model}:\n{history}{}", output.combined_output());
            }
        }
    }
}

#[test]
fn the_example_schedules_are_accepted() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = directory.path().join("faults.toml");
    let examples = code_blocks(include_str!("../../docs/fault-schedules.md"), "toml");
    assert_ne!(examples, []);
    for (schedule, _) in examples {
        fs::write(&path, schedule).expect("the directory is writable");
        let output = run_to_completion(netsplit().args(["plan", "raft", "--schedule"]).arg(&path));
        assert_eq!(output.code, 0, "{schedule}{}", output.combined_output());
    }
}
