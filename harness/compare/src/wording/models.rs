//! Says which deployment a design models, in the words of its operators.

use netsplit_core::settings::Setting;
use netsplit_runtime::redis::AppendFsync;
use netsplit_runtime::system::parameters::Value;

use super::cell::TableCell;
use crate::table::Scorecard;

pub(crate) fn describe(card: &Scorecard) -> TableCell {
    let phrases: Vec<String> = card.settings.iter().filter_map(describe_setting).collect();
    match &phrases[..] {
        _ if card.is_real => TableCell::plain("the real program"),
        [] => TableCell::not_measured(),
        _ => TableCell::plain(phrases.join(", ")),
    }
}

/// Returns `None` for a default that decides no trade-off.
fn describe_setting(&Setting { parameter, value, is_given, .. }: &Setting) -> Option<String> {
    let name = parameter.name;
    Some(match (name, value) {
        ("fsync", _) if parameter.about == AppendFsync::PARAMETER.about => format!("appendfsync {value}"),
        ("ttl", _) => format!("cache TTL {value}"),
        ("r" | "w", _) => format!("{}={value}", name.to_uppercase()),
        ("versions", Value::Word("counter")) => "logical time".to_owned(),
        ("versions", Value::Word("timestamp")) => "last write wins".to_owned(),
        ("versions", _) => "last write wins, after a read".to_owned(),
        ("reads", Value::Word("log")) => "leader asks a majority".to_owned(),
        ("reads", Value::Word("primary" | "replica")) => format!("{value} reads"),
        ("reads", _) => format!("leader, {value} reads"),
        ("replication", Value::Word("batch")) => "async batches".to_owned(),
        ("replication", _) => format!("async {value}"),
        ("gossip", _) if !is_given => "async gossip, last write wins".to_owned(),
        ("gossip", _) => format!("gossip every {value}, last write wins"),
        _ if !is_given => return None,
        ("wait", _) => format!("WAIT {value}"),
        ("down-after", _) => format!("down-after {value} plus Sentinel's ping and promotion delays"),
        _ => format!("{name}={value}"),
    })
}
