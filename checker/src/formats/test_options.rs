//! Reads the options of a Jepsen or Maelstrom test from the start of its `jepsen.log`.
//!
//! `jepsen.core` logs `Command line:` and then `Running test:`, each followed by its content on the next lines. The
//! second entry is the test map, which also has the options that were left at their defaults.

use std::io::BufRead;

use crate::records::input::Input;
use crate::records::{Limits, jepsen_log};

/// The maximum number of bytes that are searched for options.
const MAX_SEARCHED_BYTES: usize = 1 << 20;

/// The options that a Jepsen or Maelstrom test was run with.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct TestOptions {
    command_line: String,
    test_map: String,
}

impl TestOptions {
    /// Reads a log, which may be compressed with gzip. Any other file has no options.
    pub fn read(log: impl BufRead) -> TestOptions {
        let text = read_until_first_operation(log).unwrap_or_default();
        let text_after = |heading: &str| text.split_once(heading).map_or("", |(_, rest)| rest.trim_start());

        let command_line = text_after("Command line:").lines().next().unwrap_or_default();
        // The lines of a pretty-printed map are indented, and the next log entry is not.
        let map_lines = text_after("Running test:").lines().take_while(|line| line.starts_with(['{', ' ']));
        TestOptions { command_line: command_line.to_owned(), test_map: map_lines.collect::<Vec<_>>().join(" ") }
    }

    /// Returns the values of the option `name`, such as `consistency-models`. The result is empty if the option is not
    /// set. A flag without a value is `true`.
    pub fn values(&self, name: &str) -> Vec<&str> {
        // Jepsen's own parser has decided what the command line means, so the test map takes precedence.
        let text = self.map_entry(name).or_else(|| self.argument(name)).unwrap_or_default();
        let is_separator = |c: char| c.is_whitespace() || ",:\"'#[](){}".contains(c);
        text.split(is_separator).filter(|value| !value.is_empty()).collect()
    }

    /// Returns the text of a scalar or a flat collection in the test map, unless it is nil.
    fn map_entry(&self, name: &str) -> Option<&str> {
        let (_, rest) = self.test_map.split_once(&format!(":{name} "))?;
        let rest = rest.trim_start();
        let is_collection = rest.starts_with(['[', '(', '#']);
        let terminators: &[char] = if is_collection { &[']', ')', '}'] } else { &[' ', ',', '}'] };
        rest.split(terminators).next().filter(|value| *value != "nil")
    }

    /// Returns the text of the last occurrence of `--name VALUE` or `--name=VALUE`.
    fn argument(&self, name: &str) -> Option<&str> {
        let long_flag = format!(" --{name}");
        let short_flag = (name == "workload").then_some(" -w");
        let find_value = |flag: &str| {
            let mut rests =
                self.command_line.rmatch_indices(flag).map(|(start, _)| &self.command_line[start + flag.len()..]);
            rests.find(|rest| rest.is_empty() || rest.starts_with([' ', '=']))
        };
        let rest = find_value(&long_flag).or_else(|| find_value(short_flag?))?;

        let value = rest.split(" -").next().unwrap_or_default().trim_start_matches([' ', '=']);
        Some(if value.is_empty() { "true" } else { value })
    }
}

fn read_until_first_operation(log: impl BufRead) -> Option<String> {
    let mut input = Input::new(log, Limits { record_bytes: MAX_SEARCHED_BYTES, ..Limits::default() }).ok()?;
    let mut text = String::new();
    while let Ok(Some(line)) = input.next_line() {
        if text.len() >= MAX_SEARCHED_BYTES || jepsen_log::parse_log_line(line.text).is_some() {
            break;
        }
        text.extend([line.text, "\n"]);
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(arguments: &str, test_map: &str) -> TestOptions {
        let log = format!(
            "INFO jepsen.core: Command line:\nlein run test {arguments}\n\
             INFO jepsen.core: Running test:\n{test_map}\n\nINFO jepsen.db: setting :levels :later\n"
        );
        TestOptions::read(log.as_bytes())
    }

    #[test]
    fn reads_every_spelling_of_an_option() {
        for (arguments, test_map) in [
            ("--levels a-b,c", ""),
            ("--levels=a-b,c --rate 5", ""),
            ("--levels \"a-b, c\" -w x", "{:levels nil}"),
            ("--levels z --levels a-b,c --levels-more y", ""),
            ("", "{:args []\n :levels (:a-b :c)\n :rate 5}"),
            ("--levels z", "{:levels\n [:a-b\n  :c],\n :rate 5}"),
            ("", "{:more-levels :z, :levels #{:a-b :c}}"),
        ] {
            assert_eq!(options(arguments, test_map).values("levels"), ["a-b", "c"], "{arguments} {test_map}");
        }
        assert_eq!(options("-w lin-kv --fast", "").values("workload"), ["lin-kv"]);
        assert_eq!(options("--fast -w lin-kv", "").values("fast"), ["true"]);
        assert_eq!(options("--levels-more y", "{:rate 5}").values("levels"), [""; 0]);
    }
}
