//! Checks auctions. All announcements for an item must name the same winner, and no bid may lose to a lower bid.
//!
//! The check is exact for everything that announcements can reveal. The node that chose the winner read the bids after
//! the first announcement was invoked. If the bids are linearizable, that node saw every bid that was acknowledged
//! before then.

use std::collections::{BTreeMap, BTreeSet};

use crate::finding::data::AuctionAnomaly;
use crate::{Checker, Evidence, History, Operation, Outcome, Value, Verdict};

/// A checker for auctions, where each key is an item. `bid` takes an integer amount. `announce` returns the winning
/// amount, or nil if there are no bids.
#[derive(Clone, Copy, Debug)]
pub struct Auction {
    /// Whether the system guarantees that every announcement names the same, highest bid. If not, announcements only
    /// need to agree eventually.
    pub linearizable: bool,
    /// The history index at which the quiet period ended. Announcements from this index on must agree.
    pub settled_from: u64,
}

/// The operations on one item.
#[derive(Default)]
struct ItemHistory<'h> {
    /// The bids that did not fail, each with its amount.
    bids: Vec<(i64, Operation<'h>)>,
    /// The announcements that may have taken effect.
    announcements: Vec<Operation<'h>>,
    /// The winning amounts that announcements returned, in invocation order.
    winners: Vec<(i64, Operation<'h>)>,
}

/// The items by key, and the error message for the first announcement whose response could not be decoded.
type GroupedItems<'h> = (BTreeMap<&'h Value, ItemHistory<'h>>, Option<String>);

/// Groups the operations by item. Fails if the history is malformed or the bids cannot be determined.
fn group_by_item(history: &History) -> Result<GroupedItems<'_>, String> {
    let (mut items, mut decode_error) = (BTreeMap::<&Value, ItemHistory<'_>>::new(), None);
    for operation in history.operations().map_err(|pairing_error| pairing_error.to_string())? {
        let item = items.entry(operation.key()).or_default();
        let parse_amount =
            |value: &Value| value.as_int().ok_or_else(|| format!("#{}: {value} is not an integer", operation.index()));
        match (operation.f(), operation.outcome()) {
            ("bid" | "announce", Outcome::Fail) => {}
            ("bid", _) => item.bids.push((parse_amount(operation.argument())?, operation)),
            ("announce", outcome) => {
                item.announcements.push(operation);
                let Outcome::Ok(winner) = outcome else { continue };
                match parse_amount(winner) {
                    Ok(winner) => item.winners.push((winner, operation)),
                    Err(reason) if !winner.is_nil() => drop(decode_error.get_or_insert(reason)),
                    Err(_) => {}
                }
            }
            (other, _) => {
                return Err(format!("#{}: unknown operation `{other}`; expected bid or announce", operation.index()));
            }
        }
    }
    Ok((items, decode_error))
}

impl<'h> ItemHistory<'h> {
    /// Finds an announced winner that had not been bid by the time the announcement completed.
    fn find_phantom_winner(&self) -> Option<[(i64, Operation<'h>); 1]> {
        let was_bid = |(winner, announcement): &&(i64, Operation<'_>)| {
            self.bids
                .iter()
                .any(|(bid, bid_op)| bid == winner && Some(bid_op.invoked_at()) < announcement.completed_at())
        };
        self.winners.iter().find(|winner| !was_bid(winner)).map(|winner| [*winner])
    }

    /// Finds the first two announcements at or after index `start_index` that name different winners.
    fn find_conflicting_winners(&self, start_index: u64) -> Option<[(i64, Operation<'h>); 2]> {
        let mut announcements = self.winners.iter().filter(|(_, announce)| announce.index() >= start_index);
        let first = announcements.next()?;
        announcements.find(|(winner, _)| *winner != first.0).map(|conflicting| [*first, *conflicting])
    }

    /// Finds a bid that was acknowledged before the first announcement was invoked, but lost to a lower bid.
    fn find_ignored_higher_bid(&self) -> Option<[(i64, Operation<'h>); 2]> {
        let first_announcement = self.announcements.first()?;
        let earlier_bids = self.bids.iter().filter(|(_, bid)| bid.precedes(first_announcement));
        let highest_bid = earlier_bids.max_by_key(|(amount, _)| *amount)?;
        self.winners.iter().find(|(winner, _)| *winner < highest_bid.0).map(|lower| [*highest_bid, *lower])
    }
}

impl Checker for Auction {
    fn name(&self) -> &'static str {
        "auction"
    }

    fn check(&self, history: &History) -> Verdict {
        let (items, decode_error) = try_verdict!(group_by_item(history).map_err(Verdict::undecided));
        let mut violations = Vec::new();
        for (key, item) in &items {
            let start_index = if self.linearizable { 0 } else { self.settled_from };
            if let Some(winner) = item.find_phantom_winner() {
                violations.push(build_evidence("phantom", key, &winner));
            }
            if let Some(winners) = item.find_conflicting_winners(start_index) {
                violations.push(build_evidence("two-winners", key, &winners));
            }
            if self.linearizable
                && let Some(bids) = item.find_ignored_higher_bid()
            {
                violations.push(build_evidence("outbid", key, &bids));
            }
        }
        let pass = Verdict::vacuous_if(
            items.values().all(|item| item.winners.len() < 2),
            "no item had its winner announced twice",
        );
        Verdict::from_violations(violations, decode_error, || pass)
    }
}

/// Returns the number of distinct announced winners for each item that has any. Fails if an operation cannot be
/// decoded.
pub fn winners(history: &History) -> Result<Vec<usize>, String> {
    let (items, decode_error) = group_by_item(history)?;
    if let Some(reason) = decode_error {
        return Err(reason);
    }
    let sold_items = items.into_values().filter(|item| !item.winners.is_empty());
    Ok(sold_items.map(|item| item.winners.iter().map(|(winner, _)| winner).collect::<BTreeSet<_>>().len()).collect())
}

fn build_evidence(anomaly_name: &str, item: &Value, culprits: &[(i64, Operation<'_>)]) -> Evidence {
    let describe = |(amount, operation): &(i64, Operation<'_>)| {
        let node = operation.invocation().node.unwrap_or("somebody");
        match operation.f() {
            "bid" => format!("#{}: {node} accepted a bid of {amount}", operation.index()),
            _ => format!("#{}: {node} announced the winning bid {amount}", operation.index()),
        }
    };
    let entries: Vec<_> = culprits.iter().map(|(amount, operation)| (operation.index(), *amount)).collect();
    let (first_entry, last_entry) = (entries[0], entries[entries.len() - 1]);
    let anomaly = match anomaly_name {
        "phantom" => AuctionAnomaly::Phantom(first_entry),
        "two-winners" => AuctionAnomaly::TwoWinners([first_entry, last_entry]),
        _ => AuctionAnomaly::Outbid { bid: first_entry, winner: last_entry },
    };
    let mut evidence = Evidence {
        steps: culprits.iter().map(describe).collect(),
        ..Evidence::new(anomaly_name, item, entries.iter().map(|(index, _)| *index))
    };
    evidence.operations.sort_unstable();
    evidence.with_anomaly(anomaly)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::{check_and_summarize, parse_history};

    const BIDS: &str = "0 invoke bid x=10\n0 ok bid x=10\n1 invoke bid x=20\n1 ok bid x=20\n";

    fn announce(process: u64, winner: &str) -> String {
        format!("{process} invoke announce x=nil\n{process} ok announce x={winner}\n")
    }

    fn check(lines: &str) -> String {
        check_and_summarize(&Auction { linearizable: true, settled_from: 0 }, lines)
    }

    #[test]
    fn an_item_has_one_winner() {
        assert_eq!(check(&[BIDS, &announce(0, "20"), &announce(1, "20")].concat()), "valid");
        assert_eq!(check(&[BIDS, &announce(0, "20")].concat()), "vacuous");
        let later_bid = "2 invoke bid x=30\n2 ok bid x=30\n";
        assert_eq!(check(&[BIDS, &announce(0, "20"), later_bid, &announce(1, "30")].concat()), "two-winners");
        assert_eq!(
            check(&[BIDS, &announce(0, "20"), later_bid, &announce(1, "20")].concat()),
            "valid",
            "the bid came too late"
        );
    }

    #[test]
    fn the_highest_acknowledged_bid_wins() {
        assert_eq!(check(&[BIDS, &announce(0, "10"), &announce(1, "10")].concat()), "outbid");
        let announce_start = "1 invoke announce x=nil\n";
        let higher_bid = "0 invoke bid x=30\n0 ok bid x=30\n";
        let announce_end = "1 ok announce x=20\n";
        assert_eq!(
            check(&[BIDS, announce_start, higher_bid, announce_end, &announce(0, "20")].concat()),
            "valid",
            "the operations are concurrent"
        );
        assert_eq!(check(&[BIDS, higher_bid, announce_start, announce_end, &announce(0, "20")].concat()), "outbid");
        let timed_out_bid = "0 invoke bid x=30\n0 info bid x=30\n";
        assert_eq!(
            check(&[BIDS, timed_out_bid, announce_start, announce_end, &announce(2, "20")].concat()),
            "valid",
            "the bid may be lost"
        );
        let timed_out_announce = "3 invoke announce x=nil\n3 info announce x=nil\n";
        assert_eq!(
            check(&[BIDS, timed_out_announce, higher_bid, announce_start, announce_end, &announce(2, "20")].concat()),
            "valid",
            "#4 may have won"
        );
    }

    #[test]
    fn rejects_a_winner_that_was_never_bid() {
        assert_eq!(check(&[BIDS, &announce(0, "30"), &announce(1, "30")].concat()), "phantom");
        let late_bid = "2 invoke bid x=30\n2 ok bid x=30\n";
        assert_eq!(check(&[BIDS, &announce(0, "30"), &announce(1, "30"), late_bid].concat()), "phantom");
        let failed_bid = "2 invoke bid x=30\n2 fail bid x=30\n";
        assert_eq!(check(&[BIDS, failed_bid, &announce(0, "30"), &announce(1, "30")].concat()), "phantom");
        assert_eq!(check(&announce(0, "nil")), "vacuous", "no bid was placed");
    }

    #[test]
    fn eventual_consistency_allows_two_winners_before_settling() {
        let lines = [BIDS, &announce(0, "10"), &announce(1, "20")].concat();
        let check_eventual =
            |lines: &str, settled_from| check_and_summarize(&Auction { linearizable: false, settled_from }, lines);
        assert_eq!(check_eventual(&lines, 8), "valid");
        assert_eq!(check_eventual(&lines, 4), "two-winners");
        assert_eq!(
            check_eventual(&[&lines, announce(0, "10").as_str(), &announce(1, "20")].concat(), 8),
            "two-winners"
        );
        assert_eq!(winners(&parse_history(&lines)), Ok(vec![2]));
    }

    #[test]
    fn a_malformed_auction_history_is_inconclusive() {
        assert_eq!(check("0 invoke bid x=high\n0 ok bid x=high"), "unknown");
        assert_eq!(check("0 invoke sell x=1\n0 ok sell x=1"), "unknown");
    }

    #[test]
    fn an_undecodable_announcement_does_not_hide_a_violation() {
        let (undecodable_announcement, phantom_announcement) = (announce(0, "soon"), announce(1, "30"));
        assert_eq!(check(&[BIDS, &undecodable_announcement].concat()), "unknown");
        assert_eq!(check(&[BIDS, &undecodable_announcement, &phantom_announcement].concat()), "phantom");
        assert_eq!(check(&[BIDS, &phantom_announcement, &undecodable_announcement].concat()), "phantom");
        assert!(winners(&parse_history(&[BIDS, &undecodable_announcement].concat())).is_err());
    }
}
