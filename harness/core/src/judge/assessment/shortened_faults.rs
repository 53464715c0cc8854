//! The faults of a schedule that ended earlier than planned, because every fault ends with the main phase.

use std::collections::BTreeSet;

use netsplit_nemesis::Target;
use serde::{Deserialize, Serialize};

use crate::plan::{MANUAL_NEMESIS, Plan};

/// The faults that ended early in one or more runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ShortenedFaults {
    /// The hosts that were to stay down, by their names or roles.
    pub returned_hosts: BTreeSet<String>,
    /// The families of the other faults.
    pub families: BTreeSet<String>,
    /// The time at which the faults ended in each run.
    pub ends_ms: BTreeSet<u64>,
}

impl ShortenedFaults {
    /// Returns `None` if each fault that the user scheduled ran to its end.
    pub(super) fn of(plan: &Plan) -> Option<ShortenedFaults> {
        let mut shortened: Option<ShortenedFaults> = None;
        for step in
            plan.schedule.iter().filter(|step| plan.nemesis == MANUAL_NEMESIS && step.ends_ms() > plan.length_ms)
        {
            let shortened = shortened.get_or_insert_default();
            shortened.ends_ms.insert(plan.length_ms);
            if step.fault.stops_processes() {
                shortened.returned_hosts.extend(step.fault.targets().iter().map(name_of));
            } else {
                shortened.families.insert(step.fault.family().to_owned());
            }
        }
        shortened
    }

    pub(super) fn add(&mut self, other: &ShortenedFaults) {
        self.returned_hosts.extend(other.returned_hosts.iter().cloned());
        self.families.extend(other.families.iter().cloned());
        self.ends_ms.extend(&other.ends_ms);
    }
}

fn name_of(target: &Target) -> String {
    if let Target::Host(host) = target { host.clone() } else { format!("the {target}") }
}
