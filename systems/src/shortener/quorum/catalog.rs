//! The catalog entry of `quorum`: its guarantees, and the text for listings and reports.

use netsplit_runtime::clients::shortener::OVERLAPPING_DELETES;

use super::startup::start;
use crate::system::description::SystemDescription;
use crate::system::{Offer, System, claims};

/// The quorum-based link shortener. It is linearizable for reads and unconditional retargets.
pub const QUORUM: System = System {
    name: "quorum",
    about: "link shortener with a replica on every node and majority quorums for reads and writes (ABD)",
    gives_up: "availability without a majority, and operations that need consensus (aliases, compare-and-set, \
               counts)",
    source: "Attiya, Bar-Noy, Dolev 1995; Lynch, Shvartsman 1997",
    offers: &[Offer::Links, Offer::Retarget, Offer::Delete, OVERLAPPING_DELETES],
    redis: None,
    leads: false,
    claims: claims::ALWAYS_LINEARIZABLE,
    story: SystemDescription {
        mechanism: "Every node stores a versioned replica of every link. A write reads the highest version from a \
                    majority, then stores a higher version on a majority. A read takes the highest version from a \
                    majority and makes sure that a majority stores it before responding (read repair). Any two \
                    majorities overlap, so a read always finds the latest acknowledged write.",
        failures: &[],
    },
    start: |node| {
        let parameters = node.parameters;
        start(node, parameters)
    },
};
