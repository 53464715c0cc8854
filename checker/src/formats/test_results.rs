//! Reads the verdict of a Jepsen or Maelstrom test from its `results.edn`.

use std::io::BufRead;

use crate::Value;
use crate::records::Limits;
use crate::records::cursor::{Cursor, ReadContext};
use crate::records::edn_value::parse_value;
use crate::records::input::Input;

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
        let limits = Limits { record_bytes: MAX_RESULTS_BYTES, memory_bytes: 1 << 30, ..Limits::default() };
        let results = Input::new(results, limits).ok()?.parse_form(|text| {
            let mut context = ReadContext::new(limits);
            let mut cursor = Cursor::new(text, &mut context);
            Ok((parse_value(&mut cursor)?, cursor.offset))
        });

        match results.ok()?.field("valid?")? {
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
