//! Escapes untrusted text so that terminals, CI runners and spreadsheets display it instead of acting on it.
//!
//! The rules are shared by every output format of netsplit. Escaping twice gives the same result as escaping once.

use std::borrow::Cow;
use std::fmt::Write;

/// Returns whether `c` is a control character, or an invisible character that reorders, hides or breaks the text around
/// it.
///
/// Zero-width joiners are allowed, because emoji and several scripts need them.
pub fn is_unprintable(c: char) -> bool {
    let is_bidi_control =
        matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let is_invisible =
        matches!(c, '\u{200b}' | '\u{2028}' | '\u{2029}' | '\u{2060}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}');
    c.is_control() || is_bidi_control || is_invisible
}

/// Returns whether a spreadsheet would evaluate this cell as a formula. Plain numbers and a lone sign are not formulas.
pub fn is_formula(cell: &str) -> bool {
    let Some(rest) = cell.trim_start().strip_prefix(['=', '+', '-', '@']) else { return false };
    cell.trim_start().starts_with(['=', '@']) || !rest.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
}

/// Escapes the unprintable characters of `text`, except those in `allowed`, and disables CI commands.
///
/// ```
/// use netsplit_checker::escape;
///
/// assert_eq!(escape::text("\x1b[31mred\n::error::x", &['\n']), "\\u{1b}[31mred\n\\::error::x");
/// ```
pub fn text(text: &str, allowed: &[char]) -> String {
    let escaped = replace_unprintable(text, allowed, |c, out| out.extend(c.escape_default()));
    disable_ci_commands(&escaped).into_owned()
}

/// Escapes a CSV cell like [`text`], and puts an apostrophe before a formula. Unlike the other functions, this escapes
/// its own output again, so that [`unescape_cell`] can restore every cell.
pub fn cell(cell: &str) -> String {
    let mut unambiguous = String::with_capacity(cell.len());
    for (index, c) in cell.char_indices() {
        if parse_escape(&cell[..index], &cell[index..]).is_some() {
            unambiguous.extend(c.escape_unicode());
        } else {
            unambiguous.push(c);
        }
    }

    let escaped = text(&unambiguous, &[]);
    if is_formula(escaped.trim_start_matches('\'')) { format!("'{escaped}") } else { escaped }
}

/// Restores the text that [`cell`] escaped.
pub fn unescape_cell(cell: &str) -> String {
    let is_quoted_formula = is_formula(cell.trim_start_matches('\''));
    let mut rest = cell.strip_prefix('\'').filter(|_| is_quoted_formula).unwrap_or(cell);

    let mut out = String::with_capacity(rest.len());
    while let Some(first) = rest.chars().next() {
        let (c, after) = parse_escape(&out, rest).unwrap_or((first, &rest[first.len_utf8()..]));
        out.push(c);
        rest = after;
    }
    out
}

/// Parses an escape sequence of [`cell`] at the start of `text`, which follows the unescaped text `before`. Returns the
/// character and the remaining text.
fn parse_escape<'t>(before: &str, text: &'t str) -> Option<(char, &'t str)> {
    let (kind, rest) = text.strip_prefix('\\')?.split_at_checked(1)?;
    match kind {
        "n" => Some(('\n', rest)),
        "r" => Some(('\r', rest)),
        "t" => Some(('\t', rest)),
        ":" if rest.starts_with(':') && before.trim_start().is_empty() => Some((':', rest)),
        "[" if ends_with_command_name(before) => Some(('[', rest)),
        "u" => {
            let digits = rest.strip_prefix('{')?;
            let (digits, rest) = digits.split_at(digits.find(|c: char| !c.is_ascii_hexdigit())?);
            Some((char::from_u32(u32::from_str_radix(digits, 16).ok()?)?, rest.strip_prefix('}')?))
        }
        _ => None,
    }
}

/// Inserts a backslash into everything that a CI runner would execute if it appeared in a job's log.
///
/// GitHub Actions executes `::name::` at the start of a line, after any indentation, and `##[name]` anywhere. Azure
/// Pipelines and `TeamCity` execute `##vso[name]` and `##teamcity[name]` anywhere.
pub fn disable_ci_commands(text: &str) -> Cow<'_, str> {
    let text = replace_command_brackets(text, "\\[");
    if !text.contains("::") {
        return text;
    }
    let mut out = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let (indent, rest) = line.split_at(line.len() - line.trim_start().len());
        out.extend([indent, if rest.starts_with("::") { "\\" } else { "" }, rest]);
    }
    out.into()
}

/// Rewrites a JSON document with `\u` escapes for unprintable characters and CI commands. The value stays the same.
pub fn json(document: &str) -> String {
    // In valid JSON, these three characters are whitespace between tokens. Everything that is replaced is inside a
    // string.
    let escaped = replace_unprintable(document, &['\n', '\r', '\t'], |c, out| {
        write!(out, "\\u{:04x}", u32::from(c)).expect("writing to a string cannot fail");
    });
    replace_command_brackets(&escaped, "\\u005b").into_owned()
}

fn replace_unprintable<'t>(text: &'t str, allowed: &[char], write_escape: impl Fn(char, &mut String)) -> Cow<'t, str> {
    let (mut out, mut copied_len) = (String::new(), 0);
    // Logs have megabytes of printable ASCII, so only the other bytes are decoded.
    for (index, _) in text.bytes().enumerate().filter(|(_, byte)| !matches!(byte, b' '..=b'~')) {
        let c = text.get(index..).and_then(|rest| rest.chars().next());
        if let Some(c) = c.filter(|c| is_unprintable(*c) && !allowed.contains(c)) {
            out.push_str(&text[copied_len..index]);
            write_escape(c, &mut out);
            copied_len = index + c.len_utf8();
        }
    }
    if copied_len == 0 { text.into() } else { (out + &text[copied_len..]).into() }
}

/// Replaces the bracket of every `##[` and `##name[`.
fn replace_command_brackets<'t>(text: &'t str, replacement: &str) -> Cow<'t, str> {
    if !text.contains("##") {
        return text.into();
    }
    let mut out = String::with_capacity(text.len());
    for piece in text.split_inclusive('[') {
        match piece.strip_suffix('[') {
            Some(before) if ends_with_command_name(before) => out.extend([before, replacement]),
            _ => out.push_str(piece),
        }
    }
    out.into()
}

/// Returns whether `text` ends with `##` or `##name`.
fn ends_with_command_name(text: &str) -> bool {
    text.trim_end_matches(|c: char| c.is_ascii_alphabetic()).ends_with("##")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    fn hostile_text() -> impl Strategy<Value = String> {
        let pieces = vec![
            "#", "##", "[", "vso", ":", "::", " ", "\u{a0}", "\n", "\r", "\t", "\\", "\"", "\x1b", "\x7f", "\u{85}",
            "\u{9b}", "\u{202e}", "\u{2066}", "\u{2028}", "é", "x",
        ];
        prop::collection::vec(prop::sample::select(pieces), 0..12).prop_map(|pieces| pieces.concat())
    }

    fn is_inert(text: &str) -> bool {
        let is_command =
            |line: &str| line.trim_start().starts_with("::") || line.contains("##[") || line.contains("##vso[");
        !text.contains(['\r', '\t', '\x1b', '\x7f', '\u{85}', '\u{9b}', '\u{202e}', '\u{2066}', '\u{2028}'])
            && !text.lines().any(is_command)
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 2000, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn escaped_text_is_inert_and_stable(input_text in hostile_text()) {
            let escaped = text(&input_text, &['\n']);
            prop_assert!(is_inert(&escaped), "{escaped:?}");
            prop_assert_eq!(text(&escaped, &['\n']), escaped);
        }

        #[test]
        fn escaped_json_is_inert_and_has_the_same_value(original in hostile_text()) {
            let value = serde_json::json!({ &original: [&original, [1]] });
            let escaped = json(&format!("{value:#}"));
            prop_assert!(is_inert(&escaped), "{escaped:?}");
            prop_assert_eq!(serde_json::from_str::<serde_json::Value>(&escaped)?, value);
        }
    }

    #[test]
    fn every_short_cell_is_inert_and_can_be_restored() {
        let pieces = ["", "'", "=", "-", "1", " ", "\\", "n", "u{5c}", "\n", "\x1b", "::", "##", "[", "é"];
        for number in 0..pieces.len().pow(4) {
            let original: String =
                (0..4).map(|place| pieces[number / pieces.len().pow(place) % pieces.len()]).collect();
            let escaped = cell(&original);
            assert!(is_inert(&escaped) && !is_formula(&escaped), "{escaped:?}");
            assert_eq!(unescape_cell(&escaped), original, "{escaped:?}");
        }
    }

    #[test]
    fn ordinary_text_is_unchanged() {
        let ordinary_text = "## Findings\n  std::io::Error at [::1]:80, #[test] #3 [4] → größer 👩\u{200d}💻";
        assert_eq!(text(ordinary_text, &['\n']), ordinary_text);
    }

    #[test]
    fn numbers_are_not_formulas() {
        assert!(["=1", " =1+1", "+A1", "-2+3", "@SUM(A1)", "-cmd|x"].into_iter().all(is_formula));
        assert!(!["", "-", "-1", "+0.5", "a=1", "[=1]"].into_iter().any(is_formula));
    }
}
