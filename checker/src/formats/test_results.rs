//! Reads the verdict of a Jepsen or Maelstrom test from its `results.edn`.

use std::io::BufRead;

use super::cursor::{Cursor, ReadContext};
use super::edn_value::{for_each_entry, parse_value};
use super::input::{Input, Syntax};
use super::{DecompressionLimits, Limits};
use crate::Value;

/// The maximum size of the results. A failed test lists its anomalies there.
const MAX_RESULTS_BYTES: usize = 64 << 20;

/// The verdict of all of a test's own checkers together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TestResult {
    /// `:valid? true`
    Valid,
    /// `:valid? false`
    Invalid,
    /// `:valid? :unknown`
    Unknown,
}

impl TestResult {
    /// Reads the top-level `:valid?` of a file that may be compressed with gzip. Returns `None` if there is none.
    pub fn read(results: impl BufRead) -> Option<TestResult> {
        let mut input = Input::new(results, MAX_RESULTS_BYTES, DecompressionLimits::default()).ok()?;
        let mut form = Vec::new();
        let first_byte = input.next_token(Syntax::Edn).ok()??;
        input.read_form(first_byte, Syntax::Edn, &mut form).ok()?;

        let text = String::from_utf8_lossy(&form);
        let mut context = ReadContext::new(Limits { memory_bytes: 1 << 30, ..Limits::default() });
        let mut is_valid = Value::Nil;
        for_each_entry(&mut Cursor::new(&text, &mut context), |cursor, name| {
            let value = parse_value(cursor)?;
            if name.as_text() == Some("valid?") {
                is_valid = value;
            }
            Ok(())
        })
        .ok()?;

        match is_valid {
            Value::Bool(true) => Some(TestResult::Valid),
            Value::Bool(false) => Some(TestResult::Invalid),
            other => (other.as_text() == Some("unknown")).then_some(TestResult::Unknown),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_only_the_top_level_verdict() {
        for (text, expected) in [
            ("{:workload {:valid? true},\n :valid? false}", Some(TestResult::Invalid)),
            ("{:valid? true :stats {:valid? false :note \":valid? false }\"}}", Some(TestResult::Valid)),
            (
                "{:op #jepsen.history.Op{:f :a} :e #object[A 0x1f \"b\"] :rate 1/3 :valid? :unknown}",
                Some(TestResult::Unknown),
            ),
            ("{:workload {:valid? true}}", None),
            ("{:valid? true", None),
            ("", None),
        ] {
            assert_eq!(TestResult::read(text.as_bytes()), expected, "{text}");
        }
    }
}
