//! Prints help and argument errors. Like every other error, an argument error is a single line that states the problem
//! and points to more information.

use std::process::ExitCode;

use clap::builder::StyledStr;
use clap::error::{ContextKind, ErrorKind};
use clap::{Arg, Command};

use super::output::{DEFAULT_COLUMNS, print, terminal_width, warn};
use super::{EXIT_USAGE, help, short_help, wrap};
use crate::serve::redis::without_credentials;

/// Handles a clap parse result that is not a command: prints the requested help or a usage error, and returns the exit
/// code.
pub(super) fn report_parse_error(error: &clap::Error, command: &Command) -> ExitCode {
    if !error.use_stderr() {
        let help = find_short_page(command).unwrap_or_else(|| error.render());
        let help = if console::colors_enabled() { help.ansi().to_string() } else { help.to_string() };
        print(&wrap_help(&help, terminal_width().unwrap_or(DEFAULT_COLUMNS)));
        return ExitCode::SUCCESS;
    }
    if error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        let _print_result = error.print();
    } else {
        let args: Vec<String> = std::env::args_os().skip(1).map(|arg| arg.to_string_lossy().into_owned()).collect();
        let mut message = format_usage_error(error, command, args.iter().cloned());
        for url in args.iter().map(|arg| arg.trim_start_matches("--redis=")).filter(|arg| arg.contains("://")) {
            message = message.replace(url, &without_credentials(url));
        }
        warn(&message);
    }
    ExitCode::from(EXIT_USAGE)
}

/// Returns the short help page, if the arguments ask for it.
fn find_short_page(command: &Command) -> Option<StyledStr> {
    if std::env::args_os().find(|arg| arg == "-h" || arg == "--help")? != "-h" {
        return None;
    }
    let short_command = short_help::shorten(help::with_main_commands(command.clone()));
    short_command.try_get_matches().err().map(|error| error.render())
}

/// Wraps help text to the terminal width. clap writes each description on a single line, however long it is.
fn wrap_help(help: &str, columns: usize) -> String {
    wrap::aligned(help.trim_end(), columns.clamp(2 * wrap::MIN_COLUMN_WIDTH, 110))
}

/// Formats the one-line error for the arguments that `command` rejected.
fn format_usage_error(error: &clap::Error, command: &Command, args: impl Iterator<Item = String>) -> String {
    let (mut subcommand_path, mut current_command) = (String::new(), command);
    for arg in args {
        if let Some(subcommand) = current_command.find_subcommand(&arg) {
            (subcommand_path, current_command) = (format!("{subcommand_path} {arg}"), subcommand);
        }
    }
    let context_value = |kind| error.get(kind).map_or_default(ToString::to_string);
    let message = match error.kind() {
        // clap would name every command here, hidden ones too.
        ErrorKind::MissingSubcommand => "missing command".to_owned(),
        ErrorKind::InvalidSubcommand => {
            unknown_command_message(&context_value(ContextKind::InvalidSubcommand), current_command)
        }
        ErrorKind::UnknownArgument => {
            unknown_argument_message(&context_value(ContextKind::InvalidArg), [current_command, command])
        }
        _ => summarize_clap_error(&error.render().to_string()),
    };
    format!("{message}; see `{}{subcommand_path} --help`", command.get_name())
}

fn unknown_command_message(input: &str, parent: &Command) -> String {
    let visible_commands = parent.get_subcommands().filter(|command| !command.is_hide_set());
    let spellings = visible_commands.flat_map(|command| {
        let name = command.get_name();
        command.get_all_aliases().chain([name]).map(move |spelling| (spelling, name))
    });
    let suggestion = closest_name(input, spellings).map(|name| format!(" (did you mean `{name}`?)"));
    format!("unknown command `{}`{}", input.escape_debug(), suggestion.unwrap_or_default())
}

/// Describes an argument that `commands` (the subcommand and the root command) do not accept.
fn unknown_argument_message(input: &str, commands: [&Command; 2]) -> String {
    let argument = input.escape_debug();
    if !input.starts_with('-') {
        let hint = if input.contains('=') {
            format!("; a colon precedes each parameter, as in `SYSTEM:{argument}`")
        } else if commands[0].get_name() == "run" {
            "; `run` takes one system, but `campaign` and `compare` take several".to_owned()
        } else {
            String::new()
        };
        return format!("unexpected argument `{argument}`{hint}");
    }

    let given_name = input.trim_start_matches('-');
    let options = || commands.into_iter().flat_map(Command::get_arguments);
    if let Some(flag) = options().find_map(|option| with_value(option, given_name)) {
        return format!("unknown option `{argument}` (did you mean `{flag}`?)");
    }

    let spellings = options().filter_map(|option| Some((option, option.get_long()?))).flat_map(|(option, name)| {
        let aliases = option.get_all_aliases().unwrap_or_default();
        aliases.into_iter().chain([name]).map(move |spelling| (spelling, name))
    });
    let suggestion = closest_name(given_name, spellings).map(|name| format!(" (did you mean `--{name}`?)"));
    let suggestion = suggestion.or_else(|| name_command_with_option(given_name, commands[1]));
    format!("unknown option `{argument}`{}", suggestion.unwrap_or_default())
}

fn name_command_with_option(name: &str, root: &Command) -> Option<String> {
    let has_option = |command: &&Command| command.get_arguments().any(|option| option.get_long() == Some(name));
    let commands: Vec<String> =
        root.get_subcommands().filter(has_option).map(|command| format!("`{command}`")).collect();
    (!commands.is_empty()).then(|| format!(" (it is an option of {})", commands.join(", ")))
}

/// Returns a flag such as `--format json`, if `value` is one of the values of `option`.
fn with_value(option: &Arg, value: &str) -> Option<String> {
    let name = option.get_long()?;
    let is_value = option.get_possible_values().iter().any(|known| known.get_name() == value && !known.is_hide_set());
    is_value.then(|| format!("--{name} {value}"))
}

/// Returns the name that `input` abbreviates or misspells, given pairs of an accepted spelling and its preferred name.
///
/// clap's own similarity measure also matches unrelated words, such as `compare` and `completions`.
fn closest_name<'a>(input: &str, spellings: impl Iterator<Item = (&'a str, &'a str)>) -> Option<&'a str> {
    let length = input.chars().count();
    let max_edits = match length {
        ..=1 => 0,
        2..=7 => 1,
        _ => 2,
    };
    let candidates = spellings.filter_map(|(spelling, name)| {
        let edit_distance = strsim::damerau_levenshtein(input, spelling);
        (edit_distance <= max_edits || (length >= 3 && spelling.starts_with(input))).then_some((edit_distance, name))
    });
    candidates.min().map(|(_, name)| name)
}

/// Reduces clap's error text to one line, without the usage paragraphs.
fn summarize_clap_error(text: &str) -> String {
    let paragraphs = text.trim_start_matches("error: ").split("\n\n");
    let error_paragraphs =
        paragraphs.take_while(|part| !part.starts_with("Usage:") && !part.starts_with("For more information"));
    let lines: Vec<&str> =
        error_paragraphs.flat_map(str::lines).map(str::trim).filter(|line| !line.is_empty()).collect();
    lines.join(" ").replace(" tip: ", "; ")
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use crate::cli::Arguments;

    /// Returns the error message for an invalid command line.
    fn error_message(args: &str) -> String {
        let args = || format!("netsplit {args}").split(' ').map(str::to_owned).collect::<Vec<_>>();
        let command = Arguments::command();
        let error = command.clone().try_get_matches_from(args()).expect_err("the arguments are invalid");
        super::format_usage_error(&error, &command, args().into_iter().skip(1))
    }

    #[test]
    fn help_fits_the_terminal_and_keeps_its_columns() {
        let help = "Usage: netsplit\n\n      --out <DIR>  Output directory. Each run gets its own subdirectory\n";
        let expected = "Usage: netsplit\n\n      --out <DIR>  Output directory. Each run gets its own\n                   subdirectory";
        assert_eq!(super::wrap_help(help, 60), expected);
        let help = Arguments::command().render_long_help().ansi().to_string();
        let max_line_width = super::wrap_help(&help, 80).lines().map(console::measure_text_width).max();
        assert!(max_line_width <= Some(80), "{max_line_width:?}");
    }

    #[test]
    fn usage_errors_are_one_line_with_a_suggestion() {
        for (args, expected) in [
            ("run --worklod set", "unknown option `--worklod` (did you mean `--workload`?); see `netsplit run --help`"),
            ("run --falts a", "unknown option `--falts` (did you mean `--nemesis`?); see `netsplit run --help`"),
            ("run --verbos", "unknown option `--verbos` (did you mean `--verbose`?); see `netsplit run --help`"),
            ("run --dur=5s", "unknown option `--dur` (did you mean `--duration`?); see `netsplit run --help`"),
            ("run --iterations 5", "unknown option `--iterations`; see `netsplit run --help`"),
            (
                "run raft crdt",
                "unexpected argument `crdt`; `run` takes one system, but `campaign` and `compare` take several; see `netsplit run --help`",
            ),
            ("run --shard 1/2", "unknown option `--shard` (it is an option of `campaign`); see `netsplit run --help`"),
            ("run --json", "unknown option `--json` (did you mean `--format json`?); see `netsplit run --help`"),
            ("report --wide", "unknown option `--wide`; see `netsplit report --help`"),
            ("rnu", "unknown command `rnu` (did you mean `run`?); see `netsplit --help`"),
            ("compile", "unknown command `compile`; see `netsplit --help`"),
            ("guards", "unknown command `guards`; see `netsplit --help`"),
            ("new", "the following required arguments were not provided: <NAME>; see `netsplit new --help`"),
            ("--format json", "missing command; see `netsplit --help`"),
            (
                "maelstrom test --rate 0 --bin a",
                "invalid value '0' for '--rate <RATE>': expected a positive number up to 100000; see `netsplit maelstrom test --help`",
            ),
        ] {
            assert_eq!(error_message(args), expected);
        }
        let message = error_message("completions bas");
        assert!(message.contains("bash, elvish") && !message.contains('\n'), "{message}");
    }
}
