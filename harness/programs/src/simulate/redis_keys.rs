//! Decides whether a rule that saw only empty Redis keys has examined real data.
//!
//! Redis does not store an empty list, so only the traffic distinguishes a queue that is drained at once from a
//! misspelled key or from a key in another database.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_core::plan::Plan;
use netsplit_runtime::net::contents::MessageContents;
use netsplit_runtime::net::message_log::MessageLog;

use crate::config_types::ProgramConfig;
use crate::diagnosis::records::checks::{CheckLog, Inconclusive};

/// Makes a rule conclusive if the programs have used all of its empty keys.
pub(super) fn accept_used_keys(checks: &mut CheckLog, plan: &Plan, log: &MessageLog, contents: &MessageContents) {
    let Some(cluster) = plan.program_config() else { return };
    for record in &mut checks.records {
        let Some(Inconclusive::NoData { redis_keys, .. }) = &record.inconclusive else { continue };
        let check = cluster.application.checks().find(|(kind, name, _)| *kind == record.kind && *name == record.name);
        let database = check.and_then(|(.., check)| check.database.as_deref()).unwrap_or("0");
        let messages = contents.pair_with_prefixes(&log.messages).enumerate().map(|(index, (message, prefix))| {
            ((message.from, message.to, message.port), contents.full_payload(index).unwrap_or(prefix))
        });
        if !redis_keys.is_empty() && are_all_used(redis_keys, database, messages) {
            record.inconclusive = None;
        }
    }
}

/// Returns whether each key is an argument of a command for `database`. Each payload comes with its connection.
fn are_all_used<'p, C: Ord>(keys: &[String], database: &str, payloads: impl Iterator<Item = (C, &'p [u8])>) -> bool {
    let mut unused_keys: BTreeSet<&[u8]> = keys.iter().map(String::as_bytes).collect();
    let mut databases: BTreeMap<C, &[u8]> = BTreeMap::new();
    for (connection, payload) in payloads {
        let selected_database = databases.entry(connection).or_insert(b"0");
        // Each argument is a line of its own, after a line with its length.
        let lines = payload.split(|byte| b"\r\n".contains(byte));
        let mut words = lines.filter(|line| !matches!(line, [] | [b'$', b'0'..=b'9', ..]));
        while let Some(word) = words.next() {
            if word.eq_ignore_ascii_case(b"SELECT") {
                *selected_database = words.next().unwrap_or_default();
            } else if *selected_database == database.as_bytes() {
                unused_keys.remove(word);
            }
        }
    }
    unused_keys.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_key_must_be_used_in_the_database_of_the_rule() {
        let payloads: [(u8, &[u8]); 3] = [
            (1, b"*2\r\n$6\r\nSELECT\r\n$1\r\n1\r\n"),
            (2, b"*2\r\n$4\r\nLPOP\r\n$1\r\na\r\n"),
            (1, b"*2\r\n$4\r\nLPOP\r\n$1\r\nb\r\n"),
        ];
        for (keys, database, expected) in [("a", "0", true), ("b", "1", true), ("b", "0", false), ("a c", "0", false)] {
            let keys: Vec<String> = keys.split(' ').map(String::from).collect();
            assert_eq!(are_all_used(&keys, database, payloads.into_iter()), expected, "{keys:?} in {database}");
        }
    }
}
