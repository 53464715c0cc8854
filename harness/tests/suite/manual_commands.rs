//! Checks that the argument parser accepts every `netsplit` command in the shell blocks of the READMEs and the manual.
//!
//! The commands are not executed. `--help` is appended as the last option, so the parser validates the subcommand, the
//! flags and their values, and then exits.

use crate::markdown::{Page, handwritten_pages};
use crate::program::{netsplit, run_to_completion};

/// The command prefixes that the documentation uses to start netsplit.
const COMMAND_PREFIXES: [&[&str]; 4] = [
    &["netsplit"],
    &["cargo", "run", "--"],
    &["cargo", "run", "--release", "--"],
    &["cargo", "run", "--example", "netsplit", "--"],
];

/// Returns the arguments of each `netsplit` command in a shell script.
fn extract_commands(script: &str) -> Vec<Vec<String>> {
    let is_separator = |word: &String| ["&&", "||", "|", ";", "&"].contains(&word.as_str());
    let is_redirection = |word: &&String| word.trim_start_matches(['1', '2']).starts_with(['<', '>']);
    let is_shell_prefix =
        |word: &&String| word.contains('=') || ["$", "do", "time", "/usr/bin/time"].contains(&word.as_str());
    let mut commands = Vec::new();
    for line in script.replace("\\\n", " ").replace("; ", " ; ").lines() {
        for words in shlex::split(line).unwrap_or_default().split(is_separator) {
            let words = words.iter().skip_while(is_shell_prefix).take_while(|word| !is_redirection(word));
            let words: Vec<&str> = words.map(String::as_str).collect();
            let arguments = COMMAND_PREFIXES.iter().find_map(|program| words.strip_prefix(*program));
            commands.extend(arguments.map(|arguments| arguments.iter().map(|&word| word.to_owned()).collect()));
        }
    }
    commands
}

/// Returns the parser's error message if it rejects the arguments.
fn parse_error(arguments: &[String]) -> Option<String> {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    // These two arguments pass all later ones to another program.
    let options = arguments.iter().take_while(|word| *word != "--" && *word != "--exec");
    let help_flag = arguments.first().is_none_or(|command| command != "help").then_some("--help");
    let output = run_to_completion(netsplit().args(options).args(help_flag).current_dir(&directory));
    // Ignore errors about shell variables, because their values are not known here.
    let rejects_variable = arguments.iter().any(|word| word.contains('$') && output.stderr.contains(word));
    (output.code != 0 && !rejects_variable).then_some(output.stderr)
}

#[test]
fn the_parser_accepts_every_documented_command() {
    let (mut checked_count, mut errors) = (0, Vec::new());
    for path in handwritten_pages() {
        for block in Page::read(&path).blocks {
            let script = match block.language.as_str() {
                "sh" | "bash" => block.code,
                "console" => block.code.split_inclusive('\n').filter(|line| line.starts_with("$ ")).collect(),
                _ => continue,
            };
            for arguments in extract_commands(&script) {
                checked_count += 1;
                errors
                    .extend(parse_error(&arguments).map(|error| format!("{}:{}: {error}", path.display(), block.line)));
            }
        }
    }
    assert!(errors.is_empty(), "the parser rejects these commands:\n{}", errors.concat());
    assert!(checked_count > 50, "found only {checked_count} commands");
}

#[test]
fn extracts_commands_and_rejects_invalid_arguments() {
    let script =
        "A=1 netsplit plan > a.toml && netsplit run \\\n  --seed 3 # comment\ncargo run -- list | head\nls netsplit\n";
    assert_eq!(extract_commands(script), [&["plan"][..], &["run", "--seed", "3"], &["list"]]);
    let is_rejected = |line: &str| parse_error(&extract_commands(line)[0]).is_some();
    assert!(!is_rejected("netsplit run --seed 0..3") && !is_rejected("netsplit run --seed $SEED"));
    assert!(
        is_rejected("netsplit rnu") && is_rejected("netsplit run --sed 3") && is_rejected("netsplit run --seed three")
    );
}
