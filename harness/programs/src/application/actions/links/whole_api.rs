//! Limits the `link-api` workload to the behavior that a `[links]` table guarantees.
//!
//! A service may acknowledge a write to a link that does not exist, keep a deleted alias reserved, or give the ID of a
//! deleted link to a new one. Only the quiet phase can tell these cases from a bug, so only it sends such requests.

use std::collections::BTreeMap;

use netsplit_runtime::system::Offer;
use netsplit_workloads::link_api::quiet_sequences;
use netsplit_workloads::op::in_planned_order;
use netsplit_workloads::{Op, Script, quiet};

use super::client::MISSING_STATUSES;
use crate::config_types::{Action, Links};

/// The start of a key that is an alias. The service chooses the code of every other key.
pub(super) const ALIAS_PREFIX: &str = "alias";

/// Gives each link of the main phase one kind of write: updates, claims or a single delete.
pub(crate) fn adapt_scripts(links: &Links, mut scripts: Vec<Script>) -> Vec<Script> {
    let mut states: BTreeMap<String, (usize, usize)> = BTreeMap::new();
    for op in in_planned_order(&mut scripts) {
        let next_number = states.len();
        let (number, write_count) = states.entry(op.key().to_owned()).or_insert((next_number, 0));
        let is_alias = *number % 3 == 1 && links.claim.is_some();
        let key = format!("{}{number}", if is_alias { ALIAS_PREFIX } else { "link" });
        let url = format!("https://example.com/{key}/{write_count}");

        let is_write = op.f != "read" || *write_count == 0 && !is_alias;
        *write_count += usize::from(is_write);
        *op = match (*number % 3, *write_count) {
            _ if !is_write => Op::on(&key, "read", &[]),
            _ if is_alias => Op::on(&key, "claim", &[&url]),
            (_, 1) => Op::on(&key, "create", &[&url]),
            (2, 4) => Op::on(&key, "delete", &[]),
            (2, _) => Op::on(&key, "read", &[]),
            _ => Op::on(&key, "write", &[&url]),
        };
    }
    scripts
}

/// Returns the requests of the quiet phase.
pub(crate) fn quiet_requests(links: &Links) -> Vec<Op> {
    let offers: Vec<Offer> = super::workloads(links).iter().flat_map(|workload| workload.needs).copied().collect();
    let promises_refusal = refuses_missing_links(links);

    let mut sequences = quiet_sequences(&offers, &[]);
    for (number, ops) in sequences.iter_mut().enumerate() {
        let is_created = ops.iter().find(|op| op.f != "read").is_some_and(|op| op.f == "create");
        let is_alias = !is_created && links.claim.is_some();
        let key = format!("{}q{number}", if is_alias { ALIAS_PREFIX } else { "link" });

        // A service may accept the same claim twice.
        let mut urls = Vec::new();
        ops.retain(|op| {
            let is_repeated = urls.contains(&op.args);
            urls.push(op.args.clone());
            match op.request() {
                "read" => op.args.is_empty(),
                "create" => !is_alias,
                "claim" => !is_repeated,
                name => name != "head",
            }
        });

        for op in ops {
            let name = match op.request() {
                "delete" => "clear",
                "write" if !promises_refusal => "put",
                name => name,
            };
            *op = Op::on(&key, name, &op.string_args());
        }
    }
    quiet::interleave(&sequences)
}

/// Returns whether `update` lists a response for a missing link in `refused`.
fn refuses_missing_links(Links { update, none, .. }: &Links) -> bool {
    let is_missing = |status: &u16| MISSING_STATUSES.contains(&i64::from(*status)) || none.statuses.contains(status);
    update.iter().flat_map(Action::all_steps).any(|Action { refused, .. }| {
        refused.statuses.iter().any(is_missing) || refused.texts.iter().any(|text| none.texts.contains(text))
    })
}
