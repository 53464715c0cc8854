//! The layout of `netsplit --help`. clap cannot group subcommands under headings, so this module renders that list.

use std::fmt::Write;

use clap::Command;

/// The headings of the command list, each with its commands in display order.
const COMMAND_GROUPS: [(&str, &[&str]); 5] = [
    ("Test systems", &["compare", "run", "maelstrom", "check", "list"]),
    ("Investigate a run", &["explain", "view", "replay", "shrink", "plan", "check-determinism"]),
    ("Run in CI", &["campaign", "merge", "bisect"]),
    ("Explore and measure", &["serve", "matrix", "planted-bugs", "bench"]),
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

    /// Returns the section of the command reference that has this heading.
    fn reference_section(heading: &str) -> &'static str {
        let mut sections = include_str!("../../docs/cli.md").split("\n## ");
        let section = sections.find(|section| section.starts_with(heading));
        section.unwrap_or_else(|| panic!("docs/cli.md has no section {heading}"))
    }

    /// Returns the visible options of `command` that `text` does not mention.
    fn undocumented_options(command: &Command, text: &str) -> Vec<String> {
        let words: Vec<&str> = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-').collect();
        let options = command.get_arguments().filter(|option| !option.is_hide_set());
        let flags = options.filter_map(|option| Some(format!("--{}", option.get_long()?)));
        flags.filter(|flag| !words.contains(&flag.as_str())).collect()
    }

    #[test]
    fn the_reference_documents_every_command_and_option() {
        let (root, global_section) = (Arguments::command(), reference_section("Global options"));
        let mut missing_options = undocumented_options(&root, global_section);
        for parent in visible_subcommands(&root) {
            let nested_command = visible_subcommands(parent).next();
            let suffix =
                nested_command.map(|nested_command| format!(" {}", nested_command.get_name())).unwrap_or_default();
            let name = format!("{}{suffix}", parent.get_name());
            // These commands refer to `run` for the options that select a test.
            let run_section =
                if ["plan", "check-determinism"].contains(&name.as_str()) { reference_section("`run`") } else { "" };
            let text = [reference_section(&format!("`{name}`")), run_section, global_section].concat();
            let options = undocumented_options(nested_command.unwrap_or(parent), &text);
            missing_options.extend(options.iter().map(|flag| format!("{name} {flag}")));
        }
        assert!(missing_options.is_empty(), "docs/cli.md does not mention {missing_options:?}");
    }

    #[test]
    fn the_command_list_fits_in_80_columns() {
        let help = with_groups(Arguments::command()).render_help().to_string();
        let (command_list, _) = help.split_once("Options:").expect("the options follow the commands");
        assert!(command_list.contains("\nRun in CI:\n  campaign  "), "{command_list}");
        assert!(command_list.lines().all(|line| line.len() <= 80), "{command_list}");
    }
}
