//! Lists the main faults of consecutive seeds, and limits them to those that a system claims to tolerate.

use netsplit_nemesis::application::{BLACK_HOLE, RESET};
use netsplit_nemesis::chain::CHAIN;
use netsplit_nemesis::crash::{CRASH, FAST_RESTART, STAGGERED_RESTART};
use netsplit_nemesis::depose::DEPOSE;
use netsplit_nemesis::disk::FAILED_SYNC;
use netsplit_nemesis::flapping::FLAPPING;
use netsplit_nemesis::mid_message::{MID_MESSAGE, MID_MESSAGE_CRASH};
use netsplit_nemesis::mid_write::MID_WRITE;
use netsplit_nemesis::partition::PARTITION;
use netsplit_nemesis::pause::PAUSE;
use netsplit_nemesis::power::{BLACKOUT, POWER_LOSS};
use netsplit_nemesis::swarm::SWARM;
use netsplit_nemesis::{NONE, Nemesis};
use netsplit_runtime::system::{Claim, System};

use super::required_faults;
use crate::plan::faults::is_mixed_by_default;
use crate::registry::Registry;

/// The main faults of consecutive seeds. Similar entries are far apart, so that any short range of seeds has each kind.
const MAIN_FAULTS: &[&[Nemesis]] = &[
    &[PARTITION, CRASH],
    // A write reaches only a few nodes.
    &[MID_WRITE, PARTITION],
    // A premature acknowledgment is lost, or one that followed a failed sync.
    &[BLACKOUT, FAILED_SYNC],
    // A protocol stops between two steps.
    &[MID_MESSAGE],
    // A node assumes that no time has passed.
    &[FLAPPING, PAUSE],
    // The node with the newest data is not the first to return.
    &[STAGGERED_RESTART],
    &[MID_WRITE, RESET, BLACK_HOLE],
    // A fault meets the recovery from the previous fault.
    &[CHAIN],
    &[BLACKOUT],
    // A process restarts before its failure is detected, or assumes that its sync succeeded.
    &[FAST_RESTART, POWER_LOSS, FAILED_SYNC],
    &[SWARM],
    // Every request must receive a response.
    &[NONE],
];

/// Like [`MAIN_FAULTS`], with repeated leader changes, which expose election bugs.
const MAIN_LEADER_FAULTS: &[&[Nemesis]] = &[
    &[PARTITION, CRASH],
    &[DEPOSE],
    &[BLACKOUT],
    &[MID_MESSAGE],
    &[DEPOSE],
    &[MID_WRITE, RESET, BLACK_HOLE],
    &[POWER_LOSS, FAILED_SYNC],
    &[DEPOSE, FAST_RESTART],
    &[CHAIN],
    &[BLACKOUT],
    &[SWARM],
    &[NONE],
];

/// The main faults for a guarantee that holds under crashes but not under partitions.
const CRASH_ONLY_FAULTS: &[&[Nemesis]] = &[
    &[CRASH],
    &[MID_MESSAGE_CRASH],
    &[BLACKOUT, CRASH],
    &[FAST_RESTART, CRASH],
    &[MID_MESSAGE_CRASH, POWER_LOSS],
    &[SWARM],
    &[NONE],
];

/// The faults that one run may have: the required faults, and those that the system claims to tolerate.
pub(super) struct FaultScope<'a> {
    registry: &'a Registry,
    system: &'a System,
    required: &'static [Nemesis],
    /// The claim to which the run keeps, if that claim holds under crashes but not under partitions.
    crash_claim: Option<&'static Claim>,
}

impl<'a> FaultScope<'a> {
    /// A system can claim more under crashes alone than under partitions. `prefers_crashes` chooses that claim.
    pub(super) fn new(registry: &'a Registry, system: &'a System, prefers_crashes: bool) -> FaultScope<'a> {
        let required = required_faults(registry, system);
        let gets_partitions = tolerates_all(system, required, [PARTITION].iter());
        let crash_claim = system.claim_under(CRASH.families).filter(|claim| !claim.covers(PARTITION.name));
        FaultScope {
            registry,
            system,
            required,
            crash_claim: crash_claim.filter(|_| !gets_partitions || prefers_crashes),
        }
    }

    /// Returns the main faults of `seed`, given that the workloads repeat after `workload_count` seeds.
    pub(super) fn main_faults(&self, seed: u64, workload_count: u64) -> &'static [Nemesis] {
        let table = match self.crash_claim {
            Some(_) => CRASH_ONLY_FAULTS,
            None if self.system.leads => MAIN_LEADER_FAULTS,
            None => MAIN_FAULTS,
        };
        let entries: Vec<_> = table.iter().filter(|faults| faults.iter().any(|fault| self.allows(fault))).collect();
        entries.get(staggered_index(seed, entries.len(), workload_count)).map_or(&[SWARM], |faults| faults)
    }

    /// Joins the names of the nemeses that the run may have.
    pub(super) fn join_allowed(&self, nemeses: &[&Nemesis]) -> String {
        let allowed = nemeses.iter().copied().filter(|nemesis| self.allows(nemesis));
        join_tolerated_nemeses(self.system, self.required, allowed)
    }

    fn allows(&self, nemesis: &Nemesis) -> bool {
        let is_in_scope = |family| self.crash_claim.is_none_or(|claim| claim.covers(family));
        nemesis.families.iter().all(|family| is_mixed_by_default(self.registry, family) && is_in_scope(family))
            && tolerates_all(self.system, self.required, [nemesis].into_iter())
    }
}

/// Returns the index of `seed` in a cycle of `length`. The cycle skips an entry whenever it would start to repeat
/// together with the cycle of `other_length`, so that all pairs occur.
fn staggered_index(seed: u64, length: usize, other_length: u64) -> usize {
    let length = length.max(1) as u64;
    let mut multiples = (1..=length).map(|factor| factor * other_length);
    let period = multiples.find(|multiple| multiple.is_multiple_of(length)).expect("the last multiple qualifies");
    usize::try_from((seed % length + seed / period % length) % length).expect("the index is small")
}

/// Joins the names of the nemeses that are `required` or that the system claims to tolerate. Falls back to a swarm if none
/// remain, unless the swarm would have none of the required faults.
pub fn join_tolerated_nemeses<'n>(
    system: &System,
    required: &'n [Nemesis],
    candidates: impl Iterator<Item = &'n Nemesis>,
) -> String {
    let mut chosen: Vec<&Nemesis> = Vec::new();
    for nemesis in candidates {
        if tolerates_all(system, required, chosen.iter().copied().chain([nemesis])) {
            chosen.push(nemesis);
        }
    }

    if chosen.iter().all(|nemesis| nemesis.families.is_empty()) {
        let is_claimed = |nemesis: &Nemesis| system.claim_under(nemesis.families).is_some();
        if required.is_empty() || required.iter().any(is_claimed) {
            // The system may claim no fault that a swarm could have.
            let claims_no_fault = system.claims.iter().flat_map(|claim| claim.under).all(|family| *family == NONE.name);
            return if claims_no_fault { NONE.name } else { SWARM.name }.to_owned();
        }
        chosen = required.iter().collect();
    }
    chosen.iter().map(|nemesis| nemesis.name).collect::<Vec<_>>().join(",")
}

/// Returns whether a single claim of the system covers all of `nemeses`, apart from the `required` faults.
pub(super) fn tolerates_all<'n>(
    system: &System,
    required: &[Nemesis],
    nemeses: impl Iterator<Item = &'n Nemesis>,
) -> bool {
    let families = nemeses.flat_map(|nemesis| nemesis.families.iter().copied());
    let families: Vec<&str> = families.filter(|family| !has_family(required, family)).collect();
    system.claim_under(&families).is_some()
}

pub(super) fn has_family<'n>(faults: impl IntoIterator<Item = &'n Nemesis>, family: &str) -> bool {
    faults.into_iter().any(|nemesis| nemesis.families.contains(&family))
}
