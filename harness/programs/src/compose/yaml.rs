//! Parses YAML into nodes, and expands anchors, aliases and merge keys.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::str::Chars;

use yaml_rust2::ScanError;
use yaml_rust2::parser::{Event, Parser, Tag};
use yaml_rust2::scanner::TScalarStyle;

use crate::compose::node::{Mapping, MergeMode, NODE_OVERHEAD_BYTES, Node, Source, Value};
use crate::compose::session::Session;
use crate::compose::{Diagnostic, Location, Result};

const MAX_DEPTH: usize = 64;

/// The maximum number of bytes that are scanned to repair the indentation of one file.
const MAX_REPAIR_BYTES: usize = 8 << 20;

/// Parses every document of a file.
pub(crate) fn parse(text: &str, source: &Rc<Source>, session: &mut Session) -> Result<Vec<Node>> {
    let text = repair_indentation(text);
    let mut reader = Reader { parser: Parser::new_from_str(&text), anchors: BTreeMap::new(), source, session };
    let mut documents = Vec::new();
    loop {
        match reader.next_event()? {
            (Event::StreamEnd, _) => return Ok(documents),
            (Event::StreamStart | Event::DocumentStart | Event::DocumentEnd, _) => {}
            (event, line) => documents.push(reader.read_node(event, line, 0)?),
        }
    }
}

/// Indents the continuation lines of `[...]`, `{...}` and quoted strings.
///
/// YAML requires these lines to be indented more than their key. The parser of Docker Compose does not enforce the
/// rule, and many files break it. Leading spaces have no meaning on these lines, and line numbers do not change.
fn repair_indentation(text: &str) -> String {
    let mut lines: Vec<String> = text.split_inclusive('\n').map(str::to_owned).collect();
    let mut scanned_bytes = 0;
    loop {
        let text = lines.concat();
        scanned_bytes += text.len();
        let Some(error) = first_error(&text).filter(|_| scanned_bytes < MAX_REPAIR_BYTES) else { return text };
        let index = error.marker().line().saturating_sub(1);
        let indentation = |line: &String| line.len() - line.trim_start_matches(' ').len();
        let lines_to_indent = match error.info() {
            "invalid indentation" | "invalid indentation in flow construct" => index..index + 1,
            // This error points to the opening quote.
            "invalid indentation in quoted scalar" => index + 1..index + 1 + quoted_line_count(&lines, &error),
            _ => return text,
        };
        let width = lines.iter().take(index + 1).map(indentation).max().unwrap_or(0).min(MAX_DEPTH) + 4;
        for line in lines.get_mut(lines_to_indent).unwrap_or_default() {
            line.insert_str(0, &" ".repeat(width));
        }
        if lines.iter().map(String::len).sum::<usize>() == text.len() {
            return text;
        }
    }
}

fn first_error(text: &str) -> Option<ScanError> {
    let mut parser = Parser::new_from_str(text);
    loop {
        match parser.next_token() {
            Ok((Event::StreamEnd, _)) => return None,
            Ok(_) => {}
            Err(error) => return Some(error),
        }
    }
}

/// Returns the number of line breaks in the quoted string that starts at the position of `error`.
fn quoted_line_count(lines: &[String], error: &ScanError) -> usize {
    let following_lines = lines.iter().skip(error.marker().line().saturating_sub(1));
    let mut chars = following_lines.flat_map(|line| line.chars()).skip(error.marker().col()).peekable();
    let (quote, mut count) = (chars.next(), 0);
    while let Some(character) = chars.next() {
        match character {
            '\n' => count += 1,
            '\\' if quote == Some('"') => count += usize::from(chars.next() == Some('\n')),
            '\'' if quote == Some('\'') && chars.next_if_eq(&'\'').is_some() => {}
            _ if Some(character) == quote => return count,
            _ => {}
        }
    }
    0
}

struct Reader<'a> {
    parser: Parser<Chars<'a>>,
    anchors: BTreeMap<usize, Node>,
    source: &'a Rc<Source>,
    session: &'a mut Session,
}

impl Reader<'_> {
    fn error(&self, line: usize, message: impl Into<String>) -> Diagnostic {
        Location::new(&self.source.file, line).diagnostic(message)
    }

    fn next_event(&mut self) -> Result<(Event, usize)> {
        let (event, marker) = self.parser.next_token().map_err(|error| {
            let advice = "check the indentation and the quotes on this line and the previous line";
            self.error(error.marker().line(), format!("invalid YAML: {}; {advice}", error.info()))
        })?;
        Ok((event, marker.line()))
    }

    /// Counts a value toward the limits on size and depth.
    fn charge(&mut self, bytes: usize, depth: usize, line: usize) -> Result<()> {
        if depth > MAX_DEPTH {
            return Err(self.error(line, format!("the nesting is deeper than {MAX_DEPTH} levels; flatten the file")));
        }
        self.session.charge(bytes).map_err(|message| self.error(line, message))
    }

    /// Reads the value that starts with `event`.
    fn read_node(&mut self, event: Event, line: usize, depth: usize) -> Result<Node> {
        self.charge(NODE_OVERHEAD_BYTES, depth, line)?;
        let (value, anchor, tag) = match event {
            Event::Alias(anchor) => return self.expand_alias(anchor, line, depth),
            Event::Scalar(text, style, anchor, tag) => {
                let is_string = style != TScalarStyle::Plain || tag.as_ref().is_some_and(|tag| tag.suffix == "str");
                (if is_string { Value::Text(text) } else { plain_scalar(text) }, anchor, tag)
            }
            Event::SequenceStart(anchor, tag) => (Value::List(self.read_list(depth)?), anchor, tag),
            Event::MappingStart(anchor, tag) => (Value::Mapping(self.read_mapping(depth)?), anchor, tag),
            _ => return Err(self.error(line, "invalid YAML: a value is missing")),
        };
        let node = Node { value, merge_mode: merge_mode(tag.as_ref()), source: Rc::clone(self.source), line };
        // The anchor ID is 0 if the value has no anchor.
        if anchor != 0 {
            self.charge(node.size_and_depth().0, depth, line)?;
            self.anchors.insert(anchor, node.clone());
        }
        Ok(node)
    }

    fn expand_alias(&mut self, anchor: usize, line: usize, depth: usize) -> Result<Node> {
        let Some((size, alias_depth)) = self.anchors.get(&anchor).map(Node::size_and_depth) else {
            return Err(self.error(line, "this alias is inside the value that it refers to; move it outside"));
        };
        self.charge(size, depth + alias_depth, line)?;
        Ok(self.anchors[&anchor].clone())
    }

    fn read_list(&mut self, depth: usize) -> Result<Vec<Node>> {
        let mut items = Vec::new();
        loop {
            match self.next_event()? {
                (Event::SequenceEnd, _) => return Ok(items),
                (event, line) => items.push(self.read_node(event, line, depth + 1)?),
            }
        }
    }

    fn read_mapping(&mut self, depth: usize) -> Result<Mapping> {
        let (mut mapping, mut inherited) = (Mapping::new(), Mapping::new());
        loop {
            let (key, line) = match self.next_event()? {
                (Event::MappingEnd, _) => break,
                (Event::Scalar(text, _, 0, _), line) => (text, line),
                (event, line) => (self.read_node(event, line, depth + 1)?.text()?.to_owned(), line),
            };
            let (event, value_line) = self.next_event()?;
            let node = Node { line, ..self.read_node(event, value_line, depth + 1)? };
            if key == "<<" {
                for base in node.one_or_many() {
                    for (key, value) in base.entries()? {
                        inherited.entry(key.to_owned()).or_insert_with(|| value.clone());
                    }
                }
            } else if let Some(first) = mapping.insert(key.clone(), node) {
                let message = format!("the key `{key}` is already defined on line {}; remove one of them", first.line);
                return Err(self.error(line, message));
            }
        }
        inherited.append(&mut mapping);
        Ok(inherited)
    }
}

fn merge_mode(tag: Option<&Tag>) -> MergeMode {
    match tag.map(|tag| tag.suffix.as_str()) {
        Some("reset") => MergeMode::Reset,
        Some("override") => MergeMode::Override,
        _ => MergeMode::Merge,
    }
}

/// Interprets an unquoted scalar. Docker Compose parses numbers and prints them again, so `1.10` becomes `1.1`.
fn plain_scalar(text: String) -> Value {
    match text.as_str() {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "True" | "TRUE" | "False" | "FALSE" => Value::Text(text.to_ascii_lowercase()),
        _ => Value::Text(canonical_number(&text).unwrap_or(text)),
    }
}

/// Returns a number as Go formats it, or `None` if `text` is not a number.
fn canonical_number(text: &str) -> Option<String> {
    if !text.starts_with(|first: char| first.is_ascii_digit() || "+-.".contains(first)) {
        return None;
    }
    let text = text.replace('_', "");
    let digits = text.strip_prefix(['+', '-']).unwrap_or(&text);
    let (radix, magnitude) = [("0x", 16), ("0X", 16), ("0o", 8), ("0b", 2), ("0", 8)]
        .into_iter()
        .find_map(|(prefix, radix)| Some((radix, digits.strip_prefix(prefix).filter(|rest| !rest.is_empty())?)))
        .unwrap_or((10, digits));
    if let Some(number) = u64::from_str_radix(magnitude, radix).ok().filter(|_| !magnitude.starts_with('+')) {
        return Some(if text.starts_with('-') && number > 0 { format!("-{number}") } else { number.to_string() });
    }
    let number = text.parse::<f64>().ok().filter(|number| number.is_finite())?;
    let scientific = format!("{number:e}");
    let (mantissa, exponent) = scientific.split_once('e')?;
    let exponent: i32 = exponent.parse().ok()?;
    Some(if (-4..6).contains(&exponent) { number.to_string() } else { format!("{mantissa}e{exponent:+03}") })
}
