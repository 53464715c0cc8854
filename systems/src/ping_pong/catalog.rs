//! The catalog entry of `ping-pong`: its guarantees, and the text for listings and reports.

use super::variant::{Durability, start};
use crate::system::bugs::{Flaw, Trigger, source_file};
use crate::system::description::{FailureMode, SystemDescription};
use crate::system::{Offer, System, claims, fixed_in};

/// The correct implementation. Producers persist their counts, and a restarted consumer queries the producers again.
pub const PING_PONG: System = System {
    name: "ping-pong",
    about: "each node counts its pings and broadcasts the count; consumers add up the counts",
    gives_up: "fresh reads: a partitioned consumer returns stale counts",
    source: "training course on distributed Elixir, part 1; Shapiro et al. 2011, grow-only counter",
    offers: &[Offer::Pings],
    redis: None,
    leads: false,
    claims: claims::RESIZABLE_EVENTUAL,
    story: SystemDescription {
        mechanism: "Each node has a producer and a consumer. The producer stores its ping count on disk and \
                    broadcasts the total. The consumer keeps the highest count from each producer, which makes it a \
                    grow-only counter. Counts are exchanged again whenever a node starts or reconnects.",
        failures: &[FailureMode {
            anomalies: &["below-lower-bound", "went-back"],
            remedy: "Fetch the producer's count during every read.",
            variant: None,
            cost: "A round trip per read, and no response while the producer is unreachable.",
        }],
    },
    start: |node| start(node, Durability { persist_producer: true, persist_consumer: false }),
};

/// A variant in which consumers also persist their counts.
pub const PING_PONG_DURABLE: System = System {
    name: "ping-pong-durable",
    about: "`ping-pong`, but consumers also store their counts on disk",
    start: |node| start(node, Durability { persist_producer: true, persist_consumer: true }),
    ..PING_PONG
};

/// A buggy variant in which a restarted producer counts from zero, so its old count masks its new pings.
pub const PING_PONG_VOLATILE: System = System {
    name: "ping-pong-volatile",
    about: "`ping-pong`, but producers keep their counts only in memory",
    gives_up: "durability: a producer loses its count when it crashes",
    claims: claims::WEAKENED_EVENTUAL,
    story: SystemDescription {
        mechanism: "Each producer counts its pings in memory and broadcasts the total. Each consumer keeps the \
                    highest count from each producer.",
        failures: &[fixed_in(
            "ping-pong",
            &["below-lower-bound", "went-back"],
            "Store the producer's count on disk.",
            "One fsync per ping.",
        )],
    },
    start: |node| start(node, Durability { persist_producer: false, persist_consumer: false }),
    ..PING_PONG
};

pub(crate) const PING_PONG_VOLATILE_FLAW: Flaw = Flaw::bug(
    &PING_PONG_VOLATILE,
    "ping-pong-durable",
    "a producer keeps its count only in memory",
    source_file!("ping_pong/producer.rs"),
    &[Trigger::new("ping", "crash", &["below-lower-bound", "went-back"])],
);
