//! Generates `docs/cli.md` from the clap definitions. An option's entry is the first sentence of its help.

use std::collections::BTreeMap;

use clap::builder::PossibleValue;
use clap::{Arg, Command, CommandFactory};

use super::{bullets, check_page, code_list, group, labeled_list};
use crate::cli::Arguments;
use crate::cli::help::COMMAND_GROUPS;

/// Maps the name and description of an argument to the first command that has it.
type FirstUses = BTreeMap<(String, String), String>;

fn value_name(argument: &Arg) -> String {
    argument.get_value_names().unwrap_or_default().join(" ")
}

fn name(argument: &Arg) -> String {
    argument.get_long().map_or_else(|| value_name(argument), |long| format!("--{long}"))
}

/// Returns the argument as a user writes it, such as `--nodes N`.
fn syntax(argument: &Arg) -> String {
    if argument.is_last_set() {
        format!("-- {}", name(argument))
    } else if argument.is_positional() || !argument.get_action().takes_values() {
        name(argument)
    } else if argument.get_num_args().is_some_and(|count| count.min_values() == 0) {
        format!("{} [{}]", name(argument), value_name(argument))
    } else {
        format!("{} {}", name(argument), value_name(argument))
    }
}

fn description(argument: &Arg) -> String {
    let help = argument.get_help().expect("every argument has help").to_string();
    let (help, default) = help.split_once(" [default: ").unwrap_or((&help, ""));
    let mut text = format!("{}.", help.split(". ").next().unwrap_or_default());
    if let Some(default) = default.strip_suffix(']') {
        text.extend([" Default: ", default, "."]);
    }
    if argument.get_action().takes_values() {
        let values = argument.get_possible_values();
        let visible_values = values.iter().filter(|value| !value.is_hide_set());
        text += &labeled_list("Values", visible_values.map(PossibleValue::get_name));
        text += &labeled_list("Default", argument.get_default_values().iter().map(|value| value.to_string_lossy()));
    }
    if argument.is_required_set() {
        text += " Required.";
    }
    let long_aliases = argument.get_all_aliases().into_iter().flatten().map(|alias| format!("--{alias}"));
    let short_alias = argument.get_short().map(|letter| format!("-{letter}"));
    text + &labeled_list("Alias", long_aliases.chain(short_alias))
}

fn entry(argument: &Arg) -> String {
    format!("`{}`: {}", syntax(argument), description(argument))
}

/// Returns the first example in the help of `command` that has an option.
fn example(path: &str, command: &Command) -> Option<String> {
    let help = command.get_after_help()?.to_string();
    let prefix = format!("netsplit {path} ");
    let line = help.lines().map(str::trim).find(|line| line.starts_with(&prefix) && line.contains(" --"))?;
    Some(format!("```sh\n{line}\n```"))
}

/// Returns the paragraphs that describe the command at `path`, or its subcommands if it has any.
fn section(path: &str, command: &Command, first_uses: &mut FirstUses) -> Vec<String> {
    if command.has_subcommands() {
        let nested_section = |nested: &Command| section(&format!("{path} {}", nested.get_name()), nested, first_uses);
        return command.get_subcommands().flat_map(nested_section).collect();
    }
    let about = command.get_about().expect("every command has help");
    let aliases = labeled_list("Alias", command.get_all_aliases());
    let mut paragraphs = vec![format!("### `{path}`"), format!("{about}.{aliases}")];
    paragraphs.extend(example(path, command));

    let mut entries = Vec::new();
    let mut shared_arguments = Vec::new();
    for argument in command.get_arguments().filter(|argument| !argument.is_hide_set()) {
        let first_use = first_uses.entry((name(argument), description(argument))).or_insert_with(|| path.to_owned());
        if first_use == path {
            entries.push(entry(argument));
        } else {
            shared_arguments.push((first_use.clone(), name(argument)));
        }
    }
    for (other, names) in group(shared_arguments) {
        entries.push(format!("{}: See [`{other}`](#{}).", code_list(names), other.replace(' ', "-")));
    }
    if !entries.is_empty() {
        paragraphs.push(bullets(entries));
    }
    paragraphs
}

fn commands(root: &Command) -> String {
    let mut first_uses = FirstUses::new();
    let mut paragraphs = Vec::new();
    for (heading, names) in COMMAND_GROUPS {
        paragraphs.push(format!("## {heading}"));
        for name in names {
            paragraphs.extend(section(name, root.find_subcommand(name).expect("the command exists"), &mut first_uses));
        }
    }
    paragraphs.join("\n\n")
}

#[test]
fn the_page_is_current() {
    let root = Arguments::command();
    check_page("docs/cli.md", |block| match block {
        "global-options" => bullets(root.get_arguments().map(entry)),
        "commands" => commands(&root),
        _ => panic!("unknown block `{block}`"),
    });
}
