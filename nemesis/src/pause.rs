//! Pauses: a process stands still and knows nothing of it, as under SIGSTOP, a long garbage collection or a migrated machine.
//! When it goes on, its timers have run out, its leases too, and it may still believe that it leads.

use crate::episodes::fault_per_episode_mid_sync;
use crate::target::TargetSpec;
use crate::{Fault, Nemesis};

/// Processes stand still and go on.
pub const PAUSE: Nemesis = Nemesis {
    name: "pause",
    about: "pauses and resumes the processes on one host, the leader, a minority, a majority, all nodes, or Redis",
    families: &["pause"],
    schedule: |rng, cluster, phase| {
        let specs = [
            TargetSpec::AnyHost,
            TargetSpec::AnyHost,
            TargetSpec::Leader,
            TargetSpec::Minority,
            TargetSpec::Majority,
            TargetSpec::All,
        ];
        fault_per_episode_mid_sync(rng, phase, |rng| Fault::Pause {
            hosts: TargetSpec::select_from_any(&specs, rng, cluster),
        })
    },
};
