//! Lists the default faults of real programs, which are too slow for the many combinations that a Rust system gets.

use netsplit_core::plan::default_mix::join_tolerated_nemeses;
use netsplit_nemesis::crash::{CRASH, FAST_RESTART, STAGGERED_RESTART};
use netsplit_nemesis::depose::DEPOSE;
use netsplit_nemesis::disk::FAILED_SYNC;
use netsplit_nemesis::idle_periods::IDLE_PERIODS;
use netsplit_nemesis::interleave::INTERLEAVE;
use netsplit_nemesis::leader::LEADER;
use netsplit_nemesis::message_faults::LATE_MESSAGES;
use netsplit_nemesis::mid_message::MID_MESSAGE;
use netsplit_nemesis::mid_write::MID_WRITE;
use netsplit_nemesis::partition::PARTITION;
use netsplit_nemesis::pause::PAUSE;
use netsplit_nemesis::power::{BLACKOUT, POWER_LOSS};
use netsplit_nemesis::skew::SKEW;
use netsplit_nemesis::swarm::SWARM;
use netsplit_nemesis::uneven_disks::{BUSY_DISKS, UNEVEN_DISKS};
use netsplit_nemesis::{NONE, Nemesis};
use netsplit_runtime::system::{Offer, System};

/// The faults for real servers, one entry per visit. Each run takes seconds, so the faults that break the most servers
/// come first. The number of entries is odd, so that each entry runs with and without `interleave`.
const SERVER_FAULTS: &[&[Nemesis]] = &[
    &[PARTITION, CRASH],
    &[POWER_LOSS],
    &[PARTITION],
    &[NONE],
    &[STAGGERED_RESTART],
    &[PAUSE],
    &[LEADER],
    &[BLACKOUT, BUSY_DISKS],
    &[MID_MESSAGE],
    &[UNEVEN_DISKS, SKEW],
    &[SWARM],
    &[MID_WRITE],
    &[DEPOSE],
    &[LATE_MESSAGES, FAST_RESTART, IDLE_PERIODS],
    &[FAILED_SYNC, POWER_LOSS, PAUSE],
];

/// Returns the nemeses for a real server. Transaction anomalies can take thousands of commits to appear, and a server
/// commits little under faults. A transactional server therefore runs without faults on the second and third of every
/// four visits.
pub(super) fn server_nemeses(system: &System, visit_index: u64) -> String {
    let visit_index = match (system.offers.contains(&Offer::Transactions), visit_index % 4) {
        (true, 1 | 2) => return NONE.name.to_owned(),
        (true, _) => visit_index / 2,
        (false, _) => visit_index,
    };
    let index = usize::try_from(visit_index % SERVER_FAULTS.len() as u64).expect("the index is small");
    join_tolerated_nemeses(system, &[], SERVER_FAULTS[index].iter())
}

/// Adds the `interleave` nemesis on odd seeds, so that every other run of real programs varies the thread order.
pub(super) fn with_interleaving(system: &System, seed: u64, nemeses: String) -> String {
    let has_threads = system.claim_under(INTERLEAVE.families).is_some();
    match nemeses.as_str() {
        _ if !has_threads || seed.is_multiple_of(2) => nemeses,
        "none" => INTERLEAVE.name.to_owned(),
        _ => format!("{nemeses},{}", INTERLEAVE.name),
    }
}
