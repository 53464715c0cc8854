//! Adds writes that stay in place until the final reads.
//!
//! The workloads for links write each key many times, so that requests conflict. Each write then hides the loss of the
//! write before it. Some operations therefore go to links of their own. Half of these links are changed once, and the
//! others never.

use crate::op::{in_planned_order, keys, links_with_distinct_codes};
use crate::{Op, Script};

/// One operation in this many goes to a lasting link. Each link costs a final read at every node.
const INTERVAL: usize = 12;

/// The number of rounds between the creation of a link and its change. It gives the link time to reach every node.
const DELAY_ROUNDS: usize = 2;

const URL_PREFIX: &str = "https://example.com/new/";

/// Replaces some operations of `scripts`. The operation `create` makes a link, and the `changes` take turns.
pub(crate) fn with_lasting_writes(mut scripts: Vec<Script>, create: &str, changes: &[&str]) -> Vec<Script> {
    let urls = (0_usize..).map(|number| format!("{URL_PREFIX}{number}"));
    let mut new_links = links_with_distinct_codes(urls, keys(&scripts));
    let mut links = Vec::new();

    // Each round of three slots creates two links, and changes the first link of an earlier round.
    for (slot, op) in in_planned_order(&mut scripts).skip(INTERVAL - 1).step_by(INTERVAL).enumerate() {
        if slot % 3 < 2 {
            let (code, url) = new_links.next().expect("the URLs do not end");
            let key = if create == "claim" { format!("new{}", links.len()) } else { code };
            *op = Op::on(&key, create, &[&url]);
            links.push((key, url));
        } else if let Some(round) = (slot / 3).checked_sub(DELAY_ROUNDS) {
            let (key, url) = &links[2 * round];
            *op = match changes[round % changes.len()] {
                "delete" => Op::on(key, "delete", &[]),
                change => Op::on(key, change, &[&format!("{url}/1")]),
            };
        }
    }
    scripts
}

/// Returns whether `op` stores a URL in a lasting link, which the setup must not create.
pub(crate) fn is_lasting(op: &Op) -> bool {
    op.arg(0).starts_with(URL_PREFIX)
}
