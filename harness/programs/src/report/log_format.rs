//! Formats a real program's log line for the event table. The timestamp is removed because the table has a time column,
//! and IP addresses are replaced with node names.

use std::borrow::Cow;

use netsplit_core::plan::case::Case;
use serde_json::Value as Json;

use crate::config_types::ProgramConfig;
use crate::config_types::node_program::address;

/// The number of bytes at the start of a line that are searched for a timestamp.
const TIMESTAMP_SEARCH_BYTES: usize = 60;

/// Hexadecimal IDs with more digits than this are shortened to [`SHORT_ID_DIGITS`] digits.
const MAX_ID_DIGITS: usize = 16;
const SHORT_ID_DIGITS: usize = 6;

/// Formats a log line for display.
pub(crate) fn format_line(case: &Case, text: &str) -> String {
    let body = json_message(text).unwrap_or_else(|| strip_timestamp(text).to_owned());
    // Iterate in reverse so that 10.0.0.12 is replaced before its prefix 10.0.0.1.
    let text_with_node_names = case.nodes.iter().rev().fold(body, |body, node| {
        let fixed_address = case.program_config().map_or_default(|cluster| cluster.node_ip(&case.nodes, node));
        body.replace(&fixed_address.map_or_else(|| address(&case.nodes, node), Into::into).to_string(), node)
    });
    text_with_node_names.split(' ').map(shorten_id).collect::<Vec<_>>().join(" ")
}

/// Extracts the message and the optional error from a JSON log line.
fn json_message(text: &str) -> Option<String> {
    let line: Json = serde_json::from_str(text).ok()?;
    let field = |names: [&str; 2]| names.into_iter().find_map(|name| line.get(name)?.as_str());
    let error = field(["error", "err"]).map_or_default(|error| format!(": {error}"));
    Some(format!("{}{error}", field(["msg", "message"])?))
}

/// Returns the text after a timestamp such as `22:13:29` or `22:13:29.482`, or the whole text if it has no timestamp.
fn strip_timestamp(text: &str) -> &str {
    let is_timestamp =
        |bytes: &[u8]| bytes.iter().map(|byte| if byte.is_ascii_digit() { b'0' } else { *byte }).eq(*b"00:00:00");
    let Some(offset) = text.as_bytes().windows(8).take(TIMESTAMP_SEARCH_BYTES).position(is_timestamp) else {
        return text;
    };
    let rest = text[offset + 8..].trim_start_matches(|c: char| c.is_ascii_digit() || ".,Z".contains(c));
    rest.trim_start_matches([' ', ']', '*', '#'])
}

/// Shortens a long hexadecimal ID at the start of `word`.
fn shorten_id(word: &str) -> Cow<'_, str> {
    let digit_count = word.bytes().take_while(u8::is_ascii_hexdigit).count();
    if digit_count > MAX_ID_DIGITS {
        format!("{}…{}", &word[..SHORT_ID_DIGITS], &word[digit_count..]).into()
    } else {
        word.into()
    }
}

#[cfg(test)]
mod tests {
    use netsplit_core::plan::Config;
    use netsplit_core::plan::case::Case;
    use netsplit_core::registry::Registry;

    use super::*;
    use crate::servers::BUILT_IN_CLUSTERS;

    #[test]
    fn replaces_addresses_and_strips_timestamps() {
        let registry = Registry::builtin().with_cluster(&BUILT_IN_CLUSTERS[0].cluster());
        let case =
            Case::generate(1, &Config::for_first_system(&registry).expect("the server has a workload"), &registry);
        let case = case.expect("the config is valid");
        for (line, expected) in [
            (
                "1:X 14 Nov 2023 22:13:34.068 # +switch-master main 10.0.0.1 6379 10.0.0.2 6379",
                "+switch-master main n1 6379 n2 6379",
            ),
            (
                "2:X 14 Nov 2023 22:13:34.005 # 1ecd5f02f3e1db4d02 voted for 9727d276fa35f38d7f 1",
                "1ecd5f… voted for 9727d2… 1",
            ),
            (r#"{"level":"warn","ts":"22:13:34","msg":"lost a peer","error":"EOF"}"#, "lost a peer: EOF"),
            ("it says no time", "it says no time"),
        ] {
            assert_eq!(format_line(&case, line), expected);
        }
    }
}
