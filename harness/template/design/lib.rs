//! Declares the design's name, parameters and guarantees. The algorithm is in `replica.rs`.

mod replica;

use std::time::Duration;

use netsplit::design::{Design, Parameter, Values};
use netsplit::prelude::{Claim, Level, Offer, System};
use netsplit::registry::Registry;

const SHORTENER: System = System {
    about: "link shortener with a fixed primary, and backups that poll its log",
    gives_up: "writes while the primary is unreachable",
    offers: &[Offer::Links, Offer::Retarget, Offer::Claim],
    ..System::new("own-system", |node| Box::pin(replica::serve(node)))
};

const READS: Parameter<&str> =
    Parameter::choice("reads", "local", &["local", "primary"]).about("The node that answers a read.");

const POLL: Parameter<Duration> =
    Parameter::duration("poll", Duration::from_millis(100), Duration::from_millis(10)..=Duration::from_secs(10))
        .about("The pause between two requests for the primary's log.");

/// The faults under which the claims hold. The primary would apply a duplicated message twice.
const FAULTS: &[&str] =
    &["none", "partition", "one-way", "flapping", "slow", "loss", "pause", "skew", "crash", "power-loss"];

/// Returns the built-in systems and this design.
pub fn registry() -> Registry {
    let design =
        Design::new(&SHORTENER).led_by_first_node().with_parameter(&READS).with_parameter(&POLL).with_claims(claims);
    Registry::builtin().with_design(design)
}

fn claims(values: Values) -> &'static [Claim] {
    if READS.get(values) == "primary" {
        &[Claim { level: Level::Linearizable, under: FAULTS, weakened: false }]
    } else {
        &[Claim { level: Level::Eventual, under: FAULTS, weakened: false }]
    }
}
