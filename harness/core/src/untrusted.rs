//! Files and texts that may be untrusted: no file is waited for or larger than its kind can be, and no text does anything
//! to a terminal.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use netsplit_checker::escape;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The largest results that are read, of a run or of a campaign: far more than the largest that were ever written.
const MAX_RESULTS_BYTES: u64 = 256 << 20;

/// Opens a file. A folder, a device and a pipe, which would be waited for, are an `Err`.
pub fn open(path: &Path) -> io::Result<File> {
    if fs::metadata(path)?.is_file() { File::open(path) } else { Err(io::Error::other("it is no file")) }
}

/// All of a file.
pub fn read_bytes(path: &Path, max_bytes: u64) -> io::Result<Vec<u8>> {
    read_limited(open(path)?, max_bytes)
}

/// What a file of results holds, in JSON; why it does not is reported in one line, whatever names are in it.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> io::Result<T> {
    let parsed = serde_json::from_slice(&strip_bom(read_bytes(path, MAX_RESULTS_BYTES)?)?);
    parsed.map_err(|error| io::Error::other(sanitize(&error.to_string(), 500)))
}

/// All of a text that somebody names, who may well name a pipe.
pub fn read_text(path: &Path, max_bytes: u64) -> io::Result<String> {
    let bytes = read_limited(File::open(path)?, max_bytes)?;
    if let Some(text) = decode_utf16(&bytes) {
        return text;
    }
    String::from_utf8(strip_bom(bytes)?).map_err(|_| io::Error::other("it is no text in UTF-8"))
}

/// The text of a file with the mark of UTF-16, as spreadsheets and PowerShell save it; `None` without that mark.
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
    Some(text.ok_or_else(|| io::Error::other("it is no text in UTF-16")))
}

/// A text without the mark that editors on Windows put before it; an `Err` if the mark is that of another encoding.
pub(crate) fn strip_bom(mut bytes: Vec<u8>) -> io::Result<Vec<u8>> {
    if bytes.starts_with(b"\xff\xfe") || bytes.starts_with(b"\xfe\xff") {
        return Err(io::Error::other("it is in UTF-16; save it as UTF-8"));
    }
    if bytes.starts_with(b"\xef\xbb\xbf") {
        bytes.drain(..3);
    }
    Ok(bytes)
}

/// A pipe does not tell its size before it is read.
fn read_limited(file: File, max_bytes: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if file.take(max_bytes + 1).read_to_end(&mut bytes)? as u64 <= max_bytes {
        return Ok(bytes);
    }
    Err(io::Error::other(format!("it is longer than {max_bytes} bytes, the most that such a file has")))
}

/// The beginning of a text, as a part of a line.
pub fn sanitize(text: &str, max_chars: usize) -> String {
    escape::text(&text.chars().take(max_chars).collect::<String>(), &[])
}

/// Formats an error in the TOML document `text` as one line. The parser's own message spans several lines.
pub fn toml_error(text: &str, error: &toml::de::Error) -> String {
    let preceding_text = text.get(..error.span().unwrap_or_default().start).unwrap_or_default();
    format!(
        "line {}: {}",
        1 + preceding_text.matches('\n').count(),
        sanitize(&crate::unknown::explain_toml_error(error.message()), 500)
    )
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
pub fn single_line(text: &str) -> String {
    escape::text(&text.replace(char::is_control, " "), &[])
}

/// Serializes a value as the contents of a JSON file that is safe to print.
pub fn pretty_json(value: &impl Serialize) -> String {
    escape::json(&serde_json::to_string_pretty(value).expect("netsplit's types have only string keys")) + "\n"
}

/// The longest line that a terminal is given of what may be untrusted, in characters.
const MAX_LINE_CHARS: usize = 2000;

/// [`escape_for_terminal`], each line as far as a person would read it.
pub fn truncate_and_escape(text: &str) -> String {
    let truncate_line = |line: &str| match line.char_indices().nth(MAX_LINE_CHARS) {
        Some((end, _)) => format!("{}… and {} bytes more", &line[..end], line.len() - end),
        None => line.to_owned(),
    };
    escape_for_terminal(&text.split('\n').map(truncate_line).collect::<Vec<_>>().join("\n"))
}

/// One word as a shell takes it.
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
        let long = format!("a\n{}", "é".repeat(MAX_LINE_CHARS + 3));
        assert_eq!(truncate_and_escape(&long), format!("a\n{}… and 6 bytes more", "é".repeat(MAX_LINE_CHARS)));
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
        let error = read_json::<crate::cluster::node_program::NodeProgram>(&path)
            .expect_err("it has another field")
            .to_string();
        assert!(error.contains("`a\\nb`") && !error.contains('\n'), "{error}");
    }
}
