//! Safe handling of untrusted files and text. File reads are limited in size and do not block on special files, and
//! text is escaped so that it cannot control a terminal.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use netsplit_checker::escape;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The maximum size of a results file for a run or a campaign. It is far above any size seen in practice.
const MAX_RESULTS_BYTES: u64 = 256 << 20;

/// Opens a regular file. Fails for a directory, a device or a pipe, because reading a device or a pipe could block.
pub fn open(path: &Path) -> io::Result<File> {
    if fs::metadata(path)?.is_file() { File::open(path) } else { Err(io::Error::other("not a regular file")) }
}

/// Reads a whole regular file. Fails if the file is larger than `max_bytes`.
pub fn read_bytes(path: &Path, max_bytes: u64) -> io::Result<Vec<u8>> {
    read_limited(open(path)?, max_bytes)
}

/// Reads a JSON results file. A parse error is reported on a single line, regardless of the names in the file.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> io::Result<T> {
    let parse_result = serde_json::from_slice(&strip_bom(read_bytes(path, MAX_RESULTS_BYTES)?)?);
    parse_result.map_err(|error| io::Error::other(sanitize(&error.to_string(), 500)))
}

/// Reads a whole text file in UTF-8 or UTF-16. The path comes from the user, so it may be a pipe.
pub fn read_text(path: &Path, max_bytes: u64) -> io::Result<String> {
    let bytes = read_limited(File::open(path)?, max_bytes)?;
    if let Some(text) = decode_utf16(&bytes) {
        return text;
    }
    String::from_utf8(strip_bom(bytes)?).map_err(|_| io::Error::other("the file is not valid UTF-8"))
}

/// Decodes text that starts with a UTF-16 byte order mark, as spreadsheets and PowerShell write it. Returns `None` if
/// there is no such mark.
fn decode_utf16(bytes: &[u8]) -> Option<io::Result<String>> {
    let (bom, rest) = bytes.split_first_chunk()?;
    let decode_unit: fn([u8; 2]) -> u16 = match bom {
        [0xff, 0xfe] => u16::from_le_bytes,
        [0xfe, 0xff] => u16::from_be_bytes,
        _ => return None,
    };
    let (pairs, odd_byte) = rest.as_chunks();
    let units: Vec<u16> = pairs.iter().map(|pair| decode_unit(*pair)).collect();
    let text = String::from_utf16(&units).ok().filter(|_| odd_byte.is_empty());
    Some(text.ok_or_else(|| io::Error::other("the file is not valid UTF-16")))
}

/// Removes the UTF-8 byte order mark that Windows editors add. Fails if the text starts with a UTF-16 byte order mark.
pub fn strip_bom(mut bytes: Vec<u8>) -> io::Result<Vec<u8>> {
    if bytes.starts_with(b"\xff\xfe") || bytes.starts_with(b"\xfe\xff") {
        return Err(io::Error::other("the file is encoded in UTF-16; save it as UTF-8"));
    }
    if bytes.starts_with(b"\xef\xbb\xbf") {
        bytes.drain(..3);
    }
    Ok(bytes)
}

/// Reads `file` up to the size limit. The limit is enforced while reading, because the size of a pipe is not known in
/// advance.
fn read_limited(file: File, max_bytes: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if file.take(max_bytes + 1).read_to_end(&mut bytes)? as u64 <= max_bytes {
        return Ok(bytes);
    }
    Err(io::Error::other(format!("the file is longer than {max_bytes} bytes, the limit for this file type")))
}

/// Truncates `text` to `max_chars` characters, and escapes it so that it can be printed as part of one line.
pub fn sanitize(text: &str, max_chars: usize) -> String {
    escape::text(&text.chars().take(max_chars).collect::<String>(), &[])
}

/// Escapes and truncates `text` like [`sanitize`], and appends an ellipsis if characters were removed.
pub fn sanitize_excerpt(text: &str, max_chars: usize) -> String {
    sanitize(text, max_chars) + if text.chars().nth(max_chars).is_some() { "…" } else { "" }
}

/// Formats an error in the TOML document `text` as one line. The parser's own message spans several lines.
pub fn format_toml_error(text: &str, error: &toml::de::Error) -> String {
    let reason = crate::suggestions::explain_toml_syntax_error(text, error)
        .unwrap_or_else(|| crate::suggestions::explain_toml_error(error.message()));
    format!("line {}: {}", line_at(text, error.span().unwrap_or_default().start), sanitize(&reason, 500))
}

/// Returns the number of the line that contains the byte at `offset`. The first line has the number 1.
pub fn line_at(text: &str, offset: usize) -> usize {
    1 + text.get(..offset).unwrap_or_default().matches('\n').count()
}

/// Escapes everything that a terminal or a CI runner would act on, except line feeds.
pub fn escape_for_terminal(text: &str) -> String {
    escape::text(text, &['\n'])
}

/// Like [`escape_for_terminal`], but also keeps tabs, which indent backtraces in logs.
pub fn escape_for_file(text: &str) -> String {
    escape::text(text, &['\n', '\t'])
}

/// Replaces control characters with spaces and escapes the rest like [`escape_for_terminal`], for text in a paragraph
/// or a table cell.
pub fn to_single_line(text: &str) -> String {
    escape::text(&text.replace(char::is_control, " "), &[])
}

/// Serializes a value as the contents of a JSON file that is safe to print.
pub fn pretty_json(value: &impl Serialize) -> String {
    escape::json(&serde_json::to_string_pretty(value).expect("netsplit's types have only string keys")) + "\n"
}

/// The maximum length of an untrusted line that is printed to a terminal, in characters.
const MAX_LINE_CHARS: usize = 2000;

/// Like [`escape_for_terminal`], but also truncates very long lines.
pub fn truncate_and_escape(text: &str) -> String {
    let truncate_line = |line: &str| match line.char_indices().nth(MAX_LINE_CHARS) {
        Some((end, _)) => format!("{}… and {} more bytes", &line[..end], line.len() - end),
        None => line.to_owned(),
    };
    escape_for_terminal(&text.split('\n').map(truncate_line).collect::<Vec<_>>().join("\n"))
}

/// Quotes `word` for a POSIX shell, unless it contains only safe characters.
pub fn shell_quote(word: &str) -> String {
    let is_safe = |byte: u8| byte.is_ascii_alphanumeric() || b"-_./:=@,+%".contains(&byte);
    if !word.is_empty() && word.bytes().all(is_safe) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_shell_metacharacters() {
        assert_eq!(shell_quote("/tmp/a-b"), "/tmp/a-b");
        assert_eq!(shell_quote("/tmp/my data's"), r"'/tmp/my data'\''s'");
    }

    #[test]
    fn escapes_control_characters_and_truncates_long_lines() {
        assert_eq!(escape_for_terminal("a\u{1b}[31m\u{9b}b\r\nc"), "a\\u{1b}[31m\\u{9b}b\\r\nc");
        assert_eq!(sanitize("one\ntwo three", 7), "one\\ntwo");
        let long_text = format!("a\n{}", "é".repeat(MAX_LINE_CHARS + 3));
        assert_eq!(truncate_and_escape(&long_text), format!("a\n{}… and 6 more bytes", "é".repeat(MAX_LINE_CHARS)));
    }

    #[test]
    fn rejects_non_files_and_oversized_files() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        fs::write(&path, "12345").unwrap();
        assert_eq!(read_bytes(&path, 5).unwrap(), b"12345");
        assert!(read_bytes(&path, 4).is_err_and(|error| error.to_string().contains("longer than 4 bytes")));
        assert!(read_text(&path, 4).is_err() && read_bytes(dir.path(), 4).is_err());
        fs::write(&path, b"\xef\xbb\xbf[1]").unwrap();
        assert_eq!((read_text(&path, 9).unwrap().as_str(), read_json::<[u8; 1]>(&path).unwrap()), ("[1]", [1]));
        fs::write(&path, b"\xff\xfe1\0").unwrap();
        assert_eq!(read_text(&path, 9).unwrap(), "1");
        fs::write(&path, b"\xff\xfe1\0 ").unwrap();
        assert!(read_text(&path, 9).is_err_and(|error| error.to_string().contains("UTF-16")));
        fs::write(&path, "{\"a\\nb\": 1}").unwrap();
        let error = read_json::<std::ops::Range<u8>>(&path).expect_err("it has another field").to_string();
        assert!(error.contains("`a\\nb`") && !error.contains('\n'), "{error}");
    }
}
