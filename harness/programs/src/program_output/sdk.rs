//! Parses the output of the Antithesis SDKs, which consists of one JSON object per line.
//!
//! An SDK can split an object across several writes, and some versions omit the newline. An object therefore ends at
//! its closing brace.

use std::collections::BTreeMap;

use netsplit_runtime::annotations::checks::CheckKind;
use netsplit_runtime::platform::PROJECT_DIRECTORY;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value as Json;

use self::Position::{AfterBackslash, InInvalidLine, InString, OutsideString};

/// The maximum length of one object.
const MAX_RECORD_BYTES: usize = 4 << 20;

/// The numbers that Python's `json` module writes although JSON does not allow them.
const NON_FINITE_NUMBERS: [&[u8]; 3] = [b"NaN", b"-Infinity", b"Infinity"];

/// One object of an SDK's output.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum SdkRecord {
    /// An assertion was declared or evaluated.
    Assertion(SdkAssertion),
    /// The program has called `setup_complete`.
    SetupComplete,
    /// An event that the program defines, as JSON.
    Event(String),
    /// Output that is not a valid record. The string is the reason.
    Invalid(String),
}

/// The declaration or one evaluation of an assertion.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct SdkAssertion {
    /// When the assertion must hold.
    pub(crate) kind: CheckKind,
    /// The message that identifies the assertion.
    pub(crate) name: String,
    /// `None` for a declaration.
    pub(crate) condition: Option<bool>,
    /// The source location, or an empty string.
    pub(crate) location: String,
    /// The details that the program attached, or an empty string.
    pub(crate) details: String,
}

/// Splits the output of one process into records, in linear time and bounded memory.
#[derive(Debug, Default)]
pub(crate) struct SdkParser {
    /// The bytes of the current object.
    object: Vec<u8>,
    /// The number of open braces.
    depth: usize,
    position: Position,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Position {
    #[default]
    OutsideString,
    InString,
    AfterBackslash,
    /// The rest of the line is skipped.
    InInvalidLine,
}

impl SdkParser {
    /// Consumes `bytes`, and returns the records that they complete.
    pub(crate) fn push(&mut self, bytes: &[u8]) -> Vec<SdkRecord> {
        bytes.iter().filter_map(|&byte| self.push_byte(byte)).collect()
    }

    /// Returns whether the output so far ends between two records.
    pub(crate) fn is_idle(&self) -> bool {
        self.object.is_empty() && self.position == OutsideString
    }

    fn push_byte(&mut self, byte: u8) -> Option<SdkRecord> {
        if byte == b'\n' {
            let is_incomplete = !std::mem::take(self).object.is_empty();
            return is_incomplete.then(|| SdkRecord::Invalid("a line ends inside a JSON object".into()));
        }
        if self.position == InInvalidLine || self.object.is_empty() && byte.is_ascii_whitespace() {
            return None;
        }
        if self.object.is_empty() && byte != b'{' {
            return Some(self.skip_line("a line is not a JSON object".into()));
        }
        if self.object.len() >= MAX_RECORD_BYTES {
            return Some(self.skip_line(format!("a JSON object is longer than {} MiB", MAX_RECORD_BYTES >> 20)));
        }
        self.object.push(byte);
        match (self.position, byte) {
            (OutsideString, b'{') => self.depth += 1,
            (OutsideString, b'}') => self.depth -= 1,
            (OutsideString, b'"') | (AfterBackslash, _) => self.position = InString,
            (OutsideString, b'N' | b'y') => self.replace_non_finite_number(),
            (InString, b'"') => self.position = OutsideString,
            (InString, b'\\') => self.position = AfterBackslash,
            _ => {}
        }
        (self.depth == 0).then(|| parse_object(&std::mem::take(&mut self.object)))?
    }

    fn skip_line(&mut self, reason: String) -> SdkRecord {
        *self = SdkParser { position: InInvalidLine, ..SdkParser::default() };
        SdkRecord::Invalid(reason)
    }

    /// Turns a trailing `NaN` or `Infinity` into a string.
    fn replace_non_finite_number(&mut self) {
        if let Some(number) = NON_FINITE_NUMBERS.into_iter().find(|number| self.object.ends_with(number)) {
            self.object.insert(self.object.len() - number.len(), b'"');
            self.object.push(b'"');
        }
    }
}

/// The fields of an `antithesis_assert` object, without its details.
#[derive(Deserialize)]
struct AssertionFields {
    assert_type: String,
    display_type: Option<String>,
    message: Option<String>,
    id: Option<String>,
    hit: Option<bool>,
    must_hit: Option<bool>,
    condition: Option<bool>,
    location: Option<Location>,
}

#[derive(Deserialize)]
struct Location {
    file: Option<String>,
    begin_line: Option<i64>,
}

#[derive(Deserialize)]
struct SetupFields {
    status: String,
}

/// The keys of an object that netsplit interprets.
#[derive(Deserialize)]
struct KnownKeys {
    antithesis_assert: Option<AssertionFields>,
    antithesis_setup: Option<SetupFields>,
}

/// Parses one object. Returns `None` for the SDK's version and for its hints to the fuzzer.
fn parse_object(bytes: &[u8]) -> Option<SdkRecord> {
    let text = String::from_utf8_lossy(bytes);
    match serde_json::from_str(&text) {
        Err(error) => Some(SdkRecord::Invalid(error.to_string())),
        Ok(KnownKeys { antithesis_assert: Some(fields), .. }) => {
            // The details are parsed separately, so that details that are nested too deeply cannot hide a failure.
            let object = serde_json::from_str::<Json>(&text).unwrap_or_default();
            let assertion = fields.into_assertion(&object["antithesis_assert"]["details"]);
            Some(assertion.map_or_else(SdkRecord::Invalid, SdkRecord::Assertion))
        }
        Ok(KnownKeys { antithesis_setup: Some(setup), .. }) if setup.status == "complete" => {
            Some(SdkRecord::SetupComplete)
        }
        Ok(_) => {
            #[expect(clippy::zero_sized_map_values, reason = "a JSON object can only be deserialized as a map")]
            let keys: BTreeMap<String, IgnoredAny> = serde_json::from_str(&text).unwrap_or_default();
            let is_internal = keys.contains_key("antithesis_sdk") || keys.contains_key("antithesis_guidance");
            (!is_internal).then(|| SdkRecord::Event(text.into_owned()))
        }
    }
}

impl AssertionFields {
    fn into_assertion(self, details: &Json) -> Result<SdkAssertion, String> {
        let is_optional = matches!(self.display_type.as_deref(), Some("AlwaysOrUnreachable" | "Unreachable"));
        let kind = match (self.assert_type.as_str(), self.must_hit.unwrap_or(!is_optional)) {
            ("always", true) => CheckKind::Always,
            ("always", false) => CheckKind::AlwaysOrUnreachable,
            ("sometimes", _) => CheckKind::Sometimes,
            ("reachability", true) => CheckKind::Reachable,
            ("reachability", false) => CheckKind::Unreachable,
            _ => return Err("`assert_type` must be `always`, `sometimes` or `reachability`".into()),
        };
        let condition = match (self.hit, kind) {
            (Some(false), _) => None,
            (_, CheckKind::Reachable | CheckKind::Unreachable) => Some(true),
            _ => Some(self.condition.ok_or("an assertion has no `condition`")?),
        };
        let name = self.message.filter(|message| !message.is_empty()).or(self.id);
        let has_details = !details.is_null() && !details.as_object().is_some_and(serde_json::Map::is_empty);
        Ok(SdkAssertion {
            kind,
            name: name.ok_or("an assertion has no `message`")?,
            condition,
            location: self.location.and_then(Location::format).unwrap_or_default(),
            details: if has_details { details.to_string() } else { String::new() },
        })
    }
}

impl Location {
    /// Formats the location as `FILE:LINE`. A file in the project is relative to the project directory.
    fn format(self) -> Option<String> {
        let file = self.file.filter(|file| !file.is_empty())?;
        let file = file.strip_prefix(PROJECT_DIRECTORY).and_then(|path| path.strip_prefix('/')).unwrap_or(&file);
        Some(self.begin_line.filter(|line| *line > 0).map_or_else(|| file.to_owned(), |line| format!("{file}:{line}")))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// The output of version 0.4.0 of the Python SDK.
    const PYTHON_OUTPUT: &str = include_str!("sdk_python.jsonl");

    /// The output of version 0.2 of the Rust SDK, which declares its assertions at startup.
    const RUST_OUTPUT: &str = include_str!("sdk_rust.jsonl");

    fn parse(text: &str) -> Vec<SdkRecord> {
        SdkParser::default().push(text.as_bytes())
    }

    fn assertions(text: &str) -> Vec<SdkAssertion> {
        let to_assertion = |record| match record {
            SdkRecord::Assertion(assertion) => Some(assertion),
            SdkRecord::Invalid(reason) => panic!("{reason}"),
            SdkRecord::SetupComplete | SdkRecord::Event(_) => None,
        };
        parse(text).into_iter().filter_map(to_assertion).collect()
    }

    #[test]
    fn reads_every_kind_of_assertion_from_both_sdks() {
        for (output, file, declaration_count) in [(PYTHON_OUTPUT, "main.py:", 0), (RUST_OUTPUT, "src/main.rs:", 5)] {
            let (evaluations, declarations): (Vec<_>, Vec<_>) =
                assertions(output).into_iter().partition(|assertion| assertion.condition.is_some());
            let results: Vec<_> =
                evaluations.iter().map(|assertion| (assertion.kind, &*assertion.name, assertion.condition)).collect();
            let expected = [
                (CheckKind::Always, "balance is not negative", Some(false)),
                (CheckKind::AlwaysOrUnreachable, "retry is safe", Some(true)),
                (CheckKind::Sometimes, "queue is full", Some(false)),
                (CheckKind::Reachable, "started", Some(true)),
                (CheckKind::Unreachable, "unknown state", Some(true)),
            ];
            assert_eq!(results, expected);
            assert_eq!(evaluations[0].details, r#"{"balance":-3}"#);
            assert!(evaluations[0].location.starts_with(file), "{}", evaluations[0].location);
            assert_eq!(declarations.len(), declaration_count);
            assert!(parse(output).contains(&SdkRecord::SetupComplete));
        }
    }

    #[test]
    fn unusual_details_do_not_hide_a_failure() {
        let deep_list = "[".repeat(500) + &"]".repeat(500);
        for (details, expected) in [
            ("[NaN, -Infinity, \"NaN\"]", r#"["NaN","-Infinity","NaN"]"#),
            (r#""}\"{""#, r#""}\"{""#),
            (r#""\ud800""#, ""),
            (deep_list.as_str(), ""),
        ] {
            let fields =
                format!(r#""assert_type": "always", "message": "m", "details": {details}, "condition": false"#);
            let assertions = assertions(&format!(r#"{{"antithesis_assert": {{{fields}}}}}"#));
            assert_eq!((assertions[0].condition, &*assertions[0].details), (Some(false), expected));
        }
    }

    #[test]
    fn an_invalid_line_is_reported_once_and_does_not_affect_the_next_line() {
        let long_object = format!("{{\"a\": [{}", "NaN,".repeat(MAX_RECORD_BYTES / 4));
        let missing_condition = r#"{"antithesis_assert": {"assert_type": "always", "message": "m"}}"#;
        for line in ["hello {}", "{\"a\": \"b", "{a}", missing_condition, &long_object] {
            let records = parse(&format!("{line}\n{{\"paid\": 3}}\n"));
            assert!(matches!(records[..], [SdkRecord::Invalid(_), SdkRecord::Event(_)]), "{line:.20}");
        }
    }

    proptest! {
        #[test]
        fn the_size_of_writes_and_missing_newlines_do_not_matter(write_bytes in 1_usize..600, has_newlines: bool) {
            let output = if has_newlines { RUST_OUTPUT.to_owned() } else { RUST_OUTPUT.replace('\n', "") };
            let mut parser = SdkParser::default();
            let records: Vec<_> = output.as_bytes().chunks(write_bytes).flat_map(|bytes| parser.push(bytes)).collect();
            prop_assert_eq!(records, parse(RUST_OUTPUT));
            prop_assert!(parser.is_idle());
        }
    }
}
