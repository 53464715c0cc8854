//! Runs the commands in the manual's tutorials, in the order that a reader would.
//!
//! Every `sh` block runs in order, starting in an empty directory. `netsplit` is on the `PATH`, and `NETSPLIT_SRC`
//! holds the path of the repository. The working directory carries over from one block to the next. An HTML comment on
//! the line before a block changes how the block is handled:
//!
//! | Comment | Effect |
//! |---|---|
//! | `<!-- exit: 1 -->` | The block must exit with this code instead of 0. |
//! | `<!-- not run: REASON -->` | The block is skipped. |
//! | `<!-- file: NAME -->` | The block is saved as this file. |
//! | `<!-- edit: NAME -->` | The block is a diff without headers, and is applied to this file. |
//! | `<!-- excerpt: PATH -->` | The block is skipped. `suite/manual_links.rs` compares it with this source file. |
//! | `<!-- output -->` | The previous command must have printed the text of the block. `...` marks omitted text. |

#![cfg(unix)]

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use tempfile::TempDir;

use crate::markdown::{Page, manual_directory, manual_pages, repo_root};
use crate::program::{CommandOutput, NETSPLIT_BINARY, START_DATE, run_to_completion};

/// A simulated shell session that keeps its working directory between commands.
struct Shell {
    /// The temporary directory that contains the working directory and netsplit's state directory.
    root: TempDir,
    working_dir: PathBuf,
}

impl Shell {
    fn new() -> Shell {
        let root = tempfile::tempdir().expect("a temporary directory can be created");
        let directory = root.path().join("tutorial");
        fs::create_dir(&directory).expect("the directory is writable");
        Shell { root, working_dir: directory }
    }

    fn run(&mut self, script: &str) -> CommandOutput {
        let inherited_path = env::var_os("PATH").unwrap_or_default();
        let search_path =
            Path::new(NETSPLIT_BINARY).parent().map(PathBuf::from).into_iter().chain(env::split_paths(&inherited_path));
        let saved_cwd_file = self.root.path().join("last-directory");
        let mut command = Command::new("sh");
        command.args(["-ec", &format!("trap 'pwd >\"$0\"' EXIT\n{script}")]).arg(&saved_cwd_file);
        command.env("PATH", env::join_paths(search_path).expect("the PATH is valid")).env("NETSPLIT_SRC", repo_root());
        command.env("NETSPLIT_DATE", START_DATE);
        let output = run_to_completion(command.env("XDG_STATE_HOME", self.root.path()).current_dir(&self.working_dir));
        self.working_dir = fs::read_to_string(saved_cwd_file).expect("the shell saved its directory").trim_end().into();
        output
    }
}

/// Applies a single-hunk diff to `text`. Returns `None` if the old lines do not occur exactly once.
fn apply_diff(text: &str, diff: &str) -> Option<String> {
    let strip_lines_with = |sign: char| -> String {
        let lines = diff.lines().filter(|line| !line.starts_with(sign));
        lines.flat_map(|line| [line.get(1..).unwrap_or_default(), "\n"]).collect()
    };
    let (old_lines, new_lines) = (strip_lines_with('+'), strip_lines_with('-'));
    (text.matches(&old_lines).count() == 1).then(|| text.replace(&old_lines, &new_lines))
}

/// Returns the first part of `excerpt` that is not in `output`. Differences in spacing and line wrapping are ignored.
fn find_missing_output(output: &str, excerpt: &str) -> Option<String> {
    let normalize = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let output = normalize(output);
    excerpt.split("...").map(normalize).find(|part| !output.contains(part))
}

#[track_caller]
fn run_tutorial(page: &str) {
    let (mut shell, mut output, mut executed_count) = (Shell::new(), String::new(), 0);
    for block in Page::read(&manual_directory().join(page)).blocks {
        let location = format!("{page}:{}", block.line);
        match block.directive.split_once(": ").unwrap_or((&block.directive, "")) {
            ("file", name) => fs::write(shell.working_dir.join(name), &block.code).expect(&location),
            ("edit", name) => {
                let file = shell.working_dir.join(name);
                let edited_text = apply_diff(&fs::read_to_string(&file).expect(&location), &block.code);
                fs::write(file, edited_text.unwrap_or_else(|| panic!("{location}: the diff does not apply")))
                    .expect(&location);
            }
            ("output", "") => {
                let missing_output = find_missing_output(&output, &block.code);
                assert!(missing_output.is_none(), "{location}: {missing_output:?} is not in the output:\n{output}");
            }
            ("" | "exit", code) if block.language == "sh" => {
                let expected_exit_code = if code.is_empty() { 0 } else { code.parse().expect(&location) };
                let result = shell.run(&block.code);
                output = result.combined_output();
                executed_count += 1;
                assert_eq!(result.code, expected_exit_code, "{location}: wrong exit code\n{}\n{output}", block.code);
            }
            ("" | "not run" | "excerpt", _) => {}
            _ => panic!("{location}: unknown directive `{}`", block.directive),
        }
    }
    assert!(executed_count > 0, "{page} has no commands");
}

/// Follows a tutorial that runs real programs. Panics if one of the programs is missing.
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[track_caller]
fn run_tutorial_requiring(programs: &[&str], page: &str) {
    let search_path = env::var_os("PATH").unwrap_or_default();
    let is_installed =
        |program: &str| env::split_paths(&search_path).any(|directory| directory.join(program).is_file());
    for program in programs {
        assert!(is_installed(program), "{page} needs `{program}`; install it with `.ci/install`");
    }
    run_tutorial(page);
}

/// The README cannot run as a tutorial, because its other commands include the test suite and a long campaign.
#[test]
fn the_experiment_in_the_readme_prints_the_quoted_output() {
    let blocks = Page::read(&repo_root().join("README.md")).blocks;
    let output_index = blocks.iter().position(|block| block.directive == "output").expect("the README quotes a run");

    let command = blocks[output_index - 1].code.replace("cargo run --", "netsplit");
    let result = Shell::new().run(&command);
    let output = result.combined_output();

    assert_eq!(result.code, 1, "{output}");
    assert_eq!(find_missing_output(&output, &blocks[output_index].code), None, "{output}");
}

#[test]
fn the_commands_about_reports_work() {
    run_tutorial("reading-a-report.md");
}

#[test]
fn the_first_run_tutorial_works() {
    run_tutorial("tutorial-first-run.md");
}

#[test]
fn the_compare_tutorial_works() {
    run_tutorial("comparison.md");
}

#[test]
fn the_commands_for_your_own_design_work() {
    run_tutorial("own-design.md");
}

#[test]
fn the_commands_about_verdicts_work() {
    run_tutorial("verdicts.md");
}

#[test]
fn the_commands_about_studies_work() {
    run_tutorial("studies.md");
}

#[test]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn the_commands_for_students_work() {
    run_tutorial_requiring(&["python3"], "students.md");
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn the_server_tutorial_works() {
    run_tutorial_requiring(&["python3"], "tutorial-server.md");
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn the_application_tutorial_works() {
    run_tutorial_requiring(&["python3", "redis-server"], "tutorial-application.md");
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn the_maelstrom_tutorial_works() {
    run_tutorial_requiring(&["python3"], "tutorial-maelstrom.md");
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn the_elixir_tutorial_works() {
    run_tutorial_requiring(&["mix", "erlc"], "tutorial-elixir.md");
}

#[test]
fn every_tutorial_has_a_test() {
    let mut untested_pages = manual_pages();
    untested_pages.retain(|page| page.starts_with("tutorial-") && !include_str!("tutorials.rs").contains(page));
    assert!(untested_pages.is_empty(), "add a test for {untested_pages:?}");
}

#[test]
fn diffs_and_excerpts_must_match() {
    assert_eq!(apply_diff("a\nb\n\nc\n", " a\n-b\n+x\n\n c\n").as_deref(), Some("a\nx\n\nc\n"));
    assert_eq!(apply_diff("a\n", "-b\n+x\n"), None);
    assert_eq!(find_missing_output("seed 0   valid\n  in 3 s", "seed 0 valid in\n... s"), None);
    assert_eq!(find_missing_output("seed 0 valid", "seed ... invalid").as_deref(), Some("invalid"));
}
