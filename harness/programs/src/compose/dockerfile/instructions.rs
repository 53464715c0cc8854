//! Splits a Dockerfile into instructions. Handles comments, line continuations and here-documents.

use crate::compose::{Location, Result};

/// The maximum number of instructions in a Dockerfile.
const MAX_INSTRUCTIONS: usize = 2000;

/// One instruction of a Dockerfile.
pub(super) struct Instruction {
    /// The keyword in uppercase, such as `COPY`.
    pub(super) keyword: String,
    /// The names and values of the leading options, such as `--from=build`.
    options: Vec<(String, String)>,
    /// The text after the options.
    pub(super) arguments: String,
    pub(super) heredocs: Vec<Heredoc>,
    pub(super) location: Location,
}

/// A here-document, such as `<<EOF`.
pub(super) struct Heredoc {
    pub(super) name: String,
    pub(super) content: String,
    /// Whether variables in the content are substituted, which is the case if the name is not quoted.
    pub(super) expands_variables: bool,
}

impl Instruction {
    pub(super) fn option(&self, name: &str) -> Option<&str> {
        self.options.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }
}

/// Returns the instructions in `text` and the escape character. `start` is the location of the first line.
pub(super) fn parse(text: &str, start: &Location) -> Result<(Vec<Instruction>, char)> {
    let escape = find_escape_character(text);
    let is_blank = |line: &str| line.trim().is_empty() || line.trim_start().starts_with('#');
    let (mut lines, mut instructions) = (text.lines().enumerate(), Vec::new());
    while let Some((index, first_line)) = lines.find(|(_, line)| !is_blank(line)) {
        let location = Location::new(&start.file, start.line.unwrap_or(1) + index);
        if instructions.len() >= MAX_INSTRUCTIONS {
            return Err(location.diagnostic(format!("the Dockerfile has more than {MAX_INSTRUCTIONS} instructions")));
        }
        let (mut statement, mut line) = (String::new(), first_line);
        while let Some(continued) = line.trim_end().strip_suffix(escape) {
            statement.push_str(continued);
            line = lines.find(|(_, line)| !is_blank(line)).map_or("", |(_, line)| line);
        }
        statement.push_str(line);
        let (keyword, mut arguments) = split_first_word(&statement);
        let mut options = Vec::new();
        while let Some(rest) = arguments.strip_prefix("--") {
            let (option, rest) = split_first_word(rest);
            let (name, value) = option.split_once('=').unwrap_or((option, "true"));
            options.push((name.to_owned(), value.to_owned()));
            arguments = rest;
        }
        let keyword = keyword.to_ascii_uppercase();
        let heredocs = if ["RUN", "COPY", "ADD"].contains(&keyword.as_str()) && !arguments.starts_with('[') {
            read_heredocs(arguments, &mut lines.by_ref().map(|(_, line)| line), escape, &location)?
        } else {
            Vec::new()
        };
        instructions.push(Instruction { keyword, options, arguments: arguments.to_owned(), heredocs, location });
    }
    Ok((instructions, escape))
}

pub(super) fn split_first_word(text: &str) -> (&str, &str) {
    let text = text.trim();
    text.split_once(char::is_whitespace).map_or((text, ""), |(word, rest)| (word, rest.trim_start()))
}

/// Returns the value of the parser directive `# escape=`, which defaults to a backslash.
fn find_escape_character(text: &str) -> char {
    let mut directives = text.lines().map_while(|line| line.strip_prefix('#')?.split_once('='));
    let uses_backtick =
        directives.any(|(name, value)| name.trim().eq_ignore_ascii_case("escape") && value.trim() == "`");
    if uses_backtick { '`' } else { '\\' }
}

fn read_heredocs(
    arguments: &str,
    lines: &mut dyn Iterator<Item = &str>,
    escape: char,
    location: &Location,
) -> Result<Vec<Heredoc>> {
    let mut heredocs = Vec::new();
    for word in super::words::split(arguments, escape) {
        let Some(marker) = word.trim_start_matches(|next: char| next.is_ascii_digit()).strip_prefix("<<") else {
            continue;
        };
        let quoted_name = marker.strip_prefix('-').unwrap_or(marker);
        let name = quoted_name.replace(['"', '\''], "");
        if name.is_empty() || name.contains('<') {
            continue;
        }
        let mut content = String::new();
        loop {
            let line = lines.next().ok_or_else(|| {
                location.diagnostic(format!("the here-document does not end; add a line that contains only `{name}`"))
            })?;
            let line = if marker.starts_with('-') { line.trim_start_matches('\t') } else { line };
            if line == name {
                break;
            }
            content.extend([line, "\n"]);
        }
        heredocs.push(Heredoc { expands_variables: name == quoted_name, name, content });
    }
    Ok(heredocs)
}
