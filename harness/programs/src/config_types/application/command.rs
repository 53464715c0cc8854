//! A command that the user writes in a config file, such as a check or an action.

use std::fmt;

use netsplit_core::untrusted::shell_quote;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};

use crate::config_types::string_or_list::{self, StringOrList};

/// The maximum length of one argument, which is also the limit of Linux.
const MAX_ARGUMENT_BYTES: usize = (128 << 10) - 1;

/// A command, written either as a string for the shell or as a list of arguments.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum UserCommand {
    /// A script that `sh -c` runs.
    Shell(String),
    /// A program and its arguments, which no shell interprets.
    Argv(Vec<String>),
}

impl UserCommand {
    /// Returns the program and its arguments.
    pub fn argv(&self) -> Vec<String> {
        match self {
            UserCommand::Shell(script) => vec!["sh".to_owned(), "-c".to_owned(), script.clone()],
            UserCommand::Argv(arguments) => arguments.clone(),
        }
    }

    fn validate<E: Error>(self) -> Result<UserCommand, E> {
        let arguments = match &self {
            UserCommand::Shell(script) => std::slice::from_ref(script),
            UserCommand::Argv(arguments) => arguments,
        };
        if arguments.first().is_none_or(|program| program.trim().is_empty()) {
            return Err(E::custom("the command is empty"));
        }
        if arguments.iter().any(|argument| argument.contains('\0')) {
            return Err(E::custom("a command cannot contain a NUL character"));
        }
        if arguments.iter().any(|argument| argument.len() > MAX_ARGUMENT_BYTES) {
            return Err(E::custom("an argument of the command is longer than 128 KiB; move it into a script file"));
        }
        Ok(self)
    }
}

impl fmt::Display for UserCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            UserCommand::Shell(script) => f.write_str(script),
            UserCommand::Argv(arguments) => {
                f.write_str(&arguments.iter().map(|argument| shell_quote(argument)).collect::<Vec<_>>().join(" "))
            }
        }
    }
}

impl<'de> Deserialize<'de> for UserCommand {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<UserCommand, D::Error> {
        string_or_list::deserialize(deserializer)
    }
}

impl StringOrList for UserCommand {
    type Element = String;
    const EXPECTED: &'static str = "a command, such as \"python check.py\" or [\"python\", \"check.py\"]";

    fn from_string<E: Error>(script: &str) -> Result<UserCommand, E> {
        UserCommand::Shell(script.to_owned()).validate()
    }

    fn from_list<E: Error>(arguments: Vec<String>) -> Result<UserCommand, E> {
        UserCommand::Argv(arguments).validate()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_survive_a_round_trip() {
        for (json, argv, text) in [
            (r#""echo $A | wc""#, vec!["sh", "-c", "echo $A | wc"], "echo $A | wc"),
            (r#"["echo","a b"]"#, vec!["echo", "a b"], "echo 'a b'"),
        ] {
            let command: UserCommand = serde_json::from_str(json).unwrap();
            assert_eq!(command.argv(), argv);
            assert_eq!(command.to_string(), text);
            assert_eq!(serde_json::to_string(&command).unwrap(), json);
        }
    }

    #[test]
    fn rejects_a_command_that_cannot_run() {
        let long_script = format!("\"{}\"", "x".repeat(MAX_ARGUMENT_BYTES + 1));
        for json in [r#"" ""#, "[]", r#"[""]"#, r#"["a","\u0000"]"#, "3", &long_script] {
            assert!(serde_json::from_str::<UserCommand>(json).is_err(), "{json}");
        }
    }
}
