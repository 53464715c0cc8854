//! The layout of `netsplit --help`. clap cannot group subcommands under headings, so this module renders that list.

use clap::Command;

/// The headings of the command list, each with its commands in display order.
pub(super) const COMMAND_GROUPS: [(&str, &[&str]); 6] = [
    ("Test systems", &["compare", "run", "maelstrom", "check", "list"]),
    ("Investigate a run", &["explain", "view", "replay", "shrink", "plan", "check-determinism"]),
    ("Run in CI", &["campaign", "merge", "bisect"]),
    ("Explore and measure", &["serve", "matrix", "planted-bugs", "bench"]),
    ("Learn", &["playground", "grade"]),
    ("Set up", &["init", "new", "doctor", "schema", "completions", "man"]),
];

/// The commands that `netsplit -h` describes.
const MAIN_COMMANDS: [&str; 11] =
    ["compare", "run", "campaign", "check", "list", "explain", "view", "replay", "shrink", "playground", "init"];

/// The text at the end of the help.
pub(super) const EXAMPLES_AND_EXIT_CODES: &str = "\
Examples:
  netsplit compare                  Compare the example systems
  netsplit run raft --seeds 0..20   Test the Raft example with 20 seeds
  netsplit run ./netsplit.toml      Test your own server
  netsplit run -h                   Show the options of a command

Exit codes:
  0    valid
  1    invalid
  2    inconclusive
  3    failed to recover
  64   usage error
  70   could not run, or internal error
  130  interrupted";

/// Replaces the flat command list in the help of the root `command` with the grouped list.
pub(super) fn with_groups(command: Command) -> Command {
    let style = *command.get_styles().get_header();
    let list = list_commands(&command, &COMMAND_GROUPS);
    with_body(command, &format!("{list}\n{style}Options:{style:#}\n{{options}}"))
}

/// Like [`with_groups`], but describes only the main commands.
pub(super) fn with_main_commands(command: Command) -> Command {
    let all_names = COMMAND_GROUPS.iter().flat_map(|(_, names)| *names).copied();
    let other_names: Vec<&str> = all_names.filter(|name| !MAIN_COMMANDS.contains(name)).collect();
    let list = list_commands(&command, &[("Commands", &MAIN_COMMANDS)]);
    with_body(
        command,
        &format!("{list}\n`netsplit --help` also describes these commands:\n  {}", other_names.join(", ")),
    )
}

fn with_body(command: Command, body: &str) -> Command {
    command.help_template(format!("{{about-with-newline}}\n{{usage-heading}} {{usage}}\n{body}{{after-help}}"))
}

fn list_commands(root: &Command, groups: &[(&str, &[&str])]) -> String {
    let header_style = *root.get_styles().get_header();
    let literal_style = *root.get_styles().get_literal();
    let width = groups.iter().flat_map(|(_, names)| *names).map(|name| name.len()).max().unwrap_or_default();

    let mut lines = Vec::new();
    for (heading, names) in groups {
        lines.push(format!("\n{header_style}{heading}:{header_style:#}\n"));
        for name in *names {
            let about = root.find_subcommand(name).and_then(Command::get_about).expect("commands have a summary");
            lines.push(format!("  {literal_style}{name:<width$}{literal_style:#}  {about}\n"));
        }
    }
    lines.concat()
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::cli::Arguments;

    fn visible_subcommands(command: &Command) -> impl Iterator<Item = &Command> {
        command.get_subcommands().filter(|subcommand| !subcommand.is_hide_set())
    }

    #[test]
    fn every_visible_command_is_in_exactly_one_group() {
        let root = Arguments::command();
        let mut commands: Vec<&str> = visible_subcommands(&root).map(Command::get_name).collect();
        let mut grouped_commands: Vec<&str> = COMMAND_GROUPS.iter().flat_map(|(_, names)| *names).copied().collect();
        commands.sort_unstable();
        grouped_commands.sort_unstable();
        assert_eq!(grouped_commands, commands);
    }

    #[test]
    fn the_command_list_fits_in_80_columns() {
        let help = with_groups(Arguments::command()).render_help().to_string();
        let (command_list, _) = help.split_once("Options:").expect("the options follow the commands");
        assert!(command_list.contains("\nRun in CI:\n  campaign  "), "{command_list}");
        assert!(command_list.lines().all(|line| line.len() <= 80), "{command_list}");
    }
}
