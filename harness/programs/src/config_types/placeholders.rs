//! Finds the placeholders in a string of a config file.
//!
//! Braces that do not enclose a placeholder are literal, so JSON, GraphQL and scripts rarely need escaping. `{{name}}`
//! is the literal text `{name}`.

/// The maximum length of the text between the braces.
const MAX_PLACEHOLDER_BYTES: usize = 1000;

/// A piece of a string.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Segment<'t> {
    /// Literal text.
    Text(&'t str),
    /// The text between the braces of a placeholder.
    Placeholder(&'t str),
}

/// The meaning of `{{{name}}}`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TripleBraces {
    /// The value inside one pair of braces.
    Value,
    /// The literal text `{{name}}`.
    Text,
}

/// Splits `text` into segments. `is_placeholder` receives the text before a pair of braces and the text between them.
pub fn split(text: &str, triple_braces: TripleBraces, is_placeholder: impl Fn(&str, &str) -> bool) -> Vec<Segment<'_>> {
    let max_depth = if triple_braces == TripleBraces::Value { 3 } else { 2 };
    let mut segments = Vec::new();
    let mut consumed = 0;
    for (start, _) in text.match_indices('{') {
        let (before, tail) = text.split_at(start);
        let enclosed = (1..=max_depth).find_map(|depth| Some((depth, find_enclosed(tail, depth)?)));
        let Some((depth, body)) = enclosed.filter(|(_, body)| start >= consumed && is_placeholder(before, body)) else {
            continue;
        };
        segments.push(Segment::Text(&before[consumed..]));
        match depth {
            1 => segments.push(Segment::Placeholder(body)),
            2 => segments.extend(["{", body, "}"].map(Segment::Text)),
            _ => segments.extend([Segment::Text("{"), Segment::Placeholder(body), Segment::Text("}")]),
        }
        consumed = start + body.len() + 2 * depth;
    }
    segments.push(Segment::Text(&text[consumed..]));
    segments
}

/// Returns the text in exactly `depth` pairs of braces at the start of `text`.
fn find_enclosed(text: &str, depth: usize) -> Option<&str> {
    let rest = text.strip_prefix(&"{{{"[..depth])?;
    let length = rest.bytes().take(MAX_PLACEHOLDER_BYTES).position(|byte| matches!(byte, b'{' | b'}'))?;
    let (body, after) = rest.split_at(length);
    after.starts_with(&"}}}"[..depth]).then_some(body)
}
