//! A line that a real program logged, as a table of events needs it: without the time, which stands beside it, and with the names of
//! the nodes.

use std::borrow::Cow;

use serde_json::Value as Json;

use crate::cluster::node_program::address;
use crate::plan::case::Case;

/// A time is looked for in so many bytes.
const HEAD_BYTES: usize = 60;

/// Longer numbers that name something are cut to [`SHORT_ID`] digits.
const LONG_ID: usize = 16;
const SHORT_ID: usize = 6;

/// The line; that of a node which is no program is as it was.
pub(super) fn shown<'t>(case: &Case, text: &'t str) -> Cow<'t, str> {
    if !case.settings().has_unstructured_logs {
        return text.into();
    }
    let said = message(text).unwrap_or_else(|| without_time(text).to_owned());
    // 10.0.0.12 before 10.0.0.1
    let named =
        case.nodes.iter().rev().fold(said, |said, node| said.replace(&address(&case.nodes, node).to_string(), node));
    named.split(' ').map(short).collect::<Vec<_>>().join(" ").into()
}

/// What a line of JSON says, and why.
fn message(text: &str) -> Option<String> {
    let line: Json = serde_json::from_str(text).ok()?;
    let field = |names: [&str; 2]| names.into_iter().find_map(|name| line.get(name)?.as_str());
    let error = field(["error", "err"]).map(|error| format!(": {error}")).unwrap_or_default();
    Some(format!("{}{error}", field(["msg", "message"])?))
}

/// What stands after `22:13:29` or `22:13:29.482`.
fn without_time(text: &str) -> &str {
    let is_time = |at: usize| {
        let digits =
            |from: usize| text.as_bytes().get(from..from + 2).is_some_and(|two| two.iter().all(u8::is_ascii_digit));
        let colon = |at: usize| text.as_bytes().get(at) == Some(&b':');
        digits(at) && colon(at + 2) && digits(at + 3) && colon(at + 5) && digits(at + 6)
    };
    let Some(at) = (0..HEAD_BYTES.min(text.len())).find(|&at| is_time(at)) else { return text };
    let rest = text[at + 8..].trim_start_matches(|c: char| c.is_ascii_digit() || ".,Z".contains(c));
    rest.trim_start_matches([' ', ']', '*', '#'])
}

/// Without most of the long number that it begins with.
fn short(word: &str) -> Cow<'_, str> {
    let digits = word.bytes().take_while(u8::is_ascii_hexdigit).count();
    if digits > LONG_ID { format!("{}…{}", &word[..SHORT_ID], &word[digits..]).into() } else { word.into() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::Config;
    use crate::plan::case::Case;
    use crate::registry::Registry;
    use netsplit_programs::cluster::ready_made::READY_MADE;

    #[test]
    fn a_line_has_names_and_no_time() {
        let registry = Registry::builtin().with_cluster(&READY_MADE[0].cluster());
        let case = Case::draw(1, &Config::first_of(&registry).expect("the server has a workload"), &registry);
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
            assert_eq!(shown(&case, line), expected);
        }
    }
}
