//! The layout of `netsplit --help`. clap cannot group subcommands under headings, so this module renders that list.

use std::fmt::Write;

use clap::Command;

/// The headings of the command list, each with its commands in display order.
const GROUPS: [(&str, &[&str]); 5] = [
    ("Test systems", &["compare", "run", "maelstrom", "check", "list"]),
    ("Investigate a run", &["explain", "view", "replay", "shrink", "plan", "check-determinism"]),
    ("Run in CI", &["campaign", "merge", "bisect"]),
    ("Explore and measure", &["serve", "matrix", "planted-bugs", "bench"]),
    ("Set up", &["new", "doctor", "schema", "completions", "man"]),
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
    let (header, literal) = (*command.get_styles().get_header(), *command.get_styles().get_literal());
    let width = GROUPS.iter().flat_map(|(_, names)| *names).map(|name| name.len()).max().unwrap_or_default();
    let mut list = String::new();
    for (heading, names) in GROUPS {
        write!(list, "\n{header}{heading}:{header:#}\n").expect("writing to a string cannot fail");
        for name in names {
            let about = command.find_subcommand(name).and_then(Command::get_about).expect("commands have a summary");
            writeln!(list, "  {literal}{name:<width$}{literal:#}  {about}").expect("writing to a string cannot fail");
        }
    }
    command.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n{list}\n{header}Options:{header:#}\n{{options}}{{after-help}}"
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
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| *names).copied().collect();
        commands.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, commands);
    }

    /// Returns the section of the command reference that has this heading.
    fn section(heading: &str) -> &'static str {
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
        let (root, global) = (Arguments::command(), section("Global options"));
        let mut missing = undocumented_options(&root, global);
        for parent in visible_subcommands(&root) {
            let nested = visible_subcommands(parent).next();
            let suffix = nested.map(|nested| format!(" {}", nested.get_name())).unwrap_or_default();
            let name = format!("{}{suffix}", parent.get_name());
            // These commands refer to `run` for the options that select a test.
            let shared = if ["plan", "check-determinism"].contains(&name.as_str()) { section("`run`") } else { "" };
            let text = [section(&format!("`{name}`")), shared, global].concat();
            let options = undocumented_options(nested.unwrap_or(parent), &text);
            missing.extend(options.iter().map(|flag| format!("{name} {flag}")));
        }
        assert!(missing.is_empty(), "docs/cli.md does not mention {missing:?}");
    }

    #[test]
    fn the_command_list_fits_in_80_columns() {
        let help = with_groups(Arguments::command()).render_help().to_string();
        let (list, _) = help.split_once("Options:").expect("the options follow the commands");
        assert!(list.contains("\nRun in CI:\n  campaign  "), "{list}");
        assert!(list.lines().all(|line| line.len() <= 80), "{list}");
    }
}
