//! The sequential specification of ping-pong. Source: "HTTP API" in the manual.

use std::collections::BTreeMap;

use super::Model;

/// A number for each node.
pub(super) type Counts = BTreeMap<String, i128>;

/// A request with its response.
#[derive(Clone, Debug)]
pub(super) enum Exchange {
    /// `POST /ping` returns the new count of the node that received it.
    Ping { node: String, count: i128 },
    /// `GET /count/PRODUCER` returns the pings of one node.
    Count { producer: String, count: i128 },
    /// `GET /total` returns the pings of all nodes.
    Total(i128),
    /// `GET /counts` returns the total that each node reports.
    Totals(Counts),
}

#[derive(Clone)]
pub(super) struct PingPong;

impl Model for PingPong {
    type State = Counts;
    type Op = Exchange;
    type Metadata = ();

    fn init() -> Counts {
        Counts::new()
    }

    fn step(pings: &Counts, exchange: &Exchange) -> (bool, Counts) {
        let mut pings = pings.clone();
        let sum: i128 = pings.values().sum();

        let is_correct = match exchange {
            Exchange::Ping { node, count } => {
                *pings.entry(node.clone()).or_default() += 1;
                *count == pings[node]
            }
            Exchange::Count { producer, count } => count == pings.get(producer).unwrap_or(&0),
            Exchange::Total(total) => *total == sum,
            Exchange::Totals(totals) => {
                pings.keys().all(|node| totals.contains_key(node)) && totals.values().all(|total| *total == sum)
            }
        };
        (is_correct, pings)
    }

    fn describe_state(pings: &Counts) -> String {
        format!("the numbers of pings were {pings:?}")
    }
}
