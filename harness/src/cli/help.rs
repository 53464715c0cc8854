//! The layout of `netsplit --help`. clap cannot group subcommands under headings, so this module renders that list.

use std::fmt::Write;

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

/// The text at the end of `netsplit --help`.
pub(super) const EXAMPLES_AND_EXIT_CODES: &str = "\
Examples:
  netsplit compare                  Compare the example systems
  netsplit run raft --seed 0..20    Test the Raft example with 20 seeds
  netsplit run ./netsplit.toml      Test your own server
  netsplit help run                 Show the options of a command

Exit codes:
  0    valid
  1    invalid
  2    inconclusive
  3    failed to recover
  64   usage error
  70   internal error
  130  interrupted";

/// Replaces the flat command list in the help of the root `command` with the grouped list.
pub(super) fn with_groups(command: Command) -> Command {
    let (header_style, literal_style) = (*command.get_styles().get_header(), *command.get_styles().get_literal());
    let width = COMMAND_GROUPS.iter().flat_map(|(_, names)| *names).map(|name| name.len()).max().unwrap_or_default();
    let mut command_list = String::new();
    for (heading, names) in COMMAND_GROUPS {
        write!(command_list, "\n{header_style}{heading}:{header_style:#}\n").expect("writing to a string cannot fail");
        for name in names {
            let about = command.find_subcommand(name).and_then(Command::get_about).expect("commands have a summary");
            writeln!(command_list, "  {literal_style}{name:<width$}{literal_style:#}  {about}")
                .expect("writing to a string cannot fail");
        }
    }
    command.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n{command_list}\n{header_style}Options:{header_style:#}\n{{options}}{{after-help}}"
    ))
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
