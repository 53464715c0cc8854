//! Builds the command of an action or a check.

use std::fmt::Write;
use std::sync::Arc;
use std::time::Duration;

use super::template::{Part, RenderError, Template, TemplateParser};
use super::{KeyError, ServiceDirectory, Values, reject_unused_keys, summarize, to_plain_text};
use crate::config_types::{RequestKeys, UserCommand};
use crate::exec::ExecRequest;
use crate::untrusted::shell_quote;

/// The programs whose argument after `-c` is a shell script.
const SHELLS: [&str; 4] = ["sh", "bash", "dash", "ash"];

/// A command with placeholders.
pub(crate) struct CommandTemplate {
    arguments: Vec<Template>,
    /// The position of the argument that is a shell script, if any.
    script_index: Option<usize>,
    /// The replicas on which the command can run, or `None` if it runs on a machine of its own.
    pub(crate) nodes: Option<Vec<Arc<str>>>,
}

impl CommandTemplate {
    pub(crate) fn parse(
        command: &UserCommand,
        keys: &RequestKeys,
        directory: &ServiceDirectory,
        parser: &mut TemplateParser,
    ) -> Result<CommandTemplate, KeyError> {
        reject_unused_keys(keys, "run")?;
        if directory.cluster.real_time {
            return Err(KeyError::new("run", "`run` is not supported in real-time mode; use a request instead"));
        }
        let words = command.argv();
        let arguments: Vec<Template> = words.iter().map(|word| parser.parse("run", word)).collect();
        if arguments.first().is_none_or(|program| program.placeholders().next().is_some()) {
            return Err(KeyError::new(
                "run",
                "the program's name cannot contain a placeholder; use one action per program",
            ));
        }
        let is_shell = words[0].rsplit('/').next().is_some_and(|name| SHELLS.contains(&name));
        let is_script_flag = |word: &String| word.starts_with('-') && !word.starts_with("--") && word.contains('c');
        let script_index = words.iter().position(is_script_flag).filter(|_| is_shell).map(|index| index + 1);
        let find_nodes = |host: &str| directory.find("service", host).map(|_| directory.nodes_of(host));
        Ok(CommandTemplate { arguments, script_index, nodes: keys.service.as_deref().map(find_nodes).transpose()? })
    }

    /// Fills in the placeholders.
    pub(crate) fn render(&self, values: &Values, timeout: Duration) -> Result<ExecRequest, RenderError> {
        for placeholder in self.arguments.iter().flat_map(Template::placeholders) {
            if placeholder.value(values)?.as_str().is_some_and(|text| text.contains('\0')) {
                return Err(placeholder.unusable("contains a NUL character, which a command cannot contain"));
            }
        }
        let (mut argv, mut environment) = (Vec::new(), Vec::new());
        for (index, argument) in self.arguments.iter().enumerate() {
            argv.push(if self.script_index == Some(index) {
                shell(argument, values, &mut environment)?
            } else {
                argument.render(values, str::to_owned)?
            });
        }
        Ok(ExecRequest { environment: environment.into_iter().collect(), ..ExecRequest::new(argv, timeout) })
    }

    pub(crate) fn summary(&self, values: &Values) -> Result<String, RenderError> {
        if let Some(script) = self.script_index.and_then(|index| self.arguments.get(index)) {
            return Ok(summarize(&script.render(values, shell_quote)?));
        }
        let words = self.arguments.iter().map(|word| Ok(shell_quote(&word.render(values, str::to_owned)?)));
        Ok(summarize(&words.collect::<Result<Vec<_>, _>>()?.join(" ")))
    }
}

/// Fills in a shell script. A value with special characters is added to `environment`, and the script refers to the
/// variable. The shell therefore never parses the value.
pub(crate) fn shell(
    template: &Template,
    values: &Values,
    environment: &mut Vec<(String, String)>,
) -> Result<String, RenderError> {
    let mut script = String::new();
    for part in &template.0 {
        let placeholder = match part {
            Part::Literal(text) => {
                script.push_str(text);
                continue;
            }
            Part::Placeholder(placeholder) => placeholder,
        };
        let text = to_plain_text(&placeholder.value(values)?);
        let context = find_shell_context(&script);
        if !text.is_empty()
            && !script.ends_with('\n')
            && text.chars().all(|character| character.is_ascii_alphanumeric() || "-_.".contains(character))
        {
            script.push_str(&text);
            continue;
        }
        let variable = format!("NETSPLIT_VALUE_{}", environment.len() + 1);
        let (opening, closing) = match context {
            ShellContext::Word => ("\"", "\""),
            ShellContext::SingleQuotes => ("'\"", "\"'"),
            ShellContext::Expanded => ("", ""),
            ShellContext::LiteralDocument { delimiter } => {
                if text.contains('\n') || script.ends_with('\n') && delimiter == text.trim() {
                    return Err(placeholder.unusable("could end the here-document"));
                }
                script.push_str(&text);
                continue;
            }
        };
        write!(script, "{opening}${{{variable}}}{closing}").expect("writing to a string succeeds");
        environment.push((variable, text));
    }
    Ok(script)
}

/// The way in which the shell reads a position in a script.
enum ShellContext {
    Word,
    SingleQuotes,
    /// Inside double quotes, or in a here-document in which variables are expanded.
    Expanded,
    /// In a here-document whose delimiter is quoted.
    LiteralDocument {
        delimiter: String,
    },
}

/// Returns the context at the end of `script`.
fn find_shell_context(script: &str) -> ShellContext {
    let mut open = Vec::new();
    let mut pending_delimiters: Vec<&str> = Vec::new();
    let mut previous = ' ';
    let mut rest = script;
    while let Some(character) = rest.chars().next() {
        rest = &rest[character.len_utf8()..];
        match (open.last().copied(), character) {
            (Some('\''), '\'') | (Some('"'), '"') | (Some('('), ')') => drop(open.pop()),
            (Some('\''), _) => {}
            (_, '\\') => rest = &rest[rest.chars().next().map_or(0, char::len_utf8)..],
            (Some('"'), '(') if previous == '$' => open.push('('),
            (None | Some('('), '#') if previous.is_whitespace() => rest = rest.trim_start_matches(|next| next != '\n'),
            (None | Some('('), '\'' | '"' | '(') => open.push(character),
            // `<<<` starts a here-string, and `<<` inside `((` is a shift.
            (None | Some('('), '<')
                if previous != '<'
                    && rest.starts_with('<')
                    && !rest.starts_with("<<")
                    && !open.ends_with(&['(', '(']) =>
            {
                let word = rest[1..].trim_start_matches('-').trim_start();
                pending_delimiters
                    .extend(word.split(|next: char| next.is_whitespace() || ";|&<>)".contains(next)).next());
            }
            (None | Some('('), '\n') => {
                for word in pending_delimiters.drain(..) {
                    let delimiter = word.replace(['\'', '"', '\\'], "");
                    match skip_document(rest, &delimiter) {
                        Some(after) => rest = after,
                        None if delimiter == word => return ShellContext::Expanded,
                        None => return ShellContext::LiteralDocument { delimiter },
                    }
                }
            }
            _ => {}
        }
        previous = character;
    }
    match open.pop() {
        Some('"') => ShellContext::Expanded,
        Some('\'') => ShellContext::SingleQuotes,
        _ => ShellContext::Word,
    }
}

/// Returns the text after the line that ends a here-document, or `None` if the document is still open.
fn skip_document<'t>(mut text: &'t str, delimiter: &str) -> Option<&'t str> {
    loop {
        let (line, rest) = text.split_once('\n')?;
        if line.trim_start_matches('\t') == delimiter {
            return Some(rest);
        }
        text = rest;
    }
}
