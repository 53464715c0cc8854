//! Finds the server and its options in a service's command.

use std::collections::BTreeMap;

use super::Image;

/// The name of the entry script of the official images.
pub(super) const ENTRY_SCRIPT: &str = "docker-entrypoint.sh";

/// The programs that run the rest of their command line.
const LAUNCHERS: [&str; 5] = ["exec", "env", "tini", "dumb-init", ENTRY_SCRIPT];

/// Returns the server's arguments, or `None` if `command` runs another program, such as the database's client.
///
/// The server may also be one of the commands of a `sh -c` script. In that case, the words that consist of a single
/// variable are replaced with its value in `environment`.
pub(super) fn server_arguments(
    image: &Image,
    command: &[String],
    environment: &BTreeMap<String, String>,
) -> Option<Vec<String>> {
    let Some((program, arguments)) = command.split_first() else { return Some(Vec::new()) };
    let name = file_name(program);
    if is_server_argument(program) {
        Some(command.to_vec())
    } else if image.servers.contains(&name) {
        Some(arguments.to_vec())
    } else if LAUNCHERS.contains(&name) || program.contains('=') {
        let start = command.iter().position(|word| !LAUNCHERS.contains(&file_name(word)) && !is_prefix_word(word));
        let rest = &command[start.unwrap_or(command.len())..];
        let has_entry_script = command[..command.len() - rest.len()].iter().any(|word| file_name(word) == ENTRY_SCRIPT);
        let names_program = rest.first().is_some_and(|word| !is_server_argument(word));
        (has_entry_script || names_program).then(|| server_arguments(image, rest, environment))?
    } else if ["sh", "bash", "ash"].contains(&name) {
        let script = arguments.iter().find(|argument| !argument.starts_with('-'))?;
        let commands = split_script(script, environment);
        let mut commands = commands.iter().filter(|words| words.first().is_some_and(|word| !is_server_argument(word)));
        // A nested shell must have a shorter script, so the recursion ends. An empty environment prevents cycles.
        commands.find_map(|words| server_arguments(image, words, &BTreeMap::new()))
    } else {
        None
    }
}

/// Returns whether `command` is empty, consists of the server's arguments, or starts with the server.
pub(super) fn starts_server(image: &Image, command: &[String]) -> bool {
    command.first().is_none_or(|word| is_server_argument(word) || image.servers.contains(&file_name(word)))
}

/// Returns the value of the last option that has one of `names`, in the form `NAME VALUE` or `NAME=VALUE`.
pub(super) fn option_value<'a>(arguments: &'a [String], names: &[&str]) -> Option<&'a str> {
    arguments.iter().enumerate().rev().find_map(|(index, argument)| match argument.split_once(['=', ' ']) {
        Some((name, value)) => names.contains(&name).then_some(value),
        None if names.contains(&argument.as_str()) => arguments.get(index + 1).map(String::as_str),
        None => None,
    })
}

/// Returns whether a command that starts with `word` consists only of the server's arguments.
fn is_server_argument(word: &str) -> bool {
    word.starts_with('-') || word.rsplit_once('.').is_some_and(|(_, extension)| extension == "conf")
}

/// Returns whether `word` is an assignment or `--`, which can precede the name of a program.
fn is_prefix_word(word: &str) -> bool {
    word == "--" || !word.starts_with('-') && word.contains('=')
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Splits a shell script into the words of its simple commands.
fn split_script(script: &str, environment: &BTreeMap<String, String>) -> Vec<Vec<String>> {
    let (mut commands, mut words, mut word, mut open_quote) = (Vec::new(), Vec::new(), String::new(), None);
    for character in script.replace("\\\n", " ").chars().chain(['\n']) {
        match (open_quote, character) {
            (None, '"' | '\'') => open_quote = Some(character),
            (Some(quote), _) if quote == character => open_quote = None,
            (None, ' ' | '\t' | '\n' | ';' | '&' | '|') => {
                if !word.is_empty() {
                    words.push(expand_variable(&std::mem::take(&mut word), environment));
                }
                if !matches!(character, ' ' | '\t') {
                    commands.push(std::mem::take(&mut words));
                }
            }
            _ => word.push(character),
        }
    }
    commands
}

/// Returns the value of `$NAME`, `${NAME}` or `${NAME:-DEFAULT}`, and any other word unchanged.
fn expand_variable(word: &str, environment: &BTreeMap<String, String>) -> String {
    let value = word.strip_prefix('$').and_then(|expression| {
        let mut parts = expression.trim_start_matches('{').trim_end_matches('}').splitn(2, ':');
        let (name, modifier) = (parts.next()?, parts.next());
        environment.get(name).map(String::as_str).or_else(|| modifier?.strip_prefix('-'))
    });
    value.unwrap_or(word).to_owned()
}
